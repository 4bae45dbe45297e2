//! Tests that files are parsed as a person would read them, and that ambiguities are reported.

use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Pipeline, assumptions};
use vigil_model::{Class, Record, Timestamp};

use crate::{decode_at, decoder_config};

/// Late December 2026, so that no date in that year is ruled out as being in the future.
const NOW: Timestamp = Timestamp(1_798_000_000_000_000_000);

pub(crate) fn events(format: Format, body: &str) -> Vec<String> {
    let outcome = decode_at(&decoder_config(format), &[body.as_bytes()], NOW);
    assert!(outcome == decode_at(&decoder_config(format), &body.as_bytes().chunks(7).collect::<Vec<_>>(), NOW));
    let shown = |record: &Record<'_>| {
        let fields: String = record.fields().map(|(name, value)| format!(" {name}={value:?}")).collect();
        format!("{}{}", record.time(), fields.replace('"', ""))
    };
    outcome.records().iter().map(shown).collect()
}

/// Asserts that there is one event per expectation, containing each of its words.
pub(crate) fn check(format: Format, body: &str, expected: &[&str]) {
    let events = events(format, body);
    assert_eq!(events.len(), expected.len(), "{events:?}");
    for (event, words) in events.iter().zip(expected) {
        assert!(words.split(' ').all(|word| event.contains(word)), "{event} lacks {words}");
    }
}

#[test]
fn a_late_line_proves_the_order_of_day_and_month() {
    for (format, head, tail) in
        [(Format::Detect, "", " INFO x"), (Format::Log, "", " x"), (Format::Csv, "Time,m\n", ",x")]
    {
        let line = |date| format!("{date}/2026 01:00:00{tail}\n");
        let early = head.to_owned() + &line("12/04").repeat(300);
        let late = line("13/04") + &line("01/05");
        check(format, &(early.clone() + &late), &[vec!["2026-04-12"; 300], vec!["2026-04-13", "2026-05-01"]].concat());

        // A live stream does not wait for an unambiguous date, and switches order when one arrives.
        let mut decoder = Decoder::new(decoder_config(format));
        let mut batch = Batch::new(Class::Logs);
        decoder.feed(early.as_bytes(), NOW, &mut batch);
        decoder.feed(line("12/04").as_bytes(), Timestamp(NOW.0 + 3_000_000_000), &mut batch);
        assert!(batch.accepted() >= 300);
        decoder.feed(late.as_bytes(), NOW, &mut batch);
        decoder.finish(NOW, &mut batch);
        assert_eq!(batch.accepted(), 303);
        let chunks = batch.take_rest();
        let last = chunks.iter().flat_map(|chunk| chunk.iter().flatten()).last().expect("an event");
        assert_eq!(last.time().to_string(), "2026-05-01T01:00:00Z");
    }
}

#[test]
fn rows_may_end_with_a_carriage_return() {
    let body = "Time,m\r2026-08-01 12:00:00,\"a\nb\"\r2026-08-01 12:00:01,c\r";
    check(Format::Csv, body, &[r"12:00:00Z m=Str(a\nb)", "12:00:01Z m=Str(c)"]);
}

#[test]
fn a_row_of_totals_affects_only_itself() {
    let body = "Date;Time;n\n16/03/2026;08:24:00;1\n16/03/2026;08:25:00;2\nTotal;;3";
    check(Format::Csv, body, &["2026-03-16T08:24", "2026-03-16T08:25", "Total"]);
    let row = "2026-08-01 12:00:00 UTC,,,7,,a.7,1,,2026-08-01 09:00:00 UTC,,0,LOG,00000,ready,,,,,,,,,\n";
    let event = "T12:00:00Z level=Str(info) log.level=Str(LOG)";
    check(Format::Csv, &format!("{row}{row}Total,2\n"), &[event, event, "Total"]);
}

#[test]
fn date_and_time_of_an_object_are_combined() {
    let body =
        ["05/04", "25/04", "01/05"].map(|date| format!("{{\"date\":\"{date}/2026\",\"time\":\"13:00:00\",\"n\":1}}\n"));
    check(Format::Ndjson, &body.concat(), &["2026-05-04T13", "2026-04-25T13", "2026-05-01T13"]);
}

