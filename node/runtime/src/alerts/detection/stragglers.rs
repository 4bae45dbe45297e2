//! Looks after the counts that lie outside the windows in memory: old ones, and those ahead of this node's clock.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_crdt::StoreError;
use vigil_detect::correlate::Revision;
use vigil_detect::window::{Backlog, Partial};
use vigil_model::{Class, Timestamp};

use super::Detector;
use super::episodes::{FindingsRecord, read};
use crate::base::class_reader::ClassReader;
use crate::base::clock::Instant;

/// How long old counts gather before they are evaluated.
pub(super) const GATHER: Duration = Duration::from_secs(3);
/// A pass is followed by a pause of so many times its duration, so that current events come first.
pub(super) const PAUSE_FACTOR: u32 = 20;
/// How long before their window the counts that were ahead of the clock are read again.
const LEAD: Duration = Duration::from_secs(60 * 60);
/// How long a rule counts as failing after it has left out old counts.
const OVERFLOW_SHOWN_FOR: Duration = Duration::from_secs(60 * 60);

#[derive(Default)]
pub(super) struct Stragglers {
    /// By rule.
    backlogs: BTreeMap<String, Backlog>,
    backlogs_due: Option<Instant>,
    pause: Duration,
    /// The rules that had too many old counts, and when.
    overflowed: BTreeMap<String, Instant>,
    /// The earliest window that was ignored for being ahead.
    pub(super) premature: Option<Timestamp>,
}

impl Stragglers {
    pub(super) fn add_overdue(&mut self, partial: &Partial) {
        self.backlogs.entry(partial.rule.clone()).or_insert_with(|| Backlog::new(partial)).note(partial);
        self.backlogs_due.get_or_insert_with(|| Instant::now() + GATHER.max(self.pause));
    }

    pub(super) fn add_premature(&mut self, partial: &Partial) {
        self.premature = Some(self.premature.map_or(partial.start, |earliest| earliest.min(partial.start)));
    }

    /// Whether the clock has caught up with counts that were ignored.
    pub(super) fn need_reload(&self, now: Timestamp) -> bool {
        self.premature.is_some_and(|start| start <= now.plus(LEAD))
    }

    pub(super) fn overflowed(&self) -> impl Iterator<Item = &String> {
        self.overflowed.iter().filter(|(_, at)| at.elapsed() < OVERFLOW_SHOWN_FOR).map(|(rule, _)| rule)
    }
}

impl Detector {
    /// Returns the episodes of the old counts that have arrived. They are historical, and notify nobody.
    pub(super) fn judge_backlogs(&mut self) -> Vec<Revision> {
        let stragglers = &mut self.episode_builder.stragglers;
        if stragglers.backlogs_due.take_if(|due| *due <= Instant::now()).is_none() {
            return Vec::new();
        }
        let begun = std::time::Instant::now();
        let mut backlogs = std::mem::take(&mut stragglers.backlogs);
        if let Err(error) = self.offer_stored_counts(&mut backlogs) {
            tracing::error!(%error, "detection cannot read old counts; retrying");
            self.episode_builder.stragglers.backlogs = backlogs;
            self.episode_builder.stragglers.backlogs_due = Some(Instant::now() + GATHER);
            return Vec::new();
        }
        let mut revisions = Vec::new();
        for (id, backlog) in backlogs {
            let Some(rule) = self.episode_builder.rule(&id) else { continue };
            let replayed = backlog.judge(rule);
            revisions.extend(replayed.episodes.into_iter().map(|episode| Revision {
                episode,
                late: true,
                at_least: false,
            }));
            if replayed.overflowing {
                tracing::warn!(
                    rule = id,
                    "too many old events have arrived to evaluate all; use `vigil rules backtest`"
                );
                self.episode_builder.stragglers.overflowed.insert(id, Instant::now());
            }
        }
        self.episode_builder.stragglers.pause = begun.elapsed() * PAUSE_FACTOR;
        revisions
    }

    fn offer_stored_counts(&self, backlogs: &mut BTreeMap<String, Backlog>) -> Result<(), StoreError> {
        let starts =
            backlogs.iter().filter_map(|(id, backlog)| Some(backlog.reads_from(self.episode_builder.rule(id)?)));
        let Some(from) = starts.min() else { return Ok(()) };
        let control = self.context.members.snapshot();
        let blocks = 1..=self.findings.position();
        ClassReader::replay(Class::Findings, &*self.context.store, blocks, from, &mut |_, id, record| {
            if let Some(FindingsRecord::Partial(partial)) = read(id, record, &self.context.log.node, &control)
                && let Some(backlog) = backlogs.get_mut(&partial.rule)
            {
                backlog.offer(partial);
            }
        })?;
        Ok(())
    }
}
