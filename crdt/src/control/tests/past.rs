//! Tests when a node that has joined holds what preceded its admission.

use super::*;

fn having_seen(seen: LogId, op: Op) -> ControlRecord {
    ControlRecord { seen: vec![(seen, 1)], ..record(op) }
}

#[test]
fn an_admission_lacks_its_past_until_every_log_before_it_has_arrived() {
    let records = [
        (place(0, 2, 0), having_seen(log(0, 1), admit(1))),
        (place(0, 1, 0), having_seen(log(0, 0), rename(0, "hq"))),
        (place(0, 0, 0), record(token(1, Role::Admin))),
    ];
    let has_past = [0, 1, 2, 3].map(|arrived| fold(&records[..arrived]).has_past_of_admission(&key(1)));
    assert_eq!(has_past, [false, false, false, true]);
    assert!(fold(&records[..0]).has_past_of_admission(&key(0)), "nothing precedes the founder");
}

#[test]
fn an_admission_does_not_wait_for_blocks_that_a_removal_has_cut_off() {
    let records = [
        (place(0, 0, 0), record(admit(2))),
        (place(0, 0, 1), having_seen(log(2, 0), admit(1))),
        (place(0, 0, 2), record(remove(2, 0))),
    ];
    assert!(!fold(&records[..2]).has_past_of_admission(&key(1)));
    assert!(fold(&records).has_past_of_admission(&key(1)));
}
