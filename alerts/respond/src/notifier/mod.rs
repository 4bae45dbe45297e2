//! The notifier decides which receiver is notified when, and by which node. It is a state machine without IO that turns
//! inputs and the time into effects.
//!
//! ```text
//! proposals, records, roster, outcomes ──► Notifier ──► append this record │ send this notification
//! ```
//! It works from what it owes. An open incident is owed to each receiver that its routes lead to, for as long as that
//! receiver has not heard of it. Its end is owed to whoever has. Both follow from the records, so each attempt checks
//! again whether the incident was notified, acknowledged, silenced or resolved, and a crash loses nothing.

mod attempt;
mod delivery_state;
mod detours;
mod drill;
mod escalate;
mod explanations;
mod follow_up;
mod handovers;
mod leads;
mod lost_uplink;
mod messages;
mod mutes;
mod next_stage;
mod obstacles;
mod outcome;
mod pacing;
mod receipts;
mod recording;
mod render;
mod replies;
mod standby;
mod steps;
mod survey;
mod topic;
mod untold;
mod why;
mod withheld;

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{ClusterId, EventId, IncidentId, NodeId, NoticeId, Timestamp, TopicId};
use vigil_turns::Roster;

pub use self::mutes::{Mute, MuteKind};
pub use drill::{Drill, DrillContact, DrillResult};
pub use explanations::EXPLAINER;
pub use follow_up::Reach;
pub use handovers::{HandoverNotice, HandoverRecord, Handovers};
pub use messages::{Dispatch, Envelope, KeptMessage, MessageKind};
pub use outcome::{Outcome, Shortfall};
pub use receipts::Inquiry;
pub use standby::Cover;
pub(crate) use standby::channel_hash;
pub use withheld::{Withheld, WithheldReason};

use crate::action::{Action, ActionKind, Recorded};
use crate::incidents::{Entry, Incident, Incidents, TimelineEntry};
use crate::notice::Notice;
use crate::registrar::{Proposal, Registrar};
use crate::settings::{Receiver, Settings};
use delivery_state::{ATTEMPT, ATTEMPT_BY_MAIL, DeliveryState, STALE, Turn, TurnQuery};
use follow_up::FollowUps;
use obstacles::Obstacles;
use pacing::Pacer;
use steps::Steps;
use survey::Survey;
use topic::{PendingNotification, Topic};

/// An input to the notifier.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "most inputs are actions")]
pub enum Input {
    /// A new or changed episode. [`Notifier::register`] decides what becomes of it.
    Proposal(Box<Proposal>),
    /// A record about an incident from any log, including this node's, with its id.
    Entry(EventId, Entry),
    /// An action from a record of class `findings` in any log, including this node's.
    Action(Recorded),
    /// The members and their reachability. Nothing is sent before the first one: provide it once the logs on disk have
    /// been read.
    Roster(Roster),
    /// The time returned by [`Notifier::wake_at`] has come.
    Wake,
}

/// An effect for the shell to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Append this record to the node's own log. It comes back as [`Input::Action`].
    Append(Action),
    /// Append this record too. It counts already, so that a node with a full disk still pages.
    Record(Entry),
    /// Make one attempt to notify a receiver, and report the outcome to [`Notifier::handle_outcome`].
    Send {
        /// The id of its channel.
        receiver: String,
        /// The receiver's handle for the thread's first notification, if known.
        first: Option<String>,
        /// Identifies the notification in the outcome.
        id: NoticeId,
        /// The content.
        notice: Box<Notice>,
    },
}

