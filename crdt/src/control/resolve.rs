//! Computes the members and the end of each log from a set of control records.
//!
//! There are two strata, each a least fixed point, so the result is unique and independent of order: first the nodes
//! that were ever admitted and their denials; then, with the denials fixed, the admissions that count.
//!
//! The founder is the key whose hash under the domain `vigil cluster of one v1` is the cluster id. It is a member from
//! the start. A full member may write any kind of record; both strata skip what a member wrote while it was restricted
//! ([`super::terms`]). "Ever admitted" means reachable from the founder by a chain of admissions, whether or not they count.
//!
//! A log ends at the lowest position that any removal of its author gives it, at 0 if one of those removals omits it,
//! and before its lowest fork. Whatever a removed member granted beyond that is void, with everything that depends on
//! it. Members that remove each other, directly or in a cycle, are all removed. A removal that arrives before the
//! admission keeps the node out. The founder's admissions from before its own removal stay.
//!
//! A member that is drained before its removal keeps the events that it handed over, but not the control records among
//! them: a `Void` record ends those earlier. The same holds for the blocks that other members had stored beyond the
//! removal ([`super::late_blocks`]).
//!
//! A removal stays valid when its author is removed, even concurrently. Otherwise an ally of a removed member could
//! restore it by removing the remover. The cost is that a former member can remove others on any node that does not
//! know of its own removal yet, as it could before. Nodes that know accept nothing beyond the position.
//!
//! # Adopted logs
//!
//! A node that founded a single-node cluster brings its logs when it joins. Its admission names each with its last
//! block, and they count up to there under their old cluster id. Their control records are ignored. A log with control
//! records of this cluster is never an adopted log, whatever an admission says. A further admission of a member adds
//! its logs.
//!
//! # Limits
//!
//! A member can remove everyone, with positions so low that the members they admitted lose their admissions too.
//! A fork at a low seq voids that log's grants, even after its author's removal. The fold must agree with that of earlier
//! releases, so nodes instead refuse such a proof from restricted members ([`Control::is_new_fork_of_removed`]).

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, LogId, NodeId, Timestamp};

use super::causality::Counted;
use super::fold::{Control, Key, StoredRecord, position};
use super::terms::Terms;
use super::{Adopted, Grants, Op, RecordPosition, TokenId};

/// The rights derived from the records.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(super) struct Rights {
    /// Every node that was ever admitted, whether or not the admission counts. Their denials are effective.
    pub ever: BTreeSet<NodeId>,
    /// The removals of all nodes, members or not.
    pub removals: BTreeMap<NodeId, Removal>,
    /// For nodes whose control records end before their logs do, the lowest positions. Effective once they are removed.
    pub voided: BTreeMap<NodeId, Vec<(LogId, u64)>>,
    /// Ids of revoked tokens, including unknown ones.
    pub revoked: BTreeSet<TokenId>,
    /// Current and former members.
    pub members: BTreeMap<NodeId, Membership>,
    /// Where each node had full rights.
    pub terms: Terms,
    /// The nodes that are restricted now.
    pub restricted: BTreeMap<NodeId, Grants>,
}

/// All removals of one node, joined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Removal {
    /// Time by the author's clock. Taken from the first removal by position that counts, or else from the first.
    pub at: Timestamp,
    /// The node that wrote the removal.
    pub by: NodeId,
    pub reason: String,
    /// The lowest position of each log that all removals list, sorted by log.
    pub positions: Vec<(LogId, u64)>,
}

/// The basis of a node's current or former membership.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(super) struct Membership {
    /// The admissions that count; none for the founder.
    pub admissions: Vec<Key>,
    /// Its adopted logs, sorted by log.
    pub adopted: Vec<Adopted>,
}

/// Returns the lower position of each log that both list.
pub(super) fn lowest(a: &[(LogId, u64)], b: &[(LogId, u64)]) -> Vec<(LogId, u64)> {
    let low = |(log, blocks): &(LogId, u64)| (*log, (*blocks).min(position(b, log)));
    a.iter().map(low).filter(|(_, blocks)| *blocks > 0).collect()
}

