//! Applies new and edited rules to the events that this node has accepted since their activation.
//!
//! A member that was cut off learns of a rule late. Nobody else evaluates its events, so it goes back over them.
//!
//! A rule about missing events also goes back if it groups them in a new way, because it must know whom to expect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_detect::window::{Counts, Partial};
use vigil_detect::{Rule, RuleKind};
use vigil_model::{GroupKey, LogId, NodeId, Timestamp};

use crate::{DetectionRecord, LogEvaluator, RuleBook};

/// How far back it goes at most. New events wait meanwhile.
const REACH_MS: i64 = 15 * 60_000;
/// The blocks that are read again for each former group, and for all groups of a log.
const BLOCKS_OF_GROUP_MAX: usize = 32;
const BLOCKS_MAX: usize = 4_096;

/// A block with events of a former group, ordered by their time.
type Sample = (Timestamp, LogId, u64);

pub struct CatchUp {
    me: NodeId,
    /// The rules that have missed events.
    book: Arc<RuleBook>,
    from: Timestamp,
    /// What they have counted before, if an edit has brought back an earlier version.
    counted: Vec<Partial>,
    /// The rules about missing events whose `group-by` has changed.
    regrouped: Arc<RuleBook>,
    samples: BTreeMap<(String, GroupKey, LogId), BTreeSet<Sample>>,
}

impl CatchUp {
    /// Returns `None` if the rules in `book` record nothing that the `previous` ones did not.
    pub fn between(me: NodeId, previous: &RuleBook, book: &RuleBook, now: Timestamp) -> Option<CatchUp> {
        let is_new = |Rule { id, .. }: &&Rule| {
            book.activated(id) != previous.activated(id) && book.recorded(id) != previous.recorded(id)
        };
        let new: Vec<&Rule> = book.rules.iter().filter(is_new).collect();
        let from = new.iter().filter_map(|rule| book.activated(&rule.id)).min()?.max(now.plus_millis(-REACH_MS));
        let needed: BTreeSet<&String> =
            new.iter().flat_map(|rule| book.with_referenced(rule)).map(|it| &it.id).collect();
        let regrouped = book.only(|rule| {
            let is_shortfall = matches!(&rule.kind, RuleKind::Window(window) if window.test.is_shortfall());
            is_shortfall && previous.rule(&rule.id).is_some_and(|former| former.group_by() != rule.group_by())
        });
        // A finding carries what all correlations need to know about its event.
        let book = book.only(|rule| needed.contains(&rule.id) || matches!(rule.kind, RuleKind::Correlation(_)));
        Some(CatchUp {
            me,
            book: Arc::new(book),
            from,
            counted: Vec::new(),
            regrouped: Arc::new(regrouped),
            samples: BTreeMap::new(),
        })
    }

    /// Takes a record that is read back from the log.
    pub fn note(&mut self, record: &DetectionRecord) {
        let DetectionRecord::Partial(partial) = record else { return };
        if partial.log.node != self.me {
            return;
        }
        if self.book.recorded(&partial.rule) == Some(partial.counted) {
            // Earlier events are too late for a page, and the counts of days would take much memory.
            let is_recent = partial.tally.times.1 >= self.from.plus_millis(-REACH_MS);
            self.counted.extend(is_recent.then(|| partial.clone()));
        } else if self.regrouped.rule(&partial.rule).is_some() {
            let samples = self.samples.entry((partial.rule.clone(), partial.group, partial.log)).or_default();
            let evidence = partial.tally.evidence.iter().map(|timed| timed.event);
            let events = evidence.chain(partial.examples.iter().map(|example| example.event));
            samples.extend(events.map(|event| (partial.start, event.log, event.seq)));
            while samples.len() > BLOCKS_OF_GROUP_MAX {
                samples.pop_first();
            }
        }
    }

    /// Returns an evaluator that tells the regrouped rules their new groups, and the blocks of a log to feed it.
    pub fn sighter(&self, log: LogId) -> Option<(LogEvaluator, BTreeSet<u64>)> {
        let of_log = || self.samples.iter().filter(move |((.., of), _)| *of == log).map(|(_, samples)| samples);
        // The last block of every group comes before the last but one of any.
        let by_rank = (0..BLOCKS_OF_GROUP_MAX).flat_map(|rank| of_log().filter_map(move |it| it.iter().nth_back(rank)));
        let mut blocks = BTreeSet::new();
        for (.., seq) in by_rank {
            if blocks.len() < BLOCKS_MAX {
                blocks.insert(*seq);
            }
        }
        Some((LogEvaluator::sighting(self.regrouped.clone(), log, *blocks.first()?), blocks))
    }

    /// Returns an evaluator for a log of this node, unless none of its blocks before `end` is due. The blocks to feed it
    /// begin at [`LogEvaluator::first_unseen`].
    pub fn evaluator(&self, log: LogId, end: u64, sealed: impl Fn(u64) -> Option<Timestamp>) -> Option<LogEvaluator> {
        let first = (0..end).rev().take_while(|seq| sealed(*seq) >= Some(self.from)).last()?;
        let mut evaluator = LogEvaluator::catching_up(self.book.clone(), log, first);
        evaluator.switch_log(log, Counts::resume(log, first, &self.book.rules, &self.counted), first);
        Some(evaluator)
    }
}
