//! Validates control records: list sizes and displayable names.
//!
//! Every node ignores malformed records in the same way, so these rules are part of the format and must never become
//! stricter.

use vigil_model::limits::ADDRESS_BYTES_MAX;
use vigil_model::{LogId, NodeId};

use super::checkpoint::check_positions;
use super::cold_storage::check_cold_objects;
use super::document::{check_changes, check_choices};
use super::erasure::{check_erase, check_erased};
use super::hold::check_hold;
use super::placement::{check_assign, check_place};
use super::recoveries::check_recovery;
use super::retention::{check_expire, check_retire};
use super::roles::check_role;
use super::storage_policy::check_storage;
use super::waivers::check_waivers;
use super::{Adopted, ControlError, ControlRecord, Op, TokenId};
use crate::limits::{
    CONTROL_ADDRESSES_MAX, CONTROL_ADOPTED_MAX, CONTROL_POSITIONS_MAX, CONTROL_REASON_BYTES_MAX, CONTROL_SEEN_MAX,
    NAME_BYTES_MAX, TOKEN_FILTER_BYTES_MAX,
};

/// Validates a record against the format rules.
pub(super) fn check(record: &ControlRecord) -> Result<(), ControlError> {
    at_most("logs seen", record.seen.len(), CONTROL_SEEN_MAX)?;
    if !rises(&record.seen, |entry| entry.0) {
        return Err(ControlError::Malformed("the seen logs are not sorted"));
    }
    check_op(&record.op)
}

/// Validates an operation against the format rules.
pub(super) fn check_op(op: &Op) -> Result<(), ControlError> {
    match op {
        Op::Admit { node, name, adopted, .. } => {
            check_name(name)?;
            check_adopted(node, adopted)
        }
        Op::Remove { node, positions, reason } => {
            at_most("bytes of reason", reason.len(), CONTROL_REASON_BYTES_MAX)?;
            check_ends(node, positions)
        }
        Op::Void { node, positions } | Op::Stored { node, positions } => check_ends(node, positions),
        Op::Stolen { .. } => Ok(()),
        Op::SetRole { node, version, role, positions } => {
            check_role(*version, role)?;
            check_ends(node, positions)
        }
        Op::Rename { name, .. } => check_name(name),
        Op::Addresses { addresses } => check_addresses(addresses),
        Op::CreateToken { id, hash, name, scope, .. } => {
            check_name(name)?;
            at_most("bytes of filter", scope.filter.len(), TOKEN_FILTER_BYTES_MAX)?;
            let fits = *id == TokenId::of(hash);
            fits.then_some(()).ok_or(ControlError::Malformed("the token's id is not a prefix of its hash"))
        }
        Op::RevokeToken { .. } | Op::Fork { .. } | Op::Release { .. } => Ok(()),
        Op::Erase { targets, reason, .. } => check_erase(targets, reason),
        Op::Erased { destroyed, absent, held, .. } => check_erased([*destroyed, *absent, *held]),
        Op::Hold { name, filter, reason, .. } => check_hold(name, filter, reason),
        Op::Retire { positions } => check_retire(positions),
        Op::AllowCompaction => Ok(()),
        Op::Waive { waivers } => check_waivers(waivers),
        Op::Expire { ranges } | Op::AcceptLoss { ranges } | Op::WithdrawLoss { ranges, .. } => check_expire(ranges),
        Op::Recover { originals, copies } => check_recovery(originals, copies),
        Op::Storage { policy, .. } => check_storage(policy),
        Op::Place { class, rule, .. } => check_place(*class, *rule),
        Op::Assign { class, holders, .. } => check_assign(*class, holders),
        Op::Coverage { step, .. } => step.check(),
        Op::Table { table, step } => step.check(table),
        Op::ColdObjects { objects } | Op::ReplaceObjects { objects } => check_cold_objects(objects),
        Op::Checkpoint { positions } | Op::Witness { positions, .. } => check_positions(positions),
        Op::Change { kind, changes } => check_changes(kind, changes),
        Op::Activate { kind, choices, .. } => check_choices(kind, choices),
    }
}

