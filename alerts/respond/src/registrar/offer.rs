//! A proposal that the registrar holds, with what it has found out about it.

use vigil_lifecycle::Arrival;
use vigil_model::{Episode, IncidentId, Timestamp};

use super::inputs::{Proposal, Retest, Source};
use super::{Facts, Pattern};
use crate::incidents::Ending;
use crate::settings::Settings;

#[derive(Debug)]
pub(super) struct Offer {
    pub(super) proposal: Proposal,
    /// When it last changed.
    pub(super) at: Timestamp,
    /// Whether it was news at that time. The notifier never judges that again.
    pub(super) is_timely: bool,
    /// Whether it began under release 0.2.
    pub(super) is_imported: bool,
    pub(super) retest: Retest,
    /// Whether its incident has an excerpt for each of its hosts.
    pub(super) is_labelled: bool,
    /// Since when it has waited for events that this node lacks.
    pub(super) waits_since: Option<Timestamp>,
}

impl Offer {
    /// `previous` is the offer that it replaces.
    pub(super) fn new(
        mut proposal: Proposal,
        previous: Option<Offer>,
        facts: &Facts,
        settings: &Settings,
        now: Timestamp,
    ) -> Offer {
        if let (Source::Report, Some(previous)) = (&proposal.source, &previous) {
            proposal.case = proposal.case.with_report(&previous.proposal.case);
        }
        let is_imported = facts.upgraded_at.is_some_and(|at| proposal.case.episode.from < at);
        let mut offer = Offer {
            proposal,
            at: now,
            is_timely: false,
            is_imported,
            retest: Retest::Unknown,
            is_labelled: false,
            waits_since: None,
        };
        if let Some(previous) = previous {
            offer.is_imported |= previous.is_imported;
            offer.waits_since = previous.waits_since;
            if offer.has_events_of(&previous) {
                offer.retest = previous.retest;
                offer.is_labelled = previous.is_labelled;
            }
        }
        offer.judge(facts, settings, now);
        offer
    }

    pub(super) fn judge(&mut self, facts: &Facts, settings: &Settings, now: Timestamp) {
        self.at = now;
        self.is_timely = self.is_news(facts, settings, now);
    }

    pub(super) fn episode(&self) -> &Episode {
        &self.proposal.case.episode
    }

    pub(super) fn names(&self) -> impl Iterator<Item = IncidentId> {
        self.proposal.case.names()
    }

    fn has_events_of(&self, other: &Offer) -> bool {
        let examples = self.proposal.detection().zip(other.proposal.detection());
        examples.is_some_and(|(own, other)| own.examples == other.examples)
            && self.episode().evidence == other.episode().evidence
    }

    /// Returns when its latest evidence reached any node.
    pub(super) fn arrived(&self) -> Timestamp {
        let arrived = self.proposal.detection().and_then(|detection| detection.arrived);
        arrived.map_or(self.episode().due, |arrived| arrived.max(self.episode().due))
    }

    /// Like [`Offer::arrived`], without the events that were too late for a page.
    pub(super) fn arrived_in_time(&self, settings: &Settings) -> Timestamp {
        if self.arrivals().is_empty() {
            return self.arrived();
        }
        let timely = self.arrivals().iter().filter(|arrival| arrival.delay_ms() <= settings.page_within);
        timely.map(|arrival| arrival.by).fold(self.episode().due, Timestamp::max).min(self.arrived())
    }

    fn arrivals(&self) -> &[Arrival] {
        self.proposal.detection().map_or(&[], |detection| &detection.arrivals)
    }

    /// Returns since when release 0.2 has listed it. A backfill is listed from its arrival.
    pub(super) fn first_listed(&self, settings: &Settings) -> Timestamp {
        let is_backfill = self.arrived() > self.episode().due.plus_millis(settings.page_within);
        if is_backfill { self.arrived() } else { self.episode().from }
    }

    /// Whether all its evidence had arrived before its rule was last edited. An edit opens no incidents about the past.
    pub(super) fn precedes_rule(&self, facts: &Facts) -> bool {
        facts.rule_of(&self.proposal.case).is_some_and(|rule| self.arrived() < rule.activated)
    }

    /// Whether it rests on what an earlier version of its rule has found, so that the present one may not want it.
    pub(super) fn may_be_outdated(&self, facts: &Facts) -> bool {
        let is_correlation = facts.rule_of(&self.proposal.case).is_some_and(|it| it.pattern == Pattern::Correlation);
        let is_inherited = self.proposal.detection().is_some_and(|detection| detection.is_inherited);
        is_inherited || (is_correlation && self.is_timely && !self.is_imported && self.precedes_rule(facts))
    }

    pub(super) fn is_shortfall(&self, facts: &Facts) -> bool {
        facts.rule_of(&self.proposal.case).is_some_and(|rule| rule.pattern == Pattern::Shortfall)
    }

    /// Whether its rule may lack events only because a version in between has not counted them, as after a typing error.
    pub(super) fn may_be_uncounted(&self, facts: &Facts) -> bool {
        let Some(rule) = facts.rule_of(&self.proposal.case).filter(|rule| rule.pattern == Pattern::Shortfall) else {
            return false;
        };
        let Episode { from, to, .. } = *self.episode();
        let last_event = self.proposal.detection().and_then(|it| it.arrived).map_or(from, |arrived| arrived.min(from));
        let [Some(until), earlier @ ..] = rule.recounts else { return false };
        let Some(since) = earlier.into_iter().flatten().filter(|at| *at > last_event).min() else { return false };
        let has_counted_window = from.plus(rule.span) <= since || until.plus(rule.span) <= to;
        let is_negligible = until <= since.plus(rule.span / 100);
        !has_counted_window && !is_negligible
    }

    /// Returns when the last counts of an earlier version of its rule have arrived, if it rests on that version.
    pub(super) fn last_counts_arrive_by(&self, facts: &Facts) -> Option<Timestamp> {
        const WRITTEN_WITHIN_MS: i64 = 15_000;
        let is_inherited = self.proposal.detection()?.is_inherited;
        let rule = facts.rule_of(&self.proposal.case).filter(|_| is_inherited)?;
        Some(rule.activated.plus_millis(WRITTEN_WITHIN_MS))
    }

    /// Returns the milliseconds that its recent events took to reach a node, if that is known.
    pub(super) fn delay(&self) -> Option<i64> {
        self.arrivals().iter().map(|arrival| arrival.delay_ms()).max()
    }

    fn is_news(&self, facts: &Facts, settings: &Settings, now: Timestamp) -> bool {
        let case = &self.proposal.case;
        let due = case.episode.due;
        if case.late {
            return false;
        }
        if now <= due.plus_millis(settings.page_within) {
            return true;
        }
        if self.is_imported {
            return false;
        }
        match case.ending {
            Ending::Ended(_) => false,
            Ending::WhenReported => true,
            // The events were punctual, and only this node is late: it was down, or a partition has hidden a part of them.
            Ending::WhenQuiet => {
                let was_punctual = self.delay().is_some_and(|delay| delay <= settings.page_within);
                was_punctual && !self.precedes_rule(facts) && now < due.plus_millis(settings.resolve_after)
            }
        }
    }
}
