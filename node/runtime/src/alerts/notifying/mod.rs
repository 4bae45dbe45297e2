//! Holds the incidents, sends their notifications and answers requests about them.
//!
//! `vigil_respond` decides what happens to an incident and which node notifies. The episodes of rules come from the
//! detection worker. Everything else (incidents, acknowledgements, silences, what other nodes have sent, problems of
//! members) this worker reads from the log itself and writes through its own outbox, so that slow rules delay only new
//! incidents.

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
mod member_problems;
mod messenger;
mod mutes;
mod old_records;
mod paging_service;
mod queue;
mod receipts;
mod records;
mod registering;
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
use vigil_model::{Class, LogId, Timestamp};
use vigil_respond::alerts::truncated;
use vigil_respond::channel::Receiver;
use vigil_respond::limits::NOTICE_LINE_BYTES_MAX;
use vigil_respond::registrar::Proposal;
use vigil_respond::routing::{FormerChannels, Routing};
use vigil_respond::{Action, ActionKind, Case, Effect, Entry, Handovers, Input, Notice, Notifier, Status};
use vigil_watch::{EventReader, KnownAbsences, Load, Outbox as _, RuleBook};

use self::first_sync::Syncing;
pub(crate) use self::incident_service::IncidentService;
use self::member_problems::MemberProblems;
use self::old_records::OldRecords;
pub(crate) use self::queue::{Call, CallQueue};
use self::records::IncidentRecord;
pub(crate) use self::restricted::action_for_site;
use self::withheld::WithheldLog;
pub(super) use self::workers::start;
use super::context::AlertContext;
use super::outbox::{BUSY, GATHER, Outbox};
use super::overflow::Overflow;
use super::replica::LocalReplica;
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::authority::Authority;
use crate::base::class_reader::ClassReader;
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
    /// The rules and the memory use that detection last reported.
    rules: Arc<RuleBook>,
    load: Load,
    /// Whether detection has yet to propose some incidents of release 0.2.
    is_recalling: bool,
    /// The erasures whose values no label holds any more.
    erasures: Erasures,
    watermarks: PeerWatermarks,
    /// The same for the findings of the restricted members that this node briefs.
    site_watermarks: PeerWatermarks,
    roster_due: Instant,
    member_problems: MemberProblems,
    known_absences: KnownAbsences,
    syncing: Syncing,
    cut_off_since: Option<Timestamp>,
    old_records: OldRecords,
    withheld: WithheldLog,
    /// Logs of clones of this node that it has already reported.
    reported_clones: BTreeSet<LogId>,
    /// Version of the alert settings in effect.
    settings: u64,
    routing: Arc<Routing>,
    former_channels: FormerChannels,
    /// State last sent to subscribers, by id; `None` while there are no subscribers.
    broadcast_state: Option<BTreeMap<String, Change>>,
    broadcast_at: Timestamp,
}

