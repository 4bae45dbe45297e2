//! Tests that an event is scrubbed after the last stage that changes its text, wherever `scrub` is listed.

use vigil_ingest::{DecoderConfig, Format, Pipeline, StageContext};
use vigil_model::tree::Node;

use super::{list, map, scalar};
use crate::{decoder_config, show};

/// Returns the effective order of the stages and their output for a JSON event.
fn run(stages: Vec<Node>, event: &str) -> (String, String) {
    let mut making = StageContext::bare();
    let pipeline = Pipeline::read(&list(stages), &mut making);
    assert_eq!(making.faults, []);
    let order = pipeline.dropped().map(|(name, _)| name).collect::<Vec<_>>().join(" ");
    (order, show(&DecoderConfig { pipeline: pipeline.into(), ..decoder_config(Format::Ndjson) }, event))
}

#[test]
fn the_implicit_stage_follows_decolorize() {
    let stages = vec![scalar("normalise"), scalar("decolorize")];
    let (order, stored) = run(stages, r#"{"message":"password\u001b[0m=tulip"}"#);
    assert_eq!(order, "normalise decolorize scrub");
    assert!(!stored.contains("tulip"), "{stored}");
}

#[test]
fn a_listed_stage_moves_with_its_options() {
    let stages = vec![
        map([("scrub", map([("fields", scalar("app.badge"))]))]),
        map([("parse", map([("format", scalar("json")), ("prefix", scalar("app.")), ("remove", scalar("true"))]))]),
        map([("drop", scalar("level:debug"))]),
    ];
    let (order, stored) = run(stages, r#"{"message":"{\"badge\":\"tulip\"}"}"#);
    assert_eq!(order, "scrub parse scrub drop");
    assert!(!stored.contains("tulip"), "{stored}");
}

#[test]
fn both_names_of_a_renamed_field_count() {
    let rename = map([("rename", map([("password", scalar("a")), ("b", scalar("secret"))]))]);
    let (order, stored) = run(vec![rename], r#"{"password":"tulip","b":"aster"}"#);
    assert_eq!(order, "scrub rename scrub");
    assert!(!stored.contains("tulip") && !stored.contains("aster"), "{stored}");
}

#[test]
fn removing_a_label_does_not_expose_its_value() {
    let stages = vec![map([("remove", scalar("name"))]), scalar("decolorize")];
    let (_, stored) = run(stages, r#"{"name":"password","value":"tulip"}"#);
    assert!(!stored.contains("tulip"), "{stored}");
}

#[test]
fn parsing_does_not_keep_a_password_as_a_field_name() {
    for event in [r#"{"message":"a=1 b=2 c=3 password: sunflower"}"#, r#"{"message":"a=1 b=2 c=3 mysql -psunflower"}"#]
    {
        let (_, stored) = run(vec![map([("parse", map([("format", scalar("logfmt"))]))])], event);
        assert!(stored.contains("true") && !stored.contains("sunflower"), "{stored}");
    }
}

#[test]
fn text_decoded_by_normalise_is_scrubbed() {
    // The last argument is `--password=tulip x`.
    let event = r#"{"message":"type=EXECVE msg=audit(1600000000.500:7): argc=2 a0=\"sh\" a1=2D2D70617373776F72643D74756C69702078"}"#;
    for (stages, expected) in [
        (vec![scalar("normalise"), scalar("scrub")], "normalise scrub"),
        (vec![scalar("scrub"), scalar("normalise")], "scrub normalise scrub"),
        (vec![map([("remove", scalar("a"))]), scalar("normalise")], "scrub remove normalise scrub"),
    ] {
        let (order, stored) = run(stages, event);
        assert_eq!(order, expected);
        assert!(stored.contains("--password=") && !stored.contains("tulip"), "{stored}");
    }
}

#[test]
fn stages_between_scrub_and_normalise_see_masked_values() {
    let scrub = || map([("scrub", map([("fields", scalar("user"))]))]);
    let event = r#"{"user":"ana","message":"password=tulip"}"#;
    let (order, stored) = run(vec![scrub(), map([("keep", scalar("-user:=ana"))]), scalar("normalise")], event);
    assert_eq!(order, "scrub keep normalise scrub");
    // The event is kept, and the second run leaves the masks of the first alone.
    assert_eq!(stored, run(vec![scrub()], event).1);
}

#[test]
fn normalise_does_not_copy_what_a_later_stage_takes_out() {
    const NAME: &str = "winlog.event_data.CommandLine";
    let event = r#"{"winlog":{"event_id":1,"channel":"C","event_data":{"CommandLine":"tulip","Image":"a"}}}"#;
    for later in [
        vec![map([("remove", scalar(NAME))])],
        vec![map([("set", map([(NAME, scalar("hidden"))]))])],
        vec![map([("scrub", map([("fields", scalar(NAME))]))])],
        vec![map([("rename", map([(NAME, scalar("b"))]))]), map([("remove", scalar("b"))])],
    ] {
        let (order, stored) = run(std::iter::once(scalar("normalise")).chain(later).collect(), event);
        assert!(stored.contains(r#""Image": "#) && !stored.contains("tulip"), "{order}: {stored}");
    }
}
