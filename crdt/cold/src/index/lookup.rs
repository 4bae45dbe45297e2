//! Asks an index whether its object may match a query. Reads only the parts that the question needs, and caches them.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{DefaultHashBuilder, OptionsBuilder, Weighter};
use vigil_index::{Prune, Terms, UNDECODED_TERMS_VERSION};
use vigil_model::{Hash, NodeId};
use vigil_query::TimeRange;

use super::filter::{BLOCK_BYTES, block_may_hold, block_start};
use super::format::{Dictionary, Head, PAGE_BYTES, Part, PartHash, UnusableIndex};
use crate::limits::COLD_INDEX_CACHE_BYTES;

/// The first request reads this much: the head of most indexes, and all of a small one.
const FIRST_BYTES: usize = 8 * 1024;

/// The hash of an object, and that of a part of its index, or `None` for the head. An index may be written again, and
/// the parts of one must never be read with the head of another.
type Key = (Hash, Option<PartHash>);

/// Checked parts of indexes.
pub struct IndexCache(Cache<Key, Cached, ByBytes>);

#[derive(Clone)]
enum Cached {
    Start(Arc<Start>),
    Dictionary(Arc<Dictionary>),
    Page(Arc<[u8]>),
}

/// The head of an index, and the bytes that were read for it. Those after the head are not checked yet.
struct Start {
    head: Head,
    bytes: Vec<u8>,
}

#[derive(Clone)]
struct ByBytes;

impl Weighter<Key, Cached> for ByBytes {
    fn weight(&self, _: &Key, cached: &Cached) -> u64 {
        const ENTRY_BYTES: usize = 256;
        let bytes = match cached {
            Cached::Start(start) => 2 * start.bytes.len(),
            Cached::Dictionary(dictionary) => dictionary.memory(),
            Cached::Page(page) => page.len(),
        };
        (ENTRY_BYTES + bytes) as u64
    }
}

impl Default for IndexCache {
    fn default() -> IndexCache {
        // One shard, because no entry may be larger than its shard.
        let options = OptionsBuilder::new()
            .shards(1)
            .estimated_items_capacity(COLD_INDEX_CACHE_BYTES / PAGE_BYTES)
            .weight_capacity(COLD_INDEX_CACHE_BYTES as u64)
            .build();
        let options = options.expect("both capacities are set");
        IndexCache(Cache::with_options(options, ByBytes, DefaultHashBuilder::default(), DefaultLifecycle::default()))
    }
}

impl IndexCache {
    pub fn clear(&self) {
        self.0.clear();
    }

    /// Forgets the head of an object's index, and thereby the way to its parts.
    pub fn forget(&self, object: Hash) {
        self.0.remove(&(object, None));
    }
}

/// Why an index gave no answer. `E` is the error of the store.
#[derive(Debug, thiserror::Error)]
pub enum LookupError<E> {
    #[error(transparent)]
    Unusable(#[from] UnusableIndex),
    #[error(transparent)]
    Store(E),
}

/// The index of one object.
pub struct StoredIndex<'a, E> {
    pub object: Hash,
    /// Fetches a range of the index, which may end inside it.
    pub read: &'a dyn Fn(Range<usize>) -> Result<Vec<u8>, LookupError<E>>,
    pub may_sign: &'a dyn Fn(&NodeId) -> bool,
    pub cache: &'a IndexCache,
}

