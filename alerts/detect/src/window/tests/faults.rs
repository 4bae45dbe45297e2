//! Tests of the errors and warnings for window rules.

use expect_test::{Expect, expect};

use crate::window::{is_own, read};

fn check_messages(text: &str, wanted: &Expect) {
    let document = vigil_yaml::read(text).0.expect("a document");
    let faults = match read(&document) {
        Ok(read) => read.warnings,
        Err(faults) => faults,
    };
    let lines: Vec<String> = faults.iter().map(|fault| format!("{fault}\n")).collect();
    wanted.assert_eq(&lines.concat());
}

fn when(when: &str, wanted: &Expect) {
    check_messages(&format!("title: T\nid: t\nquery: a\nwindow: 5m\nwhen: {when}\n"), wanted);
}

#[test]
fn all_faults_are_reported_at_once() {
    check_messages(
        "titel: T\nid: a b\nquery: 'a:('\nwindow: 5\nwhen: count\ngroup-by: {a: b}\nlevel: bad\n",
        &expect![[r#"
        1:1: `titel` is not a known key; did you mean `title`?
        1:1: `title` is missing: a one-line summary
        2:5: an id has at most 128 letters, digits, `-`, `_`, `.`
        3:8: a value is missing here (at byte 3); write "" for the empty text
        4:9: `5` is not a duration such as 500ms, 1s or 5m
        5:7: `count` has no threshold; write for example `count > 10`
        6:11: `group-by` must be a list, such as `[host, user]`
        7:8: `bad` is not a severity; they are informational, low, medium, high, critical
    "#]],
    );
    check_messages(
        "title: T\nid: t\nquery: a | stats count()\nwindow: 1s\nwhen: count > 1\nlearn: 1d\nbaseline: daily\n",
        &expect![[r#"
            3:8: a rule's filter cannot contain pipes; remove what follows `|` and use `when`
            4:9: `1s` must be between 10s and 7d
        "#]],
    );
    check_messages(
        "title: T\nid: t\nquery: _time:5m a\nwindow: 1m\nwhen: new user\nremember: 30d\ngrace: 1s",
        &expect![[r#"
        3:8: a rule is evaluated for every window; remove the `_time` filter
        6:11: `30d` is 43200 windows; the look-back must be 1 to 10000: choose another window
        7:8: `1s` is not between 15s and 1d; nodes need time to report their counts
    "#]],
    );
    let source = "title: T\nid: t\nquery: a\nwindow: 1m\nwhen: count > 1\nlogsource: ";
    check_messages(
        &format!("{source}windows"),
        &expect![[r#"
            6:12: `logsource` has `product`, `category`, `service`, or some of them
        "#]],
    );
    check_messages(
        &format!("{source}{{produkt: windows}}"),
        &expect![[r#"
            6:13: `produkt` is not a `logsource` key; there are `product`, `category`, `service`
        "#]],
    );
    check_messages(
        &format!("{source}{{product: [windows, linux], service: {{a: b}}, category: }}"),
        &expect![[r#"
        6:22: `product` must be one word, such as `windows`; make a rule for each
        6:49: `service` must be one word, such as `windows`; make a rule for each
        6:65: `category` must be one word, such as `windows`; make a rule for each
    "#]],
    );
    check_messages(
        "title: T\nid: t\nquery: a\nwindow: 1h\nwhen: deviation of count > 5\nbaseline: 6h\n",
        &expect![[r#"
        6:11: `6h` compares with 6 windows; at least 8 are needed
    "#]],
    );
    check_messages(
        "- a\n",
        &expect![[r#"
        1:1: a rule must be a map of keys and values, such as `title: Many refused payments`
    "#]],
    );
}

#[test]
fn an_invalid_threshold_lists_the_valid_forms() {
    when(
        "count",
        &expect![[r#"
        5:7: `count` has no threshold; write for example `count > 10`
    "#]],
    );
    when(
        "sum(bytes) > 1",
        &expect![[r#"
        5:7: `sum(bytes)` is not valid syntax here; write `sum of bytes`
    "#]],
    );
    when(
        "count() > 1",
        &expect![[r#"
        5:7: `count()` takes no parentheses here; write `count`
    "#]],
    );
    when(
        "many > 1",
        &expect![[r#"
            5:7: `many` is not a known aggregate; there are count, rate, sum of FIELD, avg of FIELD, min of FIELD, max of FIELD, median of FIELD, p99 of FIELD, different FIELD, share of 'FILTER', deviation of or anomaly of one of these, new FIELD, rarest FIELD, outlier by mix of FIELD
        "#]],
    );
    when(
        "sum of bytes > many",
        &expect![[r#"
        5:7: `many` is not a number here; write for example 10, 1.5, 10KB or 500ms
    "#]],
    );
    when(
        "rate > 5/day",
        &expect![[r#"
        5:7: `5/day` is not a number here; write for example 10/s, 100/m or 5000/h
    "#]],
    );
    when(
        "share of 'level:error' > 500%",
        &expect![[r#"
        5:7: `500%` is not a number here; write for example 5% or 0.05
    "#]],
    );
    when(
        "share of 'level:(' > 5%",
        &expect![[r#"
        5:7: the filter of the share: a value is missing here (at byte 7); write "" for the empty text
    "#]],
    );
    when(
        "new user > 1",
        &expect![[r#"
        5:7: `new` is not compared; write `when: new user`
    "#]],
    );
    when(
        "p101 of took > 1",
        &expect![[r#"
            5:7: `p101 of took` is not a known aggregate; there are count, rate, sum of FIELD, avg of FIELD, min of FIELD, max of FIELD, median of FIELD, p99 of FIELD, different FIELD, share of 'FILTER', deviation of or anomaly of one of these, new FIELD, rarest FIELD, outlier by mix of FIELD
        "#]],
    );
}

#[test]
fn likely_mistakes_get_a_warning() {
    when("count > 1", &expect![""]);
    when(
        "count < 1",
        &expect![[r#"
        5:7: this is evaluated when a window ends, with data from the nodes reachable then; the result may be retracted when other nodes reconnect
    "#]],
    );
    check_messages(
        "title: T\nid: t\nquery: '*ref* OR ~\"a.b\"'\nwindow: 10s\nwhen: share of '*x*' > 1%",
        &expect![[r#"
        5:7: this is evaluated when a window ends, with data from the nodes reachable then; the result may be retracted when other nodes reconnect
        4:9: each node writes a record for each group and window; a window of 1m or more writes fewer
        3:8: this scans the whole text of every event; name the field to search, such as `message:~"…"`
        5:7: the share scans the whole text of every event; name the field
    "#]],
    );
}

#[test]
fn sources_are_known_in_lower_case() {
    let rule = super::given::when("logsource: {product: Windows}\nwindow: 5m\nwhen: count > 1");
    assert_eq!(super::given::window(&rule).source.product.as_deref(), Some("windows"));
}

#[test]
fn sigma_documents_are_not_native_rules() {
    let own = |text: &str| is_own(&vigil_yaml::read(text).0.expect("a document"));
    assert!(own("title: T\nwhen: count > 1") && own("title: T"));
    assert!(!own("title: T\ndetection:\n  a: b") && !own("correlation:\n  type: event_count") && !own("- a"));
}
