//! Works out which pages a change writes and replaces.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Timestamp;

use crate::entry::{Digest, Entry, Stamp, Stamped, stamp_after};
use crate::limits::{ASSETS_MAX, CHANGE_PAGES_MAX, DELETION_DAYS_MAX, PAGE_BYTES_USUAL};
use crate::page::{self, Item};
use crate::{Edit, Inventory, Kind};

/// A change of the stored pages.
#[derive(Debug, Default)]
pub struct Rewrite {
    /// The new pages. They must be stored before the others are removed.
    pub pages: Vec<Vec<u8>>,
    /// The names of the pages that they replace.
    pub replaced: Vec<String>,
}

/// What some edits and deletions would do.
#[derive(Debug, Default)]
pub struct Plan {
    /// The assets that change, with their kinds and names.
    pub changes: Vec<(Outcome, Kind, String)>,
    /// The number of edits that change nothing.
    pub unchanged: usize,
    pub rewrite: Rewrite,
}

/// What happens to an asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    Removed,
    Changed,
    Added,
}

/// Why a change is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    #[error("the inventory would have {0} assets, and holds at most {ASSETS_MAX}")]
    TooManyAssets(usize),
    #[error("the change is too large to take effect at once; split the file")]
    TooLarge,
}

impl Plan {
    pub fn count(&self, wanted: Outcome) -> usize {
        self.changes.iter().filter(|(outcome, ..)| *outcome == wanted).count()
    }
}

impl Inventory {
    /// Plans edits and deletions, each of another asset.
    pub fn plan(&self, edits: &[Edit], deletions: &[(Kind, String)], now: Timestamp) -> Result<Plan, PlanError> {
        let mut plan = Plan::default();
        let mut changed = BTreeMap::new();
        for edit in edits {
            let id = Digest::of_asset(edit.kind, &edit.name);
            let before = self.entries.get(&id).map(|entry| &**entry);
            let mut entry = before.cloned().unwrap_or_else(|| Entry::deleted(id, edit.kind, 0));
            let outcome = if entry.exists() { Outcome::Changed } else { Outcome::Added };
            entry.apply(edit, stamp_after(entry.latest().max(self.erasures.latest_in(edit)), now));
            if before == Some(&entry) {
                plan.unchanged += 1;
            } else {
                plan.changes.push((outcome, entry.kind, entry.name.value.clone()));
                changed.insert(id, entry);
            }
        }
        for (kind, name) in deletions {
            let id = Digest::of_asset(*kind, name);
            if let Some(entry) = self.entries.get(&id).filter(|entry| entry.exists()) {
                plan.changes.push((Outcome::Removed, *kind, entry.name.value.clone()));
                changed.insert(id, Entry::deleted(id, *kind, stamp_after(entry.latest(), now)));
            }
        }
        if changed.is_empty() {
            return Ok(plan);
        }

        // The merge of two sites' inventories can exceed the limit, and must then still be editable.
        let assets = self.len() + plan.count(Outcome::Added) - plan.count(Outcome::Removed);
        if assets > ASSETS_MAX.max(self.len()) {
            return Err(PlanError::TooManyAssets(assets));
        }
        let holding = self.pages.iter().filter(|(_, page)| page.entries.iter().any(|it| changed.contains_key(&it.id)));
        let replaced: BTreeSet<&String> = holding.map(|(name, _)| name).chain(self.page_with_room()).collect();
        let forget_before = stamp_after(0, now.plus_millis(-DELETION_DAYS_MAX * 86_400_000));
        plan.rewrite = self.rewrite(replaced, &changed, &[], forget_before);
        if plan.rewrite.pages.len() > CHANGE_PAGES_MAX {
            // The changes alone take effect at once. The outdated pages are then renewed, which need not be atomic.
            plan.rewrite = self.rewrite(BTreeSet::new(), &changed, &[], forget_before);
        }
        if plan.rewrite.pages.len() > CHANGE_PAGES_MAX {
            return Err(PlanError::TooLarge);
        }
        Ok(plan)
    }

    /// Returns the assets that are not among the edits, but of a kind that is.
    pub fn missing_from(&self, edits: &[Edit]) -> Vec<(Kind, String)> {
        let kinds: BTreeSet<Kind> = edits.iter().map(|edit| edit.kind).collect();
        let ids: BTreeSet<Digest> = edits.iter().map(|edit| Digest::of_asset(edit.kind, &edit.name)).collect();
        let missing = self.assets.iter().filter(|entry| kinds.contains(&entry.kind) && !ids.contains(&entry.id));
        missing.map(|entry| (entry.kind, entry.name.value.clone())).collect()
    }

    /// Replaces these pages by ones with the merged values of their assets.
    pub fn renewal(&self, pages: &[String]) -> Rewrite {
        self.rewrite(pages.iter().collect(), &BTreeMap::new(), &[], 0)
    }

    /// A change also takes in a small page, or every new asset would stay on a page of its own.
    pub(crate) fn page_with_room(&self) -> Option<&String> {
        let (name, page) = self.pages.iter().min_by_key(|(_, page)| page.bytes)?;
        (page.bytes < PAGE_BYTES_USUAL / 2).then_some(name)
    }

    /// Carries over all that the replaced pages hold, even if another page has it too: some other member may be
    /// replacing that one right now.
    pub(crate) fn rewrite(
        &self,
        replaced: BTreeSet<&String>,
        changed: &BTreeMap<Digest, Entry>,
        new_erasures: &[Stamped<Digest>],
        forget_before: Stamp,
    ) -> Rewrite {
        let mut entries: BTreeMap<Digest, &Entry> = BTreeMap::new();
        let mut erasures: BTreeSet<&Stamped<Digest>> = new_erasures.iter().chain(&self.erasures.derived).collect();
        for page in replaced.iter().filter_map(|name| self.pages.get(*name)) {
            let merged = page.entries.iter().filter_map(|stored| self.entries.get(&stored.id));
            entries.extend(merged.map(|entry| (entry.id, &**entry)));
            erasures.extend(&page.erasures);
        }
        entries.retain(|_, entry| entry.exists() || entry.latest() >= forget_before);
        entries.extend(changed.iter().map(|(id, entry)| (*id, entry)));
        let items = erasures.into_iter().cloned().map(Item::Erasure).chain(entries.into_values().map(Item::Asset));
        Rewrite { pages: page::encode(items), replaced: replaced.into_iter().cloned().collect() }
    }
}
