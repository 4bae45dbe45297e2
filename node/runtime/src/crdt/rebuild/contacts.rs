//! Keeps a list of the members outside the store, so that a node whose control records are lost still finds its peers.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vigil_data_dir::{MEMBERS_FILE, write_private};
use vigil_model::NodeId;

use super::is_recovering;
use crate::base::cluster::home_cluster::Contact;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

/// Addresses by node id.
type Listed = BTreeMap<String, Vec<String>>;

/// Returns the listed members if the node is recovering its control records. Otherwise only those count.
pub(crate) fn contacts_while_recovering(dir: &Path) -> Vec<Contact> {
    if !is_recovering(dir).unwrap_or(false) {
        return Vec::new();
    }
    let contact = |(node, addresses): (String, _)| Some(Contact { node: NodeId::parse(&node)?, addresses });
    load(dir).into_iter().filter_map(contact).collect()
}

fn load(dir: &Path) -> Listed {
    let bytes = std::fs::read(dir.join(MEMBERS_FILE)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

/// Updates the list whenever the members or their addresses change.
pub(super) fn remember_contacts(members: Arc<Members>, data_dir: PathBuf, tasks: &mut Tasks) {
    if is_recovering(&data_dir).unwrap_or(true) {
        return;
    }
    let list = ContactList { members, written: load(&data_dir), path: data_dir.join(MEMBERS_FILE) };
    tasks.blocking_worker(Plan::new("member-list").wake_on(tasks.control_changes()), list);
}

struct ContactList {
    members: Arc<Members>,
    path: PathBuf,
    written: Listed,
}

impl BlockingWorker for ContactList {
    fn round(&mut self) -> Outcome {
        let mut contacts = self.members.contacts();
        // Without its control records, this node would not know what to withhold from a restricted member.
        let control = self.members.snapshot();
        contacts.retain(|node, _| !control.is_restricted(node));
        let listed: Listed = contacts.into_iter().map(|(node, addresses)| (node.to_string(), addresses)).collect();
        if listed != self.written {
            write_private(&self.path, &serde_json::to_string(&listed)?)?;
            self.written = listed;
        }
        Ok(Next::OnChange)
    }
}
