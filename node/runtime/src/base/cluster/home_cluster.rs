//! The cluster that this node belongs to, stored in its data directory next to the key.
//!
//! Without the file, the node is the founder of its own cluster. The file is written once, after another cluster has
//! admitted the node and before the process restarts.

use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use vigil_crdt::control::Control;
use vigil_data_dir::{HOME_FILE, write_private};
use vigil_model::{ClusterId, NodeId};

use crate::base::error::RunError;

/// A member to contact before the log lists any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(crate) node: NodeId,
    /// Addresses at which it was reached.
    pub(crate) addresses: Vec<String>,
}

/// The cluster membership of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Home {
    pub(crate) cluster: ClusterId,
    /// The key that hashes to the cluster id.
    pub(crate) founder: NodeId,
    /// The member that admitted this node; dialled until the log lists the members.
    pub(crate) contacts: Vec<Contact>,
    /// Whether this node was admitted with the edge profile.
    pub(crate) edge: bool,
}

/// The serialized form.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    cluster: String,
    founder: String,
    contacts: Vec<WrittenContact>,
    #[serde(default)]
    edge: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenContact {
    node: String,
    addresses: Vec<String>,
}

impl Home {
    /// Returns the cluster that `node` founds.
    pub(crate) fn founded(node: NodeId) -> Home {
        Home { cluster: Control::cluster_of(&node), founder: node, contacts: Vec::new(), edge: false }
    }

    /// Returns whether the node got here by joining, not by founding.
    pub(crate) fn is_joined(&self) -> bool {
        !self.contacts.is_empty()
    }

    /// Reads the file in `dir`; without one, `node` is a founder.
    pub(crate) fn load(dir: &Path, node: NodeId) -> Result<Home, RunError> {
        let path = dir.join(HOME_FILE);
        match fs::read_to_string(&path) {
            Ok(text) => parse(&text).ok_or(RunError::Home(path)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Home::founded(node)),
            Err(error) => Err(RunError::file("read", &path, error)),
        }
    }

    /// Writes the file, durable on return.
    pub(crate) fn save(&self, dir: &Path) -> Result<(), RunError> {
        let contact =
            |contact: &Contact| WrittenContact { node: contact.node.to_string(), addresses: contact.addresses.clone() };
        let written = Written {
            cluster: self.cluster.to_string(),
            founder: self.founder.to_string(),
            contacts: self.contacts.iter().map(contact).collect(),
            edge: self.edge,
        };
        let text = serde_json::to_string_pretty(&written).expect("plain data");
        Ok(write_private(&dir.join(HOME_FILE), &format!("{text}\n"))?)
    }
}

/// Returns `None` unless the text names a cluster and its founder.
fn parse(text: &str) -> Option<Home> {
    let written: Written = serde_json::from_str(text).ok()?;
    let contact =
        |contact: WrittenContact| Some(Contact { node: NodeId::parse(&contact.node)?, addresses: contact.addresses });
    let home = Home {
        cluster: ClusterId::parse(&written.cluster)?,
        founder: NodeId::parse(&written.founder)?,
        contacts: written.contacts.into_iter().map(contact).collect::<Option<_>>()?,
        edge: written.edge,
    };
    (Control::cluster_of(&home.founder) == home.cluster).then_some(home)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_saved_is_read_again() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let me = NodeId([1; 32]);
        let founder = NodeId([2; 32]);
        assert_eq!(Home::load(dir.path(), me).expect("no file"), Home::founded(me));
        let contacts = vec![Contact { node: NodeId([3; 32]), addresses: vec!["site-a:7701".to_owned()] }];
        let home = Home { contacts, ..Home::founded(founder) };
        home.save(dir.path()).expect("writable");
        assert_eq!(Home::load(dir.path(), me).expect("written"), home);
    }

    #[test]
    fn a_cluster_without_its_founder_is_refused() {
        let home = Home::founded(NodeId([2; 32]));
        let text = |founder: NodeId| format!(r#"{{"cluster":"{}","founder":"{founder}","contacts":[]}}"#, home.cluster);
        assert_eq!(parse(&text(NodeId([2; 32]))), Some(home.clone()));
        assert_eq!(parse(&text(NodeId([3; 32]))), None);
        assert_eq!(parse("{}"), None);
    }
}
