//! Tests of what a member that is being removed still depends on, and of what it refuses.

use vigil_crdt::control::{ColdObject, Control, Op};
use vigil_model::{Class, ClassSet, Hash, Timestamp};

use super::author::{Author, admit, entry, node};
use super::peers::recover;
use crate::{Config, Effects, Input, Node};

/// Returns node `a` with one block of events, which it may have listed as uploaded.
fn member(has_uploaded: bool) -> Node {
    let mut author = Author::new('a', 1, Control::cluster_of(&node('a')));
    author.seal(ClassSet::one(Class::Control), 1, entry(admit('b', Vec::new())));
    author.seal(ClassSet::one(Class::Logs), 2, Vec::new());
    if has_uploaded {
        let object = ColdObject {
            log: author.chain.log(),
            class: Class::Logs,
            from: 0,
            until: 3,
            records: 1,
            erased: 0,
            first: Timestamp(2),
            last: Timestamp(2),
            bytes: 99,
            hash: Hash::ZERO,
        };
        author.seal(ClassSet::one(Class::Control), 3, entry(Op::ColdObjects { objects: vec![object] }));
    }
    recover(Config::default(), &[author], 100)
}

#[test]
fn an_upload_drains_bodies_only_if_its_record_will_count() {
    let before = member(false);
    let after = member(true);
    let has_events =
        |trusted| after.undrained(&node('a'), trusted, &[].into()).bodies.iter().any(|body| body.1 == Class::Logs);
    assert!(has_events(before.control()));
    assert!(!has_events(after.control()));
}

#[test]
fn a_pause_refuses_changes_but_cannot_prevent_a_removal() {
    let mut member = member(false);
    let admission = admit('c', Vec::new());
    assert!(!member.is_too_late_for(&admission));
    member.handle(Input::Pause, Timestamp(200_000_000), &mut Effects::default());
    assert!(member.is_too_late_for(&admission));
    assert!(!member.is_too_late_for(&Op::remove(node('b'), [], "stolen")));
}
