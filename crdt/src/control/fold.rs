//! Derives membership and access rights from the control records received so far.
//!
//! The records form a set, and the state is a function of that set, computed lazily on first use. Later records are
//! applied incrementally ([`super::describe`], [`super::evidence`]), regardless of how many exist. Everything is
//! recomputed only if a denial, an admission or the discovery of the founder changes which older records count, or if a
//! record that many others had seen arrives late.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use vigil_model::{ClusterId, Epoch, Hash, LogId, NodeId, Records, Timestamp};

use super::describe::{Applied, Latest, members, tokens};
use super::evidence::Evidence;
use super::resolve::{Rights, claims, counts, end, resolve, takes_effect};
use super::retention::may_stand;
use super::validate;
use super::{Adopted, CLUSTER_DOMAIN, ControlRecord, Member, Op, RecordPosition, Token, TokenId, write};
use crate::replica::ForkProof;
use crate::shared_map::SharedMap;

const RECORD_DOMAIN: &str = "vigil control record v1";

/// A record's position and content hash. Two branches of a forked log may have different records at one position, and
/// both are stored.
pub(super) type Key = (RecordPosition, Hash);

/// The lowest key.
pub(super) const FIRST: Key =
    (RecordPosition { log: LogId { node: NodeId([0; 32]), epoch: Epoch([0; 16]) }, seq: 0, offset: 0 }, Hash::ZERO);

/// The in-memory form of a record. Content repeated by consecutive records of a log is shared.
#[derive(Clone, Debug)]
pub(super) struct StoredRecord {
    pub at: Timestamp,
    pub op: Arc<Op>,
    /// What its author had seen of other logs.
    pub seen: Arc<[(LogId, u64)]>,
}

/// The set of control records of one cluster and the state derived from it. Clones share their data.
#[derive(Clone, Debug)]
pub struct Control {
    pub(super) cluster: ClusterId,
    pub(super) founder: Option<NodeId>,
    pub(super) records: SharedMap<Key, StoredRecord>,
    /// The small subset of records that determine rights and tokens.
    pub(super) access: SharedMap<Key, StoredRecord>,
    /// See [`Control::configuration_records`].
    configuration_records: u64,
    /// The proof of the lowest fork of each log, whoever its author is.
    pub(super) forks: Arc<BTreeMap<LogId, ForkProof>>,
    /// Logs that some admission claims as adopted logs.
    claimed: Arc<BTreeSet<LogId>>,
    /// While this is unset, so are the following caches.
    rights: OnceLock<Arc<Rights>>,
    tokens: OnceLock<Arc<BTreeMap<TokenId, Token>>>,
    latest: OnceLock<Latest>,
    members: OnceLock<Arc<BTreeMap<NodeId, Member>>>,
    evidence: OnceLock<Evidence>,
}

impl Control {
    /// Creates an empty state for a cluster.
    pub fn new(cluster: ClusterId) -> Control {
        Control {
            cluster,
            founder: None,
            records: SharedMap::default(),
            access: SharedMap::default(),
            configuration_records: 0,
            forks: Arc::default(),
            claimed: Arc::default(),
            rights: OnceLock::new(),
            tokens: OnceLock::new(),
            latest: OnceLock::new(),
            members: OnceLock::new(),
            evidence: OnceLock::new(),
        }
    }

    /// The id of the cluster that `founder` founds.
    pub fn cluster_of(founder: &NodeId) -> ClusterId {
        ClusterId(Hash::of(CLUSTER_DOMAIN, &founder.0).0)
    }

    /// Returns the number of records about members, tokens, legal holds and documents such as accounts and rules.
    pub fn configuration_records(&self) -> u64 {
        self.configuration_records
    }

    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Checks a key against the cluster id and remembers it if it is the founder's. Returns whether it is the founder.
    ///
    /// The founder is detected automatically from its first record. A node without records passes its own key, or the
    /// key that it received when it joined.
    pub fn introduce(&mut self, node: &NodeId) -> bool {
        if self.founder.is_none() && Control::cluster_of(node) == self.cluster {
            self.founder = Some(*node);
            self.forget_derived();
        }
        self.founder == Some(*node)
    }

    /// Returns the founder, once its key has been seen.
    pub fn founder(&self) -> Option<NodeId> {
        self.founder
    }

