//! Decides what this member does next.
//!
//! Members take turns, and a member records a *claim* before each attempt. The first in the order then acts at once.
//! Any other waits one more turn, and gives way if an earlier member has claimed the same attempt meanwhile. Connected
//! members thus never act twice, even if they learn of an incident at different times. A claim without a report counts
//! as an attempt that may have had its effect.

mod again;
mod catalog;
mod claims;
mod due;
mod job;
mod turns;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{ClusterId, IncidentId, NodeId, Timestamp};
use vigil_respond::OWN_LABELS;
use vigil_respond::routing::Routing;
use vigil_turns::Roster;

pub use self::catalog::{Active, Catalog};
use self::claims::{Claims, Decision};
use self::due::Due;
pub use self::job::Job;
use self::turns::{Awaited, Readiness, Stopwatches, Turn};
use crate::document::millis;
use crate::limits::{JOBS_MAX, STEP_JOBS_MAX};
use crate::runs::{Change, Phase, Report, Run, RunRecord, Runs, Slot, StepResult, derive_key};
use crate::steps::StepError;
use crate::{Attention, Context, Incidents, Sighting, Subject, Trigger};

/// Milliseconds that a member has after its start to reach the others, and learn what they have done meanwhile.
const STARTING: i64 = 15_000;
/// Milliseconds by which a scheduled run may be late, as after a restart.
const SCHEDULE_DELAY_MAX: i64 = 3_600_000;

/// What a member knows besides the runs.
pub struct Situation<'a> {
    pub now: Timestamp,
    pub peers: &'a Roster,
    pub catalog: &'a Catalog,
    pub incidents: &'a Incidents,
    pub routing: &'a Routing,
    /// The ids of the workflows whose thresholds all hold.
    pub crossed: &'a BTreeSet<String>,
    /// Returns the result of an action, or of reverting it, once there is one.
    pub action_result: &'a dyn Fn(&str, Phase) -> Option<Report>,
    /// Returns the name of the member on whose host an action runs.
    pub action_node: &'a dyn Fn(&str) -> Option<String>,
    /// Returns from when an action no longer protects, unless a person or a guard rail has ended it.
    pub action_lapse: &'a dyn Fn(&str) -> Option<Timestamp>,
}

impl Situation<'_> {
    fn attention(&self, run: &Run) -> Option<Attention> {
        Some(self.incidents.get(&run.incident?)?.attention)
    }

    fn is_cut_off_from(&self, action: &str) -> bool {
        let Some(node) = (self.action_node)(action) else { return false };
        self.peers.members.values().any(|member| member.name == node && !member.reachable)
    }

    fn is_partitioned(&self) -> bool {
        self.peers.members.values().any(|member| !member.reachable)
    }
}

/// Relapses of an incident among which a run that goes on is looked for.
const REOPENINGS_SEARCHED_MAX: u32 = 16;

/// An effect for the shell to perform.
#[derive(Debug)]
pub enum Effect {
    /// Append it, and add it to the [`Runs`] once it is durable, before the next decision. If that fails, it is due again.
    Append(Box<RunRecord>),
    /// Make the attempt, and pass its report to [`Engine::finish`].
    Perform(Box<Job>),
}