/// The notifier's state machine.
#[derive(Debug)]
pub struct Notifier {
    me: NodeId,
    cluster: Option<ClusterId>,
    pacer: Pacer,
    follow_ups: FollowUps,
    settings: Settings,
    incidents: Incidents,
    registrar: Registrar,
    roster: Option<Roster>,
    catching_up_since: Option<Timestamp>,
    cover: Cover,
    deliveries: BTreeMap<TopicId, DeliveryState>,
    /// The topics of the notifications in flight as of the last evaluation, which is where flights begin.
    in_flight: BTreeMap<NoticeId, Vec<TopicId>>,
    obstacles: Obstacles,
    unconfirmed: receipts::Unconfirmed,
    /// [`Survey::steady`] as of the last evaluation.
    steady: BTreeSet<IncidentId>,
    lost_receivers: BTreeSet<String>,
    /// The incidents that an evaluation surveys, so that its cost does not grow with history. See [`Survey::unsettled`].
    unsettled: BTreeSet<IncidentId>,
    uplink: lost_uplink::Uplink,
    unexplained: explanations::Unexplained,
    steps: Steps,
    steps_due_since: escalate::DueSince,
    last_evaluation: Timestamp,
    /// When to look next for records that have expired.
    forget_at: Timestamp,
    wake_at: Option<Timestamp>,
}

/// Minimum milliseconds between two full evaluations.
const EVALUATION_INTERVAL_MIN: i64 = 250;
/// Maximum milliseconds between two evaluations while there are incidents.
const EVALUATION_INTERVAL_MAX: i64 = 60_000;
/// Milliseconds between two searches for records that have expired.
const FORGET_EVERY: i64 = 3_600_000;
/// Milliseconds to wait for a "sent" record to appear in the log before writing it again.
const RECORDED_WITHIN: i64 = 60_000;

impl Notifier {
    /// Creates the notifier of node `me`.
    pub fn new(me: NodeId, settings: Settings) -> Notifier {
        Notifier {
            me,
            cluster: None,
            pacer: Pacer::new(&settings),
            follow_ups: FollowUps::default(),
            settings,
            incidents: Incidents::default(),
            registrar: Registrar::default(),
            roster: None,
            catching_up_since: None,
            cover: Cover::new(),
            deliveries: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            obstacles: Obstacles::default(),
            unconfirmed: BTreeMap::new(),
            steady: BTreeSet::new(),
            lost_receivers: BTreeSet::new(),
            unsettled: BTreeSet::new(),
            uplink: lost_uplink::Uplink::default(),
            unexplained: explanations::Unexplained::default(),
            steps: Steps::default(),
            steps_due_since: BTreeMap::new(),
            last_evaluation: Timestamp::MIN,
            forget_at: Timestamp::MIN,
            wake_at: None,
        }
    }

    /// Makes the ids of new threads differ from those of other clusters.
    pub fn in_cluster(self, cluster: ClusterId) -> Notifier {
        Notifier { cluster: Some(cluster), ..self }
    }

    /// Replaces the settings. Receivers that refused are tried again.
    pub fn set_settings(&mut self, settings: Settings, now: Timestamp) {
        let earlier = std::mem::replace(&mut self.settings, settings);
        self.settings.keep_receivers_of(earlier);
        self.pacer.configure(&self.settings);
        self.obstacles.forget_refusals();
        self.registrar.review_all(now);
        self.unsettle_all();
        self.schedule_evaluation(now);
    }

    /// Applies an input, and evaluates all topics if that is due.
    pub fn handle(&mut self, input: Input, now: Timestamp, effects: &mut Vec<Effect>) {
        self.apply(input, now);
        self.evaluate_if_due(now, effects);
    }

    /// Takes the outcome of an [`Effect::Send`]. Each must have one within 20 s, or 45 s for mail; a timeout is a
    /// failure.
    pub fn handle_outcome(&mut self, notice: NoticeId, outcome: Outcome, now: Timestamp, effects: &mut Vec<Effect>) {
        self.apply_outcome(notice, outcome, now, effects);
        self.evaluate_if_due(now, effects);
    }

    /// Records an outcome, and leaves the evaluation to the next call of [`Notifier::handle`].
    pub fn apply_outcome(&mut self, notice: NoticeId, outcome: Outcome, now: Timestamp, effects: &mut Vec<Effect>) {
        self.follow_clock(now);
        self.outcome(notice, outcome, now, effects);
        self.schedule_evaluation(now);
    }

