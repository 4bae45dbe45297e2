//! Verifies that partials round-trip and that malformed ones are rejected.

use vigil_model::{Record, Records, Timestamp};

use super::given::*;
use crate::window::{Partial, WindowError, Windows, read_partial, write_partial};

fn partials() -> Vec<Partial> {
    let tests = ["count > 1", "sum of size > 1", "p99 of size > 1", "share of 'size:1' > 5%", "new size"];
    let events: Vec<Event> = (0..9).map(|n| event(n, &[("size", &n.to_string())])).collect();
    tests.iter().flat_map(|test| counted(&[when(&format!("window: 1h\nwhen: {test}"))], &events)).collect()
}

fn written(partial: &Partial) -> Vec<u8> {
    let mut records = Records::default();
    write_partial(partial, &mut records).expect("small");
    records.raw(0).expect("one").to_vec()
}

#[test]
fn partials_are_read_as_written() {
    let partials = partials();
    assert!(partials.len() >= 5);
    for partial in partials {
        let bytes = written(&partial);
        let record = Record::validate(&bytes).expect("a record");
        assert_eq!(read_partial(&record, partial.log.node), Some(Ok(partial)));
    }
}

#[test]
fn other_records_are_passed_over() {
    let records = records(&[event(0, &[("event.action", "rule.match")]), event(0, &[("event.action", "rule.window")])]);
    let read = |n: usize| read_partial(&records.get(n).expect("there"), log(1, 1).node);
    assert_eq!(read(0), None);
    assert!(matches!(read(1), Some(Err(WindowError::Malformed(_)))));
}

#[test]
fn damaged_partials_are_refused_or_harmless() {
    let rules = [when("window: 1h\nwhen: new size"), when("window: 1h\nwhen: count < 1")];
    let mut windows = Windows::new(&rules, Timestamp(BEGIN));
    for partial in partials() {
        let bytes = written(&partial);
        for at in 0..bytes.len() {
            for flip in [1, 0x80, 0xff] {
                let mut damaged = bytes.clone();
                damaged[at] ^= flip;
                let Ok(record) = Record::validate(&damaged) else { continue };
                if let Some(Ok(partial)) = read_partial(&record, partial.log.node) {
                    windows.add(&partial);
                }
            }
        }
        windows.judge(Timestamp(BEGIN + 3 * HOUR), &last_seen(&[]));
    }
}

#[test]
fn partials_reveal_no_event_content() {
    let events = [event(0, &[("user", "marie-curie"), ("host", "radium")])];
    for test in ["new user", "different user > 0", "rarest template of user < 3"] {
        for partial in counted(&[when(&format!("group-by: host\nwindow: 1h\nwhen: {test}"))], &events) {
            let bytes = written(&partial);
            for text in [&b"marie"[..], b"radium"] {
                assert!(!bytes.windows(text.len()).any(|part| part == text));
            }
        }
    }
}