#[test]
fn a_cisco_host_may_stand_between_the_counters() {
    let body =
        "<189>14: r1: 000019: Mar  1 2026 18:46:11 UTC: %SYS-5-CONFIG_I: c\n<189>15: r1: 1w2d: %SYS-5-CONFIG_I: c";
    check(Format::Syslog, body, &["2026-03-01T18:46:11Z host.name=Str(r1) sequence=Str(000019)", "host.name=Str(r1)"]);
    assert!(!events(Format::Syslog, body).concat().contains("process.name"));
}

#[test]
fn a_zone_does_not_hide_the_level() {
    for (zone, time) in [("GMT+2", "10:00"), ("UTC+0530", "06:30"), ("AEST", "02:00"), ("IST", "12:00")] {
        let expected = format!("T{time} level=Str(info) message=Str(a)");
        check(Format::Detect, &format!("2026-08-01 12:00:00 {zone} INFO a\n"), &[&expected]);
    }
}

#[test]
fn assumptions_are_reported() {
    for (format, body, expected) in [
        (Format::Detect, "2026-08-01 12:00:00 IST INFO a\n", Some("UTC")),
        (Format::Detect, "2026-08-01 12:00:00Z INFO a\n", None),
        (Format::Detect, "{\"date\":\"05/04/2026\",\"time\":\"13:00:00Z\"}", Some("day and month")),
        (Format::Csv, "Time,m\n05/04/2026 13:00:00Z,a\n", Some("day and month")),
        (Format::Csv, "a,b\n1,\"1,234\"\n", Some("stay text")),
    ] {
        let notes = assumptions(body.as_bytes(), &decoder_config(format), NOW);
        assert_eq!(notes.len(), usize::from(expected.is_some()), "{body}: {notes:?}");
        assert!(expected.is_none_or(|words| notes[0].contains(words)), "{body}: {notes:?}");
    }
}

#[test]
fn thousands_separators() {
    let body = "a;b\n12,5;192.168.100.200\n1.234;x\n1 234,5;y\n";
    check(Format::Csv, body, &["Float(12.5) Str(192.168.100.200)", "Int(1234)", "Float(1234.5)"]);
    check(Format::Csv, "a,b\n\"1,234.50\",1.234\n\"1,234\",y\n", &["Float(1234.5) Float(1.234)", "Int(1234)"]);
}

#[test]
fn binary_data_is_refused() {
    let noise: Vec<u8> = (1..5_000_u32).map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()[0]).collect();
    for (body, what) in [(&noise[..], "binary data"), (b"PK\x03\x04\n2026-08-01 12:00:00 INFO a\n", "zip")] {
        let outcome = decode_at(&decoder_config(Format::Detect), &[body], NOW);
        assert_eq!((outcome.accepted, outcome.rejects.count()), (0, 1));
        assert!(outcome.rejects.named()[0].reason.contains(what));
    }
    check(Format::Detect, "one\0two\nthree\n", &["one", "three"]);
    assert_eq!(Format::from_content_type("text/csv; charset=utf-8"), Some(Format::Csv));
}

#[test]
fn messages_of_servers_have_fields() {
    for message in [
        "postfix/smtpd[7]: connect from unknown[192.0.2.7]",
        "ovpn-office[7]: ana/192.0.2.7:5100 TLS: soft reset",
        "%ASA-4-106023: Deny udp src wan:192.0.2.7/5100 dst lan:10.0.0.1/53",
    ] {
        check(Format::Syslog, &format!("Aug  1 12:00:00 gate {message}"), &["source.ip=Str(192.0.2.7) message="]);
    }
    let traefik = r#"192.0.2.7 - - [01/Aug/2026:12:00:00 +0000] "GET / HTTP/1.1" 200 5 "-" "-" 7 "shop@file" "-" 3ms"#;
    check(Format::Detect, traefik, &["router=Str(shop@file) duration_ms=Int(3)"]);
    let envoy =
        r#"[2026-08-01T12:00:00.310Z] "GET / HTTP/2" 200 - 1 2 3 4 "-" "curl" "a1" "shop.example" "10.0.0.1:80""#;
    check(Format::Detect, envoy, &["envoy.duration_ms=Int(3) upstream_host=Str(10.0.0.1:80)"]);
}

