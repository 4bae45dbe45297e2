//! Tests of every action.

use expect_test::expect;

use super::*;

fn read(yaml: &str) -> (Vec<RelabelRule>, Vec<String>) {
    let (node, mut faults) = vigil_yaml::read(yaml);
    let rules = read_rules(&[node.unwrap()], "relabel_configs", &mut faults);
    (rules, faults.iter().map(ToString::to_string).collect())
}

fn apply(yaml: &str) -> String {
    let (rules, faults) = read(yaml);
    assert_eq!(faults, [""; 0]);
    let mut labels = Labels::default();
    for (name, value) in [("a", "foo"), ("b", "Bar"), ("meta_c", "baz")] {
        labels.set(name, value);
    }
    if relabel(&rules, &mut labels) == Verdict::Drop {
        return "dropped".to_owned();
    }
    labels.0.sort();
    labels.0.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
}

#[test]
fn every_action_has_its_documented_effect() {
    const UNCHANGED: &str = "a=foo b=Bar meta_c=baz";
    let cases = [
        ("{source_labels: [a, none, b], target_label: a}", "a=foo;;Bar b=Bar meta_c=baz"),
        (
            "{source_labels: [a], regex: 'f(?P<x>.)o', target_label: 'z${1}', replacement: '${x}$$'}",
            "a=foo b=Bar meta_c=baz zo=o$",
        ),
        ("{source_labels: [a], regex: 'o', target_label: b}", UNCHANGED),
        ("{source_labels: [none], target_label: b}", "a=foo meta_c=baz"),
        ("{source_labels: [a], target_label: b, replacement: }", "a=foo meta_c=baz"),
        ("{action: keep, source_labels: [a], regex: 'x|foo'}", UNCHANGED),
        ("{action: keep, source_labels: [a], regex: 'fo|x'}", "dropped"),
        ("{action: Drop, source_labels: [a, b], separator: '-', regex: 'foo-.*'}", "dropped"),
        ("{action: drop, source_labels: [a], regex: ''}", UNCHANGED),
        ("{action: keepequal, source_labels: [a], target_label: b}", "dropped"),
        ("{action: dropequal, source_labels: [a], target_label: b}", UNCHANGED),
        ("{action: dropequal, source_labels: [a], target_label: a}", "dropped"),
        // The MD5 of `baz` ends in 0xe44cf984c85f6e88.
        ("{action: hashmod, source_labels: [meta_c], target_label: a, modulus: 1000}", "a=976 b=Bar meta_c=baz"),
        ("{action: labelmap, regex: 'meta_(.+)'}", "a=foo b=Bar c=baz meta_c=baz"),
        ("{action: labeldrop, regex: '.'}", "meta_c=baz"),
        ("{action: labelkeep, regex: '.'}", "a=foo b=Bar"),
        ("{action: lowercase, source_labels: [b], target_label: a}", "a=bar b=Bar meta_c=baz"),
        ("{action: uppercase, source_labels: [b], target_label: b}", "a=foo b=BAR meta_c=baz"),
    ];
    for (rule, wanted) in cases {
        assert_eq!(apply(rule), wanted, "{rule}");
    }
}

#[test]
fn invalid_rules_are_refused_with_their_position() {
    let rules = [
        "{action: rename, target_label: a}",
        "{source_labels: [a]}",
        "{action: hashmod, target_label: a}",
        "{action: keep, regex: '('}",
        "{action: labeldrop, source_labels: [a]}",
        "{action: keep, source_label: [a]}",
    ];
    expect![[r#"
        1:10: relabel_configs: `action`: `rename` is not one of replace, keep, drop, keepequal, dropequal, hashmod, labelmap, labeldrop, labelkeep, lowercase, uppercase
        1:1: relabel_configs: this action needs `target_label`
        1:1: relabel_configs: `hashmod` needs a `modulus` above 0
        1:23: relabel_configs: `regex`: unclosed group
        1:1: relabel_configs: this action takes only `regex`, which is matched against the names of labels
        1:16: relabel_configs: unknown key `source_label`; did you mean `source_labels`?"#]].assert_eq(&rules.map(|rule| read(rule).1.join("; ")).join("\n"));
}
