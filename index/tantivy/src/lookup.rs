//! Finds the documents of a segment that satisfy a prune, using bitset unions and intersections without scoring.
//!
//! A document with a Bloom filter counts as having every hashed term at first. Its filter is read only if it is still a
//! candidate after all listed terms.

use std::io;
use std::sync::OnceLock;

use tantivy::InvertedIndexReader;
use tantivy::postings::TermInfo;
use tantivy::schema::IndexRecordOption;
use vigil_index::{FILTER_TERM, OPAQUE_TERM, Posting, Prune, bucket_term, filter_may_contain};
use vigil_query::RowSet as Documents;

use crate::schema::TERMS;
use crate::segment::OpenSegment;
use crate::words::WordList;

/// Each probe of a filter misses the processor's caches. In a tight loop over this many, the waits overlap.
const PROBED_TOGETHER: usize = 64;

/// The result of looking up a prune in a segment.
pub(crate) struct Lookup {
    candidates: Documents,
    /// Present if filters can rule out candidates.
    filters: Option<Filters>,
}

struct Filters {
    /// The documents that have one.
    documents: Documents,
    condition: Condition,
}

/// What remains of a prune for documents with a filter, once the listed terms are looked up.
enum Condition {
    Listed(Documents),
    Hashed(u64),
    And(Vec<Condition>),
    Or(Vec<Condition>),
}

impl Lookup {
    pub(crate) fn new(segment: &OpenSegment, prune: &Prune) -> tantivy::Result<Lookup> {
        let terms = segment.reader.inverted_index(TERMS)?;
        let dictionary = Dictionary { terms: &terms, words: &segment.words, count: segment.reader.max_doc() as usize };
        let with_filter = dictionary.with_term(FILTER_TERM)?;
        let (mut candidates, condition) = dictionary.find(prune, &with_filter)?;
        // The contents of unreadable bodies are unknown.
        candidates.unite(&dictionary.with_term(OPAQUE_TERM)?);
        let condition = condition.filter(|_| !with_filter.is_empty());
        let filters = condition.map(|condition| Filters { documents: with_filter, condition });
        Ok(Lookup { candidates, filters })
    }

    /// Returns the documents that may satisfy the prune, as far as their listed terms show.
    pub(crate) fn candidates(&self) -> &Documents {
        &self.candidates
    }

    /// Adds the postings of those candidates whose filters, if they have one, allow them to satisfy the prune.
    pub(crate) fn add_passing(
        &self,
        segment: &OpenSegment,
        candidates: &[(u32, Posting)],
        found: &mut Vec<Posting>,
    ) -> tantivy::Result<()> {
        let Some(Filters { documents, condition }) = &self.filters else {
            found.extend(candidates.iter().map(|(_, posting)| posting));
            return Ok(());
        };
        let mut reader = segment.filters(documents, candidates.len())?;
        let required = condition.required_hash();
        let may_pass = |filter: &[u8]| required.is_none_or(|hash| filter_may_contain(filter, hash));
        let mut filters = Vec::with_capacity(PROBED_TOGETHER);
        for batch in candidates.chunks(PROBED_TOGETHER) {
            filters.clear();
            for &(document, _) in batch {
                filters.push(if documents.contains(document as usize) { reader.read(document)? } else { None });
            }
            let probed: Vec<bool> = filters.iter().map(|filter| filter.as_deref().is_none_or(may_pass)).collect();
            for (n, &(document, posting)) in batch.iter().enumerate().filter(|(n, _)| probed[*n]) {
                if filters[n].as_deref().is_none_or(|filter| condition.holds(document as usize, filter)) {
                    found.push(posting);
                }
            }
        }
        Ok(())
    }
}

impl Condition {
    /// Returns a hash that every passing filter has.
    fn required_hash(&self) -> Option<u64> {
        match self {
            Condition::Hashed(hash) => Some(*hash),
            Condition::And(parts) => parts.iter().find_map(Condition::required_hash),
            Condition::Listed(_) | Condition::Or(_) => None,
        }
    }

    fn holds(&self, document: usize, filter: &[u8]) -> bool {
        match self {
            Condition::Listed(documents) => documents.contains(document),
            Condition::Hashed(hash) => filter_may_contain(filter, *hash),
            Condition::And(parts) => parts.iter().all(|part| part.holds(document, filter)),
            Condition::Or(parts) => parts.iter().any(|part| part.holds(document, filter)),
        }
    }
}

/// The listed terms of a segment.
struct Dictionary<'a> {
    terms: &'a InvertedIndexReader,
    words: &'a OnceLock<WordList>,
    /// Number of documents.
    count: usize,
}

