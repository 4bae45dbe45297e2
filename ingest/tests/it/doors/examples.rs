//! Tests the rules by which a sender's fields and those of its line make one event.

use expect_test::expect;
use serde_json::{Value, json};
use vigil_ingest::limits::PUSHED_BYTES_MAX;
use vigil_ingest::protocols::bulk::{self, Outcome};
use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Pipeline, StageContext};
use vigil_model::limits::RECORD_FIELDS_MAX;
use vigil_model::tree::Node;
use vigil_model::{Class, Timestamp};

use super::agents::{Door, Sent};
use super::{NOW, Stored, detecting};
use crate::protocols::{decoded, shown};
use crate::scrub::{list, map, scalar};

const ERROR: &str = "2026-08-15 12:00:00 ERROR could not pay";
const TRACE: &str = "\tat shop.Pay.run(Pay.java:12)";

fn send(source: DecoderConfig, documents: &[Value]) -> (String, Vec<Outcome>) {
    let body: String = documents.iter().map(|document| format!("{{\"create\":{{}}}}\n{document}\n")).collect();
    let source = DecoderConfig { request_options: Door::Filebeat.options(), ..source };
    let (outcome, items) =
        decoded(source, |writer, out| bulk::bulk(body.as_bytes(), None, writer, NOW, out).expect("a valid body"));
    (shown(&outcome), items.into_iter().map(|item| item.outcome).collect())
}

fn messages(lines: &[&str]) -> Vec<Value> {
    lines.iter().map(|line| json!({ "message": line })).collect()
}

