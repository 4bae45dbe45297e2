//! Evaluates rules, and turns findings into cases.
//!
//! Events ingested by this node are evaluated against the rules, and the findings are written to its own log
//! ([`LogEvaluator`]). The findings of all nodes, including this one, form episodes ([`EpisodeBuilder`]), which go to
//! the notifying worker. All state comes from the log: findings are read again at startup.

mod cases;
mod episodes;
mod evaluation;
mod history;
mod outages;
mod own_progress;
mod replay;
mod stragglers;

use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::Sender;
use tokio::sync::watch;
use vigil_backend::TailBatch;
use vigil_crdt::StoreError;
use vigil_detect::RuleSet;
use vigil_model::{BlockRef, Class, Hash, Timestamp};
use vigil_respond::Case;

use self::episodes::{EpisodeBuilder, FindingsRecord, read};
use self::evaluation::LogEvaluator;
use self::history::{History, Recalled};
use self::outages::RoundStart;
use super::context::AlertContext;
use super::findings::received;
use super::forwarded::EVENTS_MAX;
use super::outbox::{BUSY, GATHER, Outbox};
use super::overflow::Overflow;
use super::rule_health::{Evaluator, Trouble};
use super::rules::ActiveRules;
use crate::alerts::roster::PeerWatermarks;
use crate::base::class_reader::ClassReader;
use crate::base::clock;
use crate::base::worker::Next;

/// Maximum body bytes processed in one step.
const STEP_BYTES: usize = 8 * 1024 * 1024;
/// How often memory use is reported while there is nothing else to report.
const REPORT_EVERY_MS: i64 = 1_000;
/// After new blocks, rounds follow at short pauses for a while, so that their counts are written soon.
const ACTIVE_FOR: Duration = Duration::from_secs(1);
const ACTIVE_PAUSE: Duration = Duration::from_millis(100);
/// Rules are late once events wait for this long.
const LAG_MAX: Duration = Duration::from_secs(60);
/// It must be short enough not to look like a suspension of the machine.
const PAUSE_WITHOUT_RULES: Duration = Duration::from_secs(5);

/// What detection tells the notifying worker. The first one has all cases that the log held at the start, except
/// the old ones that are still being recalled.
pub(super) struct Detected {
    /// The rules that new events are evaluated against.
    pub(super) rules: ActiveRules,
    /// The cases that are new or have changed.
    pub(super) cases: Vec<Case>,
    /// Cases of the past that count only if a notification or a decision shows that they were incidents.
    pub(super) doubtful: Vec<Case>,
    /// Whether cases of the past are still to come.
    pub(super) is_recalling: bool,
    /// The time up to which detection has processed the log.
    pub(super) until: Timestamp,
    pub(super) overflow: Overflow,
}

/// The state of detection.
pub(super) struct Detector {
    context: AlertContext,
    evaluator: LogEvaluator,
    episode_builder: EpisodeBuilder,
    history: History,
    outbox: Outbox,
    /// The last local sequence number processed.
    seen: u64,
    /// It feeds `episode_builder`. After the start it is ahead of `seen`, until the older events are evaluated.
    findings: ClassReader,
    /// Time up to which this node's events have been processed; the current time when none are pending.
    upto: Timestamp,
    watermarks: PeerWatermarks,
    /// Signals changes of the active rules.
    rules: watch::Receiver<ActiveRules>,
    /// When the last report was made, and the rule set that it named.
    reported: Option<(Timestamp, Hash)>,
    reports: Sender<Detected>,
    /// When a round last found new blocks.
    active_at: Timestamp,
    round_began: Option<RoundStart>,
}

impl Detector {
    /// Loads the findings from the log, and evaluates the events that the previous process left unprocessed.
    pub(super) fn begin(context: AlertContext, reports: Sender<Detected>) -> Result<Detector, StoreError> {
        let now = clock::now();
        let rules = context.rules.active();
        let active = context.rules.now();
        let mut detector = Detector {
            evaluator: LogEvaluator::new(active.clone(), RuleSet::new(active.rules.clone()), context.log, 0),
            episode_builder: EpisodeBuilder::new(context.log.node, active, now, context.window_bytes),
            history: History::default(),
            outbox: Outbox::new(context.admin.core.clone()),
            seen: context.begins_after,
            findings: ClassReader::new(Class::Findings),
            upto: Timestamp::MIN,
            watermarks: PeerWatermarks::new(),
            rules,
            reported: None,
            reports,
            active_at: now,
            round_began: None,
            context,
        };
        for outage in outages::before_start(&detector.context, now) {
            tracing::debug!(from = %outage.from, until = %outage.until, "absence rules allow for this downtime");
            detector.episode_builder.note_outage(outage);
        }
        detector.read_log(now)?;
        detector.begin_pass(|_| true, now);
        Ok(detector)
    }