#[test]
fn pairs_with_other_delimiters_are_fields() {
    for (line, expected) in [
        ("time=1785585600|src=192.0.2.7|action=Drop it", "2026-08-01T12:00:00Z src=Str(192.0.2.7)"),
        ("time:[01/Aug/2026:12:00:00 +0000]\tsrc:192.0.2.7\tstatus:200", "2026-08-01T12:00:00Z status=Str(200)"),
        ("<13>Aug  1 12:00:00 gate fw: a=1;src=192.0.2.7;b=two words", "src=Str(192.0.2.7) message="),
        ("<13>Aug  1 12:00:00 gate fw: dropped src=192.0.2.7 level=x n=1", "src=Str(192.0.2.7) level=Str(info)"),
        ("2026-08-01 12:00:00\treason=Not allowed\tsrc=192.0.2.7\tn=1", "reason=Str(Not src=Str(192.0.2.7)"),
    ] {
        check(Format::Detect, line, &[expected]);
    }
}

#[test]
fn variants_of_known_formats() {
    for (line, expected) in [
        ("[2026-08-01 12:00:00,123] INFO up (kafka.log.Log$)", "logger=Str(kafka.log.Log$) message=Str(up)"),
        ("08-01 12:00:00.123 W/Shop    (  812): slow", "T12:00:00.123Z level=Str(warn) logger=Str(Shop) pid=Int(812)"),
        ("[812] 01 Aug 12:00:00.123 # lost", "level=Str(warn) message=Str(lost)"),
        ("2026-08-01 12:00:00 UTC [7] ana@shop LOG:  a", "user.name=Str(ana) database=Str(shop) pid=Int(7)"),
        ("2026-08-01 12:00:00 UTC:192.0.2.7(5100):ana@shop:[7]:LOG:  a", "address=Str(192.0.2.7) pid=Int(7)"),
        ("2026-08-01 12:00:00 UTC ana shop [7] LOG:  a", "pid=Int(7) message=Str(a)"),
        ("2026-08-01 12:00:00,123 INFO  org.shop.Job   [] - done", "logger=Str(org.shop.Job) message=Str(done)"),
        ("2026-08-01 12:00:00,123 - INFO  [Peer[id=1]:Vote@77] - won", "message=Str(won)"),
        ("Sat Aug  1 12:00:00 2026 ana/192.0.2.7:5100 TLS: soft reset", "user.name=Str(ana) source.port=Int(5100)"),
        ("INFO:     192.0.2.7:5100 - \"GET /a HTTP/1.1\" 404 Not Found", "status_code=Int(404) level=Str(info)"),
        ("%FTD-4-106023: Deny udp src wan:192.0.2.7/5100 dst lan:10.0.0.1/53", "destination.port=Int(53)"),
        (
            "Aug  1 12:00:00 lb haproxy[7]: 192.0.2.7:5100 [01/Aug/2026:12:00:00.1] db pg/a 0/0/5 212 -- 1/1/0/0/0 0/0",
            "backend=Str(pg)",
        ),
    ] {
        check(Format::Detect, line, &[expected]);
    }
}

#[test]
fn a_log_of_packets_keeps_its_times() {
    let line = "0 3 EDGE 01/Aug/2026:12:00:00 +0000 drop: IN=eth0 SRC=192.0.2.7 DST=10.0.0.1 LEN=9 PROTO=UDP\n";
    check(Format::Detect, &line.repeat(2), &["2026-08-01T12:00:00Z source.ip=Str(192.0.2.7)"; 2]);
}

#[test]
fn a_column_of_exchange_is_not_the_source() {
    check(Format::W3c, "#Fields: date-time,source\n2026-08-01T12:00:00Z,SMTP\n", &["source_extracted=Str(SMTP)"]);
}

