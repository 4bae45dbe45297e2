//! Evaluates counts that are older than the windows in memory: those of a backfill and, once, those of release 0.2.
//!
//! A [`Pass`] runs a second [`Episodes`] through the stored counts of a period, in the order of time. It takes turns
//! with the evaluation of current events, so that a long history delays no page.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_detect::RuleKind;
use vigil_detect::window::{Outage, Partial, Windows};
use vigil_model::{BlockRef, Class, IncidentId, Timestamp};
use vigil_respond::limits::{INCIDENTS_MAX, recent_since};
use vigil_respond::registrar::{Pattern, Proposal, Source};
use vigil_watch::{DetectionRecord, Episodes, RuleBook};

use crate::alerts::context::AlertContext;
use crate::alerts::replica::LocalReplica;
use crate::base::class_reader::{ClassReader, sealed, visit_block};
use crate::base::clock::Instant;

/// How long old counts gather before they are evaluated.
const GATHER: Duration = Duration::from_secs(3);
/// A pass is followed by a pause of so many times its duration, so that current events come first.
const PAUSE_FACTOR: u32 = 20;
/// How long the first turn may take, which is enough for most nodes to be upgraded before they answer.
const FIRST_TURN: Duration = Duration::from_secs(2);
const TURN: Duration = Duration::from_millis(100);
const RETRY_AFTER: Duration = Duration::from_secs(60);
/// How long a rule counts as failing after it has left out old counts.
const OVERFLOW_SHOWN_FOR: Duration = Duration::from_secs(60 * 60);
/// Number of local sequence numbers that are searched for counts at once.
const SEARCH_BLOCKS: u64 = 256;

#[derive(Default)]
pub(super) struct Recall {
    /// The times of the old counts that have arrived since the last pass began, by rule.
    backlogs: BTreeMap<String, RangeInclusive<Timestamp>>,
    paused_until: Option<Instant>,
    pass: Option<Pass>,
    has_worked: bool,
    /// The rules that had too many old counts, and when.
    overflowed: BTreeMap<String, Instant>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Backlog,
    Upgrade,
}

struct Pass {
    purpose: Purpose,
    episodes: Episodes,
    /// The time of step 0, which also takes all earlier counts.
    start: Timestamp,
    end: Timestamp,
    /// Earlier counts may be deleted, unreadable, or too many for the memory.
    complete_from: Timestamp,
    stage: Stage,
    /// The blocks with counts that are yet to be read, by step.
    blocks: BTreeMap<i64, Vec<BlockRef>>,
    /// The latest episodes, by their beginning.
    found: BTreeMap<(Timestamp, IncidentId), Proposal>,
    work: Duration,
}

enum Stage {
    /// Notes which blocks each step needs, because a node stores the counts of others in no particular order.
    Searching {
        reader: ClassReader,
        from: Timestamp,
        upto: u64,
    },
    Evaluating {
        step: i64,
    },
    Done,
}

impl Recall {
    /// Notes a count that has arrived too late for the windows in memory.
    pub(super) fn add_overdue(&mut self, partial: &Partial) {
        if self.backlogs.is_empty() {
            self.paused_until = self.paused_until.max(self.pass.is_none().then(|| Instant::now() + GATHER));
        }
        self.add_period(&partial.rule, partial.start, partial.tally.times.1);
    }

    /// Notes the windows that were open when an outage began, if they have grown too old for the memory meanwhile.
    pub(super) fn add_outage(&mut self, outage: Outage, book: &RuleBook, now: Timestamp) {
        let yesterday = Timestamp(now.0.saturating_sub(Timestamp::DAY));
        if !(outage.from..outage.until).contains(&yesterday) {
            return;
        }
        let from = outage.from.minus(book.longest_window());
        for rule in book.rules.iter().filter(|rule| matches!(rule.kind, RuleKind::Window(_))) {
            self.add_period(&rule.id, from, outage.from);
        }
    }

    fn add_period(&mut self, rule: &str, from: Timestamp, to: Timestamp) {
        let period = self.backlogs.entry(rule.to_owned()).or_insert(from..=to);
        *period = from.min(*period.start())..=to.max(*period.end());
    }

    /// Begins to find the incidents of window rules that release 0.2 has listed. `upto` is the end of the log.
    pub(super) fn begin_upgrade(&mut self, context: &AlertContext, book: &RuleBook, upto: u64, now: Timestamp) {
        let book = book.only(|rule| matches!(rule.kind, RuleKind::Window(_)));
        // Long episodes are split at midnight, and are reported for only a short time after that.
        let start = Timestamp(recent_since(now).day() * Timestamp::DAY);
        self.pass = Pass::new(Purpose::Upgrade, book, start..=now, context, upto);
    }

