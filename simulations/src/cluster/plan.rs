//! The parameters of a cluster run, drawn from its seed before it starts.
//!
//! Swarm testing: each seed has its own mix of faults, so that rare combinations occur often enough.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_node::Config;

use crate::cluster::event::Fault;
use crate::cluster::net::Weather;
use crate::random::Random;

/// In the world `combined`, faults are this many times as far apart.
const WORKERS_STRETCH: u64 = 4;

/// Durations of operations, and the configuration of every node.
#[derive(Clone, Debug)]
pub(crate) struct Rates {
    pub(crate) config: Config,
    /// Time to hash or check one block.
    pub(crate) hash_us: Range<u64>,
    /// Time of one write or one sync.
    pub(crate) write_us: Range<u64>,
    /// Number of blocks in one group of the writer.
    pub(crate) group: Range<u64>,
    /// Interval between attempts to dial members without a link.
    pub(crate) dial_ms: Range<u64>,
    /// Time until an end notices that its connection is dead.
    pub(crate) notice_ms: Range<u64>,
}

/// The cluster size and fault mix of one seed.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) sites: usize,
    /// The period in which faults are injected.
    pub(crate) storm_ms: Range<u64>,
    /// Interval between two actions of a client.
    pub(crate) client_ms: Range<u64>,
    /// Mean milliseconds between two injections of each fault.
    pub(crate) faults: BTreeMap<Fault, u64>,
    /// Percentage of crashes that are power losses, as opposed to process crashes.
    pub(crate) power_loss: u64,
    /// Percentage of writes that are followed by a crash before their sync.
    pub(crate) crash_between: u64,
}

impl Plan {
    pub(crate) fn draw(random: &mut Random) -> Plan {
        let faults = Fault::ALL.into_iter().filter_map(|fault| {
            let (percent, every) = likelihood(fault);
            random.chance(percent).then(|| (fault, random.within(every)))
        });
        let faults: BTreeMap<Fault, u64> = faults.collect();
        let begins = random.within(500..2_000);
        let crash_between = if faults.contains_key(&Fault::Crash) { 1 } else { 0 };
        Plan {
            sites: random.within(3..6) as usize,
            storm_ms: begins..begins + random.within(2_000..6_000),
            client_ms: 20..random.pick(&[200, 600, 1_500]),
            faults,
            power_loss: random.pick(&[0, 50, 100]),
            crash_between,
        }
    }

    /// Makes this a plan of the world `placement`: more members and a longer storm, in which the rules change. Faults
    /// that undo confirmed copies are left out, because they would excuse every loss.
    pub(crate) fn add_placement(&mut self, random: &mut Random) {
        self.sites += 2;
        self.storm_ms.end += 6_000;
        self.client_ms = 100..self.client_ms.end.max(600);
        self.faults.retain(|fault, _| !matches!(fault, Fault::Restore | Fault::Clone | Fault::Equivocate));
        self.faults.insert(Fault::Place, random.within(likelihood(Fault::Place).1));
    }

    /// Makes a plan of the world `placement` one of `combined`. Turns take seconds, so the storm is stretched, and has
    /// fewer events. Erasures and wrong clocks are left out, because they would excuse missing pages and labels.
    pub(crate) fn add_workers(&mut self, random: &mut Random) {
        self.sites = random.within(4..7) as usize;
        self.storm_ms.end *= 2;
        self.client_ms = 500..4_000;
        self.faults.retain(|fault, _| !matches!(fault, Fault::Erase | Fault::Hold | Fault::Clock | Fault::Snapshot));
        for fault in [Fault::Cut, Fault::Theft, Fault::Alarm, Fault::Silence, Fault::Outage] {
            let (percent, every) = likelihood(fault);
            if random.chance(percent) {
                self.faults.insert(fault, random.within(every));
            }
        }
        // Rare, so that members are left for the removals during the steps of workflows.
        self.faults.entry(Fault::Remove).or_insert(20_000);
        self.faults.values_mut().for_each(|every| *every *= WORKERS_STRETCH);
    }

