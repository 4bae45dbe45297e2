//! Recalls the incidents of window rules that began before the counts that detection holds in memory.
//!
//! A [`Pass`] runs a second [`EpisodeBuilder`] through the stored counts of the last 30 days, in the order of time. It
//! takes turns with the evaluation of current events, so that a long history delays no page.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_crdt::control::Control;
use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_detect::{Rule, RuleKind};
use vigil_model::{BlockRef, Class, Episode, IncidentId, Timestamp};
use vigil_respond::Case;
use vigil_respond::limits::{INCIDENT_DAYS_MAX, INCIDENTS_MAX};

use super::Detector;
use super::episodes::{Assessed, EpisodeBuilder, FindingsRecord, read};
use super::stragglers::{GATHER, PAUSE_FACTOR};
use crate::alerts::context::AlertContext;
use crate::alerts::evidence::Answer;
use crate::alerts::roster::{self, PeerWatermarks};
use crate::alerts::rules::ActiveRules;
use crate::base::class_reader::{ClassReader, sealed, visit_block};
use crate::base::clock::Instant;

/// How long the first round may work, which is enough for most nodes to start with all their incidents.
const FIRST_TURN: Duration = Duration::from_secs(2);
/// The same for later rounds.
const TURN: Duration = Duration::from_millis(100);
const RETRY_AFTER: Duration = Duration::from_secs(60);
/// Number of local sequence numbers that are searched for counts at once.
const SEARCH_BLOCKS: u64 = 256;
/// How far the clock of a pass advances at once. Counts that are over a day ahead of it would be ignored.
const STEP: i64 = Timestamp::DAY / 2;

#[derive(Default)]
pub(super) struct History {
    /// The rules for the next pass.
    waiting: BTreeSet<String>,
    paused_until: Option<Instant>,
    pass: Option<Pass>,
}

/// Cases of the past. They are late, and so notify nobody.
#[derive(Default)]
pub(super) struct Recalled {
    pub(super) cases: Vec<Case>,
    /// Those that count only if a notification or a decision shows that they were incidents. They lack their labels.
    pub(super) doubtful: Vec<Case>,
}

struct Pass {
    builder: EpisodeBuilder,
    /// The time of step 0, which also takes all earlier counts.
    start: Timestamp,
    end: Timestamp,
    /// Earlier counts may be deleted, unreadable, or too many for the rule's memory.
    complete_from: Timestamp,
    stage: Stage,
    /// The blocks with counts that are yet to be read, by step.
    blocks: BTreeMap<i64, Vec<BlockRef>>,
    /// The latest episodes, by their beginning.
    episodes: BTreeMap<(Timestamp, IncidentId), Assessed>,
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
    Reporting,
}

enum Progress {
    Working,
    Found(Box<Assessed>),
    Done,
}

impl History {
    /// Asks for a pass over the past of a window rule.
    pub(super) fn request(&mut self, rule: &str) {
        if self.waiting.is_empty() && self.pass.is_none() {
            self.paused_until = self.paused_until.max(Some(Instant::now() + GATHER));
        }
        self.waiting.insert(rule.to_owned());
    }

    /// Whether some incidents have yet to be reported.
    pub(super) fn is_incomplete(&self) -> bool {
        self.pass.is_some()
    }

    pub(super) fn has_work(&self) -> bool {
        self.pass.is_some() && !self.is_paused()
    }

    fn is_paused(&self) -> bool {
        self.paused_until.is_some_and(|until| Instant::now() < until)
    }
}

