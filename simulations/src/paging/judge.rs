//! Compares the incidents that the members list with the [model](super::model).
//!
//! Not verified: which incidents exist while the cluster is split or lacks a member. They are judged once it has settled.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::IncidentId;
use vigil_respond::{EndReason, Incident, Labels, State};

use super::history::{Decision, HOSTS, Kind, MINUTE, Seconds};
use super::model::{Active, Group, Model};
use super::pages::Heard;
use super::{PagingStats, seconds};
use crate::checkers::{CheckResult, ensure};

#[derive(Default)]
pub(super) struct Judge {
    pub(super) stats: PagingStats,
    /// What the first member listed at the last check of a settled cluster.
    known: BTreeMap<IncidentId, Known>,
    checked: Seconds,
    /// For the trace.
    shown: BTreeMap<IncidentId, String>,
    /// The rows about which the members disagreed at the last check. One of them may have been about to write.
    disputed: BTreeSet<String>,
    pub(super) heard: Heard,
}

struct Known {
    incident: Incident,
    checked: Seconds,
    /// The time before which it must not recover.
    lasts_until: Seconds,
    /// Hosts that it is certainly about.
    hosts: BTreeSet<&'static str>,
}

pub(super) fn kind_of(incident: &Incident) -> Kind {
    Kind::with_id(&incident.case.episode.rule).expect("only the rules of the history raise incidents")
}

pub(super) fn host_of(incident: &Incident) -> Group {
    HOSTS.into_iter().find(|host| incident.case.labels.get("host").is_some_and(|label| label == host))
}

/// Returns what users see in the list.
pub(super) fn row(incident: &Incident) -> String {
    let Incident { id, case, state, .. } = incident;
    let reason = incident.end_reason().map(|reason| format!(" ({})", reason.phrase())).unwrap_or_default();
    let hosts = Vec::from_iter(case.labels.get("host").map(String::as_str).into_iter().chain(case.host_names()));
    format!(
        "{:.6} `{}` {} {hosts:?}: {}{reason}",
        id.to_string(),
        case.episode.title,
        case.episode.severity,
        state.name()
    )
}

pub(super) fn is_ongoing(incident: &Incident) -> bool {
    !incident.state.is_over() && !incident.case.late
}

impl Judge {
    /// Returns the rows that have changed since the last call.
    pub(super) fn changes(&mut self, incidents: &[Incident]) -> Vec<String> {
        let rows = incidents.iter().map(|incident| (incident.id, row(incident)));
        rows.filter(|(id, row)| self.shown.insert(*id, row.clone()).as_ref() != Some(row)).map(|(_, row)| row).collect()
    }

    /// `views` has the incidents of each member that runs.
    pub(super) fn check(&mut self, views: &[Vec<Incident>], model: &Model, now: Seconds) -> CheckResult {
        if !model.is_settled(now) {
            return self.heard.check_while_disturbed(views, model, now);
        }
        let incidents = &views[0];
        self.check_agreement(views)?;
        for (id, known) in &self.known {
            let incident = incidents.iter().find(|incident| incident.names.contains(id));
            ensure(incident.is_some(), "an incident stays listed", || row(&known.incident))?;
            incident.into_iter().try_for_each(|incident| check_change(known, incident, model, now))?;
        }
        let was_ongoing = |it: &Incident| self.known.get(&it.id).is_some_and(|known| is_ongoing(&known.incident));
        for incident in incidents.iter().filter(|incident| is_ongoing(incident) && !was_ongoing(incident)) {
            check_is_news(incident, self.checked, model, now)?;
        }
        self.remember(incidents, now);
        for incident in incidents.iter().filter(|incident| is_ongoing(incident)) {
            check_is_allowed(incident, model, now)?;
        }
        for active in model.rules.values() {
            Model::groups(&active.rule)
                .into_iter()
                .try_for_each(|group| self.check_group(active, group, incidents, model, now))?;
        }
        let hosts = self.known.iter().map(|(id, known)| (*id, known.hosts.clone())).collect();
        self.heard.check(incidents, hosts, model, now)
    }

    pub(super) fn hear(
        &mut self,
        page: &super::member::Page,
        incidents: &[Incident],
        model: &Model,
        now: Seconds,
    ) -> CheckResult {
        self.stats.notifications += 1;
        self.heard.hear(page, incidents, model, now)
    }

