//! Feeds the workflow engine of one member, and performs its effects.

use std::collections::BTreeSet;

use vigil_model::{Class, ClusterId, EventId, NodeId, Record, Records, Timestamp};
use vigil_node::SubmissionId;
use vigil_respond::Notifier;
use vigil_turns::Roster;
use vigil_workflows::runs::{Change, Report, RunRecord, Runs};
use vigil_workflows::steps::Attempt;
use vigil_workflows::{Effect, Engine, Incidents, Job, Sighting, Situation};

use super::outside::Hook;
use super::setup::SETUP;
use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Event, Fault, ProcessId};
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;

/// In a seed with removals, the percentage of attempts during which their member crashes and is removed.
const REMOVED_PERCENT: u64 = 30;

pub(crate) struct Driver {
    engine: Engine,
    pub(crate) runs: Runs,
    /// The attempts whose answers arrive in the next round unless the process dies.
    performed: Vec<(Box<Job>, Report)>,
    /// The last submission. The engine must see its records before it decides again.
    writing: Option<SubmissionId>,
}

impl Driver {
    pub(super) fn new(me: NodeId, cluster: ClusterId, now: Timestamp) -> Driver {
        Driver { engine: Engine::new(me, cluster, now), runs: Runs::default(), performed: Vec::new(), writing: None }
    }

    /// Takes an audit event from any log.
    pub(super) fn take(&mut self, id: EventId, event: &Record<'_>) {
        if let Some(record) = RunRecord::read(event) {
            self.runs.apply(record, id.log.node);
        }
    }

    fn decide(&mut self, notifier: &Notifier, peers: &Roster, now: Timestamp) -> Vec<Effect> {
        for (job, report) in self.performed.drain(..) {
            self.engine.finish(&job, report, now);
        }
        let sightings = notifier.incidents(now).iter().map(|it| Sighting::of(it, notifier, now)).collect();
        let situation = Situation {
            now,
            peers,
            catalog: &SETUP.catalog,
            incidents: &Incidents::new(sightings),
            routing: &SETUP.routing,
            crossed: &BTreeSet::new(),
            action_result: &|_, _| None,
            action_node: &|_| None,
            action_lapse: &|_| None,
        };
        self.engine.decide(&mut self.runs, &situation)
    }
}

impl Cluster<'_> {
    pub(super) fn drive(
        &mut self,
        who: ProcessId,
        driver: &mut Driver,
        notifier: &Notifier,
        roster: &Roster,
    ) -> CheckResult {
        if driver.writing.is_some_and(|id| !self.answers.contains_key(&id)) {
            return Ok(());
        }
        let me = self.sites[who.site].node;
        let mut records = Records::new();
        for effect in driver.decide(notifier, roster, self.wall(who.site)) {
            match effect {
                Effect::Append(record) if self.has(Mutant::NoTakeover) && is_foreign(&driver.runs, &record, me) => {}
                Effect::Append(record) => {
                    trace_line!(self, "{} writes of run {}: {}", self.sites[who.site].name, record.run, record.change);
                    records.append(&record.to_records());
                }
                Effect::Perform(job) => {
                    let report = self.attempt(&job);
                    driver.performed.push((job, report));
                    self.remove_during_attempt(who)?;
                }
            }
        }
        if !records.is_empty() {
            driver.writing = Some(self.submit(who, Class::Audit, records, true, Purpose::Records)?);
        }
        Ok(())
    }

    fn attempt(&mut self, job: &Job) -> Report {
        let hook = Hook { fate: self.fate_of_request(), called: Default::default() };
        let report = Attempt { job, routing: &SETUP.routing, services: &hook }.perform();
        if let Some(url) = hook.called.take() {
            *self.combined.outside.calls.entry((job.context.run.clone(), url)).or_default() += 1;
        }
        report
    }

    /// Removals at random times would rarely fall between a claim and its report.
    fn remove_during_attempt(&mut self, driver: ProcessId) -> CheckResult {
        if self.calm || !self.plan.faults.contains_key(&Fault::Remove) || !self.random.chance(REMOVED_PERCENT) {
            return Ok(());
        }
        let Some(who) = self.some_member().and_then(|by| self.remover(by, driver.site)) else { return Ok(()) };
        self.stats.drivers_removed += 1;
        self.after_us(1, Event::CrashNow(driver));
        self.remove_site(who, driver.site)
    }
}

/// Whether a record continues a run that another member has started.
fn is_foreign(runs: &Runs, record: &RunRecord, me: NodeId) -> bool {
    runs.get(&record.run).is_some_and(|run| run.first(Change::Start).is_some_and(|(start, _)| start.author != me))
}
