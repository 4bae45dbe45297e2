//! The labels of an incident, which come from excerpts of its events, and the tests on them.
//!
//! A rule that does not group by `host` can raise one incident about many hosts. It then has no label `host`. A silence
//! or an inhibition must cover each of the hosts, and a route takes the incident only if it asks for all of them.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_assets::{Affected, Inventory};
use vigil_model::{EventId, GroupKey, IncidentId, Timestamp};

use super::case::with_own_labels;
use super::{Case, OWN_LABELS};
use crate::alerts::AlertDetails;
use crate::assets;
use crate::label_matcher::{LabelMatcher, Labels};

/// The label that names a host.
pub const HOST: &str = "host";

/// The values that an incident takes from one event. They are stored apart from it, so that they can be erased.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Excerpt {
    pub incident: IncidentId,
    /// The hash of its host, if the incident can be about several; else zero. An incident has one excerpt for each.
    pub host: GroupKey,
    /// When it was recorded.
    pub at: Timestamp,
    /// The event that it copies, and with which it is erased.
    pub event: Option<EventId>,
    /// Whether a restricted member has written that event. It could choose labels that a silence matches.
    pub is_of_restricted: bool,
    /// Its labels. Only an alert has the other details.
    pub details: AlertDetails,
    /// See [`Case::literal_labels`].
    pub literal_labels: Labels,
    /// See [`Case::subjects`].
    pub subjects: Labels,
}

/// One of the hosts of an incident, with the labels that an incident about it alone would have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    labels: Labels,
    literal_labels: Labels,
    assets: Vec<Affected>,
}

/// The labels that tests apply to: those of an incident, or of one of its hosts.
#[derive(Clone, Copy)]
pub(crate) struct Labelled<'c> {
    labels: &'c Labels,
    literal_labels: &'c Labels,
    assets: &'c [Affected],
}

impl Excerpt {
    /// Returns the labels of a case that has brought its own, as alerts and the reports of nodes do.
    pub fn of(case: &Case) -> Excerpt {
        let mut details = case.alert.as_deref().cloned().unwrap_or_default();
        if case.alert.is_none() {
            details.labels = case.labels.clone();
            details.labels.retain(|name, _| !OWN_LABELS.contains(&name.as_str()));
        }
        Excerpt {
            incident: case.episode.id,
            details,
            literal_labels: case.literal_labels.clone(),
            subjects: case.subjects.clone(),
            ..Excerpt::default()
        }
    }

    /// Of two excerpts for one host, the greater counts.
    pub(super) fn rank(&self) -> impl Ord + use<'_> {
        (!self.is_of_restricted, self.at, self.event, &self.details.labels)
    }
}

impl Case {
    /// Replaces its labels with those of these excerpts, and looks up its assets.
    pub(super) fn label(&mut self, excerpts: &[&Excerpt], inventory: &Inventory) {
        let nothing = Excerpt::default();
        let first = excerpts.first().copied().unwrap_or(&nothing);
        self.lacks_labels = excerpts.is_empty();
        self.labels = with_own_labels(first.details.labels.clone(), &self.episode);
        self.literal_labels.clone_from(&first.literal_labels);
        self.subjects.clone_from(&first.subjects);
        if self.alert.is_some() {
            self.description = first.details.description();
            self.alert = Some(Arc::new(first.details.clone()));
            // A drill can take the route of any rule.
            if let Some(rule) = first.details.labels.get("rule").filter(|_| self.is_drill()) {
                self.labels.insert("rule".to_owned(), rule.clone());
            }
        }
        self.hosts =
            if excerpts.len() > 1 || self.has_more_hosts { self.spread(excerpts, inventory) } else { Arc::default() };
        self.assets = self.find_assets(inventory);
    }

    /// Returns its hosts, and keeps only the labels that they share.
    fn spread(&mut self, excerpts: &[&Excerpt], inventory: &Inventory) -> Arc<[Host]> {
        let host = |labels: Labels, literal_labels: &Labels| Host {
            assets: assets::named_by(&labels, inventory),
            labels,
            literal_labels: literal_labels.clone(),
        };
        let labels_of = |excerpt: &Excerpt| with_own_labels(excerpt.details.labels.clone(), &self.episode);
        let mut hosts: Vec<Host> = excerpts.iter().map(|it| host(labels_of(it), &it.literal_labels)).collect();
        self.labels.retain(|name, value| hosts.iter().all(|host| host.labels.get(name) == Some(value)));
        self.literal_labels.retain(|name, value| hosts.iter().all(|host| host.literal_labels.get(name) == Some(value)));
        if self.has_more_hosts {
            self.labels.remove(HOST);
            self.literal_labels.remove(HOST);
            hosts.push(host(self.labels.clone(), &self.literal_labels));
        }
        hosts.into()
    }

    /// Returns the labels of each of its hosts, or its own if it is about no more than one.
    pub fn labels_by_host(&self) -> impl Iterator<Item = &Labels> + Clone {
        self.by_host().map(|host| host.labels)
    }

    /// Returns the names of its hosts, if it is about several.
    pub fn host_names(&self) -> impl Iterator<Item = &str> {
        BTreeSet::from_iter(self.hosts.iter().filter_map(|host| host.labels.get(HOST))).into_iter().map(String::as_str)
    }

    pub(crate) fn by_host(&self) -> impl Iterator<Item = Labelled<'_>> + Clone {
        let hosts = self.hosts.iter().map(|Host { labels, literal_labels, assets }| Labelled {
            labels,
            literal_labels,
            assets,
        });
        hosts.chain(self.hosts.is_empty().then(|| self.as_whole()))
    }

    fn as_whole(&self) -> Labelled<'_> {
        Labelled { labels: &self.labels, literal_labels: &self.literal_labels, assets: &self.assets }
    }

    /// Whether a route with this test takes it. A test and its negation never agree.
    pub(crate) fn passes(&self, test: &LabelMatcher) -> bool {
        let mut results = self.by_host().map(|host| host.passes(test));
        if test.is_negative() { results.any(|passes| passes) } else { results.all(|passes| passes) }
    }

    /// Returns the value by which a label tells incidents apart. Those without a host differ by their source.
    pub(crate) fn grouping_value(&self, label: &str) -> &str {
        self.as_whole().grouping_value(label)
    }
}

impl<'c> Labelled<'c> {
    /// Whether a label passes the test, by its value, its literal one, or those of the assets.
    pub(crate) fn passes(self, test: &LabelMatcher) -> bool {
        match assets::values(&test.label, self.labels, self.assets) {
            Some(values) => test.passes_any(&values),
            None => test.passes_either(self.labels, self.literal_labels),
        }
    }

    /// Whether a test is about assets and it has none, perhaps because this node lacks a part of the inventory.
    pub(crate) fn lacks_assets_for(self, test: &LabelMatcher) -> bool {
        assets::are_missing_for(test, self.labels, self.assets)
    }

    pub(crate) fn grouping_value(self, label: &str) -> &'c str {
        if let Some(values) = assets::values(label, self.labels, self.assets) {
            return values.first().copied().unwrap_or_default();
        }
        self.labels.get(label).or_else(|| self.literal_labels.get(label)).map_or("", String::as_str)
    }
}
