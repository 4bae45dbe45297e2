//! Keeps the inventory of assets in the erasable store, and holds the merged result in memory.
//!
//! Each [page](vigil_assets::Page) is a topic `secret-assets.RANDOM` that all users share, so the control log shows
//! nothing of an asset.

mod service;
mod upkeep;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use parking_lot::{Mutex, RwLock};
use vigil_accounts::personal::{self, Topic};
use vigil_assets::{Inventory, Page, Rewrite};
use vigil_backend::{AccountStore, ClusterFailure, FailureKind, fail};
use vigil_crdt::control::{Control, DocumentsOfKind};
use vigil_encryption::random;
use vigil_model::RequestId;
use vigil_respond::Settings;

pub(super) use self::service::shown_affected;
pub(super) use self::upkeep::start as start_upkeep;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::task::blocking;
use crate::node::access::accounts::Accounts;

const TOPIC_PREFIX: &str = "secret-assets.";
/// How long the previous inventory stays in force while pages of the next have not arrived.
const WAIT_FOR_UNREADABLE: Duration = Duration::from_secs(15);

/// This node's inventory.
pub(crate) struct Assets {
    accounts: Arc<Accounts>,
    members: Arc<Members>,
    /// The readable pages, by topic. It is locked while they are read and merged.
    pages: Mutex<BTreeMap<String, Arc<Page>>>,
    current: RwLock<Current>,
    /// Held from planning a change until it is in effect.
    writing: tokio::sync::Mutex<()>,
}

#[derive(Clone, Default)]
struct Current {
    inventory: Arc<Inventory>,
    /// The pointers that were last read.
    pointers: Arc<DocumentsOfKind>,
    unreadable_since: Option<Instant>,
    /// Whether pages have been read that `inventory` does not have yet.
    is_merging: bool,
    /// This node was a restricted member, which gets no assets.
    is_withheld: bool,
}

impl Assets {
    pub(crate) fn new(accounts: Arc<Accounts>, members: Arc<Members>) -> Arc<Assets> {
        let writing = tokio::sync::Mutex::default();
        Arc::new(Assets { accounts, members, pages: Mutex::default(), current: RwLock::default(), writing })
    }

    /// Returns the inventory in force. It never waits, so a large import delays no notification.
    pub(super) fn inventory(&self) -> Arc<Inventory> {
        self.current.read().inventory.clone()
    }

    /// Whether a newer inventory is known to exist, and is still expected to come into force.
    pub(super) fn is_behind(&self) -> bool {
        let current = self.current.read();
        current.is_merging || current.unreadable_since.is_some_and(|since| since.elapsed() < WAIT_FOR_UNREADABLE)
    }

    /// Whether this node can read all pages.
    pub(super) fn is_complete(&self) -> bool {
        self.current.read().unreadable_since.is_none()
    }

    /// Returns the warnings for the status. That is passed around, so it names nobody.
    pub(super) fn warnings(&self, settings: &Settings) -> Vec<String> {
        let mut warnings = Vec::new();
        if !self.is_complete() && !self.is_behind() {
            warnings.push("this node cannot read some assets, and routes incidents without them".to_owned());
        }
        if settings.pages_owners() {
            let inventory = self.inventory();
            let unknown = inventory.owners().iter().filter(|(owner, _)| !settings.knows_owner(owner));
            let count: usize = unknown.map(|(_, assets)| assets).sum();
            if count > 0 {
                warnings
                    .push(format!("assets whose owner is unknown and cannot be paged: {count}; see `vigil assets`"));
            }
        }
        warnings
    }

    /// Takes in changed pages. It is cheap if there are none, and may block otherwise.
    pub(super) fn refresh(&self) {
        self.read_changes(WAIT_FOR_UNREADABLE);
    }

    /// Returns the inventory with all that this node can read now.
    async fn latest(self: &Arc<Assets>) -> Result<Arc<Inventory>, ClusterFailure> {
        let assets = self.clone();
        blocking(move || assets.read_changes(Duration::ZERO)).await?;
        Ok(self.inventory())
    }

    fn may_have_changed(&self) -> bool {
        let pointers = self.members.snapshot().documents().of_kind(personal::SHARED_KIND);
        let current = self.current.read();
        let is_same = Arc::ptr_eq(&pointers, &current.pointers) || (pointers.is_empty() && current.pointers.is_empty());
        !is_same || current.unreadable_since.is_some() || current.is_withheld != self.members.is_restricted()
    }

