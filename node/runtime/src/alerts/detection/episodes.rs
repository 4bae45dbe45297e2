//! Derives episodes from the findings of all nodes. Nodes with the same findings derive the same episodes.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::{Control, Erasures};
use vigil_detect::correlate::Revision;
use vigil_detect::finding::Cursor;
use vigil_detect::window::{Learning, Observation, Outage, Partial, Windows, read_partial};
use vigil_detect::{Correlator, Finding, Rule, RuleKind};
use vigil_lifecycle::Lifecycle;
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Class, Episode, EventId, NodeId, Record, RequestId, Timestamp};
use vigil_respond::Ending;

use super::stragglers::Stragglers;
use crate::alerts::overflow::{Held, Overflow};
use crate::alerts::roster::PeerWatermarks;
use crate::alerts::rules::ActiveRules;

/// How often window rules are evaluated.
const EVALUATE_EVERY_MS: i64 = 1_000;

/// A record of class findings that detection wrote.
pub(super) enum FindingsRecord {
    /// A rule matched an event.
    Finding(Finding),
    /// One node's count for a window.
    Partial(Partial),
    /// How far a node has evaluated the rules on its log.
    Cursor(Cursor),
}

/// Parses a record. Returns `None` if it is of another kind or malformed, since the bytes are untrusted, and if a stolen
/// key has signed it beyond its removal.
pub(super) fn read(id: EventId, record: &Record<'_>, me: &NodeId, control: &Control) -> Option<FindingsRecord> {
    if control.hidden_from(me, &id.log).is_some_and(|from| id.seq >= from) {
        return None;
    }
    let author = id.log.node;
    if let Some(finding) = Finding::read(record) {
        // Only the node that ingested an event evaluates the rules on it.
        return (finding.event.log.node == author).then_some(FindingsRecord::Finding(finding));
    }
    if let Some(partial) = read_partial(record, author) {
        return partial.ok().map(FindingsRecord::Partial);
    }
    let cursor = Cursor::read(record)?;
    (cursor.log.node == author).then_some(FindingsRecord::Cursor(cursor))
}

/// An episode with all that only the counts and findings in memory can tell about it.
pub(super) struct Assessed {
    pub(super) revision: Revision,
    pub(super) sole_site: Option<NodeId>,
    pub(super) authors: BTreeSet<NodeId>,
    pub(super) observation: Option<Observation>,
    pub(super) ending: Ending,
    pub(super) lifecycle: Option<Lifecycle>,
}

/// Builds episodes according to the active rules.
pub(super) struct EpisodeBuilder {
    me: NodeId,
    correlator: Correlator,
    windows: Windows,
    indexes: BTreeMap<String, usize>,
    active: ActiveRules,
    evaluated: Timestamp,
    /// Erasure requests already applied, with their event counts at that time.
    erased: BTreeMap<RequestId, u64>,
    /// The erasures as last applied.
    applied: Erasures,
    /// Revisions from reading the log back, until the next [`EpisodeBuilder::update_episodes`].
    replayed: Vec<Revision>,
    pub(super) stragglers: Stragglers,
}

impl EpisodeBuilder {
    /// Starts without findings; the caller feeds those from [`EpisodeBuilder::reads_from`] on.
    pub(super) fn new(me: NodeId, active: ActiveRules, now: Timestamp, window_bytes: usize) -> EpisodeBuilder {
        let correlator = Correlator::new(&active.rules);
        let windows = Windows::with_memory(&active.rules, now, window_bytes);
        for (rule, why) in correlator.refused() {
            tracing::warn!(rule, %why, "a correlation is not evaluated");
        }
        let indexes = active.rules.iter().enumerate().map(|(index, rule)| (rule.id.clone(), index)).collect();
        EpisodeBuilder {
            me,
            correlator,
            windows,
            indexes,
            active,
            evaluated: Timestamp::MIN,
            erased: BTreeMap::new(),
            applied: Erasures::default(),
            replayed: Vec::new(),
            stragglers: Stragglers::default(),
        }
    }

