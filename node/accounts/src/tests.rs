//! Tests of concurrent changes, unions of roles, and session signatures.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use vigil_crdt::control::{Change, Role};
use vigil_model::{Class, ClassSet, ClusterId, Timestamp};

use super::*;

const BEN: PersonId = PersonId([1; 16]);
const BLUE: GroupId = GroupId([2; 16]);

fn stored(id: PersonId) -> StoredPerson {
    let external = Some(External { provider: "ldap".into(), subject: "ben".into() });
    StoredPerson { id, created: Timestamp(0), profile: Some(Profile { external, ..Profile::default() }), erased: false }
}

fn directory<'a>(changes: impl IntoIterator<Item = &'a Change>) -> Directory {
    let changes = changes.into_iter().map(|change| (change.document.as_str(), &*change.bytes));
    Directory::new([stored(BEN), stored(PersonId([9; 16]))], changes)
}

/// After a common history, two nodes make their edits concurrently.
fn merged(past: &[Edit], one: &[Edit], other: &[Edit]) -> Directory {
    let mut ids = 1..;
    let mut after = |known: &[Change], edits: &[Edit]| {
        let mut all = known.to_vec();
        edits.iter().zip(&mut ids).for_each(|(edit, id)| all.push(directory(&all).change(edit, id)));
        all.split_off(known.len())
    };
    let past = after(&[], past);
    let all = [after(&past, one), after(&past, other), past].concat();
    let forward = directory(&all);
    let backward = directory(all.iter().rev());
    assert!(forward.people().eq(backward.people()) && forward.groups().eq(backward.groups()), "order must not matter");
    forward
}

fn ben(directory: &Directory) -> &Person {
    directory.person(&BEN).unwrap()
}

fn grant(role: Role, classes: &[Class], filter: &str) -> Grant {
    Grant { role, classes: classes.iter().copied().collect::<ClassSet>(), filter: filter.into() }
}

fn group(external: &[&str]) -> Edit {
    let external = external.iter().map(ToString::to_string).collect();
    Edit::Group(BLUE, Some(GroupSettings { name: "blue".into(), grant: Some(Grant::admin()), external }))
}

#[test]
fn the_more_restrictive_of_concurrent_changes_wins() {
    let [disable, enable] = [true, false].map(|disabled| Edit::Disabled(BEN, disabled));
    let both = [disable.clone(), enable];
    assert!(!ben(&merged(&both, &[], &[])).disabled);
    assert!(ben(&merged(&[], &[disable], &both)).disabled);

    let [add, remove] = [true, false].map(|is_member| Edit::Member(BLUE, BEN, is_member));
    let past = [group(&[]), add.clone()];
    assert_eq!(merged(&past, &[], &[]).admins().collect::<Vec<_>>(), [BEN]);
    assert!(ben(&merged(&past, std::slice::from_ref(&remove), &[remove.clone(), add])).groups.is_empty());
    assert_eq!(merged(&past, &[Edit::Group(BLUE, None)], &[group(&["x"])]).groups().count(), 0);
    let known = merged(&[], &[group(&["x", "y"])], &[group(&["y"])]).known_groups(&["X".into(), "Y".into()]);
    assert_eq!(known, BTreeSet::from([ExternalGroup::of("y")]));

    let role =
        |one: Option<Grant>, other| ben(&merged(&[], &[Edit::Role(BEN, one)], &[Edit::Role(BEN, other)])).grant.clone();
    let team = grant(Role::Reader, &[Class::Logs], "team:blue");
    assert_eq!(role(Some(team.clone()), Some(Grant::admin())), Some(team.clone()));
    assert_eq!(role(None, Some(Grant::admin())), None);
    assert_eq!(role(Some(team), Some(grant(Role::Writer, &[Class::Logs], ""))), None);
}

#[test]
fn disabling_reaches_the_account_that_the_other_side_made_for_the_same_person() {
    let directory = merged(&[], &[Edit::Disabled(BEN, true)], &[]);
    assert!(directory.people().all(|person| person.disabled));
    assert_eq!(directory.duplicates(ben(&directory)).len(), 2);
}

