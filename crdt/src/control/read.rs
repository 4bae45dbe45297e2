//! Parses the records of a control body.
//!
//! The input is untrusted. Records of unknown kinds and malformed records are skipped without affecting the rest.
//! Unknown fields are ignored. A fork that its two headers do not prove is malformed, so every returned fork is
//! verified.

use vigil_model::{
    ClassSet, ClusterId, Epoch, Hash, LogId, NodeId, Reader, Record, Records, SignedHeader, Timestamp, Value,
};

use super::checkpoint::{read_checkpoint, read_witness};
use super::cold_storage::read_cold_objects;
use super::coverage::read_coverage;
use super::document::{read_changes, read_choices};
use super::erasure::{read_erase, read_erased};
use super::hold::{read_hold, read_release};
use super::placement::{read_assign, read_place};
use super::retention::{read_ranges, read_recovery, read_retire};
use super::roles::read_role;
use super::storage_policy::read_storage;
use super::tables::read_table;
use super::waivers::read_waivers;
use super::write::kind;
use super::{Adopted, ControlError, ControlRecord, Entry, Op, Profile, Role, Scope, TokenId, validate};
use crate::replica::ForkProof;

/// A parsed control body.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadControl {
    /// The parsed records, by ascending offset.
    pub entries: Vec<Entry>,
    /// Number of records of unknown kinds, written by a newer node.
    pub unknown: usize,
    /// Number of malformed records.
    pub malformed: usize,
}

/// Returns the records that can be parsed.
pub fn read(records: &Records) -> Vec<Entry> {
    inspect(records).entries
}

/// Returns the records that can be parsed, and counts the others.
pub fn inspect(records: &Records) -> ReadControl {
    let mut body = ReadControl::default();
    for (offset, record) in records.iter().enumerate().filter(|(n, _)| !records.is_erased(*n)) {
        match record.ok_or(ReadError::Malformed).and_then(|record| read_record(&record)) {
            Ok(record) => body.entries.push(Entry { offset: offset as u32, record }),
            Err(ReadError::Unknown) => body.unknown += 1,
            Err(ReadError::Malformed) => body.malformed += 1,
        }
    }
    body
}

pub(super) enum ReadError {
    Unknown,
    Malformed,
}

impl From<ControlError> for ReadError {
    fn from(_: ControlError) -> ReadError {
        ReadError::Malformed
    }
}

fn read_record(record: &Record<'_>) -> Result<ControlRecord, ReadError> {
    let fields = Fields(record);
    let seen = match record.get("control.seen") {
        Some(Value::Bytes(bytes)) => unpack(bytes, unpack_seen)?,
        Some(_) => return Err(ReadError::Malformed),
        None => Vec::new(),
    };
    let record = ControlRecord { seen, at: record.time(), op: read_op(&fields)? };
    validate::check(&record)?;
    Ok(record)
}

