//! Runs the scripts in `scripts/`, whose results were worked out from the definitions of the functions.

use vigil_promql::NameRemoval;

use crate::harness;

fn assert_passes(script: &str) {
    assert_passes_with(script, NameRemoval::Immediate);
    assert_passes_with(script, NameRemoval::Delayed);
}

fn assert_passes_with(script: &str, name_removal: NameRemoval) {
    let score = harness::run(script, name_removal);
    assert!(score.report.is_empty() && score.total > 0, "{}", score.report);
}

#[test]
fn selectors_and_subqueries() {
    assert_passes(include_str!("scripts/selectors.txt"));
}

#[test]
fn functions() {
    assert_passes(include_str!("scripts/functions.txt"));
}

#[test]
fn operators_and_aggregations() {
    assert_passes(include_str!("scripts/operators.txt"));
}

#[test]
fn histograms() {
    assert_passes(include_str!("scripts/histograms.txt"));
}

#[test]
fn names_are_removed_at_once() {
    assert_passes_with(include_str!("scripts/names.txt"), NameRemoval::Immediate);
}

#[test]
fn a_name_can_be_read_until_the_end_if_its_removal_is_delayed() {
    let script = r#"load 1m
  heat{i="1"} 2
  cold{i="1"} 3
eval instant at 0 label_replace(-heat, "__name__", "minus_$1", "__name__", "(.*)")
  minus_heat{i="1"} -2
eval instant at 0 count(-{i="1"})
  {} 2"#;
    assert_passes_with(script, NameRemoval::Delayed);
}

#[test]
fn wrong_expectations_fail() {
    let data = "load 1m\n a{i=\"1\"} 1\n a{i=\"2\"} 2\n h {{count:1 buckets:[1]}}\n";
    for case in [
        "sum(a)\n {} 3.001",
        "sum(a)\n {i=\"1\"} 3",
        "sum(a)",
        "sum(a)\n expect fail",
        "sum(a)\n expect warn\n {} 3",
        "sum(",
        "max(h)\n expect info msg: monotonicity",
        "max(h)\n expect no_info",
        "sort_desc(a)\n expect ordered\n a{i=\"1\"} 1\n a{i=\"2\"} 2",
        "h\n h {{count:1 buckets:[1] offset:1}}",
        "h\n h {{count:1 buckets:[1] counter_reset_hint:gauge}}",
    ] {
        let score = harness::run(&format!("{data}eval instant at 0 {case}"), NameRemoval::Immediate);
        assert_eq!((score.passed, score.total), (0, 1), "{case}");
    }
}
