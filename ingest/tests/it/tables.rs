//! Tests of tables whose columns are separated by spaces, or hold whole lines of a log.

use vigil_ingest::{Batch, Decoder, Format};
use vigil_model::Class;

use crate::files::{check, events};
use crate::{NOW, decoder_config};

const HEADER: &str = "date time client status bytes\n";
const ROW: &str = "2026-08-01 12:00:00 10.0.0.1 200 512\n";

#[test]
fn spaces_separate_the_columns_that_a_first_line_names() {
    let row = "2026-08-01T12:00:00Z client=Str(10.0.0.1) status=Int(200) bytes=Int(512)";
    check(Format::Detect, &format!("{HEADER}{}", ROW.repeat(100)), &[row; 100]);
    check(Format::Csv, &format!("{HEADER}{ROW}"), &[row]);
    let aligned = "Timestamp             Agent       Status \n2026-08-01T12:00:00Z  \"a, b c\"    200 \n";
    check(Format::Detect, aligned, &["T12:00:00Z Agent=Str(a, c) Status=Int(200)"]);
}

#[test]
fn such_a_line_waits_for_its_rows() {
    for (line, expected) in [(HEADER, 0), ("Time is up\n", 1)] {
        let mut decoder = Decoder::new(decoder_config(Format::Detect));
        let mut batch = Batch::new(Class::Logs);
        decoder.feed(line.as_bytes(), NOW, &mut batch);
        decoder.idle(NOW, &mut batch);
        assert_eq!(batch.accepted(), expected, "{line}");
    }
}

#[test]
fn text_is_not_taken_for_a_table() {
    for text in [
        "Starting the shop now\n2026-08-01 12:00:00 INFO up\n2026-08-01 12:00:01 INFO ready\n",
        "Setting the date failed\n2026-08-01 12:00:00 3 retries\n",
        "Time to start up\n2026-08-01 12:00:00 INFO up\n",
        "date time level message\n2026-08-01 12:00:00 INFO up\n",
        "date time level event\n2026-08-01 12:00:00 INFO up\n2026-08-01 12:00:01 INFO it is ready\n",
        "time is money\n12:00:00 is noon\n",
    ] {
        let events = events(Format::Detect, text);
        assert!(events[0].contains(text.lines().next().unwrap()), "{events:?}");
    }
}

#[test]
fn a_column_of_log_lines_gives_message_and_level() {
    let table = r#"Timestamp,TraceID,Log
2026-08-01T12:00:00Z,ab12,12:00:00.546 ERROR shop.Seats#12 no seat
2026-08-01T12:00:01Z,cd34,"{""log"":""12:00:01.002 INFO  shop.Pay#7 paid\n"",""stream"":""stdout""}"
"#;
    let rows = [
        "level=Str(error) message=Str(12:00:00.546 trace_id=Str(ab12) TraceID=Str(ab12) Log=Str(12",
        "level=Str(info) message=Str(12:00:01.002 paid) trace_id=Str(cd34)",
    ];
    check(Format::Detect, table, &rows);
    check(Format::Csv, "Severity,Log\nwarn,12:00:00 ERROR no seat\n", &["level=Str(warn)"]);
    check(Format::Csv, "Log,Message\nSecurity,logged on\n", &["message=Str(logged Log=Str(Security)"]);
}