    fn read_changes(&self, patience: Duration) {
        let mut pages = self.pages.lock();
        if !self.may_have_changed() {
            return;
        }
        let is_withheld = self.members.is_restricted();
        let (pointers, is_complete) = loop {
            let control = self.members.snapshot();
            let pointers = control.documents().of_kind(personal::SHARED_KIND);
            let is_complete = self.read_pages(&control, &mut pages);
            // A page may have been replaced just before it was read.
            let is_overtaken =
                !Arc::ptr_eq(&pointers, &self.members.snapshot().documents().of_kind(personal::SHARED_KIND));
            if is_complete || !is_overtaken {
                break (pointers, is_complete);
            }
        };
        let before = self.current.read().clone();
        let unreadable_since = if is_complete { None } else { before.unreadable_since.or(Some(Instant::now())) };
        // Half of a change would hide assets. But a page that stays unreadable must not hold back all later ones.
        let waits = !before.inventory.is_empty() && unreadable_since.is_some_and(|since| since.elapsed() < patience);
        let mut inventory = before.inventory;
        if !waits && !inventory.pages().keys().eq(pages.keys()) {
            self.current.write().is_merging = true;
            inventory = Arc::new(Inventory::new(pages.clone()));
            tracing::debug!(assets = inventory.len(), pages = pages.len(), is_complete, "a new inventory is in force");
        }
        *self.current.write() = Current { inventory, pointers, unreadable_since, is_merging: false, is_withheld };
    }

    /// Replaces `pages` by the current ones, and returns whether all were readable.
    fn read_pages(&self, control: &Control, pages: &mut BTreeMap<String, Arc<Page>>) -> bool {
        let mut known = std::mem::take(pages);
        if control.is_restricted(&self.members.me()) {
            return true;
        }
        let mut is_complete = true;
        let pointers = control.documents().of_kind(personal::SHARED_KIND);
        for topic in topics(&pointers) {
            let Some(location) = topic.location() else { continue };
            match known.remove(topic.name).or_else(|| self.read_page(topic.name)) {
                Some(page) => drop(pages.insert(topic.name.to_owned(), page)),
                None => is_complete &= control.erasures().contains(&location.event),
            }
        }
        is_complete
    }

    fn read_page(&self, topic: &str) -> Option<Arc<Page>> {
        let bytes = self.accounts.read(personal::CLUSTER, topic).ok()??;
        let page = Page::decode(&bytes).inspect_err(|error| tracing::debug!(topic, %error, "cannot read assets"));
        page.ok().map(Arc::new)
    }

    /// Stores a change, and returns the inventory with it. The caller holds [`Assets::writing`].
    async fn write(self: &Arc<Assets>, rewrite: Rewrite) -> Result<Arc<Inventory>, ClusterFailure> {
        let mut entries = Vec::new();
        for page in rewrite.pages {
            let name = random::<12>()
                .map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?;
            entries.push((format!("{TOPIC_PREFIX}{}", HEXLOWER.encode(&name)), Some(page)));
        }
        // The removals come last. If a crash separates them, the old pages merge with the new ones to no effect.
        entries.extend(rewrite.replaced.into_iter().map(|topic| (topic, None)));
        self.accounts.write(personal::CLUSTER, entries).await?;
        self.latest().await
    }

    /// Destroys the replaced pages that `is_wanted` selects, on every member.
    async fn destroy_replaced(
        &self,
        is_wanted: impl Fn(&Topic<'_>) -> bool,
        reason: &str,
    ) -> Result<Option<RequestId>, ClusterFailure> {
        let pointers = self.members.snapshot().documents().of_kind(personal::SHARED_KIND);
        let mut replaced = Vec::new();
        for topic in topics(&pointers) {
            if topic.location().is_none() && is_wanted(&topic) {
                replaced.push(topic.name.to_owned());
            }
        }
        self.accounts.purge(&replaced, reason).await
    }

    /// Whether any asset was ever stored.
    fn was_ever_used(&self) -> bool {
        topics(&self.members.snapshot().documents().of_kind(personal::SHARED_KIND)).next().is_some()
    }
}

fn topics(pointers: &DocumentsOfKind) -> impl Iterator<Item = Topic<'_>> {
    personal::topics_starting_with(pointers, personal::CLUSTER, TOPIC_PREFIX)
}
