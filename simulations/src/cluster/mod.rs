//! Simulates several nodes under one virtual clock, connected by a faulty network.
//!
//! Three to nine nodes join a cluster and ingest events while the seed injects faults:
//!
//! - Network: one-way partitions, broken connections that lose data in flight, duplicate connections, flipped bits.
//! - Machines: power failures that lose or tear unsynced writes, clocks set by up to 25 minutes.
//! - Disks: full, failing, slow, restored from a copy, or cloned.
//! - Membership: joins with or without earlier logs, removals, a key that signs two branches.
//!
//! Then the faults stop, and all members must be in sync within four virtual minutes. A node whose admission was lost
//! with the only disk that held it, or was voided by the removal of its author, joins again. The invariants are:
//!
//! - Equal frontiers mean byte-identical blocks and bodies and equal membership, and every chain and signature
//!   verifies.
//! - Every acknowledged event is on every member, unless the only disk that held it was restored from a copy or
//!   belonged to a removed member.
//! - Nothing was acknowledged, or reported to a peer as held, before it was synced.
//! - Every honest member knows of a fork whose branches are on honest disks, and no honest node is accused of forgery.
//! - Once all nodes are in sync and nothing is submitted, no node writes another block.
//! - Removed members stay removed, only clones and removed members stop writing, and every buffer stays within its
//!   limit.
//!
//! The world `combined` adds [`workers`] for alerts, workflows and forwarding, with invariants of their own. The world
//! [`fate`] has the real retention and cold storage, where the others delete bodies by simpler rules.

/// Writes a line to the trace.
macro_rules! trace_line {
    ($cluster:expr, $($words:tt)*) => { $cluster.trace.line($cluster.now_ns, format_args!($($words)*)) };
}

pub(crate) mod calm;
pub(crate) mod checks;
pub(crate) mod edge;
pub(crate) mod erasing;
pub(crate) mod event;
pub(crate) mod fate;
pub(crate) mod faults;
pub(crate) mod hiding;
pub(crate) mod lifecycle;
pub(crate) mod links;
pub(crate) mod net;
pub(crate) mod placing;
pub(crate) mod plan;
pub(crate) mod process;
#[cfg(test)]
mod restricted;
pub(crate) mod retiring;
pub(crate) mod searching;
pub(crate) mod shell;
pub(crate) mod site;
pub(crate) mod stats;
pub(crate) mod trace_lines;
pub(crate) mod users;
pub(crate) mod wire;
pub(crate) mod workers;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use vigil_model::{Class, LogId, NodeId};
use vigil_node::{Effect, Receipt, Refusal, SubmissionId};

use crate::World;
use crate::checkers::{CheckResult, Violation};
use crate::heap::Heap;
use crate::mutants::Mutant;
use crate::random::Random;
use crate::signatures::Signatures;
use crate::trace::Trace;
use crate::world::MS;

use checks::Promises;
use event::{Event, ProcessId};
use net::{Net, Weather};
use plan::{Plan, Rates};
use site::Site;
use stats::ClusterStats;
use users::Flight;

/// The complete state of a cluster simulation.
pub(crate) struct Cluster<'a> {
    pub(crate) plan: Plan,
    pub(crate) rates: Rates,
    pub(crate) random: Random,
    pub(crate) trace: &'a mut Trace,
    pub(crate) stats: ClusterStats,
    pub(crate) now_ns: u64,
    pub(crate) heap: Heap<Event>,
    pub(crate) net: Net,
    pub(crate) sites: Vec<Site>,
    /// Effects that have not been performed yet.
    pub(crate) todo: VecDeque<(ProcessId, Effect)>,
    pub(crate) flights: BTreeMap<SubmissionId, Flight>,
    pub(crate) processes: u32,
    pub(crate) submissions: u64,
    /// Number of records generated so far.
    pub(crate) numbers: u64,
    pub(crate) calm: bool,
    pub(crate) over: bool,
    pub(crate) rest: Option<calm::Rest>,
    pub(crate) promises: Promises,
    pub(crate) signatures: Signatures,
    /// The bug injected into this run.
    pub(crate) mutant: Option<Mutant>,
    /// Outcomes of submissions, for callers that look them up.
    pub(crate) answers: BTreeMap<SubmissionId, Result<Receipt, Refusal>>,
    /// Whether messages between nodes are recorded, and the recorded messages.
    pub(crate) listening: bool,
    pub(crate) message_lines: Vec<String>,
    /// For the sites that are watched, the author and class of every body that has reached them, wanted or not.
    pub(crate) bodies_seen: BTreeMap<usize, BTreeSet<(NodeId, Class)>>,
    pub(crate) combined: workers::Combined,
}

