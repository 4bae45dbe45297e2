//! Tests of how stages transform a line and its labels.

use super::event::Event;

/// Returns the labels that the stages parse from a pushed line, or `None` if it is filtered out.
fn parsed(line: &'static str, stages: &str) -> Option<String> {
    let labels = Event::pushed(line).answer(&format!("{{}} {stages} | drop __error_details__"))?.parsed;
    Some(labels.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" "))
}

fn check(cases: &[(&'static str, &str, Option<&str>)]) {
    for (line, stages, expected) in cases {
        assert_eq!(parsed(line, stages).as_deref(), *expected, "{stages} of {line}");
    }
}

#[test]
fn json_flattens_objects_and_follows_paths() {
    let line = r#"{"a":1.50,"b":{"c-d":"x\ty","9":true},"list":[{"to":"OSL"},2],"none":null,"app":"other","a":2}"#;
    check(&[
        (line, "| json", Some("a=1.50 app_extracted=other b_9=true b_c_d=x\ty")),
        (
            line,
            r#"| json to="list[0].to", n="list[1]", list, c="b[\"c-d\"]", no="x.y""#,
            Some("c=x\ty list=[{\"to\":\"OSL\"},2] n=2 no= to=OSL"),
        ),
        (r#"{"lane":"fast","cut"#, "| json", Some("__error__=JSONParserErr lane_extracted=fast")),
        ("plain", "| json a", Some("__error__=JSONParserErr")),
        ("plain", r#"| json | __error__="""#, None),
        ("a=1", "| json | logfmt | drop __error__", Some("a=1")),
    ]);
}

#[test]
fn logfmt_skips_malformed_pairs_unless_it_is_strict() {
    let line = r#"a=1 bare =x b="q \"r\"" c=d=e k.v=2 a=3 z="open"#;
    check(&[
        (line, "| logfmt", Some("a=1 b=q \"r\" k_v=2")),
        (line, "| logfmt --strict", Some("__error__=LogfmtParserErr a=1")),
        (line, r#"| logfmt n="k.v", b"#, Some("b=q \"r\" n=2")),
    ]);
}

#[test]
fn patterns_expressions_and_packed_lines() {
    check(&[
        ("GET /a 200", "| pattern `<verb> <_> <code>`", Some("code=200 verb=GET")),
        ("GET /a", "| pattern `<verb> <path>?<query>`", Some("path=/a verb=GET")),
        ("GET /a", "| pattern `POST <path>`", Some("")),
        ("n 42", r"| regexp `(?P<app>\w) (?P<n>\d+)`", Some("app_extracted=n n=42")),
        (r#"{"_entry":"a=1","pod":"p","n":5}"#, "| unpack | logfmt", Some("a=1 pod=p")),
        (r#"{"pod":"p"}"#, "| unpack", Some("")),
        ("\x1b[33mWARN\x1b[0m x", r#"| decolorize |= "WARN x""#, Some("")),
    ]);
}

#[test]
fn non_numeric_label_is_an_error_and_a_missing_one_does_not_pass() {
    let line = "took=1.5s size=2KiB n=7 peer=10.0.0.7:443";
    let passes = |test: &str| parsed(line, &format!("| logfmt | {test} | keep nothing"));
    for test in ["took >= 1500ms", "size = 2048B", "n > 9 OR n < 8", "peer = ip(\"10.0.0.0/8\")"] {
        assert_eq!(passes(test).as_deref(), Some(""), "{test}");
    }
    for test in ["took > 2s", "none > 0", "none != ip(\"10.0.0.7\")", "took > 1 | __error__=\"\""] {
        assert_eq!(passes(test), None, "{test}");
    }
    assert_eq!(passes("n > 1s").as_deref(), Some("__error__=LabelFilterErr"));
}

#[test]
fn labels_are_renamed_formatted_and_dropped() {
    check(&[
        ("a=1", "| logfmt | label_format b=a, c=`{{.b}}!`, d=`{{.c}}`", Some("b=1 c=1! d=")),
        ("a=1 b=2", r#"| logfmt | drop a="1", b="1""#, Some("b=2")),
        ("a=1 b=2", r#"| logfmt | keep a=~"\\d", b="1""#, Some("a=1")),
        ("a=0", "| logfmt | label_format q=`{{div 1 .a}}`", Some("__error__=TemplateFormatErr a=0")),
    ]);
}

#[test]
fn a_pushed_line_has_its_own_labels_and_no_others() {
    let event = Event::pushed("x");
    let line = event.answer(r#"{app="shop", lane=""} | lane="slow""#).expect("it passes");
    assert_eq!(line.stream.keys().collect::<Vec<_>>(), ["app", "service_name"]);
    assert_eq!(line.metadata.keys().collect::<Vec<_>>(), ["detected_level", "lane"]);
    for query in [r#"{lane="slow"}"#, r#"{source="loki"}"#, r#"{host=~".+"}"#, r#"{} | source="loki""#] {
        assert_eq!(event.answer(query), None, "{query}");
    }
}

#[test]
fn fields_that_were_gained_from_the_line_change_no_answer() {
    let sent = Event::pushed(r#"{"level":"ERROR","user":"al"}"#);
    let mut read = sent.clone();
    read.0.extend([("_stream_fields", "app;only|lane|message|"), ("user", "al"), ("host", "web-1")]);
    let stages = ["", "| json", r#"| user="al""#, r#"| user="""#, r#"| lane="slow""#, r#"| json | user="al""#];
    for query in stages.map(|stages| format!(r#"{{app="shop"}} {stages}"#)) {
        assert_eq!(read.answer(&query), sent.answer(&query), "{query}");
    }
}

#[test]
fn a_parsed_label_may_be_named_like_the_field_of_the_line() {
    for (line, parser) in [(r#"{"message":"paid"}"#, "json"), ("message=paid", "logfmt")] {
        let answer = |stages| Event::pushed(line).answer(&format!(r#"{{app="shop"}} | {parser} | {stages}"#));
        assert!(answer(r#"message="paid""#).is_some() && answer(r#"message!="paid""#).is_none(), "{parser}");
        assert_eq!(answer(r#"line_format "{{.message}}""#).expect("it passes").line, "paid");
    }
}

#[test]
fn other_events_keep_their_fields_and_get_no_errors() {
    let event = Event([("message", "n=2 words"), ("n", "1"), ("severity", "warn"), ("took", "slow")].into());
    let line = event.answer(r#"{n="1"} | json | logfmt | __error__="" | level="warn""#).expect("it passes");
    assert_eq!((line.parsed["n_extracted"].as_str(), line.metadata["n"].as_str()), ("2", "1"));
    assert_eq!(event.answer("{} | json | took > 1s"), None);
}
