//! Starts the demo's nodes, joins them into a cluster, and removes them again.

use std::io::{BufRead, BufReader};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::process::{Child, ChildStdout};
use std::time::{Duration, Instant};

use serde::Deserialize;
use tempfile::TempDir;
use vigil_backend::{ClusterStatus, Invite, InviteRequest, JoinRequest};
use vigil_client::{Client, Credentials, Exit, Failure, read_json};

use super::world::{SITES, Site};
use super::{cannot_start, node};
use crate::commands::sync;

/// Timeout of a request, and of each step of the start.
const TIME_LIMIT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How often the demo checks that a node is left.
const WATCH_INTERVAL: Duration = Duration::from_millis(500);

/// The processes of the nodes, and the directory with their data. Dropping it removes both.
pub(super) struct Processes {
    /// Declared first, so that the nodes end before their directory is removed.
    children: Vec<KilledOnDrop>,
    directory: TempDir,
}

struct KilledOnDrop(Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        // The data is discarded, so there is nothing to flush. This also ends a node that the user has paused.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A node that has been started.
pub(super) struct Starting {
    site: &'static Site,
    pid: u32,
    banners: BufReader<ChildStdout>,
    log: PathBuf,
}

/// A node that serves.
pub(super) struct Member {
    pub(super) site: &'static Site,
    pub(super) pid: u32,
    pub(super) client: Client,
}

impl Processes {
    /// Starts a node for each site. The first listens on `port`, or like the others on a free one if that is 0.
    pub(super) fn spawn(port: u16) -> Result<(Processes, Vec<Starting>), Failure> {
        // The node would report this too, but advise a flag that the demo does not have.
        if let Err(error) = TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
            let failure = Failure::new(Exit::No, format!("cannot listen on 127.0.0.1:{port}: {error}"));
            return Err(failure.hint("choose another --port, or leave it out for a free one"));
        }
        let mut builder = tempfile::Builder::new();
        builder.prefix("vigil-demo-").permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let mut processes = Processes { children: Vec::new(), directory: builder.tempdir().map_err(cannot_start)? };
        let mut starting = Vec::new();
        for site in &SITES {
            let directory = processes.directory.path().join(site.name);
            let port = if starting.is_empty() { port } else { 0 };
            let mut child = node::spawn(&directory, site.name, port).map_err(cannot_start)?;
            let banners = BufReader::new(child.stdout.take().expect("stdout is piped"));
            starting.push(Starting { site, pid: child.id(), banners, log: directory.join(node::LOG) });
            processes.children.push(KilledOnDrop(child));
        }
        Ok((processes, starting))
    }

    /// Resolves once no node runs any more.
    pub(super) async fn all_ended(&mut self) {
        while self.children.iter_mut().any(|child| matches!(child.0.try_wait(), Ok(None))) {
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }

    /// Ends the nodes and removes their data. Unlike dropping, it reports what is left behind.
    pub(super) fn remove(self) -> Result<(), Failure> {
        drop(self.children);
        self.directory.close().map_err(|error| Failure::new(Exit::No, format!("cannot remove the demo: {error}")))
    }
}

impl Starting {
    /// Waits until the node is ready, after its start or its restart. Its port may be another one each time.
    fn ready(&mut self) -> Result<Member, Failure> {
        #[derive(Deserialize)]
        struct Banner {
            http: SocketAddr,
        }
        let mut line = String::new();
        if self.banners.read_line(&mut line).map_err(cannot_start)? == 0 {
            let printed = std::fs::read_to_string(&self.log).unwrap_or_default();
            let message = format!("the node {} did not start:\n{}", self.site.name, printed.trim_end());
            return Err(Failure::new(Exit::No, message));
        }
        let banner: Banner = read_json(line.as_bytes())?;
        let client = Client::new(&banner.http.to_string(), TIME_LIMIT, &Credentials::none())?;
        Ok(Member { site: self.site, pid: self.pid, client })
    }
}

/// Lets the other nodes join the first.
pub(super) fn form(starting: Vec<Starting>) -> Result<Vec<Member>, Failure> {
    let mut members: Vec<Member> = Vec::new();
    for mut node in starting {
        let mut member = node.ready()?;
        if let Some(founder) = members.first() {
            let invite: Invite =
                read_json(&founder.client.post_json("/v1/invites", &[], &InviteRequest::default())?)?;
            member.client.post_json("/v1/join", &[], &JoinRequest { target: invite.ticket })?;
            member = node.ready()?;
        }
        members.push(member);
    }
    for member in &members {
        member.wait_until("connect to its peers", |client| {
            match client.fetch_json::<ClusterStatus>("/v1/cluster", &[]) {
                // A new member refuses requests until it has learned that the cluster has no tokens.
                Err(failure) if failure.exit == Exit::Denied => Ok(false),
                status => Ok(status?.connected == members.len() - 1),
            }
        })?;
    }
    Ok(members)
}

impl Member {
    pub(super) fn wait_until_in_sync(&self) -> Result<(), Failure> {
        self.wait_until("get the data of its peers", |client| sync::is_in_step(client, TIME_LIMIT / 2))
    }

    /// Polls until `is_done` holds. `task` completes "the node did not …".
    pub(super) fn wait_until(
        &self,
        task: &str,
        is_done: impl Fn(&Client) -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        let begun = Instant::now();
        while !is_done(&self.client)? {
            if begun.elapsed() > TIME_LIMIT {
                return Err(Failure::new(Exit::Partial, format!("the node {} did not {task} in time", self.site.name)));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}