#[test]
fn a_slow_query_needs_no_time_line() {
    let query = "# User@Host: shop[shop] @ web []\n# Query_time: 2.5  Lock_time: 0 Rows_sent: 1  Rows_examined: 9\n\
                 SET timestamp=1785585601;\nSELECT 1;\n";
    let body = format!("# Time: 260801 12:00:00\n{query}{query}");
    check(Format::Detect, &body, &["T12:00:00Z query_time=Float(2.5)", "T12:00:01Z query_time=Float(2.5)"]);
}

#[test]
fn a_timestamp_on_a_line_of_its_own_begins_an_event() {
    let event = format!("Sat Aug  1 12:00:00 2026 +02:00\n{}", "STATUS : 0\n".repeat(20));
    check(Format::Detect, &event.repeat(2), &["T10:00:00Z STATUS"; 2]);
}

#[test]
fn a_likely_time_is_taken_and_stays_a_field() {
    for name in ["createdAt", "metadata.timestamp"] {
        let body = format!(r#"{{"expires":"2027-01-01T00:00:00Z","{name}":"2026-08-01T12:00:00Z"}}"#);
        assert!(events(Format::Ndjson, &body)[0].starts_with("2026-08-01T12:00:00Z"));
        check(Format::Ndjson, &body, &[name]);
    }
    let other = events(Format::Ndjson, r#"{"user":{"created":"2019-01-01T00:00:00Z"},"created":"2019-01-01"}"#);
    assert!(other[0].starts_with(&NOW.to_string()));
}

#[test]
fn a_named_date_column_takes_its_time_of_day() {
    for name in ["Day", "Clock"] {
        let decoder_config = DecoderConfig { time_field: Some(name.to_owned()), ..decoder_config(Format::Csv) };
        let outcome = decode_at(&decoder_config, &[b"Day,Clock,n\n2026-08-01,12:30:00,1\n"], NOW);
        assert_eq!(outcome.records()[0].time().to_string(), "2026-08-01T12:30:00Z");
    }
}

#[test]
fn a_list_of_events_may_be_larger_than_a_line() {
    let event = format!(r#"{{"time":"2026-08-01T12:00:00Z","m":"{}"}}"#, "x".repeat(50_000));
    for (space, lenient) in [("", false), ("\n", true)] {
        let list = vec![event.as_str(); 100].join(&format!(",{space}"));
        let body = format!("{{{space}\"count\":100,\"Records\":[{list}],\"next\":{{\"a\":\"]\"}}}}\n{event}\n");
        for size in [60_000, body.len()] {
            let pieces: Vec<&[u8]> = body.as_bytes().chunks(size).collect();
            let outcome = decode_at(
                &DecoderConfig { lenient, pipeline: Pipeline::none(), ..decoder_config(Format::Detect) },
                &pieces,
                NOW,
            );
            assert_eq!((outcome.accepted, outcome.rejects.count()), (102, 0), "`next` is an event of its own");
        }
    }
}

#[test]
fn a_timestamp_may_stand_after_other_columns() {
    let line = "main::INFO::2026-08-01 12:00:00,123::shop::started\n";
    let event = "T12:00:00.123Z level=Str(info)";
    check(Format::Detect, &format!("{line}{line}more of it\n{line}"), &[event; 3]);
    let prose = "the offer that ana made ends on 2026-08-01 12:00:00\n".repeat(3);
    assert!(events(Format::Detect, &prose).iter().all(|event| event.starts_with(&NOW.to_string())));
}

#[test]
fn levels_and_loggers_in_further_places() {
    for (line, expected) in [
        ("2026-08-01\t12:00:00\tGET /", "2026-08-01T12:00:00Z message=Str(GET"),
        ("2026-08-01 12:00:00;ERROR;failed", "level=Str(error) message=Str(failed)"),
        ("[2026-08-01 12:00:00,123] WARNING in views: slow", "logger=Str(views) message=Str(slow)"),
        ("2026-08-01T12:00:00Z [AUTH] WARN: denied", "tags=Str(AUTH)"),
        ("Aug  1 12:00:00 gate shop[7]: [warn] slow", "level=Str(warn)"),
    ] {
        check(Format::Detect, line, &[expected]);
    }
}
