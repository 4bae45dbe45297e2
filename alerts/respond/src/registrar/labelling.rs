//! Finds the excerpts that incidents lack.

use vigil_model::GroupKey;

use super::Desk;
use super::draft::Draft;
use super::inputs::{Detection, Excerpts, Source};
use super::offer::Offer;
use super::review::Review;
use crate::incidents::Excerpt;

/// Milliseconds after its last entry for which the labels of an ended incident are still looked for.
const RETRIED_FOR: i64 = 3_600_000;

impl<'r> Review<'r> {
    /// Labels all drafts, and puts off the new ones that wait for their events.
    pub(super) fn label_all(&mut self, desk: &mut Desk) {
        for mut draft in std::mem::take(&mut self.drafts) {
            let is_waiting = self.label(&mut draft, desk);
            draft.is_in_doubt |= is_waiting && !draft.case.lacks_labels;
            if is_waiting && draft.recorded.is_none() {
                self.deferred.extend(draft.offers);
            } else {
                self.drafts.push(draft);
            }
        }
    }

    /// Returns whether it waits for events.
    fn label(&mut self, draft: &mut Draft, desk: &mut Desk) -> bool {
        let is_history = draft.stays_ended() && !draft.case.lacks_labels;
        let mut is_waiting = false;
        let mut has_more_hosts = None;
        for id in draft.offers.clone() {
            let Some(offer) = desk.offers.get_mut(&id).filter(|_| !is_history) else { continue };
            has_more_hosts = if offer.is_labelled { Some(false) } else { self.read(draft, offer) };
            is_waiting |= has_more_hosts.is_none();
        }
        // Only its latest episode counts for that, because the earlier ones are forgotten.
        // A member that can read less than this one must not be overruled without news, or the two would never rest.
        let has_news = !draft.excerpts.is_empty()
            || draft.recorded.as_ref().is_none_or(|it| it.episode.due < draft.case.episode.due);
        if let Some(has_more_hosts) = has_more_hosts.filter(|has_more_hosts| *has_more_hosts || has_news) {
            draft.case.has_more_hosts = has_more_hosts;
        }
        if draft.offers.is_empty() && draft.case.lacks_labels && draft.case.is_of_log_rule() {
            self.read_evidence(draft);
        }
        is_waiting
    }

    /// Adds the excerpts that an offer gives. Returns whether it has hosts without one, or `None` if it waits for events.
    fn read(&mut self, draft: &mut Draft, offer: &mut Offer) -> Option<bool> {
        let offered = &offer.proposal.case;
        let excerpts = match &offer.proposal.source {
            Source::Rule(detection) => {
                let after = draft.shared.map(|shared| shared.until);
                self.context.events.excerpts(offered, detection, &self.known(draft), after)
            }
            Source::Alert(None) => Excerpts { is_incomplete: true, ..Excerpts::default() },
            Source::Alert(event) => self.brought(draft, Excerpt { event: *event, ..Excerpt::of(offered) }),
            Source::Report => self.brought(draft, Excerpt::of(offered)),
        };
        let Excerpts { found, is_incomplete, has_more_hosts } = excerpts;
        offer.is_labelled = found.is_empty() && !is_incomplete && !has_more_hosts;
        draft.excerpts.extend(found);
        let is_of_rule = offer.proposal.detection().is_some();
        if is_of_rule && !is_incomplete && self.known(draft).is_empty() {
            draft.excerpts.extend(self.of_earlier_incident());
        }
        let is_hopeless =
            draft.is_over() && offer.waits_since.is_some_and(|at| self.context.now > at.plus_millis(RETRIED_FOR));
        if !is_incomplete || is_hopeless || (!is_of_rule && !self.known(draft).is_empty()) {
            offer.waits_since.take_if(|_| !is_hopeless);
            return Some(has_more_hosts);
        }
        draft.awaits_labels = true;
        // The events of an old alert have probably expired.
        let waits = self.waits_for_events(offer) && (is_of_rule || offer.is_timely);
        (!waits).then_some(has_more_hosts)
    }

    fn of_earlier_incident(&self) -> Option<Excerpt> {
        let excerpts = self.context.incidents.ledger.excerpts_of(self.last_with_labels()?);
        // The hosts of an incident about several are not those of its group.
        excerpts.into_iter().find(|excerpt| excerpt.host == GroupKey::default()).cloned()
    }

    /// Takes the labels that an alert or a report has brought. Only the first need an entry at once.
    fn brought(&mut self, draft: &Draft, excerpt: Excerpt) -> Excerpts {
        match self.known(draft).first() {
            None => return Excerpts { found: vec![excerpt], ..Excerpts::default() },
            Some(known) if known.details != excerpt.details => {
                let incident = known.incident;
                self.refreshed.push(Excerpt { incident, ..excerpt });
            }
            Some(_) => {}
        }
        Excerpts::default()
    }

    /// Labels an incident whose episodes detection no longer reports, as after the erasure of an event.
    fn read_evidence(&mut self, draft: &mut Draft) {
        let detection = Detection { lacks_examples: true, ..Detection::default() };
        let Excerpts { found, is_incomplete, .. } = self.context.events.excerpts(&draft.case, &detection, &[], None);
        let stated = draft.case.filing.stated;
        if found.is_empty() && is_incomplete && (!draft.is_over() || self.context.now < stated.plus_millis(RETRIED_FOR))
        {
            draft.awaits_labels = true;
            self.poll(stated);
        }
        draft.excerpts = found;
    }

    fn known<'d>(&self, draft: &'d Draft) -> Vec<&'d Excerpt>
    where
        'r: 'd,
    {
        let mut known = self.context.incidents.ledger.excerpts_of(&draft.case);
        known.extend(&draft.excerpts);
        known
    }
}
