//! Decides which machines do not send what they should, and words that for the status.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_model::Timestamp;

use super::{Machine, Roster, SECURITY, State};
use crate::limits::{NAMED_MACHINES_MAX, WARNINGS_MAX};
use crate::{Effect, Settings, Subscription};

/// A machine that has not been in touch for this long may have been retired. A rule finds silent machines.
const JUDGED_FOR: Duration = Duration::from_secs(24 * 60 * 60);
/// A running machine logs something to Security within this time. Any other channel may be quiet for longer.
const SECURITY_QUIET_HOURS_MAX: i64 = 12;

/// What is wrong with a subscription of a machine, the worst first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Trouble<'r> {
    LacksSecurity,
    SecurityStopped,
    Failed(&'r str),
    NeverBegun,
    FallenSilent,
    Lacks(&'r str),
}

impl Roster {
    /// Returns a sentence for each trouble of a subscription, with the machines that have it.
    pub fn warnings(&self, settings: &Settings, now: Timestamp) -> Vec<String> {
        let mut troubled: BTreeMap<(Trouble<'_>, &str), Vec<&str>> = BTreeMap::new();
        for (key, machine) in self.0.iter().filter(|(_, machine)| now < machine.last_contact.plus(JUDGED_FOR)) {
            for subscription in &settings.subscriptions {
                for trouble in machine.troubles(subscription, settings, now) {
                    troubled.entry((trouble, &subscription.name)).or_default().push(&key.name);
                }
            }
        }
        let mut warnings = Vec::new();
        for ((trouble, subscription), machines) in troubled.iter().take(WARNINGS_MAX) {
            warnings.push(format!("subscription `{subscription}`: {}", trouble.sentence(&names(machines))));
        }
        if troubled.len() > WARNINGS_MAX {
            warnings.push(format!("further problems of its machines: {}", troubled.len() - WARNINGS_MAX));
        }
        warnings
    }
}

impl Machine {
    fn troubles(&self, subscription: &Subscription, settings: &Settings, now: Timestamp) -> Vec<Trouble<'_>> {
        let patience = 2 * settings.heartbeat + settings.delay;
        // Windows does not begin a subscription of which it has no channel.
        let is_required = || subscription.clauses.iter().any(|clause| !settings.is_optional(&clause.channel));
        match self.states.get(&subscription.name) {
            Some(State::Offered { since }) if since.plus(patience) <= now && is_required() => vec![Trouble::NeverBegun],
            None | Some(State::Offered { .. }) => Vec::new(),
            Some(State::Failed { reason }) => vec![Trouble::Failed(reason)],
            // By its own contacts, so that a machine that is switched off does not count.
            Some(State::Sending { silence: Some(silence), .. })
                if silence.since.plus(patience).plus_millis(silence.longest_pause) <= self.last_contact =>
            {
                vec![Trouble::FallenSilent]
            }
            Some(State::Sending { missing, security, .. }) => {
                let required = missing.iter().filter(|channel| !settings.is_optional(channel));
                let mut troubles: Vec<_> =
                    required.filter_map(|channel| self.trouble_with(channel, subscription)).collect();
                if security.as_ref().is_some_and(|security| security.awake_ms >= SECURITY_QUIET_HOURS_MAX * 3_600_000)
                    && is_unfiltered(SECURITY, subscription)
                    && !settings.is_optional(SECURITY)
                {
                    troubles.push(Trouble::SecurityStopped);
                }
                troubles
            }
        }
    }

    /// A bookmark also lacks a channel of which no event has passed the filter yet. That is usual, and is worth a
    /// warning only for Security.
    fn trouble_with<'c>(&self, channel: &'c str, subscription: &Subscription) -> Option<Trouble<'c>> {
        let is_whole = is_unfiltered(channel, subscription);
        if !channel.eq_ignore_ascii_case(SECURITY) {
            return is_whole.then_some(Trouble::Lacks(channel));
        }
        (is_whole || !self.sends(SECURITY)).then_some(Trouble::LacksSecurity)
    }

    fn sends(&self, channel: &str) -> bool {
        self.states.values().any(|state| match state {
            State::Sending { sent, .. } => sent.iter().any(|sent| sent.eq_ignore_ascii_case(channel)),
            State::Offered { .. } | State::Failed { .. } => false,
        })
    }
}

fn is_unfiltered(channel: &str, subscription: &Subscription) -> bool {
    let mut clauses = subscription.clauses.iter().filter(|clause| clause.channel.eq_ignore_ascii_case(channel));
    let selects_all = clauses.clone().any(|clause| clause.xpath == "*");
    selects_all && clauses.all(|clause| clause.effect == Effect::Select)
}

impl Trouble<'_> {
    fn sentence(&self, machines: &str) -> String {
        match self {
            Trouble::LacksSecurity => format!(
                "no event of {SECURITY} has come from {machines}; NETWORK SERVICE must be in the group Event Log Readers there"
            ),
            Trouble::SecurityStopped => format!(
                "{SECURITY} has stopped on {machines}; the forwarder may have lost its right to read it, or auditing is off"
            ),
            Trouble::Failed(reason) => format!("it has failed on {machines}: {reason}"),
            Trouble::NeverBegun => {
                format!(
                    "it was offered to {machines}, but has not begun; Windows may refuse its query or all its channels"
                )
            }
            Trouble::FallenSilent => format!("it has fallen silent on {machines}, which the node still hears from"),
            Trouble::Lacks(channel) => format!(
                "no event of {channel} has come from {machines}; the channel is missing, empty or unreadable there"
            ),
        }
    }
}

fn names(machines: &[&str]) -> String {
    let (named, others) = machines.split_at(machines.len().min(NAMED_MACHINES_MAX));
    if others.is_empty() { named.join(", ") } else { format!("{} and {} more", named.join(", "), others.len()) }
}
