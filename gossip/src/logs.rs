//! The table of locally held logs, indexed by small numbers, and the digest over all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::ranges::{Ranges, bridge, clip, normalise};
use vigil_model::{Class, ClassSet, Epoch, Hash, LogId, NodeId};

use crate::entry::{BLOCKS_MAX, Gaps, State};
use crate::limits::GAPS_REPORTED_MAX;
use crate::types::{Bound, LogView};

const NODE_DOMAIN: &str = "vigil gossip node digest v1";
const DIGEST_DOMAIN: &str = "vigil gossip frontier digest v1";

/// The index of a log in this process's table. Never reused.
pub(crate) type Number = u32;

/// A compact [`LogView`]: most logs have no missing or retired bodies.
#[derive(Clone, Debug)]
pub(crate) struct Held {
    pub log: LogId,
    pub head: Option<(u64, Hash)>,
    pub bound: Bound,
    pub closed: bool,
    /// Floors and missing ranges, when there are any.
    extra: Option<Box<Extra>>,
}

#[derive(Clone, Debug)]
struct Extra {
    retired: [u64; Class::ALL.len()],
    dropped: Vec<(Class, Ranges)>,
    missing: [Ranges; Class::ALL.len()],
}

impl Held {
    fn new(log: LogId, view: LogView) -> Held {
        let retired = view.retired.iter().any(|floor| *floor > 0);
        let lacks = !view.dropped.is_empty() || view.missing.iter().any(|ranges| !ranges.is_empty());
        let missing = view.missing.map(normalise);
        let extra =
            (retired || lacks).then(|| Box::new(Extra { retired: view.retired, dropped: view.dropped, missing }));
        Held { log, head: view.head, bound: view.bound, closed: view.closed, extra }
    }

    /// Returns the number of stored blocks that count.
    pub(crate) fn blocks(&self) -> u64 {
        self.stored().min(self.bound.blocks())
    }

    /// Returns the number of stored blocks, whether or not they count.
    pub(crate) fn stored(&self) -> u64 {
        self.head.map_or(0, |(seq, _)| seq.saturating_add(1).min(BLOCKS_MAX - 1))
    }

    /// Whether the log ends in a fork and all blocks before the fork are stored.
    pub(crate) fn forked(&self) -> bool {
        matches!(self.bound, Bound::Frozen(blocks) if self.stored() >= blocks)
    }

    /// Returns the joined state with its unkeyed hash.
    fn summary(&self) -> (u8, u64, Hash) {
        match (self.bound, self.head) {
            (Bound::Ended(blocks), _) if self.stored() >= blocks => (1, blocks, Hash::ZERO),
            (Bound::Frozen(blocks), _) if self.stored() >= blocks => (2, blocks, Hash::ZERO),
            (_, Some((_, hash))) => (0, self.stored(), hash),
            (_, None) => (0, 0, Hash::ZERO),
        }
    }

    /// The joined state with its hash shortened by `shorten`.
    pub(crate) fn state(&self, shorten: impl Fn(&Hash) -> u64) -> State {
        match self.summary() {
            (0, 0, _) => State::Grows { blocks: 0, hash: 0 },
            (0, blocks, hash) => State::Grows { blocks, hash: shorten(&hash) },
            (1, blocks, _) => State::Ended { blocks },
            (_, blocks, _) => State::Frozen { blocks },
        }
    }

    /// The first seq of `class` whose body is not retired.
    pub(crate) fn retired(&self, class: Class) -> u64 {
        self.extra.as_ref().map_or(0, |extra| extra.retired[usize::from(class.number())])
    }

    /// The ranges above [`Held::retired`] whose bodies of `class` were deleted.
    pub(crate) fn dropped(&self, class: Class) -> &[Range<u64>] {
        let of_class = self.extra.iter().flat_map(|extra| &extra.dropped).find(|(of, _)| *of == class);
        of_class.map_or(&[], |(_, ranges)| ranges)
    }

    /// Returns the seq below which bodies of `class` that are absent were deleted on purpose, and will not be fetched.
    pub(crate) fn settled(&self, class: Class) -> u64 {
        let first_missing = self.missing(class).first().map_or(u64::MAX, |range| range.start);
        let last_dropped = self.dropped(class).iter().rfind(|range| range.end <= first_missing);
        last_dropped.map_or(self.retired(class), |range| range.end)
    }

