//! The summary of a node that has started.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::Serialize;

use crate::base::cluster::identity::host_name;

/// What a node reports once it is ready.
#[derive(Clone, Debug, Serialize)]
pub struct Started {
    /// Name of the node.
    pub name: String,
    pub node_id: String,
    pub data_dir: PathBuf,
    /// HTTP listen address, with the port that was bound.
    pub http: SocketAddr,
    /// Peer listen address, with the port that was bound.
    pub listen: SocketAddr,
    /// With HTTPS, the SHA-256 of the certificate as clients pin it.
    pub fingerprint: Option<String>,
    /// `web.public_url`, if it is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_url: Option<String>,
    /// Why clients will reject the certificate at that address, and what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_warning: Option<String>,
    /// With which a browser of another machine may set the node up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup_code: Option<String>,
    /// Whether local clients need a token or a session.
    #[serde(skip)]
    pub needs_credentials: bool,
    /// Whether the data directory was just created.
    pub new: bool,
    /// Whether the node has joined a cluster, but has not heard from its members since.
    pub just_joined: bool,
    /// Number of stored events.
    pub events: u64,
    /// The cluster's id.
    pub cluster: String,
    /// Number of members, including this node.
    pub members: usize,
    /// Torn blocks that were truncated, one sentence each.
    pub cut: Vec<String>,
    /// Whether the index has to be rebuilt from the log.
    pub rebuilding_index: bool,
    /// Milliseconds from the start until ready.
    pub took_ms: u64,
}

impl Started {
    /// Returns the best guess at the address under which people reach this node.
    pub(crate) fn link_base(&self) -> String {
        let scheme = if self.fingerprint.is_some() { "https" } else { "http" };
        match &self.public_url {
            Some(url) => url.clone(),
            None if self.http.ip().is_unspecified() => format!("{scheme}://{}:{}", host_name(), self.http.port()),
            None => format!("{scheme}://{}", self.http),
        }
    }
}

/// Why a node stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// It received a shutdown signal.
    Stopped,
    /// It must restart in a new epoch, because it joined another cluster or for a rebuild.
    Moved,
}
