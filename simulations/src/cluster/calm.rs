//! The calm phase after the faults: all nodes must get in sync and then become idle.

use vigil_crdt::control::MemberState;

use crate::checkers::{CheckResult, Violation, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::Event;
use crate::cluster::site::{Site, Stage, Trust};
use crate::cluster::users::name_op;
use crate::world::MS;

/// Milliseconds of calm within which everything must settle.
const CALM_MS: u64 = 240_000;
/// Milliseconds of calm within which all members must know what has become of each body.
const FATE_MS: u64 = 60_000;
/// Milliseconds of calm after which an admission unknown to the founder counts as lost.
const FALLEN_MS: u64 = 30_000;
/// Milliseconds between checks of whether all nodes are in sync.
const POLL_MS: u64 = 200;
/// Milliseconds without a write after which a cluster is idle. A state machine restates records after ten seconds.
const REST_MS: u64 = 12_000;
/// Milliseconds within which a cluster that is in sync must become idle.
const RESTLESS_MS: u64 = 60_000;

/// Tracks how a cluster that is in sync becomes idle.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rest {
    /// When all nodes were first in sync.
    in_step_ms: u64,
    /// Start of the current period without writes.
    since_ms: u64,
    /// Blocks and bodies written by then, on all nodes.
    writes: u64,
}

impl Cluster<'_> {
    /// Ends all faults and restarts the nodes that are down.
    pub(crate) fn become_calm(&mut self) -> CheckResult {
        trace_line!(self, "calm");
        self.calm = true;
        self.heal();
        for site in 0..self.sites.len() {
            self.sites[site].conditions.clear();
            self.sites[site].apply_conditions();
            if std::mem::take(&mut self.sites[site].skew_ns) != 0 {
                self.sites[site].clock_set_ns = Some(self.now_ns);
            }
            if self.sites[site].trust == Trust::ClonedNode {
                self.retire(site);
            }
            let fenced = self.sites[site].process.as_ref().is_some_and(|process| process.fenced.is_some());
            if fenced && self.sites[site].trust == Trust::Honest {
                self.crash(site, false)?;
            }
            if self.sites[site].stage == Stage::Member {
                self.after_ms(1, Event::Start(site));
            }
        }
        self.after_ms(POLL_MS, Event::Settled);
        Ok(())
    }

    /// Polls whether all nodes are in sync and then idle. If so, runs the final checks and ends the seed.
    pub(crate) fn settled(&mut self) -> CheckResult {
        let since_ms = self.now_ns / MS - self.plan.storm_ms.end;
        self.after_ms(POLL_MS * self.plan.stretch(), Event::Settled);
        if self.is_quiet()? {
            return Ok(());
        }
        self.rejoin_unadmitted(since_ms);
        if let Some(lacking) = self.out_of_step() {
            for site in 0..self.sites.len() {
                // Restart nodes that were still stopping when the calm started.
                if self.sites[site].stage == Stage::Member && self.sites[site].process.is_none() {
                    self.start(site)?;
                }
            }
            return ensure(since_ms < CALM_MS, "all nodes converge once faults stop", || lacking);
        }
        if self.plan.has_workers()
            && let Some(unfinished) = self.settle_workers()?
        {
            return if since_ms < CALM_MS { Ok(()) } else { Err(unfinished) };
        }
        if self.plan.has_fate()
            && let Some(unsettled) = self.unsettled_fate()
        {
            return if since_ms < FATE_MS { Ok(()) } else { Err(unsettled) };
        }
        if self.rest.is_some() {
            // The backoff between retries grows, so being idle does not prove that a node has nothing left to write.
            for site in self.sites.iter().filter(|site| site.counts()) {
                let pending = site.process.as_ref().map_or_else(Vec::new, |process| process.node.pending_ops());
                ensure(pending.is_empty(), "an idle cluster has no control records left to write", || {
                    format!("{}: {:?}", site.name, pending.iter().map(name_op).collect::<Vec<_>>())
                })?;
            }
            self.over = true;
            return self.check_end();
        }
        // A fenced node answers no clients.
        let writes = |site: &Site| site.process.as_ref().is_some_and(|process| process.fenced.is_none());
        if let Some(site) = self.sites.iter().find(|site| site.counts() && !site.clients_done && writes(site)) {
            return ensure(since_ms < CALM_MS, "in the calm every client is answered", || site.name.clone());
        }
        self.stats.calm_ms = since_ms;
        let now_ms = self.now_ns / MS;
        self.rest = Some(Rest { in_step_ms: now_ms, since_ms: now_ms, writes: self.stats.blocks });
        Ok(())
    }

    /// Whether all nodes were in sync and the idle period is still running. Clients have stopped submitting, so nodes
    /// that keep writing, in response to each other or in a loop, would fill their disks.
    fn is_quiet(&mut self) -> Result<bool, Violation> {
        let now_ms = self.now_ns / MS;
        let writes = self.stats.blocks;
        let Some(rest) = &mut self.rest else { return Ok(false) };
        if rest.writes != writes {
            rest.since_ms = now_ms;
            rest.writes = writes;
        }
        let Rest { in_step_ms, since_ms, .. } = *rest;
        ensure(since_ms < in_step_ms + RESTLESS_MS, "a cluster at rest writes nothing", || {
            format!("all were in step after {in_step_ms} ms, and blocks were written after {since_ms} ms")
        })?;
        Ok(now_ms < since_ms + REST_MS)
    }

    /// Lets nodes rejoin whose admission no longer counts: it lies beyond the end of a removed member's log, or it was
    /// only on one disk, which was rolled back. An operator would notice this and have the node join again. The founder
    /// is never removed, so its view decides once everything has had time to reach it.
    fn rejoin_unadmitted(&mut self, since_ms: u64) {
        if since_ms <= FALLEN_MS {
            return;
        }
        let Some(founder) = self.sites[0].process.as_ref() else { return };
        let control = founder.node.control();
        let removed = control.members().values().any(|member| matches!(member.state, MemberState::Removed { .. }));
        let explained = removed || self.sites.iter().any(|site| site.restored);
        // An admission that some member still has must reach the founder.
        let is_known = |site: &Site| {
            let mut members = self.sites.iter().filter(|other| other.counts() && control.active(&other.node));
            members.any(|other| other.process.as_ref().is_some_and(|it| it.node.control().active(&site.node)))
        };
        let stands = |site: &Site| !site.counts() || is_known(site);
        let unadmitted: Vec<usize> = (0..self.sites.len()).filter(|n| explained && !stands(&self.sites[*n])).collect();
        for site in unadmitted {
            trace_line!(self, "{} is not a member: its admission is lost or no longer counts", self.sites[site].name);
            self.stats.unadmitted += 1;
            self.sites[site].stage = Stage::Waiting(0);
            self.after_ms(1, Event::Client(site));
        }
    }
}
