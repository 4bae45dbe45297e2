//! Runs the node's state machine with a virtual clock, a faulty disk and a faulty network.
//!
//! A seed determines everything: clients, limits, and which faults occur how often. A phase of faults is followed by a
//! calm phase in which everything must converge. A [`World`] is a single node with every kind of disk fault, or
//! a cluster of several nodes. Separate checkers verify the invariants (`checkers`, `cluster/checks`); each documents
//! what it does not verify. There are also stories (`script`) that read as tutorials, deliberate bugs (`mutants`), and
//! large clusters of replication state machines only (`scale`).

mod checkers;
mod client;
mod cluster;
mod error;
mod events;
mod heap;
mod lifecycle;
pub mod mutants;
mod paging;
mod plan;
mod process;
mod random;
mod sample_records;
pub mod scale;
pub mod script;
pub mod seeds;
mod shell;
mod signatures;
mod stats;
pub mod stories;
mod survey;
mod trace;
mod workload;
mod world;
mod writer;

use std::fmt;
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind};

pub use checkers::Violation;
pub use cluster::stats::ClusterStats;
pub use error::{SimError, number};
pub use paging::PagingStats;
pub use stats::Stats;

use cluster::Cluster;
use trace::Trace;
pub use trace::Tracing;

/// The kind of system that a seed simulates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum World {
    /// A single node with every kind of disk fault.
    Alone,
    /// Several nodes connected by a network.
    Cluster,
    /// A cluster whose placement rules keep changing, with some members that have local limits.
    Placement,
    /// Such a cluster with incidents, notifications, workflows, a forwarder and stolen keys.
    Combined,
    /// A cluster with retention, legal holds and cold storage, judged by a model of the manual.
    Fate,
    /// Rules, incidents and notifications over weeks of edits, judged by a model of the manual.
    Paging,
}

impl World {
    /// All worlds.
    pub const ALL: [World; 6] =
        [World::Alone, World::Cluster, World::Placement, World::Combined, World::Fate, World::Paging];

    /// Returns the name used on the command line.
    pub fn name(self) -> &'static str {
        match self {
            World::Alone => "alone",
            World::Cluster => "cluster",
            World::Placement => "placement",
            World::Combined => "combined",
            World::Fate => "fate",
            World::Paging => "paging",
        }
    }
}

impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Statistics of one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorldStats {
    /// Statistics of a single node.
    Alone(Stats),
    /// Statistics of a cluster.
    Cluster(Box<ClusterStats>),
    /// Statistics of a history of incidents.
    Paging(PagingStats),
}

impl fmt::Display for WorldStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            WorldStats::Alone(stats) => stats.fmt(f),
            WorldStats::Cluster(stats) => stats.fmt(f),
            WorldStats::Paging(stats) => stats.fmt(f),
        }
    }
}

/// Statistics summed over many seeds.
#[derive(Clone, Debug, Default)]
pub struct Sums {
    paging: PagingStats,
    alone: Stats,
    cluster: ClusterStats,
}

impl Sums {
    fn add(&mut self, stats: &WorldStats) {
        match stats {
            WorldStats::Alone(stats) => self.alone.add(stats),
            WorldStats::Cluster(stats) => self.cluster.add(stats),
            WorldStats::Paging(stats) => self.paging.add(stats),
        }
    }

    fn report(&self) {
        if self.alone != Stats::default() {
            print_line(&format!("alone: {}", self.alone));
        }
        if self.cluster != ClusterStats::default() {
            print_line(&format!("cluster: {}", self.cluster));
        }
        if self.paging != PagingStats::default() {
            print_line(&format!("paging: {}", self.paging));
        }
    }
}

/// The result of running one seed.
#[derive(Debug)]
pub struct Outcome {
    /// The simulated world.
    pub world: World,
    pub seed: u64,
    /// The statistics, or the violated invariant.
    pub result: Result<WorldStats, Violation>,
    /// Hash of the trace, equal for identical runs of a seed. This and the line fields require tracing to be enabled.
    pub trace_hash: u64,
    /// Number of lines in the trace.
    pub trace_lines: u64,
    /// The last lines of the trace.
    pub last: Vec<String>,
}

/// Runs one seed. A failed assertion in the node's state machine also counts as a violation.
pub fn run(world: World, seed: u64, tracing: Tracing) -> Outcome {
    let play = |trace: &mut Trace| match world {
        World::Alone => world::World::new(seed, trace).run().map(WorldStats::Alone),
        World::Cluster | World::Placement | World::Combined | World::Fate => {
            Cluster::new(world, seed, trace).run().map(|stats| WorldStats::Cluster(Box::new(stats)))
        }
        World::Paging => paging::run(seed, None, trace).map(WorldStats::Paging),
    };
    watched(world, seed, tracing, play)
}

/// Runs a simulation and turns a panic into a violation.
fn watched(
    world: World,
    seed: u64,
    tracing: Tracing,
    play: impl FnOnce(&mut Trace) -> Result<WorldStats, Violation>,
) -> Outcome {
    let mut trace = Trace::new(tracing);
    let run = catch_unwind(AssertUnwindSafe(|| play(&mut trace)));
    let result =
        run.unwrap_or_else(|panic| Err(Violation { invariant: "no assertion fails", what: panic_message(&*panic) }));
    Outcome { world, seed, result, trace_hash: trace.hash(), trace_lines: trace.lines(), last: trace.last() }
}

fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().cloned();
    text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string)).unwrap_or_default()
}

/// Prints a line, ignoring errors such as a closed pipe.
pub fn print_line(line: &str) {
    let _ = writeln!(std::io::stdout(), "{line}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_seed_runs_the_same_way() {
        for world in World::ALL {
            for seed in [3, 11, 27] {
                let once = run(world, seed, Tracing::Recorded);
                let again = run(world, seed, Tracing::Recorded);
                // The trace of that world has only what people do and see.
                let least = if world == World::Paging { 20 } else { 100 };
                assert!(once.trace_lines > least, "seed {seed} does something in the world {world}");
                assert_eq!(once.trace_hash, again.trace_hash, "seed {seed} {world}");
                assert_eq!(once.result, again.result, "seed {seed} {world}");
            }
            assert_ne!(run(world, 3, Tracing::Recorded).trace_hash, run(world, 11, Tracing::Recorded).trace_hash);
        }
    }

    #[test]
    fn a_few_seeds_cover_every_cluster_fault() {
        let mut sum = ClusterStats::default();
        for seed in 0..80 {
            match run(World::Cluster, seed, Tracing::Off).result.expect("the promises hold") {
                WorldStats::Cluster(stats) => sum.add(&stats),
                _ => unreachable!("that is another world"),
            }
        }
        let met = [
            [sum.broken, sum.cuts, sum.power_losses, sum.restores, sum.clones, sum.noise, sum.joins],
            [sum.removals, sum.equivocators, sum.forks, sum.faults, sum.failed_writes, sum.pulls, sum.announced],
        ];
        assert!(met.iter().flatten().all(|count| *count > 0) && sum.merges > 0, "{sum}");
    }

    #[test]
    fn a_few_seeds_cover_every_fault() {
        let mut sum = Stats::default();
        for seed in 1..=12 {
            match run(World::Alone, seed, Tracing::Off).result.expect("the promises hold") {
                WorldStats::Alone(stats) => sum.add(&stats),
                _ => unreachable!("that is another world"),
            }
        }
        let met = [sum.crashes, sum.power_losses, sum.stops, sum.failed_writes, sum.refused, sum.unknown, sum.resumed];
        assert!(met.iter().all(|count| *count > 0), "{sum}");
    }
}
