//! Reviews one line: finds the incident that each proposal belongs to, or opens one for it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{Episode, IncidentId, Timestamp};
use vigil_turns::Roster;

use super::draft::{Draft, SharedPart};
use super::inputs::{Detection, Events, Retest};
use super::offer::Offer;
use super::{Desk, Facts, Offers, Pattern};
use crate::incidents::{Case, EndReason, Excerpt, Filing, Incidents, LastEpisode, Line, RuleVersion};
use crate::limits::{ALERT_LABELS_WAIT_MS_MAX, RULE_LABELS_WAIT_MS_MAX, recent_since};
use crate::settings::Settings;

/// The incidents before an episode among which those that overlap it are looked for.
const NEIGHBOURS_MAX: usize = 8;
/// Milliseconds for which a member leaves a line alone once it has seen that others have newer rules.
const RULES_ARRIVE_WITHIN: i64 = 5 * 60_000;
/// Milliseconds after a start within which detection has evaluated the counts that the other members have sent.
const COUNTS_ARRIVE_WITHIN: i64 = 5 * 60_000;
/// The shortest and the longest pause in milliseconds before something that is awaited is looked at again.
const PAUSES: (i64, i64) = (250, 60_000);

/// An incident of an earlier version of its rule, and the time up to which it accounts for the evidence.
type Sealed<'c> = (&'c Case, Timestamp);

/// All that a review reads.
#[derive(Clone, Copy)]
pub(crate) struct Context<'c> {
    pub(crate) incidents: &'c Incidents,
    pub(crate) settings: &'c Settings,
    pub(crate) roster: &'c Roster,
    pub(crate) events: &'c dyn Events,
    pub(crate) now: Timestamp,
}

pub(super) struct Review<'r> {
    pub(super) context: Context<'r>,
    pub(super) facts: &'r Facts,
    line: Line,
    pub(super) drafts: Vec<Draft>,
    /// The places of the drafts for recorded incidents, until duplicates are merged.
    places: BTreeMap<IncidentId, usize>,
    /// Offers that are no incident yet, but may become one.
    pub(super) deferred: BTreeSet<IncidentId>,
    /// The present annotations of alerts.
    pub(super) refreshed: Vec<Excerpt>,
    pub(super) wake_at: Option<Timestamp>,
}

impl<'r> Review<'r> {
    /// Returns the incidents of a line as they should be.
    pub(super) fn of(line: Line, desk: &mut Desk, facts: &'r Facts, context: Context<'r>) -> Review<'r> {
        let (drafts, places, deferred, refreshed) = Default::default();
        let mut review = Review { context, facts, line, drafts, places, deferred, refreshed, wake_at: None };
        for case in desk.watched.iter().filter_map(|name| context.incidents.ledger.case(*name)) {
            review.draft_of(case);
        }
        if let Some(until) = review.awaited_rules_until() {
            review.deferred.extend(desk.offers.keys());
            review.drafts.iter_mut().for_each(|draft| draft.is_in_doubt = true);
            review.wake(until);
            return review;
        }

