//! The pages of a cluster, with their notices and subscribers.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Timestamp;

use crate::limits::{DELETION_GRACE_MS, HISTORY_MS};
use crate::{Notice, Page, Period, Post, Subscribers};

/// What a node has stored about status pages.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    /// The published pages, by id.
    pub pages: BTreeMap<String, Page>,
    /// When the documents of these pages were deleted.
    pub deleted: BTreeMap<String, Timestamp>,
    pub subscribers: Subscribers,
    /// By page.
    notices: BTreeMap<String, Vec<Notice>>,
}

/// The ids of what is no longer needed.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Obsolete {
    pub posts: Vec<String>,
    pub requests: Vec<String>,
    pub subscribers: Vec<String>,
}

/// Maintenance that is under way or planned, and that concerns checks.
pub struct MaintenanceWindow {
    pub title: String,
    pub checks: BTreeSet<String>,
    pub period: Period,
}

impl Catalog {
    /// Replaces the notices of all pages.
    pub fn set_posts(&mut self, posts: Vec<Post>) {
        let mut by_page: BTreeMap<String, Vec<Post>> = BTreeMap::new();
        for post in posts {
            by_page.entry(post.page.clone()).or_default().push(post);
        }
        self.notices = by_page.into_iter().map(|(page, posts)| (page, Notice::fold(posts))).collect();
    }

    /// Returns the notices of a page, the newest first.
    pub fn notices(&self, page: &str) -> &[Notice] {
        self.notices.get(page).map_or(&[], Vec::as_slice)
    }

    /// Whether all published components with this check are under maintenance. One that is not would show an outage of
    /// which nobody is told.
    pub fn is_in_maintenance(&self, check: &str, at: Timestamp) -> bool {
        let mut is_covered = false;
        for (id, page) in &self.pages {
            for component in page.components.iter().filter(|it| it.checks.iter().any(|own| own == check)) {
                let mut windows = self.notices(id).iter().flat_map(|notice| notice.maintenance_of(component, at));
                if !windows.any(|window| window.contains(at)) {
                    return false;
                }
                is_covered = true;
            }
        }
        is_covered
    }

    pub fn maintenance_windows(&self, now: Timestamp) -> Vec<MaintenanceWindow> {
        let mut windows = Vec::new();
        for (id, page) in &self.pages {
            for post in self.notices(id).iter().map(Notice::latest).filter(|post| !post.stage.is_final()) {
                let Some(period) = post.window_at(now).filter(|period| period.to > now) else { continue };
                let components = page.components.iter().filter(|component| component.is_among(&post.components));
                let checks = components.flat_map(|component| component.checks.iter().cloned()).collect();
                windows.push(MaintenanceWindow { title: post.title.clone(), checks, period });
            }
        }
        windows.retain(|window| !window.checks.is_empty());
        windows
    }

    /// Returns expired requests, notices that have left the history, and everything of deleted pages.
    pub fn obsolete(&self, now: Timestamp) -> Obsolete {
        let is_deleted = |page: &str| self.deleted.get(page).is_some_and(|at| now >= at.plus_millis(DELETION_GRACE_MS));
        let mut obsolete = Obsolete::default();
        for (page, notices) in &self.notices {
            let is_old = |notice: &Notice| notice.end().is_some_and(|end| end < now.plus_millis(-HISTORY_MS));
            let gone = notices.iter().filter(|notice| is_deleted(page) || is_old(notice));
            obsolete.posts.extend(gone.flat_map(Notice::posts).map(|post| post.id.clone()));
        }
        for (id, request) in &self.subscribers.requests {
            if request.has_expired(now) || is_deleted(&request.page) {
                obsolete.requests.push(id.clone());
            }
        }
        let orphans = self.subscribers.confirmed.iter().filter(|(_, it)| is_deleted(&it.page));
        obsolete.subscribers = orphans.map(|(id, _)| id.clone()).collect();
        obsolete
    }
}