    fn check_agreement(&mut self, views: &[Vec<Incident>]) -> CheckResult {
        let rows: Vec<BTreeSet<String>> = views.iter().map(|view| view.iter().map(row).collect()).collect();
        let disputed: BTreeSet<String> =
            rows.iter().flat_map(|other| other.symmetric_difference(&rows[0])).cloned().collect();
        let lasting: Vec<&String> = disputed.intersection(&self.disputed).collect();
        ensure(lasting.is_empty(), "all members list the same incidents", || format!("{lasting:?}"))?;
        self.disputed = disputed;
        Ok(())
    }

    fn remember(&mut self, incidents: &[Incident], now: Seconds) {
        self.checked = now;
        let mut before = std::mem::take(&mut self.known);
        for incident in incidents {
            let known = before.remove(&incident.id);
            self.stats.incidents += u64::from(known.is_none());
            let was_over = known.as_ref().is_some_and(|known| known.incident.state.is_over());
            if let Some(reason) = incident.end_reason().filter(|_| !was_over) {
                *self.stats.ends.entry(reason.name()).or_default() += 1;
            }
            let hosts = known.map(|known| known.hosts).unwrap_or_default();
            self.known.insert(incident.id, Known { incident: incident.clone(), checked: now, lasts_until: 0, hosts });
        }
    }

    fn check_group(
        &mut self,
        active: &Active,
        group: Group,
        incidents: &[Incident],
        model: &Model,
        now: Seconds,
    ) -> CheckResult {
        let kind = active.rule.kind;
        let of_rule = incidents.iter().filter(|incident| kind_of(incident) == kind);
        let of_group = of_rule.filter(|incident| group.is_none() || host_of(incident) == group);
        let ongoing: Vec<&Incident> = of_group.clone().filter(|incident| is_ongoing(incident)).collect();
        ensure(ongoing.len() <= 1, "a condition has one incident", || {
            format!("{:?}", Vec::from_iter(ongoing.iter().copied().map(row)))
        })?;

        let Some(demand) = model.demand(active, group, now).filter(|demand| now < demand.until) else { return Ok(()) };
        let reopens_within = if kind == Kind::Metric { 5 * MINUTE } else { 0 };
        let is_resolved_by_hand = |incident: &Incident| {
            model.decisions.iter().any(|(id, decision, at)| {
                incident.names.contains(id) && *decision == Decision::Resolve && *at + reopens_within >= demand.evidence
            })
        };
        if of_group.clone().any(is_resolved_by_hand) {
            return Ok(());
        }
        ensure(!ongoing.is_empty(), "a condition that holds has an open incident", || {
            format!("{kind:?} for {group:?}: {demand:?}")
        })?;
        self.stats.demands += 1;
        let incident = ongoing[0];
        let has_level = incident.case.episode.severity.name() == active.rule.level;
        ensure(has_level, "an ongoing incident has the level of its rule", || row(incident))?;
        let known = self.known.get_mut(&incident.id).expect("all incidents are remembered");
        known.lasts_until = demand.until;
        known.hosts.extend(demand.hosts);
        let blames_one_host = known.hosts.len() > 1 && host_of(incident).is_some();
        ensure(!blames_one_host, "an incident about several hosts blames none of them", || row(incident))
    }
}

/// Checks an incident that has opened, or has come back, since the last check.
fn check_is_news(incident: &Incident, checked: Seconds, model: &Model, now: Seconds) -> CheckResult {
    let kind = kind_of(incident);
    let Some(active) = model.rules.get(&kind).filter(|_| !matches!(kind, Kind::Absence | Kind::Metric)) else {
        return Ok(());
    };
    // An edit looks at recent events again, and so do the sides of a partition when they meet.
    let looks_back = model.was_disturbed_since(checked) || model.last_choice(kind) + 2 * MINUTE >= checked;
    let group = host_of(incident).filter(|_| active.rule.is_per_host());
    let is_news = looks_back || model.has_timely_errors(&active.rule, group, checked, now);
    ensure(is_news, "events that are too late for a page open nothing", || row(incident))
}

