//! A node's knowledge of all logs, as a CRDT that converges when nodes exchange it.
//!
//! The state is a join-semilattice: heads and retired floors only rise, ends only fall, and forks are never forgotten.
//! [`Replica::join`] is commutative, associative and idempotent, so the order and number of exchanges do not matter.

use std::collections::BTreeMap;

use vigil_model::{Class, Hash, LogId, PreviousEpoch, SignedHeader};

use crate::error::BlockError;

const DIGEST_DOMAIN: &str = "vigil frontier v1";

/// Two headers that one author signed for the same position, which prove that it forked its log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForkProof {
    lower: SignedHeader,
    upper: SignedHeader,
}

impl ForkProof {
    /// Checks that both headers are validly signed, have the same log and seq, and differ.
    pub fn new(a: SignedHeader, b: SignedHeader) -> Result<ForkProof, BlockError> {
        if a.header.log != b.header.log || a.header.seq != b.header.seq {
            return Err(BlockError::NoFork("the headers do not claim one place"));
        }
        if a.hash == b.hash {
            return Err(BlockError::NoFork("both are the same header"));
        }
        for signed in [&a, &b] {
            let log = signed.header.log;
            let seq = signed.header.seq;
            signed.verify().map_err(|source| BlockError::Header { log, seq, source })?;
        }
        let (lower, upper) = if a.hash < b.hash { (a, b) } else { (b, a) };
        Ok(ForkProof { lower, upper })
    }

    /// Returns the forked log.
    pub fn log(&self) -> LogId {
        self.lower.header.log
    }

    /// Returns the seq that was signed twice.
    pub fn seq(&self) -> u64 {
        self.lower.header.seq
    }

    /// Returns the two headers, sorted by hash.
    pub fn headers(&self) -> [&SignedHeader; 2] {
        [&self.lower, &self.upper]
    }

    /// Of two proofs, the one with the lower rank is retained. Any total order would make the join well defined.
    pub(crate) fn rank(&self) -> (u64, &[u8], &[u8]) {
        (self.seq(), self.lower.bytes(), self.upper.bytes())
    }
}

/// The known state of one log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogState {
    /// The last block known: seq and header hash; `None` while only its floors are known.
    pub head: Option<(u64, Hash)>,
    /// For each class: the first seq whose body is not retired.
    pub retired: [u64; Class::ALL.len()],
    /// If the author was removed, the lowest known number of blocks that count.
    ended: Option<u64>,
    /// The proof with the lowest forked seq; one suffices to freeze the log.
    fork: Option<ForkProof>,
}

impl LogState {
    /// Returns the lowest forked seq. Only blocks before it count.
    pub fn frozen(&self) -> Option<u64> {
        self.fork.as_ref().map(ForkProof::seq)
    }

    /// Returns the number of blocks that count, if the author was removed.
    pub fn ended(&self) -> Option<u64> {
        self.ended
    }

    /// Returns the fork proof, if any.
    pub fn fork(&self) -> Option<&ForkProof> {
        self.fork.as_ref()
    }

    fn join(&mut self, other: &LogState) {
        self.head = self.head.max(other.head);
        self.retired.iter_mut().zip(other.retired).for_each(|(ours, theirs)| *ours = (*ours).max(theirs));
        if let Some(fork) = &other.fork {
            self.keep_lower(fork);
        }
        if let Some(blocks) = other.ended {
            self.end(blocks);
        }
    }

    fn end(&mut self, blocks: u64) {
        self.ended = Some(self.ended.map_or(blocks, |ours| ours.min(blocks)));
    }

    fn keep_lower(&mut self, fork: &ForkProof) {
        if self.fork.as_ref().is_none_or(|ours| fork.rank() < ours.rank()) {
            self.fork = Some(fork.clone());
        }
    }

    /// Returns the frontier entry. Until the head reaches the bound, it reflects what this node holds.
    fn entry(&self) -> FrontierEntry {
        let blocks = self.head.map_or(0, |(seq, _)| seq + 1);
        let frozen = self.frozen().filter(|seq| self.ended.is_none_or(|ended| *seq <= ended));
        match (frozen, self.ended, self.head) {
            (Some(seq), _, _) if blocks >= seq => FrontierEntry::Frozen { seq },
            (None, Some(ended), _) if blocks >= ended => FrontierEntry::Ended { blocks: ended },
            (_, _, Some((seq, hash))) => FrontierEntry::Head { seq, hash },
            (_, _, None) => FrontierEntry::Empty,
        }
    }
}

