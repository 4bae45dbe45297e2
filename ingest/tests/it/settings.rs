//! Tests of the settings for formats, timestamps and originals.

use std::sync::Arc;

use expect_test::expect;
use vigil_ingest::{DecoderConfig, NoFiles, NoNames, StageContext, read_formats, read_sources};
use vigil_model::tree::{Content, Entry, Node, Place};

use crate::{decode, decoder_config};

const AT: Place = Place { line: 1, column: 1 };

pub(crate) fn text(text: &str) -> Node {
    Node { at: AT, content: Content::Scalar(text.to_owned()) }
}

pub(crate) fn map(entries: &[(&str, Node)]) -> Node {
    let entry = |(key, value): &(&str, Node)| Entry { key: (*key).to_owned(), at: AT, value: value.clone() };
    Node { at: AT, content: Content::Map(entries.iter().map(entry).collect()) }
}

/// Returns the decoder config of a source with these keys, in settings that define the format `shop`.
fn source(keys: &[(&str, Node)]) -> DecoderConfig {
    let shop = map(&[
        ("name", text("shop")),
        ("pattern", text("^<<%{DATA:timestamp}>> %{WORD:level} (?P<message>(?s:.*))$")),
        ("begins", text("^<<")),
        ("time_format", text("%d.%m.%y %H-%M-%S")),
        ("levels", map(&[("SCHLIMM", text("error"))])),
    ]);
    let mut faults = Vec::new();
    let formats = read_formats(Some(&Node { at: AT, content: Content::List(vec![shop]) }), &mut faults);
    let resolver = Arc::new(NoNames);
    let mut making =
        StageContext { files: &NoFiles, resolver, host: Vec::new(), formats, faults, warnings: Vec::new() };
    let sources = read_sources(Some(&map(&[("ingest", map(keys))])), None, &mut making);
    assert!(making.faults.is_empty(), "{:?}", making.faults);
    let source = sources.all().find(|source| source.spec.name == "ingest").expect("it was named");
    DecoderConfig {
        source: None,
        pipeline: decoder_config(vigil_ingest::Format::Detect).pipeline,
        ..source.decoder_config.clone()
    }
}

fn shown(decoder_config: &DecoderConfig, body: &str) -> String {
    let mut shown = String::new();
    for record in decode(decoder_config, &[body.as_bytes()]).records() {
        shown += &if record.time_assumed() { "-".to_owned() } else { record.time().to_string() };
        record.fields().for_each(|(name, value)| shown += &format!(" {name}={value}"));
        shown.push('\n');
    }
    shown
}

#[test]
fn custom_formats_are_named_and_detected() {
    let body = "<<01.08.26 12-00-00>> SCHLIMM no money\n  at shop.pay\n<<01.08.26 12-00-01>> INFO paid\n";
    let named = shown(&source(&[("format", text("shop"))]), body);
    expect![[r#"
        2026-08-01T12:00:00Z level=error log.level=SCHLIMM message=no money
          at shop.pay
        2026-08-01T12:00:01Z level=info log.level=INFO message=paid
    "#]]
    .assert_eq(&named);
    assert_eq!(shown(&source(&[]), body), named);
}

#[test]
fn times_are_read_by_their_form_and_originals_are_kept() {
    let keys = [("time_field", text("at")), ("time_format", text("%d/%m/%Y %Hh%M")), ("original", text("true"))];
    let mut output = shown(&source(&keys), "{\"at\":\"02/08/2026 12h30\",\"a\":1}\n{\"at\":\"soon\"}\n");
    let keys = keys.into_iter().chain([("format", text("csv"))]).collect::<Vec<_>>();
    output += &shown(&source(&keys), "id,at\n7,02/08/2026 12h30\n8,03/08/2026 12h30\n");
    output += &shown(
        &source(&[("original", text("true"))]),
        "\u{1b}[1m2026-08-01 12:00:00\u{1b}[0m INFO [main] a.b.C - up\n",
    );
    expect![[r#"
        2026-08-02T12:30:00Z a=1 event.original={"at":"02/08/2026 12h30","a":1}
        - at=soon event.original={"at":"soon"} parse_error=time field `at` is not a time
        2026-08-02T12:30:00Z id=7
        2026-08-03T12:30:00Z id=8
        2026-08-01T12:00:00Z event.original=[1m2026-08-01 12:00:00[0m INFO [main] a.b.C - up level=info log.level=INFO log.logger=a.b.C message=up process.thread.name=main
    "#]].assert_eq(&output);
}