/// An attempt that this process has claimed.
#[derive(Debug)]
enum Flight {
    Claimed,
    Performing,
    /// Its report is not in the log yet.
    Finished(Box<RunRecord>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct FlightKey {
    workflow: String,
    run: String,
    slot: Slot,
    number: u32,
}

/// The state machine of one member. All that it holds may be lost in a crash.
#[derive(Debug)]
pub struct Engine {
    me: NodeId,
    cluster: ClusterId,
    started: Timestamp,
    stopwatches: Stopwatches,
    flights: BTreeMap<FlightKey, Flight>,
    /// The instant of each schedule that is due. It stays so until this member's turn, even if the next one comes first.
    instants: BTreeMap<String, Timestamp>,
    effects: Vec<Effect>,
}

impl Engine {
    pub fn new(me: NodeId, cluster: ClusterId, now: Timestamp) -> Engine {
        let stopwatches = Stopwatches::default();
        Engine {
            me,
            cluster,
            started: now,
            stopwatches,
            flights: BTreeMap::new(),
            instants: BTreeMap::new(),
            effects: Vec::new(),
        }
    }

    /// Returns the id of the run for an incident or an instant. It does not depend on the workflow's version, so an
    /// edit starts no second run.
    fn run_id(&self, workflow: &str, cause: &dyn std::fmt::Display) -> String {
        derive_key(&[&self.cluster.to_string(), workflow, &cause.to_string()])
    }

    /// Takes the report of an [`Effect::Perform`].
    pub fn finish(&mut self, job: &Job, report: Report, now: Timestamp) {
        let key = FlightKey {
            workflow: job.workflow_id.clone(),
            run: job.context.run.clone(),
            slot: job.slot,
            number: job.number,
        };
        self.flights.insert(key, Flight::Finished(Box::new(job.record(report, now))));
    }

    /// Whether attempts have begun whose reports are not in the log.
    pub fn is_busy(&self) -> bool {
        self.flights.values().any(|flight| !matches!(flight, Flight::Claimed))
    }

    /// Returns the reports that are still to be written, and begins nothing.
    pub fn wind_down(&mut self, runs: &Runs) -> Vec<Effect> {
        let mut effects = Vec::new();
        self.flights.retain(|key, flight| {
            let Flight::Finished(record) = flight else { return true };
            let is_written = runs.get(&key.run).is_none_or(|run| run.first(record.change).is_some());
            if !is_written {
                effects.push(Effect::Append(record.clone()));
            }
            !is_written
        });
        effects
    }

    /// Returns what this member should do now.
    pub fn decide(&mut self, runs: &mut Runs, situation: &Situation<'_>) -> Vec<Effect> {
        if situation.is_partitioned() && (self.started..self.started.plus_millis(STARTING)).contains(&situation.now) {
            return self.wind_down(runs);
        }
        self.effects = self.wind_down(runs);
        self.stopwatches.begin_round();
        for sighting in situation.incidents.recent() {
            self.start_for_incident(sighting, runs, situation);
        }
        for active in situation.catalog.active() {
            self.start_on_schedule(active, runs, situation);
        }
        self.advance_runs(runs, situation);
        std::mem::take(&mut self.effects)
    }

    fn start_for_incident(&mut self, sighting: &Sighting, runs: &Runs, situation: &Situation<'_>) {
        for active in situation.catalog.applying_to(sighting, situation.crossed) {
            let has_run = |it: &Active| self.has_run_for(it, sighting, runs);
            // An exclusive policy keeps its incident, even if its conditions no longer hold.
            if situation.catalog.active().iter().any(|it| it.excludes(active) && has_run(it)) {
                continue;
            }
            // Findings can arrive before the events that hold the labels.
            let subject = &sighting.subject;
            let may_lack_labels =
                subject.labels.len() <= OWN_LABELS.len() && subject.origin.is_some_and(|origin| origin != self.me);
            let readiness = if may_lack_labels { Readiness::Lacking } else { Readiness::Ready };
            if has_run(active) {
                self.start_again(active, sighting, readiness, runs, situation);
            } else {
                let run = self.incident_run_id(active, &sighting.id, sighting.reopenings);
                let start = self.start(active, run, Some(sighting.id), subject, readiness, situation);
                self.append(start);
            }
        }
    }

    /// Runs a workflow anew for an incident that has reopened, and repeats its blocks for one that goes on.
    fn start_again(
        &mut self,
        active: &Active,
        sighting: &Sighting,
        readiness: Readiness,
        runs: &Runs,
        situation: &Situation<'_>,
    ) {
        let earlier = runs.about(&sighting.names, &active.id);
        if let Some(resolved) = again::reopened(active, sighting, &earlier) {
            let run = self.run_id(&active.id, &format_args!("{} after {resolved}", sighting.id));
            if !runs.has_started(&run) {
                let start = self.start(active, run, Some(sighting.id), &sighting.subject, readiness, situation);
                return self.append(start);
            }
        }
        let Some(previous) = again::lapsed(sighting, &earlier, runs, situation) else { return };
        let subject = Subject { is_repetition: true, ..sighting.subject.clone() };
        if let Some(start) =
            self.start(active, again::successor(previous), previous.incident, &subject, readiness, situation)
        {
            // First, so that no member sees the run without them.
            self.append(again::skipped_steps(active, previous, &earlier, &start, situation));
            self.append([start]);
        }
    }

    fn append(&mut self, records: impl IntoIterator<Item = RunRecord>) {
        self.effects.extend(records.into_iter().map(|record| Effect::Append(Box::new(record))));
    }

    fn incident_run_id(&self, active: &Active, incident: &IncidentId, reopenings: u32) -> String {
        match reopenings {
            0 => self.run_id(&active.id, incident),
            _ => self.run_id(&active.id, &format_args!("{incident} {reopenings}")),
        }
    }

    /// A run goes on through a relapse, unless it has acted on the resolution. People would then believe that all is well.
    fn has_run_for(&self, active: &Active, sighting: &Sighting, runs: &Runs) -> bool {
        let ids = |reopenings| sighting.names.iter().map(move |name| self.incident_run_id(active, name, reopenings));
        let mut earlier = (0..sighting.reopenings.min(REOPENINGS_SEARCHED_MAX)).flat_map(ids);
        ids(sighting.reopenings).any(|id| runs.has_started(&id))
            || earlier.any(|id| runs.get(&id).is_some_and(|run| !run.has_acted_on_resolution()))
    }

    fn start_on_schedule(&mut self, active: &Active, runs: &Runs, situation: &Situation<'_>) {
        let Trigger::Schedule(schedule) = &active.workflow.trigger else { return };
        let Some(instant) = self.instants.remove(&active.id).or_else(|| schedule.latest(situation.now)) else { return };
        let is_timely = instant >= active.since && situation.now <= instant.plus_millis(SCHEDULE_DELAY_MAX);
        let run = self.run_id(&active.id, &instant);
        if !is_timely || runs.has_started(&run) {
            return;
        }
        let subject = Subject::of_instant(&active.workflow.name, instant);
        if active.thresholds_hold(situation.crossed) && active.workflow.admits(&subject, Attention::Open) {
            self.instants.insert(active.id.clone(), instant);
            let start = self.start(active, run, None, &subject, Readiness::Ready, situation);
            self.append(start);
        }
    }

    /// Returns the record that starts a run, once it is this member's turn.
    fn start(
        &mut self,
        active: &Active,
        run: String,
        incident: Option<IncidentId>,
        subject: &Subject,
        readiness: Readiness,
        situation: &Situation<'_>,
    ) -> Option<RunRecord> {
        let patience = Turn::new(self.me, situation.peers, &active.id, 0).patience(readiness);
        if self.stopwatches.elapsed(&run, Awaited::Writing(Change::Start), situation.now) < patience {
            return None;
        }
        let mut subject = subject.clone();
        // A node that is alone leaves no doubt about where to act.
        if situation.peers.members.len() == 1 {
            subject.origin = Some(self.me);
        }
        Some(active.start(run, incident, subject, "", situation.now))
    }

    fn advance_runs(&mut self, runs: &mut Runs, situation: &Situation<'_>) {
        let mut unsettled: Vec<&Run> = runs.unsettled().collect();
        unsettled.sort_by_cached_key(|run| (Reverse(run.workflow.as_ref().map(|it| it.priority)), run.started()));
        let mut settled = Vec::new();
        let mut due_attempts = BTreeSet::new();
        for run in unsettled {
            let agenda = due::agenda(run, situation);
            if !agenda.is_open {
                settled.push(run.id.clone());
            }
            for due in agenda.due {
                match due {
                    Due::Record(change, detail) => {
                        self.write_in_turn(run, run.record(change, detail, situation.now), situation)
                    }
                    Due::Attempt { slot, number, pause } => {
                        let key = FlightKey { workflow: run.workflow_id.clone(), run: run.id.clone(), slot, number };
                        if run.first(Change::Claim { slot, attempt: number }).is_some() {
                            self.follow_claim(run, &key, situation);
                        } else {
                            self.claim(run, &key, pause, situation);
                        }
                        due_attempts.insert(key);
                    }
                }
            }
        }
        self.flights.retain(|key, flight| !matches!(flight, Flight::Claimed) || due_attempts.contains(key));
        settled.iter().for_each(|id| runs.settle(id));
    }

    fn readiness(&self, run: &Run, situation: &Situation<'_>) -> Readiness {
        let latest = run.entries().map(|(entry, _)| entry).max_by_key(|entry| entry.at);
        if run.incident.is_some() && situation.attention(run).is_none() {
            Readiness::Lacking
        } else if latest.is_some_and(|entry| entry.author == self.me) {
            Readiness::Leading
        } else {
            Readiness::Ready
        }
    }

    fn write_in_turn(&mut self, run: &Run, record: RunRecord, situation: &Situation<'_>) {
        let turn = Turn::new(self.me, situation.peers, &run.workflow_id, 0);
        // The workflow of a run that has just arrived may be on its way too.
        let readiness = if record.change == Change::Cancel { Readiness::Ready } else { self.readiness(run, situation) };
        let is_foreign = run.first(Change::Start).is_some_and(|(start, _)| start.author != self.me);
        let grace = if record.change == Change::Cancel && is_foreign { situation.peers.spacing() } else { 0 };
        if self.stopwatches.elapsed(&run.id, Awaited::Writing(record.change), situation.now)
            >= grace + turn.patience(readiness)
        {
            self.effects.push(Effect::Append(Box::new(record)));
        }
    }

    fn claim(&mut self, run: &Run, key: &FlightKey, pause: i64, situation: &Situation<'_>) {
        let Some(workflow) = &run.workflow else { return };
        let change = Change::Claim { slot: key.slot, attempt: key.number };
        let elapsed = self.stopwatches.elapsed(&run.id, Awaited::Writing(change), situation.now);
        let of_step =
            self.flights.keys().filter(|other| other.workflow == key.workflow && other.slot == key.slot).count();
        let has_room = self.flights.len() < JOBS_MAX && of_step < STEP_JOBS_MAX;
        if !has_room && !self.flights.contains_key(key) {
            return;
        }
        let readiness = match workflow.steps[key.slot.step].task.check(situation.routing) {
            Ok(()) => match self.readiness(run, situation) {
                // It may be the only member that the server rejects.
                Readiness::Leading if Turn::changes_at(key.number) => Readiness::Ready,
                readiness => readiness,
            },
            Err(_) => Readiness::Lacking,
        };
        let turn = Turn::new(self.me, situation.peers, &key.workflow, key.number);
        if elapsed >= pause.saturating_add(turn.patience(readiness)) {
            self.flights.entry(key.clone()).or_insert(Flight::Claimed);
            self.effects.push(Effect::Append(Box::new(run.record(change, None, situation.now))));
        }
    }

    /// Acts on this member's claim, or waits for the report on another's.
    fn follow_claim(&mut self, run: &Run, key: &FlightKey, situation: &Situation<'_>) {
        let Some(workflow) = &run.workflow else { return };
        let step = &workflow.steps[key.slot.step];
        let claim = Change::Claim { slot: key.slot, attempt: key.number };
        let turn = Turn::new(self.me, situation.peers, &key.workflow, key.number);
        let claimants = || run.claims(key.slot).filter(|(number, _)| *number == key.number).map(|(_, member)| member);
        let claims = Claims {
            is_first: turn.is_first(),
            has_earlier_claimant: claimants().any(|member| turn.yields_to(&member)),
            has_other_claimant: claimants().any(|member| member != self.me),
            age_ms: self.stopwatches.elapsed(&run.id, Awaited::Claim(claim), situation.now),
            turn_ms: situation.peers.spacing(),
            attempt_ms: millis(step.attempt_time()),
        };
        match claims.decide(self.flights.get(key)) {
            Decision::Wait => {}
            Decision::GiveWay => _ = self.flights.remove(key),
            Decision::Perform => {
                self.flights.insert(key.clone(), Flight::Performing);
                self.effects.extend(job(run, key, situation).map(|job| Effect::Perform(Box::new(job))));
            }
            Decision::ReportLost => {
                let lost = StepError::Unconfirmed("the member that made the attempt has not reported on it".to_owned());
                let retries = job::retries(step, &situation.routing.settings);
                let (change, detail) = job::failure(retries, key.number, true, &lost).into_change(key.slot, key.number);
                self.write_in_turn(run, run.record(change, Some(detail), situation.now), situation);
            }
        }
    }
}

fn job(run: &Run, key: &FlightKey, situation: &Situation<'_>) -> Option<Job> {
    let context = Context {
        run: run.id.clone(),
        incident: run.incident,
        subject: run.subject().cloned().unwrap_or_default(),
        attention: situation.attention(run).unwrap_or_default(),
        steps: run.results(),
        started_by: run.first(Change::Start).and_then(|(_, detail)| Some(detail?.by.clone())).unwrap_or_default(),
        ..Context::default()
    };
    Some(Job {
        workflow_id: run.workflow_id.clone(),
        workflow: run.workflow.clone()?,
        slot: key.slot,
        number: key.number,
        context,
        now: situation.now,
        started: run.started(),
        earlier_output: run.output(key.slot).clone(),
        unconfirmed_for: unconfirmed_for(run, key.slot),
        is_partitioned: situation.is_partitioned(),
        retries: job::retries(&run.workflow.as_ref()?.steps[key.slot.step], &situation.routing.settings),
    })
}

/// Adds up the pauses since the last attempt that may have had its effect. That needs no other member's clock.
fn unconfirmed_for(run: &Run, slot: Slot) -> Option<i64> {
    let mut pauses = BTreeMap::new();
    let mut last_unconfirmed = None;
    for report in run.reports(slot) {
        if let StepResult::Retrying { pause, unconfirmed } = report.result {
            pauses.entry(report.attempt).or_insert(pause);
            last_unconfirmed = if unconfirmed { Some(report.attempt) } else { last_unconfirmed };
        }
    }
    Some(pauses.range(last_unconfirmed?..).map(|(_, pause)| *pause).fold(0, i64::saturating_add))
}
