//! Routes an incident to receivers by its labels, with the semantics of Alertmanager's route tree.
//!
//! The root matches everything. The first matching child of a route takes the incident; later children are also tried
//! if it sets `continue`. If no child matches, the route itself notifies.
//!
//! A receiver that several routes reach is notified once, by the first that is not muted.

use std::sync::LazyLock;

use vigil_assets::Affected;
use vigil_model::tree::Place;
use vigil_model::{Hash, IncidentId, Timestamp, TopicId};

use super::Settings;
use crate::label_matcher::{LabelMatcher, Labels};
use crate::{Case, Incident};

/// One route. Durations are in milliseconds.
#[derive(Clone, Debug, PartialEq)]
pub struct Route {
    /// Its position in the settings file.
    pub at: Place,
    /// Matchers that must all match.
    pub tests: Vec<LabelMatcher>,
    /// The receiver; `None` notifies no one.
    pub receiver: Option<String>,
    /// The id of the escalation policy that pages, besides any receiver.
    pub policy: Option<String>,
    /// How incidents are grouped into notifications.
    pub group_by: GroupBy,
    /// How long the first notification waits for more incidents of its group.
    pub wait: i64,
    /// Minimum time between a notification and the next update.
    pub interval: i64,
    /// Time after which a notification is repeated while it is unacknowledged.
    pub repeat: i64,
    /// Named time intervals in which the route is muted.
    pub mute: Vec<String>,
    /// Named time intervals outside of which the route is muted. Empty means always active.
    pub active: Vec<String>,
    /// Whether later sibling routes are tried too.
    pub goes_on: bool,
    /// Indexes of its children.
    pub children: Vec<usize>,
}

impl Route {
    /// Whether it leads to a receiver or a policy.
    pub(crate) fn notifies(&self) -> bool {
        self.receiver.is_some() || self.policy.is_some()
    }
}

/// How incidents are grouped into notifications.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupBy {
    /// Each incident separately.
    Incident,
    /// Incidents with equal values for these labels; all together if the list is empty.
    Labels(Vec<String>),
}

/// A route that an incident matches, with its receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Destination {
    /// The index of the route in [`Settings::routes`].
    pub route: usize,
    /// The receiver; `None` if the route notifies no one.
    pub receiver: Option<String>,
    /// The id of its escalation policy.
    pub policy: Option<String>,
    /// The time interval that currently mutes the route.
    pub muted_by: Option<String>,
}

impl Settings {
    /// Returns a route. The root stands in for one that no longer exists.
    pub(crate) fn route(&self, index: Option<usize>) -> &Route {
        static USUAL: LazyLock<Route> = LazyLock::new(|| super::read::usual_route(Place::default()));
        self.routes.get(index.unwrap_or(0)).unwrap_or(&USUAL)
    }

    /// Returns the destinations of an incident with these labels at `now`.
    pub fn destinations(&self, labels: &Labels, now: Timestamp) -> Vec<Destination> {
        self.destinations_with(labels, &[], now)
    }

    /// Like [`Settings::destinations`], for an incident with these assets.
    pub fn destinations_with(&self, labels: &Labels, assets: &[Affected], now: Timestamp) -> Vec<Destination> {
        self.destinations_where(&|test| crate::assets::passes(test, labels, assets), now)
    }

    /// Like [`Settings::destinations`]. A route may also name the literal value of a label.
    pub fn destinations_of(&self, case: &Case, now: Timestamp) -> Vec<Destination> {
        // Its steps say who is notified when. A catch-all route would page at once whom they page only later.
        if case.workflow().is_some() {
            return Vec::new();
        }
        self.destinations_where(&|test| case.passes(test), now)
    }

    /// Returns the policies that workflows have referred an incident to. They page with the timing of the root.
    pub(crate) fn referrals(&self, incident: &Incident) -> Vec<Destination> {
        if self.routes.is_empty() {
            return Vec::new();
        }
        let destination =
            |policy: &String| Destination { route: 0, receiver: None, policy: Some(policy.clone()), muted_by: None };
        incident.referred.iter().map(destination).collect()
    }

    fn destinations_where(&self, passes: &dyn Fn(&LabelMatcher) -> bool, now: Timestamp) -> Vec<Destination> {
        let mut routes = Vec::new();
        if !self.routes.is_empty() {
            self.descend(0, passes, &mut routes);
        }
        let destination = |route: usize| Destination {
            route,
            receiver: self.routes[route].receiver.clone(),
            policy: self.routes[route].policy.clone(),
            muted_by: self.muted_by(&self.routes[route], now),
        };
        routes.into_iter().map(destination).collect()
    }

    fn descend(&self, at: usize, passes: &dyn Fn(&LabelMatcher) -> bool, found: &mut Vec<usize>) -> bool {
        let route = &self.routes[at];
        if !route.tests.iter().all(passes) {
            return false;
        }
        let before = found.len();
        for child in &route.children {
            if self.descend(*child, passes, found) && !self.routes[*child].goes_on {
                break;
            }
        }
        if found.len() == before {
            found.push(at);
        }
        true
    }

    /// Returns the time interval that mutes a route at `now`, if any.
    pub(crate) fn muted_by(&self, route: &Route, now: Timestamp) -> Option<String> {
        let holds = |name: &&String| self.times.get(*name).is_some_and(|times| times.contain(now));
        if let Some(name) = route.mute.iter().find(holds) {
            return Some(name.clone());
        }
        let outside = !route.active.is_empty() && !route.active.iter().any(|name| holds(&name));
        outside.then(|| format!("not {}", route.active.join(", ")))
    }

    /// Whether the route groups by rule, and counts the checks that fail together as one rule.
    pub(crate) fn groups_checks(&self, route: &Route) -> bool {
        let is_by_rule = matches!(&route.group_by, GroupBy::Labels(names) if names.iter().any(|name| name == "rule"));
        is_by_rule && self.group_checks.unwrap_or(!self.has_earlier_defaults)
    }

    /// Returns the topic of an incident on a route. It is the same on all nodes with equal settings.
    pub(crate) fn topic(&self, route: &Route, receiver: &str, case: &Case, incident: &IncidentId) -> TopicId {
        let mut text = format!("{}\n{receiver}", route.tests.len());
        let mut add = |part: &str| {
            text.push_str(&format!("\n{} ", part.len()));
            text.push_str(part);
        };
        route.tests.iter().for_each(|test| add(&test.to_string()));
        match &route.group_by {
            GroupBy::Incident => add(&incident.to_string()),
            // Whoever acknowledges its message must not acknowledge a real incident with it.
            GroupBy::Labels(_) if case.is_drill() => add(&incident.to_string()),
            GroupBy::Labels(names) => {
                for name in names {
                    add(name);
                    if name == "rule" && case.check().is_some() && self.groups_checks(route) {
                        add(&failing_together(case));
                    } else {
                        add(case.grouping_value(name));
                    }
                }
            }
        }
        let hash = Hash::of("vigil topic v1", text.as_bytes());
        TopicId(std::array::from_fn(|at| hash.0[at]))
    }
}

/// Returns what checks have in common that began to fail in the same minute. All checks cannot be one group: a new
/// outage would join a thread that somebody has acknowledged.
fn failing_together(case: &Case) -> String {
    let minute = case.episode.from.millis().div_euclid(super::MINUTE);
    format!("{} {} {minute}", Case::CHECK_ORIGIN, case.episode.severity)
}