    pub(super) fn is_upgrading(&self) -> bool {
        self.pass.as_ref().is_some_and(|pass| pass.purpose == Purpose::Upgrade)
    }

    pub(super) fn has_work(&self) -> bool {
        (self.pass.is_some() || !self.backlogs.is_empty()) && !self.is_paused()
    }

    fn is_paused(&self) -> bool {
        self.paused_until.is_some_and(|until| Instant::now() < until)
    }

    pub(super) fn overflowed(&self) -> impl Iterator<Item = &String> {
        self.overflowed.iter().filter(|(_, at)| at.elapsed() < OVERFLOW_SHOWN_FOR).map(|(rule, _)| rule)
    }

    /// Works for one turn, and returns the episodes of a pass that has ended. `current` evaluates the present.
    pub(super) fn take_turn(
        &mut self,
        context: &AlertContext,
        current: &Episodes,
        upto: u64,
        now: Timestamp,
    ) -> Vec<Proposal> {
        let turn = if std::mem::replace(&mut self.has_worked, true) { TURN } else { FIRST_TURN };
        if !self.has_work() {
            return Vec::new();
        }
        let Some(mut pass) = self.pass.take().or_else(|| self.next_backlog(context, current.book(), upto, now)) else {
            return Vec::new();
        };
        if let Err(error) = pass.work_for(turn, context, current) {
            tracing::error!(%error, "detection cannot read old counts; retrying");
            self.paused_until = Some(Instant::now() + RETRY_AFTER);
        }
        for rule in pass.episodes.load().impaired_rules {
            if self.overflowed.insert(rule.clone(), Instant::now()).is_none() {
                tracing::warn!(rule, "too many old events have arrived to evaluate all; use `vigil rules backtest`");
            }
        }
        if !matches!(pass.stage, Stage::Done) {
            self.pass = Some(pass);
            return Vec::new();
        }
        self.paused_until = Some(Instant::now() + GATHER.max(pass.work * PAUSE_FACTOR));
        // A rule may have been edited or deactivated meanwhile.
        let definition = |book: &RuleBook, rule: &str| book.watched.by_id.get(rule).map(|rule| rule.definition);
        let is_current = |rule: &str| definition(current.book(), rule) == definition(pass.episodes.book(), rule);
        pass.found.into_values().filter(|proposal| is_current(&proposal.case.episode.rule)).collect()
    }

    fn next_backlog(&mut self, context: &AlertContext, book: &RuleBook, upto: u64, now: Timestamp) -> Option<Pass> {
        let backlogs = std::mem::take(&mut self.backlogs);
        let book = book.only(|rule| backlogs.contains_key(&rule.id));
        let start = backlogs.values().map(|period| *period.start()).min()?;
        let last = backlogs.values().map(|period| *period.end()).max()?;
        let confirmation = book.watched.by_id.values().map(|rule| rule.confirms_within).max()?;
        let end = last.plus(confirmation).plus(book.longest_window()).min(now);
        Pass::new(Purpose::Backlog, book, start..=end, context, upto)
    }
}

impl Pass {
    fn new(
        purpose: Purpose,
        book: RuleBook,
        period: RangeInclusive<Timestamp>,
        context: &AlertContext,
        upto: u64,
    ) -> Option<Pass> {
        book.rules.first()?;
        let (start, end) = period.into_inner();
        let episodes = Episodes::new(context.log.node, Arc::new(book), start, context.window_bytes);
        let from = episodes.reads_from(start);
        let reader = ClassReader::since(Class::Findings, &*context.store, 1, from);
        Some(Pass {
            purpose,
            episodes,
            start,
            end,
            complete_from: findings_deleted_until(&*context.store),
            stage: Stage::Searching { reader, from, upto },
            blocks: BTreeMap::new(),
            found: BTreeMap::new(),
            work: Duration::ZERO,
        })
    }

    /// Works in small pieces, each of which can be repeated after an error.
    fn work_for(&mut self, turn: Duration, context: &AlertContext, current: &Episodes) -> Result<(), StoreError> {
        let replica = LocalReplica::new(context);
        let begun = std::time::Instant::now();
        while begun.elapsed() < turn {
            match self.stage {
                Stage::Searching { .. } => self.search(&*context.store, &replica)?,
                Stage::Evaluating { step } => match self.blocks.get(&step).and_then(|blocks| blocks.last().copied()) {
                    Some(block) => self.add_counts(block, step, &*context.store, &replica)?,
                    None => self.evaluate(step, current, &replica),
                },
                Stage::Done => break,
            }
        }
        self.work += begun.elapsed();
        Ok(())
    }

