//! Warns about alert settings that are valid but likely unintended.

use std::collections::BTreeSet;

use vigil_model::tree::Fault;

use super::{MINUTE, Route, Settings};

/// With a shorter interval, a flapping incident is notified every time.
const INTERVAL_MIN: i64 = MINUTE;

pub(super) fn hints(settings: &Settings) -> Vec<Fault> {
    let mut hints = settings.raised.clone();
    for route in &settings.routes {
        storms(route, &mut hints);
        unreachable(settings, route, &mut hints);
    }
    unused(settings, &mut hints);
    for (id, receiver) in &settings.receivers {
        if let Some(warning) = crate::channel::warning(&receiver.channel) {
            hints.push(Fault { at: receiver.channel.at, message: format!("receiver `{id}`: {warning}") });
        }
    }
    hints
}

fn storms(route: &Route, hints: &mut Vec<Fault>) {
    if route.receiver.is_none() {
        return;
    }
    let mut hint = |message: &str| hints.push(Fault { at: route.at, message: message.to_owned() });
    if route.interval < INTERVAL_MIN {
        hint("`group_interval` is below a minute: one incident that comes and goes becomes a storm of notifications");
    }
    if route.repeat < route.interval {
        hint("`repeat_interval` is shorter than `group_interval`: every update repeats all notifications");
    }
}

/// A route is unreachable if an earlier sibling matches everything that it does and does not continue.
fn unreachable(settings: &Settings, parent: &Route, hints: &mut Vec<Fault>) {
    for (place, child) in parent.children.iter().enumerate() {
        let child = &settings.routes[*child];
        let takes_all = |earlier: &&usize| {
            let earlier = &settings.routes[**earlier];
            !earlier.goes_on && earlier.tests.iter().all(|test| child.tests.contains(test))
        };
        if let Some(earlier) = parent.children[..place].iter().find(takes_all) {
            let line = settings.routes[*earlier].at.line;
            let message = format!(
                "nothing reaches this route: the one on line {line} takes it all; move it up, or write `continue: true` there"
            );
            hints.push(Fault { at: child.at, message });
        }
    }
}

fn unused(settings: &Settings, hints: &mut Vec<Fault>) {
    // Policies name receivers too, and they are not in this file.
    if settings.routes.iter().any(|route| route.policy.is_some()) {
        return;
    }
    let routed = settings.routes.iter().filter_map(|route| route.receiver.as_ref());
    let fallbacks = settings.receivers.values().filter_map(|receiver| receiver.fallback.as_ref());
    let used: BTreeSet<&String> = routed.chain(fallbacks).collect();
    for (name, channels) in settings.names.iter().filter(|(name, _)| !used.contains(name)) {
        let at = channels.first().map(|id| settings.receivers[id].channel.at).unwrap_or_default();
        let message = if settings.is_for_people(name) {
            format!("receiver `{name}` names no recipient, so it only serves contact methods")
        } else {
            format!("no route leads to receiver `{name}`")
        };
        hints.push(Fault { at, message });
    }
}
