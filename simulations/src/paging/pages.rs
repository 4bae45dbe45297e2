//! Judges the notifications: those that are owed arrive, and no others.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::IncidentId;
use vigil_respond::{Incident, State, Status};

use super::history::{DAY, Decision, HOUR, Kind, LAST_RESORT, Logic, MINUTE, PEOPLE, Routing, Rule, Seconds, Target};
use super::judge::{host_of, is_ongoing, kind_of, row};
use super::member::Page;
use super::model::Model;
use super::seconds;
use crate::checkers::{CheckResult, ensure};

/// The time in which a decision or a silence reaches all members.
const SPREADS_WITHIN: Seconds = 3;

/// Stands for a silent host whose events had expired before its incident was opened.
const NAMELESS: &str = "";

type Hosts = BTreeSet<&'static str>;

/// What the receivers have heard.
#[derive(Default)]
pub(super) struct Heard {
    /// The last word about an incident, by any of its names, and receiver.
    last: BTreeMap<(IncidentId, String), (Seconds, Status)>,
    /// The incidents that have fired in each thread of a receiver, until that is closed.
    open_threads: BTreeMap<(String, String), BTreeSet<IncidentId>>,
    /// When a receiver last heard in a thread in which an incident has fired.
    reminded: BTreeMap<(IncidentId, String), Seconds>,
    /// Where each incident has been owed at every check since a time.
    owed: BTreeMap<IncidentId, (Target, Seconds)>,
    /// Since when each has been seen to be over.
    over_since: BTreeMap<IncidentId, Seconds>,
    /// The incidents that were open at the last check of a disturbed cluster, by member, and since when.
    open_since: BTreeMap<(usize, IncidentId), Seconds>,
    /// Hosts that each is certainly about.
    hosts: BTreeMap<IncidentId, Hosts>,
}

/// Returns the time in which a notification that is owed arrives.
fn told_within(model: &Model) -> Seconds {
    Routing::GROUP_INTERVAL + MINUTE + model.beat
}

fn is_inhibited(incident: &Incident, all: &[Incident], model: &Model) -> bool {
    let is_source =
        |other: &Incident| kind_of(other) == Kind::Absence && is_ongoing(other) && host_of(other) == host_of(incident);
    model.routing.inhibits && kind_of(incident) == Kind::Sigma && all.iter().any(is_source)
}

impl Heard {
    fn last(&self, incident: &Incident, receiver: &str) -> Option<(Seconds, Status)> {
        incident.names.iter().filter_map(|name| self.last.get(&(*name, receiver.to_owned()))).max().copied()
    }

    fn knows_it_fires(&self, incident: &Incident, receiver: &str) -> bool {
        self.last(incident, receiver).is_some_and(|(_, status)| status == Status::Firing)
    }

    /// Returns the hosts that an incident is certainly about, and those that it may be about.
    fn hosts(&self, incident: &Incident, model: &Model) -> (Hosts, Hosts) {
        let is_per_host = model.rules.get(&kind_of(incident)).is_none_or(|active| active.rule.is_per_host());
        if let Some(host) = host_of(incident).filter(|_| is_per_host) {
            return ([host].into(), [host].into());
        }
        if kind_of(incident) == Kind::Absence {
            return ([NAMELESS].into(), [NAMELESS].into());
        }
        // Late events may bridge the gap to an earlier episode of a rule that keeps firing.
        let beats_before = if kind_of(incident) == Kind::Condition { 30 } else { 6 };
        let possible = model.failing_hosts(seconds(incident.case.episode.from) - beats_before * model.beat);
        (self.hosts.get(&incident.id).cloned().unwrap_or_default(), possible)
    }

    /// Returns where an incident may be routed. `None` among them is a muted route.
    fn targets(&self, incident: &Incident, model: &Model, now: Seconds) -> Vec<Option<Target>> {
        let (certain, possible) = self.hosts(incident, model);
        let may_be_database = possible.contains("db") && certain.iter().all(|host| *host == "db");
        let may_be_other = possible.iter().any(|host| *host != "db");
        let cases = [may_be_database.then_some(true), may_be_other.then_some(false)].into_iter().flatten();
        let mut targets: Vec<_> =
            cases.map(|it| model.target(incident.case.episode.severity.name(), it, now)).collect();
        targets.dedup();
        targets
    }

