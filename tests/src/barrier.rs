//! Waits until all nodes of a test have settled.
//!
//! The harness calls [`settle`] after each start, stop, join and jump of the clock. The nodes' side of the protocol is
//! described in `node/runtime/src/startup/test_barrier.rs`.
//!
//! A test is known by its thread, because `cargo test` runs several in one process.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use serde::Deserialize;
use serde_json::json;

use crate::client::Client;
use crate::eventually::{TIME_LIMIT, eventually};
use crate::proxy::LinkState;

const PASSED: &str = "passed";
const NOTEWORTHY_WAIT: Duration = Duration::from_secs(1);

thread_local! {
    /// Every node that this test has started, also the stopped ones.
    static NODES: RefCell<Vec<Node>> = const { RefCell::new(Vec::new()) };
    static PROXIES: RefCell<Vec<Weak<LinkState>>> = const { RefCell::new(Vec::new()) };
    /// How many values of [`Unsettled`] exist.
    static SUSPENSIONS: Cell<usize> = const { Cell::new(0) };
}

/// How the harness learns who a process is.
pub(crate) enum Contact {
    /// The socket of its barrier.
    Barrier(PathBuf),
    /// Its HTTP address. Other programs than the one under test, such as releases, have no barrier.
    Http(String),
}

/// A process that runs a node. It counts as stopped once this is dropped.
pub(crate) struct Process {
    pub(crate) pid: u32,
    pub(crate) contact: Contact,
}

struct Node {
    process: Weak<Process>,
    /// Who it was when it last answered.
    identity: Option<Identity>,
}

#[derive(Clone, Deserialize)]
struct Identity {
    node: String,
    cluster: String,
}

/// While this exists, the harness does not wait for the nodes to settle.
#[must_use = "the harness waits again once this is dropped"]
pub struct Unsettled(());

/// Lets a test look at nodes that have not settled, or that cannot. The argument tells the reader why.
pub fn unsettled(_reason: &str) -> Unsettled {
    SUSPENSIONS.set(SUSPENSIONS.get() + 1);
    Unsettled(())
}

impl Drop for Unsettled {
    fn drop(&mut self) {
        SUSPENSIONS.set(SUSPENSIONS.get() - 1);
    }
}

pub(crate) fn add_process(process: &Arc<Process>) {
    NODES.with_borrow_mut(|nodes| nodes.push(Node { process: Arc::downgrade(process), identity: None }));
}

/// Makes [`settle`] wait for a node that somebody else has started with `--test-barrier`, for as long as it runs.
pub fn adopt_node(pid: u32, socket: PathBuf) {
    let process = Arc::new(Process { pid, contact: Contact::Barrier(socket) });
    add_process(&process);
    // Dropping it would make the node count as stopped.
    std::mem::forget(process);
}

pub(crate) fn add_proxy(link: &Arc<LinkState>) {
    PROXIES.with_borrow_mut(|proxies| proxies.push(Arc::downgrade(link)));
}

/// Calls [`settle`], unless the test is [`unsettled`].
#[track_caller]
pub(crate) fn after_change() {
    if SUSPENSIONS.get() == 0 {
        settle();
    }
}

/// Waits until the running nodes have met, know each other's releases and take the stopped ones for offline, until
/// each has what the others have, and until their workers have seen all that.
#[track_caller]
pub fn settle() {
    let nodes = eventually("the nodes pass the barrier", pass_together);
    // What the workers have written in the first pass reaches the other members in the second.
    if nodes > 1 {
        eventually("the nodes pass the barrier again", pass_together);
    }
}

/// Returns how many nodes have passed the barrier. It is an error if one restarts or ends meanwhile.
fn pass_together() -> io::Result<usize> {
    let Roll { running, stopped, mut connections } = NODES.with_borrow_mut(|nodes| Roll::call(nodes))?;
    let is_partitioned =
        PROXIES.with_borrow(|proxies| proxies.iter().filter_map(Weak::upgrade).any(|link| link.is_cut()));
    for connection in &mut connections {
        let members = running.iter().filter(|other| other.cluster == connection.identity.cluster);
        // Which members still reach each other across a partition is up to the test.
        let running: Vec<&str> = members.filter(|_| !is_partitioned).map(|member| member.node.as_str()).collect();
        writeln!(connection.stream.get_mut(), "{}", json!({ "running": running, "stopped": stopped }))?;
    }
    connections.iter_mut().try_for_each(Connection::read_until_passed)?;
    Ok(connections.len())
}

