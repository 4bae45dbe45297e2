//! Holds the incidents, sends their notifications and answers requests about them.
//!
//! `vigil_respond` decides what happens to an incident and which node notifies. Cases come from the detection worker.
//! Everything else (acknowledgements, silences, what other nodes have sent, problems of members) this worker reads from
//! the log itself and writes through its own outbox, so that slow rules delay only new cases.

mod alert_cases;
mod callbacks;
pub(crate) mod delivery;
mod drills;
mod escalation;
pub(crate) mod explanations;
mod first_sync;
mod for_workflows;
pub(super) mod full_peers;
mod handovers;
mod history;
mod incident_service;
mod known_absences;
mod long_silences;
mod member_problems;
mod messenger;
mod mutes;
mod paging_service;
mod queue;
mod receipts;
mod records;
mod relabelling;
mod reports;
mod responses;
mod restricted;
mod risks;
mod test_notification;
mod withheld;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_backend::Change;
use vigil_crdt::StoreError;
use vigil_crdt::control::Erasures;
use vigil_detect::Rule;
use vigil_model::{Class, LogId, Timestamp};
use vigil_respond::limits::{INCIDENT_DAYS_MAX, INCIDENTS_MAX};
use vigil_respond::{Action, ActionKind, Case, Effect, Handovers, Input, Notice, Notifier};

use self::first_sync::FirstSync;
pub(crate) use self::incident_service::IncidentService;
use self::known_absences::KnownAbsences;
use self::long_silences::LongSilences;
use self::member_problems::MemberProblems;
pub(crate) use self::queue::{Call, CallQueue};
use self::records::IncidentRecord;
pub(crate) use self::restricted::action_for_site;
use self::withheld::WithheldLog;
pub(super) use self::workers::start;
use super::context::AlertContext;
use super::detection::Detected;
use super::outbox::{BUSY, GATHER, Outbox};
use super::overflow::Overflow;
use super::rules::ActiveRules;
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::authority::Authority;
use crate::base::class_reader::{ClassReader, DAY_MS};
use crate::base::clock::{self, Instant};
use crate::node::briefing::Held;

/// How often the roster is refreshed.
const ROSTER_EVERY: Duration = Duration::from_secs(1);
/// The same while no turn depends on it, because no other member takes turns and nothing holds this node back.
const ROSTER_EVERY_ALONE: Duration = Duration::from_secs(2);
/// How often changes are sent to incident subscribers.
const BROADCAST_EVERY_MS: i64 = 250;

/// The state of the worker.
pub(crate) struct Responder {
    context: AlertContext,
    notifier: Notifier,
    handovers: Handovers,
    effects: Vec<Effect>,
    outbox: Outbox,
    findings: ClassReader,
    authority: Authority,
    /// The briefing whose actions the notifier has.
    briefed: Arc<Held>,
    /// The rules that detection last reported, and the position of each among them by its id.
    rules: ActiveRules,
    rule_indexes: BTreeMap<String, usize>,
    /// The memory use that detection last reported.
    overflow: Overflow,
    /// Whether detection has yet to report some incidents of the past.
    is_recalling: bool,
    /// The erasures whose values no label holds any more.
    erasures: Erasures,
    watermarks: PeerWatermarks,
    /// The same for the findings of the restricted members that this node briefs.
    site_watermarks: PeerWatermarks,
    roster_due: Instant,
    member_problems: MemberProblems,
    known_absences: KnownAbsences,
    first_sync: FirstSync,
    cut_off_since: Option<Timestamp>,
    long_silences: LongSilences,
    withheld: WithheldLog,
    /// Logs of clones of this node that it has already reported.
    reported_clones: BTreeSet<LogId>,
    /// Version of the alert settings in effect.
    settings: u64,
    /// State last sent to subscribers, by id; `None` while there are no subscribers.
    broadcast_state: Option<BTreeMap<String, Change>>,
    broadcast_at: Timestamp,
}

