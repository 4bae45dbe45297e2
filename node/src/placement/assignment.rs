//! Chooses the members that keep each author's bodies. Every node computes the same from the same control records.
//!
//! An author keeps its own bodies if it can. The members stand on a ring, in the order of their hashed keys, and further
//! copies go to the author's successors. A member that joins or leaves therefore affects only its neighbours.
//!
//! Sites and members that keep nothing for others would make that uneven. So the load that a member may carry is raised
//! one author at a time, and an author that finds no room displaces as few others as possible (an augmenting path).

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use vigil_gossip::Holders;
use vigil_model::{Hash, NodeId};

const RING_DOMAIN: &str = "vigil placement ring v1";

/// A current or former member, as placement of one class sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Participant {
    pub node: NodeId,
    /// Copies are spread over different sites. Empty for a site of its own.
    pub site: String,
    /// Whether its own bodies stay with it.
    pub keeps_own: bool,
    /// Whether it can keep the bodies of others.
    pub keeps_for_others: bool,
}

/// The holders of one class. Participants are named by their position on the ring.
#[derive(Clone, Debug)]
pub struct Assignment {
    ring: Vec<Participant>,
    /// The positions of those that can keep the bodies of others, ascending.
    candidates: Vec<usize>,
    /// The holders of each author.
    holders: Vec<Vec<usize>>,
}

impl Assignment {
    /// Gives each participant's bodies `copies` holders, or as many as there are.
    pub fn new(mut participants: Vec<Participant>, copies: usize) -> Assignment {
        participants.sort_by_cached_key(|participant| Hash::of(RING_DOMAIN, &participant.node.0));
        let positions = 0..participants.len();
        let mut assignment = Assignment {
            candidates: positions.clone().filter(|at| participants[*at].keeps_for_others).collect(),
            holders: positions.map(|at| if participants[at].keeps_own { vec![at] } else { Vec::new() }).collect(),
            ring: participants,
        };
        for copy in 0..copies {
            for (author, holder) in Round::new(&assignment, copy).finish() {
                assignment.holders[author].push(holder);
            }
        }
        assignment
    }

    /// Gives each author the holders that it was `moved_to`, if they meet the rule as well as those of the ring.
    pub(super) fn apply_moves<'m>(&mut self, moved_to: impl Fn(&NodeId) -> Option<&'m [NodeId]>) {
        let positions: BTreeMap<NodeId, usize> = self.ring.iter().enumerate().map(|(at, it)| (it.node, at)).collect();
        for author in 0..self.ring.len() {
            let Some(moved) = moved_to(&self.ring[author].node) else { continue };
            let holders: Option<Vec<usize>> = moved.iter().map(|node| positions.get(node).copied()).collect();
            if let Some(holders) = holders.filter(|holders| self.may_replace(author, holders)) {
                self.holders[author] = holders;
            }
        }
    }

    /// Whether these holders are as good for an author as its present ones.
    pub(super) fn may_replace(&self, author: usize, holders: &[usize]) -> bool {
        let present = &self.holders[author];
        let sites = |all: &[usize]| (0..all.len()).filter(|n| !self.shares_site(all[*n], &all[..*n])).count();
        let can_keep =
            |at: &usize| if *at == author { self.ring[*at].keeps_own } else { self.ring[*at].keeps_for_others };
        holders.len() == present.len()
            && holders.iter().all(can_keep)
            && holders.contains(&author) == self.ring[author].keeps_own
            && sites(holders) >= sites(present)
    }

    /// Returns each participant with its holders, in the order of their positions. That order is the same for all classes.
    pub(super) fn by_position(&self) -> impl Iterator<Item = (&Participant, &[usize])> {
        self.ring.iter().zip(self.holders.iter().map(Vec::as_slice))
    }

    /// Returns the holders, with one more for each that is `silent`. Nobody else's share changes, so nodes that
    /// disagree about who is silent differ only in these stand-ins.
    pub fn holders(&self, silent: &BTreeSet<NodeId>) -> Holders {
        let is_heard = |at: &usize| !silent.contains(&self.ring[*at].node);
        let mut of = BTreeMap::new();
        for (author, assigned) in self.holders.iter().enumerate() {
            let mut all = assigned.clone();
            let mut heard: Vec<usize> = assigned.iter().copied().filter(is_heard).collect();
            while heard.len() < assigned.len() {
                let free = || self.successors(author).filter(|at| is_heard(at) && !heard.contains(at));
                let elsewhere = free().find(|at| !self.shares_site(*at, &heard));
                let Some(stand_in) = elsewhere.or_else(|| free().next()) else { break };
                heard.push(stand_in);
                all.push(stand_in);
            }
            of.insert(self.ring[author].node, all.into_iter().map(|at| self.ring[at].node).collect());
        }
        Holders { candidates: self.candidates.iter().map(|at| self.ring[*at].node).collect(), of }
    }

    /// Returns the candidates in the order in which they follow an author on the ring.
    fn successors(&self, author: usize) -> impl Iterator<Item = usize> {
        let (before, after) = self.candidates.split_at(self.candidates.partition_point(|at| *at <= author));
        after.iter().chain(before).copied()
    }

    fn shares_site(&self, member: usize, others: &[usize]) -> bool {
        let site = &self.ring[member].site;
        !site.is_empty() && others.iter().any(|other| self.ring[*other].site == *site)
    }
}