    /// Takes a notification. `incidents` are those that its sender lists.
    pub(super) fn hear(&mut self, page: &Page, incidents: &[Incident], model: &Model, now: Seconds) -> CheckResult {
        let mut is_news = false;
        let mut new_reasons = Vec::new();
        for member in &page.notice.members {
            let incident =
                incidents.iter().find(|it| it.names.contains(&member.incidents[0])).expect("its sender lists it");
            if member.status == Status::Firing && model.is_settled(now) {
                self.check_page(incident, &page.receiver, model, now)?;
            }
            new_reasons.extend(member.reason.filter(|_| self.knows_it_fires(incident, &page.receiver)));
            is_news |= self.is_news(incident, member.status, &page.receiver, model, now);
            self.last.insert((incident.id, page.receiver.clone()), (now, member.status));
        }
        let may_be_unaware = model.was_disturbed_since(seconds(page.notice.from));
        let has_new_reason = page.notice.reason.is_none_or(|reason| new_reasons.contains(&reason));
        ensure(
            has_new_reason || new_reasons.is_empty() || may_be_unaware,
            "an end is told with its own reason",
            || format!("{} hears {:?} for {new_reasons:?}", page.receiver, page.notice.reason),
        )?;
        let thread = (page.receiver.clone(), page.notice.thread.clone());
        match page.notice.status {
            Status::Firing => {
                let fired = self.open_threads.entry(thread).or_default();
                fired.extend(&page.notice.incidents);
                self.reminded.extend(fired.iter().map(|id| ((*id, page.receiver.clone()), now)));
            }
            Status::Resolved => _ = self.open_threads.remove(&thread),
            Status::Acknowledged => {}
        }
        ensure(is_news, "a connected cluster notifies once", || {
            format!("{} hears `{}` again", page.receiver, page.notice.title)
        })
    }

    fn is_news(&self, incident: &Incident, status: Status, receiver: &str, model: &Model, now: Seconds) -> bool {
        let Some((at, heard)) = self.last(incident, receiver) else { return true };
        // An escalation goes on through a relapse, and begins its next round as planned.
        let is_escalated = incident.case.reopenings() > 0 && (PEOPLE.contains(&receiver) || receiver == LAST_RESORT);
        let since = if is_escalated { seconds(incident.case.filing.opened) } else { at };
        let is_reminder = status == Status::Firing && now >= since + model.routing.repeat_interval - MINUTE;
        let is_decided = model.decision(&incident.names, now).is_some_and(|(_, decided)| decided >= at);
        // Each side of a partition has had a thread, or the receiver was not told the end of one. Both are closed.
        let opened = seconds(incident.case.filing.opened);
        let may_have_two_threads = status == Status::Resolved
            && (model.was_disturbed_since(opened) || !model.is_owed_ends_since(receiver, opened));
        heard != status
            || may_have_two_threads
            || is_reminder
            || is_decided
            || model.configured >= at
            || model.has_concurrent_edits(now - MINUTE)
            || model.was_disturbed_since(at)
    }

    fn check_page(&self, incident: &Incident, receiver: &str, model: &Model, now: Seconds) -> CheckResult {
        let what = || format!("{receiver} is paged about {}", row(incident));
        let is_relapse = self.last(incident, receiver).is_some_and(|(_, status)| status == Status::Resolved);
        let decision = model.decision(&incident.names, now).filter(|(_, at)| now >= at + SPREADS_WITHIN);
        let is_acknowledged = matches!(decision, Some((Decision::Acknowledge { .. }, _)));
        ensure(!is_acknowledged || is_relapse, "nobody is paged about an acknowledged incident", what)?;
        // It may end before the judge sees it.
        if let Some((active, host)) = model.rules.get(&Kind::Absence).zip(host_of(incident))
            && kind_of(incident) == Kind::Absence
            && !model.was_disturbed_since(seconds(incident.case.filing.opened))
            && self.last(incident, receiver).is_none()
        {
            let rule = Rule { logic: Logic { excluded: None, ..active.rule.logic }, ..active.rule };
            ensure(model.allows(&rule, Some(host), now, now, now), "nobody is paged about a host that sends", what)?;
        }
        let (_, possible) = self.hosts(incident, model);
        ensure(
            !model.is_silenced(kind_of(incident), &possible, SPREADS_WITHIN, now),
            "a silence mutes what it covers",
            what,
        )?;

        let opened = seconds(incident.case.filing.opened);
        let may_be_on_call = model.on_call(now) == receiver || model.configured >= opened || now / DAY != opened / DAY;
        let leads_here = |target: &Option<Target>| match target {
            Some(Target::Receiver(name)) => *name == receiver,
            Some(Target::Policy) => receiver == LAST_RESORT || (PEOPLE.contains(&receiver) && may_be_on_call),
            None => false,
        };
        ensure(self.targets(incident, model, now).iter().any(leads_here), "a page goes where the routes lead", what)
    }

    /// Checks that all that is owed has arrived. `hosts` are those that each incident is certainly about.
    pub(super) fn check(
        &mut self,
        incidents: &[Incident],
        hosts: BTreeMap<IncidentId, Hosts>,
        model: &Model,
        now: Seconds,
    ) -> CheckResult {
        self.hosts = hosts;
        self.open_since.clear();
        let (owed, over_since) = (std::mem::take(&mut self.owed), std::mem::take(&mut self.over_since));
        for incident in incidents {
            if incident.state.is_over() {
                let since = over_since.get(&incident.id).copied().unwrap_or(now);
                self.over_since.insert(incident.id, since);
                self.check_end_is_told(incident, since, model, now)?;
            } else if let Some(target) = self.owed_to(incident, incidents, model, now) {
                let since =
                    owed.get(&incident.id).filter(|(before, _)| *before == target).map_or(now, |(_, since)| *since);
                self.owed.insert(incident.id, (target, since));
                // It may have been resolved for a moment between two checks.
                let decided = model.decision(&incident.names, now).map_or(since, |(_, at)| at + model.beat);
                self.check_is_told(incident, target, since.max(model.configured).max(decided), model, now)?;
            }
        }
        Ok(())
    }

