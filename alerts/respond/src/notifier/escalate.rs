//! Takes the steps of escalations when they are due.
//!
//! Any member may take a step. If several do, their pages have the same ids and are still sent once, so members wait for
//! each other only briefly, to keep the log short.

use std::collections::BTreeMap;

use vigil_model::{IncidentId, Severity, Timestamp, TopicId};
use vigil_turns::{Place, Roster, policies};

use super::delivery_state::STALE;
use super::next_stage::Replanned;
use super::steps::When;
use super::survey::{Escalation, Survey};
use super::{EVALUATION_INTERVAL_MIN, Effect, Notifier, earliest};
use crate::action::{ActionKind, Recorded};
use crate::escalation::{Gap, Plan, Position, Skipped, Stage, StepRecord, person_of};
use crate::incidents::Incident;
use crate::limits::{NOTICE_INCIDENTS_MAX, STEP_UNHEARD_MAX};
use crate::settings::{Receiver, Settings};

/// Since when this node has seen the next step of a group of incidents as due.
pub(super) type DueSince = BTreeMap<(TopicId, Position), Timestamp>;

/// What the incidents of one record have in common.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct BatchKey<'s> {
    policy: &'s str,
    route: usize,
    position: Position,
    stage: Stage,
    severity: Severity,
    owner: Option<&'s str>,
    /// They report a gap. If their own escalation reported it again, they would never end.
    are_about_gap: bool,
}

struct Batch {
    plan: Plan,
    /// Milliseconds for which this node leaves the step to others.
    patience: i64,
    incidents: Vec<IncidentId>,
}

impl Notifier {
    /// Takes the steps that are due, and returns when to evaluate again.
    pub(super) fn escalate(&mut self, survey: &Survey, now: Timestamp, effects: &mut Vec<Effect>) -> Option<Timestamp> {
        // Until the first roster, the logs on disk are not read.
        let roster = self.roster.clone()?;
        self.steps.forget(&self.incidents, now);
        let due_before = std::mem::take(&mut self.steps_due_since);
        let mut batches = BTreeMap::new();
        let mut replanned = Replanned::new();
        let mut wake_at = survey.next_page;
        for escalation in &survey.escalations {
            let incident = &survey.incidents[escalation.incident];
            if roster.in_step && incident.state.is_over() {
                self.steps.note_end(incident);
            }
            if self.awaits_catching_up(incident)
                || escalation.paused.is_some()
                || self.is_route_covered(escalation.route)
            {
                continue;
            }
            let route = &self.settings.routes[escalation.route];
            let grouping = match escalation.next.when {
                When::At(at) if now < at => {
                    wake_at = earliest(wake_at, Some(at));
                    continue;
                }
                When::AfterGrouping => route.wait,
                When::At(_) | When::Now => 0,
            };
            let topic = self.settings.topic(route, &escalation.policy, &incident.case, &incident.id);
            let group = (topic, escalation.next.position);
            let due_since = due_before.get(&group).map_or(now, |since| now.min(*since));

            let stage = self.next_stage(escalation, survey, &mut replanned);
            let key = batch_key(escalation, stage, self.owner_for(escalation, survey), survey);
            let batch = batches.entry(key).or_insert_with(|| self.new_batch(&key, &roster, now));
            let turn = due_since.plus_millis(grouping + batch.patience);
            if now < turn {
                self.steps_due_since.insert(group, due_since);
            } else {
                batch.incidents.push(incident.id);
            }
            // After a step, this is the evaluation that sends its pages.
            wake_at = earliest(wake_at, Some(turn));
        }
        for (key, batch) in batches {
            self.take_step(&key, batch, &roster, now, effects);
        }
        // Thousands of timers must not cause an evaluation each.
        wake_at.map(|at| at.max(now.plus_millis(EVALUATION_INTERVAL_MIN)))
    }