impl Detector {
    /// Begins a pass over those of the active window rules that `is_wanted` accepts.
    pub(super) fn begin_pass(&mut self, is_wanted: impl Fn(&Rule) -> bool, now: Timestamp) {
        let context = &self.context;
        let mut active = self.evaluator.active().clone();
        let window_rules = active.rules.iter().filter(|rule| matches!(rule.kind, RuleKind::Window(_)));
        active.rules = window_rules.filter(|rule| is_wanted(rule)).cloned().collect();
        if active.rules.is_empty() {
            return;
        }
        // Long episodes are split at midnight, and are reported for only a short time after that.
        let start = Timestamp((now.day() - INCIDENT_DAYS_MAX) * Timestamp::DAY);
        let builder = EpisodeBuilder::new(context.log.node, active, start, context.window_bytes);
        let from = builder.reads_from(start);
        let reader = ClassReader::since(Class::Findings, &*context.store, 1, from);
        self.history.pass = Some(Pass {
            builder,
            start,
            end: now,
            complete_from: findings_deleted_until(&*context.store),
            stage: Stage::Searching { reader, from, upto: self.findings.position() },
            blocks: BTreeMap::new(),
            episodes: BTreeMap::new(),
            work: Duration::ZERO,
        });
    }

    /// Works on the past for one turn.
    pub(super) fn recall(&mut self, now: Timestamp) -> Recalled {
        if self.history.is_paused() {
            return Recalled::default();
        }
        if self.history.pass.is_none() && !self.history.waiting.is_empty() && self.is_in_step() {
            let waiting = std::mem::take(&mut self.history.waiting);
            self.begin_pass(|rule| waiting.contains(&rule.id), now);
        }
        let Some(mut pass) = self.history.pass.take() else { return Recalled::default() };
        let mut recalled = Recalled::default();
        match self.take_turn(&mut pass, &mut recalled) {
            Ok(Progress::Done) => {
                tracing::debug!(work = ?pass.work, "the earlier incidents of window rules are recalled");
                self.history.paused_until = Some(Instant::now() + pass.work * PAUSE_FACTOR);
            }
            Ok(_) => self.history.pass = Some(pass),
            Err(error) => {
                tracing::error!(%error, "detection cannot read the counts of earlier incidents; retrying");
                self.history.paused_until = Some(Instant::now() + RETRY_AFTER);
                self.history.pass = Some(pass);
            }
        }
        recalled
    }

    /// While a peer's counts are still arriving, a pass would have to be repeated.
    fn is_in_step(&self) -> bool {
        !self.is_behind() && roster::build(&self.context.rows, self.upto, &mut self.watermarks.clone()).in_step
    }

    fn take_turn(&self, pass: &mut Pass, recalled: &mut Recalled) -> Result<Progress, StoreError> {
        let turn = if self.reported.is_none() { FIRST_TURN } else { TURN };
        let control = self.context.members.snapshot();
        let look_up = self.context.evidence.lookups();
        let begun = std::time::Instant::now();
        let mut progress = Progress::Working;
        while begun.elapsed() < turn && !matches!(progress, Progress::Done) {
            match pass.advance(&self.context, &self.episode_builder, &control)? {
                Progress::Found(found) if pass.is_doubtful(&found.revision.episode, self.evaluator.active()) => {
                    recalled.doubtful.push(self.case(*found, &|_| Answer::Fetching, &control));
                }
                Progress::Found(found) => recalled.cases.push(self.case(*found, &look_up, &control)),
                other => progress = other,
            }
        }
        pass.work += begun.elapsed();
        Ok(progress)
    }
}

impl Pass {
    /// Does a small piece of work, which can be repeated after an error. `current` evaluates the present.
    fn advance(
        &mut self,
        context: &AlertContext,
        current: &EpisodeBuilder,
        control: &Control,
    ) -> Result<Progress, StoreError> {
        match self.stage {
            Stage::Searching { .. } => self.search(context, control)?,
            Stage::Evaluating { step } => match self.blocks.get(&step).and_then(|blocks| blocks.last().copied()) {
                Some(block) => self.add_counts(block, step, context, control)?,
                None => self.evaluate(step, current, control),
            },
            Stage::Reporting => {
                let Some((_, latest)) = self.episodes.pop_last() else { return Ok(Progress::Done) };
                // The rule may have been deactivated meanwhile.
                if current.rule(&latest.revision.episode.rule).is_some() {
                    return Ok(Progress::Found(Box::new(latest)));
                }
            }
        }
        Ok(Progress::Working)
    }