    /// Inserts a record of a verified block and returns whether it was new. Records may be inserted in any order and
    /// repeatedly.
    ///
    /// The caller must pass only records of blocks whose header names this cluster: the control records of an adopted
    /// log belong to its old cluster. Malformed records, forks that their headers do not prove, and retention marks for
    /// another node's log are ignored.
    pub fn insert(&mut self, place: RecordPosition, record: ControlRecord) -> bool {
        let Some(hash) = record_hash(&record) else { return false };
        let key = (place, hash);
        if !may_stand(&place, &record.op) || self.records.contains_key(&key) {
            return false;
        }
        let mut fork = None;
        if let Op::Fork { lower, upper } = &record.op {
            let Ok(proof) = ForkProof::new((**lower).clone(), (**upper).clone()) else { return false };
            fork = Some(proof);
        }

        // The record is accepted. Nothing above has changed the state.
        let record = ControlRecord { op: super::document::without_versions(record.op), ..record };
        self.introduce(&place.log.node);
        // Rights that nobody has asked for yet are computed on first use. Those that are computed must be renewed, and
        // that needs the ends of the logs from before this record.
        let must_renew_rights = self.rights.get().is_some() && self.touches_rights(&place, &record.op);
        let ends_before = if must_renew_rights { self.log_ends() } else { Vec::new() };

        if let Some(proof) = fork {
            self.keep_lowest_fork(proof);
        }
        let record = self.to_stored(&place, record);
        self.store(key, &record);

        if must_renew_rights {
            self.renew_rights(&ends_before);
        }
        self.update_derived(&key, &record);
        true
    }

    /// Forgets the routine records whose blocks were pruned, and returns whether there were any.
    pub fn forget(&mut self, is_pruned: impl Fn(&LogId, u64) -> bool) -> bool {
        let mut kept = SharedMap::default();
        for (key, record) in self.records.iter() {
            if !record.op.is_routine() || !is_pruned(&key.0.log, key.0.seq) {
                kept.insert(*key, record.clone());
            }
        }
        if kept.len() == self.records.len() {
            return false;
        }
        self.records = kept;
        self.latest.take();
        self.members.take();
        self.evidence.take();
        true
    }

    /// Converts a record to its in-memory form, sharing content with the previous record of its log.
    fn to_stored(&self, place: &RecordPosition, record: ControlRecord) -> StoredRecord {
        let previous = match self.records.last_below(&(*place, Hash::ZERO)) {
            Some(((position, _), previous)) if position.log == place.log => Some(previous),
            _ => None,
        };
        // The order within its own log follows from the position.
        let seen: Vec<(LogId, u64)> = record.seen.into_iter().filter(|(log, _)| *log != place.log).collect();
        let seen = match previous {
            Some(previous) if *previous.seen == *seen => Arc::clone(&previous.seen),
            _ => seen.into(),
        };
        let op = match previous {
            Some(previous) if *previous.op == record.op => Arc::clone(&previous.op),
            _ => Arc::new(record.op),
        };
        StoredRecord { at: record.at, op, seen }
    }

    /// Adds a record to the set and to its indexes.
    fn store(&mut self, key: Key, record: &StoredRecord) {
        let claims = claims(&record.op);
        // Checked first, because `make_mut` copies a set that a clone shares.
        if !claims.is_empty() {
            Arc::make_mut(&mut self.claimed).extend(claims.iter().map(|claim| claim.log));
        }
        if is_access(&record.op) {
            self.access.insert(key, record.clone());
            self.tokens.take();
        }
        if is_configuration(&record.op) {
            self.configuration_records += 1;
        }
        self.records.insert(key, record.clone());
    }

    /// Returns the logs that have records, each with its number of blocks that count.
    fn log_ends(&self) -> Vec<(LogId, u64)> {
        let rights = self.rights();
        let mut ends = Vec::new();
        let mut next = self.records.iter().next();
        while let Some(((place, _), _)) = next {
            ends.push((place.log, end(self, rights, &place.log)));
            // Skips the other records of this log.
            next = self.records.range(last_of(&place.log)..).next();
        }
        ends
    }

    /// Recomputes the rights. Other derived state stays valid unless the set of records that count has changed.
    fn renew_rights(&mut self, ends_before: &[(LogId, u64)]) {
        let rights = resolve(self);
        let counts_same_records = |(log, end_before): &(LogId, u64)| {
            let end_now = end(self, &rights, log);
            let last_seq = self.records.last_below(&last_of(log)).map(|((place, _), _)| place.seq);
            // An end that moves changes nothing while all records of the log lie before both positions.
            end_now == *end_before || last_seq < Some(end_now.min(*end_before))
        };
        if !ends_before.iter().all(counts_same_records) || !rights.terms.trusts_like(&self.rights().terms) {
            // These only ever gain records, and cannot take one back.
            self.latest.take();
            self.evidence.take();
        }
        self.members.take();
        self.tokens.take();
        self.rights = OnceLock::from(Arc::new(rights));
    }

