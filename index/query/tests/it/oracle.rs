//! Verifies that the fast matcher agrees with the naive one.

use proptest::prelude::*;
use vigil_model::{Record, Timestamp};
use vigil_query::{Case, FieldTest, Filter, Glob, Matcher, Query, Set, parse};

use crate::support::{NOW, Owned, encode, filter, object, pattern, record, text};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3_000))]

    #[test]
    fn matcher_is_the_filter(filter in filter(), records in proptest::collection::vec(record(), 1..6)) {
        let matcher = Matcher::new(&filter);
        for bytes in &records {
            let record = Record::validate(bytes).expect("canonical");
            prop_assert_eq!(matcher.matches(&record), filter.matches(&record), "{} on {:?}", filter, record);
        }
    }

    /// Needles are taken from the text itself, so that many of them match.
    #[test]
    fn needles_from_the_haystack(hay in text(), more in text(), cut in any::<(usize, usize)>(), upper in any::<bool>(), in_list in prop::bool::weighted(0.3)) {
        let hay = format!("{hay}{more}");
        let chars: Vec<char> = hay.chars().collect();
        let from = cut.0 % (chars.len() + 1);
        let to = from + cut.1 % (chars.len() - from + 1);
        let needle: String = chars[from..to].iter().collect();
        let needle = if upper { needle.to_uppercase() } else { needle };
        let value = if in_list { Owned::List(vec![object(&hay)]) } else { Owned::Str(hay) };
        let bytes = encode(NOW, &[("f".to_owned(), value)]);
        let record = Record::validate(&bytes).expect("canonical");
        let texts = vec![needle.clone(), "a".to_owned()];
        let set = || Set::Values(texts.clone());
        for test in [
            FieldTest::Phrase(needle.clone()),
            FieldTest::Prefix(needle.clone()),
            FieldTest::CasedPhrase(needle.clone()),
            FieldTest::CasedPrefix(needle.clone()),
            FieldTest::Substring(needle.clone(), Case::Folded),
            FieldTest::Substring(needle.clone(), Case::Exact),
            FieldTest::Like(Glob::plain(&needle), Case::Folded),
            FieldTest::Like(Glob::plain(&needle).with_open_start(), Case::Folded),
            FieldTest::Like(Glob::plain(&needle).with_open_end(), Case::Folded),
            FieldTest::Like(Glob::plain(&needle).with_open_start().with_open_end(), Case::Folded),
            FieldTest::Like(Glob::new(&format!("*{needle}?*")), Case::Folded),
            FieldTest::Like(Glob::plain(&needle).with_open_start(), Case::Exact),
            FieldTest::In(set()),
            FieldTest::ContainsAll(set()),
            FieldTest::ContainsAny(set()),
            FieldTest::Sequence(texts.clone()),
            FieldTest::Sequence(vec![needle.clone(), needle]),
        ] {
            for filter in [Filter::field("f", test.clone()), Filter::any(test)] {
                prop_assert_eq!(Matcher::new(&filter).matches(&record), filter.matches(&record), "{} on {:?}", filter, record);
            }
        }
    }

    /// Many words are searched in one pass; some are taken from the text itself.
    #[test]
    fn any_of_many_words(hay in text(), more in text(), others in proptest::collection::vec(text(), 8..20), cut in any::<(usize, usize)>()) {
        let chars: Vec<char> = format!("{hay}{more}").chars().collect();
        let from = cut.0 % (chars.len() + 1);
        let to = from + cut.1 % (chars.len() - from + 1);
        let own: String = chars[from..to].iter().collect::<String>().to_uppercase();
        let words: Vec<String> = others.into_iter().chain([own]).filter(|word| !word.is_empty()).collect();
        let bytes = encode(NOW, &[("f".to_owned(), Owned::Str(chars.iter().collect()))]);
        let record = Record::validate(&bytes).expect("canonical");
        let each = words.iter().map(|word| Filter::any(FieldTest::Phrase(word.clone()))).collect();
        let set = || FieldTest::ContainsAny(Set::Values(words.clone()));
        for filter in [Filter::Or(each), Filter::any(set()), Filter::field("f", set())] {
            prop_assert_eq!(Matcher::new(&filter).matches(&record), filter.matches(&record), "{} on {:?}", filter, record);
        }
    }

    #[test]
    fn patterns_on_any_field(pattern in pattern(), hay in text(), more in text()) {
        let bytes = encode(NOW, &[("f".to_owned(), Owned::Str(format!("{hay}{more}")))]);
        let record = Record::validate(&bytes).expect("canonical");
        let filter = Filter::any(FieldTest::Regex(pattern));
        prop_assert_eq!(Matcher::new(&filter).matches(&record), filter.matches(&record), "{} on {:?}", filter, record);
    }

    /// A set is equivalent to testing its texts one by one.
    #[test]
    fn sets_are_their_texts(texts in proptest::collection::vec(text(), 0..4), record in record()) {
        let record = Record::validate(&record).expect("canonical");
        let each = |make: fn(String) -> FieldTest| {
            texts.iter().map(|text| Filter::field("a", make(text.clone())).matches(&record)).collect::<Vec<_>>()
        };
        let set = |make: fn(Set) -> FieldTest| {
            Matcher::new(&Filter::field("a", make(Set::Values(texts.clone())))).matches(&record)
        };
        prop_assert_eq!(set(FieldTest::In), each(FieldTest::Exact).contains(&true));
        if texts.iter().all(|text| !text.is_empty()) {
            prop_assert_eq!(set(FieldTest::ContainsAll), !each(FieldTest::Phrase).contains(&false));
            prop_assert_eq!(set(FieldTest::ContainsAny), each(FieldTest::Phrase).contains(&true));
        }
    }

    /// A filter's time range never excludes an event that the filter matches.
    #[test]
    fn time_range_loses_nothing(filter in filter(), record in record()) {
        let record = Record::validate(&record).expect("canonical");
        prop_assert!(!filter.matches(&record) || filter.time_range().contains(record.time()));
    }
}