impl Responder {
    /// Loads the incidents, actions, silences and reports from the log.
    fn begin(context: AlertContext, mut old_records: OldRecords) -> Result<Responder, StoreError> {
        let now = clock::now();
        let durable = context.shared.durable.load(Ordering::Acquire);
        let (version, routing) = context.state.alerting.versioned_routing();
        let settings = routing.settings.clone();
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
            rules: Arc::default(),
            load: Load::default(),
            is_recalling: false,
            erasures: Erasures::default(),
            watermarks: PeerWatermarks::new(),
            site_watermarks: PeerWatermarks::new(),
            roster_due: Instant::now(),
            member_problems: MemberProblems::default(),
            known_absences: KnownAbsences::default(),
            cut_off_since: None,
            syncing: Syncing::new(now),
            old_records: OldRecords::unread(&context.data_dir),
            withheld: WithheldLog::default(),
            reported_clones: BTreeSet::new(),
            settings: version,
            routing,
            former_channels: FormerChannels::default(),
            broadcast_state: None,
            broadcast_at: Timestamp::MIN,
            context,
        };
        responder.notifier.set_inventory(responder.context.state.assets.inventory(), now);
        responder.findings = old_records.load(&*store, durable, now, &mut |id, record| {
            if let Some(record) = records::read_permitted(id, record, &mut responder.authority) {
                responder.apply(record);
            }
        })?;
        if old_records.is_upgrading() {
            responder.notifier.begin_import(now);
        }
        responder.old_records = old_records;
        Ok(responder)
    }

    /// Returns the time until the next step, unless something arrives before.
    fn pause(&self) -> Duration {
        if !self.outbox.is_empty() {
            return BUSY;
        }
        let until_roster = self.roster_due.saturating_duration_since(Instant::now());
        let broadcast = self.broadcast_state.as_ref().map(|_| self.broadcast_at.plus_millis(BROADCAST_EVERY_MS));
        let deadlines = [self.notifier.wake_at(), self.notifier.register_at(), broadcast].into_iter().flatten();
        deadlines.map(clock::until).fold(until_roster, Duration::min).max(GATHER)
    }

    fn take_call(&mut self, call: Call) {
        match call {
            Call::Run(run) => {
                // A request must see what was written or configured before it.
                self.catch_up();
                if !self.has_just_woken(clock::now()) {
                    self.register();
                }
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
        if self.has_just_woken(now) {
            return;
        }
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
            self.follow_removed_receivers();
            let kept_for = self.context.retention.rules().classes.get(&Class::Findings).and_then(|rule| rule.age);
            self.notifier.set_retention(kept_for, now);
            self.keep_old_records(now);
        }
        self.register();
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

    fn follow_settings(&mut self) {
        let (version, routing) = self.context.state.alerting.versioned_routing();
        self.settings = version;
        self.notifier.set_settings(routing.settings.clone(), clock::now());
        let earlier = std::mem::replace(&mut self.routing, routing);
        self.former_channels.take_over(self.notifier.settings(), &earlier);
    }

    fn follow_removed_receivers(&mut self) {
        self.former_channels.forget_unneeded(self.notifier.settings());
        self.context.state.lost_receivers.lock().clone_from(self.notifier.lost_receivers());
    }

    /// Applies all that may forbid or change a notification. It comes before every input that may cause one.
    fn catch_up(&mut self) {
        self.context.state.alerting.refresh();
        if self.context.state.alerting.version() != self.settings {
            self.follow_settings();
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
        let mut found = Vec::new();
        self.old_records.retry(store, now, &mut |id, record| {
            found.extend(records::read_permitted(id, record, &mut self.authority));
        });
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
            IncidentRecord::Entry(id, Entry::Labels(excerpt)) if self.discard_if_erased(id, &excerpt) => return,
            IncidentRecord::Entry(id, entry) => Input::Entry(id, entry),
            IncidentRecord::SiteLabels(id, excerpt) => {
                self.discard_if_erased(id, &excerpt);
                return;
            }
            IncidentRecord::Action(action) => Input::Action(action),
            IncidentRecord::SiteDecision(decision) => {
                self.context.state.incident_revision.fetch_add(1, Ordering::Relaxed);
                return self.notifier.apply_for_site(decision, clock::now());
            }
            IncidentRecord::Alert(report) => return self.context.state.book.lock().add(&report, clock::now()),
            IncidentRecord::Handover(record) => return self.handovers.apply(record, clock::now()),
            IncidentRecord::Fork { log, at, id } => {
                return self.propose(Proposal::report(Case::of_fork(&log, &members.name(&log.node), at, id)));
            }
            IncidentRecord::MemberProblem { node, problem, since, at, id } => {
                let case = Case::of_trouble(problem, &node, &members.name(&node), at, id).lasting_since(since);
                return self.propose(Proposal::report(case));
            }
        };
        self.inform_notifier(input);
    }

    fn note_overflow(&self, now: Timestamp) {
        let incidents = self.notifier.memory();
        self.context.state.overflow.note(Overflow {
            load: self.load.clone(),
            incidents: incidents.cases().len(),
            displaces_incidents: incidents.is_full(),
            flooding_member: incidents.flooding_member(now).map(|node| self.context.members.name(&node)),
        });
    }

    /// Tells the notifier a record or the roster, without letting it send before it has all others.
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
                Effect::Record(entry) => self.outbox.push(entry.at(), |fields| entry.write(fields)),
                Effect::Send { receiver, notice, .. } if fenced => {
                    tracing::debug!(incidents = ?notice.incidents, receiver, "not notifying: this node is fenced");
                }
                Effect::Send { receiver, first, id, mut notice } => {
                    self.add_links(&mut notice);
                    let is_end = notice.status == Status::Resolved;
                    let former = is_end.then(|| self.former_channels.receivers(&receiver, &self.routing)).flatten();
                    let receivers = former.map_or_else(|| self.routing.receivers.clone(), Arc::new);
                    self.add_lines(&mut notice, receivers.resolve(&receiver).ok().map(|(channel, _)| channel));
                    notice.acknowledge_url = self.acknowledge_url(&notice, &receiver);
                    let courier = self.context.state.courier.clone();
                    delivery::deliver(receivers, courier, receiver, id, *notice, first, &self.context.calls);
                }
            }
        }
        self.effects = effects;
    }

    /// Links the incident even without `alerts.url`, and the runbook of its rule as it is now. An alert has its own.
    fn add_links(&self, notice: &mut Notice) {
        if notice.runbook.is_none() {
            notice.runbook = self.rules.rule(&notice.rule).and_then(|rule| rule.runbook.clone());
        }
        if let (None, Some(base), Some(incident)) =
            (&notice.url, self.context.state.own_url.get(), notice.incidents.first())
        {
            notice.url = Some(if notice.is_bundle {
                format!("{base}/incidents")
            } else {
                format!("{base}/incidents/{incident}")
            });
        }
        notice.members.iter_mut().for_each(|member| self.add_links(member));
    }

    /// Lines are read for each notification and never stored, so that erasing an event leaves nothing of it.
    fn add_lines(&self, notice: &mut Notice, channel: Option<&Receiver>) {
        if !self.notifier.settings().quote_lines.unwrap_or_else(|| self.context.quotes_lines_by_default()) {
            return;
        }
        let replica = LocalReplica::new(&self.context);
        let reader = EventReader::new(&self.rules, &replica);
        notice.line = self.quoted_line(notice, &reader);
        if channel.is_some_and(Receiver::details_each_incident) {
            notice.members.iter_mut().for_each(|member| member.line = self.quoted_line(member, &reader));
        }
    }

    fn quoted_line(&self, notice: &Notice, reader: &EventReader<'_>) -> Option<String> {
        // The evidence of an absence is what came before it.
        let is_about_events = self.rules.rule(&notice.rule).is_some() && notice.count > 0;
        if !is_about_events || notice.status != Status::Firing || notice.is_bundle {
            return None;
        }
        let events = self.notifier.memory().events_to_quote(notice.incidents.first()?);
        let line = reader.line(&events)?;
        Some(truncated(&line, NOTICE_LINE_BYTES_MAX).to_owned())
    }

    /// For live updates of pages. What they then ask is answered by this worker, and so after the input has been
    /// handled.
    fn note_revisions(&self, input: &Input) {
        let state = &self.context.state;
        if matches!(input, Input::Entry(..) | Input::Action(_)) {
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
        self.outbox.push(action.recorded_at(), |fields| {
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
        let incidents = responses::recent_incidents(&self.notifier, now).into_iter();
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
