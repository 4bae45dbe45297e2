//! Tests of how a node detects and handles forks and cloned nodes.

use expect_test::expect;

use super::peers_check as check;

#[test]
fn conflicting_headers_are_compared_and_recorded() {
    check(
        "make c 3 logs
         fork c 1 c1
         announce 1 c/0
         announce 2 c/1
         checked 1
         checked 2
         persisted 2
         announce 3 c1/1
         checked 3
         found c/1
         submit 1 control 1
         status
         at 9000
         deadline
         at 10000
         wake",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/1
                gossip announced c/1, taken
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 1
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c/1, local seq 4
            persisted 2
                gossip log c: head 0, Open, from a peer
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            announce 3 c1/1
                gossip announced c/1
                gossip capacity 523164 in 1023 blocks
                check 3 (offer 3)
            checked 3
                gossip capacity 524288 in 1024 blocks
                discard offer 3
                look up c/1
            found c/1
                author fork of c/1
            submit 1 control 1
                hash 4
            status
                ok; 3 members, 0 forks; received 2 blocks 0 backfills 200 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 4
            deadline
                wake at 100 ms to compute the frontier digest
            wake
                author fork of c/1
                check space
        "#]],
    );
}

#[test]
fn a_fork_that_all_know_freezes_the_log() {
    check(
        "make c 3 logs
         fork c 1 c1
         announce 1 c/0
         announce 2 c/1
         checked 1
         checked 2
         persisted 2
         forked c/1 c1/1
         announce 3 c/2
         submit 1 control 1
         hashed 4 fork c/1 c1/1
         checked 3
         persisted 4
         announce 4 c/2
         at 10001
         wake
         status",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/1
                gossip announced c/1, taken
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 1
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c/1, local seq 4
            persisted 2
                gossip log c: head 0, Open, from a peer
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            forked c/1 c1/1
                author fork of c/1
            announce 3 c/2
                gossip announced c/2, taken
                gossip capacity 523164 in 1023 blocks
                check 3 (offer 3)
            submit 1 control 1
                hash 4
            hashed 4 fork c/1 c1/1
            checked 3
                store 3 as c/2, local seq 5
                persist 4 as own/0, local seq 6, sealed 1000+3, epoch before ends at 1
            persisted 4
                gossip log c: head 2, Open, from a peer
                gossip log own: head 0, Open
                gossip log a: head 1, Open, closed
                gossip log c: head 2, Frozen(1)
                gossip capacity 524288 in 1024 blocks
                acknowledge 1: seq 0
                follow 6
                control changed
            announce 4 c/2
                gossip announced c/2
                discard offer 4
            wake
                check space
            status
                ok; 3 members, 1 forks; received 3 blocks 0 backfills 300 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Member: 1}; in flight 0 of 0 bytes; durable 6
        "#]],
    );
}

#[test]
fn a_rival_is_compared_once_the_first_is_durable() {
    check(
        "make c 2 logs
         fork c 0 c1
         announce 1 c/0
         announce 2 c1/0
         checked 2
         checked 1
         persisted 1
         found c/0",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c1/0
                gossip announced c/0
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 2
            checked 1
                store 1 as c/0, local seq 3
                discard offer 2
            persisted 1
                gossip log c: head 0, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
                look up c/0
            found c/0
                author fork of c/0
        "#]],
    );
}

#[test]
fn a_forged_first_block_does_not_keep_the_true_one_out() {
    check(
        "make c 2 logs
         fork c 0 c1
         announce 1 c1/0
         announce 2 c/0
         announce 3 c/1
         checked 1 signature
         checked 2
         persisted 2
         announce 4 c/1
         checked 3
         persisted 3
         status",
        expect![[r#"
            announce 1 c1/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/0
                gossip announced c/0
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            announce 3 c/1
                gossip announced c/1, taken
                gossip capacity 520916 in 1021 blocks
                check 3 (offer 3)
            checked 1 signature
                gossip refused c/0: Signature
                discard offer 1
            checked 2
                store 2 as c/0, local seq 3
            persisted 2
                gossip log c: head 0, Open, from a peer
                follow 3
            announce 4 c/1
                gossip announced c/1, taken
                check 4 (offer 4)
            checked 3
                store 3 as c/1, local seq 4
            persisted 3
                gossip log c: head 1, Open, from a peer
                follow 4
            status
                ok; 3 members, 0 forks; received 2 blocks 0 backfills 200 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Signature: 1}; in flight 1 of 1124 bytes; durable 4
        "#]],
    );
}

#[test]
fn a_block_of_another_branch_starts_the_search() {
    check(
        "make c 2 logs
         fork c 1 c1
         make c1 1 logs
         announce 1 c/0
         announce 2 c/1
         checked 1
         checked 2
         persisted 2
         announce 3 c1/2
         checked 3
         status",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/1
                gossip announced c/1, taken
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 1
                store 1 as c/0, local seq 3
            checked 2
                store 2 as c/1, local seq 4
            persisted 2
                gossip log c: head 0, Open, from a peer
                gossip log c: head 1, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 4
            announce 3 c1/2
                gossip announced c/2, taken
                gossip capacity 523164 in 1023 blocks
                check 3 (offer 3)
            checked 3
                gossip refused c/2: Chain
                gossip capacity 524288 in 1024 blocks
                discard offer 3
            status
                ok; 3 members, 0 forks; received 2 blocks 0 backfills 200 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Chain: 1}; in flight 0 of 0 bytes; durable 4
        "#]],
    );
}

