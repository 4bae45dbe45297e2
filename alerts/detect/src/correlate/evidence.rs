//! Builds an episode from its evidence.

use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, Timestamp};

use super::occurrence::Occurrence;
use super::plan::{Kind, Plan};
use super::reported::ReportedEpisode;

/// The occurrences that support an episode: at least one, in order.
pub(super) struct Evidence<'a> {
    pub(super) plan: &'a Plan,
    pub(super) group: &'a GroupKey,
    pub(super) seen: &'a [Occurrence],
}

impl Evidence<'_> {
    /// Builds the episode. `begin` is the start of the aligned interval, if there is one. Previously reported episodes
    /// in `reported` avoid recomputing aliases.
    pub(super) fn episode(&self, begin: Timestamp, reported: &[ReportedEpisode]) -> Episode {
        let first = &self.seen[0];
        let last = &self.seen[self.seen.len() - 1];
        let evidence: Vec<EventId> = self.events().map(|occurrence| occurrence.event).collect();
        let (anchor, aliases) = match &self.plan.kind {
            Kind::Aligned(_) => (begin, Vec::new()),
            Kind::Sliding(_) => (first.time, self.aliases(&evidence, reported)),
        };
        Episode {
            id: self.name(anchor),
            aliases,
            rule: self.plan.rule.clone(),
            title: self.plan.title.clone(),
            severity: self.plan.severity,
            group: *self.group,
            from: first.time,
            to: last.time,
            due: last.time,
            count: self.count(),
            evidence,
            unheard: Vec::new(),
            withdrawn: false,
        }
    }

    fn name(&self, anchor: Timestamp) -> IncidentId {
        IncidentId::of(&self.plan.rule, self.group, anchor)
    }

    /// Returns the first distinct events.
    fn events(&self) -> impl Iterator<Item = &Occurrence> {
        self.seen.chunk_by(|a, b| a.event == b.event).take(EPISODE_EVIDENCE_MAX).map(|same| &same[0])
    }

    /// Counts distinct events. Only occurrences from inner correlations can repeat an event, so others need no check.
    fn count(&self) -> u64 {
        let twice = match &self.plan.kind {
            Kind::Sliding(sliding) if sliding.outer => {
                self.seen.windows(2).filter(|pair| pair[0].event == pair[1].event).count()
            }
            Kind::Sliding(_) | Kind::Aligned(_) => 0,
        };
        (self.seen.len() - twice) as u64
    }

    /// Returns the ids that the episode has on nodes that lack its first findings: one derived from each of its first
    /// events.
    fn aliases(&self, evidence: &[EventId], reported: &[ReportedEpisode]) -> Vec<IncidentId> {
        let begin = self.seen[0].time;
        let known = reported
            .binary_search_by_key(&begin, |reported| reported.episode.from)
            .ok()
            .map(|place| &reported[place].episode);
        let known = known.filter(|known| evidence.starts_with(&known.evidence));
        let (mut aliases, named) = known.map_or((Vec::new(), 0), |known| (known.aliases.clone(), known.evidence.len()));
        for occurrence in self.events().skip(named).filter(|occurrence| occurrence.time != begin) {
            let name = self.name(occurrence.time);
            if let Err(place) = aliases.binary_search(&name) {
                aliases.insert(place, name);
            }
        }
        aliases
    }
}
