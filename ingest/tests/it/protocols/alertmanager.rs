//! Tests of alerts as Prometheus sends them.

use expect_test::expect;
use vigil_ingest::Format;
use vigil_ingest::protocols::alertmanager::alertmanager;

use super::{agree, decoded, shown};
use crate::{NOW, decoder_config};

#[test]
fn every_alert_is_an_event_of_now() {
    let body = r#"[{"labels":{"alertname":"DiskFull","severity":"critical"},"annotations":{"summary":"no room"},
        "startsAt":"2001-01-01T00:00:00.000Z","endsAt":"0001-01-01T00:00:00.000Z","generatorURL":"http://p/x"},
        {"labels":{"alertname":"DiskFull"},"endsAt":"1970-01-01T00:00:00.500Z"}, 7]"#;
    let (outcome, tally) =
        decoded(decoder_config(Format::Detect), |writer, out| alertmanager(body.as_bytes(), writer, NOW, out));
    let tally = tally.expect("sound");
    agree(&outcome, tally);
    assert_eq!((tally.kept, tally.rejected), (2, 1));
    expect![[r#"
        1970-01-01T00:00:01Z {"annotations.summary": Str("no room"), "endsAt": Str("0001-01-01T00:00:00.000Z"), "generatorURL": Str("http://p/x"), "labels.alertname": Str("DiskFull"), "labels.severity": Str("critical"), "level": Str("fatal"), "message": Str("no room"), "startsAt": Str("2001-01-01T00:00:00.000Z"), "status": Str("firing")}
        1970-01-01T00:00:01Z {"endsAt": Str("1970-01-01T00:00:00.500Z"), "labels.alertname": Str("DiskFull"), "message": Str("DiskFull"), "status": Str("resolved")}
        item 3: not a JSON object: invalid type: integer `7`, expected a JSON object at line 1 column 1
    "#]].assert_eq(&shown(&outcome));
}

#[test]
fn body_must_be_a_list() {
    for (body, sound) in [("[]", true), ("", false), ("{}", false), ("[", false)] {
        let (_, answer) =
            decoded(decoder_config(Format::Detect), |writer, out| alertmanager(body.as_bytes(), writer, NOW, out));
        assert_eq!(answer.is_ok(), sound, "{body}");
    }
}
