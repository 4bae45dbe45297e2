//! Moves copies away from members that hold much more than their share, or whose disk is nearly full.
//!
//! The ring gives all members equally many authors, but authors differ in volume and members in space. A member's
//! *pressure* is the volume assigned to it, divided by its space. It follows from the assignment, not from what has arrived
//! so far, so copies that are on their way cause no further moves. A move copies a whole author, and is therefore made only
//! if it clearly lowers the highest pressure among the members that it affects.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::{Control, Op};
use vigil_model::{Class, ClassSet, NodeId};

use super::Assignment;

/// A member is relieved once its pressure exceeds the average by this factor.
const TOLERANCE: f64 = 1.2;
/// A move must lower the pressure to this fraction. Smaller changes of volume or space then move nothing back.
const GAIN: f64 = 0.95;
/// A disk is nearly full once less than this fraction of its space is left.
const ROOM_MIN: f64 = 0.1;
/// Bytes beyond a member's share that are not worth a record.
const EXCESS_MIN: f64 = (1 << 20) as f64;
/// Number of members that are tried as the source, and as the target, of a move.
const TRIED_MAX: usize = 16;
/// Number of copies that a target may pass on, to make room for a large one.
const PASSED_ON_MAX: usize = 3;
/// Number of reliefs in one plan. The next plan goes on from there.
const RELIEFS_MAX: usize = 32;

/// What a member reports about its disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    /// Bytes of its data directory.
    pub used: u64,
    /// Bytes that it can add before it refuses or deletes events.
    pub room: u64,
    /// The uncompressed bytes that it stores, by class and author.
    pub stored: BTreeMap<(Class, NodeId), u64>,
}

/// Returns the records that even out the members' shares. Members without a report, such as those of earlier releases,
/// are not affected: what they write or hold stays where it is, and they get nothing more.
pub fn balancing_moves(control: &Control, reports: &BTreeMap<NodeId, DiskUse>) -> Vec<Op> {
    let rules = control.placement_rules();
    let assignments = rules.map(|(class, rule)| (class, super::assignment(control, class, rule))).collect();
    let mut balance = Balance::new(&assignments, reports, |node| control.active(node));
    let before = balance.sources.clone();
    balance.even_out();
    let moved = balance.sources.iter().zip(&before).filter(|(now, before)| now.holders != before.holders);
    let record = |(source, _): (&Source, _)| {
        let holders = source.holders.iter().map(|holder| balance.nodes[*holder]).collect();
        control.assign(source.class, balance.nodes[source.author], holders)
    };
    moved.map(record).collect()
}

/// The bodies of one class of an author. Members are named by their position on the ring.
#[derive(Clone)]
struct Source {
    class: Class,
    author: usize,
    bytes: f64,
    holders: Vec<usize>,
    is_movable: bool,
}

struct Disk {
    /// The bytes of the disk that the placed classes take or can take.
    space: f64,
    /// The uncompressed bytes that are assigned to it.
    load: f64,
    is_nearly_full: bool,
    /// It can store no copy, however small.
    is_full: bool,
}

/// One copy of a source changes its holder.
#[derive(Clone, Copy)]
struct Move {
    source: usize,
    from: usize,
    to: usize,
}

/// Moves that relieve a member.
struct Relief {
    moves: Vec<Move>,
    /// The highest pressure among the affected members afterwards.
    pressure: f64,
}

struct Balance<'a> {
    assignments: &'a BTreeMap<Class, Assignment>,
    nodes: Vec<NodeId>,
    sources: Vec<Source>,
    /// The members that have reported, and can keep bodies for others.
    disks: BTreeMap<usize, Disk>,
}