    pub(super) fn round(&mut self) -> Next {
        // A round judges no later time than this, so a suspension in the middle of it is noticed first by the next one.
        let now = clock::now();
        let round = RoundStart::at(now);
        if let Some(previous) = self.round_began.replace(round)
            && let Some(outage) = outages::between(&self.context, previous, round)
        {
            self.episode_builder.note_outage(outage);
        }
        // A notifier that cannot keep up slows detection down.
        if self.reports.is_full() {
            self.context.calls.wake();
            return Next::After(GATHER);
        }
        if self.is_behind() {
            self.active_at = now;
        }
        let rules_before = self.evaluator.active().set;
        if let Some(detected) = self.step(now) {
            let is_urgent = !detected.cases.is_empty() || detected.rules.set != rules_before;
            // A notifier that has failed starts detection again, which then reports all cases.
            let _ = self.reports.send(detected);
            if is_urgent {
                self.context.calls.wake();
            }
        }
        self.next(clock::now())
    }

    /// Writes the last counts.
    pub(super) fn finish(mut self) {
        self.evaluator.finish(clock::now(), &mut self.outbox);
        self.outbox.flush();
    }

    fn is_behind(&self) -> bool {
        self.seen < self.context.shared.durable.load(Ordering::Acquire)
    }

    fn next(&self, now: Timestamp) -> Next {
        if self.is_behind() || !self.outbox.is_empty() || self.history.has_work() {
            return Next::After(BUSY);
        }
        if now.minus(ACTIVE_FOR) < self.active_at {
            return Next::After(ACTIVE_PAUSE);
        }
        if self.evaluator.active().rules.is_empty() {
            return Next::Poll(PAUSE_WITHOUT_RULES);
        }
        Next::OnChangeOrAfter(clock::until(self.episode_builder.next_evaluation()).clamp(ACTIVE_PAUSE, ACTIVE_FOR))
    }

    /// Does a bounded amount of work. Returns a report if one is due.
    fn step(&mut self, now: Timestamp) -> Option<Detected> {
        self.outbox.advance();
        self.follow_rules(now);
        // Backpressure: while the log accepts no writes, findings would only pile up here.
        if self.outbox.is_empty() {
            self.follow_log(now);
            self.follow_findings(now);
            self.evaluator.flush_if_due(now, &mut self.outbox);
        }
        let Recalled { mut cases, doubtful } = self.recall(now);
        cases.extend(self.changed_cases(now));
        self.outbox.advance();

        let rules = self.evaluator.active();
        let is_fresh =
            |(at, set): (Timestamp, Hash)| set == rules.set && (at..at.plus_millis(REPORT_EVERY_MS)).contains(&now);
        if cases.is_empty() && doubtful.is_empty() && self.reported.is_some_and(is_fresh) {
            return None;
        }
        self.reported = Some((now, rules.set));
        *self.context.rules.learning.lock() = self.episode_builder.learning();
        self.note_health(now);
        Some(Detected {
            rules: rules.clone(),
            cases,
            doubtful,
            is_recalling: self.history.is_incomplete(),
            until: self.upto,
            overflow: self.episode_builder.overflowing(),
        })
    }

    fn note_health(&self, now: Timestamp) {
        let active = self.evaluator.active();
        let stragglers = &self.episode_builder.stragglers;
        let failing = active.set_aside.iter().chain(stragglers.overflowed());
        let mut troubles: Vec<_> = failing.map(|rule| (Trouble::Failing, rule.clone())).collect();
        if stragglers.premature.is_some() {
            let rules = "window rules, because a member's counts are over a day ahead of this node's clock";
            troubles.push((Trouble::Unknown, rules.to_owned()));
        }
        if self.evaluator.has_cut_message(now) {
            let rules = format!("rules with a log source, because a message had more than {EVENTS_MAX} events");
            troubles.push((Trouble::Unknown, rules));
        }
        if !active.rules.is_empty() && self.upto < now.minus(LAG_MAX) {
            troubles.push((Trouble::Late, "all rules about events".to_owned()));
        }
        self.context.state.rule_health.note(Evaluator::Detection, troubles);
    }