/// The choice of one more holder for some authors.
struct Round<'a> {
    assignment: &'a Assignment,
    /// The authors that still need one.
    waiting: Vec<usize>,
    /// The authors for which no further site is left. A second copy at one site is better than none.
    crowded: BTreeSet<usize>,
    /// The holder chosen for each author.
    chosen: BTreeMap<usize, usize>,
    /// The authors for which each member was chosen.
    guests: Vec<BTreeSet<usize>>,
    /// The number of authors that each member had before this round.
    earlier: Vec<usize>,
}

impl<'a> Round<'a> {
    /// Starts the round for the authors that have `copies` holders so far.
    fn new(assignment: &'a Assignment, copies: usize) -> Round<'a> {
        let size = assignment.ring.len();
        let mut round = Round {
            assignment,
            waiting: Vec::new(),
            crowded: BTreeSet::new(),
            chosen: BTreeMap::new(),
            guests: vec![BTreeSet::new(); size],
            earlier: vec![0; size],
        };
        assignment.holders.iter().flatten().for_each(|holder| round.earlier[*holder] += 1);
        for author in (0..size).filter(|author| assignment.holders[*author].len() == copies) {
            if round.options(author).next().is_none() {
                round.crowded.insert(author);
            }
            if round.options(author).next().is_some() {
                round.waiting.push(author);
            }
        }
        round
    }

    /// Returns the members that an author may get, the preferred one first.
    fn options(&self, author: usize) -> impl Iterator<Item = usize> + use<'a> {
        let assignment = self.assignment;
        let holders = &assignment.holders[author];
        let is_crowded = self.crowded.contains(&author);
        let fits = move |at: &usize| !holders.contains(at) && (is_crowded || !assignment.shares_site(*at, holders));
        assignment.successors(author).filter(fits)
    }

    fn has_room(&self, member: usize, load_max: usize) -> bool {
        self.earlier[member] + self.guests[member].len() < load_max
    }

    /// Returns the holder for each author.
    fn finish(mut self) -> BTreeMap<usize, usize> {
        let mut load_max = 0;
        while !self.waiting.is_empty() {
            load_max += 1;
            let mut waiting = std::mem::take(&mut self.waiting);
            waiting.retain(|author| !self.take_preferred(*author, load_max));
            let mut dead_ends = BTreeSet::new();
            waiting.retain(|author| !self.make_room(*author, load_max, &mut dead_ends));
            self.waiting = waiting;
        }
        self.chosen
    }

    fn take_preferred(&mut self, author: usize, load_max: usize) -> bool {
        let preferred = self.options(author).next().filter(|member| self.has_room(*member, load_max));
        if let Some(member) = preferred {
            self.choose(author, member);
        }
        preferred.is_some()
    }

    /// Finds a holder by moving as few other authors as possible. `dead_ends` are the members through which an earlier
    /// search found no room. Returns whether it succeeded.
    fn make_room(&mut self, author: usize, load_max: usize, dead_ends: &mut BTreeSet<usize>) -> bool {
        // For each member that was reached, the author that would move to it.
        let mut movers = BTreeMap::new();
        let mut queue = VecDeque::from([author]);
        while let Some(mover) = queue.pop_front() {
            for member in self.options(mover) {
                if dead_ends.contains(&member) || movers.contains_key(&member) {
                    continue;
                }
                movers.insert(member, mover);
                if self.has_room(member, load_max) {
                    let mut free = member;
                    while let Some(vacated) = self.choose(movers[&free], free) {
                        free = vacated;
                    }
                    return true;
                }
                queue.extend(&self.guests[member]);
            }
        }
        dead_ends.extend(movers.into_keys());
        false
    }

