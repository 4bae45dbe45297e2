//! Applies a prune to the terms of [`UNDECODED_TERMS_VERSION`](crate::UNDECODED_TERMS_VERSION), which indexes in cold
//! storage may have.
//!
//! They have the words of an object in a list only as its JSON text has them: `nerror` for `\nerror`. Nothing in them
//! tells whether there is such an object, so each word is also looked up behind each escape.

use vigil_query::escapes::word_prefixes;

use super::inside::of_middle;
use super::{Prune, Terms, of_word};
use crate::terms::kind;

/// The word that the escape of a terminal colour leaves. A colour may interrupt any word.
const COLOUR_WORD: &[u8] = b"u001b";

impl Prune {
    /// Like [`Prune::holds`], for terms that lack the decoded words of objects in lists.
    pub fn holds_of_undecoded(&self, terms: &dyn Terms) -> bool {
        self.holds_behind_escapes(terms) || terms.has(COLOUR_WORD)
    }

    fn holds_behind_escapes(&self, terms: &dyn Terms) -> bool {
        match self {
            Prune::All | Prune::Nothing | Prune::Inside { .. } => self.holds(terms),
            Prune::Term(term) => match term.first() {
                Some(&kind::FIELD_WORD) => true,
                Some(kind::TRIGRAM..) => self.holds(terms),
                _ => self.holds(terms) || is_behind_escape(term, terms),
            },
            Prune::HashedWord { word, .. } => self.holds(terms) || is_behind_escape(word, terms),
            // An escape takes a number out of its field's numbers, and out of its run.
            Prune::Hashed(_) => true,
            Prune::Prefix(head) => of_middle(head, false).holds(terms),
            Prune::And(parts) => parts.iter().all(|part| part.holds_behind_escapes(terms)),
            Prune::Or(parts) => parts.iter().any(|part| part.holds_behind_escapes(terms)),
        }
    }
}

fn is_behind_escape(word: &[u8], terms: &dyn Terms) -> bool {
    // The dictionary is asked first, because each hashed term may cost a request.
    of_middle(word, true).holds(terms)
        && word_prefixes().any(|prefix| of_word(&[prefix.as_bytes(), word].concat()).holds(terms))
}