impl Responder {
    /// Loads the actions, silences and reports from the log.
    fn begin(context: AlertContext) -> Result<Responder, StoreError> {
        let now = clock::now();
        let durable = context.shared.durable.load(Ordering::Acquire);
        let (version, settings) = context.state.alerting.settings();
        // The first decisions must not be made without the assets.
        context.state.assets.refresh();
        let store = context.store.clone();
        let mut responder = Responder {
            notifier: Notifier::new(context.log.node, settings).in_cluster(context.members.snapshot().cluster()),
            handovers: Handovers::default(),
            effects: Vec::new(),
            outbox: Outbox::new(context.admin.core.clone()),
            findings: ClassReader::new(Class::Findings),
            authority: Authority::new(context.members.clone()),
            briefed: Arc::default(),
            rules: ActiveRules::default(),
            rule_indexes: BTreeMap::new(),
            overflow: Overflow::default(),
            is_recalling: false,
            erasures: Erasures::default(),
            watermarks: PeerWatermarks::new(),
            site_watermarks: PeerWatermarks::new(),
            roster_due: Instant::now(),
            member_problems: MemberProblems::default(),
            known_absences: KnownAbsences::after_start(now),
            cut_off_since: None,
            first_sync: FirstSync::new(std::time::Instant::now()),
            long_silences: LongSilences::new(&context.data_dir),
            withheld: WithheldLog::default(),
            reported_clones: BTreeSet::new(),
            settings: version,
            broadcast_state: None,
            broadcast_at: Timestamp::MIN,
            context,
        };
        for action in responder.long_silences.load(&*store, durable, now)? {
            if responder.authority.trusts(&action.record) {
                responder.feed_notifier(Input::Action(action));
            }
        }
        let from = now.plus_millis(-INCIDENT_DAYS_MAX * DAY_MS);
        let findings = ClassReader::replay(Class::Findings, &*store, 1..=durable, from, &mut |_, id, record| {
            if let Some(record) = records::read_permitted(id, record, &mut responder.authority) {
                responder.apply(record);
            }
        })?;
        responder.findings = findings;
        Ok(responder)
    }

    /// Returns the time until the next step, unless something arrives before.
    fn pause(&self) -> Duration {
        if !self.outbox.is_empty() {
            return BUSY;
        }
        let until_roster = self.roster_due.saturating_duration_since(Instant::now());
        let broadcast = self.broadcast_state.as_ref().map(|_| self.broadcast_at.plus_millis(BROADCAST_EVERY_MS));
        let deadlines = [self.notifier.wake_at(), broadcast].into_iter().flatten();
        deadlines.map(clock::until).fold(until_roster, Duration::min).max(GATHER)
    }

    fn take_call(&mut self, call: Call) {
        match call {
            Call::Run(run) => {
                // A request must see what was written or configured before it.
                self.catch_up();
                run(self);
            }
            Call::Outcome(id, outcome) => {
                self.notifier.apply_outcome(id, outcome, clock::now(), &mut self.effects);
                self.perform_effects();
            }
        }
    }

    fn step(&mut self) {
        self.outbox.advance();
        self.catch_up();
        let now = clock::now();
        self.follow_first_sync(now);
        if Instant::now() >= self.roster_due {
            let roster = self.current_roster(now);
            let period = if roster.in_step && roster.members.len() == 1 { ROSTER_EVERY_ALONE } else { ROSTER_EVERY };
            // Together with the workers that poll.
            self.roster_due = Instant::now() + clock::until_next_multiple(period);
            self.update_standby(now);
            self.send_handover_notices(&roster, now);
            self.ask_for_receipts(now);
            self.inform_notifier(Input::Roster(roster));
            self.follow_uplink(now);
            self.note_overflow(now);
            self.report_member_problems(now);
            self.report_clone(now);
            self.long_silences.write_if_due(self.notifier.memory().silences(), &self.findings, now);
        }
        if self.notifier.wake_at().is_some_and(|at| at <= clock::now()) {
            self.feed_notifier(Input::Wake);
        }
        self.withheld.log_changes(&self.notifier);
        self.broadcast_changes(now);
        self.outbox.advance();
    }

    fn current_roster(&mut self, now: Timestamp) -> vigil_turns::Roster {
        let mut roster = roster::build(&self.context.rows, now, &mut self.watermarks);
        roster.in_step &= !self.context.state.alerting.is_behind() && !self.context.state.assets.is_behind();
        roster
    }

    fn follow_uplink(&mut self, now: Timestamp) {
        if self.notifier.is_cut_off() {
            self.cut_off_since.get_or_insert(now);
        } else if let Some(since) = self.cut_off_since.take() {
            self.context.state.courier.forget_failures_since(since);
        }
    }

