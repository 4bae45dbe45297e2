//! Everything that the public may know of a page. It has no field for a check, a site, a person or an error.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::history::Calendar;
use crate::limits::HISTORY_MS;
use crate::time::MINUTE_MS;
use crate::{Component, Day, Moment, Notice, Page, Period, Stage, State};

/// What a node knows of one check.
#[derive(Clone, Debug, Default)]
pub struct Measurements {
    /// `None` if it has no current verdict.
    pub is_up: Option<bool>,
    /// Whether it is up, but many of its probes fail.
    pub is_degraded: bool,
    /// Ascending.
    pub observed: Vec<Period>,
    pub outages: Vec<Period>,
    /// When it was degraded, each with the percentage of the probes that failed.
    pub degraded: Vec<(Period, u8)>,
}

/// What a node knows besides the page and its notices.
#[derive(Clone, Copy)]
pub struct Situation<'a> {
    pub now: Timestamp,
    /// Looks up a check by its id.
    pub measurements: &'a dyn Fn(&str) -> Measurements,
    /// Whether updates may have been posted that this node lacks.
    pub is_cut_off: bool,
}

/// A status page, as the public sees it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StatusPageView")]
pub struct View {
    pub title: String,
    pub url: String,
    pub description: String,
    /// The zone in which days begin.
    pub timezone: String,
    /// The minute that it describes.
    pub as_of: Moment,
    pub state: State,
    /// The server has no current measurements of some components.
    pub lacks_measurements: bool,
    /// The server is out of touch with the others, so newer updates may exist.
    pub may_lack_updates: bool,
    pub components: Vec<ComponentView>,
    /// The open incidents, the newest first.
    pub incidents: Vec<NoticeView>,
    /// Current and planned maintenance, the earliest first.
    pub maintenance: Vec<NoticeView>,
    /// What has ended in the last 90 days, the newest first.
    pub past: Vec<NoticeView>,
}

/// A component of a status page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StatusPageComponent")]
pub struct ComponentView {
    pub name: String,
    pub description: String,
    /// Empty if it is in no group.
    pub group: String,
    pub state: State,
    /// Percent of the observed time, without maintenance; null if it was never observed.
    pub uptime: Option<f64>,
    /// 90 days, the oldest first. Empty for a component that is set by hand.
    pub days: Vec<Day>,
}

/// An incident or a maintenance window.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StatusPageNotice")]
pub struct NoticeView {
    pub id: String,
    pub title: String,
    pub stage: Stage,
    /// `maintenance`, or the impact of an incident: the current one while it is open, and then the worst.
    pub state: State,
    pub components: Vec<String>,
    pub from: Moment,
    /// Null for an open incident.
    pub until: Option<Moment>,
    /// The days after which maintenance repeats. `from` and `until` are then those of its current or next window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub every_days: Option<u16>,
    /// The newest first.
    pub updates: Vec<UpdateView>,
}

/// An update of a notice.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StatusPageUpdate")]
pub struct UpdateView {
    pub id: String,
    pub at: Moment,
    pub stage: Stage,
    pub text: String,
}

