//! Determines which classes and nodes this node replicates, from its settings and its ticket's profile.

use vigil_crdt::control::{Control, Entry, LoadedBlock, Profile, RecordPosition};
use vigil_gossip::Interest;
use vigil_model::{ClassSet, NodeId};
use vigil_settings::Peers;

use crate::base::cluster::identity::Identity;

/// Unknown node names are skipped with a warning.
pub(crate) fn interest(settings: &Peers, identity: &Identity, control: &Control) -> Interest {
    // From the second start on, the profile is in the log.
    let member = control.member(&identity.log.node);
    let edge = member.map_or(identity.home.edge, |member| member.profile == Profile::Edge);
    // An explicit setting overrides the ticket.
    let classes = if edge && settings.classes == ClassSet::ALL { ClassSet::ALWAYS } else { settings.classes };
    let members = control.members().values().map(|member| (member.node, member.name.as_str()));
    let nodes =
        settings.nodes.as_ref().map(|names| names.iter().flat_map(|name| named(members.clone(), name)).collect());
    Interest { classes: classes.union(ClassSet::ALWAYS), nodes }
}

/// Folds control records into the membership and access state.
pub(crate) fn fold(identity: &Identity, records: &[LoadedBlock]) -> Control {
    let mut control = Control::new(identity.home.cluster);
    control.introduce(&identity.home.founder);
    for LoadedBlock { log, seq, entries, .. } in records {
        for Entry { offset, record } in entries {
            control.insert(RecordPosition { log: *log, seq: *seq, offset: *offset }, record.clone());
        }
    }
    control
}

/// Returns the members with this name or, if there are none, the single member whose key starts with it.
fn named<'m>(members: impl Iterator<Item = (NodeId, &'m str)> + Clone, name: &str) -> Vec<NodeId> {
    let by_name: Vec<NodeId> = members.clone().filter(|(_, own)| *own == name).map(|(node, _)| node).collect();
    if !by_name.is_empty() {
        return by_name;
    }
    let by_key: Vec<NodeId> = members.map(|(node, _)| node).filter(|node| node.to_string().starts_with(name)).collect();
    if by_key.len() == 1 {
        return by_key;
    }
    tracing::warn!(name, "peers.nodes: this name matches no member or several; it is ignored until the next start");
    Vec::new()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_takes_precedence_over_a_key_prefix() {
        let zeros = NodeId([0; 32]);
        let ones = NodeId([1; 32]);
        let last = NodeId([255; 32]);
        let members = [(zeros, "x"), (ones, "y"), (last, "a")];
        assert_eq!(named(members.into_iter(), "a"), [last]);
        assert_eq!(named(members.into_iter(), "ae"), [ones]);
        assert_eq!(named(members[..2].iter().copied(), "a"), [], "both keys begin with it");
    }
}
