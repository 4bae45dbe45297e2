//! Tests that documents are the union of the records that count, and that the latest choice wins.

use proptest::prelude::*;
use vigil_model::Records;
use vigil_model::limits::DOCUMENT_BYTES_MAX;

use super::laws::any_records;
use super::*;
use crate::control::resolve::counts;
use crate::limits::{CONTROL_SEEN_MAX, DOCUMENTS_MAX};

fn change(document: &str, bytes: &[u8]) -> Change {
    Change { document: document.to_owned(), bytes: bytes.into() }
}

fn choice(document: &str, version: Option<u8>) -> Choice {
    Choice { document: document.to_owned(), version: version.map(|n| Hash([n; 32])) }
}

fn changes(changes: Vec<Change>) -> Op {
    Op::Change { kind: "rule".to_owned(), changes: changes.into() }
}

fn activate(order: i64, choices: Vec<Choice>) -> Op {
    Op::Activate { kind: "rule".to_owned(), order: Timestamp(order), choices: choices.into() }
}

/// One or two operations of each kind, for the format tests.
pub(super) fn samples() -> Vec<Op> {
    let both = vec![change("tries", &[1, 2]), change("5f1abf38-2e4c", &[])];
    vec![changes(both), activate(300, vec![choice("tries", Some(7)), choice("b.2", None)]), changes(Vec::new())]
}

/// Generates arbitrary document operations.
pub(super) fn any_document() -> impl Strategy<Value = Op> {
    let name = || (0..2u8).prop_map(|n| format!("r{n}"));
    let changed = (name(), 0..4u8).prop_map(|(name, n)| change(&name, &[n]));
    let chosen = (name(), prop::option::of(1..4u8)).prop_map(|(name, version)| choice(&name, version));
    prop_oneof![
        prop::collection::vec(changed, 0..3).prop_map(changes),
        (0..3i64, prop::collection::vec(chosen, 0..3)).prop_map(|(order, choices)| activate(order, choices)),
    ]
}

#[test]
fn documents_count_as_configuration_and_checkpoints_do_not() {
    let count = |op: Op| history(&[(0, op)]).configuration_records();
    assert!(samples().into_iter().all(|op| count(op) == 1));
    assert_eq!(count(Op::Checkpoint { positions: Vec::new() }), 0);
}

proptest! {
    #[test]
    fn documents_are_the_naive_model(records in any_records()) {
        let control = fold(&records);
        let counted = || records.iter().filter(|(place, _)| counts(&control, control.rights(), place));
        let known = control.documents().of_kind("rule");
        for name in ["r0", "r1"] {
            let written = known.get(name).cloned().unwrap_or_default();
            let mut bytes: Vec<Vec<u8>> = written.changes().map(|(_, bytes)| bytes.to_vec()).collect();
            bytes.sort();
            let mut expected: Vec<Vec<u8>> = counted().flat_map(|(_, record)| match &record.op {
                Op::Change { changes, .. } => changes.to_vec(),
                _ => Vec::new(),
            }).filter(|change| change.document == name).map(|change| change.bytes.to_vec()).collect();
            expected.sort();
            expected.dedup();
            prop_assert_eq!(bytes, expected);

            let orders = counted().filter_map(|(_, record)| match &record.op {
                Op::Activate { order, choices, .. } if choices.iter().any(|it| it.document == name) => Some(*order),
                _ => None,
            });
            let latest = orders.max();
            prop_assert_eq!(written.choices().next_back().is_some(), latest.is_some());
            let after = latest.map_or(Timestamp(0), |order| Timestamp(order.0 + 1));
            prop_assert_eq!(written.next_order(Timestamp(0)), after);
        }
    }
}

#[test]
fn many_changes_take_as_many_records_as_they_need() {
    let seen: BTreeMap<_, _> =
        (0..CONTROL_SEEN_MAX as u64).map(|n| (log((n % 6) as u8, (n / 6) as u8), u64::MAX - n)).collect();
    let seen: Vec<_> = seen.into_iter().collect();
    assert_eq!(seen.len(), CONTROL_SEEN_MAX);
    let name = |n: usize| format!("{n:0128}");
    let large = (0..3).map(|n| change(&name(n), &vec![7; DOCUMENT_BYTES_MAX]));
    let small = (0..2 * DOCUMENTS_MAX).map(|n| change(&name(n), &[1]));
    let ops = Op::change("rule", large.chain(small));
    let counts: Vec<usize> =
        ops.iter().map(|op| if let Op::Change { changes, .. } = op { changes.len() } else { 0 }).collect();
    assert_eq!(counts, [1, 1, 1, DOCUMENTS_MAX, DOCUMENTS_MAX]);
    for op in ops {
        write(&ControlRecord { seen: seen.clone(), ..record(op) }, &mut Records::new()).expect("it fits a record");
    }
    assert!(write(&record(changes(vec![change("a", &vec![0; DOCUMENT_BYTES_MAX + 1])])), &mut Records::new()).is_err());
    assert!(write(&record(changes(vec![change("a b", &[])])), &mut Records::new()).is_err());
}

#[test]
fn only_a_choice_at_the_end_of_time_pins_a_document() {
    let pinned_by = |order: i64| {
        let off = activate(order, vec![choice("r", None)]);
        let on = activate(order + 1, vec![choice("r", Some(1))]);
        history(&[(0, admit(1)), (1, off), (0, on)]).documents().of_kind("rule")["r"].pinned_by()
    };
    assert_eq!(pinned_by(i64::MAX / 2), None);
    assert_eq!(pinned_by(i64::MAX - 1), Some(key(1)));
}
