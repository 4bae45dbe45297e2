//! Tests that detection goes on while an input is being written.

use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Multiline, Rule};
use vigil_model::{Class, Record, Records, Timestamp};

use crate::decoder_config;

const LINES: [&str; 6] = [
    "2026-03-04 05:06:07 ERROR [main] org.shop.Till - no change\n",
    "{\"asctime\":\"2026-03-04 05:06:07\",\"Message\":\"no change\"}\n",
    "Mar  4 05:06:07 web-1 till[7]: no change\n",
    "time=2026-03-04T05:06:07Z level=error msg=\"no change\"\n",
    "192.0.2.1 - - [04/Mar/2026:05:06:07 +0000] \"GET / HTTP/1.1\" 200 5\n",
    "E0304 05:06:07.000000       7 till.go:12] no change\n",
];

/// Feeds the bursts with a pause after each, and returns the events.
fn follow(bursts: &[&str]) -> Vec<String> {
    follow_joining(None, bursts)
}

fn follow_joining(multiline: Option<Multiline>, bursts: &[&str]) -> Vec<String> {
    let mut decoder = Decoder::new(DecoderConfig { lenient: true, multiline, ..decoder_config(Format::Detect) });
    decoder.keep_detecting();
    let mut batch = Batch::new(Class::Logs);
    let mut now = Timestamp(1_798_000_000_000_000_000);
    for burst in bursts {
        decoder.feed(burst.as_bytes(), now, &mut batch);
        now.0 += 5_000_000_000;
        decoder.idle(now, &mut batch);
    }
    let shown = |record: Record<'_>| {
        let time = (!record.time_assumed()).then(|| record.time());
        format!("{time:?} {:?}", record.fields().collect::<Vec<_>>())
    };
    batch.take_rest().iter().flat_map(Records::iter).flatten().map(shown).collect()
}

#[test]
fn after_a_banner_or_another_format_lines_are_read_as_in_a_file_of_their_own() {
    for before in LINES.into_iter().chain(["Starting shop\n", "Version: 1.2\n"]) {
        for line in LINES {
            for (earlier, later) in [(1, 1), (40, 1), (1, 40), (40, 40)] {
                let lines = line.repeat(later);
                let events = follow(&[&before.repeat(earlier), &lines, &lines]);
                assert_eq!(events[earlier..], follow(&[&lines, &lines]), "{earlier} of {before}{later} of {line}");
            }
        }
    }
}

#[test]
fn a_change_without_a_pause_is_noticed() {
    for line in LINES {
        let events = follow(&[&(LINES[0].repeat(40) + &line.repeat(40))]);
        assert_eq!(events[40..], follow(&[&line.repeat(40)]), "{line}");
    }
}

#[test]
fn a_message_that_quotes_another_format_stays_one_event() {
    let quoting = format!("{}a=1 b=2 c=3\n{{\"a\":1}}\n", LINES[0]);
    assert_eq!(follow(&[LINES[0], &quoting, &quoting]).len(), 3);
}

#[test]
fn one_structured_line_does_not_spoil_plain_text() {
    for line in LINES.into_iter().chain(["ERROR: no change\n"]) {
        let events = follow(&["Starting shop\n", line, "one more\ntwo more\n"]);
        assert_eq!(events[2..], follow(&["one more\ntwo more\n"]), "{line}");
    }
}

#[test]
fn the_header_of_a_table_waits_for_its_rows() {
    let [header, row] = ["time,till,sum\n", "2026-03-04 05:06:07,4,12\n"];
    assert_eq!(follow(&[header, row]), follow(&[&format!("{header}{row}")]));
}

#[test]
fn the_first_syslog_line_does_not_wait_for_a_nul_for_long() {
    let config = DecoderConfig { octets: true, ..decoder_config(Format::Syslog) };
    let mut batch = Batch::new(Class::Logs);
    let mut pausing = Decoder::new(config.clone());
    pausing.feed(b"<13>one\n", Timestamp(0), &mut batch);
    pausing.idle(Timestamp(0), &mut batch);
    assert_eq!(batch.accepted(), 1);

    let mut trickling = Decoder::new(config);
    trickling.feed(b"<13>one\n", Timestamp(0), &mut batch);
    trickling.feed(b"two\n", Timestamp(3_000_000_000), &mut batch);
    assert_eq!(batch.accepted(), 3);
}

#[test]
fn a_change_between_formats_that_begin_with_a_date_is_noticed() {
    for line in
        ["2026/03/04 05:06:07 [error] 7#7: *1 no change\n", "2026-03-04T05:06:07+00:00 web-1 till[7]: no change\n"]
    {
        let lines = line.repeat(5);
        assert_eq!(follow(&[&LINES[0].repeat(40), &lines])[40..], follow(&[&lines]), "{line}");
    }
}

#[test]
fn detection_does_not_split_what_the_settings_join() {
    let multiline = Multiline { rule: Rule::Start("^BEGIN".parse().unwrap()), lines: 100 };
    for line in LINES {
        let event = format!("BEGIN\n{}", line.repeat(4));
        assert_eq!(follow_joining(Some(multiline.clone()), &["BEGIN\n", &event, &event]).len(), 3, "{line}");
    }
}

#[test]
fn an_object_after_a_panic_is_parsed() {
    let logfmt = LINES[3].repeat(4);
    for object in ["{\"k\":1}\n", "{\"k\":1,\"msg\":\"with a=b c=d\"}\n"] {
        for after in ["", LINES[3], "panic: again\n"] {
            for pause in ["", "_"] {
                let text = format!("{logfmt}_panic: boom\n{pause}{object}{after}");
                let events = follow(&text.split('_').collect::<Vec<_>>());
                assert!(events[5].contains("(\"k\", Int(1))"), "{text}: {events:?}");
            }
        }
    }
}