    /// Returns the bodies of `class` to fetch from peers: listed by stored headers that count, and not retired.
    pub(crate) fn missing(&self, class: Class) -> Ranges {
        let Some(extra) = &self.extra else { return Vec::new() };
        let at = usize::from(class.number());
        clip(&extra.missing[at], extra.retired[at]..self.blocks())
    }

    /// Whether anything is missing of `classes`.
    pub(crate) fn lacks(&self, classes: ClassSet) -> bool {
        self.extra.is_some() && classes.iter().any(|class| !self.missing(class).is_empty())
    }

    /// Returns the gaps of `classes` as they are reported to peers.
    pub(crate) fn gaps(&self, classes: ClassSet) -> Gaps {
        let Some(extra) = &self.extra else { return Gaps::default() };
        let gaps = |class: Class| {
            let at = usize::from(class.number());
            let floor: Range<u64> = 0..extra.retired[at].min(self.stored());
            let all = extra.missing[at].iter().chain(self.dropped(class)).cloned().chain([floor]).collect();
            bridge(normalise(all), GAPS_REPORTED_MAX)
        };
        Gaps(classes.iter().map(|class| (class, gaps(class))).filter(|(_, ranges)| !ranges.is_empty()).collect())
    }

    fn put(&self, out: &mut Vec<u8>) {
        let (kind, blocks, hash) = self.summary();
        out.extend_from_slice(&self.log.epoch.0);
        out.push(kind);
        out.extend_from_slice(&blocks.to_le_bytes());
        out.extend_from_slice(&hash.0);
    }
}

/// All logs for which a view was received.
#[derive(Clone, Debug, Default)]
pub(crate) struct Logs {
    held: Vec<Held>,
    numbers: BTreeMap<LogId, Number>,
    /// Cached digest of each node's logs. Out of date for nodes in `stale`.
    nodes: BTreeMap<NodeId, Hash>,
    stale: BTreeSet<NodeId>,
    /// Logs that end in a fork and are stored up to it.
    forked: BTreeSet<Number>,
    digest: Option<Hash>,
    blocks: u64,
}

impl Logs {
    /// Stores a view. Returns the log's number and whether it is new.
    pub(crate) fn set(&mut self, log: LogId, view: LogView) -> (Number, bool) {
        let held = Held::new(log, view);
        self.stale.insert(log.node);
        self.digest = None;
        let known = self.numbers.get(&log).copied();
        let before = known.map_or(0, |number| self.get(number).blocks());
        self.blocks = self.blocks.wrapping_sub(before).wrapping_add(held.blocks());
        let number = known.unwrap_or(self.held.len() as Number);
        match held.forked() {
            true => drop(self.forked.insert(number)),
            false => drop(self.forked.remove(&number)),
        }
        match known {
            Some(number) => self.held[number as usize] = held,
            None => self.held.push(held),
        }
        self.numbers.insert(log, number);
        (number, known.is_none())
    }

    /// Returns the state of the log with this number.
    pub(crate) fn get(&self, number: Number) -> &Held {
        &self.held[number as usize]
    }

    /// The number of a log.
    pub(crate) fn number(&self, log: &LogId) -> Option<Number> {
        self.numbers.get(log).copied()
    }

    /// Returns the state of a log.
    pub(crate) fn find(&self, log: &LogId) -> Option<&Held> {
        self.number(log).map(|number| self.get(number))
    }

    /// Returns the number of logs, which bounds their numbers.
    pub(crate) fn len(&self) -> usize {
        self.held.len()
    }

