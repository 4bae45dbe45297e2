//! Adds the receivers and routes of documents to the settings of a file.
//!
//! The file's route tree and each route document are independent: all of them see every incident. Adding a document
//! thus never takes a notification away.

use std::collections::BTreeMap;

use vigil_model::tree::{Content, Entry, Fault, Node, Place};

use super::read::{Routes, named, read_times, receiver, usual_route};
use super::{Route, Settings, lint};
use crate::limits::RECEIVER_CHANNELS_MAX;

impl Settings {
    /// Adds a receiver, and returns the id and section of each of its channels.
    pub(crate) fn add_receiver_document(&mut self, entry: &Entry, faults: &mut Vec<Fault>) -> Vec<(String, Node)> {
        self.add(entry.key.clone(), receiver(entry, faults));
        let ids = &self.names[&entry.key];
        if ids.len() > RECEIVER_CHANNELS_MAX {
            faults.push(Fault {
                at: entry.at,
                message: format!("a receiver has at most {RECEIVER_CHANNELS_MAX} channels"),
            });
        }
        ids.iter().map(|id| (id.clone(), self.receivers[id].channel.clone())).collect()
    }

    /// Adds a channel without settings, unless the id is known.
    pub(crate) fn add_placeholder_channel(&mut self, id: &str) {
        let at = Place::default();
        let empty = Entry { key: id.to_owned(), at, value: Node { at, content: Content::Nothing } };
        self.receivers.entry(id.to_owned()).or_insert_with(|| receiver(&empty, &mut Vec::new()));
    }

    /// Puts a new root above the file's routes, if any documents are going to be added.
    pub(crate) fn prepare_for_route_documents(&mut self, count: usize) {
        // A policy that only workflows name needs a root too.
        let lacks_root = self.routes.is_empty() && !self.policies.is_empty();
        if count == 0 && !lacks_root {
            return;
        }
        let Some(of_file) = self.routes.first().cloned() else {
            self.routes.push(usual_route(Place::default()));
            return;
        };
        // The copy takes every incident, so the root never notifies. It keeps its receiver, which stands in for a
        // policy that reaches nobody.
        self.routes[0].children = vec![self.routes.len()];
        self.routes.push(Route { goes_on: true, ..of_file });
    }

    /// Adds a route with its descendants below the root. It may have `times` of its own.
    pub(crate) fn add_route_document(&mut self, id: &str, node: &Node, faults: &mut Vec<Fault>) {
        let mut node = node.clone();
        let mut own = Settings::default();
        if let Content::Map(entries) = &mut node.content
            && let Some(place) = entries.iter().position(|entry| entry.key == "times")
        {
            own.times = named(Some(&entries.remove(place).value), "times", faults, read_times);
        }
        let mut reader = Routes { settings: &mut own, faults, is_document: true };
        reader.route(&node, &usual_route(node.at), "route");
        // A file is forgiven a duration that is too short only because earlier releases accepted it.
        faults.append(&mut own.raised);

        let qualified = |name: &String| format!("{id}/{name}");
        let first = self.routes.len();
        self.routes[0].children.push(first);
        for mut route in own.routes {
            route.children.iter_mut().for_each(|child| *child += first);
            route.mute = route.mute.iter().map(qualified).collect();
            route.active = route.active.iter().map(qualified).collect();
            self.routes.push(route);
        }
        self.routes[first].goes_on = true;
        self.times.extend(own.times.into_iter().map(|(name, times)| (qualified(&name), times)));
    }

    /// Returns the warnings that concern only the routes.
    pub(crate) fn route_hints(self) -> Vec<Fault> {
        lint::hints(&Settings { names: BTreeMap::new(), raised: Vec::new(), ..self })
    }
}