    /// Returns the owner of the incident's assets, if that matters to the policy.
    pub(super) fn owner_for<'s>(&self, escalation: &Escalation, survey: &'s Survey) -> Option<&'s str> {
        if !self.settings.policies.get(&escalation.policy)?.pages_owner() {
            return None;
        }
        crate::assets::owner(&survey.incidents[escalation.incident].case.assets)
    }

    fn new_batch(&self, key: &BatchKey<'_>, roster: &Roster, now: Timestamp) -> Batch {
        let policy = self.settings.policies.get(key.policy);
        let plan = self.settings.plan_with_owner(policy, key.stage, key.severity, key.owner, now);
        let lacks_target = matches!(plan.gap, Some(Gap::Unreachable | Gap::NoPolicy))
            // Another member may have the event or the page that names the owner.
            || plan.skipped.contains(&Skipped::NoOwner);
        let lacks = usize::from(lacks_target);
        let place = roster.place(&self.me, &roster.order_of_ids());
        let patience = policies::ESCALATION.wait(Place { lacks, ..place }).millis();
        Batch { plan, patience, incidents: Vec::new() }
    }

    fn take_step(
        &mut self,
        key: &BatchKey<'_>,
        mut batch: Batch,
        roster: &Roster,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        batch.incidents.sort_unstable();
        for incidents in batch.incidents.chunks(NOTICE_INCIDENTS_MAX) {
            let unheard = roster.members.iter().filter(|(_, member)| !member.reachable);
            let record = StepRecord {
                policy: key.policy.to_owned(),
                position: key.position,
                stage: batch.plan.stage,
                pages: batch.plan.pages.clone(),
                wait: batch.plan.wait.unwrap_or(self.settings.routes[key.route].repeat),
                gap: if key.are_about_gap { None } else { batch.plan.gap },
                unheard: unheard.map(|(id, _)| *id).take(STEP_UNHEARD_MAX).collect(),
                incidents: incidents.to_vec(),
            };
            // It counts before it is in the log, so that a node with a full disk still pages.
            self.steps.add(&record, now);
            self.append(ActionKind::Escalated(record), "", now, effects);
        }
    }

    /// Takes from an action what escalations need.
    pub(super) fn note_for_escalation(&mut self, recorded: &Recorded, now: Timestamp) {
        let at = self.local_time(recorded, now);
        match &recorded.action.kind {
            ActionKind::Escalated(step) => self.steps.add(step, at),
            ActionKind::Sent(sent) => self.steps.note_sent(sent, at),
            ActionKind::Failed(failure) => self.steps.note_failure(&failure.via, at),
            _ => {}
        }
    }

    /// Returns when an action happened by this node's clock. One that comes straight from its author happened just now,
    /// whatever that member's clock shows.
    fn local_time(&self, recorded: &Recorded, now: Timestamp) -> Timestamp {
        let hears_author = self.roster.as_ref().is_some_and(|roster| {
            roster.in_step && roster.members.get(&recorded.author()).is_some_and(|author| author.reachable)
        });
        let at = recorded.action.at;
        if hears_author && now <= at.plus_millis(STALE) { now } else { at.min(now) }
    }
}

fn batch_key<'s>(escalation: &'s Escalation, stage: Stage, owner: Option<&'s str>, survey: &Survey) -> BatchKey<'s> {
    let Incident { case, .. } = &survey.incidents[escalation.incident];
    BatchKey {
        policy: &escalation.policy,
        route: escalation.route,
        position: escalation.next.position,
        stage,
        severity: case.episode.severity,
        owner,
        are_about_gap: case.is_about_gap(),
    }
}

/// Returns the note to record. A provider's error or a program's output may quote a person's address in any spelling.
pub(super) fn impersonal_note(kind: &ActionKind, note: &str, settings: &Settings) -> String {
    match kind {
        ActionKind::Failed(failure) if person_of(&failure.via).is_some() => {
            if settings.unavailable.contains_key(&failure.via) {
                return "this node cannot use the contact method; see `vigil oncall check`".to_owned();
            }
            status_only(note)
        }
        ActionKind::Sent(sent) if person_of(&sent.via).is_some() => {
            match settings.receivers.get(&sent.via).map(Receiver::kind) {
                None | Some("command") => String::new(),
                // Its handle is `CONVERSATION:MESSAGE`, and a reply needs only the message.
                Some("slack") => note.trim_start_matches(|letter| letter != ':').to_owned(),
                Some(_) => note.to_owned(),
            }
        }
        _ => note.to_owned(),
    }
}

fn status_only(note: &str) -> String {
    let after_verb = note.split_once("answered ").or_else(|| note.split_once("refused with "));
    let is_status = |word: &&str| word.len() == 3 && word.bytes().all(|byte| byte.is_ascii_digit());
    match after_verb.and_then(|(_, rest)| rest.split([' ', ',']).next()).filter(is_status) {
        Some(status) => format!("the provider answered with status {status}"),
        None => "the provider was not reached, or did not accept it".to_owned(),
    }
}