#[test]
fn an_earlier_installation_keeps_its_lines() {
    let (events, _) = send(DecoderConfig { detects_pushed_lines: false, ..detecting() }, &messages(&[ERROR, TRACE]));
    expect![[r#"
        arrived 2026-12-23T04:26:40Z {"message": Str("2026-08-15 12:00:00 ERROR could not pay")}
        arrived 2026-12-23T04:26:40Z {"message": Str("\tat shop.Pay.run(Pay.java:12)")}
    "#]]
    .assert_eq(&events);
}

#[test]
fn the_sender_wins_every_conflict_in_every_format() {
    let line = json!({"time": "2026-08-15T12:00:00Z", "message": "paid", "env": "dev", "source": "auth", "user": "al"});
    let time = "2026-08-15T13:00:00Z".parse::<Timestamp>().ok();
    for format in [Format::Detect, Format::Json, Format::Mixed] {
        let source = DecoderConfig { format, labels: vec![("env".to_owned(), "prod".to_owned())], ..detecting() };
        for door in Door::OF_AGENTS {
            let request = vec![Sent { file: 0, offset: 0, line: line.to_string(), time }];
            let [event] = &door.send(&[request], &source)[..] else { panic!("{door:?}: not one event") };
            assert_eq!((event.time, event.message.as_deref()), (time, Some("paid")), "{format:?}, {door:?}");
            assert!(event.has_word("/var/log/app/0.log"), "{format:?}, {door:?}: {event:?}");
            let names = ["user", "env", "env_extracted", "source_extracted", "time_extracted"];
            let values = ["al", "prod", "dev", "auth", "2026-08-15T12:00:00Z"];
            assert_eq!(names.map(|name| event.fields.get(name).map(String::as_str)), values.map(Some), "{door:?}");
        }
    }
}

#[test]
fn events_of_programs_are_neither_joined_nor_cut() {
    let lines = ["12:30 is booked", "  indented", "user=al action=login", r#"{"msg":"paid","level":"error"}"#];
    let with_level = lines.map(|line| json!({"message": line, "level": "info"}));
    let without = messages(&["ERROR: disk full", "user logged in", "user logged out", ""]);
    expect![[r#"
        arrived 2026-12-23T04:26:40Z {"level": Str("info"), "message": Str("12:30 is booked")}
        arrived 2026-12-23T04:26:40Z {"level": Str("info"), "message": Str("  indented")}
        arrived 2026-12-23T04:26:40Z {"action": Str("login"), "level": Str("info"), "message": Str("user=al action=login"), "user": Str("al")}
        arrived 2026-12-23T04:26:40Z {"level": Str("info"), "level_extracted": Str("error"), "msg": Str("paid")}
        arrived 2026-12-23T04:26:40Z {"level": Str("error"), "log.level": Str("ERROR"), "message": Str("disk full")}
        arrived 2026-12-23T04:26:40Z {"message": Str("user logged in")}
        arrived 2026-12-23T04:26:40Z {"message": Str("user logged out")}
    "#]].assert_eq(&send(detecting(), &[&with_level[..], &without].concat()).0);
}

#[test]
fn a_joined_document_names_the_first_of_its_event() {
    let of = |file: &str, line: &str| json!({"message": line, "file": file});
    let documents = [json!({"n": 1}), of("a", ERROR), of("b", ERROR), json!(7), of("a", ""), of("a", TRACE), json!({})];
    let (events, outcomes) = send(detecting(), &documents);
    expect![[r#"
        arrived 2026-12-23T04:26:40Z {"n": Int(1)}
        2026-08-15T12:00:00Z {"file": Str("a"), "level": Str("error"), "log.level": Str("ERROR"), "message": Str("could not pay\n\n\tat shop.Pay.run(Pay.java:12)")}
        2026-08-15T12:00:00Z {"file": Str("b"), "level": Str("error"), "log.level": Str("ERROR"), "message": Str("could not pay")}
        arrived 2026-12-23T04:26:40Z {}
        item 7: not a JSON object: invalid type: integer `7`, expected a JSON object at line 1 column 1
    "#]].assert_eq(&events);
    assert_eq!(outcomes[4..], [Outcome::Joined(1), Outcome::Joined(1), Outcome::Kept]);
}

#[test]
fn a_large_request_splits_no_stack_trace() {
    let trace = format!("{TRACE}{}", " ".repeat(1_000));
    let event = [ERROR, &trace, &trace, &trace, &trace];
    let count = PUSHED_BYTES_MAX / 4_000;
    let (_, outcomes) = send(detecting(), &messages(&event.repeat(count)));
    let expected = (0..5 * count).map(|n| if n % 5 == 0 { Outcome::Kept } else { Outcome::Joined(n - n % 5) });
    assert!(outcomes.into_iter().eq(expected));
}

#[test]
fn a_line_that_cannot_become_fields_of_one_event_stays_whole() {
    let many: serde_json::Map<String, Value> =
        (0..RECORD_FIELDS_MAX - 4).map(|n| (format!("f{n}"), json!(n))).collect();
    for line in [Value::Object(many), json!({"Records": [{"n": 1}, {"n": 2}]})].map(|line| line.to_string()) {
        let lines = [line.as_str(), TRACE];
        let request = lines.map(|line| Sent { file: 0, offset: 0, line: line.to_owned(), time: None });
        let stored = Door::Filebeat.send(&[request.into()], &detecting());
        let messages = Vec::from_iter(stored.iter().filter_map(|event| event.message.as_deref()));
        assert!(messages == lines || stored.len() == 1 && stored[0].has_word(TRACE) && stored[0].has_word("\"n\":2"));
    }
}

#[test]
fn a_named_time_field_may_be_in_the_line() {
    let source = DecoderConfig { time_field: Some("at".to_owned()), ..detecting() };
    let documents = [
        json!({"message": r#"{"at":"2026-08-15T12:00:00Z","msg":"in the line"}"#}),
        json!({"message": r#"{"msg":"beside it"}"#, "at": "2026-08-15T13:00:00Z"}),
        json!({"message": "nowhere", "n": 1}),
    ];
    expect![[r#"
        2026-08-15T12:00:00Z {"msg": Str("in the line")}
        2026-08-15T13:00:00Z {"msg": Str("beside it")}
        arrived 2026-12-23T04:26:40Z {"message": Str("nowhere"), "n": Int(1), "parse_error": Str("time field `at` is missing")}
    "#]].assert_eq(&send(source, &documents).0);
}

#[test]
fn lines_of_unknown_files_or_of_other_times_are_not_swallowed() {
    let at = |second: u32, line: &str| json!({"@timestamp": format!("2026-08-15T12:00:{second:02}Z"), "message": line, "file": "a"});
    let stamped = [at(0, ERROR), at(1, "for alice"), at(30, "bob has left")];
    let unnamed = messages(&[ERROR, TRACE, "carol has left"]);
    expect![[r#"
        2026-08-15T12:00:00Z {"file": Str("a"), "level": Str("error"), "log.level": Str("ERROR"), "message": Str("could not pay\nfor alice")}
        2026-08-15T12:00:30Z {"file": Str("a"), "message": Str("bob has left")}
        2026-08-15T12:00:00Z {"level": Str("error"), "log.level": Str("ERROR"), "message": Str("could not pay\n\tat shop.Pay.run(Pay.java:12)")}
        arrived 2026-12-23T04:26:40Z {"message": Str("carol has left")}
    "#]].assert_eq(&send(detecting(), &[&stamped[..], &unnamed].concat()).0);
}

#[test]
fn a_document_with_an_id_is_the_same_in_any_request() {
    let lines = [ERROR, TRACE, "hello\n", "ERROR: disk full", ""];
    let documents = Vec::from_iter((0..).zip(lines).map(|(id, line)| json!({"log": line, "event": {"id": id}})));
    let alone: String = documents.chunks(1).map(|document| send(detecting(), document).0).collect();
    assert_eq!(send(detecting(), &documents).0, alone);
}

#[test]
fn a_line_neither_passes_for_another_sender_nor_hides_a_secret() {
    let line =
        json!({"host": "db-1", "level": "error", "password": "swordfish", "logsource.product": "x", "msg": "hi"});
    let sent =
        json!({"message": line.to_string(), "host": {"name": "web-1"}, "log": {"level": "warn"}, "password": ""});
    expect![[r#"
        arrived 2026-12-23T04:26:40Z {"host.name": Str("web-1"), "host_extracted": Str("db-1"), "level_extracted": Str("error"), "log.level": Str("warn"), "logsource.product_extracted": Str("x"), "msg": Str("hi"), "password": Str(""), "password_extracted": Str("***REDACTED***")}
    "#]].assert_eq(&send(DecoderConfig { pipeline: Pipeline::usual(), ..detecting() }, &[sent]).0);
}

#[test]
fn the_header_of_a_named_format_wins_over_the_time_of_reading() {
    let sent = [json!({"@timestamp": "2026-12-01T00:00:00Z", "message": "Aug 15 12:00:00 web-1 named[1]: refused"})];
    let of = |format| send(DecoderConfig { format, ..detecting() }, &sent).0;
    expect![[r#"
        2026-12-01T00:00:00Z {"host.name": Str("web-1"), "log.syslog.appname": Str("named"), "message": Str("refused"), "process.name": Str("named"), "process.pid": Int(1), "time_extracted": Str("2026-08-15T12:00:00Z")}
        2026-08-15T12:00:00Z {"host.name": Str("web-1"), "log.syslog.appname": Str("named"), "message": Str("refused"), "process.name": Str("named"), "process.pid": Int(1)}
    "#]].assert_eq(&[Format::Detect, Format::Syslog].map(of).concat());
}

/// Feeds the lines of a container one by one. Returns the events, and which lines were held after each.
fn follow_pod(lines: &[(u32, &str, &str)]) -> (Vec<Stored>, Vec<Vec<u64>>) {
    let mut decoder = Decoder::new(DecoderConfig { format: Format::Cri, ..detecting() });
    let mut batch = Batch::new(Class::Logs);
    let mut held = Vec::new();
    for (second, stream, line) in lines {
        decoder.feed(format!("2026-08-15T12:00:{second:02}Z {stream} {line}\n").as_bytes(), NOW, &mut batch);
        assert!(decoder.follow(DecoderConfig { format: Format::Cri, ..detecting() }));
        held.push(decoder.held().expect("the format is known"));
    }
    decoder.idle(NOW, &mut batch);
    assert_eq!(decoder.held(), Some(Vec::new()));
    (Stored::all(&mut batch), held)
}

#[test]
fn a_pod_holds_the_lines_of_an_event_until_it_has_ended() {
    let (events, held) = follow_pod(&[
        (0, "stderr P", "2026-08-15 12:00:00 ERROR could not"),
        (0, "stderr F", " pay"),
        (0, "stderr F", "main.pay"),
        (0, "stderr F", "\tpay.go:12"),
        (0, "stderr F", "main.main"),
        (3, "stdout F", r#"{"msg":"one"}"#),
        (3, "stdout F", r#"{"msg":"two"}"#),
    ]);
    let messages = Vec::from_iter(events.iter().map(|event| event.message.as_deref().unwrap()));
    assert_eq!(messages, ["could not pay\nmain.pay\n\tpay.go:12\nmain.main", "one", "two"]);
    assert_eq!(held, [&[1][..], &[1, 2], &[1, 2, 3], &[1, 2, 3, 4], &[1, 2, 3, 4, 5], &[], &[]]);
}

fn with_stage(stage: Node) -> DecoderConfig {
    DecoderConfig { pipeline: Pipeline::read(&list(vec![stage]), &mut StageContext::bare()).into(), ..detecting() }
}

fn send_line(door: Door, line: &str, source: &DecoderConfig) -> Stored {
    let mut events = door.send(&[vec![Sent { file: 0, offset: 0, line: line.to_owned(), time: None }]], source);
    assert_eq!(events.len(), 1, "{door:?}");
    events.remove(0)
}

#[test]
fn the_client_of_a_stream_sees_what_a_stage_writes() {
    let source = with_stage(map([("set", map([("team", scalar("shop")), ("env", scalar("prod"))]))]));
    let event = send_line(Door::Loki, r#"{"user":"al","env":"dev","_msg":"other"}"#, &source);
    assert_eq!((event.fields["user"].as_str(), event.fields.get("_msg")), ("al", None));
    assert_eq!(Vec::from_iter(event.for_client().1.keys()), ["env", "filename", "message", "team"]);
}

#[test]
fn reading_a_line_reveals_nothing_that_a_pattern_masks() {
    let pattern = map([("name", scalar("account")), ("regex", scalar(r"acct=\d+|EMP-\d+"))]);
    let source = with_stage(map([("scrub", map([("patterns", list(vec![pattern]))]))]));
    for door in Door::OF_AGENTS.into_iter().chain(Door::OF_STREAMS).chain([Door::Pod]) {
        assert!(!send_line(door, "level=info acct=12345678", &source).has_word("12345678"), "{door:?}");
        let event = send_line(door, "level=warn by=EMP-12345678", &source);
        assert!(!event.has_word("12345678") && event.fields.contains_key("by"), "{door:?}");
    }
}

#[test]
fn syslog_reads_the_level_of_a_forwarded_line() {
    let lines = [
        "[ERROR] no",
        "ERROR:root:no",
        "10:00:00.123 [main] ERROR c.Pay - no",
        r#"level=error msg="db down" no"#,
        r#"{"@t":"2026-08-15T12:00:00Z","@mt":"db down","@l":"Error"}"#,
        r#"time=2026-08-15T12:00:00Z level=error msg="db down" user=al retry"#,
    ];
    for line in lines {
        assert_eq!(send_line(Door::Syslog, line, &detecting()).level.as_deref(), Some("error"), "{line}");
    }
    let level_of = |line| send_line(Door::Syslog, line, &detecting()).level;
    assert_eq!(level_of(r#"{"msg":"ticket opened","priority":"critical"}"#), level_of(r#"{"msg":"ticket opened"}"#));
    let prose = "the counter of ERROR lines is at 7";
    assert_eq!(send_line(Door::Syslog, prose, &detecting()).message.as_deref(), Some(prose));
}

#[test]
fn a_crash_or_an_event_below_a_routine_line_is_an_error_of_its_own() {
    let errors = [
        "Traceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: 7",
        "Segmentation fault (core dumped)",
        r#"{"level":"error","msg":"payment lost"}"#,
    ];
    for (level, error) in ["DEBUG", "INFO"].into_iter().flat_map(|level| errors.map(|error| (level, error))) {
        let text = format!("2026-08-15 12:00:00 {level} tick\n").repeat(4) + error;
        let sent = |line: &str| Sent { file: 0, offset: 0, line: line.to_owned(), time: None };
        let request = [Vec::from_iter(text.lines().map(sent))];
        for door in Door::all() {
            let levels = Vec::from_iter(door.send(&request, &detecting()).into_iter().map(|event| event.level));
            assert_eq!(levels[3..], [Some(level.to_lowercase()), Some("error".to_owned())], "{door:?}: {error}");
        }
    }
}

#[test]
fn an_event_with_fields_keeps_them_above_a_plain_line() {
    let events =
        [r#"{"level":"error","msg":"pay failed"}"#, r#"time=2026-08-15T12:00:00Z level=error msg="pay failed""#];
    let routine = "2026-08-15 12:00:00 INFO tick\n";
    for (before, event) in [0, 4].into_iter().flat_map(|count| events.map(|event| (count, event))) {
        let text = format!("{}{event}\nretrying\ngave up", routine.repeat(before));
        let sent = |line: &str| Sent { file: 0, offset: 0, line: line.to_owned(), time: None };
        let request = [Vec::from_iter(text.lines().map(sent))];
        for door in Door::all() {
            let stored = door.send(&request, &detecting());
            assert_eq!(stored[before].level.as_deref(), Some("error"), "{door:?}: {text}");
            assert!(stored.iter().any(|event| event.has_word("retrying")), "{door:?}: {text}");
        }
    }
}

#[test]
fn a_path_in_the_field_source_names_a_file() {
    let documents = [ERROR, "on a second line"].map(|line| json!({"message": line, "source": "/var/log/shop"}));
    assert_eq!(send(detecting(), &documents).0.lines().count(), 1);
}