    /// Applies one more record to the derived state that is already computed.
    fn update_derived(&mut self, key: &Key, record: &StoredRecord) {
        // Without rights, nothing else is computed either.
        let Some(rights) = self.rights.get() else { return };
        if !counts(self, rights, &key.0) {
            return;
        }
        if !rights.terms.permits(&key.0, &record.op) {
            if let Some(evidence) = self.evidence.get_mut() {
                evidence.ignored.add(key, record);
            }
            return;
        }
        if let Some(evidence) = self.evidence.get_mut() {
            evidence.add(key, record);
        }
        // Taken out because `add` reads the records of `self`.
        let Some(mut latest) = self.latest.take() else { return };
        match latest.add(self, key, record) {
            Applied::MembersUnchanged => self.latest = OnceLock::from(latest),
            Applied::MembersMayDiffer => {
                self.latest = OnceLock::from(latest);
                self.members.take();
            }
            Applied::NeedsRecomputing => {
                self.members.take();
            }
        }
    }

    /// Whether a record can change rights. Names, addresses, new tokens and non-grants cannot, unless the record shows
    /// that a log claimed as adopted belongs to this cluster.
    fn touches_rights(&self, place: &RecordPosition, op: &Op) -> bool {
        let rights = self.rights();
        let denies_or_admits = match op {
            Op::Admit { .. } | Op::SetRole { .. } | Op::Remove { .. } | Op::Void { .. } | Op::RevokeToken { .. } => {
                rights.terms.permits(place, op)
            }
            Op::Fork { lower, .. } => !self.is_forked(&lower.header.log, lower.header.seq),
            _ => false,
        };
        let is_first = || self.records.last_below(&last_of(&place.log)).is_none_or(|(key, _)| key.0.log != place.log);
        denies_or_admits || (self.claimed.contains(&place.log) && is_first())
    }

    fn forget_derived(&mut self) {
        self.rights.take();
        self.tokens.take();
        self.latest.take();
        self.members.take();
        self.evidence.take();
    }

    fn keep_lowest_fork(&mut self, proof: ForkProof) {
        let known = Arc::make_mut(&mut self.forks).entry(proof.log()).or_insert_with(|| proof.clone());
        if proof.rank() < known.rank() {
            *known = proof;
        }
    }

    /// Returns the number of records.
    pub fn len(&self) -> usize {
        self.records.len()
    }

    pub fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    pub(super) fn rights(&self) -> &Rights {
        self.rights.get_or_init(|| Arc::new(resolve(self)))
    }

    pub(super) fn evidence(&self) -> &Evidence {
        self.evidence.get_or_init(|| Evidence::of(self))
    }

    /// Returns the records that count, by position.
    pub(super) fn counted(&self) -> impl Iterator<Item = (&Key, &StoredRecord)> {
        let rights = self.rights();
        self.records.iter().filter(move |(key, record)| takes_effect(self, rights, &key.0, &record.op))
    }

    /// Returns the records that count and determine rights or tokens.
    pub(super) fn counted_access(&self) -> impl Iterator<Item = (&Key, &StoredRecord)> {
        let rights = self.rights();
        self.access.iter().filter(move |(key, record)| takes_effect(self, rights, &key.0, &record.op))
    }

    pub(super) fn latest(&self) -> &Latest {
        self.latest.get_or_init(|| Latest::of(self))
    }

    /// Cheaply checks that rights and log ends equal those of `other`. May return false even if they do.
    pub fn has_rights_of(&self, other: &Control) -> bool {
        let has_same_rights = std::ptr::eq(self.rights(), other.rights());
        let has_same_forks = Arc::ptr_eq(&self.forks, &other.forks);
        has_same_rights && has_same_forks && self.evidence().late_blocks == other.evidence().late_blocks
    }

    /// Returns all current and former members, by key.
    pub fn members(&self) -> &BTreeMap<NodeId, Member> {
        self.members.get_or_init(|| Arc::new(members(self, self.rights(), self.latest())))
    }

    /// Returns a current or former member.
    pub fn member(&self, node: &NodeId) -> Option<&Member> {
        self.members().get(node)
    }

    /// Whether the node is currently a member.
    pub fn active(&self, node: &NodeId) -> bool {
        self.rights().members.contains_key(node) && !self.rights().removals.contains_key(node)
    }

    /// Returns the keys of the current members. Does not resolve names, so it is cheap to call after every record.
    pub fn active_members(&self) -> impl Iterator<Item = &NodeId> {
        let removals = &self.rights().removals;
        self.rights().members.keys().filter(|node| !removals.contains_key(*node))
    }

    /// Returns the nodes whose logs may be stored: current and former members.
    pub fn authors(&self) -> BTreeSet<NodeId> {
        self.rights().members.keys().copied().collect()
    }