    /// Returns the member that the author had before.
    fn choose(&mut self, author: usize, member: usize) -> Option<usize> {
        self.guests[member].insert(author);
        let vacated = self.chosen.insert(author, member)?;
        self.guests[vacated].remove(&author);
        Some(vacated)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Returns members at these sites. The seed decides their order on the ring.
    pub(in crate::placement) fn members(seed: u32, sites: &[&str]) -> Vec<Participant> {
        let member = |(number, site): (u32, &&str)| Participant {
            node: NodeId(Hash::of("test", &[seed.to_le_bytes(), number.to_le_bytes()].concat()).0),
            site: (*site).to_owned(),
            keeps_own: true,
            keeps_for_others: true,
        };
        (0..).zip(sites).map(member).collect()
    }

    fn holders(members: &[Participant], copies: usize) -> Holders {
        Assignment::new(members.to_vec(), copies).holders(&BTreeSet::new())
    }

    fn loads(holders: &Holders) -> BTreeSet<usize> {
        let load = |member| holders.of.values().filter(|of_author| of_author.contains(member)).count();
        holders.candidates.iter().map(load).collect()
    }

    /// Counts the copies that must be made to get from one assignment to the other.
    fn new_copies(before: &Holders, after: &Holders) -> usize {
        let is_new = |author, holder| before.of.get(author).is_some_and(|earlier| !earlier.contains(holder));
        after.of.iter().map(|(author, all)| all.iter().filter(|holder| is_new(author, *holder)).count()).sum()
    }

    #[test]
    fn all_members_get_the_same_share_at_different_sites() {
        let layouts: [(&[&str], usize); 4] =
            [(&[""; 5], 2), (&[""; 20], 3), (&["a", "a", "b", "b", "c"], 2), (&["a", "a", "a", "b", "b", "b"], 2)];
        for ((sites, copies), seed) in layouts.into_iter().flat_map(|layout| (0..50).map(move |seed| (layout, seed))) {
            let members = members(seed, sites);
            let holders = holders(&members, copies);
            assert_eq!(loads(&holders), BTreeSet::from([copies]), "{sites:?}, seed {seed}");
            let site = |node: &NodeId| &members.iter().find(|member| member.node == *node).expect("a member").site;
            for (author, all) in &holders.of {
                assert_eq!(all[0], *author);
                assert!(site(author).is_empty() || site(author) != site(&all[1]));
            }
        }
    }

    #[test]
    fn a_join_or_a_removal_moves_few_copies() {
        for (seed, sites) in (0..20).flat_map(|seed| [(seed, vec![""; 60]), (seed, ["a", "b", "c"].repeat(20))]) {
            let mut members = members(seed, &sites);
            let all = holders(&members, 2);
            let most = if sites[0].is_empty() { 3 } else { 30 };
            let joined = new_copies(&holders(&members[1..], 2), &all);
            members[0] = Participant { keeps_own: false, keeps_for_others: false, ..members[0].clone() };
            let removed = new_copies(&all, &holders(&members, 2));
            assert!(joined <= most && removed <= most, "seed {seed}: {joined} and {removed} of 120 copies");
        }
    }

    #[test]
    fn the_bodies_of_edge_nodes_are_spread_over_the_others() {
        let mut members = members(1, &[""; 33]);
        for edge in &mut members[3..] {
            edge.keeps_own = false;
            edge.keeps_for_others = false;
        }
        let holders = holders(&members, 2);
        assert!(holders.of.values().all(|all| all.len() == 2 && all[0] != all[1]));
        assert_eq!(loads(&holders), BTreeSet::from([22]));
    }

    #[test]
    fn too_few_sites_or_members_give_as_many_copies_as_possible() {
        let members = members(1, &["a", "a", "a"]);
        assert!(holders(&members, 2).of.values().all(|all| all.len() == 2));
        assert!(holders(&members, 5).of.values().all(|all| all.len() == 3));
    }

    #[test]
    fn a_move_counts_only_if_it_meets_the_rule() {
        let mut members = members(1, &["a", "a", "b", "b", "c"]);
        members[4].keeps_for_others = false;
        let [author, neighbour, first, second, limited] = std::array::from_fn(|n| members[n].node);
        let after = |moved: &[NodeId]| {
            let mut assignment = Assignment::new(members.clone(), 2);
            assignment.apply_moves(|of| (*of == author).then_some(moved));
            assignment.holders(&BTreeSet::new()).of[&author].clone()
        };
        for good in [[author, first], [author, second]] {
            assert_eq!(after(&good), good);
        }
        let unknown = NodeId([9; 32]);
        let bad: [&[NodeId]; 5] = [
            &[author, neighbour],
            &[author, limited],
            &[author, unknown],
            &[neighbour, first],
            &[author, first, second],
        ];
        for moved in bad {
            assert_eq!(after(moved), holders(&members, 2).of[&author]);
        }
    }

    #[test]
    fn a_silent_member_gets_stand_ins_and_nothing_else_changes() {
        let members = members(1, &[""; 5]);
        let silent = members[0].node;
        let before = holders(&members, 2);
        let after = Assignment::new(members, 2).holders(&BTreeSet::from([silent]));
        for (author, all) in &after.of {
            assert!(all.starts_with(&before.of[author]));
            assert_eq!(all.iter().filter(|holder| **holder != silent).count(), 2);
        }
    }
}
