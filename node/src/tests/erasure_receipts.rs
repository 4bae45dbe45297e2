//! Tests of erasure receipts: corrected when wrong, and withheld only for unfinished requests.

use vigil_crdt::control::Op;
use vigil_model::{Class, RequestId};

use super::erasing::{ErasureEffect, ErasureFixture, b};
use crate::{Input, WriteFailure};

fn receipt(request: u8, destroyed: u64) -> Op {
    Op::Erased { request: RequestId([request; 16]), destroyed, absent: 0, held: 0 }
}

fn undone(harness: &mut ErasureFixture, request: u8, left: u64) -> Vec<ErasureEffect> {
    harness.step(Input::Undone { request: RequestId([request; 16]), left })
}

#[test]
fn a_wrong_receipt_is_corrected_while_the_rest_is_destroyed() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7), (4, 0)]);
    harness.restart(&[ask, receipt(1, 2)]);
    assert_eq!(harness.wait(0), []);
    let step = ErasureEffect::Erase(1, vec![b(2, &[7]), b(4, &[0])]);
    assert_eq!(undone(&mut harness, 1, 1), [step.clone(), ErasureEffect::Receipt(1, [1, 0, 0])]);
    assert_eq!(harness.node.open_erasures().len(), 1);
    assert_eq!(harness.node.status().erasing, 1, "the correction and the erasure belong to one request");
    assert_eq!(undone(&mut harness, 1, 1), [], "it is worked on");
    assert_eq!(harness.write(receipt(1, 1)), [], "the correction is durable");
    harness.restart(&[receipt(1, 1)]);
    assert_eq!(harness.wait(0), [step], "also after a crash");
    harness.erased(1, 2, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [2, 0, 0])]);
    harness.write(receipt(1, 2));
    assert_eq!((harness.node.status().erasing, harness.node.open_erasures().len()), (0, 0));
}

#[test]
fn a_correction_that_is_stale_when_written_is_not_final() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7), (4, 0)]);
    harness.restart(&[ask, receipt(1, 2)]);
    harness.wait(0);
    undone(&mut harness, 1, 1);
    harness.erased(1, 2, 0);
    assert_eq!(harness.purged(), [], "the durable receipt is true again");
    assert_eq!(harness.write(receipt(1, 1)), [ErasureEffect::Erase(1, vec![b(2, &[7]), b(4, &[0])])]);
    harness.erased(1, 2, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [2, 0, 0])]);
}

#[test]
fn a_request_that_fails_holds_up_no_other() {
    let mut harness = ErasureFixture::new(5);
    let bad = harness.erase(1, &[(2, 7)]);
    let sound = harness.erase(2, &[(3, 0)]);
    harness.restart(&[bad, sound]);
    let step = ErasureEffect::Erase(1, vec![b(2, &[7])]);
    assert_eq!(harness.wait(0), std::slice::from_ref(&step));
    let failed = |why: &str| Err(WriteFailure::Io(why.to_owned()));
    let request = RequestId([1; 16]);
    let next = harness.step(Input::Erased { request, outcome: failed("the header cannot be read") });
    assert_eq!(next, [ErasureEffect::Erase(2, vec![b(3, &[0])])]);
    harness.erased(2, 1, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(2, [1, 0, 0])]);
    harness.write(receipt(2, 1));
    let later = harness.erase(3, &[(4, 0)]);
    assert_eq!(harness.write(later), [ErasureEffect::Erase(3, vec![b(4, &[0])])], "what is new does not wait");
    harness.erased(3, 1, 0);
    harness.purged();
    harness.write(receipt(3, 1));
    assert_eq!(harness.wait(10_000), [step]);
    assert_eq!(harness.node.open_erasures().len(), 1);
}

#[test]
fn a_request_goes_on_when_its_damaged_body_comes_again() {
    let mut harness = ErasureFixture::new(5);
    assert_eq!(harness.take(5), []);
    let log = harness.log();
    let ask = harness.erase(1, &[(5, 7)]);
    harness.step(Input::Damaged { log, seq: 5, class: Class::Logs });
    harness.write(ask);
    assert_eq!(harness.purged(), [], "nobody knows what the damaged body holds");
    assert_eq!(harness.take(5), [ErasureEffect::Erase(1, vec![b(5, &[7])])]);
}