#[test]
fn a_voided_change_is_restated_only_to_allow_less() {
    let admin = Some(Grant::admin());
    let team = Some(grant(Role::Reader, &[Class::Logs], "team:blue"));
    let after = |counting: &[Option<Grant>], voided: &Option<Grant>| {
        let past: Vec<_> = counting.iter().map(|it| directory([]).change(&Edit::Role(BEN, it.clone()), 1)).collect();
        let lost = directory(&past).change(&Edit::Role(BEN, voided.clone()), 2);
        let now: Vec<&[u8]> = past.iter().map(|change| &*change.bytes).collect();
        let again = restated(&lost.document, &[&now[..], &[&*lost.bytes]].concat(), &now);
        ben(&directory(&past).with(again.iter().map(|bytes| (lost.document.as_str(), &bytes[..])))).grant.clone()
    };
    assert_eq!(after(std::slice::from_ref(&admin), &team), team);
    assert_eq!(after(std::slice::from_ref(&team), &admin), team);
    assert_eq!(after(&[], &admin), None);
}

#[test]
fn unreadable_records_grant_nothing() {
    let past = [directory([]).change(&Edit::Role(BEN, Some(Grant::admin())), 1)];
    let later = r#"{"id":2,"replaces":[1],"value":{"role":"admin","classes":["logs"],"filter":"","limit":1}}"#;
    for bytes in [later, "?"] {
        assert_eq!(ben(&directory(&past).with([(past[0].document.as_str(), bytes.as_bytes())])).grant, None);
    }
}

#[test]
fn a_union_of_roles_opens_nothing_that_none_of_them_opens() {
    let logs = Class::Logs;
    let audit = Class::Audit;
    let reader = |classes: &[Class], filter| grant(Role::Reader, classes, filter);
    for (one, other, union) in [
        (reader(&[logs], "a"), reader(&[logs], "b"), reader(&[logs], "(a\n) OR (b\n)")),
        (reader(&[logs], "a"), reader(&[logs, audit], ""), reader(&[logs, audit], "")),
        (reader(&[logs], ""), reader(&[logs, audit], "a"), reader(&[logs], "")),
        (reader(&[logs], "a"), reader(&[audit], "b"), reader(&[logs], "a")),
        (reader(&[logs], "a"), reader(&[audit], ""), reader(&[logs, audit], "a")),
    ] {
        assert_eq!(Grant::union(&[&one, &other]), Some(union), "{one:?} and {other:?}");
    }
    assert_eq!(Grant::union(&[]), None);
}

fn session(directory: &Directory) -> Session {
    Session::begin(SessionId([3; 16]), ben(directory), Method::Ldap, BTreeSet::new(), Timestamp(0))
}

#[test]
fn ending_all_sessions_reaches_those_that_began_concurrently() {
    let end = [Edit::EndSessions(BEN)];
    let before = merged(&[], &[], &[]);
    let after = merged(&end, &[], &[]);
    let both = merged(&[], &end, &end);
    assert!(after.holder(&session(&before)).is_none());
    assert!(before.holder(&session(&after)).is_some(), "a node that is behind accepts a newer session");
    assert!(both.holder(&session(&after)).is_none());
}

#[test]
fn a_session_is_valid_only_unchanged_in_its_cluster_and_before_it_expires() {
    let key = SigningKey::from_bytes(&[4; 32]);
    let cluster = ClusterId([5; 32]);
    let session = session(&directory([]));
    let text = session.sign(&cluster, &key);
    let minutes = |count: i64| Timestamp(count * 60_000_000_000);
    let verify = |text: &str, now| Session::verify(text, &cluster, |_| true, minutes(now));
    assert_eq!(verify(&text, 59), Some(session.clone()));
    assert_eq!(verify(&text, 60), None);
    assert_eq!(Session::verify(&text, &ClusterId([6; 32]), |_| true, minutes(0)), None);
    assert_eq!(Session::verify(&text, &cluster, |_| false, minutes(0)), None);
    for at in 0..text.len() {
        let other = if text.as_bytes()[at] == b'a' { "b" } else { "a" };
        assert_eq!(verify(&format!("{}{other}{}", &text[..at], &text[at + 1..]), 0), None, "letter {at}");
        assert_eq!(verify(&text[..at], 0), None);
    }
    assert_eq!(verify(&text, -11), None, "signed by a clock that is ahead");
    let endless = Session { ends: Timestamp::MAX, generation: u64::MAX, ..session.clone() };
    assert_eq!(verify(&endless.sign(&cluster, &key), 0), None);
    assert_eq!(endless.renewed(ben(&directory([])), minutes(0)).generation, 0);
    let last = session.renewed(ben(&directory([])), minutes(11 * 60 + 30)).sign(&cluster, &key);
    assert!(verify(&last, 12 * 60 - 1).is_some() && verify(&last, 12 * 60).is_none());
}