/// Recomputes all rights from scratch.
pub(super) fn resolve(control: &Control) -> Rights {
    let mut disregarded = BTreeSet::new();
    loop {
        let rights = resolve_promotions(control, Terms::founded(control, disregarded.clone()));
        // A node that is a member by one admission must not owe its role or its seniority to another, void one.
        let is_void =
            |(node, key): &(&NodeId, &Key)| rights.members.contains_key(*node) && !counts(control, &rights, &key.0);
        let void: Vec<Key> = rights.terms.admissions().filter(is_void).map(|(_, key)| *key).collect();
        if void.is_empty() {
            return rights;
        }
        disregarded.extend(void);
    }
}

/// Adds the terms of the promotions that count, and computes the rights.
fn resolve_promotions(control: &Control, founded: Terms) -> Rights {
    let mut rights = resolve_within(control, founded);
    // A promotion is judged before the promoted member has a say, so a void one cannot defend itself with removals.
    // A removal by a junior of that term voids it once a senior has restated the removal.
    while let Some(promotion) = rights.terms.next_promotion(|place| counts(control, &rights, place)) {
        let mut terms = rights.terms;
        terms.promote(control, promotion);
        rights = resolve_within(control, terms);
    }
    rights.restricted = rights.terms.restricted(|place| counts(control, &rights, place));
    rights
}

/// Computes the rights that follow from the records written in these terms.
fn resolve_within(control: &Control, terms: Terms) -> Rights {
    // First stratum. Denials hold even if their author's admission does not count, so they depend on no other denial.
    let ever = admitted(control, |place| terms.is_trusted(&place.log, place.seq)).into_keys().collect();
    let mut rights = Rights { ever, terms, ..Rights::default() };
    collect_denials(control, &mut rights);

    // Second stratum. The denials are fixed now, and decide which admissions count.
    let is_before_the_end = |place: &RecordPosition| {
        place.seq < end_by_denials(control, &rights, &place.log) && rights.terms.is_trusted(&place.log, place.seq)
    };
    for (node, admissions) in admitted(control, is_before_the_end) {
        rights.members.insert(node, resolve_membership(control, &admissions));
    }

    // Last, because it needs to know the members.
    attribute_removals(control, &mut rights);
    rights
}

/// Returns every node reachable from the founder through admissions that `counts` accepts.
fn admitted(control: &Control, counts: impl Fn(&RecordPosition) -> bool) -> BTreeMap<NodeId, Vec<Counted<'_>>> {
    let mut by_author: BTreeMap<NodeId, Vec<(NodeId, Counted<'_>)>> = BTreeMap::new();
    for (key, record) in control.access.iter() {
        if let Op::Admit { node, .. } = &*record.op {
            by_author.entry(key.0.log.node).or_default().push((*node, (*key, record)));
        }
    }
    let mut admitted: BTreeMap<_, _> = control.founder.into_iter().map(|founder| (founder, Vec::new())).collect();
    let mut waiting: Vec<NodeId> = admitted.keys().copied().collect();
    while let Some(author) = waiting.pop() {
        let admissions = by_author.remove(&author).unwrap_or_default();
        for (node, counted) in admissions.into_iter().filter(|(_, (key, _))| counts(&key.0)) {
            let known = admitted.entry(node).or_insert_with(|| {
                waiting.push(node);
                Vec::new()
            });
            known.push(counted);
        }
    }
    admitted
}

/// Joins the denials of all nodes that were ever admitted.
fn collect_denials(control: &Control, rights: &mut Rights) {
    for ((place, _), record) in control.access.iter() {
        if !rights.ever.contains(&place.log.node) || !rights.terms.permits(place, &record.op) {
            continue;
        }
        match &*record.op {
            Op::Remove { node, positions, .. } => match rights.removals.get_mut(node) {
                Some(known) => known.positions = lowest(&known.positions, positions),
                None => {
                    rights.removals.insert(*node, removal(place, record));
                }
            },
            Op::Void { node, positions } => {
                let known = rights.voided.get(node).unwrap_or(positions);
                let joined = lowest(known, positions);
                rights.voided.insert(*node, joined);
            }
            Op::RevokeToken { id } => {
                rights.revoked.insert(*id);
            }
            _ => {}
        }
    }
}

