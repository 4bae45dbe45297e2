//! Reaches the channels that were removed while the notifier still owes them the end of an incident.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::tree::Node;

use super::Routing;
use crate::channel::{Receiver, Receivers};
use crate::settings::Settings;

/// How to send through each of [`Settings::former_receivers`].
#[derive(Default)]
pub struct FormerChannels(BTreeMap<String, Former>);

enum Former {
    /// The file no longer has its secrets.
    OfFile(Arc<Receiver>),
    /// It is built for each attempt, so that it never uses a secret that has been erased or withdrawn.
    OfDocument(Node),
}

impl FormerChannels {
    /// Adds the channels that the notifier's `settings` have taken over from the `earlier` routing.
    pub fn take_over(&mut self, settings: &Settings, earlier: &Routing) {
        self.forget_unneeded(settings);
        let of_file =
            Vec::from_iter(earlier.local.iter().filter_map(|name| earlier.settings.names.get(name)).flatten());
        for (id, receiver) in &settings.former_receivers {
            let built = earlier.receivers.shared(id).filter(|_| of_file.contains(&id));
            let former = || built.map_or_else(|| Former::OfDocument(receiver.channel.clone()), Former::OfFile);
            self.0.entry(id.clone()).or_insert_with(former);
        }
    }

    /// Forgets the channels that the notifier has forgotten.
    pub fn forget_unneeded(&mut self, settings: &Settings) {
        self.0.retain(|id, _| settings.former_receivers.contains_key(id));
    }

    /// Returns receivers that have only this channel, if it is a former one.
    pub fn receivers(&self, id: &str, routing: &Routing) -> Option<Receivers> {
        let channel = match self.0.get(id)? {
            Former::OfFile(channel) => Ok(channel.clone()),
            Former::OfDocument(section) => routing.usable_channel(id, section),
        };
        let mut receivers = Receivers::default();
        match channel {
            Ok(channel) => receivers.insert(channel),
            Err(why) => receivers.mark_unavailable(id, why.to_string()),
        }
        Some(receivers)
    }
}