    /// Applies changed rules.
    fn follow_rules(&mut self, now: Timestamp) {
        let active = self.rules.borrow().clone();
        if (active.set != self.evaluator.active().set || self.episode_builder.stragglers.need_reload(now))
            && self.outbox.is_empty()
            && let Err(error) = self.change_rules(active, now)
        {
            tracing::error!(%error, "cannot read findings for the new rules; the previous rules stay in force");
        }
    }

    fn change_rules(&mut self, active: ActiveRules, now: Timestamp) -> Result<(), StoreError> {
        let mut episode_builder =
            EpisodeBuilder::new(self.context.log.node, active.clone(), now, self.context.window_bytes);
        episode_builder.inherit_outages(&self.episode_builder);
        self.findings = self.read_findings(&mut episode_builder, now)?;
        episode_builder.inherit_backlogs(&mut self.episode_builder);
        // A new member can receive the counts of a rule before the rule.
        for rule in active.rules.iter().filter(|rule| self.episode_builder.rule(&rule.id).is_none()) {
            self.history.request(&rule.id);
        }
        self.evaluator.finish(now, &mut self.outbox);
        let log = self.context.log;
        let next = self.evaluator.next();
        tracing::info!(rules = active.rules.len(), "these rules are in force");
        self.evaluator = LogEvaluator::new(active.clone(), RuleSet::new(active.rules.clone()), log, next);
        self.episode_builder = episode_builder;
        Ok(())
    }

    /// Evaluates this node's newly durable events.
    fn follow_log(&mut self, now: Timestamp) {
        let durable = self.context.shared.durable.load(Ordering::Acquire);
        if self.seen >= durable {
            self.upto = self.upto.max(now);
            return;
        }
        let batches = match self.context.reader.arrivals_after(self.seen, STEP_BYTES) {
            Ok(batches) => batches,
            Err(error) => return tracing::error!(%error, "detection cannot read the log; retrying"),
        };
        let held: Vec<&TailBatch> = batches.iter().take_while(|batch| batch.local_seq <= durable).collect();
        let store = self.context.store.clone();
        let own = self.context.log;
        let number = store.log_number(&own);
        for batch in &held {
            if batch.log == own
                && let Some(log) = number
            {
                // Bodies that have left the disk meanwhile are not among the arrivals.
                if let Err(error) = self.evaluate_blocks(own, self.evaluator.first_unseen()..batch.seq, now) {
                    // The blocks before this one must not be counted again.
                    self.seen = batch.local_seq - 1;
                    return tracing::error!(%error, "detection cannot read the log; retrying");
                }
                let received = received(&*store, BlockRef { log, seq: batch.seq }, now);
                self.evaluator.take(batch, &self.context.members.name(&own.node), received, &mut self.outbox);
                self.upto = self.upto.max(received.min(now));
            }
        }
        // No batch means that there is no body up to `durable`.
        self.seen = held.last().map_or(durable, |batch| batch.local_seq);
        if self.seen >= durable {
            self.upto = self.upto.max(now);
        }
    }

    /// Adds the findings of all nodes, as far as [`Detector::follow_log`] has come.
    fn follow_findings(&mut self, now: Timestamp) {
        let Detector { context, episode_builder, history, findings, seen, .. } = self;
        let control = context.members.snapshot();
        let me = context.log.node;
        let followed =
            findings.follow(&*context.store, *seen, now, &mut |_, id, record| match read(id, record, &me, &control) {
                Some(FindingsRecord::Finding(finding)) => episode_builder.add_finding(&finding, &control),
                Some(FindingsRecord::Partial(partial)) => {
                    episode_builder.add_partial(&partial, &control);
                    episode_builder.note_arrival(&partial);
                    if episode_builder.needs_history(&partial) {
                        history.request(&partial.rule);
                    }
                }
                Some(FindingsRecord::Cursor(_)) | None => {}
            });
        if let Err(error) = followed {
            tracing::error!(%error, "detection cannot read findings; retrying");
        }
    }
}
