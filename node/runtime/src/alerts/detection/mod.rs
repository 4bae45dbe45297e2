//! The detection thread: follows the local sequence, evaluates rules and sends notifications.
//!
//! Events ingested by this node are evaluated against the rules, and the findings are written to its own log
//! ([`LogEvaluator`]). The findings of all nodes, including this one, form episodes ([`EpisodeBuilder`]).
//! `vigil_respond` decides what happens to them and which node notifies; this module sends the notifications. All state
//! comes from the log: findings are read again at startup.

mod delivery;
mod episodes;
mod evaluation;
mod evidence;
mod incident_service;
mod long_silences;
mod member_problems;
mod outbox;
mod own_progress;
mod peer_view;
mod replay;
mod responses;
mod risks;
mod test_notification;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use tokio::sync::{broadcast, watch};
use vigil_backend::{Change, TailBatch};
use vigil_crdt::LogStore;
use vigil_crdt::control::Erasures;
use vigil_detect::RuleSet;
use vigil_detect::correlate::Revision;
use vigil_model::{BlockRef, Class, EventId, GroupKey, IncidentId, LogId, NodeId, NoticeId, Timestamp};
use vigil_respond::limits::INCIDENTS_MAX;
use vigil_respond::{Action, ActionKind, Case, Decision, Effect, Input, MemberProblem, Notifier, Outcome};

use self::episodes::{EpisodeBuilder, FindingsRecord};
use self::evaluation::LogEvaluator;
pub(crate) use self::incident_service::IncidentService;
pub(crate) use self::long_silences::FILE as SILENCES_FILE;
use self::long_silences::LongSilences;
use self::member_problems::MemberProblems;
use self::outbox::Outbox;
use self::peer_view::PeerWatermarks;
use super::rules::{ActiveRules, Rules};
use super::state::AlertState;
use crate::membership::changes::Admin;
use crate::membership::members::Members;
use crate::os::clock;
use crate::replication::peer_status::PeerRows;
use crate::search::queries::Queries;
use crate::search::source::Source;
use crate::shared::Shared;

/// Maximum body bytes processed in one step.
const STEP_BYTES: usize = 8 * 1024 * 1024;
/// Polling interval when idle.
const IDLE: Duration = Duration::from_millis(100);
/// Polling interval while behind the log or waiting for writes.
const BUSY: Duration = Duration::from_millis(5);
/// How often the peer view is refreshed.
const PEER_VIEW_EVERY_MS: i64 = 1_000;
/// How often changes are sent to incident subscribers.
const BROADCAST_EVERY_MS: i64 = 250;
/// Delay before restarting after a panic, which is likely to recur.
const AFTER_PANIC: Duration = Duration::from_secs(15);

/// A message to the detection thread.
pub(crate) enum Call {
    /// Runs a closure on the thread, to read incidents or act on them.
    Run(Box<dyn FnOnce(&mut Detector) + Send>),
    /// The outcome of a notification.
    Outcome(NoticeId, Outcome),
    /// Write the pending counts and stop.
    Stop,
}

/// Services and channels that the thread uses.
#[derive(Clone)]
pub(crate) struct DetectionContext {
    /// The log that this process writes.
    pub(crate) log: LogId,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) admin: Admin,
    pub(crate) members: Arc<Members>,
    pub(crate) rows: Arc<PeerRows>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) state: Arc<AlertState>,
    pub(crate) queries: Arc<Queries>,
    pub(crate) rules: Arc<Rules>,
    pub(crate) calls: Sender<Call>,
    /// Broadcasts incident and silence changes to subscribers.
    pub(crate) changes: broadcast::Sender<Change>,
    /// The local sequence number at which this process started.
    pub(crate) begins_after: u64,
    pub(crate) data_dir: PathBuf,
    /// `rules.memory`
    pub(crate) window_bytes: usize,
}

