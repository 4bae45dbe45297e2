//! Tests of forward protocol messages as Fluentd and Fluent Bit write them.

use proptest::prelude::*;
use vigil_model::{Cause, Class, Record, Timestamp};

use super::{ForwardError, Message, Messages, Packing, Ping, digest, helo, pong};
use crate::limits::FORWARD_MESSAGE_BYTES_MAX;
use crate::{Batch, DecoderConfig, Format, Writer};

const NOW: Timestamp = Timestamp(1_785_585_600_000_000_000);

fn text(text: &str) -> Vec<u8> {
    assert!(text.len() < 32);
    [&[0xa0 | text.len() as u8], text.as_bytes()].concat()
}

/// `{"log": line, "n": 7, "k": {"pod": ["a", {"b": 1.5}]}}`
fn record(line: &str) -> Vec<u8> {
    let nested = [&[0x81][..], &text("pod"), &[0x92], &text("a"), &[0x81], &text("b"), &[0xca, 0x3f, 0xc0, 0, 0]];
    [&[0x83][..], &text("log"), &text(line), &text("n"), &[7], &text("k"), &nested.concat()].concat()
}

fn event_time(seconds: u32, nanos: u32) -> Vec<u8> {
    [&[0xd7, 0][..], &seconds.to_be_bytes(), &nanos.to_be_bytes()].concat()
}

fn unpack(packing: Packing, _: &[u8]) -> Result<Vec<u8>, Cause> {
    match packing {
        Packing::Gzip => Ok([&[0x92][..], &event_time(1, 2), &record("packed")].concat()),
        Packing::Zstd => Err(Cause::new("no zstd here")),
    }
}

fn shown(records: &[Record<'_>]) -> String {
    let line = |record: &Record<'_>| {
        let fields: String = record.fields().map(|(name, value)| format!(" {name}={value:?}")).collect();
        format!("{}{}{fields}\n", record.time().0, if record.time_assumed() { "?" } else { "" })
    };
    records.iter().map(line).collect()
}

/// Returns the events, rejects and acknowledgement of one message.
fn read(bytes: &[u8]) -> Result<(String, Option<Vec<u8>>), ForwardError> {
    let mut writer = Writer::new(DecoderConfig { format: Format::Lines, ..DecoderConfig::default() });
    let mut out = Batch::new(Class::Logs);
    let Some(mut message) = Message::read(bytes, &unpack)? else { return Ok(("heartbeat".to_owned(), None)) };
    while message.events(&mut writer, NOW, &mut out) {}
    let chunks = out.take_rest();
    let records: Vec<Record<'_>> = chunks.iter().flat_map(|chunk| chunk.iter().flatten()).collect();
    let rejects: String = out.rejects().named().iter().map(|reject| format!("! {}\n", reject.reason)).collect();
    Ok((shown(&records) + &rejects, message.ack()))
}

#[test]
fn a_deep_record_affects_only_itself() {
    for depth in [40, 100_000] {
        let deep = [&[0x81][..], &text("k"), &vec![0x91; depth], &[1]].concat();
        let entries = [record("one"), deep, record("two")].map(|record| [&[0x92, 1][..], &record].concat());
        let message = [&[0x92][..], &text("app"), &[0x93], &entries.concat()].concat();
        assert_eq!(Messages::default().next(&message), Ok(Some(message.len())));
        let (shown, _) = read(&message).expect("a message");
        let unread: Vec<bool> = shown.lines().map(|line| line.contains("parse_error")).collect();
        assert_eq!(unread, [false, true, false], "{shown}");
    }
}

