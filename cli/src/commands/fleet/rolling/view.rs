//! What the node that is asked knows about all members. Every route that is read here exists since `375b0c6`.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use vigil_backend::{
    ActionList, ActionState, ActionView, ClusterStatus, FleetHealth, FleetNode, FleetStatus, PeerState, PeerStatus,
    PlacementStatus, Redundancy,
};
use vigil_client::{Client, Failure};
use vigil_fleet::Role;
use vigil_model::{LogId, Timestamp};

use super::claim;
use super::goal::Goal;
use crate::commands::{fleet, peers, sync};
use crate::output::relative_time;

/// A member that lacks only the blocks of this period is in sync. Under load, it always lacks some.
const LAG_MAX: Duration = Duration::from_millis(vigil_node::LAG_MAX_MS.unsigned_abs());
/// An older count of blocks says nothing about the present rate.
const SAMPLE_AGE_MAX: Duration = Duration::from_secs(30);
/// Actions that are read of the open ones, and again of the ended ones.
const ACTIONS_MAX: usize = 1_000;
/// The report on redundancy reads the headers of all blocks.
const REDUNDANCY_TIME_LIMIT: Duration = Duration::from_secs(120);
/// The value of `archive_problem` for a directory that works, but would be lost with the disk. It has no code.
const SAME_DISK: &str = "it is on the file system of the data";

pub(super) const OPEN: [ActionState; 3] = [ActionState::Queued, ActionState::AwaitingApproval, ActionState::Running];
const HAS_RUN: [ActionState; 3] = [ActionState::Done, ActionState::Failed, ActionState::Unknown];
const HAS_NOT_RUN: [ActionState; 4] =
    [ActionState::Observed, ActionState::Refused, ActionState::Cancelled, ActionState::TimedOut];

/// The cluster at one moment.
#[derive(Default)]
pub(super) struct View {
    /// In the order of their turns: by name, but the node that is asked last.
    pub(super) members: Vec<Member>,
    pub(super) placement: PlacementStatus,
    /// The actions that restart a node and are open or have run: first the open ones, and of each kind the newest first.
    pub(super) restarts: Vec<ActionView>,
    /// The claims to a turn that have not ended, however old they are.
    pub(super) claims: Vec<ActionView>,
    /// The blocks that the node that is asked has gained within about [`LAG_MAX`].
    pub(super) recent_blocks: u64,
    /// Whether that node leaves some events to others, although no placement rule says so.
    pub(super) asked_lacks_events: bool,
    pub(super) now: Timestamp,
}

#[derive(Default)]
pub(super) struct Member {
    pub(super) fleet: FleetNode,
    pub(super) peer: PeerStatus,
    /// The ids of its logs. Each start begins a new one, which thus proves a restart.
    pub(super) logs: BTreeSet<String>,
}

impl Member {
    pub(super) fn name(&self) -> &str {
        &self.fleet.name
    }

    pub(super) fn has_role(&self, role: Role) -> bool {
        self.fleet.roles.iter().any(|name| name == role.name())
    }

    pub(super) fn is_asked(&self) -> bool {
        self.peer.state == PeerState::ThisNode
    }

    pub(super) fn answers(&self) -> bool {
        let is_connected = !matches!(self.peer.state, PeerState::Offline | PeerState::Connecting);
        is_connected && self.fleet.health != FleetHealth::Unreachable
    }

    /// Returns what has stopped working there.
    pub(super) fn failure(&self) -> Option<&str> {
        self.fleet.problems.iter().find(|problem| problem.failed).map(|problem| problem.detail.as_str())
    }
}

impl View {
    pub(super) fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.name() == name)
    }
}

/// Takes views, and remembers how fast the logs grow.
pub(super) struct Observer {
    client: Client,
    /// The number of all blocks at recent moments, the oldest first.
    samples: VecDeque<(Instant, u64)>,
}

impl Observer {
    pub(super) fn new(client: Client) -> Observer {
        Observer { client, samples: VecDeque::new() }
    }

