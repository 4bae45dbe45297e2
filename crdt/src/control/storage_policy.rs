//! What each member says about how long it keeps bodies.
//!
//! Members differ in disk size and retention. With these declarations a node can tell whether bodies that it has deleted
//! may still exist elsewhere, and whether another member depends on its copy.

use std::collections::BTreeMap;

use vigil_model::{Class, ClassSet, NodeId, Reader, RecordBuilder, Timestamp, Value, put_varint};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::check_name;
use super::write::{kind, push_classes};
use super::{ControlError, Op};
use crate::shared_map::SharedMap;

/// A member's settings, as far as they decide which bodies it keeps. The default keeps everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoragePolicy {
    /// The age in milliseconds at which events of a class expire.
    pub max_age_ms: BTreeMap<Class, u64>,
    /// The age in milliseconds at which it deletes objects from cold storage (`archive.keep`).
    pub archive_age_ms: Option<u64>,
    /// The classes of which it deletes bodies to limit their size or to free disk space.
    pub size_limited: ClassSet,
    /// The placed classes of which it deletes bodies to free disk space. They are not among `size_limited`: that is a last
    /// resort, so it still holds them for others, and placement moves them away before the disk is that full.
    pub frees_disk: ClassSet,
    /// A digest of its rules that keep some events longer; 0 if it has none.
    pub keep_rules: u32,
    /// Whether it drops its own bodies once another member holds them.
    pub relies_on_copies: bool,
    /// Whether it prunes the headers of deleted events.
    pub prunes_headers: bool,
    /// Whether it drops other members' bodies beyond a local limit, once another member has confirmed them.
    pub limits_peers: bool,
    /// The name of its site; empty if it is a site of its own.
    pub site: String,
    /// The classes that it fetches from all members, and so can keep for them.
    pub offered: ClassSet,
    /// Whether it has, or may write, quarantine files: log events that are in no body, so that no other member has them.
    pub may_quarantine: bool,
    /// The edition of the defaults that its data directory was created with; 0 up to release 0.2.
    pub defaults: u32,
}

impl StoragePolicy {
    /// Takes over what an earlier policy has led to, and a change of settings cannot undo.
    fn inherit(&mut self, earlier: &StoragePolicy) {
        self.relies_on_copies |= earlier.relies_on_copies;
        self.prunes_headers |= earlier.prunes_headers;
    }

    /// Whether events that are no newer than `last` have expired, unless a keep rule or a hold protects them.
    pub fn has_expired(&self, class: Class, last: Timestamp, now: Timestamp) -> bool {
        let age_ms = self.max_age_ms.get(&class).and_then(|age| i64::try_from(*age).ok());
        age_ms.is_some_and(|age_ms| last < now.plus_millis(-age_ms))
    }

    /// Whether it may keep expired events that a member with the `other` policy deletes.
    fn keeps_more_than(&self, other: &StoragePolicy) -> bool {
        self.keep_rules != 0 && self.keep_rules != other.keep_rules
    }

    /// Whether bodies of this class stay until they expire, however many there are.
    pub fn has_room_for(&self, class: Class) -> bool {
        self.keeps_copies(class) && !self.frees_disk.has(class)
    }

    /// Whether other members' bodies of this class stay with it until they expire, or its disk is nearly full.
    pub fn keeps_copies(&self, class: Class) -> bool {
        self.keeps_own(class) && !self.limits_peers
    }

    /// The same for the member's own bodies.
    pub fn keeps_own(&self, class: Class) -> bool {
        !self.size_limited.has(class) && !self.relies_on_copies
    }

    /// Whether placement may assign other members' bodies of this class to it.
    pub fn keeps_for_others(&self, class: Class) -> bool {
        // Without their headers, it could not receive bodies again.
        self.offered.has(class) && self.keeps_copies(class) && !self.prunes_headers
    }
}

/// The newest declaration of each node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct StoragePolicies(SharedMap<NodeId, Declared>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Declared {
    rank: (u32, Key),
    policy: StoragePolicy,
}