fn removal(place: &RecordPosition, record: &StoredRecord) -> Removal {
    let Op::Remove { positions, reason, .. } = &*record.op else { unreachable!("only removals are gathered") };
    Removal { at: record.at, by: place.log.node, reason: reason.clone(), positions: lowest(positions, positions) }
}

/// Returns the seq from which denials invalidate the grants in this log.
fn end_by_denials(control: &Control, rights: &Rights, log: &LogId) -> u64 {
    let mut end = control.forks.get(log).map_or(u64::MAX, |proof| proof.seq());
    if let Some(removal) = rights.removals.get(&log.node) {
        end = end.min(position(&removal.positions, log));
        // A `Void` record has no effect until its node is removed.
        if let Some(voided) = rights.voided.get(&log.node) {
            end = end.min(position(voided, log));
        }
    }
    end
}

/// Returns in how many blocks of a log control records count: 0 if its author was never a member. All nodes eventually
/// hold these.
pub(super) fn end(control: &Control, rights: &Rights, log: &LogId) -> u64 {
    if rights.members.contains_key(&log.node) { end_by_denials(control, rights, log) } else { 0 }
}

/// Whether a record counts by its position and by its author's role.
pub(super) fn takes_effect(control: &Control, rights: &Rights, place: &RecordPosition, op: &Op) -> bool {
    counts(control, rights, place) && rights.terms.permits(place, op)
}

/// Whether a record at this position counts, provided that its author's role permits it.
pub(super) fn counts(control: &Control, rights: &Rights, place: &RecordPosition) -> bool {
    place.seq < end(control, rights, &place.log)
}

/// Attributes each removal to the first record that counts and states it. All nodes hold that record, whereas some
/// never see records beyond the end of a log.
fn attribute_removals(control: &Control, rights: &mut Rights) {
    let mut attributed = BTreeSet::new();
    for ((place, _), record) in control.access.iter() {
        let Op::Remove { node, .. } = &*record.op else { continue };
        if takes_effect(control, rights, place, &record.op) && attributed.insert(*node) {
            let known = rights.removals.get_mut(node).expect("the author of a record that counts was admitted");
            let positions = std::mem::take(&mut known.positions);
            *known = Removal { positions, ..removal(place, record) };
        }
    }
}

fn resolve_membership(control: &Control, admissions: &[Counted<'_>]) -> Membership {
    let claims = admissions.iter().flat_map(|(_, record)| claims(&record.op));
    let adopted = lowest_claims(claims.filter(|claim| is_foreign(control, claim)));
    Membership { admissions: admissions.iter().map(|(key, _)| *key).collect(), adopted }
}

/// Returns the adopted logs that an admission claims.
pub(super) fn claims(op: &Op) -> &[Adopted] {
    match op {
        Op::Admit { adopted, .. } => adopted,
        _ => &[],
    }
}

/// A log with control records of this cluster cannot belong to another one, regardless of what an admission claims.
fn is_foreign(control: &Control, claim: &Adopted) -> bool {
    let first = (RecordPosition { log: claim.log, seq: 0, offset: 0 }, Hash::ZERO);
    let has_records = control.records.range(first..).next().is_some_and(|((place, _), _)| place.log == claim.log);
    claim.cluster != control.cluster && !has_records
}

/// Returns the lowest claim for each log.
fn lowest_claims<'a>(claims: impl Iterator<Item = &'a Adopted>) -> Vec<Adopted> {
    let mut lowest: BTreeMap<LogId, Adopted> = BTreeMap::new();
    for claim in claims {
        let known = lowest.entry(claim.log).or_insert(*claim);
        *known = (*known).min(*claim);
    }
    lowest.into_values().collect()
}
