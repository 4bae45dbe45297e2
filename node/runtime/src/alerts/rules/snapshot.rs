//! A snapshot of all rules and of the active ones, derived from their documents.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_detect::{Heading, Refused, Rule};
use vigil_metrics::rules::Group;
use vigil_model::tree::Place;
use vigil_model::{Hash, Timestamp};
use vigil_watch::RuleBook;

use super::newer_durations::has_newer_duration;
use super::reading::{ReadRules, read_stored_rules};
use crate::node::documents::crash_guard::{self, SetAside, is_set_aside};
use crate::node::documents::{Latest, Listing};

const SET_DOMAIN: &str = "vigil rules in force v1";

/// The active rules.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActiveRules {
    /// The parsed, valid rules for events.
    pub(crate) rules: Arc<[Rule]>,
    /// Those for metrics.
    pub(crate) groups: Arc<[Arc<Group>]>,
    /// Hash of the active versions; nodes with the same hash run the same rules.
    pub(crate) set: Hash,
    /// When the last of them was enabled.
    pub(crate) since: Option<Timestamp>,
    /// The rules for events, with what their incidents depend on.
    pub(crate) book: Arc<RuleBook>,
    /// The name of a rule with a duration that earlier releases cannot read.
    pub(crate) with_newer_duration: Option<String>,
    /// The names of those that this node cannot read, and does not run.
    pub(crate) set_aside: Arc<[String]>,
    /// See [`ReadRules::load`].
    pub(super) load: f64,
}

impl ActiveRules {
    /// Returns what tells two states apart. A rule may have been deactivated and activated again in between.
    pub(crate) fn version(&self) -> (Hash, u64) {
        (self.set, self.book.watched.generation)
    }
}

/// One rule document.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) latest: Arc<Latest>,
    pub(super) heading: Heading,
}

impl Entry {
    fn of(latest: &Arc<Latest>) -> Entry {
        let text = latest.describing_text();
        let heading = crash_guard::read("heading", text, || Heading::of(text)).unwrap_or_default();
        Entry { latest: latest.clone(), heading }
    }

    /// Returns the active version.
    pub(super) fn active(&self) -> Option<Hash> {
        self.latest.active.as_ref().map(|version| version.id)
    }

    /// Returns the text of the active version, unless it crashes the parser.
    pub(super) fn active_text(&self) -> Option<&str> {
        self.latest.active.as_ref().map(|version| version.text.as_str()).filter(|text| !is_set_aside(text))
    }

    /// Returns the latest texts, excluding deletions and those that crash the parser.
    pub(super) fn latest_texts(&self) -> impl Iterator<Item = &str> {
        self.latest
            .heads
            .iter()
            .map(|version| version.text.as_str())
            .filter(|text| !text.is_empty() && !is_set_aside(text))
    }
}

/// A snapshot of all rule documents.
#[derive(Debug, Default)]
pub(super) struct RulesSnapshot {
    documents: Listing,
    pub(super) entries: BTreeMap<String, Arc<Entry>>,
    pub(super) active: ActiveRules,
    /// Faults in the active texts on this node, by document.
    pub(super) problems: Arc<BTreeMap<String, Vec<Refused>>>,
}

impl RulesSnapshot {
    /// Returns whether the snapshot was built from these documents.
    pub(super) fn shows(&self, documents: &Listing) -> bool {
        Arc::ptr_eq(&self.documents, documents)
    }

    /// Builds the snapshot for these documents, reusing unchanged entries.
    pub(super) fn next(&self, documents: Listing) -> RulesSnapshot {
        let entry = |(name, latest): (&String, &Arc<Latest>)| {
            let known = self.entries.get(name).filter(|known| Arc::ptr_eq(&known.latest, latest));
            (name.clone(), known.cloned().unwrap_or_else(|| Arc::new(Entry::of(latest))))
        };
        let entries: BTreeMap<String, Arc<Entry>> = documents.iter().map(entry).collect();
        let set = set(&entries);
        let (active, problems) = match (set, generation(&entries)) == self.active.version() {
            true => (self.active.clone(), self.problems.clone()),
            false => read(&entries, set, &self.active.book),
        };
        RulesSnapshot { documents, entries, active, problems }
    }
}

/// Returns a hash of the active versions.
fn set(entries: &BTreeMap<String, Arc<Entry>>) -> Hash {
    let mut bytes = Vec::new();
    for (name, version) in entries.iter().filter_map(|(name, entry)| Some((name, entry.active()?))) {
        bytes.extend_from_slice(name.as_bytes());
        bytes.push(0);
        bytes.extend_from_slice(&version.0);
    }
    if bytes.is_empty() { Hash::ZERO } else { Hash::of(SET_DOMAIN, &bytes) }
}

fn generation(entries: &BTreeMap<String, Arc<Entry>>) -> u64 {
    entries.values().map(|entry| entry.latest.choices).sum()
}

/// Parses all texts together, because a correlation refers to rules in other texts.
fn read(
    entries: &BTreeMap<String, Arc<Entry>>,
    set: Hash,
    previous: &RuleBook,
) -> (ActiveRules, Arc<BTreeMap<String, Vec<Refused>>>) {
    let texts: BTreeMap<&str, &str> =
        entries.iter().filter_map(|(name, entry)| Some((name.as_str(), entry.active_text()?))).collect();
    let ReadRules { rules, groups, mut refused, load, texts_by_rule, .. } = read_stored_rules(&texts);
    if texts.values().any(|text| is_set_aside(text)) {
        // One has just panicked, and may have left a part of its rules behind.
        return read(entries, set, previous);
    }
    let with_newer_duration = entries
        .iter()
        .find(|(_, entry)| entry.active_text().is_some_and(has_newer_duration))
        .map(|(name, _)| name.clone());
    for (name, entry) in entries {
        if entry.active().is_some() && entry.active_text().is_none() {
            refused.push(Refused {
                text: name.clone(),
                at: Place { line: 1, column: 1 },
                message: SetAside.to_string(),
            });
        }
    }
    let mut problems: BTreeMap<String, Vec<Refused>> = BTreeMap::new();
    for fault in refused {
        tracing::warn!(%fault, "a rule in force is not used");
        problems.entry(fault.text.clone()).or_default().push(fault);
    }
    let set_aside = problems.keys().cloned().collect();
    let in_force = entries.values().filter(|entry| entry.active().is_some());
    let since = in_force.filter_map(|entry| entry.latest.activated).max();
    let activation_of = |rule: &Rule| {
        let latest = texts_by_rule.get(&rule.id).map(|name| &entries[name].latest);
        let at = latest.and_then(|latest| latest.activated).unwrap_or_default();
        let mut activation = latest.and_then(|latest| latest.activation).unwrap_or_default();
        activation.at = at;
        activation
    };
    // A document is named after its rule, unless it has several.
    let in_faulty_texts = texts_by_rule.iter().filter(|(_, name)| problems.contains_key(*name)).map(|(rule, _)| rule);
    let is_missing = |id: &&String| rules.iter().all(|rule| rule.id != **id);
    let unreadable = problems.keys().chain(in_faulty_texts).filter(is_missing).cloned().collect();
    let book = RuleBook::new(rules.into(), set, generation(entries), unreadable, activation_of).following(previous);
    let active = ActiveRules {
        rules: book.rules.clone(),
        groups: groups.into(),
        set,
        since,
        book: Arc::new(book),
        with_newer_duration,
        set_aside,
        load,
    };
    (active, Arc::new(problems))
}
