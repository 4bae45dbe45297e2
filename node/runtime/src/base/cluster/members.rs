//! A snapshot of the control records (members and valid tokens), for code that must not wait for the core thread.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::RwLock;
use tokio::sync::watch;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::control::{Control, Member, MemberState};
use vigil_model::NodeId;
use vigil_query::common::Sites;

use super::home_cluster::{Contact, Home};

/// Holds the latest snapshot.
#[derive(Debug)]
pub(crate) struct Members {
    me: NodeId,
    /// The name in this node's settings or data directory.
    own_name: String,
    /// The member that admitted this node; dialled until the log lists the members.
    bootstrap: Vec<Contact>,
    now: RwLock<Arc<Control>>,
    updates: watch::Sender<()>,
}

/// The result of looking up a member by name or key prefix.
pub(crate) enum Found {
    /// Exactly one member matches.
    One(Box<Member>),
    /// Several keys have this prefix.
    Several,
    /// No member matches.
    NoMatch,
}

impl Members {
    /// Creates a snapshot that has the cluster id but no members yet.
    pub(crate) fn new(me: NodeId, own_name: &str, home: &Home) -> Members {
        Members {
            me,
            own_name: own_name.to_owned(),
            bootstrap: home.contacts.clone(),
            now: RwLock::new(Arc::new(Control::new(home.cluster))),
            updates: watch::Sender::new(()),
        }
    }

    /// Returns this node's id.
    pub(crate) fn me(&self) -> NodeId {
        self.me
    }

    /// Whether this node is a restricted member.
    pub(crate) fn is_restricted(&self) -> bool {
        self.snapshot().is_restricted(&self.me)
    }

    /// Replaces the snapshot.
    pub(crate) fn update(&self, control: &Control) {
        *self.now.write() = Arc::new(control.clone());
        self.updates.send_replace(());
    }

    /// Subscribes to snapshot updates.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.updates.subscribe()
    }

    /// Returns the current snapshot.
    pub(crate) fn snapshot(&self) -> Arc<Control> {
        self.now.read().clone()
    }

    /// Returns the nodes that may connect, with their addresses.
    pub(crate) fn contacts(&self) -> BTreeMap<NodeId, Vec<String>> {
        let snapshot = self.snapshot();
        let active = snapshot.members().values().filter(|member| member.state == MemberState::Active);
        let mut contacts: BTreeMap<NodeId, Vec<String>> =
            active.map(|member| (member.node, member.addresses.clone())).collect();
        for contact in &self.bootstrap {
            let removed = snapshot.member(&contact.node).is_some_and(|member| member.state != MemberState::Active);
            if !removed {
                merge(contacts.entry(contact.node).or_default(), &contact.addresses);
            }
        }
        contacts.remove(&self.me);
        contacts
    }

    /// Returns a node's name, or a prefix of its key if it has none.
    pub(crate) fn name(&self, node: &NodeId) -> String {
        let snapshot = self.snapshot();
        let member = snapshot.member(node);
        // The record of its name follows a moment after a node has founded or joined a cluster.
        if *node == self.me && !member.is_some_and(|member| member.named) {
            return self.own_name.clone();
        }
        let name = member.map(|member| member.name.clone());
        name.filter(|name| !name.is_empty()).unwrap_or_else(|| node.to_string()[..8].to_owned())
    }

    /// Returns the name by which the members know this node.
    pub(crate) fn my_name(&self) -> String {
        self.name(&self.me)
    }

    /// Returns the names of all present and former members.
    pub(crate) fn names(&self) -> Sites {
        Sites::new(self.snapshot().members().keys().map(|node| (*node, self.name(node))).collect())
    }

    /// Returns an unused name for `node`, as close to `wanted` as possible.
    pub(crate) fn free_name(&self, wanted: &str, node: &NodeId) -> String {
        self.snapshot().free_name(wanted, node)
    }

    /// Like [`Members::find`], for a request that must name exactly one member.
    pub(crate) fn named(&self, text: &str) -> Result<Member, ClusterFailure> {
        match self.find(text) {
            Found::One(member) => Ok(*member),
            Found::NoMatch => {
                let message = format!("there is no peer `{text}`");
                Err(fail(FailureKind::NotFound, "unknown_peer", &message, "see: vigil peers"))
            }
            Found::Several => {
                let message = format!("several keys begin with `{text}`");
                Err(fail(
                    FailureKind::Conflict,
                    "ambiguous",
                    &message,
                    "give more of the key, or the name: vigil peers",
                ))
            }
        }
    }

    /// Finds a member by name or key prefix.
    pub(crate) fn find(&self, text: &str) -> Found {
        let snapshot = self.snapshot();
        let active_first = |member: &&Member| member.state != MemberState::Active;
        let mut named: Vec<&Member> = snapshot.members().values().filter(|member| member.name == text).collect();
        named.sort_by_key(active_first);
        if let Some(member) = named.first() {
            return Found::One(Box::new((*member).clone()));
        }
        let mut keyed = snapshot.members().values().filter(|member| member.node.to_string().starts_with(text));
        match (keyed.next(), keyed.next()) {
            (Some(member), None) if text.len() >= 4 => Found::One(Box::new(member.clone())),
            (Some(_), Some(_)) => Found::Several,
            _ => Found::NoMatch,
        }
    }
}

/// Adds addresses that are not there yet.
fn merge(into: &mut Vec<String>, addresses: &[String]) {
    for address in addresses {
        if !into.contains(address) {
            into.push(address.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_founder_has_its_name_before_it_is_recorded() {
        let me = NodeId([7; 32]);
        let members = Members::new(me, "hq", &Home::founded(me));
        assert_eq!(members.my_name(), "hq");
        assert_eq!(members.name(&NodeId([8; 32])), NodeId([8; 32]).to_string()[..8]);
    }
}
