//! Tests that arbitrary bytes written as a change with a member's key cannot harm a document.

use std::num::NonZeroU64;
use std::sync::Arc;

use automerge::{Change as Chunk, ExpandedChange};
use proptest::prelude::*;
use vigil_crdt::control::{Change, Control, ControlRecord, DocumentHistory, Op, RecordPosition};
use vigil_crdt_automerge::{Document, Edit, EditError};
use vigil_model::{Epoch, Hash, LogId, NodeId, Timestamp, put_varint};

fn edit(name: &str, written: &DocumentHistory, seen: &[Hash], text: &str) -> Result<Edit, EditError> {
    Document::of(written).edit(name, seen, text)
}

fn change(bytes: &[u8]) -> Change {
    Change { document: "r".into(), bytes: bytes.into() }
}

fn written(changes: &[Change]) -> Arc<DocumentHistory> {
    let founder = NodeId([1; 32]);
    let mut control = Control::new(Control::cluster_of(&founder));
    for (seq, change) in changes.iter().enumerate() {
        let place = RecordPosition { log: LogId { node: founder, epoch: Epoch([0; 16]) }, seq: seq as u64, offset: 0 };
        let op = Op::Change { kind: "rule".into(), changes: [change.clone()].into() };
        control.insert(place, ControlRecord { seen: Vec::new(), at: Timestamp(0), op });
    }
    control.documents().of_kind("rule").get("r").cloned().unwrap_or_default()
}

/// Returns a modified copy of a change that is still valid for Automerge.
fn forged(honest: &Change, forge: impl FnOnce(&mut ExpandedChange)) -> Change {
    let mut forged = Chunk::try_from(&*honest.bytes).expect("it is one").decode();
    forge(&mut forged);
    change(Chunk::from(forged).raw_bytes())
}

fn versions(changes: &[Change]) -> (Vec<Hash>, usize) {
    let document = Document::of(&written(changes));
    (document.versions().iter().map(|version| version.id).collect(), document.unread())
}

/// Encodes a run of 2^62 copies of a value, in ten bytes plus the value.
fn run(value: &[u8]) -> Vec<u8> {
    [&[0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0xc0, 0], value].concat()
}

/// Builds a document's first change with these columns.
fn columns(columns: &[(u64, Vec<u8>)]) -> Change {
    let mut body = vec![0, 1, 7, 1, 1, 0, 0, 0, columns.len() as u8];
    for (column, data) in columns {
        put_varint(&mut body, *column);
        put_varint(&mut body, data.len() as u64);
    }
    columns.iter().for_each(|(_, data)| body.extend_from_slice(data));
    let mut bytes = b"\x85\x6f\x4a\x83\0\0\0\0\x01".to_vec();
    put_varint(&mut bytes, body.len() as u64);
    bytes.extend(body);
    change(&bytes)
}

#[test]
fn a_long_run_in_a_change_is_not_expanded() {
    let [key, insert, action, value, replaced, actor, counter] = [0x15, 0x34, 0x42, 0x56, 0x70, 0x71, 0x73];
    let operations = columns(&[
        (key, run(b"\x04text")),
        (insert, run(&[])),
        (action, run(&[1])),
        (value, run(&[0])),
        (replaced, run(&[0])),
    ]);
    assert_eq!(versions(&[operations]), (vec![], 1));
    let replaces = columns(&[
        (key, b"\x7f\x04text".to_vec()),
        (insert, vec![1]),
        (action, vec![0x7f, 1]),
        (value, vec![0x7f, 0]),
        (replaced, [&[0x7f], &run(&[])[..8], &[0x40]].concat()),
        (actor, run(&[0])),
        (counter, run(&[0])),
    ]);
    assert_eq!(versions(&[replaces]), (vec![], 1));
}

#[test]
fn an_author_cannot_hide_another_authors_version() {
    let honest = edit("r", &DocumentHistory::default(), &[], "text").expect("new");
    let other_times = (1..20).map(|time| forged(&honest.change, |change| change.time = time));
    let changes: Vec<Change> = other_times.chain([honest.change.clone()]).collect();
    assert_eq!(versions(&changes), (vec![honest.version], 19));
}

#[test]
fn the_highest_counter_does_not_block_later_edits() {
    let first = edit("r", &DocumentHistory::default(), &[], "one").expect("new");
    let last = NonZeroU64::new(u64::from(u32::MAX)).expect("not 0");
    let mut all = vec![first.change.clone(), forged(&first.change, |change| change.start_op = last)];
    let heads = Document::of(&written(&all)).heads().to_vec();
    let second = edit("r", &written(&all), &heads, "two").expect("it can be edited");
    all.push(second.change);
    assert_eq!(Document::of(&written(&all)).current().map(|version| version.id), Some(second.version));
}

#[test]
fn changes_with_missing_parents_are_counted() {
    let first = edit("r", &DocumentHistory::default(), &[], "one").expect("new");
    let second = edit("r", &written(&[first.change]), &[first.version], "two").expect("new");
    assert_eq!(versions(&[second.change]), (vec![], 1));
}

proptest! {
    #[test]
    fn a_modified_change_is_not_read(changed in prop::collection::vec((any::<prop::sample::Index>(), 1..=u8::MAX), 1..4)) {
        const MAGIC: usize = 9;
        let first = edit("r", &DocumentHistory::default(), &[], "one").expect("new");
        let second = edit("r", &written(std::slice::from_ref(&first.change)), &[first.version], "two").expect("new");
        let mut bytes = second.change.bytes.to_vec();
        for (at, by) in changed {
            let at = MAGIC + at.index(bytes.len() - MAGIC);
            bytes[at] = bytes[at].wrapping_add(by);
        }
        prop_assume!(bytes[..] != second.change.bytes[..]);
        prop_assert_eq!(versions(&[first.change, change(&bytes)]), (vec![first.version], 1));
    }
}
