//! Tests that the combinations occur in seeds, and that each check fails in a fixed scene.

use vigil_model::ClassSet;
use vigil_workflows::runs::Change;

use super::outside::Fate;
use crate::checkers::{CheckResult, Violation};
use crate::cluster::Cluster;
use crate::cluster::event::Fault;
use crate::cluster::net::Weather;
use crate::cluster::plan::{Plan, Rates};
use crate::mutants::Mutant;
use crate::random::Random;
use crate::trace::{Trace, Tracing};
use crate::world::MS;
use crate::{ClusterStats, World, WorldStats, run};

const SITES: usize = 4;
const STORM_MS: u64 = 26_000;

impl Cluster<'_> {
    fn run_to(&mut self, millis: u64) -> CheckResult {
        while !self.over && self.now_ns < millis * MS {
            let (at, event) = self.heap.next().expect("workers always have a next round");
            self.step(at, event)?;
        }
        Ok(())
    }

    fn open_incident(&mut self, site: usize, host: &'static str) -> CheckResult {
        self.raise_alarm(site, host)?;
        self.raise_alarm(site, host)
    }

    /// Returns the site that has started the first run.
    fn driver(&self) -> usize {
        let runs = &self.combined.workers[&0].driver.runs;
        let (start, _) = runs.all().find_map(|run| run.first(Change::Start)).expect("a run has started");
        self.sites.iter().position(|site| site.node == start.author).expect("by a member")
    }
}

/// Returns four members without random faults, of which only one holds the events of others.
fn with_one_holder(trace: &mut Trace) -> Result<Cluster<'_>, Violation> {
    let never = 1 << 40;
    let faults = [(Fault::Place, never), (Fault::Alarm, never)].into();
    let plan =
        Plan { sites: SITES, storm_ms: 0..STORM_MS, client_ms: 1_000..3_000, faults, power_loss: 0, crash_between: 0 };
    let mut cluster = Cluster::with(plan, Rates::steady(), Weather::steady(), Random::new(1), trace);
    cluster.begin()?;
    for site in &mut cluster.sites {
        site.interest = ClassSet::ALWAYS;
        site.edge = None;
        site.bodies_max = None;
        site.peer_bodies_max = None;
    }
    // The highest id is the last to take over the forwarding of others, so whoever does has to fetch the events.
    let holder = cluster.sites[1..].iter_mut().max_by_key(|site| site.node).expect("there are several");
    holder.interest = ClassSet::ALL;
    cluster.run_to(2_000)?;
    Ok(cluster)
}

/// While the outside is down, the member that drives the runs is stolen. Its remover is cut off, and so lacks its last
/// incident and the start of that run, which the others have continued.
fn stolen_driver(mutant: Option<Mutant>) -> Result<ClusterStats, Violation> {
    let mut trace = Trace::new(Tracing::Off);
    let mut cluster = with_one_holder(&mut trace)?;
    cluster.mutant = mutant;
    cluster.combined.outside.outage = Some((u64::MAX, Fate::Refused));
    cluster.silence(0, "db-2");
    cluster.run_to(4_000)?;
    for (site, host) in ["web-1", "db-2", "db-1"].into_iter().enumerate() {
        cluster.open_incident(site, host)?;
    }
    cluster.run_to(11_000)?;

    // The founder is never removed. It drives only if a bug has changed the order.
    let thief = cluster.driver().max(1);
    for other in 1..SITES {
        cluster.cut(0, other);
        cluster.cut(other, 0);
    }
    cluster.open_incident(thief, "web-2")?;
    cluster.run_to(STORM_MS - 1_000)?;
    cluster.report_theft(0, thief)?;

    cluster.run_to(STORM_MS + 90_000)?;
    cluster.check_work_done()?;
    assert!(cluster.over, "the cluster has settled");
    Ok(cluster.stats)
}

#[test]
fn the_others_finish_the_work_of_a_stolen_member() {
    let stats = stolen_driver(None).expect("the promises hold");
    assert_eq!((stats.incidents, stats.silenced, stats.runs), (4, 1, 3), "{stats}");
    assert!(stats.hidden > 0 && stats.labels_fetched > 0 && stats.bodies_fetched > 0, "{stats}");
}

#[test]
fn each_bug_of_a_worker_fails_its_check() {
    let cases = [
        (Mutant::LocalLabels, "a page goes where the labels of its events route it"),
        (Mutant::IgnoredSilences, "no member pages against a silence that it knows"),
        (Mutant::AssumedPages, "every open incident is notified"),
        (Mutant::DeafNotifier, "a connected cluster pages and takes each step once"),
        (Mutant::NoTakeover, "every run takes its steps and ends"),
        (Mutant::TrustedThief, "members agree on incidents, labels, routes, silences and runs"),
        (Mutant::UnmarkedTheft, "the logs of a stolen key end at its removal on every member"),
        (Mutant::LocalForwarder, "no member holds the events of a gap"),
        (Mutant::HastyPosition, "an acknowledged event is forwarded or named in a gap"),
        (Mutant::LoneForwarders, "a connected cluster forwards each event once"),
    ];
    let found = cases.map(|(mutant, _)| (mutant, stolen_driver(Some(mutant)).err().map_or("none", |it| it.invariant)));
    assert_eq!(found, cases);
}

#[test]
fn seeds_combine_the_workers_with_placement_removals_and_partitions() {
    let mut sum = ClusterStats::default();
    for seed in 0..200 {
        match run(World::Combined, seed, Tracing::Off).result {
            Ok(WorldStats::Cluster(stats)) => sum.add(&stats),
            other => panic!("seed {seed}: {other:?}"),
        }
        let met = [
            [sum.cuts, sum.handed_over, sum.hidden, sum.drivers_removed],
            [sum.silenced, sum.labels_awaited, sum.bodies_fetched, sum.gaps],
        ];
        if !met.as_flattened().contains(&0) {
            return;
        }
    }
    panic!("{sum}");
}
