//! The roles of members: what a restricted member may write and read, and the record that changes a role.
//!
//! [`super::terms`] decides who is restricted, and in which parts of its logs.

use std::collections::BTreeSet;

use vigil_model::{Class, ClassSet, List, LogId, NodeId, RecordBuilder, Timestamp, Value};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, read_positions, unpack};
use super::resolve::counts;
use super::validate::{at_most, check_name, ends};
use super::write::{kind, pack_positions, push_classes};
use super::{ControlError, CoverageStep, Extent, Op, RecordPosition, RemainsReport};
use crate::limits::{GRANTED_SITES_MAX, GRANTED_USERS_MAX};
use crate::shared_map::SharedMap;

/// The kind of document in which a restricted member reports on its fleet settings, under its own id.
pub const FLEET_REPORT_KIND: &str = "fleet-report";

/// Number of members that a refusal suggests.
const SENIORS_NAMED_MAX: usize = 3;

/// How far the cluster trusts a member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum MemberRole {
    /// It may receive everything and decide everything.
    #[default]
    Full,
    /// It decides nothing. Of other members' logs it receives the headers, the control records and what is granted.
    Restricted(Grants),
}

/// What a restricted member is allowed. The default allows nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grants {
    /// The classes that it may read of other members' logs.
    pub classes: ClassSet,
    /// The members to which `classes` applies; `None` for all.
    pub sites: Option<BTreeSet<NodeId>>,
    /// The random ids of the users who may sign in on it.
    pub users: BTreeSet<String>,
}

/// A record that ended a member's full rights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Demotion<'a> {
    pub node: NodeId,
    pub record: RecordPosition,
    /// The number of blocks of each log that the member had written by then; 0 for a log that is not listed.
    pub positions: &'a [(LogId, u64)],
}

impl MemberRole {
    pub fn name(&self) -> &'static str {
        match self {
            MemberRole::Full => "full",
            MemberRole::Restricted(_) => "restricted",
        }
    }
}

impl Grants {
    fn allows_more_than(&self, other: &Grants) -> bool {
        let has_more_sites = match (&self.sites, &other.sites) {
            (_, None) => false,
            (None, Some(_)) => true,
            (Some(ours), Some(theirs)) => !ours.is_subset(theirs),
        };
        let has_more_events =
            !self.classes.without(other.classes).is_empty() || (has_more_sites && !self.classes.is_empty());
        has_more_events || !self.users.is_subset(&other.users)
    }

    /// Returns what both allow.
    pub(super) fn common(self, other: &Grants) -> Grants {
        let sites = match (self.sites, &other.sites) {
            (Some(ours), Some(theirs)) => Some(&ours & theirs),
            (ours, theirs) => ours.or_else(|| theirs.clone()),
        };
        Grants { classes: self.classes.common(other.classes), sites, users: &self.users & &other.users }
    }
}

impl Op {
    /// Whether the record counts even if its `author` is restricted. Only what a member states about itself does.
    ///
    /// Retention marks, erasures, lists of objects and its own removal are not among them, although they may concern only
    /// its own logs. Each makes other members drop or disregard its events, and so would let an intruder hide a trail.
    pub(super) fn is_open_to_restricted(&self, author: &NodeId) -> bool {
        match self {
            Op::Addresses { .. } | Op::Storage { .. } | Op::Stored { .. } | Op::Erased { .. } => true,
            Op::AllowCompaction => true,
            // Its two signatures prove it, whoever reports it.
            Op::Fork { .. } => true,
            Op::Checkpoint { positions } => positions.iter().all(|(log, ..)| log.node == *author),
            Op::Change { kind, changes } if kind == FLEET_REPORT_KIND => {
                let own = author.to_string();
                changes.iter().all(|change| change.document == own)
            }
            Op::Coverage { step: CoverageStep::Unreached { .. }, .. } => true,
            Op::Coverage { step: CoverageStep::Remains(RemainsReport::Files(_)), .. } => true,
            Op::Coverage { step: CoverageStep::Searched { extent, removed }, .. } => {
                *extent != Some(Extent::Cluster) && removed.is_empty()
            }
            _ => false,
        }
    }
}

/// The number of changes by each member that do not count because it was restricted, and the latest of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct IgnoredChanges(SharedMap<NodeId, (u64, (Timestamp, Key))>);