    fn evaluate_if_due(&mut self, now: Timestamp, effects: &mut Vec<Effect>) {
        if self.wake_at.is_some_and(|at| at <= now) {
            self.evaluate(now, effects);
        }
    }

    /// While this is set, the node knows too little to notify of, or escalate, the incidents that began before.
    pub fn set_catching_up(&mut self, is_catching_up: bool, now: Timestamp) {
        if self.catching_up_since.is_some() != is_catching_up {
            self.catching_up_since = is_catching_up.then_some(now);
            self.schedule_evaluation(now);
        }
    }

    /// A new incident never waits, because the other members may be catching up too.
    fn awaits_catching_up(&self, incident: &Incident) -> bool {
        self.catching_up_since.is_some_and(|since| incident.case.episode.from <= since)
    }

    /// Applies an input, and leaves the evaluation to the next call of [`Notifier::handle`].
    pub fn apply(&mut self, input: Input, now: Timestamp) {
        self.follow_clock(now);
        match input {
            Input::Proposal(proposal) => self.propose(*proposal, now),
            // Its own entries have counted since it made them.
            Input::Entry(record, entry)
                if record.log.node == self.me && self.incidents.ledger.confirm(record, &entry) => {}
            Input::Entry(record, entry) => self.enter(Some(record), entry, now),
            Input::Action(recorded) => {
                self.note_action_on_incidents(&recorded, now);
                self.apply_action(recorded, now);
            }
            Input::Roster(roster) => self.set_roster(roster, now),
            Input::Wake => {}
        }
    }

    fn set_roster(&mut self, roster: Roster, now: Timestamp) {
        let old = self.roster.as_ref();
        // Round-trip times and lag only affect the turns for notifications that are due.
        let has_other_members = old.is_none_or(|old| old.members != roster.members);
        let affects_turns = old != Some(&roster) && self.deliveries.values().any(DeliveryState::is_due);
        if has_other_members || old.is_some_and(|old| old.in_step != roster.in_step) {
            self.registrar.review_waiting(now);
        }
        match old {
            Some(old) => self.uplink.note_roster(old, &roster, now),
            None => self.registrar.facts.started = Some(now),
        }
        self.roster = Some(roster);
        if has_other_members || affects_turns {
            self.schedule_evaluation(now);
        }
    }

    /// Applies an action of a restricted member; see [`Incidents::act_for_site`].
    pub fn apply_for_site(&mut self, recorded: Recorded, now: Timestamp) {
        self.note_action_on_incidents(&recorded, now);
        self.incidents.act_for_site(recorded);
    }

    /// Forgets the silences and decisions whose records were erased, and returns whether there were any.
    pub fn forget_erased(&mut self, is_erased: impl Fn(&EventId) -> bool, now: Timestamp) -> bool {
        let has_changed = self.incidents.forget_erased(&is_erased);
        if has_changed {
            self.registrar.review_all(now);
            self.unsettle_all();
            self.schedule_evaluation(now);
        }
        has_changed
    }

    /// If the clock was set back, the planned evaluation may be far away, and what seemed over may be open.
    fn follow_clock(&mut self, now: Timestamp) {
        if now < self.last_evaluation {
            self.pacer.reset();
            self.uplink = lost_uplink::Uplink::default();
            self.incidents.ledger.clock_went_back(now);
            self.registrar.clock_went_back(&self.settings, now);
            self.forget_at = self.forget_at.min(now.plus_millis(FORGET_EVERY));
            self.unsettle_all();
            self.steps.clock_went_back(now);
            self.last_evaluation = now;
            self.wake_at = Some(now);
        }
    }

    fn unsettle_all(&mut self) {
        self.unsettled = self.incidents.cases().map(|case| case.episode.id).collect();
    }

    /// Returns when to send [`Input::Wake`] if no other input comes first.
    pub fn wake_at(&self) -> Option<Timestamp> {
        self.wake_at
    }

    /// Returns when the notifier last decided what to send.
    pub fn last_evaluation(&self) -> Timestamp {
        self.last_evaluation
    }

