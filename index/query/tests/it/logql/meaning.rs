//! Checks that a test means the same in the filter, which the index prunes by, as in a pipeline.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::select;

use super::event::Event;

const TESTS: [&str; 26] = [
    "a=\"x\"",
    "a!=\"x\"",
    "a=\"\"",
    "a!=\"\"",
    "a=~\"x|y.z\"",
    "a=~\"x|y\\\\.z\"",
    "a!~\"x.*\"",
    "a=~\".*\"",
    "a=~\".+\"",
    "a=~\"\"",
    "a=~\"|x\"",
    "a!~\".*z.*\"",
    "k_v=\"x\"",
    "k_v!=\"x\"",
    "k_v=\"\"",
    "k_v=~\"(x|y)\"",
    "k_v!~\"x|\"",
    "source=\"x\"",
    "source!=\"x\"",
    "level=\"x\"",
    "level=\"\"",
    "a > 5",
    "a <= 1.5s",
    "k_v != 7",
    "a == 7 or k_v=\"x\"",
    "a=\"x\" and (k_v > 5 or k_v=\"x\")",
];
const LINES: [&str; 11] = [
    "|= \"x\"",
    "!= \"x\"",
    "|= \"x\" or \"7\"",
    "!= \"x\" or \"7\"",
    "|~ \"x.z\"",
    "!~ \"(?i)X\"",
    "|~ \"x|y\"",
    "|> \"<_>y<_>\"",
    "!> \"x\"",
    "|= \"\"",
    "|= \"y.z\"",
];
const TEXTS: [&str; 9] = ["", "x", "y.z", "yaz", "7", "X", "1s", "2s", "xyz"];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn a_filter_finds_what_the_stages_let_pass(
        fields in btree_map(select(vec!["a", "k_v", "k.v", "msg", "source", "severity"]), select(&TEXTS[..]), 0..5),
        stream in select(vec!["", ",", "a,k_v", "k.v;source", "severity,source"]),
        message in select(&TEXTS[1..]),
        tests in vec(select(&TESTS[..]), 0..3), lines in vec(select(&LINES[..]), 0..3), elsewhere in any::<bool>(),
    ) {
        let mut event = Event(fields);
        event.0.insert(if elsewhere && !event.0.contains_key("msg") { "msg" } else { "message" }, message);
        event.0.insert("_stream_fields", stream);
        // The filter drops non-numeric values, whereas a pipeline reports an error for a pushed line.
        let tests = tests.iter().filter(|test| stream.is_empty() || !test.contains(' '));
        let stages: Vec<String> = tests.map(|test| format!("| {test}")).chain(lines.iter().map(|l| (*l).to_owned())).collect();
        // Tests after `decolorize` are not pushed down into the filter.
        let [filtered, staged] = ["", "| decolorize"].map(|first| event.answer(&format!("{{}} {first} {}", stages.join(" "))));
        prop_assert_eq!(filtered, staged, "{:?} of {:?}", stages, event.0);
    }
}
