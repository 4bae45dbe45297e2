//! Prunes bodies for substring searches, which may start and end in the middle of a word.
//!
//! Inner words of the search text are looked up whole, and the last as a prefix. The first, the piece, is compared with
//! every dictionary word of each segment if it has two or more characters. Bodies with random-looking words that could
//! contain it are added: decimal and hexadecimal words by their shape marker, and mixed words by trigrams of the
//! letters a to z. So a single character prunes nothing, and a mixed piece without three such letters in a row keeps
//! every body with a mixed word. For a regular expression, each required literal is searched in this way.

use vigil_query::words::word_spans;

use super::{Prune, of_beginning};
use crate::terms::{Shape, ShortTerm, can_contain, trigrams};

/// Minimum length of a word fragment in characters. Shorter ones occur in nearly every body.
const PIECE_CHARS_MIN: usize = 2;

/// Bodies with a text that contains the case-folded `text`, or ends with it if `at_end`. The first word may extend to
/// the left and, unless `at_end`, the last one to the right. `of_whole` selects bodies with a complete word.
pub(super) fn of_inside(text: &str, at_end: bool, of_whole: &dyn Fn(&[u8]) -> Prune) -> Prune {
    Prune::and(word_spans(text).map(|span| {
        let open_left = span.start == 0;
        let open_right = span.end == text.len() && !at_end;
        of_piece(&text[span], open_left, open_right, of_whole)
    }))
}

fn of_piece(piece: &str, open_left: bool, open_right: bool, of_whole: &dyn Fn(&[u8]) -> Prune) -> Prune {
    let long_enough = piece.chars().nth(PIECE_CHARS_MIN - 1).is_some();
    match (open_left, open_right) {
        (false, false) => of_whole(piece.as_bytes()),
        (false, true) => of_beginning(piece.as_bytes()),
        (true, _) if long_enough => of_middle(piece.as_bytes(), !open_right),
        (true, _) => Prune::All,
    }
}

/// Bodies with a word that contains `piece`, or ends with it if `at_end`.
pub(super) fn of_middle(piece: &[u8], at_end: bool) -> Prune {
    Prune::or([Prune::Inside { piece: piece.to_vec(), at_end }, of_random(piece)])
}

/// Bodies with a number or a random-looking word that contains `piece`.
pub(super) fn of_random(piece: &[u8]) -> Prune {
    Prune::or(Shape::ALL.into_iter().filter(|shape| can_contain(*shape, piece)).map(|shape| {
        let letters = (shape == Shape::Mixed).then(|| trigrams(piece)).into_iter().flatten();
        let letters = letters.map(|term| Prune::or([term, ShortTerm::MANY_TRIGRAMS].map(Prune::short)));
        Prune::and([Prune::short(ShortTerm::marker(shape))].into_iter().chain(letters))
    }))
}
