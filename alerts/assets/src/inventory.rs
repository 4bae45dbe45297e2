//! Merges pages into the inventory, and lists it.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::entry::{Digest, Entry};
use crate::erasure::Erasures;
use crate::matching::Index;
use crate::{Asset, Criticality, Kind, Page};

/// All assets.
#[derive(Debug, Default)]
pub struct Inventory {
    /// By their names in the store.
    pub(crate) pages: BTreeMap<String, Arc<Page>>,
    /// By id, including deleted assets.
    pub(crate) entries: BTreeMap<Digest, Arc<Entry>>,
    pub(crate) erasures: Erasures,
    /// The assets that exist, sorted by name.
    pub(crate) assets: Vec<Arc<Entry>>,
    pub(crate) index: Index,
    /// The number of assets of each owner.
    owners: BTreeMap<String, usize>,
}

/// Selects assets. Case does not matter.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    /// Words that each occur in the name, the owner, an alias or a tag.
    pub text: String,
    pub kind: Option<Kind>,
    pub criticality: Option<Criticality>,
    pub owner: Option<String>,
    pub tag: Option<String>,
}

impl Inventory {
    /// Merges pages, given by their names in the store.
    pub fn new(pages: BTreeMap<String, Arc<Page>>) -> Inventory {
        let erasures = Erasures::of(&pages);
        let mut entries: BTreeMap<Digest, Arc<Entry>> = BTreeMap::new();
        for stored in pages.values().flat_map(|page| &page.entries) {
            let Some(entry) = erasures.applied_to(stored) else { continue };
            entries.entry(entry.id).and_modify(|known| *known = Arc::new(known.merged(&entry))).or_insert(entry);
        }

        let mut assets: Vec<Arc<Entry>> = entries.values().filter(|entry| entry.exists()).cloned().collect();
        assets.sort_by_cached_key(|entry| (entry.name.value.to_lowercase(), entry.kind));
        let mut owners = BTreeMap::new();
        for entry in assets.iter().filter(|entry| !entry.owner.value.is_empty()) {
            *owners.entry(entry.owner.value.clone()).or_default() += 1;
        }
        Inventory { index: Index::of(&assets), pages, entries, erasures, assets, owners }
    }

    pub fn pages(&self) -> &BTreeMap<String, Arc<Page>> {
        &self.pages
    }

    pub fn len(&self) -> usize {
        self.assets.len()
    }

    pub fn is_empty(&self) -> bool {
        self.assets.is_empty()
    }

    pub fn get(&self, kind: Kind, name: &str) -> Option<Asset> {
        let entry = self.entries.get(&Digest::of_asset(kind, name))?;
        entry.exists().then(|| entry.asset())
    }

    /// Returns all assets, sorted by name.
    pub fn assets(&self) -> impl Iterator<Item = Asset> {
        self.assets.iter().map(|entry| entry.asset())
    }

    /// Returns each owner with the number of their assets.
    pub fn owners(&self) -> &BTreeMap<String, usize> {
        &self.owners
    }

    /// Returns up to `limit` matching assets after the first `offset`, and the number of all that match.
    pub fn list(&self, filter: &Filter, offset: usize, limit: usize) -> (Vec<Asset>, usize) {
        let text = filter.text.to_lowercase();
        let words: Vec<&str> = text.split_whitespace().collect();
        let is_same = |one: &str, other: &str| one.to_lowercase() == other.to_lowercase();
        let matches = |entry: &&Arc<Entry>| {
            filter.kind.is_none_or(|kind| kind == entry.kind)
                && filter.criticality.is_none_or(|wanted| Some(wanted) == entry.criticality.value)
                && filter.owner.as_ref().is_none_or(|owner| is_same(owner, &entry.owner.value))
                && filter.tag.as_ref().is_none_or(|wanted| entry.tags.values().any(|tag| is_same(tag, wanted)))
                && words.iter().all(|word| mentions(entry, word))
        };
        let found: Vec<&Arc<Entry>> = self.assets.iter().filter(matches).collect();
        (found.iter().skip(offset).take(limit).map(|entry| entry.asset()).collect(), found.len())
    }

    /// Returns the pages with values that no longer count, because another page has changed or erased them.
    pub fn outdated_pages(&self) -> Vec<String> {
        let is_current = |stored: &Arc<Entry>| {
            self.entries.get(&stored.id).is_some_and(|entry| Arc::ptr_eq(entry, stored) || entry == stored)
        };
        let outdated = self.pages.iter().filter(|(_, page)| !page.entries.iter().all(is_current));
        outdated.map(|(name, _)| name.clone()).collect()
    }
}

fn mentions(entry: &Entry, word: &str) -> bool {
    let names = entry.names().chain([&entry.owner]).map(|name| name.value.as_str());
    names.chain(entry.tags.values()).any(|text| text.to_lowercase().contains(word))
}