/// Which nodes run at one moment.
struct Roll {
    running: Vec<Identity>,
    stopped: BTreeSet<String>,
    connections: Vec<Connection>,
}

impl Roll {
    fn call(nodes: &mut [Node]) -> io::Result<Roll> {
        let mut roll = Roll { running: Vec::new(), stopped: BTreeSet::new(), connections: Vec::new() };
        let mut has_unknown_node = false;
        for node in nodes {
            let Some(process) = node.process.upgrade().filter(|process| is_alive(process.pid)) else {
                roll.stopped.extend(node.identity.iter().map(|identity| identity.node.clone()));
                continue;
            };
            node.identity = match &process.contact {
                Contact::Barrier(socket) => Connection::open(socket)?.map(|connection| roll.keep(connection)),
                Contact::Http(url) => ask_identity(url),
            };
            has_unknown_node |= node.identity.is_none();
            roll.running.extend(node.identity.clone());
        }
        // A stopped node may run again, as a new process.
        roll.stopped.retain(|id| !has_unknown_node && roll.running.iter().all(|identity| identity.node != *id));
        Ok(roll)
    }

    fn keep(&mut self, connection: Connection) -> Identity {
        let identity = connection.identity.clone();
        self.connections.push(connection);
        identity
    }
}

/// Whether a process has neither ended nor been suspended by a signal.
fn is_alive(pid: u32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The state follows the name, which is in parentheses.
    stat.rsplit_once(") ").is_some_and(|(_, fields)| !fields.starts_with(['T', 'Z', 'X']))
}

/// Returns `None` if the node does not serve yet, or asks for a token.
fn ask_identity(url: &str) -> Option<Identity> {
    let answer = Client::new(url).get("/v1/cluster", &[]).ok()?;
    serde_json::from_str(&answer.text).ok()
}

/// A node that is ready to pass its barrier.
struct Connection {
    stream: BufReader<UnixStream>,
    identity: Identity,
}

impl Connection {
    /// Returns `None` for a node that does not serve, such as one that waits for a cluster to join.
    fn open(socket: &Path) -> io::Result<Option<Connection>> {
        let stream = match UnixStream::connect(socket) {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ConnectionRefused) => {
                return Ok(None);
            }
            stream => stream?,
        };
        stream.set_read_timeout(Some(TIME_LIMIT))?;
        let mut stream = BufReader::new(stream);
        let identity = serde_json::from_str(&read_line(&mut stream)?)?;
        Ok(Some(Connection { stream, identity }))
    }

    #[allow(clippy::print_stderr, reason = "it explains a slow or failed test")]
    fn read_until_passed(&mut self) -> io::Result<()> {
        let node = &self.identity.node;
        let mut last_said = String::new();
        let first_look = Instant::now();
        while last_said != PASSED {
            if first_look.elapsed() >= TIME_LIMIT {
                return Err(io::Error::other(format!("that {node} still said \"{last_said}\"")));
            }
            let begun = Instant::now();
            let explain = |error| io::Error::other(format!("that {node} said \"{last_said}\", and then: {error}"));
            let line = read_line(&mut self.stream).map_err(explain)?;
            if begun.elapsed() >= NOTEWORTHY_WAIT {
                eprintln!("the barrier of {node} waited {:.1?}, because {last_said}", begun.elapsed());
            }
            last_said = line;
        }
        Ok(())
    }
}

fn read_line(stream: &mut BufReader<UnixStream>) -> io::Result<String> {
    stream.lines().next().unwrap_or_else(|| Err(ErrorKind::UnexpectedEof.into()))
}