fn matches(query: &str, time: &str, fields: &[(&str, Owned)]) -> bool {
    let fields: Vec<_> = fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
    let bytes = encode(time.parse().expect("RFC 3339"), &fields);
    let record = Record::validate(&bytes).expect("canonical");
    let query = parse(query, NOW).expect("valid");
    let found = query.filter.matches(&record);
    assert_eq!(Matcher::for_query(&query).matches(&record), found, "{query}");
    found
}

#[test]
fn events_match_as_the_guide_says() {
    let text = |text: &str| Owned::Str(text.to_owned());
    let fields = [
        ("message", text("Connection refused by 10.0.0.1:80 (dfs.DataNode) /var/log/a.txt")),
        ("status", Owned::Int(503)),
        ("size", text("12KiB")),
        ("took", text("1.5s")),
        ("tags", Owned::List(vec![text("blue green"), text("red")])),
        ("user", Owned::Null),
        ("since", text("2026-07-31")),
    ];
    let is = |query: &str| matches(query, "2026-08-01T11:58:00Z", &fields);
    for yes in [
        "connection",
        "CONNECTION refused",
        "\"connection refused\"",
        "conn*",
        "\"connection ref\"*",
        "10.0.0.1:80",
        "message:dfs.DataNode",
        "message:/var/log/a.txt",
        "status:503",
        "503",
        "status:=503",
        "status:=50*",
        "status:>5e2",
        "status>=503",
        "status:[500 TO 599]",
        "status:{502 TO 503]",
        "status:!=500",
        "size:>10KiB",
        "took:<2s",
        "took:>=1500ms",
        "tags:red",
        "tags:=\"blue green\"",
        "user:\"\"",
        "nobody:\"\"",
        "message:*",
        "NOT user:*",
        "message:(refused OR accepted)",
        "_time:5m",
        "_time:2026-08",
        "_time:[2026-08-01T11:58:00Z, 2026-08-01T11:58:01Z)",
        "*",
        "",
        "_time:>=2026-08-01 status:503",
        "since:<2026-08-01",
        "since:[2026-07 TO 2026-07]",
        "-absent",
        "!absent",
        "*onnec*",
        "message:*\"ON REF\"*",
        "c\"Connection refused\"",
        "message:c(Conn*)",
        "message:c*\"taN\"* OR c*\"taNode\"*",
        "i(CONNECTION)",
        "~\"refused by (\\d+\\.){3}\"",
        "message:/^connection/i",
        "message!~\"accepted\"",
        "status:~\"^5\\d\\d$\"",
        "message:like(\"connection*data?ode)*\") message:like(\"*.TXT\") status:like(503) tags:like(RED)",
        "message:cased_like(\"Connection*\")",
        "status:in(404, 503)",
        "tags:in(red)",
        "user:in(\"\", x)",
        "tags:contains_all(red, green)",
        "message:contains_any(accepted, refused)",
        "message:seq(connection, by, DataNode)",
        "status:len_range(3, 3)",
        "message:string_range(A, D)",
        "status:value_type(int) tags:value_type(list) tags:value_type(string) user:value_type(null)",
        "status:eq_field(status) status:le_field(status) status:lt_field(took)",
        "{status=\"503\", tags=~\"r.d\", took!=\"2s\", nobody=\"\", nobody=~\".*\", user!~\".+\"}",
        "_time:day_range[11:58, 11:59)",
        "_time:day_range[22:00, 12:00)",
        "_time:day_range[13:58, 13:59) offset 2h",
        "_time:week_range[Sat, Sat]",
        "_time:week_range[Fri, Fri] offset -12h",
        "since:week_range[Fri, Fri]",
        "_time:2026-08-02 offset 1d",
        "since:2026-08-01 offset 1d",
        "since:>=2026-08-01 offset 1d",
        "since:[2026 TO 2026-08-01]",
        "status in (503, 504) status not in (500, 502) status NOT IN (500, 502)",
    ] {
        assert!(is(yes), "{yes}");
    }
    for no in [
        "connect",
        "\"refused connection\"",
        "onnection*",
        "message:=connection",
        "message:=\"connection refused\"*",
        "status:>503",
        "status:{503 TO 599]",
        "status:!=503",
        "tags:\"green red\"",
        "user:*",
        "nobody:*",
        "nobody:!\"\"",
        "_time:1m",
        "_time:2026-07",
        "_time:>2026-08-01",
        "_time:<2026-08-01",
        "status:>abc503z OR size:\"\"",
        "took:>2s",
        "*:=refused",
        "since:>2026-07",
        "c\"connection\"",
        "message:c*\"ONNEC\"*",
        "message:*\"refused connection\"*",
        "~\"connection refused\"",
        "tags:contains_all(red, gree)",
        "message:seq(DataNode, connection)",
        "message:in(Connection, refused)",
        "message:like(connection) OR message:cased_like(\"connection*\") OR status:like(\"5?\")",
        "status:in[]",
        "status:len_range(4, inf)",
        "message:ipv4_range(10.0.0.0/8)",
        "user:~\".*\"",
        "nobody:len_range(0, 5)",
        "status:eq_field(nobody)",
        "{status=\"50\"}",
        "{nobody=~\".+\"}",
        "_time:day_range[08:00, 11:58)",
        "_time:week_range[Sun, Fri]",
        "_time:2026-08-02 offset 1h",
        "since:2026-07-31 offset 1d",
        "since:[2027 TO 2027-08-01]",
        "status:seq(50) OR status:seq(5, 3)",
    ] {
        assert!(!is(no), "{no}");
    }
}

