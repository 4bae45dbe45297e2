//! All recent actions of a cluster, computed from their records.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Bound;

use vigil_model::NodeId;

use crate::limits::{ADMINISTRATOR_MS, ADMINISTRATORS_MAX, ENDED_MAX, HISTORY_MAX, OPEN_MAX};
use crate::record::owner_tag;
use crate::{ActionRecord, Entry, Event};

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Book {
    entries: BTreeMap<String, Entry>,
    /// Records that have arrived before their request, which is in another member's log.
    early: BTreeMap<String, Vec<Event>>,
    open_by_owner: Index,
    by_group: Index,
    by_incident: Index,
    by_target: Index,
    /// Ids by the time at which they ended.
    ended: BTreeSet<(i64, String)>,
    /// When a person last acted from an address.
    administrators: BTreeMap<IpAddr, i64>,
}

/// Ids by a key. The empty key is not listed.
#[derive(Debug, Default, PartialEq, Eq)]
struct Index(BTreeMap<String, BTreeSet<String>>);

impl Book {
    pub fn add(&mut self, ActionRecord { id, event }: ActionRecord) {
        if let Some(actor) = event.actor()
            && let Some(address) = actor.address
        {
            self.note_administrator(address, actor.at_ms);
        }
        let entry = match (self.remove(&id), event) {
            (Some(mut entry), event) => {
                entry.add(event);
                entry
            }
            (None, Event::Requested(order)) => {
                let mut entry = Entry::new(order);
                self.early.remove(&id).into_iter().flatten().for_each(|event| entry.add(event));
                entry
            }
            (None, event) => return self.keep_for_later(id, event),
        };
        self.insert(id, entry);
        if self.ended.len() > ENDED_MAX
            && let Some((_, oldest)) = self.ended.pop_first()
        {
            self.remove(&oldest);
        }
    }

    fn keep_for_later(&mut self, id: String, event: Event) {
        if self.early.len() >= OPEN_MAX {
            self.early.pop_first();
        }
        let events = self.early.entry(id).or_default();
        if events.len() < HISTORY_MAX {
            events.push(event);
        }
    }

    fn insert(&mut self, id: String, entry: Entry) {
        if entry.state().is_open() {
            self.open_by_owner.insert(entry.owner_tag(), &id);
        } else {
            self.ended.insert((entry.changed_ms(), id.clone()));
        }
        self.by_group.insert(&entry.order.group, &id);
        self.by_incident.insert(&entry.order.incident, &id);
        self.by_target.insert(&entry.order.request.action.target(), &id);
        self.entries.insert(id, entry);
    }

    fn remove(&mut self, id: &str) -> Option<Entry> {
        let (id, entry) = self.entries.remove_entry(id)?;
        self.open_by_owner.remove(entry.owner_tag(), &id);
        self.by_group.remove(&entry.order.group, &id);
        self.by_incident.remove(&entry.order.incident, &id);
        self.by_target.remove(&entry.order.request.action.target(), &id);
        self.ended.remove(&(entry.changed_ms(), id));
        Some(entry)
    }

    /// Replaces all actions, but goes on protecting the same addresses.
    pub fn replace(&mut self, new: Book) {
        for (address, at_ms) in std::mem::replace(self, new).administrators {
            self.note_administrator(address, at_ms);
        }
    }

    pub fn get(&self, id: &str) -> Option<&Entry> {
        self.entries.get(id)
    }

    pub fn all(&self) -> impl Iterator<Item = &Entry> {
        self.entries.values()
    }

    pub fn has_any_of(&self, owner: NodeId) -> bool {
        let tag = owner_tag(owner);
        self.all().any(|entry| entry.owner_tag() == tag)
    }

    pub fn with_prefix(&self, prefix: &str) -> impl Iterator<Item = &Entry> {
        let from = self.entries.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        from.map(|(_, entry)| entry).take_while(move |entry| entry.id().starts_with(prefix))
    }

    /// Returns a node's actions that wait or are in force.
    pub fn open(&self, owner: NodeId) -> impl ExactSizeIterator<Item = &Entry> {
        self.listed(&self.open_by_owner, &owner_tag(owner))
    }

    pub fn group<'a>(&'a self, group: &str) -> impl Iterator<Item = &'a Entry> + use<'a> {
        self.listed(&self.by_group, group)
    }

    pub fn of_incident<'a>(&'a self, incident: &str) -> impl Iterator<Item = &'a Entry> + use<'a> {
        self.listed(&self.by_incident, incident)
    }

    pub(crate) fn with_target_of<'a>(&'a self, entry: &Entry) -> impl Iterator<Item = &'a Entry> + use<'a> {
        self.listed(&self.by_target, &entry.order.request.action.target())
    }

    fn listed<'a>(&'a self, index: &'a Index, key: &str) -> impl ExactSizeIterator<Item = &'a Entry> + use<'a> {
        index.0.get(key).map(BTreeSet::iter).unwrap_or_default().map(|id| &self.entries[id])
    }

    pub fn note_administrator(&mut self, address: IpAddr, at_ms: i64) {
        let latest = self.administrators.entry(address.to_canonical()).or_insert(at_ms);
        *latest = at_ms.max(*latest);
        if self.administrators.len() > ADMINISTRATORS_MAX
            && let Some((&oldest, _)) = self.administrators.iter().min_by_key(|(_, at_ms)| **at_ms)
        {
            self.administrators.remove(&oldest);
        }
    }

    /// Returns the addresses that people have recently worked from.
    pub fn administrators(&self, now_ms: i64) -> impl Iterator<Item = IpAddr> {
        let recent = self.administrators.iter().filter(move |(_, at_ms)| **at_ms > now_ms - ADMINISTRATOR_MS);
        recent.map(|(address, _)| *address)
    }
}

impl Index {
    fn insert(&mut self, key: &str, id: &str) {
        if !key.is_empty() {
            self.0.entry(key.to_owned()).or_default().insert(id.to_owned());
        }
    }

    fn remove(&mut self, key: &str, id: &str) {
        let Some(ids) = self.0.get_mut(key) else { return };
        ids.remove(id);
        if ids.is_empty() {
            self.0.remove(key);
        }
    }
}
