//! Tests of how blocks from peers are handled.

use expect_test::expect;
use proptest::prelude::*;

use super::{peers, peers_check as check};
use crate::Config;

#[test]
fn a_pulled_range_is_stored_in_its_order() {
    check(
        "make c 3 logs
         pull 5 c 0 3
         pulled 1 5 c/0
         pulled 2 5 c/1
         pulled 3 5 c/2
         checked 3
         checked 1
         checked 2
         ended 5 3
         persisted 2
         persisted 3
         status",
        expect![[r#"
            pull 5 c 0 3
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                pull 5 of c 0..3
            pulled 1 5 c/0
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            pulled 2 5 c/1
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            pulled 3 5 c/2
                gossip capacity 520916 in 1021 blocks
                check 3 (offer 3)
            checked 3
            checked 1
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c/1, local seq 4
                store 3 as c/2, local seq 5
            ended 5 3
                gossip pull 5 ended at 3: Done
            persisted 2
                gossip log c: head 0, Open, from a peer
                gossip log c: head 1, Open, from a peer
                follow 4
            persisted 3
                gossip log c: head 2, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 5
            status
                ok; 3 members, 0 forks; received 3 blocks 0 backfills 300 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 5
        "#]],
    );
}

/// Block 0 turns out to be invalid while block 1 is being checked, so the pull counts as ending before them.
#[test]
fn a_pull_ends_before_what_cannot_be_placed() {
    let output = peers::play(
        Config::default(),
        "make c 2 logs
         announce 1 c/0
         pull 5 c 1 2
         pulled 2 5 c/1
         checked 1 signature
         checked 2
         ended 5 2",
    );
    assert!(output.contains("gossip pull 5 ended at 1: Done"), "{output}");
}

#[test]
fn an_archive_is_imported_like_a_range_and_no_peer_is_blamed() {
    check(
        "make c 3 logs
         imported 1 c/0
         imported 2 c/2
         imported 3 c/1
         checked 1
         checked 2 signature
         persisted 1
         imported 4 c/0
         imported 5 c/1 none
         checked 3
         persisted 3
         missing c 1 2
         imported 6 c/1 logs backfill
         checked 4
         persisted 4
         status",
        expect![[r#"
            imported 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            imported 2 c/2
                discard offer 2
            imported 3 c/1
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 3)
            checked 1
                store 1 as c/0, local seq 3
            checked 2 signature
                discard offer 3
            persisted 1
                gossip log c: head 0, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
            imported 4 c/0
                discard offer 4
            imported 5 c/1 none
                gossip capacity 523264 in 1023 blocks
                check 3 (offer 5)
            checked 3
                store 3 as c/1, local seq 4
            persisted 3
                gossip log c: head 1, Open, missing logs [1..2], from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            missing c 1 2
                gossip log c: head 1, Open, missing logs [1..2]
            imported 6 c/1 logs backfill
                gossip capacity 523164 in 1023 blocks
                check 4 (offer 6)
            checked 4
                store 4 as bodies of c/1, local seq 5
            persisted 4
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 5
            status
                ok; 3 members, 0 forks; received 2 blocks 1 backfills 200 bytes, 1 duplicates, 1 dropped, 0 ahead, faults {Signature: 1}; in flight 0 of 0 bytes; durable 5
        "#]],
    );
}

#[test]
fn own_and_received_blocks_share_one_order() {
    check(
        "make c 2 logs
         submit 1 logs 10
         pull 5 c 0 2
         pulled 1 5 c/0
         submit 2 logs 10
         pulled 2 5 c/1
         checked 4
         hashed 3
         checked 2
         hashed 1
         persisted 4",
        expect![[r#"
            submit 1 logs 10
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                hash 1
            pull 5 c 0 2
                pull 5 of c 0..2
            pulled 1 5 c/0
                gossip capacity 523164 in 1023 blocks
                check 2 (offer 1)
            submit 2 logs 10
                hash 3
            pulled 2 5 c/1
                gossip capacity 522040 in 1022 blocks
                check 4 (offer 2)
            checked 4
            hashed 3
            checked 2
            hashed 1
                persist 1 as own/0, local seq 3, sealed 1+2, epoch before ends at 1
                store 2 as c/0, local seq 4
                persist 3 as own/1, local seq 5, sealed 1000+1
                store 4 as c/1, local seq 6
            persisted 4
                gossip log own: head 0, Open
                gossip log a: head 1, Open, closed
                gossip log c: head 0, Open, from a peer
                gossip log own: head 1, Open
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                acknowledge 1: seq 0
                acknowledge 2: seq 1
                follow 6
        "#]],
    );
}

#[test]
fn a_bad_block_in_the_middle_changes_nothing() {
    check(
        "make c 4 logs
         pull 5 c 0 4
         pulled 1 5 c/0
         pulled 2 5 c/1
         pulled 3 5 c/2
         checked 1
         checked 2 signature
         checked 3
         pulled 4 5 c/3
         ended 5 4
         persisted 1
         pull 6 c 1 4
         pulled 5 6 c/1
         checked 4
         persisted 4
         status",
        expect![[r#"
            pull 5 c 0 4
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                pull 5 of c 0..4
            pulled 1 5 c/0
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            pulled 2 5 c/1
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            pulled 3 5 c/2
                gossip capacity 520916 in 1021 blocks
                check 3 (offer 3)
            checked 1
                store 1 as c/0, local seq 3
            checked 2 signature
                gossip refused c/1: Signature
                discard offer 2
            checked 3
                gossip withdrawn c
                discard offer 3
            pulled 4 5 c/3
                discard offer 4
            ended 5 4
                gossip pull 5 ended at 1: Done
            persisted 1
                gossip log c: head 0, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
            pull 6 c 1 4
                pull 6 of c 1..4
            pulled 5 6 c/1
                gossip capacity 523164 in 1023 blocks
                check 4 (offer 5)
            checked 4
                store 4 as c/1, local seq 4
            persisted 4
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            status
                ok; 3 members, 0 forks; received 2 blocks 0 backfills 200 bytes, 0 duplicates, 2 dropped, 0 ahead, faults {Signature: 1}; in flight 0 of 0 bytes; durable 4
        "#]],
    );
}

#[test]
fn an_announced_block_is_taken_when_it_is_whole_and_next() {
    check(
        "make c 3 logs audit
         announce 1 c/0
         announce 2 c/0
         announce 3 c/2
         announce 4 c/1 none
         announce 5 c/1 audit
         checked 1
         persisted 1
         announce 6 c/0
         status",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523064 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/0
                gossip announced c/0, taken
                discard offer 2
            announce 3 c/2
                gossip announced c/2
                discard offer 3
            announce 4 c/1 none
                gossip announced c/1
                discard offer 4
            announce 5 c/1 audit
                gossip announced c/1
                discard offer 5
            checked 1
                store 1 as c/0, local seq 3
            persisted 1
                gossip log c: head 0, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
            announce 6 c/0
                gossip announced c/0
                discard offer 6
            status
                ok; 3 members, 0 forks; received 1 blocks 0 backfills 200 bytes, 2 duplicates, 3 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 3
        "#]],
    );
}

#[test]
fn what_a_pull_did_not_ask_for_is_a_fault() {
    check(
        "make c 5 logs
         make b 1 logs
         pull 5 c 0 3
         pulled 1 5 b/0
         pull 6 c 0 3
         pulled 2 6 c/1
         pull 7 c 0 3
         pulled 3 7 c/3
         pull 8 c 0 3
         pulled 4 8 c/0 logs backfill
         pulled 5 99 c/0
         announce 6 c/0 bytes 999999
         status",
        expect![[r#"
            pull 5 c 0 3
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                pull 5 of c 0..3
            pulled 1 5 b/0
                gossip refused b/0: Replay
                discard offer 1
            pull 6 c 0 3
                pull 6 of c 0..3
            pulled 2 6 c/1
                gossip refused c/1: Chain
                discard offer 2
            pull 7 c 0 3
                pull 7 of c 0..3
            pulled 3 7 c/3
                gossip refused c/3: Replay
                discard offer 3
            pull 8 c 0 3
                pull 8 of c 0..3
            pulled 4 8 c/0 logs backfill
                gossip refused c/0: Malformed
                discard offer 4
            pulled 5 99 c/0
                discard offer 5
            announce 6 c/0 bytes 999999
                gossip announced c/0
                gossip refused c/0: Oversized
                discard offer 6
            status
                ok; 3 members, 0 forks; received 0 blocks 0 backfills 0 bytes, 0 duplicates, 1 dropped, 0 ahead, faults {Chain: 1, Replay: 2, Oversized: 1, Malformed: 1}; in flight 0 of 0 bytes; durable 2
        "#]],
    );
}

#[test]
fn a_closed_epoch_is_reported() {
    check(
        "make c 2 logs
         epoch c c2 2
         make c2 1 logs
         announce 1 c/0
         announce 2 c2/0
         announce 3 c/1
         checked 1
         checked 2
         checked 3
         persisted 3",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c2/0
                gossip announced c2/0, taken
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            announce 3 c/1
                gossip announced c/1, taken
                gossip capacity 520916 in 1021 blocks
                check 3 (offer 3)
            checked 1
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c2/0, local seq 4
            checked 3
                store 3 as c/1, local seq 5
            persisted 3
                gossip log c: head 0, Open, from a peer
                gossip log c2: head 0, Open, from a peer
                gossip log c: head 0, Open
                gossip log c: head 1, Open, closed, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 5
        "#]],
    );
}

proptest! {
    /// Blocks are stored in ticket order, whatever order the workers finish in. An invalid block drops its successors
    /// in the same log and nothing else.
    #[test]
    fn the_order_of_checks_changes_nothing(
        order in Just((1..=8_usize).collect::<Vec<_>>()).prop_shuffle(),
        bad in prop::option::of(0..4_usize),
    ) {
        let mut script = "make b 4 logs\nmake c 4 logs\n".to_owned();
        // Tickets 1, 3, 5 and 7 belong to b, the others to c.
        for n in 0..4 {
            script += &format!("announce {} b/{n}\nannounce {} c/{n}\n", 2 * n + 1, 2 * n + 2);
        }
        for ticket in &order {
            let fault = if bad.is_some_and(|bad| *ticket == 2 * bad + 2) { " root" } else { "" };
            script += &format!("checked {ticket}{fault}\n");
        }
        let out = peers::play(Config::default(), &script);
        let stored: Vec<&str> = out.lines().filter_map(|line| line.trim().strip_prefix("store ")).collect();
        let whole = bad.unwrap_or(4);
        let log = |name, count: usize| (0..count).map(move |n| (2 * n + usize::from(name == 'c') + 1, name, n));
        let mut expected: Vec<_> = log('b', 4).chain(log('c', whole)).collect();
        expected.sort_unstable();
        let local_seqs = expected.iter().zip(3..);
        let expected: Vec<_> =
            local_seqs.map(|((ticket, name, n), local_seq)| format!("{ticket} as {name}/{n}, local seq {local_seq}")).collect();
        prop_assert_eq!(stored, expected);
    }
}

/// A body that lacks records not known to be erased stays missing; its block does not wait for it.
#[test]
fn a_block_is_stored_without_a_body_that_has_unknown_holes() {
    check(
        "make c 2 logs
         pull 5 c 0 2
         pulled 1 5 c/0
         pulled 2 5 c/1
         checked 1 without logs
         checked 2
         persisted 2
         status",
        expect![[r#"
            pull 5 c 0 2
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                pull 5 of c 0..2
            pulled 1 5 c/0
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            pulled 2 5 c/1
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 1 without logs
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c/1, local seq 4
            persisted 2
                gossip log c: head 0, Open, missing logs [0..1], from a peer
                gossip log c: head 1, Open, missing logs [0..1], from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            status
                ok; 3 members, 0 forks; received 2 blocks 0 backfills 100 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 4
        "#]],
    );
}

/// Such a backfill is rejected and requested again, without lowering the peer score.
#[test]
fn a_backfill_with_unknown_holes_is_rejected() {
    check(
        "make c 1 logs
         pull 5 c 0 1
         pulled 1 5 c/0
         checked 1 without logs
         persisted 1
         pull 6 c 0 1 bodies
         pulled 2 6 c/0 logs backfill
         checked 2 without logs
         status",
        expect![[r#"
            pull 5 c 0 1
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                pull 5 of c 0..1
            pulled 1 5 c/0
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            checked 1 without logs
                store 1 as c/0, local seq 3
            persisted 1
                gossip log c: head 0, Open, missing logs [0..1], from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
            pull 6 c 0 1 bodies
                pull 6 of c 0..1
            pulled 2 6 c/0 logs backfill
                gossip capacity 523164 in 1023 blocks
                check 2 (offer 2)
            checked 2 without logs
                gossip refused c/0: Holes
                gossip capacity 524288 in 1024 blocks
                discard offer 2
            status
                ok; 3 members, 0 forks; received 1 blocks 0 backfills 0 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Holes: 1}; in flight 0 of 0 bytes; durable 3
        "#]],
    );
}