    /// Returns the earliest event time at which findings are relevant.
    pub(super) fn reads_from(&self, now: Timestamp) -> Timestamp {
        self.correlator.reads_from(now).min(self.windows.reads_from())
    }

    /// Returns the rule with this id.
    pub(super) fn rule(&self, id: &str) -> Option<&Rule> {
        self.indexes.get(id).map(|index| &self.active.rules[*index])
    }

    /// Reports memory use and overflow. The notifying worker adds what concerns incidents.
    pub(super) fn overflowing(&self) -> Overflow {
        let rules = self.windows.impaired().map(str::to_owned).collect();
        let held = Held { window_bytes: self.windows.bytes(), findings: self.correlator.held(), incidents: 0 };
        let full = self.windows.overflowing().count();
        Overflow { held, full, rules, findings: self.correlator.lost(), ..Overflow::default() }
    }

    /// Adds a finding, unless its event was erased.
    pub(super) fn add_finding(&mut self, finding: &Finding, control: &Control) {
        if self.admits(finding, control) {
            self.correlator.add(finding);
        }
    }

    /// Like [`EpisodeBuilder::add_finding`], while the log is read back.
    pub(super) fn replay_finding(&mut self, finding: &Finding, control: &Control, now: Timestamp) {
        if self.admits(finding, control) {
            self.replayed.extend(self.correlator.replay(finding, now));
        }
    }

    fn admits(&mut self, finding: &Finding, control: &Control) -> bool {
        !control.erasures().contains(&finding.event)
            && (!self.is_limited(finding.event.log.node, control) || self.correlator.admits_restricted())
    }

    /// Whether an author must leave memory for the other sites.
    fn is_limited(&self, author: NodeId, control: &Control) -> bool {
        author != self.me && control.is_restricted(&author)
    }

    /// Adds a partial count.
    pub(super) fn add_partial(&mut self, partial: &Partial, control: &Control) {
        if self.is_limited(partial.log.node, control) {
            self.windows.add_restricted(partial);
        } else if self.windows.is_premature(partial) {
            self.stragglers.add_premature(partial);
        } else {
            self.windows.add(partial);
        }
    }

    /// Notes that a partial count is new, and so must be evaluated however old its window is.
    pub(super) fn note_arrival(&mut self, partial: &Partial) {
        if self.windows.is_overdue(partial) {
            self.stragglers.add_overdue(partial);
        }
    }

    /// Takes over the old counts that the builder for the previous rules has yet to evaluate.
    pub(super) fn inherit_backlogs(&mut self, previous: &mut EpisodeBuilder) {
        std::mem::swap(&mut self.stragglers, &mut previous.stragglers);
        self.stragglers.premature = previous.stragglers.premature;
    }

    /// Whether a count is old, and no backlog takes it, because its rule is about too few events.
    pub(super) fn needs_history(&self, partial: &Partial) -> bool {
        self.is_bygone(&partial.rule, partial.start) && self.is_shortfall(&partial.rule)
    }

    pub(super) fn is_shortfall(&self, rule: &str) -> bool {
        self.rule(rule).is_some_and(|rule| matches!(&rule.kind, RuleKind::Window(window) if window.test.is_shortfall()))
    }

    pub(super) fn is_bygone(&self, rule: &str, start: Timestamp) -> bool {
        self.windows.is_bygone(rule, start)
    }

    pub(super) fn compared_from(&self, episode: &Episode) -> Option<Timestamp> {
        self.windows.compared_from(episode)
    }

    pub(super) fn note_outage(&mut self, outage: Outage) {
        self.windows.note_outage(outage);
    }

    pub(super) fn inherit_outages(&mut self, previous: &EpisodeBuilder) {
        self.windows.inherit_outages(&previous.windows);
    }

