//! Describes who holds whose events, and why there are too few copies.

use std::collections::BTreeSet;

use vigil_backend::{
    AuthorPlacement, ClassPlacement, CopyState, HolderStatus, MemberPlacement, PlacementStatus, Spread,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, PlacementRule, StoragePolicy};
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp};
use vigil_node::{HolderState, LAG_MAX_MS, Node};

use super::DATA;
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;

/// Headers of one log that are read in search of a body that a holder lacks. Beyond this, it is taken to lack one.
const HEADERS_MAX: usize = 4_096;

/// Whose events a report is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    All,
    /// This node's, and those that it is assigned.
    Own,
}

/// What a report needs from the state machine.
pub(super) struct View {
    control: Control,
    holders: Vec<(Class, PlacementRule, NodeId, Vec<HolderState>)>,
}

impl View {
    pub(super) fn of(node: &Node, scope: Scope) -> View {
        let me = node.log().node;
        let mut holders = Vec::new();
        for (class, rule) in node.control().placement_rules() {
            let authors = node.gossip().placement().0.get(&class).into_iter().flat_map(|holders| &holders.of);
            for (author, _) in
                authors.filter(|(author, all)| scope == Scope::All || **author == me || all.contains(&me))
            {
                holders.push((class, rule, *author, node.holder_states(author, class)));
            }
        }
        View { control: node.control().clone(), holders }
    }
}

/// The copies of one class of an author's events.
pub(super) struct AuthorCopies {
    pub(super) class: Class,
    pub(super) author: NodeId,
    pub(super) status: AuthorPlacement,
}

pub(super) struct Reporter<'a> {
    pub(super) store: &'a dyn LogStore,
    pub(super) members: &'a Members,
    pub(super) rows: &'a PeerRows,
}

impl Reporter<'_> {
    pub(super) fn copies(&self, View { control, holders }: View) -> Vec<AuthorCopies> {
        let describe = |(class, rule, author, holders): (Class, PlacementRule, NodeId, Vec<HolderState>)| {
            let status = AuthorPlacement {
                name: self.members.name(&author),
                removed: !control.active(&author),
                holders: holders.iter().map(|holder| self.holder_status(holder, class)).collect(),
                shortfall: self.shortfall(&control, class, rule, &author, &holders),
            };
            AuthorCopies { class, author, status }
        };
        holders.into_iter().map(describe).collect()
    }

    fn holder_status(&self, holder: &HolderState, class: Class) -> HolderStatus {
        let lacks_since = holder.lacks.iter().filter_map(|(log, seqs)| self.first_sealed(log, class, seqs)).min();
        let lacks_since = lacks_since.filter(|since| since.plus_millis(LAG_MAX_MS) < clock::now());
        let is_reachable = holder.node == self.members.me() || self.rows.is_reachable(&holder.node);
        let state = match (holder.is_silent, is_reachable, lacks_since) {
            (true, ..) => CopyState::Silent,
            (_, false, _) => CopyState::Offline,
            (.., Some(_)) => CopyState::Copying,
            (.., None) => CopyState::Complete,
        };
        HolderStatus { name: self.members.name(&holder.node), state, lacks_since: lacks_since.map(|at| at.to_string()) }
    }

    /// Returns the seal time of the first of these blocks that has a body of the class.
    fn first_sealed(&self, log: &LogId, class: Class, seqs: &[std::ops::Range<u64>]) -> Option<Timestamp> {
        let log = self.store.log_number(log)?;
        let header = |seq| self.store.header(BlockRef { log, seq }).ok().flatten().map(|signed| signed.header);
        let mut headers = seqs.iter().flat_map(Clone::clone).filter_map(header).enumerate();
        let (_, first) = headers.find(|(read, header)| header.body(class).is_some() || *read == HEADERS_MAX)?;
        Some(first.sealed.time())
    }

    /// Says why these holders cannot meet the rule, even once they hold everything.
    fn shortfall(
        &self,
        control: &Control,
        class: Class,
        rule: PlacementRule,
        author: &NodeId,
        holders: &[HolderState],
    ) -> Option<String> {
        let copies = usize::from(rule.copies);
        let heard = holders.iter().filter(|holder| !holder.is_silent);
        let policies: Vec<(&NodeId, &StoragePolicy)> =
            heard.filter_map(|holder| Some((&holder.node, control.storage_policy(&holder.node)?))).collect();
        if policies.len() < copies {
            return Some(format!("only {} of {copies} members can keep them", policies.len()));
        }
        let named: Vec<&String> = policies.iter().map(|(_, it)| &it.site).filter(|site| !site.is_empty()).collect();
        let sites = copies - named.len() + named.iter().collect::<BTreeSet<_>>().len();
        if rule.across_sites && sites < copies {
            return Some(format!("only {sites} of {copies} sites can keep them"));
        }
        let age = |policy: &StoragePolicy| policy.max_age_ms.get(&class).copied().unwrap_or(u64::MAX);
        let (_, own) = policies.iter().find(|(holder, _)| *holder == author)?;
        let (hasty, _) = policies.iter().find(|(_, policy)| age(policy) < age(own))?;
        Some(format!("the retention of {} deletes them sooner than that of their author", self.members.name(hasty)))
    }

    pub(super) fn status(&self, copies: &[AuthorCopies]) -> PlacementStatus {
        let control = self.members.snapshot();
        let records = self.store.record_counts();
        let describe = |class: Class| {
            let records_here = records[usize::from(class.number())];
            let everywhere = ClassPlacement { class: class.to_string(), records_here, ..ClassPlacement::default() };
            let Some((_, rule)) = control.placement_rules().find(|(of, _)| *of == class) else { return everywhere };
            let mut authors: Vec<_> =
                copies.iter().filter(|it| it.class == class).map(|it| it.status.clone()).collect();
            authors.sort_by_key(|author| (author.removed, author.name.clone()));
            let mut members: Vec<_> = control.active_members().map(|it| self.member(&control, it, class)).collect();
            members.sort_by_key(|member| member.name.clone());
            ClassPlacement {
                copies: Some(u32::from(rule.copies)),
                across: Some(if rule.across_sites { Spread::Site } else { Spread::Node }),
                restore_after_s: Some(rule.restore_after_ms / 1_000),
                authors,
                members,
                ..everywhere
            }
        };
        PlacementStatus { classes: DATA.iter().map(describe).collect() }
    }

    fn member(&self, control: &Control, member: &NodeId, class: Class) -> MemberPlacement {
        let policy = control.storage_policy(member);
        let excluded = match policy {
            None => Some("it runs an earlier release, or has not learned of the rule yet"),
            Some(policy) if policy.keeps_for_others(class) => None,
            Some(policy) if policy.relies_on_copies => Some("it is or was an edge node (storage.when_full)"),
            Some(policy) if policy.limits_peers => Some("it has local limits (storage.when_full, storage.peer_age)"),
            Some(policy) if policy.prunes_headers => Some("it prunes headers or has done so (storage.prune_headers)"),
            Some(policy) if policy.size_limited.has(class) => Some("its retention has a size or free_disk rule"),
            Some(_) => {
                Some("it fetches only some events (peers.classes, peers.nodes), or has not learned of the rule yet")
            }
        };
        MemberPlacement {
            name: self.members.name(member),
            site: policy.map(|policy| policy.site.clone()).filter(|site| !site.is_empty()),
            excluded: excluded.map(str::to_owned),
        }
    }
}
