//! Test vectors for each modifier and each kind of value.

use vigil_model::{Timestamp, Value};

use super::{event, finds, finds_in, match_of, rule, text};

#[track_caller]
fn check(selection: &str, found: &[&str], not_found: &[&str]) {
    for value in found {
        assert!(finds_in(selection, value), "{selection} finds {value}");
    }
    for value in not_found {
        assert!(!finds_in(selection, value), "{selection} does not find {value}");
    }
}

#[test]
fn a_value_is_the_whole_field_in_any_letter_case() {
    check("f: Whoami", &["whoami", "WHOAMI"], &["whoami.exe", "", "who"]);
    check(r"f: '*\net?.exe'", &[r"C:\NET1.exe"], &["net1.exe", r"C:\net.exe"]);
    check(r"f: '\\\\host\\share'", &[r"\\host\share"], &[r"\host\share"]);
    check(r"f: 'a\*'", &["a*"], &["ab"]);
    check("f: [a, b]", &["A", "b"], &["c", "ab"]);
    check("f: true", &["True"], &["1"]);
    assert!(finds("f: 4688", &[("f", Value::Int(4688))]) && finds("f: '4688'", &[("f", Value::Int(4688))]));
    assert!(finds("f: 4688", &[("f", text("4688"))]) && !finds("f: 4688", &[("f", Value::Int(46))]));
}

#[test]
fn contains_startswith_and_endswith_open_the_ends() {
    check("f|contains: Mimi", &["x mimikatz"], &["mi mi"]);
    check("f|startswith: 'adm_'", &["ADM_x", "adm_"], &["x adm_"]);
    check(r"f|endswith: '\cmd.exe'", &[r"C:\Windows\CMD.EXE"], &["cmd.exe", r"C:\cmd.exe "]);
    check(r"f|contains: 'C:\'", &[r"in C:\x"], &["in C:"]);
}

#[test]
fn all_asks_for_every_value() {
    check("f|contains|all:\n  - ' -a'\n  - ' -b'", &["x -b -a"], &["x -a"]);
    check("'|all':\n  - one\n  - two", &["two or one"], &["two"]);
}

#[test]
fn exists_asks_whether_the_field_is_there_at_all() {
    for value in [text("x"), text(""), Value::Null, Value::Int(0)] {
        assert!(finds("f|exists: true", &[("f", value)]) && !finds("f|exists: no", &[("f", value)]), "{value:?}");
    }
    assert!(!finds("f|exists: yes", &[]) && finds("f|exists: false", &[]));
}

#[test]
fn null_differs_from_the_empty_text() {
    assert!(finds("f: null", &[]) && finds("f: ~", &[("f", Value::Null)]) && !finds("f: null", &[("f", text(""))]));
    assert!(finds("f: ''", &[("f", text(""))]) && !finds("f: ''", &[]) && !finds("f: ''", &[("f", Value::Null)]));
    assert!(finds("f: [null, x]", &[]) && finds("f: [null, x]", &[("f", text("x"))]));
}

#[test]
fn cased_heeds_letter_case() {
    check("f|cased: Bob", &["Bob"], &["bob", "BOB"]);
    check("f|contains|cased: Bob", &["to Bob"], &["to bob"]);
}

#[test]
fn neq_matches_all_other_values() {
    check("f|neq: a", &["b", ""], &["a", "A"]);
    check("f|neq: [a, b]", &["c"], &["a", "b"]);
    check("f|contains|neq: a", &["b"], &["cab"]);
    assert!(finds("f|neq: a", &[]));
}

#[test]
fn windash_stands_for_every_dash() {
    check("f|contains|windash: ' -enc'", &["p -enc", "p /enc", "p –ENC", "p —enc", "p ―enc"], &["p _enc", "p enc"]);
    check("f|windash: '-a -b'", &["/a -b", "-a ―b"], &["a b"]);
    check("f|windash: 'a-b'", &["a-b"], &["a/b"]);
}

#[test]
fn expressions_find_something_and_heed_letter_case() {
    check(r"f|re: '\d{3}x'", &["a123xb"], &["12x", "123X"]);
    check("f|re|i: ^abc$", &["ABC"], &["ABCD"]);
    check("f|re|m: ^b$", &["a\nb\nc"], &["ab"]);
    check("f|re|s: a.b", &["a\nb"], &["ab"]);
    check("f|re: a.b", &["axb"], &["a\nb"]);
    check("f|re: [a1, b2]", &["xa1", "xb2"], &["a2"]);
}

#[test]
fn base64_encodes_the_value() {
    // "hello", "xhello" and "xyhello", with a suffix.
    check("f|base64|contains: hello", &["x aGVsbG8= y"], &["hello"]);
    check("f|base64offset|contains: hello", &["aGVsbG8h", "eGhlbGxvIQ==", "eHloZWxsbyE="], &["hello", "aGVs"]);
    check("f|base64: 'a\\*'", &["YSo="], &["YSog"]);
}

#[test]
fn utf16_goes_before_base64() {
    // "cmd" in the three forms.
    check("f|utf16le|base64: cmd", &["YwBtAGQA"], &["AGMAbQBk"]);
    check("f|wide|base64: cmd", &["YwBtAGQA"], &["Y21k"]);
    check("f|utf16be|base64: cmd", &["AGMAbQBk"], &["YwBtAGQA"]);
    check("f|utf16|base64: cmd", &["//5jAG0AZAA="], &["YwBtAGQA"]);
    check("f|wide|base64offset|contains: ab", &["eABhAGIA", "YQBiAA=="], &["YWI="]);
}