impl StoragePolicies {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        let Op::Storage { version, policy } = &*record.op else { return };
        let mut new = Declared { rank: (*version, *key), policy: policy.clone() };
        let known = self.0.get_or_insert_with(key.0.log.node, || new.clone());
        if new.rank > known.rank {
            std::mem::swap(known, &mut new);
        }
        known.policy.inherit(&new.policy);
    }
}

impl Control {
    /// Returns what a node has declared. Nodes of earlier releases declare nothing.
    pub fn storage_policy(&self, node: &NodeId) -> Option<&StoragePolicy> {
        self.evidence().storage_policies.0.get(node).map(|declared| &declared.policy)
    }

    /// Returns the edition of the defaults that the cluster was founded with. Members that join later follow it.
    pub fn defaults(&self) -> u32 {
        self.founder().and_then(|founder| self.storage_policy(&founder)).map_or(0, |policy| policy.defaults)
    }

    /// Whether a legal hold, or a keep rule of `policy` or of a full member, may protect events of a class beyond their age.
    pub fn may_protect(&self, policy: &StoragePolicy, class: Class) -> bool {
        let mut policies = self.full_members().filter_map(|member| self.storage_policy(member)).chain([policy]);
        policies.any(|policy| policy.keep_rules != 0) || self.holds().active().any(|hold| hold.classes.has(class))
    }

    /// Whether a full member has keep rules that `node` did not ask when it deleted events.
    pub fn others_keep_more_than(&self, node: &NodeId) -> bool {
        let own = self.storage_policy(node).cloned().unwrap_or_default();
        self.full_members().filter_map(|member| self.storage_policy(member)).any(|theirs| theirs.keeps_more_than(&own))
    }

    /// Returns the policy by whose age an author's events of a class expire on all members, even if no mark says so yet.
    ///
    /// Only a full author's age deletes on other members. Otherwise the longest age decides, if each full member has one.
    pub fn ageing_policy(&self, author: &NodeId, class: Class) -> Option<&StoragePolicy> {
        let with_age = |node: &NodeId| self.storage_policy(node).filter(|it| it.max_age_ms.contains_key(&class));
        if let Some(policy) = with_age(author).filter(|_| self.is_full(author)) {
            return Some(policy);
        }
        let of_members: Option<Vec<&StoragePolicy>> = self.full_members().map(with_age).collect();
        of_members?.into_iter().max_by_key(|policy| policy.max_age_ms.get(&class).copied())
    }

    /// Whether a node has ever declared that it prunes headers.
    pub fn prunes_headers(&self, node: &NodeId) -> bool {
        self.storage_policy(node).is_some_and(|policy| policy.prunes_headers)
    }

    /// Whether a node has declared that it may hold events in quarantine files.
    pub fn may_quarantine(&self, node: &NodeId) -> bool {
        self.storage_policy(node).is_some_and(|policy| policy.may_quarantine)
    }

    /// Whether `other` has the same declarations.
    pub fn has_storage_policies_of(&self, other: &Control) -> bool {
        self.evidence().storage_policies == other.evidence().storage_policies
    }

    /// Returns the record that `me` must write for its policy to be known, if any. A node that keeps everything says so
    /// only once another member needs to know.
    pub fn declaration_due(&self, me: &NodeId, policy: &StoragePolicy) -> Option<Op> {
        let is_alone = self.active_members().all(|member| member == me);
        // The first member to join must know of a quarantine at once.
        if !self.active(me) || (is_alone && policy.may_quarantine == self.may_quarantine(me)) {
            return None;
        }
        let mut policy = policy.clone();
        if !self.evidence().placement_rules.was_ever_set() {
            policy.offered = ClassSet::NONE;
        }
        let version = match self.evidence().storage_policies.0.get(me) {
            Some(declared) => {
                policy.inherit(&declared.policy);
                (policy != declared.policy).then_some(declared.rank.0.saturating_add(1))?
            }
            None => (policy != StoragePolicy::default() || self.is_any_member_size_limited()).then_some(1)?,
        };
        Some(Op::Storage { version, policy })
    }

