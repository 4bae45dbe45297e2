//! Derives episodes from the findings of all nodes. Nodes with the same findings propose the same episodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_detect::correlate::{CorrelateError, Revision};
use vigil_detect::finding::Cursor;
use vigil_detect::window::{Learning, Outage, Partial, Windows, read_partial};
use vigil_detect::{Correlator, Finding, Provenance};
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, NodeId, Record, Timestamp};
use vigil_respond::registrar::{Detection, DetectionProgress, Proposal, Source};
use vigil_respond::{Case, EndReason, Ending, Labels};

use crate::{Replica, RuleBook};

/// How often window rules are evaluated.
const EVALUATE_EVERY_MS: i64 = 1_000;
/// How long before their window the counts that were ahead of the clock are read again.
const LEAD: Duration = Duration::from_secs(60 * 60);

/// A record of class findings that detection wrote.
pub enum DetectionRecord {
    /// A rule matched an event.
    Finding(Finding),
    /// One node's count for a window.
    Partial(Partial),
    /// How far a node has evaluated the rules on its log.
    Cursor(Cursor),
}

impl DetectionRecord {
    /// Returns `None` if the record is of another kind or malformed, since the bytes are untrusted.
    pub fn read(record: &Record<'_>, author: NodeId) -> Option<DetectionRecord> {
        if let Some(finding) = Finding::read(record) {
            // Only the node that ingested an event evaluates the rules on it.
            return (finding.event.log.node == author).then_some(DetectionRecord::Finding(finding));
        }
        if let Some(partial) = read_partial(record, author) {
            return partial.ok().map(DetectionRecord::Partial);
        }
        let cursor = Cursor::read(record)?;
        (cursor.log.node == author).then_some(DetectionRecord::Cursor(cursor))
    }
}

/// The memory that detection uses, and what it has dropped.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Load {
    pub window_bytes: usize,
    pub findings: usize,
    /// Number of window rules that have dropped counts.
    pub crowded_rules: usize,
    /// Those of them that may miss current events.
    pub impaired_rules: Vec<String>,
    /// Number of findings dropped before any correlation saw them.
    pub lost_findings: u64,
}

/// Builds the episodes of one set of rules.
pub struct Episodes {
    me: NodeId,
    book: Arc<RuleBook>,
    correlator: Correlator,
    windows: Windows,
    evaluated: Timestamp,
    /// Revisions from reading the log back, until the next [`Episodes::propose`].
    replayed: Vec<Revision>,
    /// The earliest window that was ignored for being ahead of the clock.
    premature: Option<Timestamp>,
}

impl Episodes {
    /// Starts without findings; the caller replays those from [`Episodes::reads_from`] on.
    pub fn new(me: NodeId, book: Arc<RuleBook>, now: Timestamp, window_bytes: usize) -> Episodes {
        let correlator = Correlator::new(&book.rules);
        let mut windows = Windows::with_memory(&book.rules, now, window_bytes);
        for (rule, activation) in book.activations() {
            activation.resumed_at.into_iter().for_each(|at| windows.resume(rule, at));
        }
        Episodes { me, book, correlator, windows, evaluated: Timestamp::MIN, replayed: Vec::new(), premature: None }
    }

    pub fn book(&self) -> &Arc<RuleBook> {
        &self.book
    }

    /// Returns the correlations that are not evaluated, with the reasons.
    pub fn refused(&self) -> &[(String, CorrelateError)] {
        self.correlator.refused()
    }

    /// Returns the earliest event time at which findings are relevant.
    pub fn reads_from(&self, now: Timestamp) -> Timestamp {
        self.correlator.reads_from(now).min(self.windows.reads_from())
    }

    pub fn load(&self) -> Load {
        Load {
            window_bytes: self.windows.bytes(),
            findings: self.correlator.held(),
            crowded_rules: self.windows.overflowing().count(),
            impaired_rules: self.windows.impaired().map(str::to_owned).collect(),
            lost_findings: self.correlator.lost(),
        }
    }

