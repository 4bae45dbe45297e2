//! Reads the log for [`vigil_watch`], and passes its proposals to the notifying worker.
//!
//! Events ingested by this node are evaluated against the rules, and the findings are written to its own log
//! ([`LogEvaluator`]). The findings of all nodes, including this one, form [`Episodes`]. All state comes from the log:
//! the recent findings are read again at startup.

mod erased;
mod recall;
mod replay;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::Sender;
use tokio::sync::watch;
use vigil_backend::TailBatch;
use vigil_crdt::StoreError;
use vigil_model::{BlockRef, Class, Timestamp};
use vigil_respond::limits::recent_since;
use vigil_respond::registrar::{DetectionProgress, Proposal};
use vigil_watch::forwarded::EVENTS_MAX;
use vigil_watch::{Body, CatchUp, DetectionRecord, Episodes, Load, LogEvaluator, Replica, RuleBook};

use self::erased::Erased;
use self::recall::Recall;
use self::replay::Backlog;
use super::context::AlertContext;
use super::outages::{self, RoundStart};
use super::outbox::{BUSY, GATHER, Outbox};
use super::replica::LocalReplica;
use super::rule_health::{Evaluator, Trouble};
use super::rules::ActiveRules;
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::class_reader::{ClassReader, sealed};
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

/// A round that comes so much later than the last one may find counts that should long have been written.
const PAUSE_NOTICED: Duration = Duration::from_secs(5);
/// The longest that windows wait for those counts.
const COUNTS_READ_WITHIN: Duration = Duration::from_secs(10);

/// A time in which no round has run, as when the machine was suspended.
#[derive(Clone, Copy)]
struct Pause {
    from: Timestamp,
    until: Timestamp,
    are_counts_written: bool,
}

/// What detection tells the notifying worker. The first one for a set of rules has all their current episodes.
pub(super) struct Detected {
    /// The rules that new events are evaluated against.
    pub(super) rules: Arc<RuleBook>,
    /// The episodes that are new or have changed.
    pub(super) proposals: Vec<Proposal>,
    pub(super) progress: DetectionProgress,
    /// Whether incidents of release 0.2 are still to come.
    pub(super) is_upgrading: bool,
    pub(super) load: Load,
}

/// How much of the past a start looks at.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    Usual,
    /// The last release computed its incidents at each start. They are computed once more, to be recorded.
    Upgrade,
}

/// The state of detection.
pub(super) struct Detector {
    context: AlertContext,
    active: ActiveRules,
    evaluator: LogEvaluator,
    /// The events that new rules have missed. Further events wait until those are evaluated.
    backlogs: VecDeque<Backlog>,
    episodes: Episodes,
    erased: Erased,
    recall: Recall,
    outbox: Outbox,
    /// The last local sequence number processed.
    seen: u64,
    /// It feeds `episodes`. After the start it is ahead of `seen`, until the older events are evaluated.
    findings: ClassReader,
    /// Time up to which this node's events have been processed; the current time when none are pending.
    upto: Timestamp,
    /// Windows that have ended during it are judged once this node has read back its own counts for them.
    pause: Option<Pause>,
    watermarks: PeerWatermarks,
    /// Signals changes of the active rules.
    rules: watch::Receiver<ActiveRules>,
    /// When the last report about the present rules was made.
    reported: Option<Timestamp>,
    reports: Sender<Detected>,
    stepped: Timestamp,
    /// When a round last found new blocks.
    active_at: Timestamp,
    round_began: Option<RoundStart>,
}

