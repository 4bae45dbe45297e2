//! Groups members, such as hosts, by their usual mix of events, and finds those that no longer match their group.
//!
//! A member is compared with what its peers do now, so a change that reaches the whole group is no finding.

use std::collections::BTreeMap;

use crate::limits::{MIX_EVENTS_MIN, PEER_GROUPS_MAX, PEERS_MIN};

/// A member joins a group whose first member is at most this far from it.
const GROUP_RADIUS: f64 = 0.25;
/// A member has left if it is this far from the group, on top of what chance explains.
const DEPARTURE: f64 = 0.25;
/// It must also be this many times as far from the group as the median member.
const SPREAD_FACTOR: f64 = 3.0;

/// The share of each kind of event, by a hash of the kind.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Mix {
    shares: BTreeMap<u64, f64>,
    events: u64,
}

impl Mix {
    /// Takes each kind once, with its count.
    pub fn of_counts(counts: impl Iterator<Item = (u64, u64)> + Clone) -> Mix {
        let events = counts.clone().fold(0, |sum: u64, (_, count)| sum.saturating_add(count));
        Mix { shares: counts.map(|(kind, count)| (kind, count as f64 / events.max(1) as f64)).collect(), events }
    }

    /// Averages the mixes of several periods. Each counts the same, so one flood does not redefine a member.
    pub fn mean(periods: &[Mix]) -> Mix {
        let mut mean = Mix::default();
        for period in periods {
            mean.events = mean.events.saturating_add(period.events);
            for (kind, share) in &period.shares {
                *mean.shares.entry(*kind).or_default() += share / periods.len() as f64;
            }
        }
        mean
    }

    /// Returns the median share of each kind, which a minority cannot move.
    fn median(mixes: &[&Mix]) -> Mix {
        let mut by_kind: BTreeMap<u64, Vec<f64>> = BTreeMap::new();
        for (kind, share) in mixes.iter().flat_map(|mix| &mix.shares) {
            by_kind.entry(*kind).or_default().push(*share);
        }
        let common = by_kind.into_iter().filter(|(_, shares)| 2 * shares.len() >= mixes.len());
        let shares = common.map(|(kind, mut shares)| {
            shares.resize(mixes.len(), 0.0);
            (kind, median(shares))
        });
        Mix { shares: shares.collect(), events: 0 }
    }

    pub fn share(&self, kind: u64) -> f64 {
        self.shares.get(&kind).copied().unwrap_or_default()
    }

    /// Returns the share of events that would have to change their kind to match `other`: from 0 to 1.
    fn distance(&self, other: &Mix) -> f64 {
        self.shares.iter().map(|(kind, share)| (share - other.share(*kind)).max(0.0)).sum()
    }

    /// Returns a distance that a random sample of so many events of this mix rarely reaches.
    fn chance(&self, events: u64) -> f64 {
        self.shares.values().map(|share| (share * (1.0 - share).max(0.0) / events as f64).sqrt()).sum()
    }
}

#[derive(Clone, Debug)]
pub struct Member {
    /// Its mix in earlier periods, which decides its group.
    pub usual: Mix,
    pub current: Mix,
}

/// How a member differs from its group.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Departure {
    /// The kind of event of which it has the largest surplus.
    pub kind: u64,
    pub share: f64,
    pub share_of_peers: f64,
    /// The number of other members that it was compared with.
    pub peers: usize,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Comparison {
    /// The number of members that had enough events and peers to be judged.
    pub judged: usize,
    /// By the index of the member.
    pub departures: BTreeMap<usize, Departure>,
}

/// Compares each member with its group. Callers that must agree pass the members in the same order.
pub fn compare(members: &[Member]) -> Comparison {
    let mut comparison = Comparison::default();
    for group in cluster(members).into_iter().filter(|group| group.len() >= PEERS_MIN) {
        comparison.judged += group.len();
        let mixes: Vec<&Mix> = group.iter().map(|index| &members[*index].current).collect();
        let centre = Mix::median(&mixes);
        let spread = median(mixes.iter().map(|mix| mix.distance(&centre)).collect());
        for (index, mix) in group.iter().zip(mixes) {
            let limit = (DEPARTURE + centre.chance(mix.events)).max(SPREAD_FACTOR * spread);
            let surplus = |kind: &u64| mix.share(*kind) - centre.share(*kind);
            if mix.distance(&centre) > limit
                && let Some(kind) = mix.shares.keys().copied().max_by(|a, b| surplus(a).total_cmp(&surplus(b)))
            {
                let departure = Departure {
                    kind,
                    share: mix.share(kind),
                    share_of_peers: centre.share(kind),
                    peers: group.len() - 1,
                };
                comparison.departures.insert(*index, departure);
            }
        }
    }
    comparison
}

/// Puts each member that has enough events into the nearest group, or begins a new one with it.
fn cluster(members: &[Member]) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (index, member) in members.iter().enumerate().filter(|(_, member)| member.current.events >= MIX_EVENTS_MIN) {
        let distances = groups.iter().map(|group| member.usual.distance(&members[group[0]].usual));
        match distances.enumerate().min_by(|a, b| a.1.total_cmp(&b.1)) {
            Some((nearest, distance)) if distance <= GROUP_RADIUS => groups[nearest].push(index),
            _ => groups.push(vec![index]),
        }
        if groups.len() > PEER_GROUPS_MAX
            && let Some(loner) = groups.iter().position(|group| group.len() == 1)
        {
            groups.remove(loner);
        }
    }
    groups
}

fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    numbers[(numbers.len() - 1) / 2].midpoint(numbers[numbers.len() / 2])
}
