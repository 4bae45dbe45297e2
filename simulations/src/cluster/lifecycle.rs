//! Process lifecycle: start and recovery, crash, graceful stop, and disk rollback.

use vigil_crdt::control::{Entry, LoadedBlock, Op};
use vigil_crdt::memory::{Crash, MemoryDisk, MemoryStore};
use vigil_crdt::{LogStore, StoreError};
use vigil_fate::{Memory, Unchecked};
use vigil_model::{Epoch, LogId};
use vigil_node::{Identity, Input, Node};

use crate::checkers::{CheckResult, Violation};
use crate::cluster::Cluster;
use crate::cluster::event::{Condition, Event, ProcessId};
use crate::cluster::process::Process;
use crate::cluster::site::{Stage, Trust};
use crate::cluster::wire;
use crate::mutants::Mutant;

type Records = Vec<LoadedBlock>;

fn without_removals(mut records: Records) -> Records {
    let keeps = |entry: &Entry| !matches!(entry.record.op, Op::Remove { .. });
    records.iter_mut().for_each(|block| block.entries.retain(keeps));
    records
}

impl Cluster<'_> {
    /// Starts the process of a site if it should run and does not. A node writes nothing while its admission is being
    /// written, because the admission names the ends of its logs.
    pub(crate) fn start(&mut self, site: usize) -> CheckResult {
        if self.sites[site].process.is_some() || self.sites[site].gone || self.is_being_admitted(site) {
            return Ok(());
        }
        match MemoryStore::open(self.sites[site].disk.clone()) {
            Ok(store) => self.opened_store(site, store),
            Err(StoreError::Io(_) | StoreError::Full(_)) if self.sites[site].is(Condition::Failing) => {
                self.after_ms(100, Event::Start(site));
                Ok(())
            }
            Err(error) => Err(Violation { invariant: "a store opens after every crash", what: error.to_string() }),
        }
    }

    fn opened_store(&mut self, site: usize, store: MemoryStore) -> CheckResult {
        let recovered = store.recovered();
        self.check_recovered(site, &recovered)?;
        self.processes += 1;
        let who = ProcessId { site, process: self.processes };
        let (epoch, instance) = match self.sites[site].forced.take() {
            Some(forced) => forced,
            None if self.has(Mutant::OldEpoch) && !self.sites[site].logs.is_empty() => {
                (self.sites[site].logs[0].epoch, self.random.next())
            }
            None => (Epoch(self.random.bytes()), self.random.next()),
        };
        let now = self.wall(site);
        let it = &mut self.sites[site];
        let log = LogId { node: it.node, epoch };
        let identity = Identity { cluster: it.cluster, log, founder: it.founder, instance };
        let entries = wire::control_records(&store)
            .map_err(|error| Violation { invariant: "control records can be read", what: error.to_string() })?;
        let forgets = self.mutant == Some(Mutant::ForgottenRemovals);
        let entries = if forgets { without_removals(entries) } else { entries };
        let mut config = self.rates.config.clone();
        config.gossip.interest = it.interest.into();
        config.drop_replicated = it.edge;
        config.has_peer_age = it.peer_bodies_max.is_some();
        let node = Node::recover(config, &recovered, entries, identity, now);
        it.power_lost = false;
        it.logs.push(log);
        let mut process = Process::new(who, node, store, log, it.key.clone());
        process.followed = recovered.local_seq;
        process.removed.clone_from(&it.removed);
        if let Some(upkeep) = &it.upkeep {
            process.memory = Memory::new(upkeep.saved.clone());
            process.memory.policy = upkeep.policy.clone();
        }
        it.process = Some(process);
        trace_line!(self, "{} starts at local seq {}", self.sites[who.site].name, recovered.local_seq);
        self.after_ms(10, Event::Index(who));
        self.after_ms(1, Event::Dial(who));
        self.control_changed(who)?;
        self.recheck_receipts(who)?;
        self.feed(who, Input::Wake)
    }

    /// Kills the process. With `power` the host goes down too, and unsynced data is lost or torn.
    pub(crate) fn crash(&mut self, site: usize, power: bool) -> CheckResult {
        if self.sites[site].process.is_none() {
            return Ok(());
        }
        self.stats.crashes += 1;
        let crash = if power { self.draw_power_loss(site) } else { Crash::Lost { keep: usize::MAX } };
        self.sites[site].power_lost |= power;
        trace_line!(self, "{} crashes: {crash:?}", self.sites[site].name);
        self.die(site, crash);
        Ok(())
    }

    fn draw_power_loss(&mut self, site: usize) -> Crash {
        self.stats.power_losses += 1;
        let unsynced = self.sites[site].disk.unsynced() as u64;
        let keep = self.random.below(unsynced + 1) as usize;
        match self.random.chance(50) {
            true => Crash::Torn { keep, ops: self.random.below(12) as usize, bytes: self.random.below(400) as usize },
            false => Crash::Lost { keep },
        }
    }

    /// Discards the process and its memory. Its peers notice after a delay.
    fn die(&mut self, site: usize, crash: Crash) {
        let Some(process) = self.sites[site].process.take() else { return };
        for (id, side) in self.net.of(process.who) {
            self.net.give_up(id, side);
            let wait = self.random.within(self.rates.notice_ms.clone());
            self.after_ms(wait, Event::Lost(id, 1 - side));
        }
        self.sites[site].disk.crash(crash);
        self.orphan(site);
    }

    /// Asks the process to stop gracefully.
    pub(crate) fn stop(&mut self, site: usize) -> CheckResult {
        let Some(process) = self.sites[site].process.as_mut().filter(|process| !process.stopping) else {
            return Ok(());
        };
        process.stopping = true;
        let who = process.who;
        self.feed(who, Input::Stop)
    }

    /// Ends the process once the state machine reports that everything is durable or refused.
    pub(crate) fn stopped(&mut self, who: ProcessId) -> CheckResult {
        self.stats.stops += 1;
        self.check_stopped(who)?;
        trace_line!(self, "{} has stopped", self.sites[who.site].name);
        self.die(who.site, Crash::Lost { keep: usize::MAX });
        Ok(())
    }

    /// Takes a snapshot of the disk.
    pub(crate) fn snapshot(&mut self, site: usize) {
        trace_line!(self, "the disk of {} is copied", self.sites[site].name);
        self.sites[site].snapshot = Some(self.sites[site].disk.copy());
    }

    /// Kills the process and rolls its disk back to the snapshot.
    pub(crate) fn restore(&mut self, site: usize) -> CheckResult {
        let Some(snapshot) = self.sites[site].snapshot.clone() else { return Ok(()) };
        self.stats.restores += 1;
        trace_line!(self, "the disk of {} goes back to its copy", self.sites[site].name);
        self.die(site, Crash::Lost { keep: usize::MAX });
        self.replace_disk(site, snapshot.copy());
        Ok(())
    }

    /// Replaces the disk and resets the checkers' expectations of it.
    pub(crate) fn replace_disk(&mut self, site: usize, disk: MemoryDisk) {
        self.sites[site].disk = disk;
        self.sites[site].apply_conditions();
        self.sites[site].synced.clear();
        self.sites[site].restored = true;
        self.sites[site].upkeep.iter_mut().for_each(|upkeep| upkeep.saved = Unchecked::default());
        self.sites[site].removed.clear();
        self.forgive_lost();
    }

    /// Permanently shuts down a process and its site.
    pub(crate) fn retire(&mut self, site: usize) {
        self.die(site, Crash::Lost { keep: usize::MAX });
        self.sites[site].gone = true;
        self.forgive_lost();
    }

    /// Restarts an admitted site in the cluster of its inviter.
    pub(crate) fn enter(&mut self, site: usize, inviter: usize) -> CheckResult {
        self.die(site, Crash::Lost { keep: usize::MAX });
        let cluster = self.sites[inviter].cluster;
        let friend = self.sites[inviter].node;
        let founder = self.sites[inviter].founder.or(Some(friend));
        let it = &mut self.sites[site];
        it.cluster = cluster;
        it.founder = founder;
        it.friends.insert(friend);
        it.stage = Stage::Member;
        self.stats.joins += 1;
        trace_line!(self, "{} enters the cluster through {}", self.sites[site].name, self.sites[inviter].name);
        if self.sites[site].trust == Trust::Equivocator {
            let second = self.split_equivocator(site);
            self.start(second)?;
        }
        self.start(site)
    }
}