    /// Applies all that may forbid or change a notification. It comes before every input that may cause one.
    fn catch_up(&mut self) {
        self.context.state.alerting.refresh();
        if self.context.state.alerting.version() != self.settings {
            let (version, settings) = self.context.state.alerting.settings();
            self.settings = version;
            self.notifier.set_settings(settings, clock::now());
        }
        let inventory = self.context.state.assets.inventory();
        if !Arc::ptr_eq(&inventory, self.notifier.inventory()) {
            self.notifier.set_inventory(inventory, clock::now());
            self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
        }
        self.follow_erasures();
        self.follow_evidence();
        self.follow_log();
        self.follow_briefing();
        self.follow_alerts();
    }

    fn follow_log(&mut self) {
        let durable = self.context.shared.durable.load(Ordering::Acquire);
        let store = &*self.context.store;
        let now = clock::now();
        let mut retried = self.long_silences.retry(store, now);
        retried.retain(|action| self.authority.trusts(&action.record));
        let mut found: Vec<_> = retried.into_iter().map(IncidentRecord::Action).collect();
        let followed = self.findings.follow(store, durable, now, &mut |_, id, record| {
            found.extend(records::read_permitted(id, record, &mut self.authority));
        });
        if let Err(error) = followed {
            tracing::error!(%error, "cannot read acknowledgements and silences from the log; retrying");
        }
        found.into_iter().for_each(|record| self.apply(record));
    }

    fn apply(&mut self, record: IncidentRecord) {
        let members = &self.context.members;
        let input = match record {
            IncidentRecord::Action(action) => Input::Action(action),
            IncidentRecord::SiteDecision(decision) => {
                self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
                return self.notifier.apply_for_site(decision, clock::now());
            }
            IncidentRecord::Alert(report) => return self.context.state.book.lock().add(&report, clock::now()),
            IncidentRecord::Handover(record) => return self.handovers.apply(record, clock::now()),
            IncidentRecord::Fork { log, at, id } => {
                Input::Report(Case::of_fork(&log, &members.name(&log.node), at, id))
            }
            IncidentRecord::MemberProblem { node, problem, since, at, id } => {
                Input::Report(Case::of_trouble(problem, &node, &members.name(&node), at, id).lasting_since(since))
            }
        };
        self.inform_notifier(input);
    }

    fn take_report(&mut self, detected: Detected) {
        // Detection may have read further than this worker. Another node's record that it has notified of these cases
        // must be known before they are.
        self.catch_up();
        self.overflow = detected.overflow;
        self.is_recalling = detected.is_recalling;
        if detected.rules.set != self.rules.set {
            self.change_rules(detected.rules);
        }
        for case in detected.doubtful {
            if self.notifier.memory().has_incident_of(&case) {
                self.take_case(case);
            }
        }
        for case in detected.cases {
            if self.notifier.memory().has_incident_of(&case) {
                self.take_case(case);
            } else if let Some(case) = self.known_absences.admit(case) {
                self.take_case(case);
            }
        }
        self.notifier.set_detected_until(detected.until);
    }

    fn take_case(&mut self, case: Case) {
        let case = self.with_current_labels(case);
        self.inform_notifier(Input::Case(case));
    }

    /// Takes over the rules, and ends the incidents of those that are no longer enabled.
    fn change_rules(&mut self, rules: ActiveRules) {
        self.rule_indexes = rules.rules.iter().enumerate().map(|(index, rule)| (rule.id.clone(), index)).collect();
        self.rules = rules;
        let stays = |case: &Case| case.is_reported() || case.alert.is_some() || self.rule(&case.episode.rule).is_some();
        let known = self.notifier.memory().cases().filter(|case| !case.episode.withdrawn);
        let removed: Vec<Case> = known.filter(|case| !stays(case)).map(|case| (**case).clone()).collect();
        for mut case in removed {
            case.episode.withdrawn = true;
            self.inform_notifier(Input::Case(case));
        }
    }

    fn rule(&self, id: &str) -> Option<&Rule> {
        self.rule_indexes.get(id).map(|index| &self.rules.rules[*index])
    }