#[test]
fn every_mode_gives_the_same_event() {
    let entry = [event_time(1, 2), record("one")].concat();
    let dated = [&[0x92][..], &event_time(1, 2), &[0x81], &text("m"), &[1]].concat();
    let modes = [
        [&[0x93][..], &text("app"), &entry].concat(),
        [&[0x92][..], &text("app"), &[0x91, 0x92], &entry].concat(),
        [&[0x93][..], &text("app"), &[0xc4, entry.len() as u8 + 1, 0x92], &entry, &[0x80]].concat(),
    ];
    for mode in modes {
        let (events, ack) = read(&mode).expect("a message");
        expect_test::expect![[r#"
            1000000002 k.pod=List([Str("a"), Str("{\"b\":1.5}")]) message=Str("one") n=Int(7) tag=Str("app")
        "#]]
        .assert_eq(&events);
        assert_eq!(ack, None);
    }
    let forms = [
        [&[0x93][..], &text("app"), &dated, &record("dated")].concat(),
        [&[0x92][..], &text("app"), &[0x91, 0x92], &dated, &record("dated")].concat(),
    ];
    for form in forms {
        let (events, _) = read(&form).expect("a message");
        expect_test::expect![[r#"
            1000000002 k.pod=List([Str("a"), Str("{\"b\":1.5}")]) message=Str("dated") metadata.m=Int(1) n=Int(7) tag=Str("app")
        "#]]
        .assert_eq(&events);
    }
    let packed = [&[0x92][..], &text("app"), &[0xc4, 3, 0x1f, 0x8b, 8]].concat();
    assert!(read(&packed).expect("a message").0.contains("message=Str(\"packed\")"));
}

#[test]
fn an_answer_repeats_the_name_of_the_chunk() {
    let options = [&[0x82][..], &text("size"), &[1], &text("chunk"), &text("p8n9")].concat();
    let message = [&[0x93][..], &text("app"), &[0x90], &options].concat();
    let expected = [&[0x81, 0xd9, 3][..], b"ack", &text("p8n9")].concat();
    assert_eq!(read(&message), Ok((String::new(), Some(expected))));
    assert_eq!(read(&[0xc0]), Ok(("heartbeat".to_owned(), None)));
}

#[test]
fn malformed_entries_are_kept_as_text() {
    let good = [&[0x92][..], &[5], &record("good")].concat();
    let list = [&[0x92][..], &text("t"), &[0x93], &good, &[0x91, 1], &good].concat();
    let (events, _) = read(&list).expect("a message");
    assert_eq!(events.matches("message=Str(\"good\")").count(), 2, "{events}");
    let unread = "message=Str(\"[1]\") parse_error=Str(\"an entry is not `[time, record]`\") tag=Str(\"t\")";
    assert!(events.contains(unread) && !events.contains('!'), "{events}");
    let cut = [&[0x92][..], &text("t"), &[0xc4, good.len() as u8 + 3], &good, &[0x92, 1, 0x82]].concat();
    let (events, _) = read(&cut).expect("a message");
    assert_eq!(events.lines().count(), 2, "{events}");
    assert!(events.contains("parse_error=Str(\"the entries are cut off\")") && !events.contains('!'), "{events}");
    // Everything after it is kept, in pieces that each fit an event.
    let lost = [&[0x92, 1, 0xdb, 0xff, 0xff, 0xff, 0xff][..], &[b'x'; 300_000]].concat();
    let cut = [&[0x92][..], &text("t"), &[0xc6], &(lost.len() as u32).to_be_bytes(), &lost].concat();
    let (events, _) = read(&cut).expect("a message");
    assert!(events.lines().count() > 1 && events.matches('x').count() >= 300_000, "{}", events.lines().count());
    let zstd = [&[0x92][..], &text("app"), &[0xc4, 4, 0x28, 0xb5, 0x2f, 0xfd]].concat();
    assert_eq!(read(&zstd), Err(ForwardError::Packed(Cause::new("no zstd here"))));
    let metrics = [&[0x93][..], &text("m"), &[0x90, 0x81], &text("fluent_signal"), &[1]].concat();
    assert!(matches!(read(&metrics), Err(ForwardError::Form(why)) if why.contains("metrics")));
}

#[test]
fn a_tag_of_the_record_stays_and_numbers_beyond_i64_are_kept() {
    let record = [&[0x82][..], &text("tag"), &text("own"), &text("big"), &[0xcf], &[255; 8]].concat();
    let (events, _) = read(&[&[0x93][..], &text("app"), &[5], &record].concat()).expect("a message");
    assert_eq!(events, "5000000000 big=Str(\"18446744073709551615\") forward.tag=Str(\"app\") tag=Str(\"own\")\n");
}

#[test]
fn a_key_is_proved_by_both_sides() {
    let proof = digest(b"salt", b"client", b"nonce", "secret");
    let ping = |proof: &str| {
        let texts = [text("client"), text("salt"), [&[0xd9, 128][..], proof.as_bytes()].concat(), text(""), text("")];
        Ping::read(&[&[0x96][..], &text("PING"), &texts.concat()].concat()).expect("a ping")
    };
    assert!(ping(&proof).knows(b"nonce", "secret"));
    assert!(!ping(&proof).knows(b"other", "secret") && !ping(&proof).knows(b"nonce", "other"));
    assert!(!ping(&"0".repeat(128)).knows(b"nonce", "secret"));
    assert!(helo(b"nonce").starts_with(b"\x92\xd9\x04HELO\x83"));
    let answer = pong(Some(&ping(&proof)), "vigil", b"nonce", "secret");
    let theirs = digest(b"salt", b"vigil", b"nonce", "secret");
    assert!(answer.ends_with(theirs.as_bytes()));
    assert!(!pong(None, "vigil", b"nonce", "secret").windows(128).any(|window| window == theirs.as_bytes()));
}

#[test]
fn a_message_without_end_is_refused_by_what_it_announces() {
    let announced = [&[0x92][..], &text("t"), &[0xc6], &(FORWARD_MESSAGE_BYTES_MAX as u32).to_be_bytes()].concat();
    assert_eq!(Messages::default().next(&announced), Err(ForwardError::TooLong));
    assert_eq!(Messages::default().next(b"\xc1"), Err(ForwardError::NotMsgpack));
}

proptest! {
    #[test]
    fn no_bytes_cause_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = read(&bytes);
        let _ = Ping::read(&bytes);
    }

    #[test]
    fn damage_is_an_event_or_is_reported(at in 0..100usize, byte: u8) {
        let entry = [event_time(1, 2), record("one")].concat();
        let mut message = [&[0x92][..], &text("app"), &[0x92, 0x92], &entry, &[0x92], &entry].concat();
        let at = at % message.len();
        message[at] = byte;
        let mut messages = Messages::default();
        if let Ok(Some(end)) = messages.next(&message) {
            let _ = read(&message[..end]);
        }
    }
}