    /// Adds a record that has just arrived.
    pub fn add(&mut self, record: &DetectionRecord, replica: &dyn Replica) {
        match record {
            DetectionRecord::Finding(finding) if self.admits(finding, replica) => self.correlator.add(finding),
            DetectionRecord::Partial(partial) => self.add_partial(partial, replica),
            DetectionRecord::Finding(_) | DetectionRecord::Cursor(_) => {}
        }
    }

    /// Like [`Episodes::add`], while the log is read back.
    pub fn replay(&mut self, record: &DetectionRecord, replica: &dyn Replica, now: Timestamp) {
        match record {
            DetectionRecord::Finding(finding) if self.admits(finding, replica) => {
                self.replayed.extend(self.correlator.replay(finding, now));
            }
            DetectionRecord::Partial(partial) => self.add_partial(partial, replica),
            DetectionRecord::Finding(_) | DetectionRecord::Cursor(_) => {}
        }
    }

    fn admits(&mut self, finding: &Finding, replica: &dyn Replica) -> bool {
        let is_limited = self.is_limited(finding.event.log.node, replica);
        !replica.is_erased(&finding.event) && (!is_limited || self.correlator.admits_restricted())
    }

    /// Whether an author must leave memory for the other sites.
    fn is_limited(&self, author: NodeId, replica: &dyn Replica) -> bool {
        author != self.me && replica.is_restricted(&author)
    }

    fn add_partial(&mut self, partial: &Partial, replica: &dyn Replica) {
        if self.is_limited(partial.log.node, replica) {
            self.windows.add_restricted(partial);
        } else if self.windows.is_premature(partial) {
            self.premature = Some(self.premature.map_or(partial.start, |earliest| earliest.min(partial.start)));
        } else {
            self.windows.add(partial);
        }
    }

    /// Removes the findings of erased events.
    pub fn erase(&mut self, events: &BTreeSet<EventId>) {
        self.correlator.remove(events);
    }

    /// Whether counts were ignored because they are over a day ahead of this node's clock.
    pub fn has_premature_counts(&self) -> bool {
        self.premature.is_some()
    }

    /// Whether the clock has caught up with those, so that the log must be read again.
    pub fn needs_reload(&self, now: Timestamp) -> bool {
        self.premature.is_some_and(|start| start <= now.plus(LEAD))
    }

    /// Whether a count is too old to be evaluated here, and needs episodes whose clock is set back.
    pub fn is_overdue(&self, partial: &Partial) -> bool {
        self.windows.is_overdue(partial)
    }

    /// Whether an episode began too long ago to be proposed here.
    pub fn is_bygone(&self, episode: &Episode) -> bool {
        self.windows.is_bygone(&episode.rule, episode.from)
    }

    /// Returns the time from which earlier counts decide on an episode; `None` if only its own do.
    pub fn compared_from(&self, episode: &Episode) -> Option<Timestamp> {
        self.windows.compared_from(episode)
    }

    pub fn note_outage(&mut self, outage: Outage) {
        self.windows.note_outage(outage);
    }

    /// Takes over the outages that were known under the previous rules.
    pub fn inherit_outages(&mut self, previous: &Episodes) {
        self.windows.inherit_outages(&previous.windows);
    }

    /// Returns the rules that cannot fire yet, by id.
    pub fn learning(&self) -> BTreeMap<String, Learning> {
        self.windows.learning().map(|(rule, learning)| (rule.to_owned(), learning)).collect()
    }

    pub fn next_evaluation(&self) -> Timestamp {
        self.evaluated.plus_millis(EVALUATE_EVERY_MS)
    }

    /// Returns the new and changed episodes. The log was processed up to `upto`, so absence cannot be inferred for later
    /// times. `watermarks` returns the time up to which each member's data is complete locally.
    pub fn propose(
        &mut self,
        replica: &dyn Replica,
        now: Timestamp,
        upto: Timestamp,
        watermarks: impl FnOnce() -> BTreeMap<NodeId, Timestamp>,
    ) -> Vec<Proposal> {
        let mut changed = std::mem::take(&mut self.replayed);
        changed.extend(self.correlator.settle(now));
        if now >= self.next_evaluation() && upto > Timestamp::MIN {
            self.evaluated = now;
            let evaluated = self.windows.judge(upto, &watermarks()).into_iter();
            changed.extend(evaluated.map(|episode| Revision { episode, late: false, at_least: false }));
        }
        changed.into_iter().map(|revision| self.proposal(revision, replica)).collect()
    }