impl IgnoredChanges {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        // A node writes these by itself until it learns of its demotion.
        if matches!(
            *record.op,
            Op::Witness { .. } | Op::Retire { .. } | Op::Expire { .. } | Op::Coverage { .. } | Op::Waive { .. }
        ) {
            return;
        }
        let new = (record.at, *key);
        let (count, latest) = self.0.get_or_insert_with(key.0.log.node, || (0, new));
        *count += 1;
        *latest = new.max(*latest);
    }
}

impl Control {
    /// Whether the node is restricted, or was when it was removed. An unknown node is not, so ask [`Control::is_full`]
    /// before permitting something.
    pub fn is_restricted(&self, node: &NodeId) -> bool {
        self.grants(node).is_some()
    }

    /// Whether the node is a member and not restricted.
    pub fn is_full(&self, node: &NodeId) -> bool {
        self.active(node) && !self.is_restricted(node)
    }

    /// Returns the current members that are not restricted.
    pub fn full_members(&self) -> impl Iterator<Item = &NodeId> {
        self.active_members().filter(|node| !self.is_restricted(node))
    }

    /// Returns the grants of a node, if it is restricted.
    pub fn grants(&self, node: &NodeId) -> Option<&Grants> {
        self.rights().restricted.get(node)
    }

    /// Returns the restricted nodes, including removed ones.
    pub fn restricted(&self) -> impl Iterator<Item = (&NodeId, &Grants)> {
        self.rights().restricted.iter()
    }

    /// Returns the classes of `author`'s logs that the member `reader` may receive.
    pub fn readable(&self, reader: &NodeId, author: &NodeId) -> ClassSet {
        let Some(grants) = self.grants(reader).filter(|_| reader != author) else { return ClassSet::ALL };
        let is_granted = grants.sites.as_ref().is_none_or(|sites| sites.contains(author));
        let granted = if is_granted { grants.classes.common(ClassSet::ALL) } else { ClassSet::NONE };
        granted.with(Class::Control)
    }

    /// Whether the author of a block was not restricted at that block. Says nothing about removals and forks.
    pub fn is_trusted(&self, log: &LogId, seq: u64) -> bool {
        self.rights().terms.is_trusted(log, seq)
    }

    /// Whether `other` has the same roles and grants, and trusts the same blocks.
    pub fn has_trust_of(&self, other: &Control) -> bool {
        let ours = self.rights();
        let theirs = other.rights();
        std::ptr::eq(ours, theirs) || (ours.restricted == theirs.restricted && ours.terms.trusts_like(&theirs.terms))
    }

    /// Whether any member is or was restricted. Earlier releases would misread such a cluster's logs.
    pub fn has_roles(&self) -> bool {
        self.rights().terms.has_decisions()
    }