fn check_is_allowed(incident: &Incident, model: &Model, now: Seconds) -> CheckResult {
    let active = model.rules.get(&kind_of(incident));
    let opened = seconds(incident.case.filing.opened);
    let woke = model.decision(&incident.names, now).map_or(opened, |(_, at)| at.max(opened));
    let is_allowed = active.is_some_and(|Active { rule, since, logic_since, .. }| {
        let rule = model.as_applied(*rule, opened);
        // Its last evidence may be what only the previous version has counted.
        let allows =
            |group| [woke, woke.max(*logic_since)].into_iter().any(|at| model.allows(&rule, group, opened, at, now));
        let time_to_judge = 2 * rule.logic.window + rule.logic.grace + 2 * MINUTE;
        let first_look = since + time_to_judge;
        // An edit that makes the rule remember for longer brings back hosts that it had forgotten.
        let follows_edit = opened <= model.last_choice(rule.kind).max(*since) + time_to_judge;
        let may_be_nameless =
            |host: &&str| (follows_edit && model.has_lost_name(host)) || model.was_left_out_while_logs_expired(host);
        match host_of(incident) {
            // A member that has missed a deactivation keeps the incident until the rule can judge again.
            _ if rule.kind == Kind::Absence && opened <= *since && now <= first_look + model.beat => true,
            _ if !rule.is_per_host() => allows(None),
            Some(host) => allows(Some(host)),
            None => rule.kind == Kind::Absence && HOSTS.iter().any(may_be_nameless),
        }
    });
    ensure(is_allowed, "an incident is open only for a condition that holds", || row(incident))?;

    let is_acknowledged = matches!(model.decision(&incident.names, now), Some((Decision::Acknowledge { .. }, _)));
    let shows_it = matches!(incident.state, State::Acknowledged(_));
    ensure(is_acknowledged == shows_it, "an acknowledgement lasts as long as it says", || row(incident))
}

/// Checks what has become of an incident since the last check.
fn check_change(known: &Known, incident: &Incident, model: &Model, now: Seconds) -> CheckResult {
    let before = &known.incident;
    let what = || format!("{} has become {}", row(before), row(incident));
    // The sides of a partition merge their incidents, and find evidence that they have lacked.
    // Late events may also join a historical incident to the next one.
    if model.was_disturbed_since(known.checked) || (before.case.late && before.id != incident.id) {
        return Ok(());
    }
    let is_renamed = incident.id != before.id
        || (incident.case.episode.title != before.case.episode.title && kind_of(incident) != Kind::Metric);
    ensure(!is_renamed, "an incident keeps its id and its title", what)?;
    let keeps = |labels: &Labels| labels.get("host") == before.case.labels.get("host");
    let has_more_hosts = incident.case.host_names().count() > before.case.host_names().count();
    ensure(keeps(&incident.case.labels) || has_more_hosts, "an incident keeps its labels", what)?;

    match (&before.state, &incident.state) {
        (State::Resolved(then), State::Resolved(since)) if then.at == since.at => {
            ensure(row(before) == row(incident) || has_more_hosts, "an incident that has ended stays as it is", what)
        }
        (State::Resolved(_), _) => Ok(()),
        (_, State::Resolved(resolved)) => {
            ensure(is_true(resolved.reason, known, model, now), "an incident ends for the reason that it gives", what)
        }
        _ => Ok(()),
    }
}

/// Whether an incident that was ongoing at the last check may have ended for this reason.
fn is_true(reason: EndReason, known: &Known, model: &Model, now: Seconds) -> bool {
    let incident = &known.incident;
    let kind = kind_of(incident);
    let mut choices =
        model.choices.iter().filter(|(at, of, _)| *of == kind && *at >= known.checked).map(|(.., rule)| rule);
    let is_edited = model.rules.get(&kind).is_none_or(|active| active.logic_since >= known.checked);
    let host = host_of(incident).unwrap_or_default();
    let is_back_since = |time| model.has_heartbeat_since(host, seconds(time));
    match reason {
        EndReason::ByHand => model
            .decisions
            .iter()
            .any(|(id, decision, _)| incident.names.contains(id) && *decision == Decision::Resolve),
        EndReason::RuleChanged => {
            is_edited || model.may_keep_firing_after_edit(&model.rules[&kind].rule, known.checked)
        }
        EndReason::NoLongerWatched => {
            choices.any(Option::is_none) || (kind == Kind::Absence && !is_back_since(incident.case.episode.to))
        }
        EndReason::Recovered if kind == Kind::Absence => {
            // The window of an edited rule may begin earlier, and late events may fall into that part.
            let earlier_by = model.rules.get(&kind).filter(|_| is_edited).map_or(0, |active| active.rule.logic.window);
            let from = incident.case.episode.from;
            is_back_since(from.plus_millis(-1_000 * earlier_by)) || model.was_disturbed_since(seconds(from))
        }
        EndReason::Recovered => now >= known.lasts_until || is_edited,
    }
}