    /// Like [`Episodes::propose`], for a time in the past whose counts are all there.
    pub fn propose_at(&mut self, replica: &dyn Replica, time: Timestamp) -> Vec<Proposal> {
        self.evaluated = Timestamp::MIN;
        self.propose(replica, time, time, BTreeMap::new)
    }

    /// Returns how far the proposals so far are complete.
    pub fn progress(&self, upto: Timestamp) -> DetectionProgress {
        DetectionProgress {
            until: if self.evaluated > Timestamp::MIN { upto } else { Timestamp::MIN },
            of_waiting_rules: self.windows.judged_until().map(|(rule, until)| (rule.to_owned(), until)).collect(),
            overflowing: self.windows.overflowing().map(|(rule, _)| rule.to_owned()).collect(),
        }
    }

    /// Adds all that only the counts and findings in memory can tell about an episode.
    fn proposal(&self, mut revision: Revision, replica: &dyn Replica) -> Proposal {
        let sole_site = self.attribute(&mut revision, replica);
        let authors = self.authors(&revision);
        let detection = self.detection(&revision, replica);
        let Revision { episode, late, at_least } = revision;
        let lifecycle = self.windows.lifecycle(&episode);
        let ended = lifecycle.and_then(|lifecycle| lifecycle.occurrence?.ended);
        let ending = ended.map_or(Ending::WhenQuiet, |at| Ending::ended(at, EndReason::Recovered));

        let mut description = self.book.rule(&episode.rule).map(|rule| rule.description.clone()).unwrap_or_default();
        let observation = self.windows.observation(&episode);
        if let Some(observation) = &observation {
            let mut sentence = observation.sentence.clone();
            if !episode.unheard.is_empty() {
                let names: Vec<String> = episode.unheard.iter().map(|node| replica.name(node)).collect();
                sentence.push_str(&format!(" The counts of {} may be missing.", names.join(", ")));
            }
            description = format!("{sentence}\n{description}").trim_end().to_owned();
        }
        let chart = observation.map(|observation| observation.chart.into());
        let unlabelled = Case::new(episode, Labels::new(), description);
        let case =
            Case { lacks_labels: true, late, at_least, ending, lifecycle, chart, sole_site, authors, ..unlabelled };
        Proposal { case, source: Source::Rule(detection) }
    }

    fn detection(&self, revision: &Revision, replica: &dyn Replica) -> Detection {
        let provenance = self.windows.provenance(&revision.episode).or_else(|| self.correlator.provenance(revision));
        let Provenance { examples, later_examples, lacks_examples, arrivals, is_inherited } =
            provenance.unwrap_or(Provenance { lacks_examples: true, ..Provenance::default() });
        // The last event of each log says it all.
        let events = examples.iter().map(|example| example.event).chain(revision.episode.evidence.iter().copied());
        let last_of_logs: BTreeMap<_, _> =
            BTreeSet::from_iter(events).into_iter().map(|event| (event.log, event)).collect();
        Detection {
            examples: examples.iter().chain(&later_examples).map(|example| (example.host, example.event)).collect(),
            lacks_examples,
            arrived: last_of_logs.values().filter_map(|event| replica.arrived(event)).max(),
            arrivals,
            is_inherited,
            is_doubtful: false,
        }
    }

    /// Returns the restricted member that all events of an episode come from, if there is one.
    ///
    /// If a full member has an event in it, that becomes the first evidence. Labels are read from there, and a restricted
    /// member could otherwise choose some that a silence matches.
    fn attribute(&self, revision: &mut Revision, replica: &dyn Replica) -> Option<NodeId> {
        let site = revision.episode.evidence.first().filter(|event| !replica.is_trusted(event))?.log.node;
        let held = self.first_events(revision);
        let evidence = &mut revision.episode.evidence;
        let known: Vec<EventId> =
            evidence.iter().chain(held.iter().flat_map(|first| first.values())).copied().collect();
        if let Some(trusted) = known.iter().copied().find(|event| replica.is_trusted(event)) {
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
}