    /// Returns all incidents in their current state.
    pub fn incidents(&self, now: Timestamp) -> Vec<Incident> {
        let all = self.incidents.all(now);
        all.into_iter().map(|incident| self.settings.with_readable_title(incident)).collect()
    }

    /// Like [`Notifier::incidents`], without those that have been over for a month.
    pub fn recent_incidents(&self, now: Timestamp) -> Vec<Incident> {
        self.incidents.recent(now).into_iter().map(|incident| self.settings.with_readable_title(incident)).collect()
    }

    /// Returns, for each incident, the incident that inhibits it, if any.
    pub fn inhibited(&self, incidents: &[Incident]) -> Vec<Option<IncidentId>> {
        let by = survey::inhibited(&self.settings.inhibitions, incidents).into_iter();
        by.map(|place| place.map(|place| incidents[place].id)).collect()
    }

    /// Returns the incident with this id or alias, and its timeline.
    pub fn incident(&self, name: &IncidentId, now: Timestamp) -> Option<(Incident, Vec<TimelineEntry>)> {
        let incident = self.incidents.incident(name, now)?;
        let timeline = self.incidents.timeline(&incident);
        Some((self.settings.with_readable_title(incident), timeline))
    }

    /// Returns the retained incidents, actions and silences.
    pub fn memory(&self) -> &Incidents {
        &self.incidents
    }

    /// Returns the current settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Creates an action to append to the node's own log. Its time is later than every action this node knows of, so
    /// that it overrides what the user saw.
    pub fn act(&self, by: &str, note: &str, kind: ActionKind, now: Timestamp) -> Action {
        let mut at = self.incidents.stamp(now);
        if let ActionKind::Incident(incident, _) = &kind {
            at = self.incidents.after_site_decisions(*incident, at, now);
        }
        Action::new(at, by, note, kind)
    }

    /// Appends a record that the notifier writes on its own, in no user's name.
    fn append(&self, kind: ActionKind, note: &str, now: Timestamp, effects: &mut Vec<Effect>) {
        let note = escalate::impersonal_note(&kind, note, &self.settings);
        effects.push(Effect::Append(self.act("", &note, kind, now)));
    }

    fn apply_action(&mut self, recorded: Recorded, now: Timestamp) {
        // A renewal says nothing about the present state of a receiver.
        if recorded.action.renewed.is_some() {
            self.note_for_escalation(&recorded, now);
            return self.incidents.act(recorded);
        }
        let by_me = recorded.author() == self.me;
        let is_new = now <= recorded.action.at.plus_millis(STALE);
        if let ActionKind::FollowUp(notice_record, follow_up) = &recorded.action.kind {
            self.follow_ups.add(notice_record, follow_up, recorded.action.at);
        }
        match &recorded.action.kind {
            ActionKind::Sent(notice_record) | ActionKind::FollowUp(notice_record, _) => {
                self.obstacles.note_success(notice_record.topic, &notice_record.via);
                if let Some(delivery) = self.deliveries.get_mut(&notice_record.topic) {
                    delivery.mark_sent(notice_record, by_me);
                }
            }
            ActionKind::Failed(failure) => {
                self.follow_ups.note_failure(failure, recorded.action.at);
                self.pacer.pause(&failure.via, recorded.action.at.min(now), i64::from(failure.pause_ms));
                if is_new {
                    self.obstacles.note_failure(failure, recorded.author(), now);
                }
                self.record_claim(failure.topic, &recorded, now);
            }
            ActionKind::Attempt(notice_record) => {
                if is_new && !by_me {
                    self.pacer.note_peer(&notice_record.via, now);
                }
                self.record_claim(notice_record.topic, &recorded, now);
            }
            _ => {}
        }
        self.note_for_escalation(&recorded, now);
        if let ActionKind::Sent(sent) = &recorded.action.kind {
            self.await_receipt(sent, &recorded.action.note, recorded.author(), recorded.action.at.min(now), now);
        }
        self.incidents.act(recorded);
    }

