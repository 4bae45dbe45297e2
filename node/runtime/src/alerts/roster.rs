//! Builds the roster: which members take turns, and whose data is complete locally.

use std::collections::BTreeMap;

use vigil_gossip::{Lag, Progress};
use vigil_model::{Class, NodeId, Timestamp};
use vigil_turns::{Member, Roster};

use crate::base::cluster::peer_snapshot::Peer;
use crate::base::cluster::peer_status::PeerRows;

/// During ingest some data is always in flight. A node that was complete within this many milliseconds knows what was
/// sent, because the others wait longer than that for their turns.
const RECENT_MS: i64 = 3_000;

/// For each member, the time up to which everything that it wrote is stored locally.
pub(crate) type PeerWatermarks = BTreeMap<NodeId, Timestamp>;

/// Returns the members that take turns, which are the full ones. Members that are complete now are recorded in
/// `watermarks` as of `upto`.
pub(crate) fn build(rows: &PeerRows, upto: Timestamp, watermarks: &mut PeerWatermarks) -> Roster {
    let me = rows.members.me();
    let snapshot = rows.snapshots.snapshot();
    let members = rows.members.snapshot();
    let mut roster = Roster { in_step: true, ..Roster::default() };
    let before = std::mem::take(watermarks);
    for node in members.active_members() {
        let peer = snapshot.peers.get(node);
        let reachable = *node == me || peer.is_some_and(|peer| peer.view.link.is_some());
        let greeted = |peer: &Peer| !matches!(peer.view.progress, Progress::Greeting);
        let complete = *node == me || peer.is_some_and(|peer| peer.view.behind == Lag::default() && greeted(peer));
        // A lagging or offline member is complete up to the last time that it was neither.
        let last = before.get(node).copied().unwrap_or(Timestamp::MIN);
        let is_recent = last > Timestamp::MIN && last >= upto.plus_millis(-RECENT_MS);
        let is_readable = members.readable(&me, node).has(Class::Findings);
        watermarks.insert(*node, if reachable && complete && is_readable { upto.max(last) } else { last });
        // A restricted member acts alone or not at all. Nobody waits for it, and it waits for nobody.
        if *node != me && (members.is_restricted(node) || members.is_restricted(&me)) {
            continue;
        }
        roster.in_step &= complete || is_recent || !reachable;
        roster.members.insert(*node, Member { name: rows.members.name(node), reachable, serves: None });
    }
    // A record travels with the next announcement, about one round trip after it was sealed.
    roster.gossip_p99 = i64::try_from(rows.longest_round_trip().as_millis()).unwrap_or(i64::MAX);
    roster
}