    /// Makes this a plan of the world `fate`. The storm lasts for several of the ages in its rules.
    pub(crate) fn add_fate(&mut self, random: &mut Random) {
        self.storm_ms.end += 7_000;
        self.client_ms = 100..self.client_ms.end.max(600);
        self.faults.retain(|fault, _| !matches!(fault, Fault::Clone | Fault::Equivocate | Fault::Noise));
        if random.chance(30) {
            self.faults.remove(&Fault::Restore);
            self.faults.insert(Fault::Place, random.within(likelihood(Fault::Place).1));
        }
        if random.chance(50) {
            self.faults.insert(Fault::Hold, random.within(1_000..5_000));
        }
        self.faults.entry(Fault::Erase).and_modify(|every| *every *= 4);
        self.faults.insert(Fault::Retain, random.within(likelihood(Fault::Retain).1));
    }

    pub(crate) fn has_fate(&self) -> bool {
        self.faults.contains_key(&Fault::Retain)
    }

    pub(crate) fn has_workers(&self) -> bool {
        self.faults.contains_key(&Fault::Alarm)
    }

    /// Returns the factor by which partitions and the pauses between checks are longer than in other worlds.
    pub(crate) fn stretch(&self) -> u64 {
        if self.has_workers() { WORKERS_STRETCH } else { 1 }
    }

    pub(crate) fn has_placement(&self) -> bool {
        self.faults.contains_key(&Fault::Place)
    }
}

/// Returns the percentage of seeds that have a fault, and the range of its mean interval in milliseconds.
fn likelihood(fault: Fault) -> (u64, Range<u64>) {
    match fault {
        Fault::Cut => (70, 400..2_500),
        Fault::Break => (50, 100..1_500),
        Fault::Double => (30, 300..2_000),
        Fault::Crash => (60, 500..3_000),
        Fault::Stop => (30, 1_000..4_000),
        Fault::Snapshot => (40, 500..2_000),
        Fault::Restore => (25, 1_500..5_000),
        Fault::Clone => (12, 2_000..6_000),
        Fault::Clock => (30, 500..3_000),
        Fault::Disk => (40, 500..3_000),
        Fault::Noise => (25, 800..4_000),
        Fault::Join => (35, 1_000..4_000),
        Fault::Remove => (25, 1_500..6_000),
        Fault::Equivocate => (25, 1_000..3_000),
        Fault::Erase => (60, 200..1_500),
        Fault::Hold => (40, 300..2_000),
        Fault::Place => (100, 800..3_000),
        Fault::Retain => (100, 2_000..15_000),
        Fault::Theft => (50, 1_500..4_000),
        Fault::Alarm => (100, 300..700),
        Fault::Silence => (70, 1_000..4_000),
        Fault::Outage => (60, 1_000..3_000),
    }
}

impl Rates {
    pub(crate) fn draw(random: &mut Random) -> Rates {
        Rates {
            config: config(random),
            hash_us: 20..random.pick(&[100, 2_000, 20_000]),
            write_us: 100..random.pick(&[500, 5_000, 20_000]),
            group: 1..random.pick(&[2, 5, 64]),
            dial_ms: 20..random.pick(&[200, 1_000]),
            notice_ms: 0..random.pick(&[50, 1_000, 3_000]),
        }
    }

    /// Short, fixed timings without randomness, for stories.
    pub(crate) fn steady() -> Rates {
        Rates {
            config: Config::default(),
            hash_us: 50..51,
            write_us: 500..501,
            group: 64..65,
            dial_ms: 200..201,
            notice_ms: 0..1,
        }
    }
}

impl Weather {
    pub(crate) fn draw(random: &mut Random) -> Weather {
        Weather {
            latency_us: 50..random.pick(&[300, 5_000, 60_000, 400_000]),
            bytes_per_ms: random.pick(&[20, 200, 5_000, 100_000]),
            timeout_ms: 100..random.pick(&[300, 3_000]),
        }
    }

    /// A local network: 10 ms, 10 MB/s.
    pub(crate) fn steady() -> Weather {
        Weather { latency_us: 10_000..10_001, bytes_per_ms: 10_000, timeout_ms: 3_000..3_001 }
    }
}

fn config(random: &mut Random) -> Config {
    let mut config = Config { seal_interval_ms: random.pick(&[5, 20, 100]), ..Config::default() };
    if random.chance(50) {
        config.limits.block_records = 200;
        config.limits.body_bytes = 100_000;
        config.limits.pending_blocks = random.pick(&[2, 8, 100]);
        config.limits.received_blocks = random.pick(&[64, 1_024]);
        config.limits.received_bytes = random.pick(&[1_000_000, 4_000_000]);
    }
    config
}