    /// Records another node's attempt. This node already knows its own.
    fn record_claim(&mut self, topic: TopicId, recorded: &Recorded, now: Timestamp) {
        if recorded.author() != self.me {
            let time_limit = match &recorded.action.kind {
                ActionKind::Attempt(notice_record) => self.time_limit(&notice_record.via),
                _ => ATTEMPT,
            };
            self.deliveries.entry(topic).or_default().record_claim(recorded, time_limit, now);
        }
    }

    /// Returns the timeout of one attempt to notify a receiver, in milliseconds.
    fn time_limit(&self, via: &str) -> i64 {
        let by_mail = self.settings.present_or_former(via).is_some_and(Receiver::is_mail);
        if by_mail { ATTEMPT_BY_MAIL } else { ATTEMPT }
    }

    fn schedule_evaluation(&mut self, now: Timestamp) {
        let soon = self.last_evaluation.plus_millis(EVALUATION_INTERVAL_MIN).max(now);
        self.wake_at = Some(self.wake_at.map_or(soon, |at| at.min(soon)));
    }

    /// Evaluates all topics.
    fn evaluate(&mut self, now: Timestamp, effects: &mut Vec<Effect>) {
        self.last_evaluation = now;
        if now >= self.forget_at {
            self.incidents.forget(self.registrar.facts.oldest(now), now);
            self.renew_actions(now, effects);
            self.forget_at = now.plus_millis(FORGET_EVERY);
        }
        self.obstacles.forget(now);
        let surveyed = self.incidents.named(self.unsettled.iter(), now);
        let surveyed: Vec<_> = surveyed.into_iter().map(|it| self.settings.with_readable_title(it)).collect();
        let survey = Survey::new(surveyed, self, now);
        self.follow_ups.forget(now);
        let follow_ups = self.follow_up_tasks(&survey.incidents, now);
        // A claim may arrive before the evidence of its incident, so it is kept even without a topic.
        self.deliveries.retain(|topic, delivery| {
            let is_wanted = survey.topics.contains_key(topic) || follow_ups.contains_key(topic);
            is_wanted || delivery.flight.is_some() || delivery.is_claimed(now)
        });

        let mut wake_at = (self.incidents.cases().len() > 0).then(|| now.plus_millis(EVALUATION_INTERVAL_MAX));
        wake_at = earliest(wake_at, self.next_change_of_mutes(&survey.incidents, now));
        wake_at = earliest(wake_at, self.obstacles.next_change(now));
        wake_at = earliest(wake_at, self.escalate(&survey, now, effects));
        let mut decided = Vec::new();
        for topic in pacing::most_severe_first(&survey) {
            // Taken out while `decide` borrows `self`.
            let mut delivery = self.deliveries.remove(&topic.id).unwrap_or_default();
            let known = decided.len();
            let check_again_at = self.decide(topic, &survey, &mut delivery, now, &mut decided);
            self.pacer.count(&decided[known..], now);
            self.deliveries.insert(topic.id, delivery);
            wake_at = earliest(wake_at, check_again_at);
        }
        wake_at = earliest(wake_at, self.follow_up(&follow_ups, now, &mut decided));
        effects.extend(self.pacer.bundle(decided, now));
        self.wake_at = wake_at;
        self.prepare_next_survey(&survey, now);
    }

    /// Remembers which incidents the next evaluation must look at, and which evidence need not trigger one.
    fn prepare_next_survey(&mut self, survey: &Survey, now: Timestamp) {
        self.steady = survey.steady();
        self.lost_receivers.clone_from(&survey.lost_receivers);
        self.forget_former_receivers(survey);
        self.unsettled = survey.unsettled(&self.incidents, &self.settings, now);
        self.in_flight.clear();
        // A notification in flight is watched until its record is in the log, even if its incidents have ended.
        for (topic, delivery) in &self.deliveries {
            let Some(flight) = &delivery.flight else { continue };
            self.in_flight.entry(flight.notice_record.notice).or_default().push(*topic);
            self.unsettled.extend(flight.notice_record.notified.iter().map(|notified| notified.incident));
        }
    }

