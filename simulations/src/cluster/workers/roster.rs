//! Tells those who take turns what the state machine knows of the other members.

use std::collections::BTreeMap;

use vigil_gossip::{Lag, PeerView, Progress};
use vigil_model::{NodeId, Timestamp};
use vigil_turns::{Member, Roster};

use crate::cluster::Cluster;
use crate::cluster::process::Process;

/// As in the runtime, a node is in step with a member for this many milliseconds after it had all of its blocks.
const RECENT_MS: i64 = 3_000;

impl Cluster<'_> {
    pub(super) fn roster(&self, process: &Process, complete_at: &mut BTreeMap<NodeId, Timestamp>) -> Roster {
        let now = self.wall(process.who.site);
        let peers = process.node.peers();
        let is_complete =
            |peer: &PeerView| peer.behind == Lag::default() && !matches!(peer.progress, Progress::Greeting);
        let round_trip_ms = 2 * self.net.weather.latency_us.end / 1_000;
        let mut roster = Roster { in_step: true, gossip_p99: round_trip_ms.cast_signed(), ..Roster::default() };
        for node in process.node.control().active_members() {
            let linked = peers.iter().find(|peer| peer.peer == *node && peer.link.is_some());
            if linked.is_some_and(is_complete) {
                complete_at.insert(*node, now);
            }
            let is_recent = complete_at.get(node).is_some_and(|at| now <= at.plus_millis(RECENT_MS));
            roster.in_step &= is_recent || linked.is_none();
            let reachable = linked.is_some() || *node == process.log.node;
            roster.members.insert(*node, Member { reachable, ..Member::default() });
        }
        roster
    }
}