fn read_op(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(match fields.text("control.kind")? {
        kind::ADMIT => read_admit(fields, false)?,
        kind::ADMIT_RESTRICTED => read_admit(fields, true)?,
        kind::SET_ROLE => read_role(fields)?,
        kind::REMOVE => read_remove(fields)?,
        kind::VOID => Op::Void { node: fields.node()?, positions: read_positions(fields)? },
        kind::STORED => Op::Stored { node: fields.node()?, positions: read_positions(fields)? },
        kind::STOLEN => Op::Stolen { node: fields.node()? },
        kind::RENAME => Op::Rename { node: fields.node()?, name: fields.name()? },
        kind::ADDRESSES => Op::Addresses { addresses: fields.texts("control.addresses")? },
        kind::CREATE_TOKEN => read_token(fields)?,
        kind::REVOKE_TOKEN => Op::RevokeToken { id: fields.token()? },
        kind::FORK => read_fork(fields)?,
        kind::ERASE => read_erase(fields)?,
        kind::ERASED => read_erased(fields)?,
        kind::HOLD => read_hold(fields)?,
        kind::RELEASE => read_release(fields)?,
        kind::RETIRE => read_retire(fields)?,
        kind::EXPIRE => Op::Expire { ranges: read_ranges(fields)? },
        kind::ALLOW_COMPACTION => Op::AllowCompaction,
        kind::WAIVE => read_waivers(fields)?,
        kind::ACCEPT_LOSS => Op::AcceptLoss { ranges: read_ranges(fields)? },
        kind::WITHDRAW_LOSS => Op::WithdrawLoss {
            accepted_at: fields.time("control.accepted_at")?.ok_or(ReadError::Malformed)?,
            ranges: read_ranges(fields)?,
        },
        kind::RECOVER => read_recovery(fields)?,
        kind::STORAGE => read_storage(fields)?,
        kind::PLACE => read_place(fields)?,
        kind::ASSIGN => read_assign(fields)?,
        step @ (kind::SEARCH | kind::SEARCHED | kind::UNREACHED | kind::CLEANED) => read_coverage(step, fields)?,
        step @ (kind::FILES | kind::MENTIONS | kind::LATE_FILTER) => read_coverage(step, fields)?,
        step @ (kind::TABLE | kind::TABLE_SEARCHED | kind::TABLE_CLEANED | kind::TABLE_FORGET) => {
            read_table(step, fields)?
        }
        kind::COLD_OBJECTS => Op::ColdObjects { objects: read_cold_objects(fields)? },
        kind::REPLACE_OBJECTS => Op::ReplaceObjects { objects: read_cold_objects(fields)? },
        kind::CHECKPOINT => read_checkpoint(fields)?,
        kind::WITNESS => read_witness(fields)?,
        kind::CHANGE => read_changes(fields)?,
        kind::ACTIVATE => read_choices(fields)?,
        _ => return Err(ReadError::Unknown),
    })
}

fn read_admit(fields: &Fields<'_, '_>, restricted: bool) -> Result<Op, ReadError> {
    let node = fields.node()?;
    let adopted = match fields.0.get("control.adopted") {
        Some(Value::Bytes(bytes)) => unpack(bytes, |reader| unpack_adopted(reader, node))?,
        Some(_) => return Err(ReadError::Malformed),
        None => Vec::new(),
    };
    let profile = Profile::parse(fields.text("control.profile")?).ok_or(ReadError::Malformed)?;
    Ok(Op::Admit { node, name: fields.name()?, profile, adopted, restricted })
}

fn read_remove(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let reason = fields.text("control.reason")?.to_owned();
    Ok(Op::Remove { node: fields.node()?, positions: read_positions(fields)?, reason })
}

pub(super) fn read_positions(fields: &Fields<'_, '_>) -> Result<Vec<(LogId, u64)>, ReadError> {
    let node = fields.node()?;
    unpack(fields.bytes("control.positions")?, |reader| {
        Some((LogId { node, epoch: Epoch(reader.array()?) }, reader.varint()?))
    })
}

fn read_token(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let classes = fields.classes()?;
    let filter = match fields.0.get("control.filter") {
        Some(value) => value.as_str().ok_or(ReadError::Malformed)?.to_owned(),
        None => String::new(),
    };
    let limits_writes = fields.0.get("control.limits_writes") == Some(Value::Bool(true));
    let writable = match fields.0.get("control.writable_set") {
        Some(Value::Int(set)) => Some(ClassSet(u8::try_from(set).map_err(|_| ReadError::Malformed)?)),
        Some(_) => return Err(ReadError::Malformed),
        None => None,
    };
    Ok(Op::CreateToken {
        id: fields.token()?,
        hash: Hash::from_hex(fields.text("control.hash")?).ok_or(ReadError::Malformed)?,
        name: fields.name()?,
        role: Role::parse(fields.text("control.role")?).ok_or(ReadError::Malformed)?,
        scope: Scope { classes, named: are_named(fields, classes), filter, limits_writes, writable },
        expires: fields.time("control.expires")?,
    })
}

/// Records from earlier releases lack the flag; for them, a non-default set counts as explicitly named.
fn are_named(fields: &Fields<'_, '_>, classes: ClassSet) -> bool {
    classes != Scope::default().classes || fields.0.get("control.classes_named") == Some(Value::Bool(true))
}

