//! An incident as it should be, given the proposals that belong to it.

use std::borrow::Cow;
use std::sync::Arc;

use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, IncidentId, Timestamp};

use super::offer::Offer;
use crate::incidents::{Case, Decided, Ending, Excerpt, LastEpisode};

#[derive(Debug)]
pub(super) struct Draft {
    /// `None` if it has yet to be opened.
    pub(super) recorded: Option<Arc<Case>>,
    pub(super) case: Case,
    pub(super) decided: Decided,
    /// The offers that support it, earliest first.
    pub(super) offers: Vec<IncidentId>,
    /// The events of those.
    offered_events: u64,
    /// The last event that those list.
    last_offered: Option<EventId>,
    /// What the offer at hand has in common with earlier incidents.
    pub(super) shared: Option<SharedPart>,
    /// Whether late events or an erasure have taken away its evidence.
    pub(super) is_refuted: bool,
    /// The incidents that those offers are about, including this one.
    pub(super) rivals: Vec<IncidentId>,
    /// Whether it takes in other incidents.
    pub(super) is_merged: bool,
    /// The excerpts to record with it.
    pub(super) excerpts: Vec<Excerpt>,
    /// Whether it has no labels, and its events are being fetched.
    pub(super) awaits_labels: bool,
    /// Whether it may change in a way that decides who is notified, once this node knows more.
    pub(super) is_in_doubt: bool,
}

/// The beginning of an episode, which belongs to earlier incidents.
#[derive(Clone, Copy, Debug)]
pub(super) struct SharedPart {
    pub(super) events: u64,
    pub(super) until: Timestamp,
}

impl Draft {
    pub(super) fn new(recorded: Option<Arc<Case>>, case: Case, decided: Decided) -> Draft {
        let (offers, rivals, excerpts) = Default::default();
        Draft {
            recorded,
            case,
            decided,
            offers,
            offered_events: 0,
            last_offered: None,
            shared: None,
            is_refuted: false,
            rivals,
            is_merged: false,
            excerpts,
            awaits_labels: false,
            is_in_doubt: false,
        }
    }

    pub(super) fn is_over(&self) -> bool {
        self.decided.resolution(&self.case).is_some()
    }

    /// Whether an entry has ended it, and no evidence has undone that.
    pub(super) fn stays_ended(&self) -> bool {
        self.case.ending.end().is_some() && self.recorded.as_ref().is_some_and(|it| it.ending == self.case.ending)
    }

    pub(super) fn fresh(&self) -> Timestamp {
        self.decided.fresh(&self.case)
    }

    /// Whether a case has evidence from after a person has resolved this one.
    pub(super) fn would_be_reopened_by(&self, other: &Case) -> bool {
        self.decided.resolved_at().is_some_and(|at| (self.case.episode.due..other.episode.due).contains(&at))
    }

    /// Takes in the evidence of an offer. Offers come in the order of their beginnings.
    pub(super) fn extend(&mut self, offer: &Offer) {
        let offered = &offer.proposal.case;
        let is_latest = offered.episode.due >= self.case.episode.due;
        // Evidence that was too late once stays so, even if `page_within` has been raised since.
        let was_judged = |it: &Case| offered.episode.due <= it.episode.due && it.filing.stated < offer.at;
        let is_judged_again = offered.is_of_log_rule() && self.recorded.as_deref().is_some_and(was_judged);
        if is_latest && offer.is_timely && !is_judged_again {
            self.case.late = false;
        }
        // Evidence that is too late for a page is listed, but does not undo a person's resolution.
        if offer.is_timely || !self.would_be_reopened_by(offered) {
            self.case.episode.due = self.case.episode.due.max(offered.episode.due);
        }
        let own_part = self.own_part(&offered.episode);
        self.count(&own_part);
        self.list_evidence(&own_part, is_latest);

        let case = &mut self.case;
        case.episode.from = case.episode.from.min(own_part.from);
        case.episode.to = case.episode.to.max(offered.episode.to);
        case.at_least |= offered.at_least;
        case.sole_site = case.sole_site.filter(|site| offered.sole_site == Some(*site));
        case.authors.extend(&offered.authors);
        if is_latest {
            case.episode.unheard.clone_from(&offered.episode.unheard);
            case.lifecycle = offered.lifecycle;
            case.chart.clone_from(&offered.chart);
        }
        if is_latest && offered.alert.is_some() {
            case.episode.severity = offered.episode.severity;
        } else if is_latest {
            case.description.clone_from(&offered.description);
        }
        // The title of a log rule's incident stays, because silences and routes may name it.
        if is_latest && offered.alert.is_some() && !offered.lacks_labels {
            case.episode.title.clone_from(&offered.episode.title);
        }
    }