impl Op {
    /// Builds the removal of `node`, with the number of blocks that count for each of its logs (in any order). Beyond
    /// [`CONTROL_POSITIONS_MAX`] logs, those with the most blocks are listed. An overlong reason is truncated.
    pub fn remove(node: NodeId, logs: impl IntoIterator<Item = (LogId, u64)>, reason: &str) -> Op {
        let reason = front(reason, CONTROL_REASON_BYTES_MAX).to_owned();
        Op::Remove { node, positions: ends(node, logs), reason }
    }

    /// Builds the record that voids the control records of `node` beyond `logs`, which are as for [`Op::remove`].
    pub fn void(node: NodeId, logs: impl IntoIterator<Item = (LogId, u64)>) -> Op {
        Op::Void { node, positions: ends(node, logs) }
    }
}

/// Returns the positions in the logs of `node` as a record lists them.
pub(super) fn ends(node: NodeId, logs: impl IntoIterator<Item = (LogId, u64)>) -> Vec<(LogId, u64)> {
    let mut positions: Vec<_> = logs.into_iter().filter(|(log, _)| log.node == node).collect();
    positions.sort_by_key(|(log, blocks)| (*log, std::cmp::Reverse(*blocks)));
    positions.dedup_by_key(|(log, _)| *log);
    positions.sort_by_key(|(log, blocks)| (std::cmp::Reverse(*blocks), *log));
    positions.truncate(CONTROL_POSITIONS_MAX);
    positions.sort();
    positions
}

fn check_ends(node: &NodeId, positions: &[(LogId, u64)]) -> Result<(), ControlError> {
    at_most("logs of one node", positions.len(), CONTROL_POSITIONS_MAX)?;
    own_logs(node, positions.iter().map(|position| position.0.node))?;
    rising(rises(positions, |position| position.0))
}

/// Truncates a text to at most `bytes` bytes, at a character boundary.
pub(super) fn front(text: &str, bytes: usize) -> &str {
    let fits = |end: &usize| text.is_char_boundary(*end);
    let end = (0..=bytes.min(text.len())).rev().find(fits).unwrap_or(0);
    &text[..end]
}

/// A name has 1 to 63 ASCII letters, digits, `-`, `_` or `.`, which rules out look-alike characters.
pub(super) fn check_name(name: &str) -> Result<(), ControlError> {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    let good = (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(fits);
    if good { Ok(()) } else { Err(ControlError::Name(name.to_owned())) }
}

fn check_adopted(node: &NodeId, adopted: &[Adopted]) -> Result<(), ControlError> {
    at_most("earlier logs", adopted.len(), CONTROL_ADOPTED_MAX)?;
    own_logs(node, adopted.iter().map(|adopted| adopted.log.node))?;
    rising(rises(adopted, |adopted| adopted.log))
}

fn check_addresses(addresses: &[String]) -> Result<(), ControlError> {
    at_most("addresses", addresses.len(), CONTROL_ADDRESSES_MAX)?;
    let fits = |address: &String| {
        (1..=ADDRESS_BYTES_MAX).contains(&address.len()) && address.bytes().all(|byte| byte.is_ascii_graphic())
    };
    let good = addresses.iter().all(fits);
    good.then_some(()).ok_or(ControlError::Malformed("an address is not host:port"))
}

fn own_logs(node: &NodeId, mut authors: impl Iterator<Item = NodeId>) -> Result<(), ControlError> {
    let own = authors.all(|author| author == *node);
    own.then_some(()).ok_or(ControlError::Malformed("a log of another node is named"))
}

fn rising(rises: bool) -> Result<(), ControlError> {
    rises.then_some(()).ok_or(ControlError::Malformed("the logs are not sorted"))
}

pub(super) fn rises<T, K: Ord>(items: &[T], key: impl Fn(&T) -> K) -> bool {
    items.windows(2).all(|pair| key(&pair[0]) < key(&pair[1]))
}

pub(super) fn at_most(what: &'static str, count: usize, max: usize) -> Result<(), ControlError> {
    if count <= max { Ok(()) } else { Err(ControlError::TooMany { what, count, max }) }
}
