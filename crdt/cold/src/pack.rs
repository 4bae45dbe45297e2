//! Packs old, consecutive bodies of a log into an object, in their stored encoding and with their block headers.

use std::collections::BTreeMap;

use vigil_crdt::archive::{Manifest, Stretch};
use vigil_crdt::control::{ColdObject, Erasures};
use vigil_crdt::headers::{held, stretch};
use vigil_crdt::stored::StoredBody;
use vigil_crdt::subtrees::Subtrees;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{BlockError, Layout, LogHead, LogStore, StoreError, body};
use vigil_fate::{LegalHolds, old_bodies};
use vigil_model::{BlockRef, Class, ClassSet, ClusterId, LogId, NodeId, SignedHeader, Timestamp, ranges};

use crate::object;

/// Approximate size of a block header.
const HEADER_BYTES: u64 = 300;

/// Compressed bodies of one class of a log, by block seq.
pub type Bodies = BTreeMap<u64, Vec<u8>>;

/// Which bodies are packed, and when an object is complete.
pub struct Limits {
    /// Only bodies whose last event is older than this are packed.
    pub before: Timestamp,
    /// A partly filled object is created once its first body is older than this.
    pub waited: Timestamp,
    /// Target size of an object in bytes.
    pub bytes: u64,
}

/// An object that has not been uploaded yet.
pub struct Packed {
    pub listed: ColdObject,
    pub bytes: Vec<u8>,
}

/// The erasures and legal holds to apply to bodies as they are packed.
pub struct ErasureFilter<'a> {
    pub erasures: &'a Erasures,
    pub legal_holds: &'a LegalHolds,
}

/// Packs objects of this node's logs.
pub struct Packer {
    pub cluster: ClusterId,
    pub node: NodeId,
    /// How the bodies of the next object are encoded.
    pub layout: Layout,
    /// The trees over the headers of each log, which give an object its position.
    pub trees: BTreeMap<LogId, Subtrees>,
}

impl Packer {
    /// Packs the next object of a class of a log, starting at block `from`; `None` while there is too little data.
    pub fn next(
        &mut self,
        store: &dyn LogStore,
        (head, class, from): (&LogHead, Class, u64),
        limits: &Limits,
        erasure_filter: &ErasureFilter<'_>,
    ) -> Result<Option<Packed>, StoreError> {
        let old = || old_bodies(store, head, class, from, limits.before);
        let Some(first) = old().next() else { return Ok(None) };
        let waited = first.aged_from() < limits.waited;
        // Compressed bodies are no larger than plain ones, so the headers show when there cannot be enough.
        if !waited && old().map(|body| body.bytes).sum::<u64>() < limits.bytes {
            return Ok(None);
        }
        let mut frames = Vec::new();
        let mut gathered = Gathered::new(self.layout);
        let mut full = false;
        let pruned = store.pruned(head.number).ranges();
        for body in old() {
            let next = frames.last().map_or(first.seq, |frame: &BlockFrame| frame.seq + 1);
            // Each block without a body of this class costs a header; after a long run of them, start a new object.
            // So too after pruned headers, since an object has every header from its first body on.
            full = gathered.bytes + (body.seq - next) * HEADER_BYTES >= limits.bytes
                || ranges::touches(&pruned, &(next..body.seq));
            if full {
                break;
            }
            for seq in next..=body.seq {
                let header = held(store, head.number, seq)?;
                let at = BlockRef { log: head.number, seq };
                frames.push(gathered.frame(store, (at, head.log, class), (header, None), erasure_filter)?);
            }
        }
        if !full && gathered.bytes < limits.bytes && !waited {
            return Ok(None);
        }
        let until = frames.last().map_or(0, |frame| frame.seq) + 1;
        let stretch = stretch(store, head, self.trees.entry(head.log).or_default(), first.seq..until)?;
        Ok(Some(self.seal(&stretch, &frames, (class, from), &gathered, 0)))
    }

    /// Packs the bodies of a listed object again. The bytes may differ, for example after the node joined another
    /// cluster. The list then prefers the higher hash, so the object's time is varied until the new hash is the higher
    /// one.
    pub fn again(
        &mut self,
        store: &dyn LogStore,
        (head, listed): (&LogHead, &ColdObject),
        imported: &Bodies,
        erasure_filter: &ErasureFilter<'_>,
    ) -> Result<Packed, StoreError> {
        let class = listed.class;
        // Take the start from the headers, not from the local bodies: the replacement must not have fewer bodies.
        let pruned = store.pruned(head.number);
        let mut first = pruned.next_kept(listed.from);
        while first < listed.until && held(store, head.number, first)?.header.body(class).is_none() {
            first = pruned.next_kept(first + 1);
        }
        let mut frames = Vec::new();
        let mut gathered = Gathered::new(self.layout);
        for seq in first..listed.until {
            let at = BlockRef { log: head.number, seq };
            let header = held(store, head.number, seq)?;
            frames.push(gathered.frame(store, (at, head.log, class), (header, imported.get(&seq)), erasure_filter)?);
        }
        let stretch = stretch(store, head, self.trees.entry(head.log).or_default(), first..listed.until)?;
        let seal = |later| self.seal(&stretch, &frames, (class, listed.from), &gathered, later);
        let is_preferred = |new: &ColdObject| new.erased != listed.erased || new.hash >= listed.hash;
        let packed = (0..).map(seal).find(|packed| is_preferred(&packed.listed));
        Ok(packed.expect("half of all hashes are higher than half of all"))
    }

