//! The rules that say on how many members the bodies of a class are kept.
//!
//! A class without a rule is kept everywhere. Of concurrent changes to one class, the one with more copies wins.
//! Earlier releases skip these records, and keep everything.
//!
//! Further records move one author's bodies to other holders than the ring gives them. A release that knows only the rules
//! goes on with the ring, which handovers make safe.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Class, ClassSet, NodeId, Reader, RecordBuilder, Value};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::write::kind;
use super::{ControlError, Op};
use crate::limits::COPIES_MAX;
use crate::shared_map::SharedMap;

/// How the bodies of one class are placed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlacementRule {
    /// The number of members that keep each body, from 2 to [`COPIES_MAX`].
    pub copies: u8,
    /// Whether those members must be at different sites.
    pub across_sites: bool,
    /// Milliseconds of silence after which another member stands in for one of them.
    pub restore_after_ms: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PlacementRules {
    /// The newest choice for each class that ever had one.
    rules: BTreeMap<Class, Chosen>,
    /// The newest holders for each class and author that was ever moved.
    moved: SharedMap<(Class, NodeId), Moved>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Moved {
    rank: (u32, Key),
    holders: Vec<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Chosen {
    version: u32,
    rule: Option<PlacementRule>,
    key: Key,
}

impl Chosen {
    fn rank(&self) -> (u32, u8, Key) {
        (self.version, self.rule.map_or(u8::MAX, |rule| rule.copies), self.key)
    }
}

impl PlacementRules {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        match &*record.op {
            Op::Place { class, version, rule } => {
                let new = Chosen { version: *version, rule: *rule, key: *key };
                if self.rules.get(class).is_none_or(|known| new.rank() > known.rank()) {
                    self.rules.insert(*class, new);
                }
            }
            Op::Assign { class, author, version, holders } => {
                let new = Moved { rank: (*version, *key), holders: holders.clone() };
                let known = self.moved.get_or_insert_with((*class, *author), || new.clone());
                if new.rank > known.rank {
                    *known = new;
                }
            }
            _ => {}
        }
    }

    pub(super) fn was_ever_set(&self) -> bool {
        !self.rules.is_empty()
    }
}

impl Control {
    /// Returns the classes that are not kept everywhere, with their rules.
    pub fn placement_rules(&self) -> impl Iterator<Item = (Class, PlacementRule)> {
        self.evidence().placement_rules.rules.iter().filter_map(|(class, chosen)| Some((*class, chosen.rule?)))
    }

    /// Returns the classes that have or had a rule.
    pub fn ever_placed(&self) -> ClassSet {
        self.evidence().placement_rules.rules.keys().copied().collect()
    }

    /// Returns the holders to which an author's bodies of a class were last moved. They may no longer be fit for that.
    pub fn moved_to(&self, class: Class, author: &NodeId) -> Option<&[NodeId]> {
        self.evidence().placement_rules.moved.get(&(class, *author)).map(|moved| moved.holders.as_slice())
    }

    /// Returns the record that moves an author's bodies of a class to these holders.
    pub fn assign(&self, class: Class, author: NodeId, holders: Vec<NodeId>) -> Op {
        let known = self.evidence().placement_rules.moved.get(&(class, author));
        Op::Assign { class, author, version: known.map_or(1, |moved| moved.rank.0.saturating_add(1)), holders }
    }

    /// Whether `other` has the same rules, members and declarations, and so places all bodies alike.
    pub fn has_placement_of(&self, other: &Control) -> bool {
        self.evidence().placement_rules == other.evidence().placement_rules
            && self.has_rights_of(other)
            && self.has_storage_policies_of(other)
    }

    /// Returns the record that gives a class this rule, or with `None` keeps it everywhere.
    pub fn place(&self, class: Class, rule: Option<PlacementRule>) -> Op {
        let known = self.evidence().placement_rules.rules.get(&class);
        Op::Place { class, version: known.map_or(1, |chosen| chosen.version.saturating_add(1)), rule }
    }
}

/// Validates a choice against the format rules.
pub(super) fn check_place(class: Class, rule: Option<PlacementRule>) -> Result<(), ControlError> {
    if ClassSet::ALWAYS.has(class) {
        return Err(ControlError::Malformed("control, audit and findings are kept everywhere"));
    }
    match rule.is_none_or(|rule| (2..=COPIES_MAX).contains(&rule.copies)) {
        true => Ok(()),
        false => Err(ControlError::Malformed("the number of copies is out of range")),
    }
}

pub(super) fn push_place(fields: &mut RecordBuilder, class: Class, version: u32, rule: Option<PlacementRule>) {
    fields.push("control.kind", Value::Str(kind::PLACE));
    fields.push("control.class", Value::Str(class.name()));
    fields.push("control.version", Value::Int(i64::from(version)));
    fields.push("control.copies", Value::Int(rule.map_or(0, |rule| i64::from(rule.copies))));
    if let Some(rule) = rule {
        fields.push("control.across_sites", Value::Int(i64::from(rule.across_sites)));
        fields.push("control.restore_after_ms", Value::Int(i64::from(rule.restore_after_ms)));
    }
}

pub(super) fn read_place(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let small = |name| u32::try_from(fields.count(name)?).map_err(|_| ReadError::Malformed);
    let class = read_class(fields)?;
    let rule = match small("control.copies")? {
        0 => None,
        copies => Some(PlacementRule {
            copies: u8::try_from(copies).map_err(|_| ReadError::Malformed)?,
            across_sites: small("control.across_sites")? != 0,
            restore_after_ms: small("control.restore_after_ms")?,
        }),
    };
    Ok(Op::Place { class, version: small("control.version")?, rule })
}

fn read_class(fields: &Fields<'_, '_>) -> Result<Class, ReadError> {
    let name = fields.text("control.class")?;
    Class::ALL.into_iter().find(|class| class.name() == name).ok_or(ReadError::Malformed)
}

/// Validates a move against the format rules.
pub(super) fn check_assign(class: Class, holders: &[NodeId]) -> Result<(), ControlError> {
    check_place(class, None)?;
    let are_different = holders.iter().collect::<BTreeSet<_>>().len() == holders.len();
    match are_different && (2..=usize::from(COPIES_MAX)).contains(&holders.len()) {
        true => Ok(()),
        false => Err(ControlError::Malformed("the holders are too few, too many or not different")),
    }
}

pub(super) fn push_assign(fields: &mut RecordBuilder, class: Class, author: &NodeId, version: u32, holders: &[NodeId]) {
    fields.push("control.kind", Value::Str(kind::ASSIGN));
    fields.push("control.class", Value::Str(class.name()));
    fields.push("control.author", Value::Bytes(&author.0));
    fields.push("control.version", Value::Int(i64::from(version)));
    let keys: Vec<u8> = holders.iter().flat_map(|holder| holder.0).collect();
    fields.push("control.holders", Value::Bytes(&keys));
}

pub(super) fn read_assign(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let author = fields.bytes("control.author")?.try_into().map_err(|_| ReadError::Malformed)?;
    Ok(Op::Assign {
        class: read_class(fields)?,
        author: NodeId(author),
        version: u32::try_from(fields.count("control.version")?).map_err(|_| ReadError::Malformed)?,
        holders: unpack(fields.bytes("control.holders")?, |reader: &mut Reader<'_>| reader.array().map(NodeId))?,
    })
}

pub(super) fn place_message(class: Class, rule: Option<PlacementRule>) -> String {
    match rule {
        None => format!("{class} are kept everywhere"),
        Some(rule) if rule.across_sites => format!("{class} are kept at {} sites", rule.copies),
        Some(rule) => format!("{class} are kept on {} members", rule.copies),
    }
}