    /// Iterates over all logs by number.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Number, &Held)> {
        self.held.iter().enumerate().map(|(number, held)| (number as Number, held))
    }

    /// Iterates over the logs that end in a fork and are stored up to it.
    pub(crate) fn forked(&self) -> impl Iterator<Item = (Number, &Held)> {
        self.forked.iter().map(|number| (*number, self.get(*number)))
    }

    /// The logs of a node, by epoch.
    pub(crate) fn of_node(&self, node: NodeId) -> impl Iterator<Item = (Number, &Held)> {
        let first = Epoch([0; 16]);
        let last = Epoch([0xff; 16]);
        let logs = LogId { node, epoch: first }..=LogId { node, epoch: last };
        self.numbers.range(logs).map(|(_, number)| (*number, self.get(*number)))
    }

    /// All nodes with a log.
    pub(crate) fn nodes(&self) -> BTreeSet<NodeId> {
        self.nodes.keys().chain(&self.stale).copied().collect()
    }

    /// Returns the total number of blocks that count.
    pub(crate) fn blocks(&self) -> u64 {
        self.blocks
    }

    /// Iterates over a node's closed logs that have blocks that count. The others are held by only some nodes.
    pub(crate) fn closed(&self, node: NodeId) -> impl Iterator<Item = (Number, &Held)> {
        self.of_node(node).filter(|(_, held)| held.closed && held.blocks() > 0)
    }

    /// Returns the number of those closed logs and a hash over their states.
    pub(crate) fn fold(&self, node: NodeId) -> (u64, Hash) {
        let mut bytes = Vec::new();
        let count = self.closed(node).map(|(_, held)| held.put(&mut bytes)).count();
        (count as u64, Hash::of(NODE_DOMAIN, &bytes))
    }

    fn node_digest(&self, node: NodeId) -> Hash {
        let mut bytes = node.0.to_vec();
        self.of_node(node).filter(|(_, held)| held.summary().1 > 0).for_each(|(_, held)| held.put(&mut bytes));
        if bytes.len() == 32 { Hash::ZERO } else { Hash::of(NODE_DOMAIN, &bytes) }
    }

    /// Returns a digest that is equal on two nodes exactly when all their log states are. Cached until a log changes.
    pub(crate) fn refresh(&mut self) -> Hash {
        for node in std::mem::take(&mut self.stale) {
            let digest = self.node_digest(node);
            self.nodes.insert(node, digest);
        }
        let digest = self.digest.unwrap_or_else(|| self.digest());
        self.digest = Some(digest);
        digest
    }

    /// Like [`Logs::refresh`], but does not update the cache.
    pub(crate) fn digest(&self) -> Hash {
        if let Some(digest) = self.digest {
            return digest;
        }
        let mut bytes = Vec::with_capacity(32 * self.nodes.len());
        for node in self.nodes() {
            let cached = if self.stale.contains(&node) { None } else { self.nodes.get(&node).copied() };
            let digest = cached.unwrap_or_else(|| self.node_digest(node));
            // A log without blocks does not affect the digest.
            if digest != Hash::ZERO {
                bytes.extend_from_slice(&digest.0);
            }
        }
        Hash::of(DIGEST_DOMAIN, &bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(number: u8) -> LogId {
        LogId { node: NodeId([number; 32]), epoch: Epoch([number; 16]) }
    }

    fn view(blocks: u64, bound: Bound, closed: bool) -> LogView {
        let head = blocks.checked_sub(1).map(|seq| (seq, Hash([seq as u8; 32])));
        LogView { head, bound, closed, ..LogView::default() }
    }

    #[test]
    fn ignored_logs_do_not_affect_the_digest() {
        let mut without = Logs::default();
        without.set(log(1), view(3, Bound::Open, true));
        let digest = without.refresh();
        let fold = without.fold(log(1).node);
        let strange = LogId { epoch: Epoch([9; 16]), ..log(1) };
        for bound in [Bound::Ended(0), Bound::Frozen(0)] {
            for (blocks, name) in [(0, strange), (4, strange), (4, log(2))] {
                let mut with = without.clone();
                with.set(name, view(blocks, bound, true));
                assert_eq!((with.refresh(), with.fold(log(1).node)), (digest, fold), "{blocks} blocks, {bound:?}");
                assert_eq!(with.blocks(), without.blocks());
            }
        }
    }

    #[test]
    fn blocks_beyond_the_end_make_no_difference() {
        let digest = |blocks, bound| {
            let mut logs = Logs::default();
            logs.set(log(1), view(blocks, bound, false));
            logs.refresh()
        };
        assert_eq!(digest(3, Bound::Ended(3)), digest(5, Bound::Ended(3)));
        assert_ne!(digest(2, Bound::Ended(3)), digest(3, Bound::Ended(3)));
    }
}