#[test]
fn a_duplicate_header_is_not_a_fork() {
    check(
        "make c 1 logs
         announce 1 c/0
         checked 1
         persisted 1
         forked c/0 c/0
         status",
        expect![[r#"
            announce 1 c/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced c/0, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            checked 1
                store 1 as c/0, local seq 3
            persisted 1
                gossip log c: head 0, Open, from a peer
                gossip capacity 524288 in 1024 blocks
                follow 3
            forked c/0 c/0
            status
                ok; 3 members, 0 forks; received 1 blocks 0 backfills 100 bytes, 1 duplicates, 0 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 3
        "#]],
    );
}

#[test]
fn a_cloned_node_stops_the_writing() {
    check(
        "submit 1 logs 1
         submit 2 logs 1
         cloned
         submit 3 logs 1
         hashed 1
         persisted 1
         status",
        expect![[r#"
            submit 1 logs 1
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                hash 1
            submit 2 logs 1
            cloned
                fence: another process uses this node's identity
                refuse 2: this node does not write any more: another process uses this node's identity
            submit 3 logs 1
                refuse 3: this node does not write any more: another process uses this node's identity
            hashed 1
                persist 1 as own/0, local seq 3, sealed 1+2, epoch before ends at 1
            persisted 1
                gossip log own: head 0, Open
                gossip log a: head 1, Open, closed
                acknowledge 1: seq 0
                follow 3
            status
                fenced: another process uses this node's identity; 3 members, 0 forks; received 0 blocks 0 backfills 0 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {}; in flight 0 of 0 bytes; durable 3
        "#]],
    );
}

#[test]
fn a_second_writer_of_our_own_log_is_a_cloned_node() {
    check(
        "clone own 2
         announce 1 own/0
         announce 2 own/1
         checked 1 signature
         submit 1 logs 1
         checked 2
         submit 2 logs 1
         status",
        expect![[r#"
            announce 1 own/0
                gossip 3 authors
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
                gossip announced own/0
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 own/1
                gossip announced own/1
                gossip capacity 522040 in 1022 blocks
                check 2 (offer 2)
            checked 1 signature
                gossip refused own/0: Signature
                discard offer 1
            submit 1 logs 1
                hash 3
            checked 2
                gossip capacity 524288 in 1024 blocks
                discard offer 2
                fence: another process writes this node's log
            submit 2 logs 1
                refuse 2: this node does not write any more: another process writes this node's log
            status
                fenced: another process writes this node's log; 3 members, 0 forks; received 0 blocks 0 backfills 0 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Signature: 1}; in flight 0 of 0 bytes; durable 2
        "#]],
    );
}

/// Plays `steps` after `c` was removed and has signed a second block `c1/1`. `admission` gives `d` its role.
fn after_removal(admission: &str, steps: &str) -> String {
    let script = format!(
        "make c 3 logs
         fork c 1 c1
         record a {admission} d
         record a remove c 3
         record d fork c/1 c1/1
         restart c 3
         {steps}"
    );
    super::peers::play(crate::Config::default(), &script)
}

#[test]
fn a_removed_key_voids_nothing_through_a_restricted_member() {
    let [b, d] = *b"bd";
    let takes_proof = |admission, sender| {
        after_removal(admission, &format!("announce 1 d/0 by {sender}\nchecked 1")).contains("store 1")
    };
    assert!(takes_proof("admit", d));
    assert!(!takes_proof("restricted", d));
    assert!(takes_proof("restricted", b), "full members must converge");

    let compares =
        |admission| after_removal(admission, &format!("announce 1 c1/1 by {d}\nchecked 1")).contains("look up c/1");
    assert!(compares("admit"));
    assert!(!compares("restricted"));
}
