//! Evaluates the rules on events ingested by this node. Each event is evaluated once, and only here.

use std::sync::Arc;

use vigil_backend::TailBatch;
use vigil_detect::finding::{Aspects, Cursor};
use vigil_detect::window::{Counts, write_partial};
use vigil_detect::{Finding, Rule, RuleKind, RuleSet, View, with_site};
use vigil_model::{Class, EventId, LogId, Records, Timestamp};

use crate::alerts::forwarded::{EVENTS_MAX, RuleEvaluator};
use crate::alerts::outbox::Outbox;
use crate::alerts::rules::ActiveRules;

/// How often the detection cursor is written, to limit how much the next process must evaluate again.
const CURSOR_EVERY_MS: i64 = 10_000;

/// How often counts are checked for being due.
const COUNT_EVERY_MS: i64 = 250;
/// Number of events sampled to measure which terms are rare; rules are looked up by their rare terms.
const SAMPLE_EVENTS: usize = 5_000;
/// How long a message with too many events stays a problem.
const CUT_REPORTED_MS: i64 = 60 * 60_000;

/// Evaluates the active rules on one log of this node.
pub(super) struct LogEvaluator {
    active: ActiveRules,
    rule_evaluator: RuleEvaluator,
    aspects: Aspects,
    reads_site: bool,
    /// The first events since the rules changed; `None` once they have been used for tuning.
    sample: Option<Vec<Arc<Records>>>,
    counts: Counts,
    log: LogId,
    /// The first block not covered by a cursor.
    from: u64,
    /// The block after the last one that was taken.
    first_unseen: u64,
    /// Whether log events arrived since the last cursor. This node's own incident records need no cursor.
    fresh: bool,
    cursor_written: Timestamp,
    /// When the counts were last checked.
    counted: Timestamp,
    /// When the last message arrived whose events were not all evaluated.
    cut_at: Option<Timestamp>,
}

impl LogEvaluator {
    /// Evaluates the rules on `log`, starting at block `next`.
    pub(super) fn new(active: ActiveRules, rules: RuleSet, log: LogId, next: u64) -> LogEvaluator {
        let aspects = Aspects::new(&active.rules);
        let counts = Counts::new(log, next, &active.rules);
        let rule_evaluator = RuleEvaluator::new(rules);
        let cursor_written = Timestamp::MIN;
        let counted = Timestamp::MIN;
        LogEvaluator {
            reads_site: active.rules.iter().any(Rule::reads_site),
            active,
            rule_evaluator,
            aspects,
            sample: Some(Vec::new()),
            counts,
            log,
            from: next,
            first_unseen: next,
            fresh: false,
            cursor_written,
            counted,
            cut_at: None,
        }
    }

    /// Switches to another log with the same rules. The counts of the previous log must have been written.
    pub(super) fn switch_log(&mut self, log: LogId, counts: Counts, next: u64) {
        self.log = log;
        self.counts = counts;
        self.from = next;
        self.first_unseen = next;
        self.fresh = false;
        self.cursor_written = Timestamp::MIN;
    }

    pub(super) fn active(&self) -> &ActiveRules {
        &self.active
    }

    pub(super) fn first_unseen(&self) -> u64 {
        self.first_unseen
    }

    /// Returns the first block not yet evaluated. Valid right after [`LogEvaluator::finish`].
    pub(super) fn next(&self) -> u64 {
        self.counts.settled()
    }

    /// Evaluates one body, if it belongs to this log and was not evaluated before. `received` is its ingest time, and
    /// caps event times: otherwise an incident from a host whose clock runs ahead could not be ended.
    pub(super) fn take(&mut self, batch: &TailBatch, site: &str, received: Timestamp, outbox: &mut Outbox) {
        if batch.log != self.log || batch.seq < self.from {
            return;
        }
        if batch.class == Class::Logs && !self.active.rules.is_empty() {
            self.fresh = true;
            self.tune(&batch.records);
            for (offset, record) in (0..).zip(batch.records.iter()) {
                let Some(record) = record else { continue };
                let sited = self.reads_site.then(|| with_site(&record, site));
                let record = sited.as_ref().and_then(|sited| sited.get(0)).unwrap_or(record);
                let id = EventId { log: batch.log, seq: batch.seq, class: batch.class, offset };
                self.rule_evaluator.each(record, |rule, record| match &rule.kind {
                    RuleKind::Match(_) => {
                        let finding = Finding::of(rule, &View::of(rule, record), id, &self.aspects);
                        let mut finding = finding.expect("a record has a time, and the rule looks for single events");
                        finding.time = finding.time.min(received);
                        outbox.push(finding.time, |fields| finding.write(fields));
                    }
                    RuleKind::Window(_) => self.counts.count(&rule.id, &View::of(rule, record), id, received),
                    RuleKind::Correlation(_) => {}
                });
                if self.rule_evaluator.has_cut_last() {
                    self.note_cut_message(id, received);
                }
            }
        }
        self.first_unseen = self.first_unseen.max(batch.seq + 1);
        self.counts.pass(batch.seq);
    }

    fn note_cut_message(&mut self, event: EventId, received: Timestamp) {
        if !self.has_cut_message(received) {
            tracing::warn!(%event, "rules see only the first {EVENTS_MAX} events of a message; send one in each");
        }
        self.cut_at = Some(received);
    }

    /// Whether a recent message had more events than are evaluated.
    pub(super) fn has_cut_message(&self, now: Timestamp) -> bool {
        self.cut_at.is_some_and(|at| now < at.plus_millis(CUT_REPORTED_MS))
    }

    /// Measures, once, which terms are rare in the events that this node ingests.
    fn tune(&mut self, records: &Arc<Records>) {
        let Some(sample) = &mut self.sample else { return };
        sample.push(records.clone());
        if sample.iter().map(|records| records.len()).sum::<usize>() >= SAMPLE_EVENTS {
            let sample = self.sample.take().unwrap_or_default();
            self.rule_evaluator.tune(sample.iter().flat_map(|records| records.iter().flatten()));
        }
    }

    /// Writes the counts and the cursor if they are due. Call between two blocks.
    pub(super) fn flush_if_due(&mut self, now: Timestamp, outbox: &mut Outbox) {
        if now < self.counted.plus_millis(COUNT_EVERY_MS) {
            return;
        }
        self.counted = now;
        let partials = self.counts.take(now);
        self.write(&partials, outbox);
        if now >= self.cursor_written.plus_millis(CURSOR_EVERY_MS) {
            self.write_cursor(now, outbox);
        }
    }

    /// Writes all counts and the cursor, before the rules change or the log ends.
    pub(super) fn finish(&mut self, now: Timestamp, outbox: &mut Outbox) {
        let partials = self.counts.finish();
        self.write(&partials, outbox);
        self.write_cursor(now, outbox);
    }

    fn write(&self, partials: &[vigil_detect::window::Partial], outbox: &mut Outbox) {
        for partial in partials {
            outbox.add(|records| {
                if let Err(error) = write_partial(partial, records) {
                    tracing::error!(%error, rule = partial.rule, "a count was dropped");
                }
            });
        }
    }

    fn write_cursor(&mut self, now: Timestamp, outbox: &mut Outbox) {
        let to = self.counts.settled();
        if to > self.from && self.fresh && !self.active.rules.is_empty() {
            let cursor = Cursor { log: self.log, from: self.from, to, rules: self.active.set };
            outbox.push(now, |fields| cursor.write(fields));
            // The interval starts only now: the next process does not revisit a log that has no cursor.
            self.from = to;
            self.fresh = false;
            self.cursor_written = now;
        }
    }
}
