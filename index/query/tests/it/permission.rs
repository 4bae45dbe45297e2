//! Verifies that a permission admits exactly what it should.

use proptest::prelude::*;
use vigil_model::{Class, ClassSet, Record, Timestamp};
use vigil_query::{Matcher, Permission, parse};

use crate::support::{NOW, filter, record};

fn logs() -> ClassSet {
    ClassSet::one(Class::Logs)
}

#[test]
fn a_class_that_is_not_named_is_denied() {
    let permission = Permission::new(logs().with(Class::Audit), "", NOW).expect("empty");
    let query = parse("*", NOW).expect("VQL");
    assert!(permission.allow(query.clone(), Class::Logs).is_ok());
    let denied = permission.allow(query, Class::Control).expect_err("not named");
    assert_eq!(denied.to_string(), "events of class `control` are not for this token, only audit, logs");
    let none = Permission::new(ClassSet::NONE, "", NOW).expect("empty");
    assert!(none.allow(parse("*", NOW).expect("VQL"), Class::Logs).is_err());
}

#[test]
fn a_scope_is_a_filter_without_pipes() {
    let error = Permission::new(logs(), "host:a | limit 1", NOW).expect_err("a pipe");
    assert_eq!((error.span, error.message.as_str()), (7..16, "a scope cannot contain pipes"));
    assert!(Permission::new(logs(), "host:(", NOW).is_err());
    assert!(
        Permission::new(logs(), "  ", NOW)
            .is_ok_and(|all| all.allow(parse("a", NOW).expect("VQL"), Class::Logs).is_ok())
    );
}

#[test]
fn a_scope_that_an_earlier_release_accepted_stays_readable() {
    for filter in ["cpu:>90%", "v:>1.0_beta", "d:>2026/12/20", "v:>5m30"] {
        assert!(parse(filter, NOW).is_err() && Permission::new(logs(), filter, NOW).is_ok(), "{filter}");
    }
}

#[test]
fn no_limit_leaves_the_query_as_it_is() {
    let query = parse("* | stats count()", NOW).expect("VQL");
    let allowed = Permission::everything().allow(query.clone(), Class::Logs).expect("everything");
    assert_eq!(allowed.query(), &query, "what counts without reading goes on to do so");
}

#[test]
fn the_same_query_has_the_same_name_at_any_time() {
    let name = |scope: &str, class: Class, text: &str, now: i64| {
        let permission = Permission::new(ClassSet::ALL, scope, Timestamp(NOW.0 + now)).expect("VQL");
        permission.allow(parse(text, NOW).expect("VQL"), class).expect("every class").name().to_owned()
    };
    let first = name("_time:7d", Class::Logs, "a", 0);
    assert_eq!(first, name("_time:7d", Class::Logs, "a", 1_000_000_000));
    for other in
        [name("_time:8d", Class::Logs, "a", 0), name("", Class::Logs, "a", 0), name("_time:7d", Class::Audit, "a", 0)]
    {
        assert_ne!(first, other);
    }
    assert_ne!(first, name("_time:7d", Class::Logs, "b", 0));
}

proptest! {
    /// For any query, the results match both the query and the scope.
    #[test]
    fn a_permitted_query_finds_what_passes_both(allowed in filter(), scope in filter(), bytes in record()) {
        let record = Record::view(&bytes).expect("a record");
        let Ok(query) = parse(&allowed.to_string(), NOW) else { return Ok(()) };
        let Ok(permission) = Permission::new(logs(), &scope.to_string(), NOW) else { return Ok(()) };
        let own = Matcher::for_query(&query).matches(&record);
        let admitted = permission.admits(Class::Logs, &record);
        let permitted = permission.allow(query, Class::Logs).expect("its class");
        prop_assert_eq!(Matcher::for_query(permitted.query()).matches(&record), own && admitted);
        prop_assert!(!permission.admits(Class::Audit, &record));
    }
}
