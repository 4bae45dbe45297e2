//! Checkpoints: members' statements of how far they hold each log, and the witnesses that compared them with their own
//! copies.
//!
//! A witness counts for the checkpoint whose author and positions it repeats. An author cannot witness its own
//! checkpoint. The records are specified in `docs/internals/formats/control.md`.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{Epoch, Hash, LogId, NodeId, RecordBuilder, Timestamp, Value, put_varint};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, rises};
use super::write::kind;
use super::{ControlError, Op, RecordPosition};
use crate::limits::CHECKPOINT_POSITIONS_MAX;
use crate::shared_map::SharedMap;

/// A log prefix: (log, number of blocks, Merkle root over their header hashes).
pub type LogPrefix = (LogId, u64, Hash);

/// A checkpoint and its witnesses. Identical checkpoints by one author are merged.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkpoint<'a> {
    /// The author.
    pub by: NodeId,
    /// Position of the first record that states it.
    pub place: RecordPosition,
    /// Time by the author's clock.
    pub at: Timestamp,
    /// The stated log prefixes, sorted by log.
    pub positions: &'a [LogPrefix],
    /// The other members that confirmed it. Of several records by one witness, the earliest by its clock.
    pub witnesses: &'a BTreeMap<NodeId, Witnessed>,
}

/// A member's confirmation of a checkpoint. Sorts by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Witnessed {
    /// Time by the witness's clock.
    pub at: Timestamp,
    /// Position of the witness record.
    pub place: RecordPosition,
}

/// The known records about one checkpoint.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Statement {
    /// Key and time of the first record (by position) that states it. `None` while only witnesses are known.
    first: Option<(Key, Timestamp)>,
    witnesses: BTreeMap<NodeId, Witnessed>,
}

/// All checkpoints, by author and positions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Checkpoints(SharedMap<(NodeId, Arc<[LogPrefix]>), Statement>);

impl Checkpoints {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        let by = key.0.log.node;
        match &*record.op {
            Op::Checkpoint { positions } => {
                let first = &mut self.0.get_or_insert_with((by, positions[..].into()), Statement::default).first;
                if first.is_none_or(|(known, _)| *key < known) {
                    *first = Some((*key, record.at));
                }
            }
            Op::Witness { node, positions } if by != *node => {
                let known = self.0.get_or_insert_with((*node, positions[..].into()), Statement::default);
                let statement = Witnessed { at: record.at, place: key.0 };
                let first = known.witnesses.entry(by).or_insert(statement);
                *first = statement.min(*first);
            }
            _ => {}
        }
    }
}

impl Control {
    /// Returns all checkpoints that count, oldest first by their authors' clocks.
    pub fn checkpoints(&self) -> Vec<Checkpoint<'_>> {
        let stated = self.evidence().checkpoints.0.iter().filter_map(|((by, positions), statement)| {
            let ((place, _), at) = statement.first?;
            Some(Checkpoint { by: *by, place, at, positions, witnesses: &statement.witnesses })
        });
        let mut all: Vec<_> = stated.collect();
        all.sort_by_key(|checkpoint| (checkpoint.at, checkpoint.place));
        all
    }

    /// Whether `node` stated exactly these positions in a record that counts.
    pub(super) fn has_checkpoint(&self, node: &NodeId, positions: &[LogPrefix]) -> bool {
        let statement = self.evidence().checkpoints.0.get(&(*node, positions.into()));
        statement.is_some_and(|statement| statement.first.is_some())
    }
}

/// Validates positions against the format rules.
pub(super) fn check_positions(positions: &[LogPrefix]) -> Result<(), ControlError> {
    at_most("logs", positions.len(), CHECKPOINT_POSITIONS_MAX)?;
    let rise = rises(positions, |(log, _, _)| *log);
    rise.then_some(()).ok_or(ControlError::Malformed("the logs are not sorted"))
}

pub(super) fn push_checkpoint(fields: &mut RecordBuilder, positions: &[LogPrefix]) {
    fields.push("control.kind", Value::Str(kind::CHECKPOINT));
    push_positions(fields, positions);
}

pub(super) fn push_witness(fields: &mut RecordBuilder, node: &NodeId, positions: &[LogPrefix]) {
    fields.push("control.kind", Value::Str(kind::WITNESS));
    fields.push("control.node", Value::Str(&node.to_string()));
    push_positions(fields, positions);
}

fn push_positions(fields: &mut RecordBuilder, positions: &[LogPrefix]) {
    let mut out = Vec::with_capacity(positions.len() * 83);
    for (log, blocks, root) in positions {
        out.extend_from_slice(&log.node.0);
        out.extend_from_slice(&log.epoch.0);
        put_varint(&mut out, *blocks);
        out.extend_from_slice(&root.0);
    }
    fields.push("control.checkpoint", Value::Bytes(&out));
}

pub(super) fn read_checkpoint(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Checkpoint { positions: read_positions(fields)? })
}

pub(super) fn read_witness(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Witness { node: fields.node()?, positions: read_positions(fields)? })
}

fn read_positions(fields: &Fields<'_, '_>) -> Result<Vec<LogPrefix>, ReadError> {
    unpack(fields.bytes("control.checkpoint")?, |reader| {
        let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
        Some((log, reader.varint()?, Hash(reader.array()?)))
    })
}