impl View {
    pub fn new(page: &Page, notices: &[Notice], situation: Situation<'_>) -> View {
        let now = situation.now;
        let calendar = Calendar::new(&page.zone, now);
        let mut lacks_measurements = false;
        let mut components = Vec::new();
        for component in &page.components {
            let checks: Vec<Measurements> = component.checks.iter().map(|id| (situation.measurements)(id)).collect();
            lacks_measurements |= checks.iter().any(|check| check.is_up.is_none());
            let (days, uptime) =
                if checks.is_empty() { (Vec::new(), None) } else { calendar.history(component, &checks, notices) };
            components.push(ComponentView {
                name: component.name.clone(),
                description: component.description.clone(),
                group: component.group.clone(),
                state: current_state(component, &checks, notices, now),
                uptime,
                days,
            });
        }

        let recent = notices.iter().filter(|it| it.end().is_none_or(|end| end >= now.plus_millis(-HISTORY_MS)));
        let shown = recent.map(|notice| NoticeView::new(page, notice, now));
        let (past, open): (Vec<_>, Vec<_>) = shown.partition(|notice| notice.stage.is_final());
        let (mut maintenance, incidents): (Vec<_>, Vec<_>) =
            open.into_iter().partition(|it| it.stage.is_of_maintenance());
        maintenance.reverse();
        View {
            title: page.title.clone(),
            url: page.url.clone(),
            description: page.description.clone(),
            timezone: page.zone.name().to_owned(),
            as_of: Moment(Timestamp::from_millis(now.millis() / MINUTE_MS * MINUTE_MS)),
            state: overall_state(&components, &incidents),
            lacks_measurements,
            may_lack_updates: situation.is_cut_off,
            components,
            incidents,
            maintenance,
            past,
        }
    }

    /// Returns the overall state as a sentence.
    pub fn headline(&self) -> &'static str {
        match self.state {
            State::Operational => "All systems operational",
            State::NoData => "The current state is not fully known",
            State::Maintenance => "Maintenance in progress",
            other => other.label(),
        }
    }
}

impl NoticeView {
    pub fn new(page: &Page, notice: &Notice, now: Timestamp) -> NoticeView {
        let latest = notice.latest();
        let worst = notice.posts().iter().filter_map(|post| post.impact).max();
        let affected = page.components.iter().filter(|component| component.is_among(&latest.components));
        let updates = notice.posts().iter().rev().map(|post| UpdateView {
            id: post.id.clone(),
            at: Moment(post.at),
            stage: post.stage,
            text: post.text.clone(),
        });
        // Maintenance that was called off before it began keeps the times that were announced.
        let until = notice.end().filter(|end| *end >= notice.began()).or(latest.window.map(|window| window.to));
        let recurrence = latest.recurrence.as_ref().filter(|_| !latest.stage.is_final());
        let next = recurrence.and(latest.window_at(now));
        NoticeView {
            id: notice.id().to_owned(),
            title: latest.title.clone(),
            stage: notice.stage(now),
            state: notice.open_impact().or(worst.map(State::from)).unwrap_or(State::Maintenance),
            components: affected.map(|component| component.name.clone()).collect(),
            from: Moment(next.map_or(notice.began(), |next| next.from)),
            until: next.map(|next| next.to).or(until).map(Moment),
            every_days: recurrence.map(|recurrence| recurrence.days),
            updates: updates.collect(),
        }
    }
}

/// An announcement can make a component look worse than its checks, but only maintenance can excuse them.
fn current_state(component: &Component, checks: &[Measurements], notices: &[Notice], now: Timestamp) -> State {
    let down = checks.iter().filter(|check| check.is_up == Some(false)).count();
    let mut windows = notices.iter().flat_map(|notice| notice.maintenance_of(component, now));
    let measured = match down {
        _ if windows.any(|window| window.contains(now)) => State::Maintenance,
        0 if checks.iter().any(|check| check.is_degraded) => State::Degraded,
        0 if checks.iter().any(|check| check.is_up.is_none()) => State::NoData,
        0 => State::Operational,
        _ if down == checks.len() => State::MajorOutage,
        _ => State::PartialOutage,
    };
    let affecting = notices.iter().filter(|notice| component.is_among(&notice.latest().components));
    affecting.filter_map(Notice::open_impact).fold(measured, State::max)
}

/// The whole service has a major outage only if all of it has, or if a person says so.
fn overall_state(components: &[ComponentView], incidents: &[NoticeView]) -> State {
    let mut worst = components.iter().map(|component| component.state).fold(State::Operational, State::max);
    if components.iter().any(|component| component.state != State::MajorOutage) {
        worst = worst.min(State::PartialOutage);
    }
    incidents.iter().map(|incident| incident.state).fold(worst, State::max)
}
