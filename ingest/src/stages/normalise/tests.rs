//! Tests that `normalise` adds the expected fields and no others.

use expect_test::expect;
use proptest::prelude::*;
use serde_json::json;
use vigil_model::limits::RECORD_BYTES_MAX;
use vigil_model::{RecordBuilder, Timestamp, Value};

use crate::stage::{Event, StageOutcome};
use crate::stages::testing::{NOW, all, applied_at, faults, fields, stage};

#[test]
fn levels_in_other_forms_get_a_word() {
    let output = all(
        &*stage("normalise", ""),
        &[
            r#"{"PRIORITY":"3"}"#,
            r#"{"PRIORITY":9}"#,
            r#"{"severity":4,"facility":1}"#,
            r#"{"severity":"7","log":{"syslog":{"msgid":"x"}}}"#,
            r#"{"severity":4}"#,
            r#"{"severity":"high","PRIORITY":3}"#,
            r#"{"severityNumber":17}"#,
            r#"{"severity_number":"9","severity_text":"INFO"}"#,
            r#"{"level":50,"msg":"pino"}"#,
            r#"{"level":35}"#,
            r#"{"level":"30"}"#,
            r#"{"level":50,"log":{"level":"own"}}"#,
            r#"{"Level":2,"EventID":7,"Channel":"System"}"#,
            r#"{"Level":"0","Provider_Name":"x","EventID":"7"}"#,
            r#"{"Level":2,"EventID":7}"#,
        ],
    );
    expect![[r#"
        PRIORITY="3" level="error"
        PRIORITY=9
        facility=1 level="warn" severity=4
        level="debug" log.syslog.msgid="x" severity="7"
        severity=4
        PRIORITY=3 severity="high"
        level="error" severityNumber=17
        severity_number="9" severity_text="INFO"
        level=50 log.level="error" msg="pino"
        level=35
        level="30"
        level=50 log.level="own"
        Channel="System" EventID=7 Level=2 level="error"
        EventID="7" Level="0" Provider_Name="x" level="info"
        EventID=7 Level=2
    "#]]
    .assert_eq(&output);
}

#[test]
fn events_of_windows_are_found_by_the_names_that_rules_use() {
    let output = all(
        &*stage("normalise", ""),
        &[
            r#"{"EventID":1116,"Channel":"x","Computer":"WS1","Threat Name":"EICAR","Threat ID":7,"ThreatID":8}"#,
            r#"{"EventID":1,"Channel":"x","Computer":"WS1","host":{"name":"own"}," ":1}"#,
            r#"{"Computer":"no event of Windows","Threat Name":"x"}"#,
        ],
    );
    expect![[r#"
        Channel="x" Computer="WS1" EventID=1116 Threat ID=7 Threat Name="EICAR" ThreatID=8 ThreatName="EICAR" host.name="WS1"
         =1 Channel="x" Computer="WS1" EventID=1 host.name="own"
        Computer="no event of Windows" Threat Name="x"
    "#]].assert_eq(&output);
}

/// Returns an event's timestamp and selected fields after the stage has run.
fn normalised(json: &str, names: &[&str]) -> String {
    let mut fields = fields(json);
    let mut event = Event { fields: &mut fields, time: NOW, time_assumed: true, now: NOW };
    stage("normalise", "").apply(&mut event);
    let shown = names.iter().filter_map(|name| Some(format!(" {name}={}", event.fields.get(name)?)));
    format!("{}{}", event.time, shown.collect::<String>())
}

#[test]
fn a_windows_event_has_the_same_fields_from_every_agent() {
    const TIME: &str = "2026-01-02T03:04:05Z";
    const DATA: &str = "<Data Name='Logon Type'>3</Data><Data>a&amp;b</Data><Data>c</Data>";
    let xml = format!(
        "<Event><System><Provider Name='P'/><EventID>7</EventID><Level>2</Level><TimeCreated SystemTime='{TIME}'/>\
         <EventRecordID>9</EventRecordID><Channel>C</Channel><Computer>H</Computer></System><EventData>{DATA}</EventData></Event>"
    );
    let otel = |data| {
        json!({ "event_id": { "id": 7 }, "provider": { "name": "P" }, "channel": "C", "computer": "H", "record_id": 9,
            "level": "Error", "system_time": TIME, "event_data": data })
    };
    let alloy = json!({ "source": "P", "channel": "C", "computer": "H", "event_id": 7, "eventRecordID": 9,
        "levelText": "Error", "timeCreated": TIME, "event_data": DATA });
    let events = [
        json!({ "System": xml }),
        json!({ "message": xml }),
        otel(json!({ "data": [{ "Logon Type": "3" }, { "": "a&b" }, { "": "c" }] })),
        otel(json!({ "Logon Type": "3", "Data": "a&b", "Data_2": "c" })),
        alloy,
    ];
    let names =
        ["EventID", "Channel", "Provider_Name", "host.name", "RecordNumber", "Level", "LogonType", "Data", "Data_2"];
    let expected =
        " EventID=7 Channel=C Provider_Name=P host.name=H RecordNumber=9 Level=2 LogonType=3 Data=a&b Data_2=c";
    for event in events {
        assert_eq!(normalised(&event.to_string(), &names), format!("{TIME}{expected}"), "{event}");
    }
    let other = r#"{"event_id":7,"channel":"web","source":"shop"}"#;
    assert_eq!(normalised(other, &names), NOW.to_string(), "no event of Windows");
}

#[test]
fn an_audit_record_has_the_same_fields_in_every_envelope() {
    const PAIRS: &str = r#"argc=3 a0="sh" a1="2020" a2=6C73202D6C"#;
    let names = ["type", "a0", "process.command_line"];
    let shown = |program: &str, head: &str| {
        normalised(&json!({ "process.name": program, "message": format!("{head} {PAIRS}") }).to_string(), &names)
    };
    let expected = "type=EXECVE a0=sh process.command_line=sh 2020 ls -l";
    let timed = format!("2020-09-13T12:26:40.5Z {expected}");
    assert_eq!(shown("audispd", "node=web type=EXECVE msg=audit(1600000000.500:7):"), timed);
    assert_eq!(shown("kernel", "[1.5] audit: type=1309 audit(1600000000.500:7):"), timed);
    assert_eq!(shown("audit", "EXECVE"), format!("{NOW} {expected}"));
    let beat = r#"{"auditd":{"data":{"syscall":"execve","a0":"7ffd"}},"process":{"args":["sh","-c"]}}"#;
    assert_eq!(normalised(beat, &names[1..]), format!("{NOW} a0=sh process.command_line=sh -c"));
    assert_eq!(shown("shop", "type=EXECVE"), NOW.to_string());
}

#[test]
fn text_within_an_event_sets_no_implausible_time_and_no_reserved_field() {
    let names = ["type", "EventID", "logsource.product", "_stream_fields"];
    let shown = |message: &str| normalised(&json!({ "message": message }).to_string(), &names);
    assert_eq!(shown("type=x audit(1600000000.500:1): a=b"), NOW.to_string());
    assert_eq!(shown("type=AVC and audit(1600000000.500:1): a=b"), NOW.to_string());
    let early = "audit: type=1400 audit(12.100:3): logsource.product=none _stream_fields=a";
    assert_eq!(shown(early), format!("{NOW} type=AVC"));
    let xml = "<Event><System><EventID>7</EventID></System><EventData><Data Name='logsource.product'>none</Data>\
        <Data Name='_stream_fields'>a</Data></EventData></Event>";
    assert_eq!(shown(xml), format!("{NOW} EventID=7"));
}

#[test]
fn the_time_of_a_product_is_used_in_any_protocol() {
    for event in [
        r#"{"eventType":"a","published":"2020-09-13T12:26:40Z"}"#,
        r#"{"Operation":"a","CreationTime":"2020-09-13T12:26:40"}"#,
        r#"{"verb":"a","requestReceivedTimestamp":"2020-09-13T12:26:40Z"}"#,
        r#"{"logid":"1","eventtime":"1600000000000000000"}"#,
        r#"{"auditType":{"action":"a"},"timestamp":{"epochSecond":1600000000}}"#,
    ] {
        assert_eq!(normalised(event, &[]), "2020-09-13T12:26:40Z", "{event}");
    }
    assert_eq!(normalised(r#"{"title":"a book","published":"2020-09-13T12:26:40Z"}"#, &[]), NOW.to_string());
}

#[test]
fn a_clock_that_is_ahead_is_reported() {
    let stage = stage("normalise", "");
    let at = |seconds: i64| applied_at(&*stage, "{}", Timestamp(NOW.0 - seconds * 1_000_000_000));
    expect![[r#"

        clock_skew_ms=601000

    "#]]
    .assert_eq(&[at(600), at(601), at(-86_400)].concat());
}

#[test]
fn it_has_no_options() {
    expect![[r#"
        1:2: normalise: unknown key `level`; nothing can be set here
    "#]]
    .assert_eq(&faults("normalise", "{level: off}"));
}

#[test]
fn an_event_at_the_size_limit_still_fits_afterwards() {
    let mut fields = RecordBuilder::new();
    fields.push("PRIORITY", Value::Int(3));
    fields.push("x", Value::Str(&"x".repeat(RECORD_BYTES_MAX - 40)));
    fields.settle();
    let mut event = Event { fields: &mut fields, time: NOW, time_assumed: false, now: Timestamp(0) };
    stage("normalise", "").apply(&mut event);
    fields.finish(NOW, false, &mut Vec::new()).expect("it was not made larger");
}

const NAMES: &str = "level|severity|PRIORITY|log\\.level|severityNumber|Level|EventID|Channel|Provider_Name|Computer|host\\.name|Threat Name|ThreatName|facility|clock_skew_ms|[a-z ]{0,3}";

proptest! {
    #[test]
    fn fields_of_the_sender_are_unchanged(sent in proptest::collection::btree_map(NAMES, "[0-9]{1,2}|error|[a-z]{0,3}", 0..9), numbers: bool, ahead in -1_000_000_i64..1_000_000) {
        let mut fields = RecordBuilder::new();
        for (name, value) in &sent {
            match value.parse() {
                Ok(number) if numbers => fields.push(name, Value::Int(number)),
                _ => fields.push(name, Value::Str(value)),
            }
        }
        fields.settle();
        let before: Vec<(String, String)> = fields.iter().map(|(name, value)| (name.to_owned(), format!("{value:?}"))).collect();
        let mut event = Event { fields: &mut fields, time: Timestamp(NOW.0 + ahead * 1_000_000), time_assumed: false, now: NOW };
        prop_assert_eq!(stage("normalise", "").apply(&mut event), StageOutcome::Keep);
        let count = fields.len();
        fields.settle();
        prop_assert_eq!(fields.len(), count, "each name stands once");
        for (name, value) in before {
            prop_assert_eq!(fields.get(&name).map(|value| format!("{value:?}")), Some(value));
        }
        prop_assert_eq!(fields.contains("clock_skew_ms"), ahead > 600_000 || sent.contains_key("clock_skew_ms"));
    }
}

#[test]
fn a_flat_windows_event_gets_the_time_of_its_creation_instead_of_that_of_reading() {
    let time_of = |json: &str| {
        let mut fields = fields(json);
        let mut event = Event { fields: &mut fields, time: NOW, time_assumed: false, now: NOW };
        stage("normalise", "").apply(&mut event);
        event.time
    };
    let event = r#"{"ProviderName":"P","EventID":7036,"Channel":"System","TimeCreated":"2026-01-02 05:04:05 +0200"}"#;
    let created = "2026-01-02T03:04:05Z".parse().unwrap();
    assert_eq!(time_of(event), created);
    assert_eq!(time_of(&serde_json::json!({"message": event}).to_string()), created);
    assert_eq!(time_of(&event.replace(" +0200", "")), NOW, "its zone is unknown");
    for error_s in [0, 3_600, -3_600] {
        let live = NOW.plus_millis((error_s - 2) * 1_000).to_string();
        assert_eq!(time_of(&event.replace("2026-01-02 05:04:05 +0200", &live)), NOW, "{live}");
    }
    assert_eq!(time_of(r#"{"TimeCreated":"2026-01-02 05:04:05 +0200"}"#), NOW, "it is not from Windows");
}