    /// Forgets the removed channels that have heard the ends of all their threads.
    fn forget_former_receivers(&mut self, survey: &Survey) {
        let flights = || self.deliveries.values().filter_map(|delivery| delivery.flight.as_ref());
        self.settings.former_receivers.retain(|id, _| {
            survey.former_receivers_in_use.contains(id) || flights().any(|flight| flight.notice_record.via == *id)
        });
    }

    /// Sends the topic's notification if it is due, and returns when to evaluate the topic again.
    fn decide(
        &mut self,
        topic: &Topic,
        survey: &Survey,
        delivery: &mut DeliveryState,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<Timestamp> {
        // Until the first roster, the logs on disk are not read, and they may say that it was sent.
        self.roster.as_ref()?;
        if delivery.flight.is_some() {
            return self.wait_for_flight(delivery, now, effects);
        }

        // Does the receiver need a notification?
        let pending_since = *delivery.pending_since.get_or_insert(now);
        let Some(notification) = topic.notification(survey, &self.settings, pending_since) else {
            delivery.pending_since = None;
            delivery.due_since = None;
            return None;
        };
        let incidents = &notification.incidents;
        let waits = !incidents.is_empty() && incidents.iter().all(|incident| self.awaits_catching_up(incident));
        if waits || self.is_covered(topic, &notification) {
            delivery.due_since = None;
            return None;
        }

        // Is it due?
        let not_before = self.not_before(topic, &notification);
        if now < not_before {
            delivery.due_since = None;
            return Some(not_before);
        }
        delivery.due_since.get_or_insert(now);

        // Is it this node's turn? A node that cannot notify the receiver has none.
        let via = self.via(topic, now);
        let turn = self.turn(&topic.id, delivery, via, now)?;
        if now < turn.at {
            return Some(turn.at);
        }
        if notification.thread.is_some_and(|thread| self.is_acknowledging(thread)) {
            return Some(now.plus_millis(EVALUATION_INTERVAL_MIN));
        }
        self.send(topic, &notification, delivery, turn.rank, now, effects);
        Some(now.plus_millis(ATTEMPT))
    }

    fn turn(&self, topic: &TopicId, delivery: &DeliveryState, via: &str, now: Timestamp) -> Option<Turn> {
        let none_refused = BTreeMap::new();
        let refused = self.obstacles.refused_nodes(*topic, via).unwrap_or(&none_refused);
        let roster = self.roster.as_ref()?;
        delivery.turn(&TurnQuery {
            me: &self.me,
            roster,
            pacer: &self.pacer,
            topic,
            via,
            is_unavailable: self.settings.unavailable.contains_key(via),
            refused,
            due: delivery.due_since.unwrap_or(now),
            now,
        })
    }

    /// Returns the earliest time at which this node may send a notification.
    fn not_before(&self, topic: &Topic, notification: &PendingNotification<'_>) -> Timestamp {
        let after_wait = notification.not_before.plus_millis(self.cut_off_wait(notification));
        after_wait.max(self.doubted_until(topic.id, notification))
    }

    fn reachable_peers(&self) -> impl Iterator<Item = &NodeId> {
        let members = self.roster.iter().flat_map(|roster| &roster.members);
        members.filter(|(id, member)| member.reachable && **id != self.me).map(|(id, _)| id)
    }

    /// Returns the configured extra delay if this node reaches less than half of the members.
    fn cut_off_wait(&self, notification: &PendingNotification<'_>) -> i64 {
        let Some(worst) = notification.incidents.first() else { return 0 };
        let wait = self.settings.cut_off_wait.get(&worst.case.episode.severity).copied().unwrap_or_default();
        if wait <= 0 {
            return 0;
        }
        if self.is_cut_off() { wait } else { 0 }
    }

    /// Whether this node reaches less than half of the members.
    pub fn is_cut_off(&self) -> bool {
        self.roster.as_ref().is_some_and(|roster| roster.is_cut_off(&self.me))
    }
}

fn earliest(a: Option<Timestamp>, b: Option<Timestamp>) -> Option<Timestamp> {
    a.into_iter().chain(b).min()
}