/// One log in the frontier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrontierEntry {
    /// No block is known.
    Empty,
    /// The log is open; this is its current head.
    Head {
        /// Seq of the last block.
        seq: u64,
        /// Hash of the last header.
        hash: Hash,
    },
    /// Forked at `seq`, and all blocks before it are known: the same on every node, whichever
    /// branch it holds.
    Frozen {
        /// The lowest forked seq.
        seq: u64,
    },
    /// Its author was removed, and all blocks that count are known: the same on every node,
    /// whatever it holds beyond.
    Ended {
        /// Number of blocks that count.
        blocks: u64,
    },
}

/// The known state of all logs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replica {
    logs: BTreeMap<LogId, LogState>,
    /// For each epoch, the highest head that a later epoch of the node references as its predecessor.
    named: BTreeMap<LogId, (u64, Hash)>,
}

impl Replica {
    /// Creates an empty replica.
    pub fn new() -> Replica {
        Replica::default()
    }

    /// Returns the known state of a log.
    pub fn log(&self, log: &LogId) -> Option<&LogState> {
        self.logs.get(log)
    }

    /// Returns all logs, sorted by id.
    pub fn logs(&self) -> impl ExactSizeIterator<Item = (&LogId, &LogState)> {
        self.logs.iter()
    }

    /// Records a block that was created or checked. The head never moves back.
    pub fn extend(&mut self, log: LogId, seq: u64, hash: Hash) {
        let state = self.logs.entry(log).or_default();
        state.head = state.head.max(Some((seq, hash)));
    }

    /// Retires the bodies of `class` below `floor`.
    pub fn retire(&mut self, log: LogId, class: Class, floor: u64) {
        let retired = &mut self.logs.entry(log).or_default().retired[usize::from(class.number())];
        *retired = floor.max(*retired);
    }

    /// Test hook: records a fork proof. The log freezes at the lowest forked seq.
    pub fn freeze(&mut self, fork: &ForkProof) {
        self.logs.entry(fork.log()).or_default().keep_lower(fork);
    }

    /// Records that the author was removed and that only `blocks` blocks of this log count.
    pub fn end(&mut self, log: LogId, blocks: u64) {
        self.logs.entry(log).or_default().end(blocks);
    }

    /// Records the previous epoch that the first block of `log` references.
    pub fn name(&mut self, log: &LogId, previous: &PreviousEpoch) {
        self.keep_higher(LogId { epoch: previous.epoch, ..*log }, (previous.seq, previous.hash));
    }

    /// Whether the log is final: a later epoch of its node references exactly the locally known head as its end.
    pub fn closed(&self, log: &LogId) -> bool {
        let head = self.logs.get(log).and_then(|state| state.head);
        head.is_some_and(|head| self.named.get(log) == Some(&head))
    }

    fn keep_higher(&mut self, log: LogId, head: (u64, Hash)) {
        let named = self.named.entry(log).or_insert(head);
        *named = head.max(*named);
    }

    /// Merges `other` into this replica.
    pub fn join(&mut self, other: &Replica) {
        for (log, state) in &other.logs {
            self.logs.entry(*log).or_default().join(state);
        }
        other.named.iter().for_each(|(log, head)| self.keep_higher(*log, *head));
    }

    /// Every log and its end.
    pub fn frontier(&self) -> BTreeMap<LogId, FrontierEntry> {
        self.logs.iter().map(|(log, state)| (*log, state.entry())).collect()
    }

    /// Returns a hash of the frontier and the floors. It omits which logs are closed, because that follows from the
    /// blocks.
    pub fn digest(&self) -> Hash {
        let mut bytes = Vec::with_capacity(self.logs.len() * 137);
        for (log, state) in &self.logs {
            bytes.extend_from_slice(&log.node.0);
            bytes.extend_from_slice(&log.epoch.0);
            put_entry(&mut bytes, state.entry());
            state.retired.iter().for_each(|floor| bytes.extend_from_slice(&floor.to_le_bytes()));
        }
        Hash::of(DIGEST_DOMAIN, &bytes)
    }
}

fn put_entry(out: &mut Vec<u8>, entry: FrontierEntry) {
    let (tag, seq, hash) = match entry {
        FrontierEntry::Empty => (0, 0, Hash::ZERO),
        FrontierEntry::Head { seq, hash } => (1, seq, hash),
        FrontierEntry::Frozen { seq } => (2, seq, Hash::ZERO),
        FrontierEntry::Ended { blocks } => (3, blocks, Hash::ZERO),
    };
    out.push(tag);
    out.extend_from_slice(&seq.to_le_bytes());
    out.extend_from_slice(&hash.0);
}

#[cfg(test)]
mod tests;
