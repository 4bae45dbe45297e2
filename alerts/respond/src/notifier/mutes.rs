//! Lists what holds notifications back, in one form for all the ways to mute.

use std::collections::BTreeSet;
use std::fmt;

use vigil_model::{Severity, Timestamp};

use super::survey::may_inhibit;
use super::{EVALUATION_INTERVAL_MIN, Notifier};
use crate::escalation::Skipped;
use crate::silence::silencing;
use crate::{Case, Incident, Inhibition, LabelMatcher, Route, State};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MuteKind {
    Silence,
    /// `mute` or `active` of a route.
    TimeInterval,
    Inhibition,
    /// Of a status page.
    Maintenance,
    QuietHours,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mute {
    pub kind: MuteKind,
    pub name: String,
    /// What it holds back.
    pub covers: String,
    pub is_active: bool,
    /// Its start and end, if it has fixed ones.
    pub period: Option<(Timestamp, Timestamp)>,
}

impl MuteKind {
    pub fn name(self) -> &'static str {
        match self {
            MuteKind::Silence => "silence",
            MuteKind::TimeInterval => "time_interval",
            MuteKind::Inhibition => "inhibition",
            MuteKind::Maintenance => "maintenance",
            MuteKind::QuietHours => "quiet_hours",
        }
    }
}

impl fmt::Display for Mute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.kind.name().replace('_', " "), self.name)
    }
}

impl Mute {
    /// Describes it for the explanation of an incident.
    pub fn sentence(&self) -> String {
        format!("Muted now by {self}: {}.", self.covers)
    }
}

impl Notifier {
    /// Returns the mutes that settings and contacts define, whether they are active or not.
    pub fn standing_mutes(&self, now: Timestamp) -> Vec<Mute> {
        let incidents = self.incidents(now);
        let intervals = self.settings.routes.iter().filter_map(|route| self.time_interval(route, now));
        let inhibitions = self.settings.inhibitions.iter().map(|inhibition| {
            let source = inhibition.sources(ongoing(&incidents)).into_values().next();
            of_inhibition(inhibition, source.map(|place| &incidents[place]))
        });
        let people = self.settings.people.with_quiet_hours();
        let quiet =
            people.map(|(person, _)| quiet_hours(person.name.clone(), person.is_quiet(Severity::Informational, now)));
        intervals.chain(inhibitions).chain(quiet).collect()
    }

    /// Returns all that hold a case back now, although one would be enough.
    pub fn mutes_of(&self, case: &Case, now: Timestamp) -> Vec<Mute> {
        let mut mutes = Vec::new();
        let active = self.incidents.silences().active(now);
        let (silencing, _) = silencing(&active, case).unwrap_or_default();
        for (id, until, silence) in active {
            if silencing.contains(&id) {
                let period = Some((silence.from, until));
                let covers = matching(&silence.tests);
                mutes.push(Mute { kind: MuteKind::Silence, name: id.to_string(), covers, is_active: true, period });
            }
        }
        let incidents = self.incidents(now);
        for inhibition in &self.settings.inhibitions {
            let source = inhibition.inhibits(case, &inhibition.sources(ongoing(&incidents)));
            mutes.extend(source.map(|place| of_inhibition(inhibition, Some(&incidents[place]))));
        }
        let destinations = self.settings.destinations_of(case, now);
        let intervals = destinations.iter().filter_map(|to| self.time_interval(&self.settings.routes[to.route], now));
        mutes.extend(intervals.filter(|mute| mute.is_active));

        let policies = destinations.iter().filter_map(|to| self.settings.policies.get(to.policy.as_ref()?));
        let plans = policies.flat_map(|policy| self.settings.preview(policy, case.episode.severity, now));
        let passed_over = plans.flat_map(|plan| plan.skipped).filter_map(|skipped| match skipped {
            Skipped::QuietHours { person } => Some(person),
            _ => None,
        });
        mutes.extend(BTreeSet::from_iter(passed_over).into_iter().map(|person| quiet_hours(person, true)));
        mutes
    }

    /// Returns the next time at which a mute or an acknowledgement may start or end. All members wake at that moment,
    /// because two that noticed it at different times could each take the same moment for their turn.
    pub(super) fn next_change_of_mutes(&self, incidents: &[Incident], now: Timestamp) -> Option<Timestamp> {
        let silences = self.incidents.silences().next_change(now);
        if incidents.is_empty() {
            return silences;
        }
        let quiet_hours = self.settings.people.with_quiet_hours().map(|(_, times)| times);
        let intervals = self.settings.times.values().chain(quiet_hours).filter_map(|times| times.next_change(now));
        let acknowledgements = incidents.iter().filter_map(|incident| match &incident.state {
            State::Acknowledged(acknowledged) => acknowledged.until,
            _ => None,
        });
        // Many acknowledgements may expire in a row, and an evaluation visits every incident.
        let acknowledgements = acknowledgements.map(|until| until.max(now.plus_millis(EVALUATION_INTERVAL_MIN)));
        intervals.chain(acknowledgements).chain(silences).min()
    }

    fn time_interval(&self, route: &Route, now: Timestamp) -> Option<Mute> {
        let outside = (!route.active.is_empty()).then(|| format!("not {}", route.active.join(", ")));
        let names: Vec<String> = route.mute.iter().cloned().chain(outside).collect();
        let target = route.receiver.as_ref().or(route.policy.as_ref()).filter(|_| !names.is_empty())?;
        let current = self.settings.muted_by(route, now);
        Some(Mute {
            kind: MuteKind::TimeInterval,
            is_active: current.is_some(),
            name: current.unwrap_or_else(|| names.join(", ")),
            covers: format!("{} to {target}", matching(&route.tests)),
            period: None,
        })
    }
}

fn ongoing(incidents: &[Incident]) -> impl Iterator<Item = (usize, &Case)> {
    incidents.iter().enumerate().filter(|(_, incident)| may_inhibit(incident)).map(|(place, it)| (place, &*it.case))
}

fn of_inhibition(inhibition: &Inhibition, source: Option<&Incident>) -> Mute {
    let mut covers = matching(&inhibition.target);
    if !inhibition.equal.is_empty() {
        covers = format!("{covers} with the same {}", inhibition.equal.join(", "));
    }
    let name = source.map_or_else(|| matching(&inhibition.source), |source| source.case.episode.title.clone());
    Mute { kind: MuteKind::Inhibition, name, covers, is_active: source.is_some(), period: None }
}

fn quiet_hours(name: String, is_active: bool) -> Mute {
    let covers = "this person's pages below their `wake_for`".to_owned();
    Mute { kind: MuteKind::QuietHours, name, covers, is_active, period: None }
}

fn matching(tests: &[LabelMatcher]) -> String {
    if tests.is_empty() {
        return "every incident".to_owned();
    }
    tests.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}
