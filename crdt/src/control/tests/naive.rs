//! A naive reference model of the rules, which loops over all records until nothing changes. The fold must match it.

use std::collections::BTreeSet;

use super::*;

/// The results that are compared with the fold.
#[derive(Debug, PartialEq)]
pub(super) struct Naive {
    pub active: BTreeSet<NodeId>,
    /// Every node with an effective removal, member or not.
    pub removed: BTreeSet<NodeId>,
    /// For every log: how many blocks count.
    pub bounds: BTreeMap<LogId, Option<u64>>,
    /// Id, role, whether revoked.
    pub tokens: BTreeMap<TokenId, (Role, bool)>,
    /// Name and addresses of all current and former members. Names may repeat.
    pub shown: BTreeMap<NodeId, (String, Vec<String>)>,
    /// The heads that a new record lists as seen.
    pub heads: Vec<(LogId, u64)>,
}

type Record = (RecordPosition, ControlRecord);

pub(super) fn naive(records: &[Record], logs: &[LogId]) -> Naive {
    let ever = reach(records, |_| true);
    let removed: BTreeSet<NodeId> = logs.iter().map(|log| log.node).filter(|n| is_removed(records, &ever, n)).collect();
    let within = |place: &RecordPosition| within(records, &ever, place);
    let members = reach(records, within);
    let counted = sorted(records.iter().filter(|(place, _)| members.contains(&place.log.node) && within(place)));
    let bound = |log: &LogId| {
        if !members.contains(&log.node) {
            return Some(0);
        }
        removed.contains(&log.node).then(|| end(records, &ever, log))
    };
    Naive {
        active: members.difference(&removed).copied().collect(),
        bounds: logs.iter().map(|log| (*log, bound(log))).collect(),
        tokens: tokens(records, &ever, |place| members.contains(&place.log.node) && within(place)),
        shown: members.iter().map(|node| (*node, shown(&counted, node))).collect(),
        heads: heads(&counted),
        removed,
    }
}

/// Whether a record had seen `other`: it sees all earlier records of its log, and the blocks of other logs that it
/// lists.
fn had_seen((place, hash, record): &Sorted<'_>, other: &Sorted<'_>) -> bool {
    let named = |(log, blocks): &(LogId, u64)| *log == other.0.log && other.0.seq < *blocks;
    match other.0.log == place.log {
        true => (other.0, other.1) < (*place, *hash),
        false => record.seen.iter().any(named),
    }
}

type Sorted<'a> = (RecordPosition, Hash, &'a ControlRecord);

/// Sorts records causally, then by position. Records that claim to have seen each other have the same depth.
fn sorted<'a>(records: impl Iterator<Item = &'a Record>) -> Vec<Sorted<'a>> {
    let hash = |record| crate::control::fold::record_hash(record).expect("well formed");
    // Ignore records that their author may not write.
    let records = records.filter(|(place, record)| crate::control::retention::may_stand(place, &record.op));
    let mut all: Vec<Sorted<'_>> = records.map(|(place, record)| (*place, hash(record), record)).collect();
    all.sort_by_key(|(place, hash, _)| (*place, *hash));
    all.dedup_by_key(|(place, hash, _)| (*place, *hash));
    let count = all.len();
    let mut seen: Vec<Vec<bool>> =
        all.iter().map(|one| all.iter().map(|other| had_seen(one, other)).collect()).collect();
    for (via, one, other) in (0..count).flat_map(|v| (0..count).flat_map(move |a| (0..count).map(move |b| (v, a, b)))) {
        seen[one][other] |= seen[one][via] && seen[via][other];
    }
    let mut depths = vec![0; count];
    // If one record had seen another but not vice versa, it had seen more records.
    let mut by_number_seen: Vec<usize> = (0..count).collect();
    by_number_seen.sort_by_key(|one| ((0..count).filter(|other| seen[*one][*other]).count(), !seen[*one][*one]));
    for one in by_number_seen {
        let before = (0..count).filter(|other| seen[one][*other] && !seen[*other][one]);
        depths[one] = before.map(|other| depths[other]).max().unwrap_or(0) + 1;
    }
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by_key(|one| (depths[*one], *one));
    order.into_iter().map(|one| all[one]).collect()
}