#[test]
fn numbers_are_compared_as_numbers() {
    for (selection, found) in [
        ("f|lt: 10", [true, false, false]),
        ("f|lte: 10", [true, true, false]),
        ("f|gt: 10", [false, false, true]),
        ("f|gte: 10.0", [false, true, true]),
    ] {
        let each = [9, 10, 11].map(|number| finds(selection, &[("f", Value::Int(number))]));
        assert_eq!(each, found, "{selection}");
        assert_eq!(["9", "10", "11"].map(|number| finds_in(selection, number)), found, "{selection}");
    }
    assert!(!finds("f|gt: 1", &[]) && !finds_in("f|gt: 1", "x"));
}

#[test]
fn parts_of_dates_are_numbers() {
    // A Saturday, the sixth day of week 31.
    let date = "2026-08-01T23:05:09Z";
    for (yes, no) in [
        ("minute: 5", "minute: 50"),
        ("hour: 23", "hour|lt: 23"),
        ("day: 1", "day|gt: 1"),
        ("week: 31", "week: 30"),
        ("month|gte: 8", "month: 1"),
        ("year: 2026", "year|lt: 2026"),
        ("week|lte: 31", "week|gt: 31"),
    ] {
        assert!(finds_in(&format!("f|{yes}"), date) && !finds_in(&format!("f|{no}"), date), "{yes}, {no}");
        let time = [("f", Value::Time(date.parse::<Timestamp>().expect("RFC 3339")))];
        assert!(finds(&format!("f|{yes}"), &time) && !finds(&format!("f|{no}"), &time), "{yes}, {no}");
    }
    assert!(finds_in("f|hour: 7", "2026-08-01 07:00:00") && !finds_in("f|hour: 7", "7"));
    assert!(finds_in("f|week: 53", "2021-01-03T00:00:00Z") && finds_in("f|week: 1", "2024-12-30T00:00:00Z"));
}

#[test]
fn addresses_lie_in_blocks() {
    check("f|cidr: 10.0.0.0/8", &["10.255.0.1"], &["11.0.0.1", "10.0.0.1:80"]);
    check("f|cidr: ['fe80::/10', 192.168.1.1]", &["fe80::1", "192.168.1.1"], &["fec0::1", "192.168.1.2"]);
}

#[test]
fn a_placeholder_without_expand_is_text() {
    check("f: '%admin%'", &["%admin%"], &["root"]);
}

#[test]
fn fieldref_compares_two_fields() {
    let fields = |g| [("f", text("x")), ("g", text(g))];
    assert!(finds("f|fieldref: g", &fields("x")) && !finds("f|fieldref: g", &fields("y")));
    assert!(finds("f|fieldref|neq: g", &fields("y")) && !finds("f|fieldref|neq: g", &fields("x")));
    assert!(!finds("f|fieldref: g", &[("f", text("x"))]));
}

#[test]
fn keywords_match_in_any_field() {
    let fields = [("a", text("x")), ("message", text("a Segfault at 7")), ("n", Value::Int(4711))];
    assert!(finds("- segfault", &fields) && finds("- 'seg*at'\n- other", &fields) && finds("- 4711", &fields));
    assert!(!finds("- message", &fields) && !finds("- x y", &fields));
}

#[test]
fn selections_are_maps_or_lists_of_them() {
    let fields = [("a", text("1")), ("b", text("2"))];
    assert!(finds("a: 1\nb: 2", &fields) && !finds("a: 1\nb: 3", &fields));
    assert!(finds("- a: 3\n- b: 2", &fields) && !finds("- a: 3\n- b: 3", &fields));
}

#[test]
fn conditions_join_selections() {
    let found = |condition: &str| {
        let text = format!(
            "id: a\ndetection:\n  s_yes: {{a: 1}}\n  s_no: {{a: 2}}\n  yes: {{b: 2}}\n  _no: {{b: 3}}\n  condition: {condition}\n"
        );
        let bytes = event(&[("a", super::text("1")), ("b", super::text("2"))]);
        let record = vigil_model::Record::validate(&bytes).expect("canonical");
        match_of(&text).filter.matches(&record)
    };
    for yes in [
        "yes",
        "s_yes and yes",
        "s_no or yes and s_yes",
        "not s_no",
        "1 of s_*",
        "any of them",
        "not all of s_*",
        "all of *yes",
        "(s_no or yes) and not (s_no or _no)",
        "yes AND NOT s_no",
        "[s_no, yes]",
    ] {
        assert!(found(yes), "{yes}");
    }
    for no in
        ["s_no", "not yes", "yes and s_no or _no", "all of s_*", "1 of *no", "all of them", "yes and not 1 of s_*"]
    {
        assert!(!found(no), "{no}");
    }
}

#[test]
fn a_rule_asks_for_its_source() {
    let text = rule("f: x") + "logsource: {product: Windows, category: process_creation, definition: none}\n";
    let source = match_of(&text).source;
    assert_eq!((source.product.as_deref(), source.category.as_deref()), (Some("windows"), Some("process_creation")));
}
