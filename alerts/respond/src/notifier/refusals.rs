//! Works around channels that refuse notifications.

use vigil_model::Timestamp;

use super::Notifier;
use super::delivery_state::REFUSED;
use super::topic::Topic;

impl Notifier {
    pub(super) fn forget_refusals(&mut self, now: Timestamp) {
        self.refused.retain(|_, nodes| {
            nodes.retain(|_, at| now < at.plus_millis(REFUSED));
            !nodes.is_empty()
        });
    }

    /// Returns the channel to notify: the topic's receiver, or the first fallback that does not refuse.
    pub(super) fn via<'r>(&'r self, topic: &'r Topic) -> &'r str {
        let refuses = |via: &str| self.refused.contains_key(&(topic.id, via.to_owned()));
        let mut via = topic.receiver.as_str();
        // Bounded, since fallbacks may form a cycle.
        for _ in 0..self.settings.receivers.len() {
            if !refuses(via) {
                return via;
            }
            let fallback = self.settings.receivers.get(via).and_then(|settings| settings.fallback.as_ref());
            let Some(channels) = fallback.and_then(|name| self.settings.names.get(name)) else { break };
            let willing = channels.iter().find(|channel| !refuses(channel));
            let Some(next) = willing.or(channels.first()) else { break };
            via = next;
        }
        // All of them refuse. The receiver itself is tried again when its refusal has expired.
        &topic.receiver
    }

    /// Whether the topic's receiver and all its fallbacks refuse.
    pub(super) fn is_refused(&self, topic: &Topic) -> bool {
        !self.refused.is_empty() && self.refused.contains_key(&(topic.id, self.via(topic).to_owned()))
    }
}
