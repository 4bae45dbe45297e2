//! The world `combined`: detection, notifications, workflows and a forwarder run on every member.
//!
//! The product's pure crates make the decisions, from records that the simulated nodes have sealed and replicated. These
//! modules stand in for the runtime's workers around them.
//!
//! ```text
//! alarm ─► finding ─► replication ─► incident ─► page, run ─► outside
//! any event ─► this disk or a holder ─► forwarder ─► outside
//! ```

mod alerting;
mod forwarding;
mod outside;
mod reader;
mod roster;
pub(crate) mod setup;
#[cfg(test)]
mod tests;
mod workflows;
pub(crate) mod workload;

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::LogStore;
use vigil_model::{Class, EventId, LogId, NodeId, Timestamp};
use vigil_node::SubmissionId;
use vigil_subscriptions::Position;

use self::alerting::Alerting;
use self::forwarding::Forwarder;
use self::outside::Outside;
use self::workflows::Driver;
use self::workload::Alarm;
use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Event, ProcessId};
use crate::cluster::process::Process;
use crate::cluster::site::Stage;
use crate::mutants::Mutant;

/// Milliseconds between two rounds of a site's workers.
const ROUND_MS: std::ops::Range<u64> = 100..600;

/// All that this world adds to a cluster.
#[derive(Default)]
pub(crate) struct Combined {
    /// By site.
    pub(crate) workers: BTreeMap<usize, Workers>,
    /// The position of each site's forwarder. It is a file, and so survives a crash.
    positions: BTreeMap<usize, Position>,
    /// The blocks that a forwarder has reported as gaps.
    pub(crate) gaps: BTreeSet<(LogId, u64)>,
    alarms: Vec<Alarm>,
    /// The submissions that mark keys as stolen.
    pub(crate) thefts: BTreeMap<SubmissionId, NodeId>,
    pub(crate) outside: Outside,
}

/// What the workers of one process have in memory.
pub(crate) struct Workers {
    who: ProcessId,
    pub(crate) alerting: Alerting,
    pub(crate) driver: Driver,
    forwarder: Forwarder,
    /// The last local sequence number that was read.
    followed: u64,
    /// The seq from which each log of a stolen key was left out.
    cuts: BTreeMap<LogId, u64>,
    /// When this process last had everything that each member has.
    complete_at: BTreeMap<NodeId, Timestamp>,
}

impl Workers {
    fn new(process: &Process, now: Timestamp) -> Workers {
        let me = process.log.node;
        let cluster = process.node.control().cluster();
        Workers {
            who: process.who,
            alerting: Alerting::new(me, cluster, now),
            driver: Driver::new(me, cluster, now),
            forwarder: Forwarder::new(me, cluster),
            followed: 0,
            cuts: BTreeMap::new(),
            complete_at: BTreeMap::new(),
        }
    }

    /// Starts again from the log if a theft has changed which records count.
    fn follow_cuts(&mut self, process: &Process, now: Timestamp) {
        let control = process.node.control();
        let cut = |log: &LogId| Some((*log, control.hidden_from(&process.log.node, log)?));
        let cuts: BTreeMap<LogId, u64> = process.node.logs().filter_map(cut).collect();
        if cuts != self.cuts {
            self.cuts = cuts;
            self.followed = 0;
            self.alerting = Alerting::new(process.log.node, control.cluster(), now);
            self.driver.runs = Default::default();
        }
    }

    /// Takes in the findings and audit events that have become durable.
    fn follow_log(&mut self, process: &Process, now: Timestamp, mutant: Option<Mutant>) {
        let store = &process.store;
        // What a failing disk does not return is read in a later round.
        let count = (process.followed - self.followed) as usize;
        for entry in store.local_seqs(self.followed + 1, count).unwrap_or_default() {
            let log = store.log_id(entry.block.log).expect("a stored block has a log");
            let seq = entry.block.seq;
            let counts = self.cuts.get(&log).is_none_or(|cut| seq < *cut);
            for class in [Class::Findings, Class::Audit].into_iter().filter(|it| counts && entry.classes().has(*it)) {
                let Ok(Some((_, records))) = store.body(entry.block, class) else { return };
                for (offset, record) in (0..).zip(records.iter().flatten()) {
                    let id = EventId { log, seq, class, offset };
                    match class {
                        Class::Findings => self.alerting.take(id, &record, now, mutant),
                        _ => self.driver.take(id, &record),
                    }
                }
            }
            self.followed = entry.local_seq;
        }
    }
}

impl Cluster<'_> {
    /// Lets the workers of a site do one round, and schedules the next.
    pub(crate) fn workers_round(&mut self, site: usize) -> CheckResult {
        let wait = self.random.within(ROUND_MS);
        self.after_ms(wait, Event::Workers(site));
        let earlier = self.combined.workers.remove(&site);
        let Some(process) = self.working_process(site) else { return Ok(()) };
        let who = process.who;
        let now = self.wall(site);
        let mut workers = earlier.filter(|it| it.who == who).unwrap_or_else(|| Workers::new(process, now));
        if !self.has(Mutant::TrustedThief) {
            workers.follow_cuts(process, now);
        }
        workers.follow_log(process, now, self.mutant);
        let roster = self.roster(process, &mut workers.complete_at);
        self.alert(who, &mut workers.alerting, &roster)?;
        self.drive(who, &mut workers.driver, &workers.alerting.notifier, &roster)?;
        self.forward(who, &mut workers.forwarder);
        self.combined.workers.insert(site, workers);
        Ok(())
    }

    /// Returns the process of a site if its workers run. Those of a removed member go on until it learns of its
    /// removal, or the faults end.
    fn working_process(&self, site: usize) -> Option<&Process> {
        let it = &self.sites[site];
        let has_joined = it.stage == Stage::Member;
        let works = it.counts() || (has_joined && !self.calm);
        it.process.as_ref().filter(|process| works && !process.stopping && process.fenced.is_none())
    }

    /// Returns the process whose workers are doing their round.
    pub(crate) fn running(&self, who: ProcessId) -> &Process {
        self.sites[who.site].process.as_ref().expect("no process ends during a round")
    }
}
