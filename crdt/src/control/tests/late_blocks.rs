//! Tests of the blocks that members hold beyond the positions of a removal.

use vigil_model::Records;

use super::{admit, fold, history, key, log, place, record, remove, token, token_id};
use crate::control::{Op, Profile, Role, read, write};

fn stored(blocks: u64) -> Op {
    Op::stored(key(2), [(log(2, 0), blocks)])
}

/// Node 0 removes node 2 after one block. Node 1 is a full member, and node 3 a restricted one.
fn removal_and(more: &[(u8, Op)]) -> Vec<(u8, Op)> {
    let name = "shop".to_owned();
    let restricted = Op::Admit { node: key(3), name, profile: Profile::Edge, adopted: Vec::new(), restricted: true };
    let mut ops = vec![(0, admit(1)), (0, admit(2)), (0, restricted), (0, remove(2, 1))];
    ops.extend_from_slice(more);
    ops
}

#[test]
fn late_blocks_count_in_any_order_but_their_control_records_do_not() {
    let ops = removal_and(&[(2, token(1, Role::Reader)), (2, token(2, Role::Admin)), (1, stored(5))]);
    let mut next = [0; 4];
    let mut records = Vec::new();
    for (author, op) in ops {
        records.push((place(author, 0, next[usize::from(author)]), record(op)));
        next[usize::from(author)] += 1;
    }
    for control in [fold(&records), fold(records.iter().rev())] {
        assert_eq!(control.bound(&log(2, 0)), Some(5));
        assert!(control.tokens().contains_key(&token_id(1)));
        assert!(!control.tokens().contains_key(&token_id(2)));
        assert!(!control.has_uncounted_blocks());
        assert_eq!(control.hidden_from(&key(1), &log(2, 0)), None);
    }
}

#[test]
fn only_a_remaining_full_member_makes_late_blocks_count() {
    let by_itself = history(&removal_and(&[(2, stored(5))]));
    let by_restricted = history(&removal_and(&[(3, stored(5))]));
    let by_removed = history(&removal_and(&[(1, stored(5)), (0, remove(1, 1))]));
    for control in [&by_itself, &by_restricted, &by_removed] {
        assert_eq!(control.bound(&log(2, 0)), Some(1));
    }
    assert!(by_restricted.has_uncounted_blocks() && !by_removed.has_uncounted_blocks());
    assert_eq!(by_restricted.hidden_from(&key(3), &log(2, 0)), Some(1));
    assert_eq!(by_removed.unstated_blocks(&key(0), &log(2, 0), 5), Some(5), "whoever has fetched them takes over");
}

#[test]
fn a_full_member_expects_its_late_blocks_to_count_before_it_has_stated_them() {
    let removed = history(&removal_and(&[]));
    assert_eq!(removed.expected_bound(&key(1), &log(2, 0), 5), Some(5));
    assert_eq!(removed.expected_bound(&key(3), &log(2, 0), 5), Some(1), "it is restricted");
    let stolen = history(&removal_and(&[(0, Op::Stolen { node: key(2) })]));
    assert_eq!(stolen.expected_bound(&key(1), &log(2, 0), 5), Some(1));
}

#[test]
fn no_late_block_of_a_stolen_key_counts() {
    let control = history(&removal_and(&[(1, stored(5)), (0, Op::Stolen { node: key(2) })]));
    assert_eq!(control.bound(&log(2, 0)), Some(1));
    assert_eq!(control.hidden_from(&key(1), &log(2, 0)), Some(1));
    assert_eq!(control.hidden_from(&key(2), &log(2, 0)), None);
    assert!(control.has_uncounted_blocks());
    assert_eq!(control.unstated_blocks(&key(1), &log(2, 0), 5), None, "it is stated once");
}

#[test]
fn a_mark_of_theft_among_late_blocks_is_void() {
    let control = history(&removal_and(&[(2, admit(4)), (2, Op::Stolen { node: key(1) }), (0, remove(1, 0))]));
    assert!(!control.is_stolen(&key(1)));
}

#[test]
fn a_statement_changes_the_ends_of_logs() {
    let before = history(&removal_and(&[]));
    assert_eq!(before.bound(&log(2, 0)), Some(1));
    let mut after = before.clone();
    assert!(after.has_rights_of(&before));
    after.insert(place(1, 0, 0), record(stored(5)));
    assert!(!after.has_rights_of(&before));
}

#[test]
fn both_records_are_read_as_they_were_written() {
    for op in [stored(300), Op::Stolen { node: key(2) }] {
        let mut body = Records::new();
        write(&record(op.clone()), &mut body).expect("well-formed");
        assert_eq!(read(&body)[0].record.op, op);
    }
}