    /// `later` is added to the object's time, in nanoseconds.
    fn seal(
        &self,
        stretch: &Stretch,
        frames: &[BlockFrame],
        (class, from): (Class, u64),
        of: &Gathered,
        later: i64,
    ) -> Packed {
        let log = stretch.log;
        let until = stretch.until;
        let sealed =
            frames.last().and_then(|frame| frame.header.as_ref()).map_or(0, |header| header.header.sealed.millis());
        // Use the seal time rather than the current time, so that the same blocks give the same object.
        let made = Timestamp(Timestamp::from_millis(i64::try_from(sealed).unwrap_or(i64::MAX)).0.saturating_add(later));
        let classes = ClassSet::one(class);
        let manifest = Manifest { cluster: self.cluster, node: self.node, made, classes, logs: vec![stretch.clone()] };
        let bytes = object::write(&manifest, frames);
        let records = of.records;
        let erased = of.erased;
        let first = of.first;
        let last = of.last;
        let length = bytes.len() as u64;
        let hash = object::hash(&bytes);
        let listed = ColdObject { log, class, from, until, records, erased, first, last, bytes: length, hash };
        Packed { listed, bytes }
    }
}

/// Totals over the blocks of an object, and the layout of their bodies.
struct Gathered {
    layout: Layout,
    bytes: u64,
    records: u64,
    erased: u64,
    first: Timestamp,
    last: Timestamp,
}

impl Gathered {
    fn new(layout: Layout) -> Gathered {
        Gathered { layout, bytes: 0, records: 0, erased: 0, first: Timestamp::MAX, last: Timestamp::MIN }
    }

    /// Builds a block's frame with its body of the class, if it has one: the imported body, or else the local one.
    fn frame(
        &mut self,
        store: &dyn LogStore,
        (at, log, class): (BlockRef, LogId, Class),
        (header, imported): (SignedHeader, Option<&Vec<u8>>),
        erasure_filter: &ErasureFilter<'_>,
    ) -> Result<BlockFrame, StoreError> {
        self.bytes += header.bytes().len() as u64;
        let Some(digest) = header.header.body(class) else { return Ok(BlockFrame::block(header, Vec::new())) };
        let corrupt = |why: &str| StoreError::Corrupt {
            what: class.to_string(),
            log: log.to_string(),
            seq: at.seq,
            why: why.to_owned(),
        };
        let offsets = erasure_filter.erasures.offsets(&log, at.seq, class);
        let packed = match imported {
            Some(packed) => {
                // As for bodies from peers, every hole must be covered by an erasure request.
                let (salts, records) = store.decode(class, packed).map_err(|error| corrupt(&error.to_string()))?;
                if records.holes().iter().any(|hole| offsets.binary_search(&hole.offset).is_err()) {
                    return Err(corrupt("events are erased in it without a request"));
                }
                store.encode_as(class, &records, &salts, self.layout).0
            }
            None => store.encoded(at, class, self.layout)?.ok_or_else(|| corrupt("it is not on this disk"))?.0,
        };
        let (packed, erased) = match offsets.is_empty() {
            true => (packed, 0),
            false => erase(store, class, &packed, offsets, erasure_filter.legal_holds)
                .map_err(|error| corrupt(&error.to_string()))?,
        };
        self.bytes += packed.len() as u64;
        self.records += u64::from(digest.count) - erased;
        self.erased += erased;
        self.first = self.first.min(digest.first);
        self.last = self.last.max(digest.last);
        Ok(BlockFrame::block(header, vec![(class, WireBody::Encoded(packed))]))
    }
}

/// Erases the given records, except those under a legal hold, from a compressed body. Returns the new body and its
/// total number of erased records.
pub fn erase(
    store: &dyn LogStore,
    class: Class,
    packed: &[u8],
    offsets: &[u32],
    legal_holds: &LegalHolds,
) -> Result<(Vec<u8>, u64), BlockError> {
    let (salts, records) = store.decode(class, packed)?;
    let free = legal_holds.free(class, offsets, &records);
    let (left, salts) = body::erase(&records, &salts, &free);
    let erased = left.holes().len() as u64;
    let is_unchanged = left.live() == records.live();
    // Whoever could read the body can read its replacement.
    let layout = if StoredBody::parse(packed)?.is_columnar { Layout::Any } else { Layout::Frames };
    let bytes = if is_unchanged { packed.to_vec() } else { store.encode_as(class, &left, &salts, layout).0 };
    Ok((bytes, erased))
}

/// Applies the erasures to the frames of an object. Returns their total number of erased records, from any request;
/// `None` if nothing changed.
pub fn erase_all(
    store: &dyn LogStore,
    log: &LogId,
    frames: &mut [BlockFrame],
    erasure_filter: &ErasureFilter<'_>,
) -> Result<Option<u64>, BlockError> {
    let mut erased = 0;
    let mut changed = false;
    for frame in frames {
        for (class, body) in &mut frame.bodies {
            let WireBody::Encoded(packed) = body else { continue };
            let offsets = erasure_filter.erasures.offsets(log, frame.seq, *class);
            // A hold placed after an event was destroyed on this disk does not protect it: the receipt reports it as
            // destroyed.
            let on_disk = store.log_number(log).map(|log| store.erased(BlockRef { log, seq: frame.seq }, *class));
            let mut gone = on_disk.and_then(Result::ok).flatten().unwrap_or_default();
            gone.retain(|offset| offsets.binary_search(offset).is_ok());
            let mut left = packed.clone();
            if !gone.is_empty() {
                (left, _) = erase(store, *class, &left, &gone, &LegalHolds::default())?;
            }
            let (left, holes) = erase(store, *class, &left, offsets, erasure_filter.legal_holds)?;
            changed |= left != *packed;
            erased += holes;
            *packed = left;
        }
    }
    Ok(changed.then_some(erased))
}

#[cfg(test)]
mod tests;