    pub(super) fn assess(&self, mut revision: Revision, control: &Control) -> Assessed {
        let sole_site = self.attribute(&mut revision, control);
        let episode = &revision.episode;
        Assessed {
            sole_site,
            authors: self.authors(&revision),
            observation: self.windows.observation(episode),
            ending: self.windows.ended_at(episode).map_or(Ending::WhenQuiet, Ending::Ended),
            lifecycle: self.windows.lifecycle(episode),
            revision,
        }
    }

    /// Returns the rules that cannot fire yet, by id.
    pub(super) fn learning(&self) -> BTreeMap<String, Learning> {
        self.windows.learning().map(|(rule, learning)| (rule.to_owned(), learning)).collect()
    }

    /// Returns the restricted member that all events of an episode come from, if there is one.
    ///
    /// If a full member has an event in it, that becomes the first evidence. Labels are read from there, and a restricted
    /// member could otherwise choose some that a silence matches.
    fn attribute(&self, revision: &mut Revision, control: &Control) -> Option<NodeId> {
        let is_trusted = |event: &EventId| control.is_trusted(&event.log, event.seq);
        let site = revision.episode.evidence.first().filter(|event| !is_trusted(event))?.log.node;
        let held = self.first_events(revision);
        let evidence = &mut revision.episode.evidence;
        let known: Vec<EventId> =
            evidence.iter().chain(held.iter().flat_map(|first| first.values())).copied().collect();
        if let Some(trusted) = known.iter().copied().find(is_trusted) {
            evidence.retain(|event| *event != trusted);
            evidence.insert(0, trusted);
            evidence.truncate(EPISODE_EVIDENCE_MAX);
        }
        let is_all_known = held.is_some() && !revision.at_least;
        (is_all_known && known.iter().all(|event| event.log.node == site)).then_some(site)
    }

    /// Returns the nodes that have received the events of an episode, unless it lists all events itself.
    fn authors(&self, revision: &Revision) -> BTreeSet<NodeId> {
        if revision.episode.count <= revision.episode.evidence.len() as u64 {
            return BTreeSet::new();
        }
        self.first_events(revision).unwrap_or_default().into_keys().collect()
    }

    fn first_events(&self, revision: &Revision) -> Option<BTreeMap<NodeId, EventId>> {
        self.windows.first_events(&revision.episode).or_else(|| self.correlator.first_events(revision))
    }

    pub(super) fn next_evaluation(&self) -> Timestamp {
        self.evaluated.plus_millis(EVALUATE_EVERY_MS)
    }

    /// Returns new and changed episodes. The log was processed up to `upto`, so absence cannot be inferred for later
    /// times. `watermarks` returns the time up to which each member's data is complete locally.
    pub(super) fn update_episodes(
        &mut self,
        control: &Control,
        now: Timestamp,
        upto: Timestamp,
        watermarks: impl FnOnce() -> PeerWatermarks,
    ) -> Vec<Revision> {
        self.apply_erasures(control);
        let mut changed = std::mem::take(&mut self.replayed);
        changed.extend(self.correlator.settle(now));
        if now >= self.evaluated.plus_millis(EVALUATE_EVERY_MS) && upto > Timestamp::MIN {
            self.evaluated = now;
            let evaluated = self.windows.judge(upto, &watermarks()).into_iter();
            changed.extend(evaluated.map(|episode| Revision { episode, late: false, at_least: false }));
        }
        changed
    }

    fn apply_erasures(&mut self, control: &Control) {
        if self.applied.is_same(control.erasures()) {
            return;
        }
        self.applied = control.erasures().clone();
        let mut newly_erased = BTreeSet::new();
        for (id, request) in control.erasures().requests() {
            if self.erased.insert(*id, request.events()) == Some(request.events()) {
                continue;
            }
            let bodies = request.bodies().filter(|(_, _, class, _)| *class == Class::Logs);
            newly_erased.extend(bodies.flat_map(|(log, seq, class, offsets)| {
                let log = *log;
                offsets.iter().map(move |offset| EventId { log, seq, class, offset: *offset })
            }));
        }
        if !newly_erased.is_empty() {
            self.correlator.remove(&newly_erased);
        }
    }
}
