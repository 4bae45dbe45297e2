//! Compares episodes with those reported before, to find the new, changed and withdrawn ones.

use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, IncidentId};

/// A new or changed episode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    /// The current state. Its aliases include its previously reported ids and those of episodes merged into it.
    pub episode: Episode,
    /// Whether its events were older than the look-back when their findings arrived, or are far in the future. Such an
    /// episode is history and should not page anyone. It may share its id with an episode whose evidence is no longer
    /// held, and takes nothing from that episode.
    pub late: bool,
    /// Whether there was more evidence than is stored, so that the count is a lower bound.
    pub at_least: bool,
}

/// An episode and the ids under which it was reported before.
#[derive(Clone, Debug)]
pub(super) struct ReportedEpisode {
    pub(super) episode: Episode,
    pub(super) at_least: bool,
    /// Former ids in ascending order, excluding its current id and aliases.
    pub(super) former: Vec<IncidentId>,
}

impl ReportedEpisode {
    pub(super) fn new(episode: Episode, at_least: bool) -> ReportedEpisode {
        ReportedEpisode { episode, at_least, former: Vec::new() }
    }

    fn goes_by(&self, id: &IncidentId) -> bool {
        self.episode.id == *id || self.episode.aliases.binary_search(id).is_ok()
    }

    fn overlaps(&self, other: &ReportedEpisode) -> bool {
        self.episode.from <= other.episode.to && other.episode.from <= self.episode.to
    }

    /// Inherits the reported ids of `before`. At most as many are kept as an episode has evidence, lowest first.
    fn take_over(&mut self, before: &ReportedEpisode) {
        for id in before.former.iter().chain([&before.episode.id]) {
            if !self.goes_by(id)
                && let Err(place) = self.former.binary_search(id)
            {
                self.former.insert(place, *id);
            }
        }
        self.former.truncate(EPISODE_EVIDENCE_MAX);
    }

    fn revision(&self, late: bool) -> Revision {
        let mut episode = self.episode.clone();
        episode.aliases.extend(&self.former);
        episode.aliases.sort_unstable();
        Revision { episode, late, at_least: self.at_least }
    }
}

/// Replaces the episodes from index `stable` on with `now`, in time order, and returns the changes.
pub(super) fn revise(
    reported: &mut Vec<ReportedEpisode>,
    stable: usize,
    mut now: Vec<ReportedEpisode>,
    late: bool,
) -> Vec<Revision> {
    let mut revisions = Vec::new();
    let mut same = vec![false; now.len()];
    for old in reported.drain(stable..) {
        let named = now.iter().position(|new| new.goes_by(&old.episode.id));
        match named.or_else(|| now.iter().position(|new| new.overlaps(&old))) {
            Some(place) => {
                let new = &mut now[place];
                same[place] |= new.episode == old.episode && new.at_least == old.at_least;
                new.take_over(&old);
            }
            None => revisions.push(withdrawn(&old, late)),
        }
    }
    reported.append(&mut now);
    part(reported);
    let changed = reported[stable..].iter().zip(same).filter(|(_, same)| !same).map(|(new, _)| new.revision(late));
    revisions.extend(changed);
    revisions
}

/// Gives an episode that has split off again sole use of its id, by removing it from the former ids of others.
fn part(reported: &mut [ReportedEpisode]) {
    for place in 0..reported.len() {
        let mut former = std::mem::take(&mut reported[place].former);
        former.retain(|id| !reported.iter().any(|other| other.goes_by(id)));
        reported[place].former = former;
    }
}

fn withdrawn(old: &ReportedEpisode, late: bool) -> Revision {
    let mut revision = old.revision(late);
    revision.episode.withdrawn = true;
    revision
}
