//! Derives the descriptive state of members and tokens: names, addresses, dates and roles.
//!
//! Everything follows from the records that count ([`super::resolve`]). Where records disagree, the causally latest
//! wins, except that a key with several admissions takes its name from the causally first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{LogId, NodeId, Timestamp};

use super::causality::{Causality, Counted, Order};
use super::fold::{Control, Key, StoredRecord};
use super::resolve::{Membership, Rights};
use super::{Member, MemberRole, MemberState, Op, Profile, RecordPosition, Role, Token, TokenId};
use crate::limits::{CONTROL_SEEN_MAX, NAME_BYTES_MAX};
use crate::shared_map::SharedMap;

/// The state that depends on record order. Updated incrementally for each new record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Latest {
    causality: Causality,
    /// The latest record that names each node.
    names: SharedMap<NodeId, (Order, Arc<Op>)>,
    /// The latest address record of each node.
    addresses: SharedMap<NodeId, (Order, Arc<Op>)>,
    /// Order and time of the founder's first record.
    begun: Option<(Order, Timestamp)>,
    /// See [`Control::heads`].
    heads: BTreeMap<LogId, u64>,
}

/// The outcome of [`Latest::add`].
pub(super) enum Applied {
    MembersUnchanged,
    /// A name, an address or a date of some member may have changed.
    MembersMayDiffer,
    /// The record could not be applied incrementally, and the state is no longer valid.
    NeedsRecomputing,
}

impl Latest {
    /// Computes the state from all records that count.
    pub(super) fn of(control: &Control) -> Latest {
        let counted: Vec<Counted<'_>> = control.counted().map(|(key, record)| (*key, record)).collect();
        let mut latest = Latest { causality: Causality::new(&counted), ..Latest::default() };
        for (key, record) in &counted {
            latest.apply(control, key, record);
        }
        let mut logs: Vec<LogId> = counted.iter().map(|((place, _), _)| place.log).collect();
        logs.dedup();
        for log in &logs {
            latest.find_head(log);
        }
        latest
    }

    /// Adds a record that counts and is in `control`.
    pub(super) fn add(&mut self, control: &Control, key: &Key, record: &StoredRecord) -> Applied {
        let Some(moved) = self.causality.add(*key, record) else { return Applied::NeedsRecomputing };
        let (_, moved_later) = moved.split_first().expect("the record itself is among them");
        // If the founder's first record moves later, another may be the first, and only that one is remembered here.
        if self.begun.is_some_and(|((_, first), _)| moved_later.contains(&first)) {
            return Applied::NeedsRecomputing;
        }
        // A record that moves may be an admission, and the first admission of a key names it.
        let mut may_differ = !moved_later.is_empty();
        for key in &moved {
            let record = control.records.get(key).expect("a record that counts is stored");
            may_differ |= self.apply(control, key, record);
        }
        for (log, _) in record.seen.iter() {
            self.find_head(log);
        }
        self.find_head(&key.0.log);
        if may_differ { Applied::MembersMayDiffer } else { Applied::MembersUnchanged }
    }

    /// Applies a record. Returns whether it is the latest of its kind or the founder's first.
    fn apply(&mut self, control: &Control, key: &Key, record: &StoredRecord) -> bool {
        let order = self.causality.order(key);
        let author = key.0.log.node;
        let is_first = control.founder == Some(author) && self.begun.is_none_or(|(first, _)| order < first);
        if is_first {
            self.begun = Some((order, record.at));
        }
        let (latest, node) = match &*record.op {
            Op::Rename { node, .. } => (&mut self.names, *node),
            Op::Addresses { .. } => (&mut self.addresses, author),
            _ => return is_first,
        };
        let is_last = latest.get(&node).is_none_or(|(last, _)| *last < order);
        if is_last {
            latest.insert(node, (order, record.op.clone()));
        }
        is_first || is_last
    }

    /// The last control block of a log is a head, unless a record of another log had seen exactly that block:
    /// referencing the latter implies the former.
    fn find_head(&mut self, log: &LogId) {
        match self.causality.blocks(log).filter(|blocks| !self.causality.is_seen(log, *blocks)) {
            Some(blocks) => self.heads.insert(*log, blocks),
            None => self.heads.remove(log),
        };
    }

    /// Returns a number that is higher for a record than for all that its author had seen.
    pub(super) fn depth(&self, key: &Key) -> u64 {
        self.causality.order(key).0
    }