    fn search(&mut self, store: &dyn LogStore, replica: &LocalReplica<'_>) -> Result<(), StoreError> {
        let Pass { episodes, start, end, complete_from, stage, blocks, .. } = self;
        let Stage::Searching { reader, from, upto } = stage else { return Ok(()) };
        let piece = (reader.position() + SEARCH_BLOCKS).min(*upto);
        reader.replay_upto(store, piece, *from, &mut |_, id, record| {
            if let Some(DetectionRecord::Partial(partial)) = replica.read(id, record)
                && episodes.book().rule(&partial.rule).is_some()
                && (*from..=*end).contains(&partial.start)
                && let Some(log) = store.log_number(&id.log)
            {
                let block = BlockRef { log, seq: id.seq };
                let of_step = blocks.entry(step_of(partial.start, *start)).or_default();
                if of_step.last() != Some(&block) {
                    of_step.push(block);
                }
            }
        })?;
        if piece == *upto {
            if reader.first_unreadable().is_some() {
                *complete_from = Timestamp::MAX;
            }
            // They are taken from the end. A rule that exceeds its memory must get its oldest counts first.
            blocks.values_mut().for_each(|blocks| blocks.reverse());
            *stage = Stage::Evaluating { step: 0 };
        }
        Ok(())
    }

    fn add_counts(
        &mut self,
        block: BlockRef,
        step: i64,
        store: &dyn LogStore,
        replica: &LocalReplica<'_>,
    ) -> Result<(), StoreError> {
        visit_block(store, Class::Findings, block, &mut |id, record| {
            let is_of_step = |record: &DetectionRecord| matches!(record, DetectionRecord::Partial(partial) if step_of(partial.start, self.start) == step);
            replica
                .read(id, record)
                .filter(is_of_step)
                .into_iter()
                .for_each(|count| self.episodes.add(&count, replica));
        })?;
        self.blocks.entry(step).or_default().pop();
        Ok(())
    }

    fn evaluate(&mut self, step: i64, current: &Episodes, replica: &LocalReplica<'_>) {
        let clock = Timestamp(self.start.0.saturating_add(step.saturating_mul(Windows::STEP_MAX))).min(self.end);
        for mut proposal in self.episodes.propose_at(replica, clock) {
            let episode = &proposal.case.episode;
            let key = (episode.from, episode.id);
            if episode.withdrawn {
                self.found.remove(&key);
            } else if episode.to >= self.start && current.is_bygone(episode) {
                let is_doubtful = self.is_doubtful(&proposal);
                if let Source::Rule(detection) = &mut proposal.source {
                    detection.is_doubtful = is_doubtful;
                }
                proposal.case.late = true;
                self.found.insert(key, proposal);
                if self.found.len() > INCIDENTS_MAX {
                    self.found.pop_first();
                }
            }
        }
        if !self.episodes.load().impaired_rules.is_empty() {
            self.complete_from = self.complete_from.max(clock);
        }
        self.stage = if clock < self.end { Stage::Evaluating { step: step + 1 } } else { Stage::Done };
    }

    /// Whether the counts alone cannot show that an episode was an incident at the time.
    fn is_doubtful(&self, proposal: &Proposal) -> bool {
        let episode = &proposal.case.episode;
        let Some(rule) = self.episodes.book().watched.by_id.get(&episode.rule) else { return true };
        // The counts also stop while a node is down or a rule is inactive, and at the end of an import.
        let is_about_missing_events = episode.count == 0 || rule.pattern == Pattern::Shortfall;
        let lacks_counts = self.episodes.compared_from(episode).is_some_and(|from| from < self.complete_from);
        // The events of a backfill are older than the rule that has counted them.
        let arrived = if let Source::Rule(detection) = &proposal.source { detection.arrived } else { None };
        let precedes_rule = arrived.max(Some(episode.to)) < Some(rule.activated);
        is_about_missing_events || (self.purpose == Purpose::Upgrade && (precedes_rule || lacks_counts))
    }
}

/// Returns the first step whose clock is not before `time`.
fn step_of(time: Timestamp, start: Timestamp) -> i64 {
    (time.0.saturating_sub(start.0).saturating_add(Windows::STEP_MAX - 1) / Windows::STEP_MAX).max(0)
}

fn findings_deleted_until(store: &dyn LogStore) -> Timestamp {
    let of_log = |head: LogHead| {
        let last = head.dropped_seqs(Class::Findings).last()?.end - 1;
        let seq = store.pruned(head.number).next_kept(last);
        Some(sealed(store, BlockRef { log: head.number, seq }).unwrap_or(head.sealed.time()))
    };
    store.log_heads().into_iter().filter_map(of_log).max().unwrap_or(Timestamp::MIN)
}