    /// Returns the demotions that every member eventually holds.
    pub fn demotions(&self) -> impl Iterator<Item = Demotion<'_>> {
        let rights = self.rights();
        let counted = rights.terms.demotions().filter(move |(_, key, _)| counts(self, rights, &key.0));
        counted.map(|(node, key, decision)| Demotion { node, record: key.0, positions: &decision.positions })
    }

    /// Returns how many of each member's changes are ignored because it was restricted, and the latest by its clock.
    pub fn ignored_changes(&self) -> impl Iterator<Item = (&NodeId, u64, &Op)> {
        let latest = self.evidence().ignored.0.iter();
        latest.filter_map(|(node, (count, (_, key)))| Some((node, *count, &*self.records.get(key)?.op)))
    }

    /// Returns the record that gives a member this role after the given numbers of blocks of its `logs`.
    pub fn set_role(&self, node: NodeId, role: MemberRole, logs: impl IntoIterator<Item = (LogId, u64)>) -> Op {
        let version = self.rights().terms.version(&node).saturating_add(1);
        Op::SetRole { node, version, role, positions: ends(node, logs) }
    }

    /// Checks that a demotion of the full member `node` by `author` would count, and would strand no data.
    pub(super) fn check_demotion(&self, author: &NodeId, node: &NodeId) -> Result<(), ControlError> {
        let terms = &self.rights().terms;
        if !terms.is_senior(author, node) {
            let seniors = self.full_members().filter(|member| terms.is_senior(member, node));
            let names = seniors.filter_map(|member| Some(self.member(member)?.name.clone()));
            let names: Vec<String> = names.take(SENIORS_NAMED_MAX).collect();
            return Err(if names.is_empty() { ControlError::MostSenior } else { ControlError::NotSenior(names) });
        }
        let has_objects = self.cold_objects().any(|object| object.log.node == *node);
        if has_objects || self.tables().any(|(_, table)| table.has_writer(node)) {
            return Err(ControlError::KeepsExternalData);
        }
        Ok(())
    }

    /// Returns the demotions and withdrawals of grants that some members may never get or may lose, as far as `me` can
    /// repeat them.
    pub(super) fn unstated_restrictions(&self, me: &NodeId) -> Vec<Op> {
        let rights = self.rights();
        let is_stated =
            |place: &RecordPosition| counts(self, rights, place) && rights.terms.is_lasting(&place.log.node, me);
        let mut unstated: Vec<Op> = Vec::new();
        for (node, key, decision) in rights.terms.demotions() {
            if is_stated(&key.0) || !rights.terms.can_repeat(me, &node, key) {
                continue;
            }
            let role = decision.role.clone();
            let op = Op::SetRole { node, version: decision.version, role, positions: decision.positions.clone() };
            let is_repeated = self.counted_access().any(|(key, record)| *record.op == op && is_stated(&key.0));
            if !is_repeated && !unstated.contains(&op) {
                unstated.push(op);
            }
        }
        for (node, grants) in self.restricted() {
            let Some((_, stated)) = rights.terms.stated_grants(node, is_stated) else { continue };
            if stated.allows_more_than(grants) {
                unstated.push(self.set_role(*node, MemberRole::Restricted(grants.clone()), []));
            }
        }
        unstated
    }
}

pub(super) fn check_role(version: u32, role: &MemberRole) -> Result<(), ControlError> {
    let MemberRole::Restricted(grants) = role else {
        return if version > 0 { Ok(()) } else { Err(ControlError::Malformed("a promotion has version 0")) };
    };
    at_most("granted sites", grants.sites.as_ref().map_or(0, BTreeSet::len), GRANTED_SITES_MAX)?;
    at_most("granted users", grants.users.len(), GRANTED_USERS_MAX)?;
    grants.users.iter().try_for_each(|user| check_name(user))
}

pub(super) fn push_role(
    fields: &mut RecordBuilder,
    node: &NodeId,
    version: u32,
    role: &MemberRole,
    positions: &[(LogId, u64)],
) {
    fields.push("control.kind", Value::Str(kind::SET_ROLE));
    fields.push("control.node", Value::Str(&node.to_string()));
    fields.push("control.version", Value::Int(i64::from(version)));
    fields.push("control.role", Value::Str(role.name()));
    fields.push("control.positions", Value::Bytes(&pack_positions(positions)));
    let MemberRole::Restricted(grants) = role else { return };
    push_classes(fields, grants.classes);
    if let Some(sites) = &grants.sites {
        let keys: Vec<u8> = sites.iter().flat_map(|site| site.0).collect();
        fields.push("control.sites", Value::Bytes(&keys));
    }
    let mut users = Vec::new();
    grants.users.iter().for_each(|user| Value::Str(user).encode(&mut users));
    fields.push("control.users", Value::List(List::from_encoded(&users)));
}

pub(super) fn read_role(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let role = match fields.text("control.role")? {
        "full" => MemberRole::Full,
        "restricted" => MemberRole::Restricted(read_grants(fields)?),
        _ => return Err(ReadError::Malformed),
    };
    let version = u32::try_from(fields.count("control.version")?).map_err(|_| ReadError::Malformed)?;
    Ok(Op::SetRole { node: fields.node()?, version, role, positions: read_positions(fields)? })
}

fn read_grants(fields: &Fields<'_, '_>) -> Result<Grants, ReadError> {
    let mut sites = None;
    if fields.has("control.sites") {
        let keys = unpack(fields.bytes("control.sites")?, |reader| Some(NodeId(reader.array()?)))?;
        sites = Some(keys.into_iter().collect());
    }
    Ok(Grants { classes: fields.classes()?, sites, users: fields.texts("control.users")?.into_iter().collect() })
}