impl<E> StoredIndex<'_, E> {
    /// Returns whether the object may match, and the size of the parts that this took, cached or not.
    pub fn may_match(&self, prune: &Prune, time: &TimeRange) -> Result<(bool, u64), LookupError<E>> {
        let start = self.start()?;
        if start.head.object != self.object || !(self.may_sign)(&start.head.signer) {
            return Err(UnusableIndex::Foreign.into());
        }
        let lookup = Lookup {
            index: self,
            start: &start,
            dictionary: OnceCell::new(),
            used: RefCell::default(),
            bytes: Cell::new(start.bytes.len()),
            failure: OnceCell::new(),
        };
        let may_match = start.head.overlaps(time)
            && match start.head.terms_version {
                UNDECODED_TERMS_VERSION => prune.holds_of_undecoded(&lookup),
                _ => prune.holds(&lookup),
            };
        lookup.failure.into_inner().map_or(Ok((may_match, lookup.bytes.get() as u64)), Err)
    }

    fn start(&self) -> Result<Arc<Start>, LookupError<E>> {
        let key = (self.object, None);
        if let Some(Cached::Start(start)) = self.cache.0.get(&key) {
            return Ok(start);
        }
        let mut bytes = (self.read)(0..FIRST_BYTES)?;
        let end = Head::end(&bytes)?;
        if bytes.len() == FIRST_BYTES && end > FIRST_BYTES {
            bytes = (self.read)(0..end)?;
        }
        let start = Arc::new(Start { head: Head::parse(&bytes)?, bytes });
        self.cache.0.insert(key, Cached::Start(start.clone()));
        Ok(start)
    }
}

/// The terms of an object, for one question. Whatever cannot be read may be present.
struct Lookup<'a, E> {
    index: &'a StoredIndex<'a, E>,
    start: &'a Start,
    dictionary: OnceCell<Option<Arc<Dictionary>>>,
    /// The numbers of the parts that are counted in `bytes`.
    used: RefCell<BTreeSet<usize>>,
    bytes: Cell<usize>,
    failure: OnceCell<LookupError<E>>,
}

impl<E> Lookup<'_, E> {
    /// Returns a part from the cache, or else fetches, checks and parses it.
    fn part(&self, part: &Part, parse: impl FnOnce(Vec<u8>) -> Result<Cached, UnusableIndex>) -> Option<Cached> {
        if self.failure.get().is_some() {
            return None;
        }
        let in_start = self.start.bytes.get(part.bytes.clone());
        if in_start.is_none() && self.used.borrow_mut().insert(part.number) {
            self.bytes.set(self.bytes.get() + part.bytes.len());
        }
        let fetch = || -> Result<Cached, LookupError<E>> {
            let bytes = in_start.map_or_else(|| (self.index.read)(part.bytes.clone()), |bytes| Ok(bytes.to_vec()))?;
            part.check(&bytes)?;
            Ok(parse(bytes)?)
        };
        let cached = self.index.cache.0.get_or_insert_with(&(self.index.object, Some(part.hash)), fetch);
        cached.map_err(|error| self.failure.set(error)).ok()
    }

    fn dictionary(&self) -> Option<&Dictionary> {
        let head = &self.start.head;
        let parse = |stored: Vec<u8>| Dictionary::parse(head, &stored).map(Arc::new).map(Cached::Dictionary);
        let load = || match self.part(&head.dictionary()?, parse)? {
            Cached::Dictionary(dictionary) => Some(dictionary),
            Cached::Start(_) | Cached::Page(_) => None,
        };
        self.dictionary.get_or_init(load).as_deref()
    }
}

impl<E> Terms for Lookup<'_, E> {
    fn has(&self, term: &[u8]) -> bool {
        self.dictionary().is_none_or(|dictionary| dictionary.first_from(term) == Some(term))
    }

    fn has_hashed(&self, hash: u64) -> bool {
        let head = &self.start.head;
        let offset = block_start(hash, head.filter_bytes());
        match self.part(&head.page_at(offset), |page| Ok(Cached::Page(page.into()))) {
            Some(Cached::Page(page)) => block_may_hold(&page[offset % PAGE_BYTES..][..BLOCK_BYTES], hash),
            _ => true,
        }
    }

    fn some_begins(&self, prefix: &[u8]) -> bool {
        let begins = |term: &[u8]| term.starts_with(prefix);
        self.dictionary().is_none_or(|dictionary| dictionary.first_from(prefix).is_some_and(begins))
    }

    fn some_word_holds(&self, piece: &[u8], at_end: bool) -> bool {
        let holds = |word: &[u8]| match at_end {
            true => word.ends_with(piece),
            false => word.windows(piece.len()).any(|part| part == piece),
        };
        self.dictionary().is_none_or(|dictionary| dictionary.words().any(holds))
    }
}
