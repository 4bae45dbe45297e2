//! Simulates placement and local limits.
//!
//! Any member changes the rules at any time, also within a partition. Members fall silent for longer than a rule allows,
//! join and are removed, so nodes often disagree about who holds what.

use vigil_crdt::LogStore;
use vigil_crdt::control::PlacementRule;
use vigil_model::{Class, ClassSet, ranges};
use vigil_node::{BodyRanges, Input, NotHere, RetireWhy};

use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Event, ProcessId};
use crate::cluster::process::Process;
use crate::cluster::retiring::{DATA, oversize};
use crate::cluster::site::Site;
use crate::mutants::Mutant;

impl Process {
    /// Whether its answers are incomplete because of placement.
    pub(crate) fn lacks_by_placement(&self, class: Class) -> bool {
        let placement = self.node.gossip().placement();
        self.store.log_heads().iter().any(|head| NotHere::of(placement, &self.log.node, head, class).is_some())
    }

    fn dropped_early(&self) -> Vec<BodyRanges> {
        let dropped = self.store.dropped().into_iter();
        dropped
            .filter_map(|(log, class, it)| Some(BodyRanges { log: self.store.log_id(log)?, class, seqs: it.early() }))
            .collect()
    }

    /// Returns the part of the surplus that should go, if the node keeps this many bodies of each log.
    fn handovers(&self, bodies_max: usize) -> Vec<BodyRanges> {
        let oldest = |BodyRanges { log, class, seqs }| {
            let end = oversize(self, &self.store.log_head(&log)?, class, bodies_max);
            Some(BodyRanges { log, class, seqs: ranges::clip(&seqs, 0..end) }).filter(|it| !it.seqs.is_empty())
        };
        self.node.surplus().into_iter().filter_map(oldest).collect()
    }

    /// Returns all bodies that are assigned to others, whether or not those hold them.
    fn unassigned(&self) -> Vec<Input> {
        let mut inputs = Vec::new();
        for log in self.node.logs() {
            for class in self.node.gossip().placement().skipped(&self.log.node, &log.node).iter() {
                inputs.push(Input::Retire {
                    why: RetireWhy::HandedOver,
                    log: *log,
                    class,
                    seqs: self.node.held(log, class),
                });
            }
        }
        inputs
    }
}

impl Cluster<'_> {
    /// Gives a new site its location and limits. Most are fit to be holders.
    pub(crate) fn prepare_for_placement(&mut self, number: usize, site: &mut Site) {
        site.location = self.random.pick(&["", "north", "south", "west"]);
        if site.edge.is_none() && self.random.chance(70) {
            site.interest = ClassSet::ALL;
            site.bodies_max = None;
            site.peer_bodies_max = self.random.chance(20).then(|| self.random.pick(&[0, 3]));
        }
        // Expired events need no copies, so they would hide losses.
        site.retention = site.retention.filter(|_| self.random.chance(20));
        self.after_ms(500, Event::Place(number));
    }

    pub(crate) fn strike_place(&mut self) -> CheckResult {
        let Some(site) = self.some_member().filter(|site| self.administers(*site)) else { return Ok(()) };
        let Some(who) = self.sites[site].who() else { return Ok(()) };
        let class = self.random.pick(&[Class::Logs, Class::Logs, Class::Logs, Class::Metrics]);
        let rule = PlacementRule {
            copies: self.random.pick(&[2, 2, 3]),
            across_sites: self.random.chance(50),
            restore_after_ms: self.random.pick(&[2_500, 2_500, 3_600_000]),
        };
        let rule = self.random.chance(80).then_some(rule);
        trace_line!(self, "{} places {class}: {rule:?}", self.sites[site].name);
        let op = self.alive(who).node.control().place(class, rule);
        self.author(who, op).map(drop)
    }

    /// Does what the runtime's placement thread does, and schedules the next pass.
    pub(crate) fn placement_pass(&mut self, site: usize) -> CheckResult {
        let wait = self.random.within(50..600);
        self.after_ms(wait, Event::Place(site));
        let Some(process) = &self.sites[site].process else { return Ok(()) };
        let who = process.who;
        let handovers = match self.plan.has_fate() {
            true => self.chosen_handovers(who),
            false => process.handovers(self.sites[site].peer_bodies_max.unwrap_or(0)),
        };
        let mut inputs = vec![Input::HandOver(handovers)];
        if !self.has(Mutant::NeverReopened) {
            inputs.push(Input::Reopen(process.dropped_early()));
        }
        if self.has(Mutant::UnaskedHolders) {
            inputs.extend(process.unassigned());
        }
        inputs.into_iter().try_for_each(|input| self.feed(who, input))
    }

    pub(crate) fn reopen_now(&mut self, who: ProcessId) -> CheckResult {
        let Some(process) = self.process(who) else { return Ok(()) };
        let BodyRanges { log, class, seqs } = process.reopening.take().expect("a reopening was asked for");
        assert!(DATA.has(class), "only data is dropped early");
        // As in the runtime, the reply waits for the writer.
        if process.writer.busy {
            process.reopening = Some(BodyRanges { log, class, seqs });
            self.after_us(1_000, Event::Reopen(who));
            return Ok(());
        }
        let head = process.store.reopen(&log, class, &seqs).ok().and_then(|()| process.store.log_head(&log));
        process.expect_again(&log, class, &seqs);
        self.stats.reopened += 1;
        // Retention deletes again what it had deleted among them.
        if let Some(retired) = self.sites[who.site].retired.get_mut(&(log, class)) {
            *retired = ranges::subtract(retired, &seqs);
        }
        self.feed(who, Input::Reopened { head: head.map(Box::new) })
    }
}

#[cfg(test)]
mod tests {
    use crate::cluster::stats::ClusterStats;
    use crate::trace::Tracing;
    use crate::{World, WorldStats, run};

    #[test]
    fn copies_survive_changing_rules_and_converge() {
        let mut sum = ClusterStats::default();
        for seed in 0..16 {
            match run(World::Placement, seed, Tracing::Off).result {
                Ok(WorldStats::Cluster(stats)) => sum.add(&stats),
                other => panic!("seed {seed}: {other:?}"),
            }
        }
        let met = [sum.handed_over, sum.reopened, sum.cuts, sum.power_losses, sum.removals, sum.failed_writes];
        assert!(met.iter().all(|count| *count > 0), "{sum}");
    }
}
