//! Incidents and maintenance, as people have announced them.
//!
//! Every post is stored on its own and repeats the whole state of its notice. Posts from disconnected sites therefore
//! never conflict: all of them are shown, and the latest decides.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::Recurrence;
use crate::limits::HISTORY_MS;
use crate::{Component, Impact, Period, State};

/// How far the work has come. The first four are for incidents, and the others for maintenance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "StatusPageStage")]
pub enum Stage {
    Investigating,
    Identified,
    Monitoring,
    Resolved,
    Scheduled,
    InProgress,
    Completed,
    Cancelled,
}

impl Stage {
    /// Returns the words that the public reads.
    pub fn label(self) -> &'static str {
        match self {
            Stage::Investigating => "Investigating",
            Stage::Identified => "Identified",
            Stage::Monitoring => "Monitoring",
            Stage::Resolved => "Resolved",
            Stage::Scheduled => "Scheduled",
            Stage::InProgress => "In progress",
            Stage::Completed => "Completed",
            Stage::Cancelled => "Cancelled",
        }
    }

    pub(crate) fn is_of_maintenance(self) -> bool {
        matches!(self, Stage::Scheduled | Stage::InProgress | Stage::Completed | Stage::Cancelled)
    }

    pub(crate) fn is_final(self) -> bool {
        matches!(self, Stage::Resolved | Stage::Completed | Stage::Cancelled)
    }
}

/// One update, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Post {
    pub id: String,
    pub page: String,
    /// The id of its notice, which is that of the first post.
    pub notice: String,
    pub at: Timestamp,
    pub title: String,
    pub stage: Stage,
    pub text: String,
    /// The names of the affected components.
    pub components: Vec<String>,
    /// Only for an incident.
    pub impact: Option<Impact>,
    /// Only for maintenance.
    pub window: Option<Period>,
    /// How that window repeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recurrence: Option<Recurrence>,
    /// Whether subscribers get no mail about it.
    pub is_quiet: bool,
}

impl Post {
    /// Returns the window that is under way or comes next, or else the only one.
    pub(crate) fn window_at(&self, now: Timestamp) -> Option<Period> {
        let first = self.window?;
        self.recurrence.as_ref().map_or(Some(first), |recurrence| recurrence.windows_after(first, now).next())
    }

    /// Returns its windows, of which those that repeat are limited to the history up to `now`.
    fn windows(&self, now: Timestamp) -> Vec<Period> {
        let (Some(first), Some(recurrence)) = (self.window, &self.recurrence) else {
            return Vec::from_iter(self.window);
        };
        recurrence.windows_after(first, now.plus_millis(-HISTORY_MS)).take_while(|window| window.from <= now).collect()
    }
}

/// An incident or a maintenance window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// Oldest first, and never empty.
    posts: Vec<Post>,
}

impl Notice {
    /// Groups posts into notices, the newest first. The order of the posts does not matter.
    pub fn fold(posts: impl IntoIterator<Item = Post>) -> Vec<Notice> {
        let mut sorted: Vec<Post> = posts.into_iter().collect();
        sorted.sort_by(|a, b| (a.at, &a.id).cmp(&(b.at, &b.id)));
        let mut by_notice: BTreeMap<String, Vec<Post>> = BTreeMap::new();
        for post in sorted {
            by_notice.entry(post.notice.clone()).or_default().push(post);
        }
        let mut notices: Vec<Notice> = by_notice.into_values().map(|posts| Notice { posts }).collect();
        notices.sort_by_key(|notice| std::cmp::Reverse(notice.began()));
        notices
    }

    pub fn id(&self) -> &str {
        self.latest().notice.as_str()
    }

    /// Returns its posts, the oldest first.
    pub fn posts(&self) -> &[Post] {
        &self.posts
    }

    pub(crate) fn latest(&self) -> &Post {
        self.posts.last().expect("a notice has a post")
    }

    pub(crate) fn began(&self) -> Timestamp {
        self.latest().window.map_or(self.posts[0].at, |window| window.from)
    }

    /// Returns when it has ended or is planned to; `None` for an open incident, and while maintenance repeats.
    pub(crate) fn end(&self) -> Option<Timestamp> {
        // A note that is added after the end does not move it.
        let closing = self.posts.iter().rev().take_while(|post| post.stage.is_final()).last().map(|post| post.at);
        let planned = self.latest().window.filter(|_| self.latest().recurrence.is_none()).map(|window| window.to);
        closing.into_iter().chain(planned).min()
    }

    /// Returns the stage at a time. Maintenance starts and ends by the clock.
    pub(crate) fn stage(&self, now: Timestamp) -> Stage {
        let latest = self.latest();
        match latest.window_at(now) {
            Some(window) if !latest.stage.is_final() && now >= window.to => Stage::Completed,
            Some(window) if !latest.stage.is_final() && now >= window.from => Stage::InProgress,
            _ => latest.stage,
        }
    }

    /// Returns the times in which it keeps a component under maintenance.
    pub(crate) fn maintenance_of(&self, component: &Component, now: Timestamp) -> Vec<Period> {
        let mut periods = Vec::new();
        for (post, holds) in self.affecting(component) {
            for window in post.windows(now) {
                // Only the first announcement reaches into the past.
                let from = if post.id == post.notice { window.from } else { window.from.max(holds.from) };
                periods.push(Period { from, to: window.to.min(holds.to) });
            }
        }
        periods
    }

    /// Returns the states that an incident has given a component.
    pub(crate) fn impacts_on(&self, component: &Component) -> Vec<(Period, State)> {
        self.affecting(component).filter_map(|(post, holds)| Some((holds, post.impact?.into()))).collect()
    }

    /// Returns the posts that name a component. Each holds until the next, so no update rewrites the past.
    fn affecting(&self, component: &Component) -> impl Iterator<Item = (&Post, Period)> {
        let ends = self.posts.iter().skip(1).map(|post| post.at).chain([Timestamp::MAX]);
        let holding = self.posts.iter().zip(ends).map(|(post, to)| (post, Period { from: post.at, to }));
        holding.filter(move |(post, _)| !post.stage.is_final() && component.is_among(&post.components))
    }

    /// Returns the impact of an incident that is open.
    pub(crate) fn open_impact(&self) -> Option<State> {
        let latest = self.latest();
        if latest.stage.is_final() { None } else { latest.impact.map(State::from) }
    }
}