    fn search(&mut self, context: &AlertContext, control: &Control) -> Result<(), StoreError> {
        let Pass { builder, start, complete_from, stage, blocks, .. } = self;
        let Stage::Searching { reader, from, upto } = stage else { return Ok(()) };
        let store = &*context.store;
        let end = (reader.position() + SEARCH_BLOCKS).min(*upto);
        reader.replay_upto(store, end, *from, &mut |_, id, record| {
            if let Some(FindingsRecord::Partial(partial)) = read(id, record, &context.log.node, control)
                && builder.rule(&partial.rule).is_some()
                && let Some(log) = store.log_number(&id.log)
            {
                let block = BlockRef { log, seq: id.seq };
                let of_step = blocks.entry(step_of(partial.start, *start)).or_default();
                if of_step.last() != Some(&block) {
                    of_step.push(block);
                }
            }
        })?;
        if end == *upto {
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
        context: &AlertContext,
        control: &Control,
    ) -> Result<(), StoreError> {
        visit_block(&*context.store, Class::Findings, block, &mut |id, record| {
            if let Some(FindingsRecord::Partial(partial)) = read(id, record, &context.log.node, control)
                && step_of(partial.start, self.start) == step
            {
                self.builder.add_partial(&partial, control);
            }
        })?;
        self.blocks.entry(step).or_default().pop();
        Ok(())
    }

    fn evaluate(&mut self, step: i64, current: &EpisodeBuilder, control: &Control) {
        let clock = Timestamp(self.start.0 + step * STEP).min(self.end);
        for mut revision in self.builder.update_episodes(control, clock, clock, PeerWatermarks::new) {
            let episode = &revision.episode;
            let key = (episode.from, episode.id);
            if episode.withdrawn {
                self.episodes.remove(&key);
            } else if episode.to >= self.start && current.is_bygone(&episode.rule, episode.from) {
                revision.late = true;
                self.episodes.insert(key, self.builder.assess(revision, control));
                if self.episodes.len() > INCIDENTS_MAX {
                    self.episodes.pop_first();
                }
            }
        }
        if !self.builder.overflowing().rules.is_empty() {
            self.complete_from = self.complete_from.max(clock);
        }
        self.stage = if clock < self.end { Stage::Evaluating { step: step + 1 } } else { Stage::Reporting };
    }

    /// Whether the counts alone cannot show that an episode was an incident at the time.
    fn is_doubtful(&self, episode: &Episode, active: &ActiveRules) -> bool {
        // The counts also stop while a node is down or a rule is inactive, and at the end of an import.
        let is_about_missing_events = episode.count == 0 || self.builder.is_shortfall(&episode.rule);
        let is_of_earlier_version = active.activated.get(&episode.rule).is_some_and(|at| episode.to < *at);
        let lacks_counts = self.builder.compared_from(episode).is_some_and(|from| from < self.complete_from);
        is_about_missing_events || is_of_earlier_version || lacks_counts
    }
}

/// Returns the first step whose clock is not before `time`.
fn step_of(time: Timestamp, start: Timestamp) -> i64 {
    (time.0.saturating_sub(start.0).saturating_add(STEP - 1) / STEP).max(0)
}

fn findings_deleted_until(store: &dyn LogStore) -> Timestamp {
    let of_log = |head: LogHead| {
        let last = head.dropped_seqs(Class::Findings).last()?.end - 1;
        let seq = store.pruned(head.number).next_kept(last);
        Some(sealed(store, BlockRef { log: head.number, seq }).unwrap_or(head.sealed.time()))
    };
    store.log_heads().into_iter().filter_map(of_log).max().unwrap_or(Timestamp::MIN)
}