fn shown(sorted: &[Sorted<'_>], of: &NodeId) -> (String, Vec<String>) {
    let admitted = sorted.iter().find_map(|(_, _, record)| match &record.op {
        Op::Admit { node, name, .. } if node == of => Some(name.clone()),
        _ => None,
    });
    let renamed = sorted.iter().rev().find_map(|(_, _, record)| match &record.op {
        Op::Rename { node, name } if node == of => Some(name.clone()),
        _ => None,
    });
    let addresses = sorted.iter().rev().find_map(|(place, _, record)| match &record.op {
        Op::Addresses { addresses } if place.log.node == *of => Some(addresses.clone()),
        _ => None,
    });
    (renamed.or(admitted).unwrap_or_else(|| of.to_string()[..8].to_owned()), addresses.unwrap_or_default())
}

fn heads(records: &[Sorted<'_>]) -> Vec<(LogId, u64)> {
    let mut last: BTreeMap<LogId, u64> = BTreeMap::new();
    for (place, _, _) in records {
        let blocks = last.entry(place.log).or_default();
        *blocks = (*blocks).max(place.seq + 1);
    }
    let is_seen = |head: &(LogId, u64)| {
        records.iter().any(|(place, _, record)| place.log != head.0 && record.seen.contains(head))
    };
    last.into_iter().filter(|head| !is_seen(head)).collect()
}

/// Returns the nodes transitively admitted by records that `counts` accepts.
fn reach(records: &[Record], counts: impl Fn(&RecordPosition) -> bool) -> BTreeSet<NodeId> {
    let mut inside = BTreeSet::from([key(0)]);
    loop {
        let before = inside.len();
        for (place, record) in records {
            if let Op::Admit { node, .. } = &record.op
                && inside.contains(&place.log.node)
                && counts(place)
            {
                inside.insert(*node);
            }
        }
        if inside.len() == before {
            return inside;
        }
    }
}

fn removals<'a>(
    records: &'a [Record],
    ever: &'a BTreeSet<NodeId>,
    target: &'a NodeId,
) -> impl Iterator<Item = &'a Vec<(LogId, u64)>> {
    records.iter().filter_map(move |(place, record)| match &record.op {
        Op::Remove { node, positions, .. } if node == target && ever.contains(&place.log.node) => Some(positions),
        _ => None,
    })
}

fn is_removed(records: &[Record], ever: &BTreeSet<NodeId>, node: &NodeId) -> bool {
    removals(records, ever, node).next().is_some()
}

/// Returns the lowest position of the log in any removal; 0 if a removal does not list it.
fn end(records: &[Record], ever: &BTreeSet<NodeId>, log: &LogId) -> u64 {
    let named = |positions: &Vec<(LogId, u64)>| positions.iter().find(|(named, _)| named == log).map_or(0, |p| p.1);
    removals(records, ever, &log.node).map(named).min().unwrap_or(u64::MAX)
}

fn within(records: &[Record], ever: &BTreeSet<NodeId>, place: &RecordPosition) -> bool {
    let forked = records.iter().any(|(_, record)| match &record.op {
        Op::Fork { lower, .. } => lower.header.log == place.log && lower.header.seq <= place.seq,
        _ => false,
    });
    !forked && place.seq < end(records, ever, &place.log)
}

fn tokens(
    records: &[Record],
    ever: &BTreeSet<NodeId>,
    counts: impl Fn(&RecordPosition) -> bool,
) -> BTreeMap<TokenId, (Role, bool)> {
    let revoked = |wanted: &TokenId| {
        records.iter().any(|(place, record)| match &record.op {
            Op::RevokeToken { id } => id == wanted && ever.contains(&place.log.node),
            _ => false,
        })
    };
    let mut tokens = BTreeMap::new();
    for (_, record) in records.iter().filter(|(place, _)| counts(place)) {
        if let Op::CreateToken { id, role, .. } = &record.op {
            let known = tokens.entry(*id).or_insert((*role, revoked(id)));
            known.0 = (*role).min(known.0);
        }
    }
    tokens
}
