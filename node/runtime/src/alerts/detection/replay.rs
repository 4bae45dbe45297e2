//! Reloads findings from the log at startup and when the rules change.

use std::sync::atomic::Ordering;

use vigil_backend::TailBatch;
use vigil_crdt::StoreError;
use vigil_model::{BlockRef, Class, EventId, Record, Timestamp};
use vigil_respond::limits::INCIDENT_DAYS_MAX;

use super::Detector;
use super::episodes::{EpisodeBuilder, FindingsRecord, read};
use super::own_progress::OwnProgress;
use crate::alerts::findings::received;
use crate::base::class_reader::{ClassReader, DAY_MS};

impl Detector {
    /// Loads the findings from the log, then evaluates the events that the previous process left unprocessed.
    pub(super) fn read_log(&mut self, now: Timestamp) -> Result<(), StoreError> {
        let log = self.context.log;
        let control = self.context.members.snapshot();
        // After a panic, this process has already written some findings; they must not be produced again.
        let durable = self.context.shared.durable.load(Ordering::Acquire);
        let from = self.episode_builder.reads_from(now).min(now.plus_millis(-INCIDENT_DAYS_MAX * DAY_MS));
        let mut own = OwnProgress::default();
        // Block seq and local sequence number of each cursor in the current log.
        let mut cursors: Vec<(u64, u64)> = Vec::new();
        let episode_builder = &mut self.episode_builder;
        let mut restore = |local_seq, id: EventId, record: &Record<'_>| match read(id, record, &log.node, &control) {
            Some(FindingsRecord::Finding(finding)) => episode_builder.replay_finding(&finding, &control, now),
            Some(FindingsRecord::Partial(partial)) => {
                episode_builder.add_partial(&partial, &control);
                if id.log.node == log.node {
                    own.add_partial(partial);
                }
            }
            Some(FindingsRecord::Cursor(cursor)) if id.log.node == log.node => {
                own.add_cursor(&cursor);
                if id.log == log {
                    cursors.push((id.seq, local_seq));
                }
            }
            Some(FindingsRecord::Cursor(_)) | None => {}
        };
        self.findings = ClassReader::replay(Class::Findings, &*self.context.store, 1..=durable, from, &mut restore)?;
        let next = own.next(&log);
        let passed = cursors.into_iter().filter(|(seq, _)| *seq < next).map(|(_, local_seq)| local_seq);
        self.seen = passed.fold(self.seen, u64::max);
        self.finish_earlier_logs(&own, now)
    }

    /// Loads the findings that are relevant to these rules, and returns the reader of the later ones.
    pub(super) fn read_findings(
        &self,
        episode_builder: &mut EpisodeBuilder,
        now: Timestamp,
    ) -> Result<ClassReader, StoreError> {
        let control = self.context.members.snapshot();
        let from = episode_builder.reads_from(now);
        let upto = self.seen.max(self.findings.position());
        let me = self.context.log.node;
        let mut restore = |_: u64, id: EventId, record: &Record<'_>| match read(id, record, &me, &control) {
            Some(FindingsRecord::Finding(finding)) => episode_builder.replay_finding(&finding, &control, now),
            Some(FindingsRecord::Partial(partial)) => episode_builder.add_partial(&partial, &control),
            Some(FindingsRecord::Cursor(_)) | None => {}
        };
        ClassReader::replay(Class::Findings, &*self.context.store, 1..=upto, from, &mut restore)
    }

    /// Events ingested just before the previous process ended may not have been evaluated.
    fn finish_earlier_logs(&mut self, own: &OwnProgress, now: Timestamp) -> Result<(), StoreError> {
        let store = self.context.store.clone();
        let current = self.context.log;
        let site = self.context.members.name(&current.node);
        for head in store.log_heads().into_iter().filter(|head| head.log.node == current.node && head.log != current) {
            let next = own.next(&head.log);
            // No cursor means that no rules were enabled then, and rules never apply retroactively.
            if next == 0 || next > head.seq {
                continue;
            }
            let counts = own.resume(head.log, &self.evaluator.active().rules);
            self.evaluator.switch_log(head.log, counts, next);
            for seq in next..=head.seq {
                let at = BlockRef { log: head.number, seq };
                let records = match store.body(at, Class::Logs) {
                    Ok(Some((_, records))) => records,
                    Ok(None) => continue,
                    // Waiting for its repair would stop all alerts, including the one about this damage.
                    Err(error @ StoreError::Corrupt { .. }) => {
                        tracing::error!(%error, "rules are not evaluated on the events of a damaged body");
                        continue;
                    }
                    Err(error) => return Err(error),
                };
                let log = head.log;
                let class = Class::Logs;
                let records = records.into();
                let batch = TailBatch { log, seq, class, local_seq: 0, before: 0, records };
                self.evaluator.take(&batch, &site, received(&*store, at, now), &mut self.outbox);
            }
            self.evaluator.finish(now, &mut self.outbox);
        }
        // After a panic, the current log is also partly evaluated.
        let counts = own.resume(current, &self.evaluator.active().rules);
        self.evaluator.switch_log(current, counts, own.next(&current));
        Ok(())
    }
}
