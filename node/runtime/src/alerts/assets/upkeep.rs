//! Follows the inventory, and removes what a partition has left behind.
//!
//! After a merge, pages can hold values that no longer count, such as the name of a person who was erased on the other
//! side. Their author replaces them. The store's daily sweep would destroy the old pages, but an erasure cannot wait.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use vigil_accounts::personal::{self, Topic};
use vigil_assets::Inventory;
use vigil_backend::ClusterFailure;
use vigil_model::Backoff;

use super::Assets;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// How long changes gather, and the pause while a page is unreadable.
const GATHER: Duration = Duration::from_millis(250);
/// How long the author of an outdated page waits. The records that replace it may be on their way.
const AUTHOR_WAITS: Duration = Duration::from_secs(3);
/// How long the other members wait for the author.
const OTHERS_WAIT: Duration = Duration::from_secs(60);
/// The pause after a failure.
const RETRY: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Upkeep {
    seen: Weak<Inventory>,
    /// When this node replaces each outdated page.
    renewals: BTreeMap<String, Instant>,
    erasure_state: u64,
    /// When it destroys its own replaced pages, because of an erasure.
    destruction: Option<Instant>,
    /// The pages of others that it has replaced since the last destruction.
    renewed: Vec<String>,
}

pub(in crate::alerts) fn start(assets: Arc<Assets>, tasks: &Tasks) {
    let plan = Plan::new("assets").wake_on(tasks.control_changes()).debounce(GATHER).retry(Backoff::constant(RETRY));
    tasks.worker(plan, Keeper { assets, upkeep: Upkeep::default() });
}

struct Keeper {
    assets: Arc<Assets>,
    upkeep: Upkeep,
}

impl Worker for Keeper {
    async fn round(&mut self) -> Outcome {
        let Keeper { assets, upkeep } = self;
        upkeep.step(assets).await?;
        // A request may have read a page that this step could not.
        if assets.may_have_changed() || !upkeep.seen.ptr_eq(&Arc::downgrade(&assets.inventory())) {
            return Ok(Next::After(GATHER));
        }
        let Some(due) = upkeep.renewals.values().chain(&upkeep.destruction).min() else { return Ok(Next::OnChange) };
        Ok(Next::OnChangeOrAfter(due.saturating_duration_since(Instant::now()).max(GATHER)))
    }
}

impl Upkeep {
    async fn step(&mut self, assets: &Arc<Assets>) -> Result<(), ClusterFailure> {
        if assets.may_have_changed() {
            let assets = assets.clone();
            blocking(move || assets.refresh()).await?;
        }
        let inventory = assets.inventory();
        if !self.seen.ptr_eq(&Arc::downgrade(&inventory)) {
            self.schedule(assets, inventory).await?;
        }
        if !assets.members.snapshot().is_full(&assets.members.me()) {
            return Ok(());
        }
        let now = Instant::now();
        let due: Vec<String> = self.renewals.iter().filter(|(_, at)| **at <= now).map(|(it, _)| it.clone()).collect();
        if !due.is_empty() {
            self.renew(assets, due).await?;
        }
        if self.destruction.is_some_and(|at| at <= Instant::now()) {
            let is_ours = |topic: &Topic<'_>| is_own(assets, topic) || self.renewed.iter().any(|it| it == topic.name);
            assets.destroy_replaced(is_ours, "copies of erased assets").await?;
            self.destruction = None;
            self.renewed.clear();
        }
        Ok(())
    }

    async fn schedule(&mut self, assets: &Assets, inventory: Arc<Inventory>) -> Result<(), ClusterFailure> {
        let seen = Arc::downgrade(&inventory);
        let erasure_state = inventory.erasure_state();
        let outdated = blocking(move || inventory.outdated_pages()).await?;
        let now = Instant::now();
        let pointers = assets.members.snapshot().documents().of_kind(personal::SHARED_KIND);
        let known = std::mem::take(&mut self.renewals);
        for page in outdated {
            let is_author = personal::topic(&pointers, personal::CLUSTER, &page).is_some_and(|it| is_own(assets, &it));
            let at = known.get(&page).copied().unwrap_or(now + if is_author { AUTHOR_WAITS } else { OTHERS_WAIT });
            self.renewals.insert(page, at);
        }
        if erasure_state != self.erasure_state {
            self.destruction = Some(now + AUTHOR_WAITS);
        }
        self.erasure_state = erasure_state;
        self.seen = seen;
        Ok(())
    }

    async fn renew(&mut self, assets: &Arc<Assets>, mut pages: Vec<String>) -> Result<(), ClusterFailure> {
        let _writing = assets.writing.lock().await;
        let inventory = assets.latest().await?;
        pages.retain(|page| inventory.pages().contains_key(page));
        tracing::debug!(pages = pages.len(), "replacing outdated pages of assets");
        let rewrite = blocking(move || inventory.renewal(&pages)).await?;
        let replaced = rewrite.replaced.clone();
        assets.write(rewrite).await?;
        if self.erasure_state != 0 {
            self.renewed.extend(replaced);
            self.destruction = Some(Instant::now());
        }
        Ok(())
    }
}

/// Whether this node has written or removed a page.
fn is_own(assets: &Assets, topic: &Topic<'_>) -> bool {
    topic.versions().any(|version| version.authorship.by == assets.members.me())
}
