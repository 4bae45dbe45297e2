//! Compares what each machine was offered with what it sends.
//!
//! A machine leaves out a channel that it lacks or may not read, and a subscription whose query it refuses. It reports
//! neither, so the node infers both: from bookmarks that lack the channel or stand still, and from a subscription
//! without heartbeats. Nothing is stored, because the next messages of a machine say it all again.

#[cfg(test)]
mod tests;
mod warnings;

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use crate::limits::{MACHINES_MAX, REASON_CHARS_MAX};
use crate::{Effect, Ending, Positions, Subscription};

/// The channel that a forwarder may not read by default, and that the rules about logons need.
const SECURITY: &str = "Security";
/// Twice the longest `heartbeat`. For the rest of a longer pause, the machine was not running.
const AWAKE_PAUSE_MS_MAX: i64 = 60 * 60 * 1_000;

/// The machines of one source.
#[derive(Debug, Default)]
pub struct Roster(BTreeMap<MachineKey, Machine>);

/// What a machine's certificate says.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MachineKey {
    /// The first DNS name, or else the common name, in lower case.
    pub name: String,
    /// Tells machines with the same short name apart, and outlasts a renewal.
    pub subject: Vec<u8>,
}

#[derive(Debug)]
struct Machine {
    last_contact: Timestamp,
    /// By the name of the subscription.
    states: BTreeMap<String, State>,
}

/// What a machine does about one subscription.
#[derive(Debug)]
enum State {
    Offered { since: Timestamp },
    Sending { sent: Vec<String>, missing: Vec<String>, silence: Option<Silence>, security: Option<Standstill> },
    Failed { reason: String },
}

/// The time in which a machine has been in touch only for other reasons than one subscription.
#[derive(Debug)]
struct Silence {
    since: Timestamp,
    /// The longest time between two of these contacts, in milliseconds. The machine may have been asleep.
    longest_pause: i64,
}

/// The time for which a bookmark has had the same record of a channel.
#[derive(Debug)]
struct Standstill {
    record: u64,
    last_seen: Timestamp,
    /// Without the time in which the machine was switched off.
    awake_ms: i64,
}

/// The channels of a subscription, as one machine serves them.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    pub offered: Vec<String>,
    /// Those in its bookmark.
    pub sent: Vec<String>,
    /// Those that its bookmark lacks.
    pub missing: Vec<String>,
}

impl Subscription {
    /// Divides its channels by a machine's positions. If those are unknown, none is sent and none is missing.
    pub fn coverage(&self, positions: Option<&Positions>) -> Coverage {
        let mut offered: Vec<String> = Vec::new();
        for clause in self.clauses.iter().filter(|clause| clause.effect == Effect::Select) {
            let is_known = offered.iter().any(|channel| channel.eq_ignore_ascii_case(&clause.channel));
            if !is_known && !clause.channel.is_empty() {
                offered.push(clause.channel.clone());
            }
        }
        let Some(positions) = positions else { return Coverage { offered, ..Coverage::default() } };
        let (sent, missing) = offered.iter().cloned().partition(|channel| positions.record(channel).is_some());
        Coverage { offered, sent, missing }
    }
}

impl Roster {
    /// Records that a machine has fetched the subscriptions. Returns those that it was not known to have.
    pub fn offer<'s>(&mut self, key: &MachineKey, all: &'s [Subscription], now: Timestamp) -> Vec<&'s Subscription> {
        let states = &mut self.contact(key, now).states;
        states.retain(|name, _| all.iter().any(|subscription| subscription.name == *name));
        let new: Vec<&Subscription> = all.iter().filter(|offered| !states.contains_key(&offered.name)).collect();
        states.extend(new.iter().map(|offered| (offered.name.clone(), State::Offered { since: now })));
        new
    }

    /// Records a batch or a heartbeat.
    pub fn hear(
        &mut self,
        key: &MachineKey,
        subscription: &Subscription,
        positions: Option<&Positions>,
        now: Timestamp,
    ) {
        let Coverage { sent, missing, .. } = subscription.coverage(positions);
        let states = &mut self.contact(key, now).states;
        let security = positions.and_then(|positions| positions.record(SECURITY)).map(|record| {
            let awake_ms = match states.get(&subscription.name) {
                Some(State::Sending { security: Some(earlier), .. }) if earlier.record == record => {
                    earlier.awake_ms + (now.millis() - earlier.last_seen.millis()).clamp(0, AWAKE_PAUSE_MS_MAX)
                }
                _ => 0,
            };
            Standstill { record, last_seen: now, awake_ms }
        });
        states.insert(subscription.name.clone(), State::Sending { sent, missing, silence: None, security });
    }

    /// Records the end of a subscription.
    pub fn end(&mut self, key: &MachineKey, subscription: &Subscription, ending: &Ending, now: Timestamp) {
        let machine = self.contact(key, now);
        match ending {
            // When it is back, it is judged afresh.
            Ending::Shutdown(_) => drop(machine.states.remove(&subscription.name)),
            Ending::Failure(reason) => {
                let printable = reason.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
                let reason = printable.take(REASON_CHARS_MAX).collect();
                machine.states.insert(subscription.name.clone(), State::Failed { reason });
            }
        }
    }

    fn contact(&mut self, key: &MachineKey, now: Timestamp) -> &mut Machine {
        if self.0.len() >= MACHINES_MAX
            && !self.0.contains_key(key)
            && let Some((stalest, _)) = self.0.iter().min_by_key(|(_, machine)| machine.last_contact)
        {
            self.0.remove(&stalest.clone());
        }
        let machine = self.0.entry(key.clone()).or_insert(Machine { last_contact: now, states: BTreeMap::new() });
        let pause = now.millis() - std::mem::replace(&mut machine.last_contact, now).millis();
        for state in machine.states.values_mut() {
            match state {
                State::Sending { silence: Some(silence), .. } => {
                    silence.longest_pause = silence.longest_pause.max(pause)
                }
                State::Sending { silence, .. } => *silence = Some(Silence { since: now, longest_pause: 0 }),
                State::Offered { .. } | State::Failed { .. } => {}
            }
        }
        machine
    }
}
