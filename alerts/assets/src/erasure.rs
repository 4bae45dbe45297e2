//! Removes a person from the inventory, as an asset and as an owner.
//!
//! A member that is cut off may have copied the person to new pages, or entered them anew. So an erasure stays in the
//! inventory, as digests of the person's names, and applies to every earlier value whenever its page arrives.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::Timestamp;

use crate::asset::{comparable, network};
use crate::entry::{Digest, Entry, Stamp, Stamped, stamp_after};
use crate::{Asset, Edit, Inventory, Kind, Page, Rewrite};

/// The erased names.
#[derive(Debug, Default)]
pub(crate) struct Erasures {
    /// When each was last erased.
    by_name: BTreeMap<Digest, Stamp>,
    /// Further names of erased users, which the erasing member did not know. The next change stores them.
    pub(crate) derived: Vec<Stamped<Digest>>,
}

/// What the inventory holds on a person.
#[derive(Debug, Default)]
pub struct Traces {
    /// The users that are the person.
    pub assets: Vec<Asset>,
    /// The number of other assets that the person owns.
    pub owned: usize,
    /// All names of the person, in lower case.
    pub names: BTreeSet<String>,
    /// The latest stamp of these assets.
    latest: Stamp,
}

impl Erasures {
    pub(crate) fn of(pages: &BTreeMap<String, Arc<Page>>) -> Erasures {
        let mut erasures = Erasures::default();
        for erasure in pages.values().flat_map(|page| &page.erasures) {
            erasures.add(erasure);
        }
        let users = pages.values().flat_map(|page| &page.entries).filter(|entry| entry.kind == Kind::User);
        let (erased, mut others): (Vec<_>, Vec<_>) = users.partition(|user| erasures.of_user(user).is_some());
        if erased.is_empty() {
            return erasures;
        }
        // An older copy of an erased user is not another user.
        let ids: BTreeSet<Digest> = erased.iter().map(|user| user.id).collect();
        others.retain(|user| !ids.contains(&user.id));
        let shared = names_of(&others);
        let mut derived = Vec::new();
        for user in erased {
            let at = erasures.of_user(user).unwrap_or_default();
            let further = names_of(&[user]).into_iter().filter(|name| is_personal(name, &shared));
            derived.extend(further.map(|name| Stamped { at, value: Digest::of(&name) }));
        }
        derived.retain(|erasure| erasures.add(erasure));
        Erasures { derived, ..erasures }
    }

    /// Returns whether it was new.
    fn add(&mut self, erasure: &Stamped<Digest>) -> bool {
        let at = self.by_name.entry(erasure.value).or_default();
        let is_new = erasure.at > *at;
        *at = erasure.at.max(*at);
        is_new
    }

    /// Returns when a name in an edit was last erased, or 0.
    pub(crate) fn latest_in(&self, edit: &Edit) -> Stamp {
        let names = edit.aliases.iter().flatten().chain(&edit.owner).chain([&edit.name]);
        names.filter_map(|name| self.of_name(name)).max().unwrap_or(0)
    }

    /// Returns what is left of an entry.
    pub(crate) fn applied_to(&self, entry: &Arc<Entry>) -> Option<Arc<Entry>> {
        if entry.kind == Kind::User && self.of_user(entry).is_some() {
            return None;
        }
        if self.covering(&entry.owner).is_none() {
            return Some(entry.clone());
        }
        // The stamp stays, so that an earlier owner does not come back.
        let mut without_owner = Entry::clone(entry);
        without_owner.owner.value = String::new();
        Some(Arc::new(without_owner))
    }

    fn of_user(&self, user: &Entry) -> Option<Stamp> {
        user.names().filter_map(|name| self.covering(name)).max()
    }

    /// Returns the time of an erasure of this name after it was entered.
    fn covering(&self, name: &Stamped<String>) -> Option<Stamp> {
        self.of_name(&name.value).filter(|at| *at > name.at)
    }

    fn of_name(&self, name: &str) -> Option<Stamp> {
        if self.by_name.is_empty() { None } else { self.by_name.get(&Digest::of(&person(name))).copied() }
    }
}

impl Inventory {
    /// Finds a person by any of their names. A user among the assets adds its other names.
    pub fn traces_of(&self, names: &[String]) -> Traces {
        let mut names: BTreeSet<String> = names.iter().map(|name| person(name)).collect();
        names.remove("");
        let users = self.assets.iter().filter(|entry| entry.kind == Kind::User);
        let (own, others): (Vec<_>, Vec<_>) = users.partition(|user| !names_of(&[*user]).is_disjoint(&names));
        let shared = names_of(&others);
        names.extend(names_of(&own).into_iter().filter(|name| is_personal(name, &shared)));

        let is_owned = |entry: &&Arc<Entry>| {
            names.contains(&person(&entry.owner.value)) && own.iter().all(|user| user.id != entry.id)
        };
        let owned: Vec<&Arc<Entry>> = self.assets.iter().filter(is_owned).collect();
        let latest = own.iter().chain(&owned).map(|entry| entry.latest()).max().unwrap_or(0);
        Traces { assets: own.iter().map(|entry| entry.asset()).collect(), owned: owned.len(), names, latest }
    }

    /// Returns the assets as the erasure of a person leaves them.
    pub fn assets_without(&self, traces: &Traces) -> impl Iterator<Item = Asset> {
        self.assets().filter(|asset| !traces.assets.contains(asset)).map(|mut asset| {
            if traces.names.contains(&person(&asset.owner)) {
                asset.owner.clear();
            }
            asset
        })
    }

    /// Returns the change that erases a person. The events of the replaced pages must then be destroyed.
    pub fn erasure(&self, traces: &Traces, now: Timestamp) -> Rewrite {
        let at = stamp_after(traces.latest, now);
        let erasures: Vec<_> = traces.names.iter().map(|name| Stamped { at, value: Digest::of(name) }).collect();
        let mut pages = self.pages.clone();
        let only_erasures = Page { entries: Vec::new(), erasures: erasures.clone(), bytes: 0 };
        pages.insert(String::new(), Arc::new(only_erasures));
        let after = Inventory::new(pages);
        let outdated = after.outdated_pages();
        after.rewrite(outdated.iter().chain(self.page_with_room()).collect(), &BTreeMap::new(), &erasures, 0)
    }

    /// Returns a number that changes with every erasure, and is 0 before the first.
    pub fn erasure_state(&self) -> u64 {
        self.erasures.by_name.values().fold(0, |sum, at| sum.wrapping_add(*at))
    }
}

fn names_of(users: &[&Arc<Entry>]) -> BTreeSet<String> {
    users.iter().flat_map(|user| user.names()).map(|name| person(&name.value)).collect()
}

/// An address, or a name that another user has too, does not stand for one person.
fn is_personal(name: &str, of_others: &BTreeSet<String>) -> bool {
    !name.is_empty() && network(name).is_none() && !of_others.contains(name)
}

/// Returns a name or an owner in the form in which they are compared.
fn person(text: &str) -> String {
    let text = comparable(text);
    let name = text.strip_prefix("user:").or_else(|| text.strip_prefix("person:"));
    let without_domain = name.unwrap_or(&text).rsplit('\\').next().unwrap_or_default();
    without_domain.trim().to_owned()
}
