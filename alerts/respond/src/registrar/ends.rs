//! Decides whether an incident has ended, and why.

use vigil_model::Timestamp;

use super::draft::Draft;
use super::inputs::{Detection, Retest};
use super::review::{Context, Review};
use super::{Desk, Offers, Pattern};
use crate::incidents::{End, EndReason, Ending, RuleVersion};
use crate::limits::RECENT_DAYS;

/// Milliseconds for which an incident stays open, beyond the waits of the routes, if it was over when its events arrived.
const TOLD_WITHIN: i64 = 60_000;
/// Milliseconds within which a member that is in step has evaluated the counts behind another member's entry.
const SUPPORTED_WITHIN: i64 = 60_000;
/// Milliseconds after its last evidence in which detection certainly reports an episode that has held.
const REPORTED_FOR: i64 = 23 * 3_600_000;

/// What one reason for an end says about an incident.
enum Verdict {
    GoesOn,
    /// This node does not know enough yet.
    Wait,
    Ends(End),
}

impl Review<'_> {
    /// Ends a draft if there is a reason.
    pub(super) fn conclude(&mut self, place: usize, desk: &mut Desk) {
        if self.drafts[place].stays_ended() && self.drafts[place].is_over() {
            return;
        }
        for reason in [Review::after_edit, Review::after_recovery, Review::without_support, Review::when_quiet] {
            match reason(self, place, desk) {
                Verdict::GoesOn => {}
                Verdict::Wait => return self.drafts[place].is_in_doubt = true,
                Verdict::Ends(end) => return self.drafts[place].case.ending = Ending::Ended(end),
            }
        }
    }

    /// Ends an incident, unless this node may have missed its latest evidence or a change of its rule.
    fn end_if_informed(&self, at: Timestamp, reason: EndReason) -> Verdict {
        if self.context.roster.in_step && self.facts.blind_spots.syncing_since.is_none() {
            return Verdict::Ends(End { at, reason });
        }
        Verdict::Wait
    }

    fn end_now(&self, reason: EndReason) -> Verdict {
        self.end_if_informed(self.context.now, reason)
    }

    /// An incident outlives an edit of its rule if the new version raises it too.
    fn after_edit(&mut self, place: usize, desk: &mut Desk) -> Verdict {
        let (case, rules) = (&self.drafts[place].case, &self.facts.rules);
        let version = case.filing.version;
        if !case.is_of_log_rule()
            || version.generation >= rules.generation
            || rules.unreadable.contains(&case.episode.rule)
        {
            return Verdict::GoesOn;
        }
        let Some(rule) = self.facts.rule_of(case) else { return self.end_now(EndReason::NoLongerWatched) };
        if rule.definition != version.definition {
            match self.is_supported(place, rule.pattern, desk) {
                Some(true) => {}
                Some(false) => return self.end_now(EndReason::RuleChanged),
                None => return Verdict::Wait,
            }
        }
        let is_over = self.drafts[place].is_over();
        let case = &mut self.drafts[place].case;
        if !is_over && (rule.definition, rule.severity) != (version.definition, case.episode.severity) {
            case.episode.severity = rule.severity;
            case.filing.version = RuleVersion { generation: rules.generation, definition: rule.definition };
        }
        Verdict::GoesOn
    }

    /// Returns `None` while that is not known.
    fn is_supported(&mut self, place: usize, pattern: Pattern, desk: &mut Desk) -> Option<bool> {
        if self.facts.progress.as_ref().is_some_and(|progress| progress.until == Timestamp::MIN) {
            self.poll(self.context.now);
            return None;
        }
        let recovery = self.recovery(&self.drafts[place], &desk.offers);
        let Some(latest) = self.drafts[place].offers.last().and_then(|id| desk.offers.get_mut(id)) else {
            let case = &self.drafts[place].case;
            let is_forgotten = case.episode.due.plus_millis(REPORTED_FOR) <= self.context.now;
            if pattern == Pattern::SingleEvents && is_forgotten {
                return Some(self.context.events.retest(case, &Detection::default()) != Retest::Excluded);
            }
            return self.deferred.is_empty().then_some(false);
        };
        // The new version may raise only an early part of it, which would have ended by now.
        let (due, case) = (latest.episode().due, &self.drafts[place].case);
        if due < case.episode.due && due.plus_millis(self.context.settings.resolve_after) <= self.context.now {
            return self.deferred.is_empty().then_some(false);
        }
        if matches!(pattern, Pattern::Window | Pattern::Shortfall) {
            let awaits_late_events = recovery.is_some_and(|(_, told_at)| self.context.now < told_at);
            return Some(latest.proposal.case.ending.end().is_none() || awaits_late_events);
        }
        // Findings outlive the version that has made them.
        match self.retest(latest) {
            Retest::Matches | Retest::Gone => Some(true),
            Retest::Excluded => Some(false),
            Retest::Unknown => None,
        }
    }

    /// Returns the end that the source of an incident reports, and when to tell it.
    pub(super) fn recovery(&self, draft: &Draft, offers: &Offers) -> Option<(End, Timestamp)> {
        let settings = self.context.settings;
        let latest = &offers[draft.offers.last()?];
        let end = latest.proposal.case.ending.end()?;
        let is_shortfall = latest.is_shortfall(self.facts);
        // Somebody knows of later evidence. But a shortfall goes on for those who lack the events that have ended it.
        if latest.episode().due < draft.case.episode.due && !is_shortfall {
            return None;
        }
        if latest.proposal.detection().is_none() || is_shortfall || draft.case.late {
            return Some((end, Timestamp::MIN));
        }
        // The windows after late events seem empty until their own events have had the time to come.
        let mut told_at = end.at.plus_millis(latest.delay().unwrap_or(0).min(settings.page_within));
        if end.at <= draft.case.filing.opened {
            told_at = told_at.max(draft.case.filing.opened.plus_millis(settings.longest_wait() + TOLD_WITHIN));
        }
        Some((end, told_at))
    }

    fn after_recovery(&mut self, place: usize, desk: &mut Desk) -> Verdict {
        let draft = &self.drafts[place];
        // A person has reopened it since.
        let Some((end, told_at)) = self.recovery(draft, &desk.offers).filter(|_| !draft.stays_ended()) else {
            return Verdict::GoesOn;
        };
        if told_at <= self.context.now {
            return Verdict::Ends(end);
        }
        let lifecycle = self.drafts[place].case.lifecycle.as_mut();
        if let Some(occurrence) = lifecycle.and_then(|lifecycle| lifecycle.occurrence.as_mut()) {
            occurrence.clear_since = occurrence.clear_since.or(occurrence.ended);
            occurrence.ended = None;
        }
        self.wake(told_at);
        Verdict::GoesOn
    }

    /// Ends an incident whose evidence is void, or that late events have refuted.
    fn without_support(&mut self, place: usize, desk: &mut Desk) -> Verdict {
        let Context { roster, events, now, .. } = self.context;
        let draft = &self.drafts[place];
        let Some(rule) = self.facts.rule_of(&draft.case).filter(|_| !draft.stays_ended()) else {
            return Verdict::GoesOn;
        };
        let has_no_offer = draft.offers.is_empty() && self.deferred.is_empty();
        let is_judged = self.facts.judged_until(&draft.case, now) >= draft.case.episode.due;
        if has_no_offer && is_judged && events.are_void(&draft.case) {
            return self.end_now(EndReason::NoLongerWatched);
        }
        if draft.is_refuted && draft.offers.is_empty() {
            let is_erased = matches!(rule.pattern, Pattern::SingleEvents | Pattern::Correlation);
            return self.end_now(if is_erased { EndReason::NoLongerWatched } else { EndReason::Recovered });
        }

        // That may also have happened while this node was down, or before it heard of the incident.
        let episode = &draft.case.episode;
        let latest = draft.offers.last().map(|id| &desk.offers[id].proposal.case);
        let is_unsupported = latest.is_none_or(|case| case.ending.end().is_some() && case.episode.due < episode.due);
        let is_overflowing = self.facts.progress.as_ref().is_none_or(|it| it.overflowing.contains(&episode.rule));
        let is_recent = now < episode.due.plus_millis(REPORTED_FOR);
        // If it still held, detection would have found that again since this node started.
        let is_judged_anew = self.facts.started.is_some_and(|started| {
            started.max(episode.due).plus(rule.confirms_within) <= self.facts.judged_until(&draft.case, now)
        });
        let would_be_reported = draft.case.lifecycle.is_some() && !is_overflowing && (is_recent || is_judged_anew);
        if !is_unsupported || !would_be_reported || !self.deferred.is_empty() {
            desk.unsupported_since.remove(&episode.id);
            return Verdict::GoesOn;
        }
        let knows_all = roster.in_step && is_judged;
        let since = desk.unsupported_since.entry(episode.id).or_insert(now);
        *since = if knows_all { now.min(*since) } else { now };
        let until = since.plus_millis(SUPPORTED_WITHIN);
        if now >= until {
            // A member that could not read its events may have taken it over into an edited rule, and would reopen it.
            let is_excluded = desk.offers.values().any(|offer| offer.retest == Retest::Excluded);
            let by_itself = if is_recent { EndReason::Recovered } else { EndReason::NoLongerWatched };
            return self.end_now(if is_excluded { EndReason::RuleChanged } else { by_itself });
        }
        self.wake(until);
        if knows_all && is_judged_anew { Verdict::Wait } else { Verdict::GoesOn }
    }

    /// Returns when an incident ends unless it gets further evidence.
    pub(super) fn quiet_at(&self, draft: &Draft) -> Timestamp {
        if draft.case.ending == Ending::WhenReported {
            // Its source repeats itself well within this time, even while it cannot decide.
            return draft.fresh().plus_millis(RECENT_DAYS * 86_400_000);
        }
        let quiet_at = draft.fresh().plus_millis(self.context.settings.resolve_after);
        let rule = self.facts.rule_of(&draft.case).filter(|_| draft.case.lifecycle.is_some());
        rule.map_or(quiet_at, |rule| quiet_at.max(draft.case.episode.due.plus(rule.confirms_within)))
    }

    fn when_quiet(&mut self, place: usize, _: &mut Desk) -> Verdict {
        let now = self.context.now;
        let draft = &self.drafts[place];
        let at = self.quiet_at(draft);
        if now < at {
            self.wake(at);
            return Verdict::GoesOn;
        }
        if draft.recorded.is_some() && self.facts.judged_until(&draft.case, now) < at {
            // After a pause of this node, a reminder would be about an incident that is about to end.
            let is_behind = self.facts.progress.as_ref().is_some_and(|progress| progress.until < at);
            self.poll(at);
            return if is_behind { Verdict::Wait } else { Verdict::GoesOn };
        }
        // Each day of a historical condition is an incident of its own, which ends with its events.
        let may_still_hold = !draft.case.late && draft.case.lifecycle.is_some_and(|it| it.open().is_some());
        // A node that has just started gives the rule its time, or a recovery would pass for a lack of watching.
        let rule = self.facts.rule_of(&draft.case).filter(|_| may_still_hold && draft.recorded.is_some());
        let confirmed_by = self.facts.started.zip(rule).map(|(started, rule)| started.plus(rule.confirms_within));
        let is_unknown = draft.case.lifecycle.is_some_and(|it| it.is_unknown) && !draft.is_over();
        if let Some(by) = confirmed_by.filter(|by| is_unknown && now < *by) {
            self.wake(by);
            return Verdict::Wait;
        }
        let by_itself = if may_still_hold { EndReason::NoLongerWatched } else { EndReason::Recovered };
        let reason = draft.decided.resolution(&draft.case).map_or(by_itself, |resolved| resolved.reason);
        if draft.recorded.is_some() { self.end_if_informed(at, reason) } else { Verdict::Ends(End { at, reason }) }
    }
}