    /// Returns the heads that a new record lists as seen.
    pub(super) fn heads(&self) -> Vec<(LogId, u64)> {
        self.heads.iter().take(CONTROL_SEEN_MAX).map(|(log, blocks)| (*log, *blocks)).collect()
    }
}

/// Returns the current and former members, for display.
pub(super) fn members(control: &Control, rights: &Rights, latest: &Latest) -> BTreeMap<NodeId, Member> {
    let member =
        |(node, membership): (&NodeId, &Membership)| (*node, member(control, rights, latest, node, membership));
    let mut members = rights.members.iter().map(member).collect();
    disambiguate_names(&mut members);
    members
}

fn member(control: &Control, rights: &Rights, latest: &Latest, node: &NodeId, membership: &Membership) -> Member {
    let first = membership.admissions.iter().min_by_key(|key| latest.causality.order(key));
    let admitted = first.and_then(|key| Some((key, control.access.get(key)?)));
    let is_founder = admitted.is_none();
    let mut member = admitted.map_or_else(|| founder(node), |(key, record)| admit(node, &key.0, record));
    member.adopted.clone_from(&membership.adopted);
    member.role = rights.restricted.get(node).cloned().map_or(MemberRole::Full, MemberRole::Restricted);
    if let Some(removal) = rights.removals.get(node) {
        let positions = removal.positions.clone();
        member.state = MemberState::Removed { at: removal.at, by: removal.by, positions };
    }
    if let Some(Op::Rename { name, .. }) = latest.names.get(node).map(|(_, op)| &**op) {
        member.name.clone_from(name);
        member.named = true;
    }
    if let Some(Op::Addresses { addresses }) = latest.addresses.get(node).map(|(_, op)| &**op) {
        member.addresses.clone_from(addresses);
    }
    // The founder has been a member since its first record.
    if is_founder && let Some((_, at)) = latest.begun {
        member.since = at;
    }
    member
}

fn founder(node: &NodeId) -> Member {
    Member {
        node: *node,
        name: short(node),
        named: false,
        profile: Profile::Full,
        role: MemberRole::Full,
        state: MemberState::Active,
        by: *node,
        since: Timestamp(0),
        addresses: Vec::new(),
        adopted: Vec::new(),
    }
}

fn admit(node: &NodeId, place: &RecordPosition, record: &StoredRecord) -> Member {
    let Op::Admit { name, profile, .. } = &*record.op else { unreachable!("only admissions are gathered") };
    Member { name: name.clone(), named: true, profile: *profile, by: place.log.node, since: record.at, ..founder(node) }
}

/// Disambiguates active members with the same name: all but the first by key get a key prefix appended.
fn disambiguate_names(members: &mut BTreeMap<NodeId, Member>) {
    let mut taken = BTreeSet::new();
    for member in members.values_mut().filter(|member| member.state == MemberState::Active) {
        if !taken.insert(member.name.clone()) {
            let room = member.name.len().min(NAME_BYTES_MAX - 9);
            member.name = format!("{}-{}", &member.name[..room], short(&member.node));
            taken.insert(member.name.clone());
        }
    }
}

fn short(node: &NodeId) -> String {
    node.to_string()[..8].to_owned()
}

/// Returns all tokens, valid or not. Among tokens with the same id the weakest wins, by role, then expiry, then
/// position.
pub(super) fn tokens(control: &Control, rights: &Rights) -> BTreeMap<TokenId, Token> {
    let mut tokens: BTreeMap<TokenId, (Key, Token)> = BTreeMap::new();
    for (key, record) in control.counted_access() {
        let Some(token) = token(&key.0, record, &rights.revoked) else { continue };
        let known = tokens.entry(token.id).or_insert_with(|| (*key, token.clone()));
        if strength(&token, key) < strength(&known.1, &known.0) {
            *known = (*key, token);
        }
    }
    tokens.into_iter().map(|(id, (_, token))| (id, token)).collect()
}

fn strength(token: &Token, key: &Key) -> (Role, Timestamp, Key) {
    (token.role, token.expires.unwrap_or(Timestamp::MAX), *key)
}

fn token(place: &RecordPosition, record: &StoredRecord, revoked: &BTreeSet<TokenId>) -> Option<Token> {
    let Op::CreateToken { id, hash, name, role, scope, expires } = &*record.op else { return None };
    Some(Token {
        id: *id,
        hash: *hash,
        name: name.clone(),
        role: *role,
        scope: scope.clone(),
        created: record.at,
        by: place.log.node,
        expires: *expires,
        revoked: revoked.contains(id),
    })
}