/// Candidates, and the condition on their filters if the prune has a hashed term.
type Found = (Documents, Option<Condition>);

impl Dictionary<'_> {
    fn find(&self, prune: &Prune, with_filter: &Documents) -> io::Result<Found> {
        let listed = match prune {
            Prune::All => Documents::all(self.count),
            Prune::Nothing => Documents::none(self.count),
            Prune::Term(term) => self.with_term(term)?,
            Prune::Prefix(prefix) => self.with_prefix(prefix)?,
            Prune::Inside { piece, at_end } => self.with_word_that_holds(piece, *at_end)?,
            Prune::Hashed(hash) => {
                let mut found = self.with_term(&bucket_term(*hash))?;
                found.unite(with_filter);
                return Ok((found, Some(Condition::Hashed(*hash))));
            }
            Prune::HashedWord { hashes, .. } => return self.find(hashes, with_filter),
            Prune::And(parts) => return self.with_every(parts, with_filter),
            Prune::Or(parts) => return self.with_some(parts, with_filter),
        };
        Ok((listed, None))
    }

    fn with_every(&self, parts: &[Prune], with_filter: &Documents) -> io::Result<Found> {
        let mut found = Documents::all(self.count);
        let mut conditions = Vec::new();
        for part in parts {
            if found.is_empty() {
                break;
            }
            let (documents, condition) = self.find(part, with_filter)?;
            found.intersect(&documents);
            conditions.extend(condition);
        }
        if conditions.is_empty() {
            return Ok((found, None));
        }
        conditions.push(Condition::Listed(found.clone()));
        Ok((found, Some(Condition::And(conditions))))
    }

    fn with_some(&self, parts: &[Prune], with_filter: &Documents) -> io::Result<Found> {
        let mut found = Documents::none(self.count);
        let mut listed = Documents::none(self.count);
        let mut conditions = Vec::new();
        for part in parts {
            let (documents, condition) = self.find(part, with_filter)?;
            found.unite(&documents);
            match condition {
                Some(condition) => conditions.push(condition),
                None => listed.unite(&documents),
            }
        }
        if conditions.is_empty() {
            return Ok((found, None));
        }
        conditions.push(Condition::Listed(listed));
        Ok((found, Some(Condition::Or(conditions))))
    }

    fn with_term(&self, term: &[u8]) -> io::Result<Documents> {
        let mut found = Documents::none(self.count);
        if let Some(info) = self.terms.terms().get(term)? {
            self.read(&info, &mut found)?;
        }
        Ok(found)
    }

    fn with_prefix(&self, prefix: &[u8]) -> io::Result<Documents> {
        let mut found = Documents::none(self.count);
        let range = self.terms.terms().range().ge(prefix);
        let mut terms = match next_prefix(prefix) {
            Some(end) => range.lt(end).into_stream()?,
            None => range.into_stream()?,
        };
        while let Some((_, info)) = terms.next() {
            self.read(info, &mut found)?;
        }
        Ok(found)
    }

    fn with_word_that_holds(&self, piece: &[u8], at_end: bool) -> io::Result<Documents> {
        let fresh;
        let words = match self.words.get() {
            Some(kept) => kept,
            None => {
                fresh = WordList::read(self.terms)?;
                if WordList::all_fit() { self.words.get_or_init(|| fresh) } else { &fresh }
            }
        };
        let mut found = Documents::none(self.count);
        for word in words.containing(piece, at_end) {
            if let Some(info) = self.terms.terms().get(word)? {
                self.read(&info, &mut found)?;
            }
        }
        Ok(found)
    }

    fn read(&self, info: &TermInfo, found: &mut Documents) -> io::Result<()> {
        let mut blocks = self.terms.read_block_postings_from_terminfo(info, IndexRecordOption::Basic)?;
        while !blocks.docs().is_empty() {
            blocks.docs().iter().for_each(|document| found.insert_if(*document as usize, true));
            blocks.advance();
        }
        Ok(())
    }
}

/// Returns the smallest byte string greater than all that start with `prefix`.
fn next_prefix(prefix: &[u8]) -> Option<Vec<u8>> {
    let keep = prefix.iter().rposition(|byte| *byte < 0xff)?;
    let mut next = prefix[..=keep].to_vec();
    next[keep] += 1;
    Some(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_ends_where_the_next_begins() {
        assert_eq!(next_prefix(b"ab"), Some(b"ac".to_vec()));
        assert_eq!(next_prefix(&[b'a', 0xff]), Some(b"b".to_vec()));
        assert_eq!(next_prefix(&[0xff]), None);
    }
}
