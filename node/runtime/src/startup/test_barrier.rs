//! Lets a test wait until this node has settled, through `vigil up --test-barrier SOCKET`.
//!
//! A node answers requests long before it has met its peers and its workers have seen what they hold. A test that acts
//! at that moment passes or fails depending on the load of the machine. The barrier is passed in three steps:
//!
//! 1. The node is connected to the members that run, knows their releases, and takes the stopped ones for offline.
//! 2. It holds everything that each reachable member held at the end of the first step.
//! 3. Every worker that has a reason for a round has finished one that began after the second step.
//!
//! The barrier has a Unix socket instead of a route, so that it needs no token and leaves no trace in the audit log or
//! in the metrics. Each side sends lines. The node begins with its [`Greeting`], and the test replies with its
//! [`Expectation`]. The node then says what it is waiting for whenever that changes, and ends with [`PASSED`].

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use vigil_gossip::Event;
use vigil_model::{Class, NodeId, Timestamp};

use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::writing::admin::Admin;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::{clock, wait};

const PASSED: &str = "passed";
const LOOK_EVERY: Duration = Duration::from_millis(5);

static SOCKET: OnceLock<PathBuf> = OnceLock::new();

/// Makes the node of this process offer the barrier at this path. Call it before the node starts.
pub fn use_test_barrier(socket: &Path) {
    SOCKET.get_or_init(|| socket.to_owned());
}

/// Tells the test which of its nodes belong together.
#[derive(Serialize)]
struct Greeting {
    node: String,
    cluster: String,
}

/// What the test knows about the nodes of this cluster, by their ids. The node waits for no other member to come or go.
#[derive(Deserialize)]
struct Expectation {
    running: Vec<String>,
    stopped: Vec<String>,
}

#[derive(Clone)]
struct Barrier {
    rows: Arc<PeerRows>,
    admin: Admin,
}

/// Opens the socket, if the node has one. Call it once all workers are registered.
pub(super) fn start(foundation: &Foundation, tasks: &Tasks) -> Result<(), RunError> {
    let Some(path) = SOCKET.get() else { return Ok(()) };
    let listener = bind(path).map_err(|error| RunError::file("open the test barrier at", path, error))?;
    let barrier = Barrier { rows: foundation.rows.clone(), admin: foundation.admin.clone() };
    tasks.task(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // An error means that the test has hung up, and it reports why.
            tokio::spawn(barrier.clone().serve(stream));
        }
    });
    Ok(())
}

fn bind(path: &Path) -> io::Result<UnixListener> {
    use std::os::unix::fs::FileTypeExt;
    // A node that joins a cluster restarts with the same arguments, and finds its own socket.
    match std::fs::symlink_metadata(path) {
        Ok(metadata) if metadata.file_type().is_socket() => std::fs::remove_file(path)?,
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    UnixListener::bind(path)
}

impl Barrier {
    async fn serve(self, stream: UnixStream) -> io::Result<()> {
        let mut test = Test { stream: BufReader::new(stream), last_sent: String::new() };
        let identity = &self.rows.identity;
        let greeting = Greeting { node: identity.log.node.to_string(), cluster: identity.home.cluster.to_string() };
        test.send(serde_json::to_string(&greeting)?).await?;
        let expectation = test.read_expectation().await?;

        while let Some(reason) = self.unexpected_member(&expectation) {
            test.keep_waiting(reason).await?;
        }

        let asked_at = clock::now();
        // A running member that falls silent on a busy machine must not count as caught up.
        while let Some(reason) = self.unexpected_member(&expectation).or_else(|| self.member_ahead(asked_at)) {
            // Otherwise the node would ask its peers only once a second.
            send_to_core(&self.admin.core, CoreMessage::Gossip(Box::new(Event::SyncNow))).await;
            test.keep_waiting(reason).await?;
        }

        let caught_up_at = Instant::now();
        while let Some(reason) = self.unfinished_rounds(caught_up_at) {
            test.keep_waiting(reason).await?;
        }
        test.send(PASSED.to_owned()).await
    }

    /// Refreshes the state of the peers, and says which member this node sees differently than the test does.
    fn unexpected_member(&self, expectation: &Expectation) -> Option<String> {
        if self.is_shut_out() {
            return None;
        }
        let snapshots = self.rows.snapshots.clone();
        if self.admin.inspect(move |machine| snapshots.refresh(machine)).is_none() {
            return Some("its core thread is busy".to_owned());
        }
        let control = self.rows.members.snapshot();
        let is_known = |id: &&String| control.members().keys().any(|node| node.to_string() == **id);
        if let Some(id) = expectation.running.iter().find(|id| !is_known(id)) {
            return Some(format!("it does not know the member {id}"));
        }

        let without_release = self.rows.members_of_unknown_release();
        for node in self.other_members() {
            let name = self.rows.members.name(&node);
            let id = node.to_string();
            match self.rows.is_reachable(&node) {
                false if expectation.running.contains(&id) => return Some(format!("it cannot reach {name}")),
                true if expectation.stopped.contains(&id) => return Some(format!("{name} still seems to run")),
                true if without_release.contains(&node) => return Some(format!("{name} has not greeted it")),
                _ => {}
            }
        }
        None
    }

    /// Says which reachable member may have held something at `time` that this node lacks.
    fn member_ahead(&self, time: Timestamp) -> Option<String> {
        if self.is_shut_out() {
            return None;
        }
        let snapshot = self.rows.snapshots.snapshot();
        let now = clock::now();
        let has_caught_up = |node: &NodeId| {
            Class::ALL.into_iter().all(|class| snapshot.freshness.caught_up_at(node, class, now) > Some(time))
        };
        let mut reachable = self.other_members().into_iter().filter(|node| self.rows.is_reachable(node));
        let ahead = reachable.find(|node| !has_caught_up(node))?;
        let progress = snapshot.peers.get(&ahead).map(|peer| peer.view.progress);
        Some(format!("it has not caught up with {} ({progress:?})", self.rows.members.name(&ahead)))
    }

    fn unfinished_rounds(&self, since: Instant) -> Option<String> {
        let workers = self.rows.shared.workers.hurry_rounds(since);
        (!workers.is_empty()).then(|| format!("these workers have not finished a round: {}", workers.join(", ")))
    }

    /// Whether this node was removed or fenced. It will not meet its peers again.
    fn is_shut_out(&self) -> bool {
        self.rows.tracker.removal_reported() || !self.rows.shared.fenced.lock().is_empty()
    }

    fn other_members(&self) -> Vec<NodeId> {
        let me = self.rows.members.me();
        self.rows.members.snapshot().active_members().copied().filter(|node| *node != me).collect()
    }
}

/// The connection to a test.
struct Test {
    stream: BufReader<UnixStream>,
    last_sent: String,
}

impl Test {
    async fn read_expectation(&mut self) -> io::Result<Expectation> {
        let mut line = String::new();
        self.stream.read_line(&mut line).await?;
        Ok(serde_json::from_str(&line)?)
    }

    async fn send(&mut self, line: String) -> io::Result<()> {
        self.stream.write_all(format!("{line}\n").as_bytes()).await?;
        self.last_sent = line;
        Ok(())
    }

    /// Reports a new reason, and pauses before the next look.
    async fn keep_waiting(&mut self, reason: String) -> io::Result<()> {
        if reason != self.last_sent {
            self.send(reason).await?;
        }
        wait::before_retry(LOOK_EVERY).await;
        Ok(())
    }
}