impl Disk {
    fn of(report: &DiskUse, placed: ClassSet) -> Disk {
        let stored = |classes: ClassSet| -> f64 {
            report.stored.iter().filter(|((class, _), _)| classes.has(*class)).map(|(_, bytes)| *bytes as f64).sum()
        };
        let used = report.used as f64;
        let room = report.room as f64;
        let used_by_placed = used * stored(placed) / stored(ClassSet::ALL).max(1.0);
        let space = (room + used_by_placed).max(1.0);
        Disk { space, load: 0.0, is_nearly_full: room < space * ROOM_MIN, is_full: room < EXCESS_MIN }
    }

    fn pressure(&self) -> f64 {
        self.load / self.space
    }
}

impl<'a> Balance<'a> {
    fn new(
        assignments: &'a BTreeMap<Class, Assignment>,
        reports: &BTreeMap<NodeId, DiskUse>,
        is_active: impl Fn(&NodeId) -> bool,
    ) -> Balance<'a> {
        let placed: ClassSet = assignments.keys().copied().collect();
        let ring = assignments.values().take(1).flat_map(Assignment::by_position);
        let nodes: Vec<NodeId> = ring.map(|(participant, _)| participant.node).collect();
        let report_of = |at: &usize| reports.get(&nodes[*at]);
        let mut sources = Vec::new();
        let mut disks = BTreeMap::new();
        for (class, assignment) in assignments {
            for (author, (participant, holders)) in assignment.by_position().enumerate() {
                let report = report_of(&author);
                if let Some(report) = report.filter(|_| participant.keeps_for_others) {
                    disks.entry(author).or_insert_with(|| Disk::of(report, placed));
                }
                // A new holder has only a part so far.
                let stored = reports.values().filter_map(|it| it.stored.get(&(*class, participant.node))).max();
                let will_follow = report.is_some() || !is_active(&participant.node);
                sources.push(Source {
                    class: *class,
                    author,
                    bytes: stored.map_or(0.0, |bytes| *bytes as f64),
                    holders: holders.to_vec(),
                    is_movable: will_follow && holders.len() > 1 && holders.iter().all(|it| report_of(it).is_some()),
                });
            }
        }
        let mut balance = Balance { assignments, nodes, sources, disks };
        for source in balance.sources.clone() {
            source.holders.iter().for_each(|holder| balance.add_load(*holder, source.bytes));
        }
        balance
    }

    fn even_out(&mut self) {
        for _ in 0..RELIEFS_MAX {
            let Some(relief) = self.overloaded().into_iter().find_map(|member| self.best_relief(member)) else {
                return;
            };
            relief.moves.into_iter().for_each(|step| self.apply(step));
        }
    }

    fn average_pressure(&self) -> f64 {
        let load: f64 = self.disks.values().map(|disk| disk.load).sum();
        let space: f64 = self.disks.values().map(|disk| disk.space).sum();
        load / space.max(1.0)
    }

    fn pressure(&self, member: usize) -> f64 {
        self.disks.get(&member).map_or(0.0, Disk::pressure)
    }

    /// Returns the members that should and can give up a copy, the highest pressure first.
    fn overloaded(&self) -> Vec<usize> {
        let average = self.average_pressure();
        let is_overloaded = |disk: &Disk| {
            let excess = disk.load - average * disk.space;
            let is_under_pressure = disk.is_nearly_full || disk.pressure() > average * TOLERANCE;
            disk.is_full || (is_under_pressure && excess >= EXCESS_MIN)
        };
        let mut members: Vec<usize> =
            self.disks.iter().filter(|(_, disk)| is_overloaded(disk)).map(|(member, _)| *member).collect();
        members.retain(|member| !self.guests(*member).is_empty());
        members.sort_by(|a, b| self.pressure(*b).total_cmp(&self.pressure(*a)));
        members.truncate(TRIED_MAX);
        members
    }

    /// Returns the sources of other authors that a member could give up.
    fn guests(&self, member: usize) -> Vec<usize> {
        let is_guest =
            |it: &Source| it.is_movable && it.bytes > 0.0 && it.author != member && it.holders.contains(&member);
        (0..self.sources.len()).filter(|source| is_guest(&self.sources[*source])).collect()
    }

    /// Returns the moves by which a member can give up one copy, to the members with the lowest pressure.
    fn moves_from(&self, from: usize) -> Vec<Move> {
        let with_room = self.disks.iter().filter(|(_, disk)| !disk.is_nearly_full && !disk.is_full);
        let mut targets: Vec<usize> = with_room.map(|(member, _)| *member).collect();
        targets.sort_by(|a, b| self.pressure(*a).total_cmp(&self.pressure(*b)));
        let mut moves = Vec::new();
        for source in self.guests(from) {
            let all = targets.iter().map(|to| Move { source, from, to: *to });
            moves.extend(all.filter(|step| self.meets_rule(*step)).take(TRIED_MAX));
        }
        moves
    }

    fn meets_rule(&self, Move { source, from, to }: Move) -> bool {
        let Source { class, author, holders, .. } = &self.sources[source];
        let after: Vec<usize> = holders.iter().map(|holder| if *holder == from { to } else { *holder }).collect();
        !holders.contains(&to) && self.assignments[class].may_replace(*author, &after)
    }

    /// Of the reliefs that are good enough, returns the one that copies least, and otherwise the one that helps most.
    fn best_relief(&mut self, member: usize) -> Option<Relief> {
        let is_full = self.disks.get(&member).is_some_and(|disk| disk.is_full);
        let worthwhile = self.pressure(member) * if is_full { 1.0 } else { GAIN };
        let good_enough = worthwhile.min(self.average_pressure() * TOLERANCE);
        let mut reliefs = Vec::new();
        for first in self.moves_from(member) {
            reliefs.extend(self.reliefs_after(first, good_enough));
        }
        reliefs.retain(|relief| relief.pressure <= worthwhile);
        let copied = |relief: &Relief| relief.moves.iter().map(|step| self.sources[step.source].bytes).sum::<f64>();
        let rank = |relief: &Relief| relief.pressure.max(good_enough);
        reliefs.into_iter().min_by(|a, b| rank(a).total_cmp(&rank(b)).then(copied(a).total_cmp(&copied(b))))
    }

    /// Tries a move, and then lets the affected member with the highest pressure pass on copies. Returns the outcome after
    /// each step, and leaves everything as it was.
    fn reliefs_after(&mut self, first: Move, good_enough: f64) -> Vec<Relief> {
        let mut reliefs = Vec::new();
        let mut moves = Vec::new();
        let mut affected = BTreeSet::new();
        let mut next = Some(first);
        while let Some(step) = next.take() {
            self.apply(step);
            moves.push(step);
            affected.extend([step.from, step.to]);
            let worst = affected.iter().copied().max_by(|a, b| self.pressure(*a).total_cmp(&self.pressure(*b)));
            let worst = worst.unwrap_or(step.to);
            reliefs.push(Relief { moves: moves.clone(), pressure: self.pressure(worst) });
            if self.pressure(worst) > good_enough && moves.len() <= PASSED_ON_MAX {
                let is_new = |other: &Move| moves.iter().all(|earlier| earlier.source != other.source);
                let options = self.moves_from(worst).into_iter().filter(is_new);
                next = options.min_by(|a, b| self.pressure_after(*a).total_cmp(&self.pressure_after(*b)));
            }
        }
        for Move { source, from, to } in moves.into_iter().rev() {
            self.apply(Move { source, from: to, to: from });
        }
        reliefs
    }

    /// Returns the higher pressure of the two members after a move.
    fn pressure_after(&self, Move { source, from, to }: Move) -> f64 {
        let bytes = self.sources[source].bytes;
        let with = |member: usize, more: f64| self.disks.get(&member).map_or(0.0, |it| (it.load + more) / it.space);
        with(from, -bytes).max(with(to, bytes))
    }

    fn apply(&mut self, Move { source, from, to }: Move) {
        let Source { bytes, holders, .. } = &mut self.sources[source];
        holders.iter_mut().filter(|holder| **holder == from).for_each(|holder| *holder = to);
        let bytes = *bytes;
        self.add_load(from, -bytes);
        self.add_load(to, bytes);
    }

    fn add_load(&mut self, member: usize, bytes: f64) {
        if let Some(disk) = self.disks.get_mut(&member) {
            disk.load += bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Hash;

    use super::super::assignment::tests::members;
    use super::*;

    const GB: u64 = 1 << 30;

    /// Members with two copies of their logs, and what they report. Each has its volume and the size of its disk in GiB.
    struct Scene {
        assignments: BTreeMap<Class, Assignment>,
        reports: BTreeMap<NodeId, DiskUse>,
    }

    impl Scene {
        fn new(seed: u32, sites: &[&str], sizes: &[(u64, u64)]) -> Scene {
            let members = members(seed, sites);
            let assignment = Assignment::new(members.clone(), 2);
            let holders = assignment.holders(&BTreeSet::new());
            let mut reports = BTreeMap::new();
            for (member, (_, disk)) in members.iter().zip(sizes) {
                let held = members.iter().zip(sizes).filter(|(it, _)| holders.of[&it.node].contains(&member.node));
                let stored: BTreeMap<_, _> =
                    held.map(|(it, (volume, _))| ((Class::Logs, it.node), volume * GB)).collect();
                let used: u64 = stored.values().sum();
                reports.insert(member.node, DiskUse { used, room: (disk * GB).saturating_sub(used), stored });
            }
            Scene { assignments: BTreeMap::from([(Class::Logs, assignment)]), reports }
        }

        fn balance(&self) -> Balance<'_> {
            Balance::new(&self.assignments, &self.reports, |_| true)
        }
    }

    /// Returns the largest share, as a multiple of the fair one.
    fn largest_share(balance: &Balance<'_>) -> f64 {
        balance.disks.values().map(Disk::pressure).fold(0.0, f64::max) / balance.average_pressure()
    }

    fn holders(balance: &Balance<'_>) -> Vec<Vec<usize>> {
        balance.sources.iter().map(|source| source.holders.clone()).collect()
    }

    /// Whether the `copies`, largest first, can be given to other members so that no load exceeds `load_max`.
    fn fits(copies: &[(usize, u64)], loads: &mut [u64], load_max: u64) -> bool {
        let Some(((author, volume), rest)) = copies.split_first() else { return true };
        (0..loads.len()).filter(|member| member != author).any(|member| {
            loads[member] += volume;
            let does_fit = loads[member] <= load_max && fits(rest, loads, load_max);
            loads[member] -= volume;
            does_fit
        })
    }

    /// Returns the smallest possible [`largest_share`] on equal disks, by trying all assignments.
    fn best_possible(volumes: &[u64]) -> f64 {
        let mut copies: Vec<(usize, u64)> = volumes.iter().copied().enumerate().collect();
        copies.sort_by_key(|(_, volume)| std::cmp::Reverse(*volume));
        let total: u64 = volumes.iter().sum();
        let load =
            (1..=total).find(|load_max| fits(&copies, &mut volumes.to_vec(), *load_max)).expect("all fits on one");
        load as f64 * volumes.len() as f64 / (2 * total) as f64
    }

    #[test]
    fn unequal_senders_leave_no_member_more_than_1_3_times_its_share_if_that_is_possible() {
        let mut figures = String::new();
        for count in [3, 5, 7, 20] {
            let mut before = Vec::new();
            let mut after = Vec::new();
            for seed in 0..200u32 {
                let random = Hash::of("volumes", &seed.to_le_bytes()).0;
                let volumes: Vec<u64> = random[..count].iter().map(|byte| 1 + u64::from(byte % 10)).collect();
                let sizes: Vec<(u64, u64)> = volumes.iter().map(|volume| (*volume, 1_000)).collect();
                let scene = Scene::new(seed, &vec![""; count], &sizes);
                let mut balance = scene.balance();
                before.push(largest_share(&balance));
                balance.even_out();
                let largest = largest_share(&balance);
                after.push(largest);
                if largest > 1.3 && count <= 7 {
                    let best = best_possible(&volumes);
                    assert!(best > 1.3 && largest * GAIN <= best + 1e-9, "{volumes:?}: {largest}, not {best}");
                }
                let settled = holders(&balance);
                balance.even_out();
                assert_eq!(holders(&balance), settled, "nothing moves again: {volumes:?}");
            }
            let summary = |shares: &[f64]| {
                let within = shares.iter().filter(|share| **share <= 1.3).count();
                format!("{within} within 1.3, at worst {:.2}", shares.iter().copied().fold(0.0, f64::max))
            };
            figures += &format!("{count} members: ring {}; moved {}\n", summary(&before), summary(&after));
        }
        expect_test::expect![[r#"
            3 members: ring 136 within 1.3, at worst 1.42; moved 136 within 1.3, at worst 1.42
            5 members: ring 85 within 1.3, at worst 2.11; moved 166 within 1.3, at worst 1.59
            7 members: ring 37 within 1.3, at worst 2.17; moved 177 within 1.3, at worst 1.83
            20 members: ring 2 within 1.3, at worst 2.44; moved 195 within 1.3, at worst 1.45
        "#]]
        .assert_eq(&figures);
    }

    #[test]
    fn equal_senders_stay_on_the_ring() {
        let scene = Scene::new(1, &[""; 5], &[(10, 100); 5]);
        let mut balance = scene.balance();
        balance.even_out();
        assert_eq!(holders(&balance), holders(&scene.balance()));
    }

    #[test]
    fn a_small_disk_is_left_to_its_own_events_and_copies_stay_at_different_sites() {
        for seed in 0..20 {
            let sites = ["a", "a", "b", "b"];
            let scene = Scene::new(seed, &sites, &[(10, 20), (10, 200), (10, 200), (10, 200)]);
            let mut balance = scene.balance();
            balance.even_out();
            let members = members(seed, &sites);
            let number = |at: usize| members.iter().position(|it| it.node == balance.nodes[at]).expect("a member");
            for source in &balance.sources {
                assert_eq!(source.holders[0], source.author);
                assert_ne!(number(source.holders[1]), 0, "seed {seed}");
                assert_ne!(sites[number(source.holders[1])], sites[number(source.author)], "seed {seed}");
            }
        }
    }

    #[test]
    fn a_full_member_gives_up_even_the_smallest_copy() {
        for own_volume in [0, 10] {
            let mut scene = Scene::new(1, &[""; 3], &[(own_volume, own_volume), (0, 100), (0, 100)]);
            let volumes = scene.reports.values_mut().flat_map(|report| report.stored.values_mut());
            volumes.for_each(|bytes| *bytes += 100);
            let mut balance = scene.balance();
            let full = *balance.disks.iter().find(|(_, disk)| disk.is_nearly_full).expect("one is full").0;
            assert_eq!(balance.guests(full).len(), 1);
            balance.even_out();
            assert!(balance.guests(full).is_empty(), "{own_volume} GiB of its own");
        }
    }

    #[test]
    fn nothing_changes_for_a_member_without_a_report() {
        for seed in 0..20 {
            let mut scene = Scene::new(seed, &[""; 5], &[(30, 100), (20, 100), (5, 100), (5, 100), (5, 100)]);
            let silent = members(seed, &[""; 5])[1].node;
            scene.reports.remove(&silent);
            let mut balance = scene.balance();
            let at = balance.nodes.iter().position(|node| *node == silent).expect("a member");
            let held =
                |balance: &Balance<'_>| Vec::from_iter(holders(balance).into_iter().filter(|it| it.contains(&at)));
            let before = held(&balance);
            balance.even_out();
            assert_eq!(held(&balance), before, "seed {seed}");
        }
    }
}