/// The state of the thread.
pub(crate) struct Detector {
    context: DetectionContext,
    evaluator: LogEvaluator,
    episode_builder: EpisodeBuilder,
    notifier: Notifier,
    effects: Vec<Effect>,
    outbox: Outbox,
    /// The last local sequence number processed.
    seen: u64,
    /// Incident records up to this local sequence number were loaded at startup.
    read: u64,
    /// Time up to which this node's events have been processed; the current time when none are pending.
    upto: Timestamp,
    watermarks: PeerWatermarks,
    peer_view_at: Timestamp,
    member_problems: MemberProblems,
    long_silences: LongSilences,
    /// Logs of clones of this node that it has already reported.
    reported_clones: BTreeSet<LogId>,
    /// Version of the alert settings in effect.
    settings: u64,
    /// Signals changes of the active rules.
    rules: watch::Receiver<ActiveRules>,
    /// State last sent to subscribers, by id; `None` while there are no subscribers.
    broadcast_state: Option<BTreeMap<String, Change>>,
    broadcast_at: Timestamp,
}

/// Runs detection until it is stopped, restarting it after a failure.
pub(crate) fn work(context: &DetectionContext, calls: &Receiver<Call>) {
    loop {
        let outcome = catch_unwind(AssertUnwindSafe(|| match Detector::begin(context.clone()) {
            Ok(detector) => detector.follow_calls(calls),
            Err(error) => tracing::error!(%error, "cannot read findings; alerting starts once they are readable"),
        }));
        if outcome.is_err() {
            tracing::error!("detection panicked; restarting it from the log");
        }
        if context.shared.stopping.load(Ordering::Acquire) || wait_for_stop(calls) {
            return;
        }
    }
}

/// Waits for the restart delay. Returns whether the node stopped in the meantime.
fn wait_for_stop(calls: &Receiver<Call>) -> bool {
    let until = std::time::Instant::now() + AFTER_PANIC;
    loop {
        match calls.recv_deadline(until) {
            Ok(Call::Stop) | Err(RecvTimeoutError::Disconnected) => return true,
            Ok(_) => {}
            Err(RecvTimeoutError::Timeout) => return false,
        }
    }
}

impl Detector {
    /// Loads incident state from the log, and evaluates the events that the previous process left unprocessed.
    fn begin(context: DetectionContext) -> Result<Detector, vigil_crdt::StoreError> {
        let (now, seen) = (clock::now(), context.begins_after);
        let rules = context.rules.active();
        let (active, log) = (context.rules.now(), context.log);
        let (settings, of_alerts) = context.state.alerting.settings();
        let mut detector = Detector {
            evaluator: LogEvaluator::new(active.clone(), RuleSet::new(active.rules.clone()), log, 0),
            episode_builder: EpisodeBuilder::new(active, now, context.window_bytes),
            notifier: Notifier::new(log.node, of_alerts),
            effects: Vec::new(),
            outbox: Outbox::new(context.admin.core.clone()),
            seen,
            read: seen,
            upto: Timestamp::MIN,
            watermarks: PeerWatermarks::new(),
            peer_view_at: Timestamp::MIN,
            member_problems: MemberProblems::default(),
            long_silences: LongSilences::new(&context.data_dir),
            reported_clones: BTreeSet::new(),
            settings,
            rules,
            broadcast_state: None,
            broadcast_at: Timestamp::MIN,
            context,
        };
        detector.read_log(now)?;
        Ok(detector)
    }

