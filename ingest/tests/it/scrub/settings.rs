//! Tests that scrub settings take effect and that invalid ones are reported.

use vigil_ingest::scrub::Scrubber;

use super::{by, list, map, read, scalar, usual};

#[test]
fn each_recogniser_has_a_switch() {
    let text = "password=x a://b:c@d eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.abc AKIAIOSFODNN7EXAMPLE 4111111111111111 123-45-6789 \
        DE89370400440532013000 -----BEGIN PRIVATE KEY-----";
    let kinds = |scrubber: &Scrubber| -> Vec<String> {
        scrubber.explain(text).iter().map(|found| found.kind.name().to_owned()).collect()
    };
    let all = kinds(usual());
    assert_eq!(all, ["names", "urls", "jwt", "tokens", "cards", "ssn", "iban", "private_keys"]);
    for off in &all {
        let rest: Vec<String> = all.iter().filter(|kind| *kind != off).cloned().collect();
        assert_eq!(kinds(&by(&map([(off, scalar("off"))]))), rest, "{off}");
    }
    assert!(read(&scalar("off")).0.is_none());
    assert_eq!(kinds(&by(&scalar("on"))), all);
}

#[test]
fn names_are_added_and_kept() {
    let names = |names: &[&str]| list(names.iter().map(|name| scalar(name)).collect());
    let scrubber = by(&map([("fields", names(&["employee_pin"])), ("keep", names(&["refresh_token", "note"]))]));
    assert_eq!(
        scrubber.text("employeePin=1234 EMPLOYEE-PIN: 77 refresh_token=abc \"employee_pin\":\"x\" password=y"),
        "employeePin=***REDACTED*** EMPLOYEE-PIN: ***REDACTED*** refresh_token=abc \"employee_pin\":\"***REDACTED***\" \
            password=***REDACTED***"
    );
    assert_eq!(scrubber.explain_field("staff.employeePIN", "1").as_deref(), Some("***REDACTED***"));
    assert_eq!(scrubber.explain_field("note", "password=x"), None);
    assert_eq!(scrubber.explain_field("refreshToken", "x"), None);
}

#[test]
fn patterns_are_added() {
    let pattern = map([("name", scalar("employee")), ("regex", scalar(r"EMP-\d{6}")), ("with", scalar("EMP-***"))]);
    let usual = map([("name", scalar("badge")), ("regex", scalar(r"badge \d+ of password=\w"))]);
    let scrubber = by(&map([("patterns", list(vec![pattern, usual]))]));
    assert_eq!(scrubber.text("EMP-123456, EMP-12, x@EMP-654321"), "EMP-***, EMP-12, x@EMP-***");
    assert_eq!(scrubber.text("badge 7 of password=xyz!"), "***REDACTED***");
    assert_eq!(scrubber.explain("EMP-123456")[0].kind.name(), "employee");
}

#[test]
fn wrong_settings_are_reported() {
    let output = |node| read(&node).1.into_iter().map(|fault| fault.message).collect::<Vec<_>>().join("; ");
    let pattern = |regex: &str, with: &str| {
        let pattern = map([("name", scalar("p")), ("regex", scalar(regex)), ("with", scalar(with))]);
        map([("patterns", list(vec![pattern]))])
    };
    assert!(output(map([("cards", scalar("maybe"))])).contains("`maybe` is neither `on`, `partial` nor `off`"));
    assert!(output(map([("card", scalar("off"))])).contains("did you mean `cards`?"));
    assert!(output(map([("fields", scalar("123"))])).contains("it has no letter"));
    assert!(output(pattern("a(", "x")).contains("is not a valid regular expression"));
    assert!(output(pattern("a*", "x")).contains("matches the empty string"));
    assert!(output(pattern("[a-z]+", "gone")).contains("finds `gone` too"));
    assert!(output(map([("patterns", list(vec![map([("name", scalar("p"))])]))])).contains("`regex` is missing"));
    assert!(output(list(vec![])).contains("expected keys and values"));
}

#[test]
fn token_shapes_are_added() {
    let shapes = |prefix| {
        let shape = [("name", "shop"), ("prefix", prefix), ("alphabet", "hex"), ("min_length", "8")]
            .map(|(key, value)| (key, scalar(value)));
        map([("token_shapes", list(vec![map(shape)]))])
    };
    let scrubber = by(&shapes("shop_"));
    super::assert_masks(&scrubber, "«shop_0a1b2c3d» shop_0a1b shop_frontend");
    assert_eq!(scrubber.explain("shop_0a1b2c3d")[0].kind.name(), "shop");
    assert!(read(&shapes("")).1[0].message.contains("`prefix`"));
}

#[test]
fn commands_links_and_repeats_have_switches() {
    for (switch, text) in [
        ("commands", "mysql -ptulip"),
        ("links", "hooks.slack.com/services/T01/B02/tulip"),
        ("repeats", "secret=«Tulip2031», Tulip2031"),
    ] {
        super::assert_masks(&by(&map([(switch, scalar("off"))])), text);
    }
}