    fn note_overflow(&self, now: Timestamp) {
        let incidents = self.notifier.memory();
        let mut overflow = self.overflow.clone();
        overflow.held.incidents = incidents.cases().len();
        let quiet_before = now.plus_millis(-self.notifier.settings().resolve_after);
        overflow.displaces_incidents =
            incidents.cases().len() >= INCIDENTS_MAX && incidents.cases().all(|case| case.episode.to > quiet_before);
        overflow.flooding_member = incidents.flooding_member().map(|node| self.context.members.name(&node));
        self.context.state.overflow.note(overflow);
    }

    /// Tells the notifier a case, report or action, without letting it send before it has all others.
    fn inform_notifier(&mut self, input: Input) {
        self.note_revisions(&input);
        self.notifier.apply(input, clock::now());
    }

    /// Feeds an input to the notifier and performs its effects.
    fn feed_notifier(&mut self, input: Input) {
        self.note_revisions(&input);
        self.notifier.handle(input, clock::now(), &mut self.effects);
        self.perform_effects();
    }

    fn perform_effects(&mut self) {
        let mut effects = std::mem::take(&mut self.effects);
        // A fenced node cannot record that it sent a notification, and would send it repeatedly.
        let fenced = !self.context.shared.fenced.lock().is_empty();
        for effect in effects.drain(..) {
            match effect {
                Effect::Append(action) => self.append(&action),
                Effect::Send { receiver, notice, .. } if fenced => {
                    tracing::debug!(incidents = ?notice.incidents, receiver, "not notifying: this node is fenced");
                }
                Effect::Send { receiver, first, id, mut notice } => {
                    self.add_runbooks(&mut notice);
                    notice.acknowledge_url = self.acknowledge_url(&notice, &receiver);
                    let courier = self.context.state.courier.clone();
                    let receivers = self.context.state.alerting.receivers();
                    delivery::deliver(receivers, courier, receiver, id, *notice, first, &self.context.calls);
                }
            }
        }
        self.effects = effects;
    }

    /// Links the runbooks of the rules as they are now. An alert has brought its own.
    fn add_runbooks(&self, notice: &mut Notice) {
        if notice.runbook.is_none() {
            notice.runbook = self.rule(&notice.rule).and_then(|rule| rule.runbook.clone());
        }
        notice.members.iter_mut().for_each(|member| self.add_runbooks(member));
    }

    /// For live updates of pages. What they then ask is answered by this worker, and so after the input has been
    /// handled.
    fn note_revisions(&self, input: &Input) {
        let state = &self.context.state;
        if matches!(input, Input::Case(_) | Input::Report(_) | Input::Action(_)) {
            state.incident_revision.fetch_add(1, Ordering::Relaxed);
        }
        if let Input::Action(recorded) = input
            && recorded.action.kind.is_on_silence()
        {
            state.silence_revision.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Appends an action to this node's log, from which it is read back.
    fn append(&mut self, action: &Action) {
        if let ActionKind::Escalated(step) = &action.kind {
            tracing::debug!(policy = step.policy, stage = %step.stage, gap = ?step.gap, incidents = ?step.incidents, "escalating");
            self.context.state.escalation_steps.fetch_add(step.incidents.len() as u64, Ordering::Relaxed);
        }
        self.outbox.push(action.at, |fields| {
            if let Err(error) = action.write(fields) {
                tracing::error!(%error, "an action was dropped");
            }
        });
    }

    /// Sends new and changed incidents and silences to subscribers.
    fn broadcast_changes(&mut self, now: Timestamp) {
        if self.context.changes.receiver_count() == 0 {
            self.broadcast_state = None;
            return;
        }
        if now < self.broadcast_at.plus_millis(BROADCAST_EVERY_MS) {
            return;
        }
        self.broadcast_at = now;
        let incidents = responses::incidents(&self.notifier, now).into_iter();
        let incidents = incidents.map(|incident| (incident.id.clone(), Change::Incident(Box::new(incident))));
        let silences = responses::silences(&self.notifier, now).into_iter();
        let silences = silences.map(|silence| (silence.id.clone(), Change::Silence(Box::new(silence))));
        let all: BTreeMap<String, Change> = incidents.chain(silences).collect();
        if let Some(before) = &self.broadcast_state {
            let changed = all.iter().filter(|(id, change)| before.get(*id) != Some(change));
            // Subscribers may have disconnected.
            changed.for_each(|(_, change)| drop(self.context.changes.send(change.clone())));
        }
        self.broadcast_state = Some(all);
    }
}