fn read_fork(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let header = |name| SignedHeader::decode(fields.bytes(name)?).map_err(|_| ReadError::Malformed);
    let lower = header("control.lower")?;
    let upper = header("control.upper")?;
    ForkProof::new(lower.clone(), upper.clone()).map_err(|_| ReadError::Malformed)?;
    Ok(Op::Fork { lower: Box::new(lower), upper: Box::new(upper) })
}

/// Typed access to the fields of a record.
pub(super) struct Fields<'r, 'a>(&'r Record<'a>);

impl<'a> Fields<'_, 'a> {
    pub(super) fn text(&self, name: &str) -> Result<&'a str, ReadError> {
        self.0.get(name).and_then(|value| value.as_str()).ok_or(ReadError::Malformed)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.get(name).is_some()
    }

    pub(super) fn bytes(&self, name: &str) -> Result<&'a [u8], ReadError> {
        match self.0.get(name) {
            Some(Value::Bytes(bytes)) => Ok(bytes),
            _ => Err(ReadError::Malformed),
        }
    }

    pub(super) fn texts(&self, name: &str) -> Result<Vec<String>, ReadError> {
        let Some(Value::List(list)) = self.0.get(name) else { return Err(ReadError::Malformed) };
        list.iter().map(|item| item.as_str().map(str::to_owned).ok_or(ReadError::Malformed)).collect()
    }

    pub(super) fn byte_strings(&self, name: &str) -> Result<Vec<&'a [u8]>, ReadError> {
        let Some(Value::List(list)) = self.0.get(name) else { return Err(ReadError::Malformed) };
        let bytes = |item| if let Value::Bytes(bytes) = item { Ok(bytes) } else { Err(ReadError::Malformed) };
        list.iter().map(bytes).collect()
    }

    pub(super) fn node(&self) -> Result<NodeId, ReadError> {
        NodeId::parse(self.text("control.node")?).ok_or(ReadError::Malformed)
    }

    pub(super) fn name(&self) -> Result<String, ReadError> {
        Ok(self.text("control.name")?.to_owned())
    }

    fn token(&self) -> Result<TokenId, ReadError> {
        TokenId::parse(self.text("control.token")?).ok_or(ReadError::Malformed)
    }

    pub(super) fn count(&self, name: &str) -> Result<u64, ReadError> {
        let Some(Value::Int(count)) = self.0.get(name) else { return Err(ReadError::Malformed) };
        u64::try_from(count).map_err(|_| ReadError::Malformed)
    }

    pub(super) fn classes(&self) -> Result<ClassSet, ReadError> {
        let Some(Value::Int(classes)) = self.0.get("control.class_set") else { return Err(ReadError::Malformed) };
        u8::try_from(classes).map(ClassSet).map_err(|_| ReadError::Malformed)
    }

    /// A value of the wrong type is an error, so that it cannot yield a token or hold without an end.
    pub(super) fn time(&self, name: &str) -> Result<Option<Timestamp>, ReadError> {
        match self.0.get(name) {
            None => Ok(None),
            Some(Value::Time(time)) => Ok(Some(time)),
            Some(_) => Err(ReadError::Malformed),
        }
    }
}

/// Parses items until the input ends. Their number is checked by [`validate::check`], and their size is bounded by the
/// record's.
pub(super) fn unpack<T>(bytes: &[u8], item: impl Fn(&mut Reader<'_>) -> Option<T>) -> Result<Vec<T>, ReadError> {
    let mut reader = Reader(bytes);
    let mut items = Vec::new();
    while !reader.is_empty() {
        items.push(item(&mut reader).ok_or(ReadError::Malformed)?);
    }
    Ok(items)
}

fn unpack_seen(reader: &mut Reader<'_>) -> Option<(LogId, u64)> {
    let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
    Some((log, reader.varint()?))
}

fn unpack_adopted(reader: &mut Reader<'_>, node: NodeId) -> Option<Adopted> {
    Some(Adopted {
        log: LogId { node, epoch: Epoch(reader.array()?) },
        seq: reader.varint()?,
        hash: Hash(reader.array()?),
        cluster: ClusterId(reader.array()?),
    })
}