    fn follow_calls(mut self, calls: &Receiver<Call>) {
        loop {
            self.step();
            match calls.recv_timeout(self.time_limit()) {
                Ok(Call::Run(run)) => run(&mut self),
                Ok(Call::Outcome(id, outcome)) => self.feed_notifier(Input::Outcome(id, outcome)),
                Ok(Call::Stop) | Err(RecvTimeoutError::Disconnected) => return self.end(),
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn time_limit(&self) -> Duration {
        let behind = self.seen < self.context.shared.durable.load(Ordering::Acquire);
        if behind || !self.outbox.is_empty() { BUSY } else { IDLE }
    }

    fn step(&mut self) {
        let now = clock::now();
        self.outbox.advance();
        self.follow_settings(now);
        // Backpressure: while the log accepts no writes, findings would only pile up here.
        if self.outbox.is_empty() {
            self.follow_log(now);
            self.evaluator.flush_if_due(now, &mut self.outbox);
        }
        self.update_episodes(now);
        if now >= self.peer_view_at.plus_millis(PEER_VIEW_EVERY_MS) {
            self.peer_view_at = now;
            let peer_view = peer_view::build(&self.context.rows, self.upto, &mut self.watermarks);
            self.feed_notifier(Input::PeerView(peer_view));
            self.note_overflow(now);
            self.report_member_problems(now);
            self.report_clone(now);
            self.long_silences.write_if_due(self.notifier.memory().silences(), self.seen.max(self.read), now);
        }
        if self.notifier.wake_at().is_some_and(|at| at <= now) {
            self.feed_notifier(Input::Wake);
        }
        self.broadcast_changes(now);
        self.outbox.advance();
    }

    fn note_overflow(&self, now: Timestamp) {
        let incidents = self.notifier.memory();
        let mut overflow = self.episode_builder.overflowing(incidents.cases().len());
        let quiet_before = now.plus_millis(-self.notifier.settings().resolve_after);
        overflow.displaces_incidents =
            incidents.cases().len() >= INCIDENTS_MAX && incidents.cases().all(|case| case.episode.to > quiet_before);
        self.context.state.overflow.note(overflow);
    }

    /// Applies changed rules, receivers or routes.
    fn follow_settings(&mut self, now: Timestamp) {
        if self.context.state.alerting.version() != self.settings {
            let (version, settings) = self.context.state.alerting.settings();
            self.settings = version;
            self.notifier.set_settings(settings, now);
        }
        let active = self.rules.borrow().clone();
        if active.set != self.evaluator.active().set
            && self.outbox.is_empty()
            && let Err(error) = self.change_rules(active, now)
        {
            tracing::error!(%error, "cannot read findings for the new rules; the previous rules stay in force");
        }
    }

    fn change_rules(&mut self, active: ActiveRules, now: Timestamp) -> Result<(), vigil_crdt::StoreError> {
        let mut episode_builder = EpisodeBuilder::new(active.clone(), now, self.context.window_bytes);
        self.read_findings(&mut episode_builder, now)?;
        self.evaluator.finish(now, &mut self.outbox);
        let (log, next) = (self.context.log, self.evaluator.next());
        tracing::info!(rules = active.rules.len(), "these rules are in force");
        self.evaluator = LogEvaluator::new(active.clone(), RuleSet::new(active.rules.clone()), log, next);
        self.episode_builder = episode_builder;
        self.withdraw();
        Ok(())
    }

    /// Ends the incidents of rules that are no longer enabled.
    fn withdraw(&mut self) {
        let stays = |case: &Case| case.is_reported() || self.episode_builder.rule(&case.episode.rule).is_some();
        let known = self.notifier.memory().cases().filter(|case| !case.episode.withdrawn);
        let removed: Vec<Case> = known.filter(|case| !stays(case)).map(|case| (**case).clone()).collect();
        for mut case in removed {
            case.episode.withdrawn = true;
            self.feed_notifier(Input::Case(case));
        }
    }

    /// Processes newly durable blocks.
    fn follow_log(&mut self, now: Timestamp) {
        let durable = self.context.shared.durable.load(Ordering::Acquire);
        if self.seen >= durable {
            self.upto = self.upto.max(now);
            return;
        }
        let batches = match self.context.queries.source().batches_after(self.seen, STEP_BYTES) {
            Ok(batches) => batches,
            Err(error) => return tracing::error!(%error, "detection cannot read the log; retrying"),
        };
        let held: Vec<&TailBatch> = batches.iter().take_while(|batch| batch.local_seq <= durable).collect();
        let (store, own) = (self.context.store.clone(), self.context.log);
        let number = store.log_number(&own);
        for batch in &held {
            if let Some(log) = number.filter(|_| batch.log == own) {
                let received = replay::received(&*store, BlockRef { log, seq: batch.seq }, now);
                self.evaluator.take(batch, received, &mut self.outbox);
                self.upto = self.upto.max(received);
            }
            if batch.class == Class::Findings && batch.local_seq > self.read {
                self.apply_findings(batch);
            }
        }
        // No batch means that there is no body up to `durable`.
        self.seen = held.last().map_or(durable, |batch| batch.local_seq);
        if self.seen >= durable {
            self.upto = self.upto.max(now);
        }
    }

    fn apply_findings(&mut self, batch: &TailBatch) {
        let control = self.context.members.snapshot();
        for (offset, record) in (0..).zip(batch.records.iter()) {
            let Some(record) = record else { continue };
            let id = EventId { log: batch.log, seq: batch.seq, class: batch.class, offset };
            match episodes::read(id, &record) {
                Some(FindingsRecord::Finding(finding)) => self.episode_builder.add_finding(&finding, &control),
                Some(FindingsRecord::Partial(partial)) => self.episode_builder.add_partial(&partial),
                Some(FindingsRecord::Action(action)) => self.feed_notifier(Input::Action(action)),
                Some(FindingsRecord::Fork(log, at)) => self.report_fork(&log, at, id),
                Some(FindingsRecord::MemberProblem(node, problem, at)) => {
                    self.report_member_problem(&node, problem, at, id)
                }
                Some(FindingsRecord::Cursor(_)) | None => {}
            }
        }
    }

    fn report_fork(&mut self, log: &LogId, at: Timestamp, record: EventId) {
        let node = self.context.members.name(&log.node);
        self.feed_notifier(Input::Report(Case::of_fork(log, &node, at, record)));
    }

    fn report_member_problem(&mut self, node: &NodeId, problem: MemberProblem, at: Timestamp, record: EventId) {
        let name = self.context.members.name(node);
        self.feed_notifier(Input::Report(Case::of_trouble(problem, node, &name, at, record)));
    }

    /// Reports persistent problems of members, unless another node already has.
    fn report_member_problems(&mut self, now: Timestamp) {
        let context = &self.context;
        let (mut found, members, open) =
            (context.rows.member_problems(), context.members.snapshot(), self.open_member_problems(now));
        let of: Vec<_> = open.iter().map(|(_, problem)| *problem).collect();
        let me = context.log.node;
        let health = &context.shared.health;
        found.extend(health.kinds().into_iter().map(|kind| (me, kind)));
        // A member with a full disk is also behind: one incident is enough.
        found
            .retain(|(node, problem)| *problem != MemberProblem::Behind || !of.contains(&(*node, MemberProblem::Full)));
        context.state.member_problems.lock().clone_from(&of);
        let index = members.active_members().position(|node| *node == context.log.node).unwrap_or_default();
        let cases = self.notifier.memory();
        let is_reported = |node: &NodeId, problem: MemberProblem, since: Timestamp| {
            let group = GroupKey::of([node.to_string().as_str()]);
            let same = |case: &Case| case.episode.rule == problem.rule() && case.episode.group == group;
            cases.cases().any(|case| same(case) && case.episode.to >= since)
        };
        // An incident without new evidence resolves itself, and a lasting problem must always have an open one.
        self.member_problems.renew_older_than(now.plus_millis(-self.notifier.settings().resolve_after / 2), now);
        for (node, problem) in self.member_problems.due_reports(&found, index, now, is_reported) {
            let name = context.members.name(&node);
            self.outbox.push(now, |fields| {
                member_problems::write(&node, &name, problem, fields);
                if let Some(detail) = health.detail(problem) {
                    member_problems::write_detail(&detail, fields);
                }
            });
        }
        self.member_problems.adopt_own(&of, &me);
        let ended = self.member_problems.ended(&of, &found, index, now);
        for (id, _) in open.iter().filter(|(_, problem)| ended.contains(problem)) {
            let kind = ActionKind::Incident(*id, Decision::Resolve);
            let action = self.notifier.act("", "this node no longer observes the problem", kind, now);
            self.append(&action);
        }
    }

    /// Reports a clone of this node immediately: the signed block also proves to the clone that this process is
    /// running, which fences the clone.
    fn report_clone(&mut self, now: Timestamp) {
        let context = &self.context;
        let copy = context.shared.machine.lock().cloned_node;
        if let Some(log) = copy.filter(|log| self.reported_clones.insert(*log)) {
            let name = context.members.name(&log.node);
            self.outbox.push(now, |fields| member_problems::write(&log.node, &name, MemberProblem::Copied, fields));
        }
    }

    /// Returns the open incidents about members.
    fn open_member_problems(&self, now: Timestamp) -> Vec<(IncidentId, (NodeId, MemberProblem))> {
        let members = self.context.members.snapshot();
        let about = |case: &Case| {
            let problem = MemberProblem::of_rule(&case.episode.rule)?;
            let is_meant = |node: &&NodeId| GroupKey::of([node.to_string().as_str()]) == case.episode.group;
            Some((case.episode.id, (*members.members().keys().find(is_meant)?, problem)))
        };
        let is_open =
            |id: &IncidentId| self.notifier.incident(id, now).is_some_and(|(incident, _)| !incident.state.is_over());
        self.notifier.memory().cases().filter_map(|case| about(case)).filter(|(id, _)| is_open(id)).collect()
    }

    /// Passes new and changed episodes to the notifier.
    fn update_episodes(&mut self, now: Timestamp) {
        let (context, control) = (self.context.clone(), self.context.members.snapshot());
        let Detector { episode_builder, watermarks, upto, .. } = self;
        let changed = episode_builder.update_episodes(&control, now, *upto, || {
            peer_view::build(&context.rows, *upto, watermarks);
            watermarks.clone()
        });
        let removed = self.episode_builder.take_newly_erased();
        if changed.is_empty() && removed.is_empty() {
            return;
        }
        let source = self.context.queries.source();
        for Revision { episode, late, at_least } in changed {
            let rule = self.episode_builder.rule(&episode.rule);
            let labels = evidence::labels(&episode, rule, &source, control.erasures());
            let description = rule.map(|rule| rule.description.clone()).unwrap_or_default();
            let arrived = episode.evidence.last().and_then(|event| replay::arrived(&*context.store, event));
            self.feed_notifier(Input::Case(Case {
                late,
                at_least,
                arrived,
                ..Case::new(episode, labels, description)
            }));
        }
        self.forget_labels(&removed, &source, control.erasures());
    }

    /// Recomputes incident labels that may hold values of erased events.
    fn forget_labels(&mut self, removed: &BTreeSet<EventId>, source: &Source, erasures: &Erasures) {
        let cases = self.notifier.memory().cases();
        let touched = cases.filter(|case| case.episode.evidence.iter().any(|id| removed.contains(id)));
        let touched: Vec<Case> = touched.map(|case| (**case).clone()).collect();
        for Case { episode, description, late, at_least, arrived, .. } in touched {
            let labels = evidence::labels(&episode, self.episode_builder.rule(&episode.rule), source, erasures);
            self.feed_notifier(Input::Case(Case {
                late,
                at_least,
                arrived,
                ..Case::new(episode, labels, description)
            }));
        }
    }

    /// Feeds an input to the notifier and performs its effects.
    fn feed_notifier(&mut self, input: Input) {
        let mut effects = std::mem::take(&mut self.effects);
        // A fenced node cannot record that it sent a notification, and would send it repeatedly.
        let fenced = !self.context.shared.fenced.lock().is_empty();
        self.note_revisions(&input);
        self.notifier.handle(input, clock::now(), &mut effects);
        for effect in effects.drain(..) {
            match effect {
                Effect::Append(action) => self.append(&action),
                Effect::Send { .. } if fenced => {}
                Effect::Send { receiver, first, id, notice } => {
                    let receivers = self.context.state.alerting.receivers();
                    delivery::deliver(receivers, receiver, id, *notice, first, &self.context.calls);
                }
            }
        }
        self.effects = effects;
    }

    /// For live updates of pages. What they then ask is answered by this thread, and so after the input has been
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

    /// Writes the pending counts. Shutdown waits only briefly for this.
    fn end(mut self) {
        const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);
        self.evaluator.finish(clock::now(), &mut self.outbox);
        let begun = std::time::Instant::now();
        while !self.outbox.is_empty() && begun.elapsed() < FLUSH_TIMEOUT {
            self.outbox.advance();
            std::thread::sleep(BUSY);
        }
    }
}