impl<'a> Cluster<'a> {
    pub(crate) fn new(world: World, seed: u64, trace: &'a mut Trace) -> Cluster<'a> {
        let mut random = Random::new(seed ^ 0x0063_6c75_7374_6572);
        let mut plan = Plan::draw(&mut random);
        let mut rates = Rates::draw(&mut random);
        if matches!(world, World::Placement | World::Combined) {
            plan.add_placement(&mut random);
            rates.config.handover_delay_ms = random.pick(&[0, 0, 500]);
        }
        if world == World::Combined {
            plan.add_workers(&mut random);
        }
        if world == World::Fate {
            plan.add_fate(&mut random);
        }
        let weather = Weather::draw(&mut random);
        Cluster::with(plan, rates, weather, random, trace)
    }

    pub(crate) fn with(
        plan: Plan,
        rates: Rates,
        weather: Weather,
        random: Random,
        trace: &'a mut Trace,
    ) -> Cluster<'a> {
        Cluster {
            plan,
            rates,
            random,
            trace,
            stats: ClusterStats::default(),
            now_ns: 0,
            heap: Heap::default(),
            net: Net::new(weather),
            sites: Vec::new(),
            todo: VecDeque::new(),
            flights: BTreeMap::new(),
            processes: 0,
            submissions: 0,
            numbers: 0,
            calm: false,
            over: false,
            rest: None,
            promises: Promises::default(),
            signatures: Signatures::default(),
            mutant: None,
            answers: BTreeMap::new(),
            listening: false,
            message_lines: Vec::new(),
            bodies_seen: BTreeMap::new(),
            combined: workers::Combined::default(),
        }
    }

    /// Runs the seed from its first event to its last.
    pub(crate) fn run(mut self) -> Result<ClusterStats, Violation> {
        self.begin()?;
        while !self.over {
            let Some((at, event)) = self.heap.next() else { break };
            self.step(at, event)?;
            self.check_steps()?;
        }
        self.stats.virtual_ms = self.now_ns / MS;
        Ok(self.stats)
    }

    /// Processes one event and all effects that follow from it.
    pub(crate) fn step(&mut self, at_ns: u64, event: Event) -> CheckResult {
        assert!(at_ns >= self.now_ns, "virtual time does not go back");
        self.now_ns = at_ns;
        self.stats.steps += 1;
        self.happen(event)?;
        self.do_all()
    }

    fn happen(&mut self, event: Event) -> CheckResult {
        match event {
            Event::Hashed(who, ticket) => self.hashed(who, ticket),
            Event::Checked(who, ticket) => self.checked(who, ticket),
            Event::Commit(who) => self.commit(who),
            Event::Synced(who) => self.sync_done(who),
            Event::Space(who) => self.space(who),
            Event::Drop(who, front) => self.drop_front(who, front),
            Event::Retire(who) => self.retire_now(who),
            Event::Place(site) => self.placement_pass(site),
            Event::Workers(site) => self.workers_round(site),
            Event::Reopen(who) => self.reopen_now(who),
            Event::Rules(site) if self.plan.has_fate() => self.upkeep_round(site),
            Event::Rules(site) => self.rules(site),
            Event::Erase(who) => self.erase_now(who),
            Event::Purge(who) => self.purge_now(who),
            Event::Index(who) => self.index(who),
            Event::Wake(who) => self.wake(who),
            Event::Dial(who) => {
                if self.runs(who) {
                    self.dial(who);
                }
                Ok(())
            }
            Event::Opened(who, peer) => self.opened(who, peer, false),
            Event::Left(id, side, bytes) => self.left(id, side, bytes),
            Event::Arrive(id, side, stream) => self.arrive(id, side, stream),
            Event::Silent(id) => {
                self.silent(id);
                Ok(())
            }
            Event::CrashNow(who) => self.crash_now(who),
            Event::Lost(id, side) => self.lost(id, side),
            Event::Client(site) => self.client_acts(site),
            Event::Start(site) => self.start(site),
            Event::Strike(fault) => self.strike(fault),
            Event::End(site, condition) => {
                self.end_condition(site, condition);
                Ok(())
            }
            Event::Heal => {
                self.heal();
                Ok(())
            }
            Event::Calm => self.become_calm(),
            Event::Settled => self.settled(),
        }
    }

    /// Returns the node's name and the number of the epoch, such as `a1`.
    pub(crate) fn log_name(&self, log: &LogId) -> String {
        let place = |site: &Site| site.logs.iter().position(|other| other == log).map(|n| (site.name.clone(), n + 1));
        self.sites.iter().find_map(place).map_or_else(|| "?".to_owned(), |(name, n)| format!("{name}{n}"))
    }

    /// Total bytes sent by all nodes.
    pub(crate) fn bytes_sent(&self) -> u64 {
        self.net.sent.values().sum()
    }

    /// Whether this bug is injected.
    pub(crate) fn has(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }

    pub(crate) fn after_us(&mut self, micros: u64, event: Event) {
        self.heap.set(self.now_ns + micros * 1_000, event);
    }

    pub(crate) fn after_ms(&mut self, millis: u64, event: Event) {
        self.heap.set(self.now_ns + millis * MS, event);
    }
}
