//! Builds the views of pages from the board of checks, and caches their renditions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_backend::ClusterFailure;
use vigil_backend::status_pages::{PublishedPage, Rendition};
use vigil_status_page::{Measurements, Page, Period, Situation, View, render};

use super::StatusPages;
use super::store::Stored;
use crate::alerts::uptime::board::Verdict;
use crate::base::clock;
use crate::base::task::{blocking, flat, spawned};

/// How long a rendering is served. A change of a page or a new post ends that at once.
const AGE_MAX: Duration = Duration::from_secs(2);
/// A rendering that took long is served for so many times its duration, which bounds the share of a core.
const IDLE_FACTOR: u32 = 20;

type Pages = Arc<BTreeMap<String, PublishedPage>>;

pub(super) struct Rendered {
    of: Arc<Stored>,
    until: Instant,
    pages: Pages,
}

impl StatusPages {
    pub(super) async fn renditions(&self) -> Result<Pages, ClusterFailure> {
        // A visitor who goes away must not take the rendering from those who wait for it.
        let pages = self.clone();
        flat(spawned(async move { pages.cached_or_rendered().await }).await)
    }

    async fn cached_or_rendered(&self) -> Result<Pages, ClusterFailure> {
        let mut cache = self.rendered.lock().await;
        let stored = self.store.read();
        if let Some(cached) = cache.as_ref().filter(|it| Arc::ptr_eq(&it.of, &stored) && Instant::now() < it.until) {
            return Ok(cached.pages.clone());
        }
        let this = self.clone();
        let rendered = blocking(move || this.render(stored)).await?;
        Ok(cache.insert(rendered).pages.clone())
    }

    fn render(&self, stored: Arc<Stored>) -> Rendered {
        let begun = Instant::now();
        let mut pages = BTreeMap::new();
        for (id, page) in &stored.catalog.pages {
            let view = self.view(&stored, id, page);
            let published = PublishedPage {
                page: page.clone(),
                html: Rendition::new(&render::page(page, &view)),
                json: Rendition::new(&serde_json::to_string(&view).expect("a view has a JSON form")),
                feed: Rendition::new(&render::feed(page, &view)),
            };
            pages.insert(id.clone(), published);
        }
        let until = Instant::now() + AGE_MAX.max(begun.elapsed() * IDLE_FACTOR);
        Rendered { of: stored, until, pages: Arc::new(pages) }
    }

    pub(super) fn view(&self, stored: &Stored, id: &str, page: &Page) -> View {
        let situation = Situation {
            now: clock::now(),
            measurements: &|check| self.measurements(check),
            is_cut_off: self.is_cut_off() || stored.unreadable_posts > 0,
        };
        View::new(page, stored.catalog.notices(id), situation)
    }

    fn measurements(&self, check: &str) -> Measurements {
        let history = self.board.history(check);
        let verdict = self.board.verdict(check);
        let is_up = match verdict {
            Some(Verdict::Up | Verdict::Degraded) => Some(true),
            Some(Verdict::Down) => Some(false),
            Some(Verdict::Unknown) | None => None,
        };
        Measurements {
            is_up,
            is_degraded: verdict == Some(Verdict::Degraded),
            degraded: history
                .degraded
                .iter()
                .map(|(it, percent)| (Period { from: it.from, to: it.to }, *percent))
                .collect(),
            observed: history.observed.iter().map(|it| Period { from: it.from, to: it.to }).collect(),
            outages: history.outages.iter().map(|it| Period { from: it.from, to: it.to }).collect(),
        }
    }

    /// Whether this node reaches no majority. A few absent members are normal, and are no news for the public.
    pub(super) fn is_cut_off(&self) -> bool {
        let me = self.rows.members.me();
        let control = self.rows.members.snapshot();
        let reachable = control.full_members().filter(|node| **node == me || self.rows.is_reachable(node)).count();
        2 * reachable <= control.full_members().count()
    }
}
