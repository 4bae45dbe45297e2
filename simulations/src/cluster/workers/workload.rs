//! What hosts and people do: hosts raise alarms, and people silence them, report stolen keys and accept losses.

use vigil_crdt::control::{ExpiredRange, Op};
use vigil_model::{Class, EventId, RecordBuilder, Records, Value};
use vigil_node::SubmissionId;
use vigil_respond::{ActionKind, Silence};

use crate::checkers::{CheckResult, Violation};
use crate::cluster::Cluster;
use crate::cluster::site::Trust;
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;

/// The hosts that raise alarms during the faults.
const HOSTS: [&str; 4] = ["web-1", "web-2", "db-1", "db-2"];
/// The host that raises its alarms once everything else has settled.
pub(crate) const CALM_HOST: &str = "db-calm";
/// A silence outlasts every seed.
const SILENCE_MS: i64 = 3_600_000;

/// An event that the rules match.
pub(crate) struct Alarm {
    pub(crate) host: &'static str,
    submission: SubmissionId,
    pub(super) records: Records,
}

impl Cluster<'_> {
    pub(crate) fn strike_alarm(&mut self) -> CheckResult {
        let host = self.random.pick(&HOSTS);
        // Hosts also go on sending to a removed member.
        let site = self.random.below(self.sites.len() as u64) as usize;
        self.raise_alarm(site, host)
    }

    pub(super) fn raise_alarm(&mut self, site: usize, host: &'static str) -> CheckResult {
        let Some(who) = self.working_process(site).map(|process| process.who) else { return Ok(()) };
        trace_line!(self, "{host} sends an alarm to {}", self.sites[site].name);
        let mut fields = RecordBuilder::new();
        fields.push("logsource.product", Value::Str("simulation"));
        fields.push("message", Value::Str("alarm"));
        fields.push("host", Value::Str(host));
        let mut records = Records::new();
        records.push(&mut fields, self.wall(site), false).expect("a small record");
        let submission = self.submit(who, Class::Logs, records.clone(), false, Purpose::Records)?;
        self.combined.alarms.push(Alarm { host, submission, records });
        Ok(())
    }

    /// Returns the alarms that were acknowledged.
    pub(crate) fn stored_alarms(&self) -> impl Iterator<Item = (EventId, &Alarm)> {
        self.combined.alarms.iter().filter_map(|alarm| {
            let receipt = self.answers.get(&alarm.submission)?.as_ref().ok()?;
            let placed = receipt.placed;
            Some((EventId { log: receipt.log, seq: placed.seq, class: placed.class, offset: placed.first }, alarm))
        })
    }

    /// Returns the host that an incident is about, whatever its labels say.
    pub(crate) fn host_of(&self, evidence: &[EventId]) -> &'static str {
        let (_, alarm) =
            self.stored_alarms().find(|(id, _)| evidence.contains(id)).expect("evidence consists of alarms");
        alarm.host
    }

    pub(crate) fn strike_silence(&mut self) {
        let Some(site) = self.some_member() else { return };
        let host = self.random.pick(&HOSTS);
        self.silence(site, host);
    }

    pub(super) fn silence(&mut self, site: usize, host: &str) {
        let now = self.wall(site);
        let Some(workers) = self.combined.workers.get_mut(&site) else { return };
        trace_line!(self, "{} silences {host}", self.sites[site].name);
        let test = format!("host=\"{host}\"").parse().expect("a valid test");
        let silence =
            Silence { tests: vec![test], from: now, until: now.plus_millis(SILENCE_MS), runs_workflows: false };
        // The checks take the host from the note.
        let action = workers.alerting.notifier.act("ana", host, ActionKind::Silence(silence), now);
        workers.alerting.append(&action);
    }

    pub(crate) fn strike_theft(&mut self) -> CheckResult {
        let target = self.random.within(1..self.sites.len() as u64) as usize;
        let node = self.sites[target].node;
        // The member that has the least of its logs leaves the most late blocks on the others.
        let blocks_held = |site: &usize| -> u64 {
            self.sites[*site].synced.iter().filter(|(log, _)| log.node == node).map(|(_, blocks)| blocks).sum()
        };
        let others = (0..self.sites.len()).filter(|site| *site != target && self.administers(*site));
        others.min_by_key(blocks_held).map_or(Ok(()), |by| self.report_theft(by, target))
    }

    /// Does what `vigil peers remove --stolen` does, also to a member that was removed before.
    pub(super) fn report_theft(&mut self, by: usize, target: usize) -> CheckResult {
        let node = self.sites[target].node;
        let was_removed = self.sites[target].trust == Trust::Removed;
        let who = if was_removed { self.sites[by].who() } else { self.remover(by, target) };
        let Some(who) = who else { return Ok(()) };
        let op = if self.has(Mutant::UnmarkedTheft) { Op::stored(node, []) } else { Op::Stolen { node } };
        let Ok(mark) = self.author(who, op)? else { return Ok(()) };
        self.combined.thefts.insert(mark, node);
        self.stats.thefts += 1;
        trace_line!(self, "{} marks the key of {} as stolen", self.sites[by].name, self.sites[target].name);
        if was_removed { Ok(()) } else { self.remove_site(who, target) }
    }

    /// Takes the next step in a calm cluster whose members are in sync. Returns what the workers have yet to achieve.
    pub(crate) fn settle_workers(&mut self) -> Result<Option<Violation>, Violation> {
        self.accept_losses()?;
        if let Err(unfinished) = self.check_work_done() {
            return Ok(Some(unfinished));
        }
        let raised = self.stored_alarms().filter(|(_, alarm)| alarm.host == CALM_HOST).count();
        for _ in raised..2 {
            let site = self.some_member().expect("the founder is never removed");
            self.raise_alarm(site, CALM_HOST)?;
        }
        Ok(self.check_calm_incident().err())
    }

    /// Forwarders wait for events that only removed members have, until an administrator gives them up.
    fn accept_losses(&mut self) -> CheckResult {
        let lost = self.unaccepted_losses().into_iter();
        let ranges: Vec<_> =
            lost.map(|(log, seq)| ExpiredRange { log, class: Class::Logs, seqs: seq..seq + 1 }).collect();
        let Some(founder) = self.sites[0].who().filter(|_| !ranges.is_empty()) else { return Ok(()) };
        self.stats.losses += ranges.len() as u64;
        self.author(founder, Op::AcceptLoss { ranges }).map(drop)
    }
}