/// A node that was offline may receive an erasure before the hold that was placed earlier.
#[test]
fn erasure_waits_for_the_blocks_that_the_requester_had_seen() {
    let mut harness = ErasureFixture::new(5);
    harness.seen = vec![(harness.log(), 7)];
    let ask = harness.erase(1, &[(2, 7)]);
    assert_eq!(harness.write(ask), []);
    assert_eq!((harness.wait(60_000), harness.node.open_erasures().len()), (vec![], 1), "it is hidden meanwhile");
    assert_eq!(harness.take(5), []);
    harness.wait(1_000);
    assert_eq!(harness.take(6), []);
    assert_eq!(harness.wait(1_000), [ErasureEffect::Erase(1, vec![b(2, &[7])])]);
}

/// The same request is extended to a block that is being written.
#[test]
fn an_early_request_still_waits_for_blocks_that_are_being_written() {
    let mut harness = ErasureFixture::new(5);
    harness.seen = vec![(harness.log(), 7)];
    let ask = harness.erase(1, &[(2, 7)]);
    assert_eq!(harness.write(ask), []);
    let more = harness.erase(1, &[(7, 0)]);
    let record = harness.begin(more);
    let blocks = [5, 6, 7].map(|seq| {
        let ticket = harness.offer(seq).expect("the next one");
        assert!(harness.checked(ticket, seq));
        ticket
    });
    let mut persist = |ticket| harness.step(Input::Persisted { ticket });
    assert_eq!([record, blocks[0], blocks[1]].map(&mut persist), [vec![], vec![], vec![]]);
    assert_eq!(harness.wait(1_000), [], "all that the asker had seen is here");
    let ticket = blocks[2];
    assert_eq!(harness.step(Input::Persisted { ticket }), [ErasureEffect::Erase(1, vec![b(2, &[7]), b(7, &[0])])]);
}

#[test]
fn a_request_that_failed_and_was_asked_for_again_is_counted_once() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    let more = harness.erase(1, &[(3, 0)]);
    let other = harness.erase(2, &[(4, 0)]);
    harness.restart(&[ask, other]);
    harness.wait(0);
    harness.write(more);
    let failed = Err(WriteFailure::Io("a passing error".to_owned()));
    harness.step(Input::Erased { request: RequestId([1; 16]), outcome: failed });
    harness.wait(10_000);
    harness.erased(2, 1, 0);
    assert_eq!(
        harness.purged(),
        [ErasureEffect::Erase(1, vec![b(2, &[7]), b(3, &[0])]), ErasureEffect::Receipt(2, [1, 0, 0])]
    );
    harness.erased(1, 2, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [2, 0, 0])]);
}

#[test]
fn a_damaged_body_holds_back_the_receipts_of_its_own_requests_alone() {
    let mut harness = ErasureFixture::new(5);
    let damaged = harness.erase(1, &[(2, 7)]);
    let sound = harness.erase(2, &[(3, 0)]);
    let log = harness.log();
    harness.restart(&[damaged, sound]);
    harness.step(Input::Damaged { log, seq: 2, class: Class::Logs });
    harness.wait(0);
    harness.erased(2, 1, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(2, [1, 0, 0])]);
    harness.write(receipt(2, 1));
    assert_eq!(harness.wait(10_000), [ErasureEffect::Purge(vec![('b', 2..3)])], "the other is tried again");
    harness.purged();
    assert_eq!(harness.wait(10_000), [], "after twice the time");
}

#[test]
fn a_node_that_stops_does_not_ask_to_be_woken_for_erasures() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    harness.restart(&[ask]);
    let due = |harness: &ErasureFixture| harness.node.wake_at().filter(|(_, why)| *why == "run requested erasures");
    assert!(due(&harness).is_some());
    harness.begin(receipt(9, 1));
    harness.step(Input::Stop);
    assert!(harness.node.wake_at().is_some(), "a block is on its way to the disk");
    assert_eq!(due(&harness), None);
}
