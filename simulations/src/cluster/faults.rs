//! Schedules and injects the faults of a cluster run.

use vigil_model::{Class, ClassSet, Epoch};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::{Condition, Event, Fault, ProcessId};
use crate::cluster::site::{Site, Stage, Trust};
use crate::world::MS;

/// Maximum number of sites in one seed.
const SITES_MAX: usize = 9;
/// Removals never leave fewer members than this, so that a cluster remains.
const MEMBERS_MIN: usize = 3;
/// Maximum number of events in one seed. More indicates a livelock.
const STEPS_MAX: u64 = 3_000_000;

impl Cluster<'_> {
    pub(crate) fn begin(&mut self) -> CheckResult {
        let plan = self.plan.clone();
        trace_line!(self, "{plan:?}");
        trace_line!(self, "{:?} {:?}", self.rates, self.net.weather);
        for n in 0..plan.sites {
            self.add_site(if n == 0 { Stage::Member } else { Stage::Waiting(0) });
        }
        self.heap.set(0, Event::Start(0));
        self.heap.set(plan.storm_ms.end * MS, Event::Calm);
        for fault in plan.faults.keys() {
            self.strike_later(*fault, plan.storm_ms.start);
        }
        Ok(())
    }

    /// Adds a site with a client.
    pub(crate) fn add_site(&mut self, stage: Stage) -> usize {
        let n = self.sites.len();
        let name = char::from(b'a' + n as u8).to_string();
        let key = ed25519_dalek::SigningKey::from_bytes(&self.random.bytes());
        let mut site = Site::new(name, key);
        site.stage = stage;
        if self.random.chance(20) {
            // It replicates only some classes.
            site.interest = ClassSet::ALWAYS.with(self.random.pick(&[Class::Logs, Class::Metrics]));
        }
        // Derived from the key, which nothing else depends on.
        let [lot, size, ..] = site.node.0;
        if n > 0 && lot < 60 {
            site.interest = ClassSet::ALWAYS;
            site.edge = Some([20_000, 60_000, 200_000][usize::from(size) % 3]);
        }
        let [.., lot, age] = site.node.0;
        if lot < 80 {
            site.retention = Some([1_000, 3_000, 8_000][usize::from(age) % 3]);
        }
        let [_, _, lot, count, ..] = site.node.0;
        if site.edge.is_none() && lot < 70 {
            site.bodies_max = Some([1, 4, 12][usize::from(count) % 3]);
        }
        if self.plan.has_placement() {
            self.prepare_for_placement(n, &mut site);
        }
        if self.plan.has_fate() {
            self.prepare_for_fate(&mut site);
        }
        if self.plan.has_workers() {
            // Simulated retention would also delete the records of incidents and runs within seconds.
            site.retention = None;
            self.after_ms(1, Event::Workers(n));
        }
        self.after_ms(1_000 + u64::from(age), Event::Rules(n));
        self.sites.push(site);
        let wait = self.random.within(1..50);
        self.after_ms(wait, Event::Client(n));
        n
    }

    fn strike_later(&mut self, fault: Fault, base_ms: u64) {
        if self.calm {
            return;
        }
        let Some(every) = self.plan.faults.get(&fault).copied() else { return };
        let wait = base_ms + self.random.within(1..2 * every);
        self.after_ms(wait, Event::Strike(fault));
    }

    /// Injects a fault and schedules its next occurrence.
    pub(crate) fn strike(&mut self, fault: Fault) -> CheckResult {
        if self.calm {
            return Ok(());
        }
        self.strike_later(fault, 0);
        match fault {
            Fault::Cut => self.strike_cut(),
            Fault::Break => self.strike_break(),
            Fault::Double => return self.strike_double(),
            Fault::Crash => return self.strike_crash(),
            Fault::Stop => return self.strike_stop(),
            Fault::Snapshot => self.with_member(|cluster, site| cluster.snapshot(site)),
            Fault::Restore => return self.strike_restore(),
            Fault::Clone => return self.strike_clone(),
            Fault::Clock => self.strike_clock(),
            Fault::Disk => {
                let condition = self.random.pick(&[Condition::Full, Condition::Failing, Condition::Slow]);
                self.with_member(|cluster, site| cluster.begin_condition(site, condition));
            }
            Fault::Noise => self.with_member(|cluster, site| cluster.begin_condition(site, Condition::Noisy)),
            Fault::Join => self.strike_join(),
            Fault::Remove => return self.strike_remove(),
            Fault::Equivocate => self.strike_equivocate(),
            Fault::Erase => return self.strike_erase(),
            Fault::Place => return self.strike_place(),
            Fault::Hold => return self.strike_hold(),
            Fault::Theft => return self.strike_theft(),
            Fault::Alarm => return self.strike_alarm(),
            Fault::Silence => self.strike_silence(),
            Fault::Retain => self.strike_retain(),
            Fault::Outage => self.strike_outage(),
        }
        Ok(())
    }

    /// Picks a random honest member.
    pub(crate) fn some_member(&mut self) -> Option<usize> {
        let members: Vec<usize> = (0..self.sites.len()).filter(|site| self.sites[*site].counts()).collect();
        (!members.is_empty()).then(|| self.random.pick(&members))
    }

    fn with_member(&mut self, act: impl FnOnce(&mut Self, usize)) {
        if let Some(site) = self.some_member() {
            act(self, site);
        }
    }

    /// Partitions off a group for a while, in one or both directions.
    fn strike_cut(&mut self) {
        let inside = self.random.subset(0..self.sites.len(), 40);
        let (out, back) = self.random.pick(&[(true, true), (true, true), (true, false), (false, true)]);
        for a in 0..self.sites.len() {
            for b in 0..self.sites.len() {
                let leaves = inside.contains(&a) && !inside.contains(&b);
                let enters = inside.contains(&b) && !inside.contains(&a);
                if (leaves && out) || (enters && back) {
                    self.cut(a, b);
                }
            }
        }
        trace_line!(self, "{inside:?} is cut off, out {out}, in {back}");
        let lasts = self.random.within(50..3_000) * self.plan.stretch();
        self.after_ms(lasts, Event::Heal);
    }

    /// Blocks all traffic from `a` to `b`.
    pub(crate) fn cut(&mut self, a: usize, b: usize) {
        self.stats.cuts += 1;
        self.net.cut(a, b, self.now_ns, &mut self.random, &mut self.heap);
    }

    fn strike_break(&mut self) {
        let alive = self.net.alive();
        if !alive.is_empty() {
            let id = self.random.pick(&alive);
            trace_line!(self, "connection {} breaks", id.0);
            self.break_connection(id);
        }
    }

    fn strike_double(&mut self) -> CheckResult {
        let (Some(a), Some(b)) = (self.some_member(), self.some_member()) else { return Ok(()) };
        match (self.sites[a].who(), self.sites[b].who()) {
            (Some(who), Some(peer)) if a != b => self.opened(who, peer, true),
            _ => Ok(()),
        }
    }

    fn strike_crash(&mut self) -> CheckResult {
        let Some(site) = self.some_member() else { return Ok(()) };
        let power = self.random.chance(self.plan.power_loss);
        self.crash(site, power)?;
        self.start_later(site);
        Ok(())
    }

    /// Whether to crash between a write and its sync, the most critical moment.
    pub(crate) fn strikes_between_write_and_sync(&mut self) -> bool {
        !self.calm && self.plan.crash_between > 0 && self.random.chance(self.plan.crash_between)
    }

    pub(crate) fn crash_now(&mut self, who: ProcessId) -> CheckResult {
        if self.calm || !self.runs(who) {
            return Ok(());
        }
        let power = self.random.chance(self.plan.power_loss);
        self.crash(who.site, power)?;
        self.start_later(who.site);
        Ok(())
    }

    fn strike_stop(&mut self) -> CheckResult {
        let Some(site) = self.some_member() else { return Ok(()) };
        self.stop(site)?;
        self.start_later(site);
        Ok(())
    }

    fn start_later(&mut self, site: usize) {
        let wait = self.random.within(1..2_500);
        self.after_ms(wait, Event::Start(site));
        // In case it is still stopping by then.
        self.after_ms(wait + 3_000, Event::Start(site));
    }

    fn strike_restore(&mut self) -> CheckResult {
        let Some(site) = self.some_member().filter(|site| self.sites[*site].snapshot.is_some()) else {
            return Ok(());
        };
        self.restore(site)?;
        self.start_later(site);
        Ok(())
    }

    fn strike_clone(&mut self) -> CheckResult {
        let Some(original) = self.some_member() else { return Ok(()) };
        if self.sites.len() >= SITES_MAX {
            return Ok(());
        }
        self.stats.clones += 1;
        let cloned_node = self.add_site(Stage::Member);
        self.copy_site(original, cloned_node, Trust::ClonedNode);
        trace_line!(self, "{} is a clone of {}", self.sites[cloned_node].name, self.sites[original].name);
        self.start(cloned_node)
    }

    /// Copies the key, disk and data directory of `original` to `copy`.
    pub(crate) fn copy_site(&mut self, original: usize, copy: usize, trust: Trust) {
        let first = &self.sites[original];
        let disk = self.sites[original].disk.copy();
        let key = first.key.clone();
        let node = first.node;
        let cluster = first.cluster;
        let friends = first.friends.clone();
        let founder = first.founder;
        let interest = first.interest;
        let edge = first.edge;
        let retention = first.retention;
        let bodies_max = first.bodies_max;
        let it = &mut self.sites[copy];
        it.key = key;
        it.node = node;
        it.disk = disk;
        it.trust = trust;
        it.cluster = cluster;
        it.friends = friends;
        it.founder = founder;
        it.interest = interest;
        it.edge = edge;
        it.retention = retention;
        it.bodies_max = bodies_max;
    }

    fn strike_clock(&mut self) {
        let Some(site) = self.some_member() else { return };
        // A clock that is minutes ahead would expire all events of the world `fate` at once.
        let reach =
            self.random.pick(if self.plan.has_fate() { &[500, 2_000, 6_000] } else { &[500, 60_000, 1_500_000] });
        let jump = self.random.within(0..2 * reach) as i64 - reach as i64;
        self.sites[site].clock_set_ns = Some(self.now_ns);
        self.stats.clock_jumps += 1;
        trace_line!(self, "the clock of {} is set by {jump} ms", self.sites[site].name);
        self.sites[site].skew_ns += jump * MS as i64;
    }

    fn begin_condition(&mut self, site: usize, condition: Condition) {
        self.stats.disks += u64::from(condition != Condition::Noisy);
        trace_line!(self, "{}: {condition:?} begins", self.sites[site].name);
        self.sites[site].conditions.insert(condition);
        self.sites[site].apply_conditions();
        let lasts = self.random.within(10..2_500);
        self.after_ms(lasts, Event::End(site, condition));
    }

    pub(crate) fn end_condition(&mut self, site: usize, condition: Condition) {
        self.sites[site].conditions.remove(&condition);
        self.sites[site].apply_conditions();
    }

    fn strike_join(&mut self) {
        if self.sites.len() < SITES_MAX {
            let alone = self.random.chance(50);
            let site = self.add_site(if alone { Stage::Alone } else { Stage::Waiting(0) });
            if alone {
                self.after_ms(1, Event::Start(site));
            }
        }
    }

    /// Picks a new inviter for a site that ran alone or whose inviter is no longer usable.
    pub(crate) fn pick_inviter(&mut self, site: usize) {
        let useless = match self.sites[site].stage {
            Stage::Member => false,
            Stage::Alone => self.calm || self.random.chance(20),
            Stage::Waiting(inviter) => !self.administers(inviter),
        };
        let inviters: Vec<usize> = (0..self.sites.len()).filter(|other| self.administers(*other)).collect();
        if useless && !inviters.is_empty() {
            self.sites[site].stage = Stage::Waiting(self.random.pick(&inviters));
        }
    }

    fn strike_remove(&mut self) -> CheckResult {
        let (Some(by), Some(target)) = (self.some_member(), self.some_member()) else { return Ok(()) };
        self.remover(by, target).map_or(Ok(()), |who| self.remove_site(who, target))
    }

    /// Returns the process of the site `by`, if it may remove `target` now.
    pub(crate) fn remover(&self, by: usize, target: usize) -> Option<ProcessId> {
        let counted = self.sites.iter().filter(|site| site.counts()).count();
        let is_removable = target != 0 && self.sites[target].counts() && counted > MEMBERS_MIN;
        self.sites[by].who().filter(|_| is_removable && by != target && self.administers(by))
    }

    pub(crate) fn remove_site(&mut self, who: ProcessId, target: usize) -> CheckResult {
        let by = who.site;
        match self.remove(who, target)? {
            Ok(_) => {
                self.stats.removals += 1;
                trace_line!(self, "{} removes {}", self.sites[by].name, self.sites[target].name);
                self.sites[target].trust = Trust::Removed;
                self.forgive_lost();
            }
            Err(why) => trace_line!(self, "{} cannot remove {}: {why}", self.sites[by].name, self.sites[target].name),
        }
        Ok(())
    }

    fn strike_equivocate(&mut self) {
        if self.sites.len() + 1 < SITES_MAX && !self.sites.iter().any(|site| site.trust == Trust::Equivocator) {
            self.stats.equivocators += 1;
            let site = self.add_site(Stage::Waiting(0));
            self.sites[site].trust = Trust::Equivocator;
        }
    }

    /// Splits an admitted node into two processes that sign the same log, each for a part of the cluster.
    pub(crate) fn split_equivocator(&mut self, first: usize) -> usize {
        let others: Vec<usize> = (0..self.sites.len()).filter(|site| self.sites[*site].counts()).collect();
        let half = self.random.subset(others.iter().copied(), 50);
        let rest = others.iter().copied().filter(|site| !half.contains(site)).collect();
        let second = self.add_site(Stage::Member);
        let friends: Vec<_> = others.iter().map(|site| self.sites[*site].node).collect();
        self.sites[first].friends.extend(friends);
        self.copy_site(first, second, Trust::Equivocator);
        let forced = Some((Epoch(self.random.bytes()), self.random.next()));
        self.sites[first].circle = Some(half);
        self.sites[second].circle = Some(rest);
        self.sites[first].forced = forced;
        self.sites[second].forced = forced;
        second
    }

    pub(crate) fn heal(&mut self) {
        self.net.heal();
    }

    pub(crate) fn check_steps(&self) -> CheckResult {
        let steps = self.stats.steps;
        let now_ms = self.now_ns / MS;
        ensure(steps < STEPS_MAX, "the machines do not spin", || format!("{steps} steps in {now_ms} ms"))
    }
}