    /// Returns who must be told of an incident now, if that is certain.
    fn owed_to(&self, incident: &Incident, all: &[Incident], model: &Model, now: Seconds) -> Option<Target> {
        let (certain, _) = self.hosts(incident, model);
        let is_acknowledged = matches!(model.decision(&incident.names, now), Some((Decision::Acknowledge { .. }, _)));
        let is_muted = model.is_silenced(kind_of(incident), &certain, 0, now) || is_inhibited(incident, all, model);
        let [target] = self.targets(incident, model, now)[..] else { return None };
        target.filter(|_| is_ongoing(incident) && !is_acknowledged && !is_muted)
    }

    fn check_is_told(
        &self,
        incident: &Incident,
        target: Target,
        since: Seconds,
        model: &Model,
        now: Seconds,
    ) -> CheckResult {
        let what = || format!("{} has been owed to {target:?} for {} s", row(incident), now - since);
        let waited = now - since - told_within(model);
        let Target::Receiver(receiver) = target else {
            let is_paged = PEOPLE.iter().chain([&LAST_RESORT]).any(|name| self.knows_it_fires(incident, name));
            ensure(waited < 0 || is_paged, "an open incident is told as soon as nothing mutes it", what)?;
            let has_escalated = self.knows_it_fires(incident, LAST_RESORT);
            // An edit of the schedule skips nobody, so the first step may be taken twice.
            let steps = if model.configured >= seconds(incident.case.filing.opened) { 2 } else { 1 };
            return ensure(
                waited < steps * Routing::NEXT_STEP_AFTER + model.beat || has_escalated,
                "a page without an answer escalates",
                what,
            );
        };
        // One side of a partition may have ended a part of it, while another part goes on in the same thread.
        let fires =
            |name: &IncidentId| matches!(self.last.get(&(*name, receiver.to_owned())), Some((_, Status::Firing)));
        let knows_a_part =
            model.was_disturbed_since(seconds(incident.case.filing.opened)) && incident.names.iter().any(fires);
        ensure(
            waited < 0 || self.knows_it_fires(incident, receiver) || knows_a_part,
            "an open incident is told as soon as nothing mutes it",
            what,
        )?;
        let reminders = incident.names.iter().filter_map(|name| self.reminded.get(&(*name, receiver.to_owned())));
        let last = reminders.copied().fold(since, Seconds::max);
        ensure(
            now < last + model.routing.repeat_interval + told_within(model),
            "an unanswered incident is told again",
            what,
        )
    }

    fn check_end_is_told(&self, incident: &Incident, since: Seconds, model: &Model, now: Seconds) -> CheckResult {
        if !(since + told_within(model)..since + 6 * HOUR).contains(&now) {
            return Ok(());
        }
        for (_, receiver) in self.last.keys().filter(|(name, _)| incident.names.contains(name)) {
            // Both sides of a partition may use one thread, and the side that closes it need not know all of it.
            let mut threads = self.open_threads.iter().filter(|((of, _), _)| of == receiver);
            let is_open = threads.any(|(_, fired)| incident.names.iter().any(|name| fired.contains(name)));
            let is_waiting =
                |(at, status)| is_open && status == Status::Firing && model.is_owed_ends_since(receiver, at);
            ensure(
                !self.last(incident, receiver).is_some_and(is_waiting),
                "whoever has heard that it fires hears its end",
                || format!("{receiver} has not heard the end of {}", row(incident)),
            )?;
        }
        Ok(())
    }

    /// Each side of a partition pages by itself about what it lists as open.
    pub(super) fn check_while_disturbed(
        &mut self,
        views: &[Vec<Incident>],
        model: &Model,
        now: Seconds,
    ) -> CheckResult {
        self.owed.clear();
        self.over_since.clear();
        let before = std::mem::take(&mut self.open_since);
        for (member, view) in views.iter().enumerate() {
            for incident in view
                .iter()
                .filter(|it| it.state == State::Open && self.owed_to(it, view, model, now).is_some())
                .collect::<Vec<_>>()
            {
                let since = before.get(&(member, incident.id)).copied().unwrap_or(now);
                self.open_since.insert((member, incident.id), since);
                let is_told = self.last.keys().any(|(name, _)| incident.names.contains(name));
                let is_due = now >= since.max(model.configured) + told_within(model);
                ensure(is_told || !is_due, "each side of a partition tells what it knows", || row(incident))?;
            }
        }
        Ok(())
    }
}