    /// Returns how many blocks of a log count: `None` if unbounded, `Some(0)` if its author is unknown. Forks are
    /// handled separately: see [`Control::fork`]. The end of a removed member's log moves with its late blocks.
    pub fn bound(&self, log: &LogId) -> Option<u64> {
        if !self.rights().members.contains_key(&log.node) {
            return Some(0);
        }
        let adopted = self.adopted(log).map(|adopted| adopted.seq.saturating_add(1));
        let removal = self.rights().removals.get(&log.node);
        let ended = removal.map(|removal| position(&removal.positions, log).max(self.kept_blocks(log)));
        adopted.into_iter().chain(ended).min()
    }

    /// Returns the cluster that a log's headers name: the former cluster for an adopted log, `None` if its author is
    /// unknown.
    pub fn log_cluster(&self, log: &LogId) -> Option<ClusterId> {
        self.rights().members.get(&log.node)?;
        Some(self.adopted(log).map_or(self.cluster, |adopted| adopted.cluster))
    }

    /// Returns the admission's entry for an adopted log.
    pub fn adopted(&self, log: &LogId) -> Option<&Adopted> {
        let adopted = &self.rights().members.get(&log.node)?.adopted;
        let at = adopted.binary_search_by_key(log, |adopted| adopted.log).ok()?;
        Some(&adopted[at])
    }

    /// Whether a log belongs to another cluster, and no admission has adopted it yet.
    pub fn would_adopt(&self, claim: &Adopted) -> bool {
        claim.cluster != self.cluster && self.adopted(&claim.log).is_none()
    }

    /// Returns the proof of the lowest fork of a current or former member's log.
    pub fn fork(&self, log: &LogId) -> Option<&ForkProof> {
        self.rights().members.get(&log.node).and_then(|_| self.forks.get(log))
    }

    /// Whether a record proves a fork of this log at or below `seq`, regardless of membership.
    pub fn is_forked(&self, log: &LogId, seq: u64) -> bool {
        self.forks.get(log).is_some_and(|proof| proof.seq() <= seq)
    }

    /// Whether a fork at `seq` would newly void what a removed member granted. Whoever has kept that key can make such
    /// a proof at any time, so only full members may bring it in.
    pub fn is_new_fork_of_removed(&self, log: &LogId, seq: u64) -> bool {
        self.rights().removals.contains_key(&log.node) && !self.is_forked(log, seq)
    }

    /// Returns the fork proofs of current and former members, by log.
    pub fn forks(&self) -> impl Iterator<Item = &ForkProof> {
        let members = &self.rights().members;
        self.forks.iter().filter(|(log, _)| members.contains_key(&log.node)).map(|(_, proof)| proof)
    }

    /// Returns all tokens, valid or not, by id.
    pub fn tokens(&self) -> &BTreeMap<TokenId, Token> {
        self.tokens.get_or_init(|| Arc::new(tokens(self, self.rights())))
    }

    /// The token whose secret has this hash; see [`Token::good_at`].
    pub fn token_by_hash(&self, hash: &Hash) -> Option<&Token> {
        self.tokens().get(&TokenId::of(hash)).filter(|token| token.hash == *hash)
    }

    /// Returns the heads that a new record lists as seen ([`ControlRecord::seen`]).
    pub fn heads(&self) -> Vec<(LogId, u64)> {
        self.latest().heads()
    }
}

/// Returns the number of blocks of `log` that count; 0 if it is not listed.
pub(super) fn position(positions: &[(LogId, u64)], log: &LogId) -> u64 {
    positions.binary_search_by_key(log, |entry| entry.0).map_or(0, |at| positions[at].1)
}

/// Returns a key that sorts after every record of a log.
pub(super) fn last_of(log: &LogId) -> Key {
    (RecordPosition { log: *log, seq: u64::MAX, offset: u32::MAX }, Hash([u8::MAX; 32]))
}

fn is_configuration(op: &Op) -> bool {
    is_access(op)
        || matches!(
            op,
            Op::Change { .. }
                | Op::Activate { .. }
                | Op::Hold { .. }
                | Op::Release { .. }
                | Op::Place { .. }
                | Op::Stolen { .. }
        )
}

/// Whether the operation affects rights or tokens.
fn is_access(op: &Op) -> bool {
    matches!(
        op,
        Op::Admit { .. }
            | Op::SetRole { .. }
            | Op::Remove { .. }
            | Op::Void { .. }
            | Op::CreateToken { .. }
            | Op::RevokeToken { .. }
            | Op::Fork { .. }
    )
}

/// Returns the hash of a record's canonical bytes, or `None` if it is malformed.
pub(super) fn record_hash(record: &ControlRecord) -> Option<Hash> {
    validate::check(record).ok()?;
    let mut bytes = Records::new();
    write(record, &mut bytes).ok()?;
    Some(Hash::of(RECORD_DOMAIN, bytes.bytes()))
}