    pub(super) fn observe(&mut self) -> Result<View, Failure> {
        // Once a claim shows as ended, all that is read after it shows what its turn has left behind.
        let claims = claim::unended(&self.restarts(&[&OPEN[..], &HAS_RUN, &HAS_NOT_RUN].concat())?);
        // The logs come next. Once they show a restart, the version and the health are thus those of the new process.
        let cluster: ClusterStatus = self.client.fetch_json("/v1/cluster", &[("full", "true".to_owned())])?;
        let recent_blocks = self.note_blocks(cluster.logs.iter().map(|log| log.blocks).sum());
        let peers = peers::fetch(&self.client)?;
        let status: FleetStatus = self.client.fetch_json(fleet::PATH, &[])?;
        let mut members = Vec::new();
        for fleet in status.nodes {
            let Some(peer) = peers.iter().find(|peer| peer.node == fleet.node) else { continue };
            let is_own = |log: &&String| LogId::parse(log).is_some_and(|log| log.node.to_string() == fleet.node);
            let logs = cluster.logs.iter().map(|end| &end.log).filter(is_own).cloned().collect();
            members.push(Member { fleet, peer: peer.clone(), logs });
        }
        members.sort_by_key(Member::is_asked);

        let placement: PlacementStatus = self.client.fetch_json("/v1/placement", &[])?;
        let has_rule = placement.classes.iter().any(|class| class.copies.is_some());
        let asked_lacks_events = !has_rule && sync::relies_on_holders(&self.client)?;
        let mut restarts = self.restarts(&OPEN)?;
        restarts.extend(self.restarts(&HAS_RUN)?);
        restarts.retain(|action| !claim::is_notice(action));
        Ok(View { members, placement, restarts, claims, recent_blocks, asked_lacks_events, now: relative_time::now() })
    }

    /// Counts the events that only the node that is asked holds, unless they may be on their way to the others.
    pub(super) fn events_only_here(&self) -> Result<u64, Failure> {
        let client = self.client.clone().with_timeout(REDUNDANCY_TIME_LIMIT);
        let report = || client.fetch_json::<Redundancy>("/v1/redundancy", &[]);
        let earlier = report()?;
        if events_without_stand_in(&earlier) == 0 {
            return Ok(0);
        }
        std::thread::sleep(LAG_MAX);
        let later = report()?;
        Ok(events_without_stand_in(&later).saturating_sub(later.events.saturating_sub(earlier.events)))
    }

    fn restarts(&self, states: &[ActionState]) -> Result<Vec<ActionView>, Failure> {
        let mut query = vec![("limit", ACTIONS_MAX.to_string())];
        query.extend(states.iter().map(|state| ("state", state.to_string())));
        let listed: ActionList = self.client.fetch_json("/v1/actions", &query)?;
        Ok(listed.actions.into_iter().filter(Goal::is_restart).collect())
    }

    /// Returns by how much the number of blocks has lately grown.
    fn note_blocks(&mut self, blocks: u64) -> u64 {
        // However slowly the node answers, the previous sample counts.
        let newest = self.samples.back().map(|(at, _)| *at);
        self.samples.retain(|(at, _)| at.elapsed() < if Some(*at) == newest { SAMPLE_AGE_MAX } else { LAG_MAX });
        let earlier = self.samples.front().map_or(blocks, |(_, earlier)| *earlier);
        self.samples.push_back((Instant::now(), blocks));
        blocks.saturating_sub(earlier)
    }
}

/// Returns at least how many events nobody could read while the node is down. The report is about losing its disk.
pub(super) fn events_without_stand_in(report: &Redundancy) -> u64 {
    // A backup answers no query, and damaged events are out of reach already.
    let nowhere_else = report.events.saturating_sub(report.members + report.archive + report.damaged);
    // A restart leaves the disk in place, with any cold storage on it.
    let staying = if report.archive_problem == SAME_DISK { report.archive } else { 0 };
    nowhere_else.max(report.only_here.saturating_sub(staying))
}