impl Detector {
    /// Loads the findings from the log, and evaluates the events that the previous process left unprocessed.
    pub(super) fn begin(
        context: AlertContext,
        start: Start,
        reports: Sender<Detected>,
    ) -> Result<Detector, StoreError> {
        let now = clock::now();
        let rules = context.rules.active();
        let active = context.rules.now();
        let mut detector = Detector {
            evaluator: LogEvaluator::new(active.book.clone(), context.log, 0),
            backlogs: VecDeque::new(),
            episodes: new_episodes(&context, &active, now),
            active,
            erased: Erased::default(),
            recall: Recall::default(),
            outbox: Outbox::new(context.admin.core.clone()),
            seen: context.begins_after,
            findings: ClassReader::new(Class::Findings),
            upto: Timestamp::MIN,
            pause: None,
            watermarks: PeerWatermarks::new(),
            rules,
            reported: None,
            reports,
            stepped: now,
            active_at: now,
            round_began: None,
            context,
        };
        for outage in outages::before_start(&*detector.context.store, detector.context.log, now) {
            tracing::debug!(from = %outage.from, until = %outage.until, "absence rules allow for this downtime");
            detector.episodes.note_outage(outage);
            detector.recall.add_outage(outage, &detector.active.book, now);
        }
        detector.read_log(start, now)?;
        if start == Start::Upgrade {
            detector.recall.begin_upgrade(&detector.context, &detector.active.book, detector.findings.position(), now);
        }
        Ok(detector)
    }

