//! Tests of rejected rules and their error messages.

use expect_test::{Expect, expect};

use super::{read, rule};

#[track_caller]
fn check(texts: &[String], expected: Expect) {
    let faults = texts.iter().flat_map(|text| {
        let (rules, refused) = read(text);
        assert!(!refused.is_empty(), "{text} is refused, and not {rules:?}");
        refused.into_iter().map(|refused| format!("{refused}\n"))
    });
    expected.assert_eq(&faults.collect::<String>());
}

#[test]
fn selections_that_cannot_be_run() {
    let selections = [
        "f|contain: x",
        "f|contains|startswith: x",
        "f|i: x",
        "f|re: 'a(?=b)'",
        "f|re: 'a('",
        "f|cidr: 10.0.0.0/33",
        "f|gt: many",
        "f|hour: 25",
        "f|week: 54",
        "f|hour|day: 2",
        "f|exists: perhaps",
        "f|expand: '%nobody%'",
        "f|base64: 'a*'",
        "f|wide: a",
        "f|base64offset: a",
        "f|fieldref|endswith: g",
        "f|re|base64: g",
        "f|contains: null",
        "f: {a: 1}",
        "f: []",
        "'|gt': 1",
        "[]",
        "f|windash: '-a -b -c -d -e'",
    ];
    check(
        &selections.map(rule),
        expect![[r#"
        rules.yml:5:5: `contain` is not a Sigma 2.1 modifier
        rules.yml:5:5: `startswith` conflicts with the previous modifier: use two selections
        rules.yml:5:5: `i` is only allowed after `re`
        rules.yml:5:11: unsupported regular expression: look-around, including look-ahead and look-behind, is not supported
        rules.yml:5:11: unsupported regular expression: unclosed group
        rules.yml:5:13: `10.0.0.0/33` is not a CIDR block: write 10.0.0.0/8 or fe80::/10
        rules.yml:5:11: `many` is not a number
        rules.yml:5:13: this date part is out of range: `25`
        rules.yml:5:13: this date part is out of range: `54`
        rules.yml:5:5: only one part of a date can be compared
        rules.yml:5:15: `exists` must be true or false, not `perhaps`
        rules.yml:5:15: Vigil has no values for placeholders such as `%nobody%`: write the values out
        rules.yml:5:15: wildcards cannot be encoded: escape them with a backslash, or remove them
        rules.yml:5:13: UTF-16 modifiers cannot be used alone: add `base64` or `base64offset`
        rules.yml:5:21: too short for `base64offset`: no part of its encoding is the same at every offset
        rules.yml:5:5: `fieldref` cannot be combined with this modifier; compare the whole fields
        rules.yml:5:5: encoding and transforming modifiers only apply to text matching
        rules.yml:5:17: a value must be a single string
        rules.yml:5:8: a value must be a single string
        rules.yml:5:8: the list is empty: add a value
        rules.yml:5:12: this modifier needs a field: name one before the `|`
        rules.yml:5:5: the selection is empty: remove it, or add a field
        rules.yml:5:16: this value expands to more than 1000 texts
    "#]],
    );
}

#[test]
fn invalid_conditions() {
    let conditions =
        ["other", "sel and", "sel sel", "(sel", "2 of sel*", "1 of x*", "1 of", "sel | count() > 5", "not", "sel*"];
    let text = |condition: &str| format!("id: a\ndetection:\n  sel: {{a: 1}}\n  condition: {condition}\n");
    check(
        &conditions.map(text),
        expect![[r#"
        rules.yml:4:14: condition: there is no selection `other`; there are sel
        rules.yml:4:14: condition: the name of a selection is missing
        rules.yml:4:14: condition: `sel` found where `and` or `or` was expected
        rules.yml:4:14: condition: a `)` is missing
        rules.yml:4:14: condition: `2 of` is not known: write `1 of` or `all of`
        rules.yml:4:14: condition: `x*` matches no selection; there are sel
        rules.yml:4:14: condition: expected a selection pattern after `of`
        rules.yml:4:14: condition: aggregations after `|` are obsolete Sigma syntax; write a correlation
        rules.yml:4:14: condition: the name of a selection is missing
        rules.yml:4:14: condition: there is no selection `sel*`; there are sel
    "#]],
    );
}

#[test]
fn documents_other_than_rules_are_refused() {
    let texts = [
        "- a",
        "title: x",
        "detection: {s: {a: 1}, condition: s}",
        "id: a\nlevel: bad\ndetection: {s: {a: 1}, condition: s}",
        "id: a\ndetection: {s: {a: 1}}",
        "id: a\ndetection: {s: {a: 1}, timeframe: 5m, condition: s}",
        "id: a\ndetection: {s: {a: 1}, condition: s}\n---\nid: a\ndetection: {s: {a: 1}, condition: s}",
        "id: a\ndetection: \"",
    ];
    check(
        &texts.map(str::to_owned),
        expect![[r#"
        rules.yml:1:1: a rule must be a map of names and values
        rules.yml:1:1: `id` is missing: a permanent name, such as `payments-refused`
        rules.yml:1:1: `query` is missing: which events, such as `service:payments AND refused`
        rules.yml:1:1: `window` is missing: how long, such as `5m`
        rules.yml:1:1: `when` is missing: what must hold, such as `count > 50`
        rules.yml:1:1: `id` is missing: give the rule a UUID, which permanently identifies its alerts
        rules.yml:2:8: `bad` is not a severity; they are informational, low, medium, high, critical
        rules.yml:2:12: `condition` is missing
        rules.yml:2:35: `timeframe` is obsolete Sigma syntax; write a correlation with a `timespan`
        rules.yml:4:5: the id `a` is taken by rules.yml:1:1
        rules.yml:2:12: not readable as YAML: while scanning a quoted scalar, found unexpected end of stream
    "#]],
    );
}

#[test]
fn one_bad_rule_hides_no_other() {
    let good = |id: &str| format!("id: {id}\ndetection: {{s: {{a: 1}}, condition: s}}\n---\n");
    let (rules, refused) = read(&format!("{}{}{}", good("a"), "id: b\ndetection: {condition: s}\n---\n", good("c")));
    assert_eq!(rules.iter().map(|rule| rule.id.as_str()).collect::<Vec<_>>(), ["a", "c"]);
    assert_eq!((refused.len(), refused[0].at.line), (1, 5));
}

#[test]
fn a_rule_of_too_many_tests_is_refused() {
    let list = |value: &str, count| vec![value; count].join(", ");
    let refused = |selection: String, condition: String| {
        let text = format!("id: a\ndetection: {{s: {{{selection}}}, t: {{b: 1}}, condition: {condition}}}");
        let (rules, refused) = read(&text);
        assert!(rules.is_empty() && refused.len() == 1, "{refused:?}");
        assert!(refused[0].message.contains("more than 50000 tests"), "{refused:?}");
    };
    let thousand = || format!("a: [{}]", list("1", 1_000));
    refused(thousand(), vec!["s"; 51].join(" or "));
    refused(thousand(), vec!["1 of s*"; 51].join(" or "));
    // Each one alone would fit.
    refused(thousand(), format!("[{}]", list("s or s or s", 17)));
    // Each value expands to 625 strings, which count even if the condition does not reference them.
    refused(format!("a|windash: [{}]", list("'-a -b -c -d'", 81)), "t".to_owned());
    refused(format!("a|re: [{}]", list(r"'\w{10}'", 30)), "t".to_owned());
    refused(format!("a: {}", "x".repeat(20_000)), vec!["s"; 700].join(" or "));
}

#[test]
fn a_filter_that_would_multiply_without_end_is_refused() {
    let rules = (0..1_000).map(|n| format!("id: r{n}\ndetection: {{s: {{a: 1}}, condition: s}}\n---\n"));
    let values = vec!["1"; 1_100].join(", ");
    let filter = format!("title: f\nlogsource: {{}}\nfilter: {{rules: any, s: {{a: [{values}]}}, condition: not s}}");
    let (rules, refused) = read(&format!("{}{filter}", rules.collect::<String>()));
    assert_eq!((rules.len(), refused.len()), (1_000, 1));
    assert!(refused[0].message.contains("1000 rules with it have too many tests"), "{refused:?}");
}

#[test]
fn rule_text_is_limited_to_the_storable_size() {
    let long = format!("id: a\ndetection: {{s: {{a: {}}}, condition: s}}", "x".repeat(1024 * 1024));
    check(
        &[long],
        expect![[r#"
        rules.yml:1:1: longer than 1024 KiB: split it into several files
    "#]],
    );
}