    fn is_any_member_size_limited(&self) -> bool {
        let mut policies = self.active_members().filter_map(|member| self.storage_policy(member));
        policies.any(|policy| !policy.size_limited.union(policy.frees_disk).is_empty())
    }
}

/// Validates a declaration against the format rules.
pub(super) fn check_storage(policy: &StoragePolicy) -> Result<(), ControlError> {
    if !policy.site.is_empty() {
        check_name(&policy.site)?;
    }
    match policy.max_age_ms.contains_key(&Class::Control) {
        true => Err(ControlError::Malformed("control records never expire")),
        false => Ok(()),
    }
}

pub(super) fn push_storage(fields: &mut RecordBuilder, version: u32, policy: &StoragePolicy) {
    fields.push("control.kind", Value::Str(kind::STORAGE));
    fields.push("control.version", Value::Int(i64::from(version)));
    let mut ages = Vec::new();
    for (class, age_ms) in &policy.max_age_ms {
        ages.push(class.number());
        put_varint(&mut ages, *age_ms);
    }
    fields.push("control.ages", Value::Bytes(&ages));
    push_classes(fields, policy.size_limited);
    fields.push("control.keep_rules", Value::Int(i64::from(policy.keep_rules)));
    fields.push("control.relies_on_copies", Value::Int(i64::from(policy.relies_on_copies)));
    if let Some(age_ms) = policy.archive_age_ms {
        fields.push("control.archive_age_ms", Value::Int(i64::try_from(age_ms).unwrap_or(i64::MAX)));
    }
    if policy.prunes_headers {
        fields.push("control.prunes_headers", Value::Int(1));
    }
    if policy.limits_peers {
        fields.push("control.limits_peers", Value::Int(1));
    }
    if policy.may_quarantine {
        fields.push("control.may_quarantine", Value::Int(1));
    }
    if policy.defaults > 0 {
        fields.push("control.defaults", Value::Int(i64::from(policy.defaults)));
    }
    if !policy.site.is_empty() {
        fields.push("control.site", Value::Str(&policy.site));
    }
    if !policy.frees_disk.is_empty() {
        fields.push("control.frees_disk", Value::Int(i64::from(policy.frees_disk.0)));
    }
    if !policy.offered.is_empty() {
        fields.push("control.offered", Value::Int(i64::from(policy.offered.0)));
    }
}

pub(super) fn read_storage(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let small = |name| u32::try_from(fields.count(name)?).map_err(|_| ReadError::Malformed);
    let age = |reader: &mut Reader<'_>| Some((Class::from_number(reader.u8()?)?, reader.varint()?));
    let optional = |name| if fields.has(name) { small(name) } else { Ok(0) };
    let class_set = |name| u8::try_from(optional(name)?).map(ClassSet).map_err(|_| ReadError::Malformed);
    let site = if fields.has("control.site") { fields.text("control.site")? } else { "" };
    let policy = StoragePolicy {
        max_age_ms: unpack(fields.bytes("control.ages")?, age)?.into_iter().collect(),
        archive_age_ms: fields
            .has("control.archive_age_ms")
            .then(|| fields.count("control.archive_age_ms"))
            .transpose()?,
        size_limited: fields.classes()?,
        frees_disk: class_set("control.frees_disk")?,
        keep_rules: small("control.keep_rules")?,
        relies_on_copies: small("control.relies_on_copies")? != 0,
        prunes_headers: small("control.prunes_headers").is_ok_and(|flag| flag != 0),
        limits_peers: optional("control.limits_peers")? != 0,
        site: site.to_owned(),
        offered: class_set("control.offered")?,
        may_quarantine: optional("control.may_quarantine")? != 0,
        defaults: optional("control.defaults")?,
    };
    Ok(Op::Storage { version: small("control.version")?, policy })
}