#[test]
fn only_objects_in_lists_are_decoded() {
    let text = |text: &str| Owned::Str(text.to_owned());
    let error = r#"{"cause":{"stack":"at x\nBankTimeout: \"late\"\u0000nul \u001b[31mred C:\\temp"}}"#;
    let fields = [
        ("errors", Owned::List(vec![text(error)])),
        ("paths", Owned::List(vec![text(r"C:\new\table")])),
        ("message", text(r#"{"msg":"a\nline"}"#)),
    ];
    let is = |query: &str| matches(query, "2026-08-01T11:58:00Z", &fields);
    for test in ["BankTimeout", "Bank*", r#""x\nBankTimeout""#, r#"*`: "lat`*"#, "nul", "red", r"`C:\temp`"] {
        for field in ["", "errors:", "errors.cause:", "errors.cause.stack:"] {
            assert!(is(&format!("{field}{test}")) && !is(&format!("NOT {field}{test}")), "{field}{test}");
        }
    }
    assert!(is("new table nline") && !is("emp OR ew OR able OR line"));
    assert!(is("*one1* OR *two2* OR *three* OR *four* OR *five* OR *seven* OR *eleven* OR *twelve* OR *`\"late\"`*"));

    let bytes = encode(NOW, &fields.map(|(name, value)| (name.to_owned(), value)));
    let record = Record::validate(&bytes).expect("canonical");
    let policy = vigil_query::common::parse_policy("BankTimeout", NOW).expect("valid").filter;
    assert!(!policy.matches(&record) && !Matcher::new(&policy).matches(&record), "a verbatim policy keeps its meaning");
}

#[test]
fn a_letter_with_an_accent_is_another_letter() {
    let is = |query: &str, text: &str| matches(query, "2026-08-01T11:58:00Z", &[("a", Owned::Str(text.to_owned()))]);
    for text in ["un café", "un cafe\u{301}"] {
        assert!(is("café", text) && is("a:c\"café\"", text) && is("caf*", text), "{text}");
        assert!(!is("cafe", text) && !is("a:c\"cafe\"", text) && !is("a:seq(un, cafe)", text), "{text}");
    }
}

#[test]
fn a_number_is_one_word_of_a_sequence() {
    let is = |query: &str| matches(query, "2026-08-01T11:58:00Z", &[("delta", Owned::Int(-5))]);
    assert!(is("delta:seq(-5)") && !is("delta:seq(5)") && !is("delta:seq(\"-\", 5)"));
}

#[test]
fn an_empty_list_matches_no_comparison() {
    let empty = || Owned::List(vec![Owned::Str(String::new()), Owned::Str(String::new())]);
    let is = |query: &str| matches(query, "2026-08-01T11:58:00Z", &[("a", empty()), ("b", Owned::Str("x".to_owned()))]);
    assert!(!is("a:le_field(b)") && !is("a:lt_field(b)") && !is("b:le_field(a)") && !is("a:eq_field(a)"));
}

#[test]
fn addresses_are_read_as_such() {
    let is = |query: &str, text: &str| matches(query, "2026-08-01T11:58:00Z", &[("a", Owned::Str(text.to_owned()))]);
    for (query, inside, outside) in [
        ("a:ipv4_range(10.0.0.0/8)", "10.255.255.255", "11.0.0.0"),
        ("a:ipv4_range(10.1.2.3/32)", "10.1.2.3", "10.1.2.4"),
        ("a:ipv4_range(0.0.0.0/0)", "255.1.2.3", "::1"),
        ("a:ipv4_range(10.0.0.1, 10.0.0.3)", "::ffff:10.0.0.2", "10.0.0.4"),
        ("a:ip_range(fe80::/10)", "febf::1", "fec0::"),
        ("a:ip_range(::/0)", "10.0.0.1", "10.0.0.1:80"),
        ("a:ip_range(fe80::1-fe80::9)", "fe80:0::9", "fe80::a"),
    ] {
        assert!(is(query, inside) && !is(query, outside), "{query}");
    }
}

#[test]
fn an_event_of_this_very_moment_is_among_the_last_five_minutes() {
    assert!(matches("_time:5m", &NOW.to_string(), &[]));
    assert!(matches("_time:5m", &Timestamp(NOW.0 - 300_000_000_000).to_string(), &[]));
    assert!(!matches("_time:5m", &Timestamp(NOW.0 + 1).to_string(), &[]));
    assert!(!matches("_time:5m", &Timestamp(NOW.0 - 300_000_000_001).to_string(), &[]));
}

#[test]
fn the_query_range_applies_without_a_time_filter() {
    let bytes = encode(NOW, &[]);
    let record = Record::validate(&bytes).expect("canonical");
    let mut query: Query = parse("*", NOW).expect("valid");
    query.time.to = NOW;
    assert!(query.filter.matches(&record) && !Matcher::for_query(&query).matches(&record));
}
