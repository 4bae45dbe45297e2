//! Tests that a datagram becomes one event with all its header fields, and that several messages in one are split.

use expect_test::expect;
use vigil_ingest::{Batch, Datagrams, Format};
use vigil_model::Class;

use crate::{NOW, decoder_config};

fn show(format: Format, datagrams: &[&str]) -> String {
    let mut batch = Batch::new(Class::Logs);
    let mut reading = Datagrams::new(decoder_config(format));
    reading.stamp("from", "here");
    datagrams.iter().for_each(|datagram| reading.take(datagram.as_bytes(), NOW, &mut batch));
    assert_eq!(batch.rejects().count(), 0);
    let records = batch.take_rest();
    records
        .iter()
        .flat_map(|records| records.iter())
        .map(|record| format!("{:?}\n", record.expect("a record")))
        .collect()
}

#[test]
fn syslog_with_lines_inside() {
    let trace = "<11>Aug  1 12:00:00 web1 shop[7]: failed\n\tat a(b.java:1)\n\n\tat c\n";
    let two = "<13>Aug  1 12:00:01 web1 shop: one\r\n<14>Aug  1 12:00:02 web1 shop: two\n more\n\0";
    let shown = show(Format::Syslog, &[trace, two]);
    expect![[r#"
        1969-08-01T12:00:00Z {"from": Str("here"), "host.name": Str("web1"), "level": Str("error"), "log.syslog.facility.name": Str("user"), "log.syslog.priority": Int(11), "log.syslog.severity.name": Str("err"), "message": Str("failed\n\tat a(b.java:1)\n\n\tat c"), "process.name": Str("shop"), "process.pid": Int(7)}
        1969-08-01T12:00:01Z {"from": Str("here"), "host.name": Str("web1"), "level": Str("info"), "log.syslog.facility.name": Str("user"), "log.syslog.priority": Int(13), "log.syslog.severity.name": Str("notice"), "message": Str("one"), "process.name": Str("shop")}
        1969-08-01T12:00:02Z {"from": Str("here"), "host.name": Str("web1"), "level": Str("info"), "log.syslog.facility.name": Str("user"), "log.syslog.priority": Int(14), "log.syslog.severity.name": Str("info"), "message": Str("two\n more"), "process.name": Str("shop")}
    "#]].assert_eq(&shown);
    assert_eq!(show(Format::Detect, &[trace, two]), shown, "detection gives the same result");
}

#[test]
fn plain_text_and_records_one_a_line() {
    let datagrams = ["one\ntwo\r\n", "{\"a\":1}\n{\"a\":2}\n", "{\"a\":\n3}", "a=4 b=x\na=5 b=y\n"];
    expect![[r#"
        1970-01-01T00:00:01Z {"from": Str("here"), "message": Str("one\ntwo")}
        1970-01-01T00:00:01Z {"a": Int(1), "from": Str("here")}
        1970-01-01T00:00:01Z {"a": Int(2), "from": Str("here")}
        1970-01-01T00:00:01Z {"a": Int(3), "from": Str("here")}
        1970-01-01T00:00:01Z {"a": Str("4"), "b": Str("x"), "from": Str("here")}
        1970-01-01T00:00:01Z {"a": Str("5"), "b": Str("y"), "from": Str("here")}
    "#]]
    .assert_eq(&show(Format::Detect, &datagrams));
    assert_eq!(show(Format::Lines, &["one\ntwo\r\n"]).lines().count(), 1);
    assert_eq!(show(Format::Ndjson, &["{\"a\":1}\n{\"a\":2}\n"]).lines().count(), 2);
    assert_eq!(show(Format::Logfmt, &["a=4 b=x\na=5 b=y\n"]).lines().count(), 2);
}
