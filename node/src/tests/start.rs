//! Tests of the state that a node recovers after a restart.

use expect_test::expect;

use vigil_crdt::control::{Control, ControlError, Op};
use vigil_model::{Class, ClassSet};

use super::author::{Author, entry, node};
use super::peers::recover;
use super::peers_check as check;
use crate::Config;

#[test]
fn a_removed_node_stays_fenced_when_it_starts_again() {
    check(
        "record b remove a 2
         make c 2 logs
         restart b 1 c 2
         submit 1 logs 1
         submit 2 logs 1
         pull 1 c 2 9",
        expect![[r#"
            restart b 1 c 2
                gossip 3 authors
                gossip log b: head 0, Open
                gossip log c: head 1, Open
                gossip log a: head 1, Ended(2)
                gossip capacity 524288 in 1024 blocks
            submit 1 logs 1
                fence: it was removed from the cluster on 1970-01-01T00:00:00Z
                refuse 1: this node does not write any more: it was removed from the cluster on 1970-01-01T00:00:00Z
            submit 2 logs 1
                refuse 2: this node does not write any more: it was removed from the cluster on 1970-01-01T00:00:00Z
            pull 1 c 2 9
                pull 1 of c 2..9
        "#]],
    );
}

#[test]
fn a_restart_knows_admissions_removals_and_forks() {
    check(
        "make d 2 logs
         make c 3 logs
         fork c 1 c1
         record b admit d
         record b remove e 0
         record b fork c/1 c1/1
         restart b 3 c 3 d 1
         announce 1 d/1
         announce 2 c/2
         status",
        expect![[r#"
            restart b 3 c 3 d 1
                gossip 4 authors
                gossip log d: head 0, Open
                gossip log b: head 2, Open
                gossip log c: head 2, Frozen(1)
                gossip log a: head 1, Open
                gossip capacity 524288 in 1024 blocks
            announce 1 d/1
                gossip announced d/1, taken
                gossip capacity 523164 in 1023 blocks
                check 1 (offer 1)
            announce 2 c/2
                gossip announced c/2
                discard offer 2
            status
                ok; 4 members, 1 forks; received 0 blocks 0 backfills 0 bytes, 0 duplicates, 0 dropped, 0 ahead, faults {Member: 1}; in flight 1 of 1124 bytes; durable 9
        "#]],
    );
}

#[test]
fn the_previous_epoch_is_the_one_sealed_last() {
    check(
        "epoch a a2 5
         make a2 4 logs clock 3000
         at 5000
         restart a2 4
         submit 1 logs 10
         hashed 1",
        expect![[r#"
            restart a2 4
                gossip 3 authors
                gossip log a: head 1, Open, closed
                gossip log a2: head 3, Open
                gossip capacity 524288 in 1024 blocks
            submit 1 logs 10
                hash 1
            hashed 1
                persist 1 as own/0, local seq 7, sealed 5000+0, epoch before ends at 3
        "#]],
    );
}

#[test]
fn what_would_not_count_in_a_forked_log_is_not_written() {
    let cluster = Control::cluster_of(&node('a'));
    let branch = |millis| {
        let mut own = Author::new('a', 9, cluster);
        own.seal(ClassSet::one(Class::Logs), millis, Vec::new());
        Box::new(own.blocks[0].0.clone())
    };
    let mut before = Author::new('a', 1, cluster);
    let addresses = Op::Addresses { addresses: vec!["site-a:7701".to_owned()] };
    before.seal(ClassSet::one(Class::Control), 1, entry(addresses.clone()));
    let sound = recover(Config::default(), std::slice::from_ref(&before), 0);
    assert_eq!(sound.admissible(&addresses), Ok(()));
    let fork = Op::Fork { lower: branch(1_000), upper: branch(2_000) };
    before.seal(ClassSet::one(Class::Control), 2, entry(fork));
    let forked = recover(Config::default(), &[before], 0);
    assert_eq!(forked.admissible(&addresses), Err(ControlError::LogForked));
    let removal = Op::remove(node('a'), [], "denials hold wherever they stand");
    assert_eq!(forked.admissible(&removal), Ok(()));
}
