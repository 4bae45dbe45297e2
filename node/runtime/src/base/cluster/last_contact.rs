//! Remembers when each member was last heard from, across restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_data_dir::{LAST_CONTACT_FILE, write_private};
use vigil_model::{NodeId, Timestamp};

use super::peer_snapshot::PeersSnapshot;
use super::peer_status::PeerRows;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// How often to look for peers that have come or gone.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// How often the file is written while the same peers stay connected. A crash loses at most this much.
const SAVE_EVERY: Duration = Duration::from_secs(30);

/// The saved times of the last contacts.
#[derive(Debug)]
pub(crate) struct LastContacts(Mutex<Saved>);

#[derive(Debug)]
struct Saved {
    path: PathBuf,
    times: BTreeMap<NodeId, Timestamp>,
}

impl LastContacts {
    /// Reads the file of a data directory. An unreadable line counts as no contact.
    pub(crate) fn open(dir: &Path) -> LastContacts {
        let path = dir.join(LAST_CONTACT_FILE);
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let times = text.lines().filter_map(parse_line).collect();
        LastContacts(Mutex::new(Saved { path, times }))
    }

    /// Returns the last saved contact with a member.
    pub(crate) fn of(&self, node: &NodeId) -> Option<Timestamp> {
        self.0.lock().times.get(node).copied()
    }

    /// Adds the contacts of a snapshot, and writes the file if that changes it.
    pub(crate) fn save(&self, snapshot: &PeersSnapshot) {
        let mut saved = self.0.lock();
        let mut times = saved.times.clone();
        times.extend(snapshot.peers.iter().filter_map(|(node, peer)| Some((*node, peer.last_message?))));
        if times == saved.times {
            return;
        }
        let text: String = times.iter().map(|(node, at)| format!("{node} {}\n", at.millis())).collect();
        match write_private(&saved.path, &text) {
            Ok(()) => saved.times = times,
            Err(error) => tracing::debug!(%error, "the last contacts with peers were not saved"),
        }
    }
}

fn parse_line(line: &str) -> Option<(NodeId, Timestamp)> {
    let (node, millis) = line.split_once(' ')?;
    Some((NodeId::parse(node)?, Timestamp::from_millis(millis.parse().ok()?)))
}

/// Saves the contacts whenever a peer comes or goes, and periodically in between.
pub(crate) fn keep_saved(rows: Arc<PeerRows>, tasks: &Tasks) {
    tasks.worker(
        Plan::new("last-contacts").wake_on(tasks.control_changes()),
        Saver { rows, connected: BTreeSet::new(), saved_at: Instant::now() },
    );
}

struct Saver {
    rows: Arc<PeerRows>,
    connected: BTreeSet<NodeId>,
    saved_at: Instant,
}

impl Worker for Saver {
    async fn round(&mut self) -> Outcome {
        let snapshot = self.rows.snapshots.snapshot();
        let linked = snapshot.peers.iter().filter(|(_, peer)| peer.view.link.is_some());
        let connected: BTreeSet<NodeId> = linked.map(|(node, _)| *node).collect();
        let is_due = !connected.is_empty() && self.saved_at.elapsed() >= SAVE_EVERY;
        if is_due || connected != self.connected {
            tokio::task::block_in_place(|| self.rows.last_contacts.save(&snapshot));
            self.saved_at = Instant::now();
            self.connected = connected;
        }
        let is_alone = self.connected.is_empty() && self.rows.members.contacts().is_empty();
        Ok(if is_alone { Next::OnChange } else { Next::Poll(CHECK_EVERY) })
    }
}
