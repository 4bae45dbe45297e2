//! Tests of the assignment, with holders that are wrong, slow or lost.

use std::future::{pending, ready};

use vigil_model::{Epoch, LogId};

use super::*;

const BLOCKS: u64 = 12;

#[derive(Clone)]
enum Holder {
    Holds(Share),
    Fails,
    Hangs,
    /// Answers, but only after the timeout.
    Late(Share),
}

fn member(number: usize) -> NodeId {
    NodeId([number as u8; 32])
}

fn log(author: usize) -> LogId {
    LogId { node: member(author), epoch: Epoch([0; 16]) }
}

fn everything() -> Share {
    (0..3).map(|author| (log(author), 0..BLOCKS)).collect()
}

/// Asks for everything. The result of each holder is what it has covered.
async fn gather(holders: &[Holder], hints: &Hints, required: &Share) -> Gathered<Share> {
    let call = |asked: NodeId, share: Share| -> BoxFuture<'static, _> {
        let answer = |held: &Share| Ok((share.common(held), share.common(held)));
        match &holders[usize::from(asked.0[0])] {
            Holder::Holds(held) => Box::pin(ready(answer(held))),
            Holder::Fails => Box::pin(ready(Err(CallError::Busy))),
            Holder::Hangs => Box::pin(pending()),
            Holder::Late(held) => {
                let answer = answer(held);
                Box::pin(async {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                    answer
                })
            }
        }
    };
    let members: Vec<NodeId> = (0..holders.len()).map(member).collect();
    let failover = Failover {
        members: &members,
        restricted: &[],
        hints,
        required,
        timeout: Duration::from_millis(1),
        call: &call,
    };
    failover.gather(everything(), Vec::new()).await
}

fn all_hold_everything(members: usize) -> Hints {
    (0..members).map(|number| (member(number), everything())).collect()
}

#[tokio::test]
async fn every_held_block_is_answered_once_whatever_the_hints_say() {
    let mut state = 1_u64;
    let mut next = |below: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    };
    for round in 0..300 {
        let mut holders = Vec::new();
        let mut hints = Hints::new();
        let mut held = Share::default();
        for number in 0..HOLDERS_TRIED_MAX {
            hints.insert(member(number), everything().blocks().filter(|_| next(2) == 0).collect());
            let share: Share = everything().blocks().filter(|_| next(3) == 0).collect();
            let is_lost = next(4) == 0;
            if !is_lost {
                held.add_all(&share);
            }
            holders.push(if is_lost { Holder::Fails } else { Holder::Holds(share) });
        }
        let gathered = gather(&holders, &hints, &everything()).await;
        let mut answered: Vec<_> = gathered.parts.iter().flat_map(|(_, share)| share.blocks()).collect();
        answered.sort_unstable();
        assert_eq!(answered, held.blocks().collect::<Vec<_>>(), "round {round}");
        assert_eq!(gathered.unanswered, everything().without(&held), "round {round}");
    }
}

#[tokio::test]
async fn right_hints_need_one_round_trip_and_few_members() {
    let gathered = gather(&vec![Holder::Holds(everything()); 3], &all_hold_everything(3), &everything()).await;
    assert_eq!((gathered.parts, gathered.round_trips), (vec![(member(0), everything())], 1));
}

#[tokio::test]
async fn the_blocks_of_a_holder_that_hangs_go_to_the_next() {
    let gathered = gather(&[Holder::Hangs, Holder::Holds(everything())], &all_hold_everything(2), &everything()).await;
    assert_eq!((gathered.parts, gathered.slow), (vec![(member(1), everything())], vec![member(0)]));
}

#[tokio::test]
async fn a_slow_holder_is_awaited_if_no_other_has_all_its_blocks() {
    let some = Holder::Holds([(log(0), 0..3)].into_iter().collect());
    let gathered = gather(&[Holder::Late(everything()), some], &all_hold_everything(2), &everything()).await;
    assert_eq!(gathered.parts, [(member(0), everything())]);
    assert!(gathered.unanswered.is_empty());
}

#[tokio::test]
async fn blocks_that_are_not_required_need_a_hint() {
    let gathered = gather(&[Holder::Holds(everything())], &Hints::new(), &Share::default()).await;
    assert_eq!((gathered.unanswered, gathered.round_trips), (everything(), 0));
}

#[test]
fn a_restricted_member_is_asked_last_and_only_for_its_own_log() {
    let [shop, hub] = [1, 2].map(|number| NodeId([number; 32]));
    let blocks_of = |node| (LogId { node, epoch: Epoch([0; 16]) }, 0..5_u64);
    let blocks: Share = [shop, hub].into_iter().map(blocks_of).collect();
    let failover = Failover::<()> {
        members: &[shop, hub],
        restricted: &[shop],
        hints: &[(shop, blocks.clone())].into_iter().collect(),
        required: &blocks,
        timeout: Duration::ZERO,
        call: &|_, _| Box::pin(async { Err(CallError::Busy) }),
    };
    assert_eq!(failover.assign(blocks.clone(), &[]).0, [(hub, blocks.clone())].into());
    assert_eq!(failover.assign(blocks.clone(), &[hub]).0, [(shop, Share::from_iter([blocks_of(shop)]))].into());
}