        let mut order: Vec<_> = desk.offers.iter().map(|(id, offer)| (offer.episode().from, *id)).collect();
        order.sort_unstable();
        for (_, id) in order {
            review.place(id, desk);
        }
        for place in 0..review.drafts.len() {
            review.conclude(place, desk);
        }
        review.merge_duplicates();
        review.label_all(desk);
        review
    }

    pub(super) fn wake(&mut self, at: Timestamp) {
        self.wake_at = Some(self.wake_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// Looks again after a pause that grows with the time since `since`.
    pub(super) fn poll(&mut self, since: Timestamp) {
        let now = self.context.now;
        let waited = now.millis().saturating_sub(since.millis());
        self.wake(now.plus_millis(waited.clamp(PAUSES.0, PAUSES.1)));
    }

    /// A member with outdated rules would undo what the others have concluded from an edit.
    fn awaited_rules_until(&self) -> Option<Timestamp> {
        let Filing { version, stated, .. } =
            self.context.incidents.ledger.in_line(self.line, Timestamp::MAX).next()?.filing;
        let until = stated.plus_millis(RULES_ARRIVE_WITHIN);
        (version.generation > self.facts.rules.generation && self.context.now < until).then_some(until)
    }

    /// Returns the place of the draft for a recorded incident.
    fn draft_of(&mut self, case: &Arc<Case>) -> usize {
        *self.places.entry(case.episode.id).or_insert_with(|| {
            let decided = self.context.incidents.decided(case, self.context.now);
            self.drafts.push(Draft::new(Some(case.clone()), Case::clone(case), decided));
            self.drafts.len() - 1
        })
    }

    /// Gives an offer to its incident.
    fn place(&mut self, id: IncidentId, desk: &mut Desk) {
        let Some(offer) = desk.offers.get_mut(&id) else { return };
        match if offer.may_be_outdated(self.facts) { self.retest(offer) } else { Retest::Matches } {
            Retest::Matches | Retest::Gone => {}
            Retest::Excluded => return,
            Retest::Unknown => return self.deferred.extend([id]),
        }

        let (places, sealed) = self.related(offer);
        if offer.episode().withdrawn {
            return places.into_iter().for_each(|place| self.refute(place, offer));
        }
        // Events that arrive after the end are news, whatever their own time is.
        let latest_sign =
            if offer.is_timely { offer.arrived_in_time(self.context.settings) } else { offer.episode().due };
        let mut is_part_of_sealed = sealed.iter().any(|(_, until)| latest_sign <= *until);
        if is_part_of_sealed && places.is_empty() && self.may_be_raised_again(offer, &sealed) {
            match self.retest(offer) {
                Retest::Matches => is_part_of_sealed = false,
                Retest::Excluded | Retest::Gone => {}
                Retest::Unknown => return self.deferred.extend([id]),
            }
        }
        let offer = &desk.offers[&id];
        let sealed = sealed.into_iter().map(|(_, until)| until).max();
        let latest = places.iter().copied().max_by_key(|place| self.drafts[*place].case.episode.due);
        let related: Vec<IncidentId> = places.iter().map(|place| self.drafts[*place].case.episode.id).collect();
        if let Some(latest) = latest {
            self.drafts[latest].shared = self.part_of_predecessors(latest, &places);
        }
        let place = match latest {
            None if is_part_of_sealed => None,
            None => self.ongoing_for(offer, &desk.offers).or_else(|| self.open(offer, sealed)),
            // What makes it timely belongs to the sealed incident, and must not wake a historical one.
            Some(place) if is_part_of_sealed && self.drafts[place].case.late => None,
            Some(place) => Some(place),
        };
        if let Some(place) = place {
            self.drafts[place].rivals.extend(related);
            self.support(place, offer);
        }
    }

    /// Whether an edit or a deactivation has cut short the `sealed` incidents of a condition that still holds. Either the
    /// rule has been activated again since, or a member has only now applied the edit to its events.
    fn may_be_raised_again(&self, offer: &Offer, sealed: &[Sealed<'_>]) -> bool {
        let Context { incidents, now, .. } = self.context;
        let Some(rule) = self.facts.rule_of(&offer.proposal.case) else { return false };
        let was_cut_short = |case: &Case| {
            let Some(resolved) = incidents.decided(case, now).resolution(case) else { return false };
            let is_caught_up = rule.definition != case.filing.version.definition && !offer.precedes_rule(self.facts);
            case.has_lost_its_rule()
                && resolved.reason != EndReason::ByHand
                && (resolved.at < rule.activated || is_caught_up)
        };
        let is_in_window = rule.activated <= offer.episode().due.plus(rule.span);
        let still_holds = offer.is_timely && is_in_window && offer.proposal.case.ending.end().is_none();
        still_holds && sealed.iter().all(|(case, _)| was_cut_short(case))
    }

    /// Late events may join the episodes of several incidents. Those stay apart, because people have seen them so.
    /// Returns what belongs to the earlier ones, if there are any.
    fn part_of_predecessors(&self, latest: usize, related: &[usize]) -> Option<SharedPart> {
        let Case { episode, late, .. } = Some(&self.drafts[latest].case).filter(|it| it.is_of_log_rule())?;
        // Two historical incidents may become one, since nobody was told of either.
        let is_predecessor = |draft: &&Draft| {
            draft.case.episode.to < episode.from && !self.is_ongoing(draft) && !(*late && draft.case.late)
        };
        let predecessors = related.iter().map(|place| &self.drafts[*place]).filter(is_predecessor);
        let until = predecessors.clone().map(|draft| draft.case.episode.to).max()?;
        let events = predecessors.map(|draft| draft.case.episode.count).fold(0, u64::saturating_add);
        Some(SharedPart { events, until })
    }

    /// Tests the events of an offer with its rule as it is now, unless that was done.
    pub(super) fn retest(&mut self, offer: &mut Offer) -> Retest {
        let events = self.context.events;
        if let (Retest::Unknown, Some(detection)) = (offer.retest, offer.proposal.detection()) {
            offer.retest = events.retest(&offer.proposal.case, detection);
            if offer.retest != Retest::Unknown {
                offer.waits_since = None;
            } else if !self.waits_for_events(offer) {
                // This guess is not kept, so that it cannot stand against a member that has read the events.
                return Retest::Matches;
            }
        }
        // Labels may arrive later, with the entry of another member.
        let is_excluded = |labelled| events.retest(labelled, &Detection::default()) == Retest::Excluded;
        if offer.retest == Retest::Gone && self.last_with_labels().is_some_and(is_excluded) {
            offer.retest = Retest::Excluded;
        }
        offer.retest
    }

    /// Returns the last incident of the line that has labels. They outlast its events.
    pub(super) fn last_with_labels(&self) -> Option<&'r Case> {
        let mut cases = self.context.incidents.ledger.in_line(self.line, Timestamp::MAX);
        cases.find(|case| !case.lacks_labels).map(Arc::as_ref)
    }

    /// Whether an offer should wait for events that this node lacks. A member that has them may act meanwhile. But it may
    /// be gone, and a page to the wrong receiver is better than none.
    pub(super) fn waits_for_events(&mut self, offer: &mut Offer) -> bool {
        let Context { settings, now, .. } = self.context;
        let longest =
            if offer.proposal.case.alert.is_some() { ALERT_LABELS_WAIT_MS_MAX } else { RULE_LABELS_WAIT_MS_MAX };
        let since = *offer.waits_since.get_or_insert(now);
        let until = since.plus_millis(longest.min(settings.page_within / 2));
        self.poll(since);
        if now < until {
            self.wake(until);
        }
        now < until
    }

    /// Returns the drafts that an offer is about, and the sealed incidents that it is about.
    ///
    /// The names of a rule's episodes are mostly not recorded, so their times decide too. Those of a shortfall decide
    /// only where no name does, because a member that lacks events draws it out.
    fn related(&mut self, offer: &Offer) -> (Vec<usize>, Vec<Sealed<'r>>) {
        let ledger = &self.context.incidents.ledger;
        let offered = &offer.proposal.case;
        let is_of_rule = offer.proposal.detection().is_some();
        let mut recorded: Vec<&Arc<Case>> = ledger.case(offered.episode.id).into_iter().collect();
        if is_of_rule {
            recorded.extend(ledger.in_line(self.line, offered.episode.to).take(NEIGHBOURS_MAX));
        } else {
            recorded.extend(offered.episode.aliases.iter().filter_map(|name| ledger.case(*name)));
        }

        let is_shortfall = offer.is_shortfall(self.facts);
        let is_named = |case: &Case| case.names().any(|name| offered.has_name(name));
        let is_concurrent = |case: &Case| is_of_rule && overlap(&case.episode, &offered.episode, is_shortfall);
        let mut sealed = Vec::new();
        // Offers come in the order of their beginnings, so only the last of the new drafts can be related.
        let mut near = BTreeSet::from_iter((0..self.drafts.len()).rev().take(NEIGHBOURS_MAX));
        for case in recorded.into_iter().filter(|case| is_named(case) || is_concurrent(case)) {
            match self.sealed_until(case) {
                Some(until) => sealed.push((case.as_ref(), until)),
                None => _ = near.insert(self.draft_of(case)),
            }
        }
        let unsealed = || near.iter().map(|place| (*place, &self.drafts[*place])).filter(|(_, it)| !self.is_sealed(it));
        let goes_by_name = is_shortfall && unsealed().any(|(_, draft)| is_named(&draft.case));
        let is_related = |case: &Case| is_named(case) || (!goes_by_name && is_concurrent(case));
        (unsealed().filter(|(_, draft)| is_related(&draft.case)).map(|(place, _)| place).collect(), sealed)
    }

    /// Returns the end of an incident that belongs to an earlier version of its rule. Nothing changes that any more.
    fn sealed_until(&self, case: &Case) -> Option<Timestamp> {
        let end = case.ending.end().filter(|_| case.is_of_log_rule())?;
        // Late events make an incident whose end is before its opening.
        let was_over_at = end.at.max(case.filing.opened);
        let is_of_earlier_version = self.facts.rule_of(case).is_none_or(|rule| was_over_at < rule.activated);
        let is_sealed = is_of_earlier_version || case.has_lost_its_rule();
        is_sealed.then_some(end.at.max(case.episode.due).max(case.filing.stated))
    }

    fn is_sealed(&self, draft: &Draft) -> bool {
        draft.recorded.as_ref().is_some_and(|case| self.sealed_until(case).is_some()) && draft.is_over()
    }

    /// Returns the ongoing incident that a new episode of its rule continues.
    fn ongoing_for(&self, offer: &Offer, offers: &Offers) -> Option<usize> {
        // Release 0.2 has listed each episode by itself.
        let detection = offer.proposal.detection().filter(|_| !offer.is_imported)?;
        let from = offer.episode().from;
        // An episode may continue earlier ones that detection no longer reports, as after days of downtime.
        let occurrence = offer.proposal.case.lifecycle.and_then(|lifecycle| lifecycle.occurrence);
        let holds_since = occurrence.map_or(from, |occurrence| occurrence.since.min(from));
        // A sender whose events always come late refutes each absence only after the next has begun.
        let is_always_late = offer.is_shortfall(self.facts) && detection.arrived > Some(from);
        let takes_it = |draft: &Draft| {
            let is_backfill = from < draft.case.episode.from && !offer.is_timely;
            let had_gone_quiet = holds_since >= self.quiet_at(draft);
            let has_recovered = self.recovery(draft, offers).is_some_and(|(_, told_at)| told_at <= self.context.now);
            !is_backfill && !had_gone_quiet && (!has_recovered || is_always_late)
        };
        let may_be_ongoing = |draft: &Draft| draft.recorded.is_some() || !draft.case.late;
        let candidates = self.drafts.iter().enumerate().filter(|(_, draft)| may_be_ongoing(draft));
        let ongoing = candidates.filter(|(_, draft)| self.is_ongoing(draft) && takes_it(draft));
        ongoing.max_by_key(|(_, draft)| draft.case.episode.due).map(|(place, _)| place)
    }

    fn is_ongoing(&self, draft: &Draft) -> bool {
        !draft.is_over() && !self.context.incidents.is_historical(&draft.case, &draft.decided)
    }

    /// Drafts a new incident, unless the offer does not deserve one. `sealed` is the end of an earlier one for it.
    fn open(&mut self, offer: &Offer, sealed: Option<Timestamp>) -> Option<usize> {
        let Context { incidents, settings, now, .. } = self.context;
        let offered = &offer.proposal.case;
        let free_names = || offer.names().filter(|name| incidents.ledger.id_of(*name).is_none());
        let is_known_elsewhere = free_names().any(|name| incidents.has_action_on(name));
        // A new member reads old evidence, about which the others have long decided.
        let is_old = offer.arrived() < self.facts.oldest(now).max(recent_since(now));
        let is_forgotten = is_old || incidents.ledger.has_dropped(self.line, offered.episode.due);
        if is_forgotten || !(is_known_elsewhere || self.is_worth_opening(offer)) {
            return None;
        }
        if !is_known_elsewhere && (offer.may_be_uncounted(self.facts) || self.may_be_blind_to(offer)) {
            self.deferred.insert(offered.episode.id);
            return None;
        }

        // Release 0.2 shows the smallest name too, and derives the ids of notifications from it.
        let id = free_names().min().unwrap_or_else(|| self.unused_id(&offered.episode, sealed.unwrap_or(now)));
        let version = self
            .facts
            .rule_of(offered)
            .map(|rule| RuleVersion { generation: self.facts.rules.generation, definition: rule.definition });
        let filing = Filing {
            opened: if offer.is_imported { offer.first_listed(settings) } else { now },
            version: version.unwrap_or_default(),
            last_episode: LastEpisode { from: offered.episode.from, events_before: 0 },
            is_imported: offer.is_imported,
            ..Filing::default()
        };
        // Release 0.2 called nothing late while there was nobody to notify.
        let was_listed_as_open = offer.is_imported && !offered.late && !settings.notifies();
        let is_announced = is_known_elsewhere && incidents.is_announced(&Vec::from_iter(free_names()));
        let late = !(offer.is_timely || is_announced || was_listed_as_open);
        let ending = offered.ending.undone();
        let episode = Episode { id, aliases: Vec::new(), ..offered.episode.clone() };
        let mut case = Case { episode, late, ending, filing, ..offered.clone() };
        case.add_aliases(free_names().filter(|name| *name == offered.episode.id || incidents.has_action_on(*name)));
        let decided = incidents.decided(&case, now);
        self.drafts.push(Draft::new(None, case, decided));
        Some(self.drafts.len() - 1)
    }

    /// Returns an id for an episode whose names belong to incidents that edits have ended.
    fn unused_id(&self, episode: &Episode, after: Timestamp) -> IncidentId {
        let mut ids = (after.0..).map(|at| IncidentId::of(&episode.rule, &episode.group, Timestamp(at)));
        ids.find(|id| self.context.incidents.ledger.id_of(*id).is_none()).expect("the ledger is finite")
    }

    fn is_worth_opening(&self, offer: &Offer) -> bool {
        let Some(detection) = offer.proposal.detection() else { return true };
        if offer.is_imported {
            return !detection.is_doubtful;
        }
        if offer.retest == Retest::Gone && detection.is_inherited && self.is_long_silent(offer, detection) {
            return false;
        }
        // Counts also stop while a node is down, and at the end of an import.
        let is_past_shortfall = offer.is_shortfall(self.facts) && offer.proposal.case.ending.end().is_some();
        !is_past_shortfall && !detection.is_doubtful && (offer.is_timely || !offer.precedes_rule(self.facts))
    }

    /// Whether a group would have had an incident for a while by now. Then an edit has left it out, although its events
    /// can no longer show that.
    fn is_long_silent(&self, offer: &Offer, detection: &Detection) -> bool {
        let Context { settings, now, .. } = self.context;
        let Some((rule, last)) = self.facts.rule_of(&offer.proposal.case).zip(detection.arrived) else { return false };
        let was_raised_by_this_version =
            |case: &Case| case.has_lost_its_rule() && case.filing.version.definition == rule.definition;
        let noticed_by = last.plus(rule.confirms_within).plus_millis(settings.page_within);
        now > noticed_by && !self.last_with_labels().is_some_and(was_raised_by_this_version)
    }

    /// Whether an offer is about a sender without events, whose events may only have yet to arrive here.
    fn may_be_blind_to(&mut self, offer: &Offer) -> bool {
        let Context { roster, now, .. } = self.context;
        let Facts { blind_spots, started, .. } = self.facts;
        let episode = offer.episode();
        if episode.count > 0 {
            return false;
        }
        let sends_to_absent = episode.evidence.last().is_some_and(|event| blind_spots.absent.contains(&event.log.node));
        let is_being_fetched = blind_spots.syncing_since.is_some_and(|since| episode.from < since);
        let lacks_present_member =
            episode.unheard.iter().any(|node| roster.members.get(node).is_some_and(|it| it.reachable));
        let judged_by =
            started.filter(|started| episode.from < *started).map(|at| at.plus_millis(COUNTS_ARRIVE_WITHIN));
        let judged_by = judged_by.filter(|by| lacks_present_member && now < *by);
        let counted_by = offer.last_counts_arrive_by(self.facts).filter(|by| now < *by);
        let awaited_until = judged_by.max(counted_by);
        awaited_until.into_iter().for_each(|until| self.wake(until));
        sends_to_absent || is_being_fetched || awaited_until.is_some()
    }

    fn support(&mut self, place: usize, offer: &Offer) {
        let incidents = self.context.incidents;
        let offered = &offer.proposal.case;
        // Others may know it under any name of its episodes. Those of alerts and reports are few, and are all it has.
        let is_in_use = |name: &IncidentId| offer.proposal.detection().is_none() || incidents.has_action_on(*name);
        let is_free = |name: &IncidentId| {
            incidents.ledger.id_of(*name).is_none() && !self.drafts.iter().any(|draft| draft.case.has_name(*name))
        };
        let names: Vec<IncidentId> = offer.names().filter(is_in_use).filter(is_free).collect();
        let draft = &mut self.drafts[place];
        if !names.is_empty() {
            draft.case.add_aliases(names);
            draft.decided = incidents.decided(&draft.case, self.context.now);
        }

        draft.offers.push(offered.episode.id);
        // Late events do not bring an incident back once the next one has opened.
        let latest = incidents.ledger.in_line(self.line, Timestamp::MAX).find(|case| !case.late);
        let has_successor = latest.is_some_and(|case| case.episode.from > draft.case.episode.to);
        if has_successor && draft.is_over() && draft.case.is_of_log_rule() {
            return;
        }
        if draft.case.ending.end().is_none() {
            return draft.extend(offer);
        }
        if offered.episode.due > draft.case.episode.due {
            draft.extend(offer);
            if offer.is_timely {
                draft.case.ending = offered.ending.undone();
            }
        }
    }

    /// Notes that the evidence of an episode is gone. An incident that rests on earlier episodes too goes on.
    fn refute(&mut self, place: usize, withdrawn: &Offer) {
        let draft = &mut self.drafts[place];
        draft.is_refuted |= draft.case.lifecycle.is_some() || withdrawn.episode().from <= draft.case.episode.from;
    }

    /// Makes one incident of those that the sides of a partition have opened for the same problem.
    fn merge_duplicates(&mut self) {
        self.drafts.sort_by_key(|draft| (draft.case.episode.from, draft.case.episode.id));
        let mut ongoing = None;
        for draft in std::mem::take(&mut self.drafts) {
            let is_ongoing = draft.case.is_of_log_rule() && !draft.case.filing.is_imported && self.is_ongoing(&draft);
            let mut neighbours = (0..self.drafts.len()).rev().take(NEIGHBOURS_MAX);
            let twin = neighbours.find(|place| self.are_concurrent(&self.drafts[*place], &draft));
            // One that has gone quiet may only be waiting for this node to catch up, before it ends.
            let goes_on = |place: &usize| is_ongoing && draft.case.episode.from < self.quiet_at(&self.drafts[*place]);
            let place = twin.or(ongoing.filter(goes_on)).unwrap_or(self.drafts.len());
            match self.drafts.get_mut(place) {
                Some(earlier) => earlier.absorb(draft),
                None => self.drafts.push(draft),
            }
            ongoing = if is_ongoing { Some(place) } else { ongoing };
        }
    }

    fn are_concurrent(&self, earlier: &Draft, later: &Draft) -> bool {
        let (first, second) = (&earlier.case.episode, &later.case.episode);
        let are_concurrent = match self.facts.rule_of(&earlier.case) {
            // A side that lacks a sender's events draws out its absence, perhaps over the next one.
            Some(rule) => rule.pattern != Pattern::Shortfall && overlap(first, second, false),
            // Only its source can tell whether two runs of an alert are one.
            None => earlier.rivals.contains(&second.id) || later.rivals.contains(&first.id),
        };
        // Evidence that is too late for a page does not undo a person's resolution.
        let would_reopen = later.case.late && earlier.would_be_reopened_by(&later.case);
        are_concurrent && !would_reopen && !self.is_sealed(earlier) && !self.is_sealed(later)
    }
}

/// Whether two episodes have a moment in common. An absence ends where the next window begins, and so before its `to`.
fn overlap(a: &Episode, b: &Episode, is_shortfall: bool) -> bool {
    let (from, to) = (a.from.max(b.from), a.to.min(b.to));
    from < to || (from == to && (!is_shortfall || a.from == b.from))
}