    /// Returns an episode without what belongs to earlier incidents.
    fn own_part<'e>(&self, offered: &'e Episode) -> Cow<'e, Episode> {
        let Some(shared) = self.shared else { return Cow::Borrowed(offered) };
        let Episode { from, evidence, .. } = self.case.episode.clone();
        Cow::Owned(Episode { from, evidence, count: offered.count.saturating_sub(shared.events), ..offered.clone() })
    }

    /// Adds the events of an episode to those of the earlier ones. It changes nothing the second time.
    fn count(&mut self, offered: &Episode) {
        let Case { episode, filing, .. } = &mut self.case;
        let last = &mut filing.last_episode;
        if offered.from > episode.to {
            *last = LastEpisode { from: offered.from, events_before: episode.count };
        } else if offered.to < episode.from {
            last.events_before = last.events_before.saturating_add(offered.count);
            episode.count = episode.count.saturating_add(offered.count);
        }
        let is_last = offered.to >= last.from;
        let before = if is_last && offered.from > episode.from { last.events_before } else { 0 };
        self.offered_events = self.offered_events.saturating_add(offered.count);
        episode.count = episode.count.max(before.saturating_add(offered.count)).max(self.offered_events);
    }

    fn list_evidence(&mut self, offered: &Episode, is_latest: bool) {
        let Episode { from, evidence, .. } = &mut self.case.episode;
        let previous = std::mem::replace(&mut self.last_offered, offered.evidence.last().copied());
        if offered.from <= *from && is_latest {
            return evidence.clone_from(&offered.evidence);
        }
        // Ids do not tell the times of their events, so only the order of both lists says where an event belongs.
        let after_shared = evidence.iter().rposition(|listed| offered.evidence.contains(listed)).map_or(0, |at| at + 1);
        let after_previous = evidence.iter().position(|listed| Some(*listed) == previous).map(|at| at + 1);
        let mut place = match after_previous {
            _ if offered.from < *from => after_shared,
            Some(after_previous) if !is_latest => after_previous.max(after_shared),
            _ => evidence.len(),
        };
        for event in offered.evidence.iter().rev() {
            match evidence.iter().position(|listed| listed == event) {
                Some(listed_at) => place = listed_at,
                None => evidence.insert(place, *event),
            }
        }
        evidence.truncate(EPISODE_EVIDENCE_MAX);
    }

    /// Takes in another account of the same problem.
    pub(super) fn absorb(&mut self, other: Draft) {
        self.case = self.case.clone().joined(&other.case);
        self.offers.extend(other.offers);
        self.rivals.extend(other.rivals);
        self.is_merged |= other.recorded.is_some();
        self.recorded = self.recorded.take().or(other.recorded);
    }

    /// Whether it differs from its records in more than the amount of its evidence.
    pub(super) fn needs_entry(&self) -> bool {
        let Some(recorded) = &self.recorded else { return true };
        let is_amended = self.case.ending.end().is_some() && self.case.episode.due > recorded.episode.due;
        essence(recorded) != essence(&self.case) || is_amended || self.is_merged || !self.excerpts.is_empty()
    }

    /// Returns the recorded incident with those changes that count at once, if there are any.
    pub(super) fn progress(&self) -> Option<Case> {
        let recorded = self.recorded.as_deref().filter(|_| !self.is_merged)?;
        let mut case = if recorded.ending.end().is_some() { recorded.clone() } else { self.case.clone() };
        case.episode.aliases.clone_from(&self.case.episode.aliases);
        case.episode.title.clone_from(&recorded.episode.title);
        case.episode.severity = recorded.episode.severity;
        case.filing.version = recorded.filing.version;
        let case =
            Case { ending: recorded.ending, late: recorded.late, has_more_hosts: recorded.has_more_hosts, ..case };
        (case != *recorded).then_some(case)
    }

    /// Whether it is about to end. A member that is behind may be wrong about that, however close it is to the events.
    pub(super) fn is_ending(&self) -> bool {
        matches!(self.case.ending, Ending::Ended(_))
    }
}

/// Returns what only an entry may change.
fn essence(case: &Case) -> impl PartialEq + use<'_> {
    let Case { episode, ending, late, has_more_hosts, filing, .. } = case;
    (&episode.title, episode.severity, ending, late, has_more_hosts, filing.version)
}
