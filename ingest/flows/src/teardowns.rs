//! Keeps a firewall's traffic from being counted twice.
//!
//! Cisco ASA reports a connection's traffic in updates, and its total once more when it is torn down. But it can be
//! set to send no updates, and may send none for a short connection, so some teardowns are the only report.

use std::collections::VecDeque;

use crate::elements::Role;
use crate::limits::RECENT_UPDATES_MAX;
use crate::template::Record;

/// Values of `firewallEvent`.
const DELETED: u64 = 2;
const UPDATED: u64 = 5;
/// Other firewalls use other counters, which never repeat traffic.
const INITIATOR_OCTETS: u16 = 231;
/// The shortest interval between updates that can be set.
const INTERVAL_MILLIS_MIN: i64 = 60_000;

/// What an exporter's updates have covered.
#[derive(Debug, Default)]
pub(crate) struct RecentUpdates {
    /// Newest first. A final update comes just before its teardown.
    connections: VecDeque<u64>,
    /// The interval between updates, as the lowest age at which a connection has had one.
    interval_millis: Option<i64>,
}

impl RecentUpdates {
    /// Notes a record, and returns whether updates have already reported its traffic.
    pub(crate) fn is_repeat(&mut self, record: Record<'_>, duration_millis: Option<i64>) -> bool {
        let Some((INITIATOR_OCTETS, _)) = record.field(Role::Bytes) else { return false };
        let Some(connection) = record.number(Role::FlowId) else { return false };
        match record.number(Role::FirewallEvent) {
            Some(UPDATED) => {
                self.connections.truncate(RECENT_UPDATES_MAX - 1);
                self.connections.push_front(connection);
                let age = duration_millis.filter(|age| *age >= INTERVAL_MILLIS_MIN);
                self.interval_millis = self.interval_millis.into_iter().chain(age).min();
                false
            }
            Some(DELETED) => {
                let has_had_update =
                    duration_millis.zip(self.interval_millis).is_some_and(|(age, interval)| age > interval);
                has_had_update || self.connections.contains(&connection)
            }
            _ => false,
        }
    }
}
