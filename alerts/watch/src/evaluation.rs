//! Evaluates the rules on events ingested by this node. Each event is evaluated once, and only here.

use std::fmt::Display;
use std::sync::Arc;

use vigil_detect::finding::{Aspects, Cursor};
use vigil_detect::window::{Counts, Partial, write_partial};
use vigil_detect::{Finding, Rule, RuleKind, RuleSet, View, with_site};
use vigil_model::{Class, EventId, LogId, RecordBuilder, Records, Timestamp};

use crate::RuleBook;
use crate::forwarded::RuleEvaluator;

/// How often the detection cursor is written, to limit how much the next process must evaluate again.
const CURSOR_EVERY_MS: i64 = 10_000;

/// How often counts are checked for being due.
const COUNT_EVERY_MS: i64 = 250;
/// Number of events sampled to measure which terms are rare; rules are looked up by their rare terms.
const SAMPLE_EVENTS: usize = 5_000;
/// How long a message with too many events stays a problem.
const CUT_REPORTED_MS: i64 = 60 * 60_000;

/// Takes the records that are to be written to this node's log.
pub trait Outbox {
    fn push(&mut self, time: Timestamp, write: impl FnOnce(&mut RecordBuilder));

    /// Adds what `write` appends, which is at most one record.
    fn add<E: Display>(&mut self, write: impl FnOnce(&mut Records) -> Result<(), E>);
}

/// One body of a block.
pub struct Body<'b> {
    pub log: LogId,
    pub seq: u64,
    pub class: Class,
    pub records: &'b Arc<Records>,
}

/// Evaluates the active rules on one log of this node.
pub struct LogEvaluator {
    active: Arc<RuleBook>,
    rule_evaluator: RuleEvaluator,
    aspects: Aspects,
    reads_site: bool,
    /// Whether it skips the events that this node has accepted before a rule was activated.
    heeds_activations: bool,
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
    pub fn new(active: Arc<RuleBook>, log: LogId, next: u64) -> LogEvaluator {
        let aspects = Aspects::new(&active.rules);
        let counts = Counts::new(log, next, &active.rules);
        let rule_evaluator = RuleEvaluator::new(RuleSet::new(active.rules.clone()));
        let cursor_written = Timestamp::MIN;
        let counted = Timestamp::MIN;
        LogEvaluator {
            reads_site: active.rules.iter().any(Rule::reads_site),
            heeds_activations: false,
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

    /// Creates an evaluator for blocks of which some are older than some of the rules.
    pub(crate) fn catching_up(active: Arc<RuleBook>, log: LogId, next: u64) -> LogEvaluator {
        LogEvaluator { heeds_activations: true, ..LogEvaluator::new(active, log, next) }
    }

    /// Creates an evaluator for some of the blocks from `next` on. Its counts only show that their groups exist.
    pub(crate) fn sighting(active: Arc<RuleBook>, log: LogId, next: u64) -> LogEvaluator {
        let mut evaluator = LogEvaluator::new(active, log, next);
        evaluator.counts.mark_as_sightings();
        evaluator
    }

    /// Switches to another log with the same rules. The counts of the previous log must have been written.
    pub fn switch_log(&mut self, log: LogId, counts: Counts, next: u64) {
        self.log = log;
        self.counts = counts;
        self.from = next;
        self.first_unseen = next;
        self.fresh = false;
        self.cursor_written = Timestamp::MIN;
    }

    pub fn first_unseen(&self) -> u64 {
        self.first_unseen
    }

    /// Returns the first block not yet evaluated. Valid right after [`LogEvaluator::finish`].
    pub fn next(&self) -> u64 {
        self.counts.settled()
    }

    /// Evaluates one body, if it belongs to this log and was not evaluated before. `received` is its ingest time, and
    /// caps event times: otherwise an incident from a host whose clock runs ahead could not be ended.
    pub fn take(&mut self, batch: &Body<'_>, site: &str, received: Timestamp, outbox: &mut impl Outbox) {
        if batch.log != self.log || batch.seq < self.from {
            return;
        }
        if batch.class == Class::Logs && !self.active.rules.is_empty() {
            self.fresh = true;
            self.tune(batch.records);
            for (offset, record) in (0..).zip(batch.records.iter()) {
                let Some(record) = record else { continue };
                let sited = self.reads_site.then(|| with_site(&record, site));
                let record = sited.as_ref().and_then(|sited| sited.get(0)).unwrap_or(record);
                let id = EventId { log: batch.log, seq: batch.seq, class: batch.class, offset };
                self.rule_evaluator.each(record, |rule, record| match &rule.kind {
                    _ if self.heeds_activations && self.active.activated(&rule.id) > Some(received) => {}
                    RuleKind::Match(_) => {
                        let finding = Finding::of(rule, &View::of(rule, record), id, &self.aspects);
                        let finding = finding.expect("a record has a time, and the rule looks for single events");
                        let finding = finding.received_at(received);
                        outbox.push(finding.time, |fields| finding.write(fields));
                    }
                    RuleKind::Window(_) => self.counts.count(&rule.id, &View::of(rule, record), id, received),
                    RuleKind::Correlation(_) => {}
                });
                if self.rule_evaluator.has_cut_last() {
                    self.cut_at = Some(received);
                }
            }
        }
        self.first_unseen = self.first_unseen.max(batch.seq + 1);
        self.counts.pass(batch.seq);
    }

    /// Whether a recent message had more events than are evaluated.
    pub fn has_cut_message(&self, now: Timestamp) -> bool {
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
    pub fn flush_if_due(&mut self, now: Timestamp, outbox: &mut impl Outbox) {
        if now < self.counted.plus_millis(COUNT_EVERY_MS) {
            return;
        }
        self.counted = now;
        let partials = self.counts.take(now);
        write(&partials, outbox);
        if now >= self.cursor_written.plus_millis(CURSOR_EVERY_MS) {
            self.write_cursor(now, outbox);
        }
    }

    /// Writes all counts and the cursor, before the rules change or the log ends.
    pub fn finish(&mut self, now: Timestamp, outbox: &mut impl Outbox) {
        let partials = self.counts.finish();
        write(&partials, outbox);
        self.write_cursor(now, outbox);
    }

    fn write_cursor(&mut self, now: Timestamp, outbox: &mut impl Outbox) {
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

fn write(partials: &[Partial], outbox: &mut impl Outbox) {
    partials.iter().for_each(|partial| outbox.add(|records| write_partial(partial, records)));
}