    pub(super) fn round(&mut self) -> Next {
        // A round judges no later time than this, so a suspension in the middle of it is noticed first by the next one.
        let now = clock::now();
        let round = RoundStart::at(now);
        if let Some(previous) = self.round_began.replace(round)
            && let Some(outage) = outages::between(&self.context.shared, previous, round)
        {
            self.episodes.note_outage(outage);
        }
        // A notifier that cannot keep up slows detection down.
        if self.reports.is_full() {
            self.context.calls.wake();
            return Next::After(GATHER);
        }
        if self.is_behind() {
            self.active_at = now;
        }
        let rules_before = self.active.book.clone();
        if let Some(detected) = self.step(now) {
            let is_urgent = !detected.proposals.is_empty() || !Arc::ptr_eq(&detected.rules, &rules_before);
            // A notifier that has failed starts detection again, which then proposes all episodes.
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
        let has_old_work = self.recall.has_work() || !self.backlogs.is_empty();
        if self.is_behind() || !self.outbox.is_empty() || has_old_work || self.pause.is_some() {
            return Next::After(BUSY);
        }
        if now.minus(ACTIVE_FOR) < self.active_at {
            return Next::After(ACTIVE_PAUSE);
        }
        if self.active.rules.is_empty() {
            return Next::Poll(PAUSE_WITHOUT_RULES);
        }
        Next::OnChangeOrAfter(clock::until(self.episodes.next_evaluation()).clamp(ACTIVE_PAUSE, ACTIVE_FOR))
    }

    /// Does a bounded amount of work. Returns a report if one is due.
    fn step(&mut self, now: Timestamp) -> Option<Detected> {
        self.outbox.advance();
        self.follow_rules(now);
        if self.upto > Timestamp::MIN && self.stepped.plus(PAUSE_NOTICED) < now && !self.active.rules.is_empty() {
            self.pause.get_or_insert(Pause { from: self.upto, until: now, are_counts_written: false });
        }
        self.stepped = now;
        // Backpressure: while the log accepts no writes, findings would only pile up here.
        if self.outbox.is_empty() && !self.backlogs.is_empty() {
            self.work_off_backlog(now);
        } else if self.outbox.is_empty() {
            self.follow_log(now);
            self.follow_findings(now);
            let is_read = self.outbox.is_empty() && !self.is_behind();
            self.pause.take_if(|it| it.are_counts_written && (is_read || it.until.plus(COUNTS_READ_WITHIN) < now));
            self.evaluator.flush_if_due(now, &mut self.outbox);
            self.pause.iter_mut().for_each(|pause| pause.are_counts_written = true);
        }
        let mut proposals = self.recall.take_turn(&self.context, &self.episodes, self.findings.position(), now);
        proposals.extend(self.changed_episodes(now));
        self.outbox.advance();

        if proposals.is_empty() && self.reported.is_some_and(|at| (at..at.plus_millis(REPORT_EVERY_MS)).contains(&now))
        {
            return None;
        }
        self.reported = Some(now);
        *self.context.rules.learning.lock() = self.episodes.learning();
        let load = self.episodes.load();
        self.note_health(&load, now);
        Some(Detected {
            rules: self.active.book.clone(),
            proposals,
            progress: self.episodes.progress(self.counted_until()),
            is_upgrading: self.recall.is_upgrading(),
            load,
        })
    }

    fn counted_until(&self) -> Timestamp {
        self.pause.map_or(self.upto, |pause| pause.from)
    }

    fn changed_episodes(&mut self, now: Timestamp) -> Vec<Proposal> {
        let upto = self.counted_until();
        let Detector { context, episodes, erased, watermarks, .. } = self;
        let replica = LocalReplica::new(context);
        let newly_erased = erased.take_new(replica.control.erasures());
        if !newly_erased.is_empty() {
            episodes.erase(&newly_erased);
        }
        episodes.propose(&replica, now, upto, || {
            roster::build(&context.rows, upto, watermarks);
            watermarks.clone()
        })
    }

    fn note_health(&self, load: &Load, now: Timestamp) {
        let failing = self.active.set_aside.iter().chain(self.recall.overflowed()).chain(&load.impaired_rules);
        let mut troubles: Vec<_> = failing.map(|rule| (Trouble::Failing, rule.clone())).collect();
        if self.episodes.has_premature_counts() {
            let rules = "window rules, because a member's counts are over a day ahead of this node's clock";
            troubles.push((Trouble::Unknown, rules.to_owned()));
        }
        if self.evaluator.has_cut_message(now) {
            let rules = format!("rules with a log source, because a message had more than {EVENTS_MAX} events");
            troubles.push((Trouble::Unknown, rules));
        }
        if !self.active.rules.is_empty() && self.upto < now.minus(LAG_MAX) {
            troubles.push((Trouble::Late, "all rules about events".to_owned()));
        }
        self.context.state.rule_health.note(Evaluator::Detection, troubles);
    }

    /// Applies changed rules.
    fn follow_rules(&mut self, now: Timestamp) {
        let active = self.rules.borrow().clone();
        if (active.version() != self.active.version() || self.episodes.needs_reload(now))
            && self.outbox.is_empty()
            && self.backlogs.is_empty()
            && let Err(error) = self.change_rules(active, now)
        {
            tracing::error!(%error, "cannot read findings for the new rules; the previous rules stay in force");
        }
    }

    fn change_rules(&mut self, active: ActiveRules, now: Timestamp) -> Result<(), StoreError> {
        let mut episodes = new_episodes(&self.context, &active, now);
        episodes.inherit_outages(&self.episodes);
        let mut catch_up = CatchUp::between(self.context.log.node, &self.active.book, &active.book, now);
        self.findings = self.read_findings(&mut episodes, &mut catch_up, now)?;
        self.evaluator.finish(now, &mut self.outbox);
        tracing::info!(rules = active.rules.len(), "these rules are in force");
        self.episodes = episodes;
        self.active = active;
        let next = self.evaluator.next();
        catch_up.into_iter().for_each(|catch_up| self.plan_catch_up(&catch_up, next));
        self.evaluator = LogEvaluator::new(self.active.book.clone(), self.context.log, next);
        self.reported = None;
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
                let received = sealed(&*store, BlockRef { log, seq: batch.seq }).unwrap_or(now);
                let body = Body { log: own, seq: batch.seq, class: batch.class, records: &batch.records };
                self.evaluator.take(&body, &self.context.members.name(&own.node), received, &mut self.outbox);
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
        let Detector { context, episodes, recall, findings, seen, .. } = self;
        let replica = LocalReplica::new(context);
        let followed = findings.follow(&*context.store, *seen, now, &mut |_, id, record| {
            let Some(record) = replica.read(id, record) else { return };
            episodes.add(&record, &replica);
            // A new member reads old counts, about which the others have long decided.
            if let DetectionRecord::Partial(partial) = &record
                && episodes.is_overdue(partial)
                && replica.arrived(&id) >= Some(recent_since(now))
            {
                recall.add_overdue(partial);
            }
        });
        if let Err(error) = followed {
            tracing::error!(%error, "detection cannot read findings; retrying");
        }
    }
}

fn new_episodes(context: &AlertContext, active: &ActiveRules, now: Timestamp) -> Episodes {
    let episodes = Episodes::new(context.log.node, active.book.clone(), now, context.window_bytes);
    for (rule, why) in episodes.refused() {
        tracing::warn!(rule, %why, "a correlation is not evaluated");
    }
    episodes
}
