//! Tests of tables as various programs export them.

use expect_test::expect;
use vigil_model::{Class, Records};

use crate::{Batch, Decoder, DecoderConfig, Format, Pipeline};

fn read(text: &str) -> String {
    read_bytes(text.as_bytes())
}

fn read_bytes(text: &[u8]) -> String {
    let now = "2026-11-21T12:00:00Z".parse().expect("a time");
    let mut decoder =
        Decoder::new(DecoderConfig { format: Format::Csv, pipeline: Pipeline::none(), ..DecoderConfig::default() });
    let mut batch = Batch::new(Class::Logs);
    text.chunks(7).for_each(|piece| decoder.feed(piece, now, &mut batch));
    decoder.finish(now, &mut batch);
    let mut shown = String::new();
    for record in batch.take_rest().iter().flat_map(Records::iter) {
        let record = record.expect("made just now");
        let time = if record.time_assumed() { "-".to_owned() } else { record.time().to_string() };
        let fields: Vec<String> = record.fields().map(|(name, value)| format!("{name}={value:?}")).collect();
        shown.push_str(&format!("{time} {}\n", fields.join(" ")));
    }
    shown
}

#[test]
fn cells_in_quotes_are_texts_and_others_what_they_read_as() {
    expect![[r#"
        - a=Int(1) b=Str("1") column 3=Bool(true) d=Str("x, \"y\"\nz")
        - b=Str("") d=Str("007")
        - a=Float(0.5) b=Str("1.50") d=Str("-")
    "#]]
    .assert_eq(&read("\u{feff}a,b,,d\r\n1,\"1\",true,\"x, \"\"y\"\"\nz\"\r\n\n,\"\",,007\n0.5,1.50,,-"));
}

#[test]
fn quotes_around_every_cell_spaces_and_empty_rows_are_insignificant() {
    expect![[r#"
        2026-08-01T12:00:00Z a=Int(1) b=Str("x y")
        2026-08-01T12:00:01Z a=Int(2) b=Str("z")
    "#]]
    .assert_eq(&read(
        "\"t\", \"a\",\"b\"\n\"2026-08-01 12:00:00\",\"1\", \"x y\"\n,,\n  \n\"2026-08-01 12:00:01\",\"2\",\"z\"\n",
    ));
}

#[test]
fn separators_titles_dates_and_decimals() {
    expect![[r#"
        2026-04-05T08:11:20Z Dauer=Float(12.5) Maschine=Str("Presse 3")
        2026-04-16T08:14:02Z Dauer=Float(1161.0) Maschine=Str("Presse 3")
    "#]]
    .assert_eq(&read(
        "sep=;\nDatum;Maschine;Dauer\n05.04.2026 08:11:20;Presse 3;12,5\n16.04.2026 08:14:02;Presse 3;1.161,0\n",
    ));
    expect![[r#"
        2026-08-16T17:24:00Z Load=Int(3) log.preamble=Str("Report of August")
    "#]]
    .assert_eq(&read("Report of August\n\nDate\tTime\tLoad\n16/08/2026\t17:24:00\t3\n"));
    expect![[r#"
        2026-08-01T22:33:48Z ID=Int(4624) Level=Str("Information") level=Str("info") message=Str("Logged on.\n\nSubject: ana")
    "#]]
    .assert_eq(&read("Level,Date and Time,ID\nInformation,8/1/2026 10:33:48 PM,4624,\"Logged on.\n\nSubject: ana\"\n"));
}

#[test]
fn letters_of_windows_1252_stay_and_are_reported() {
    expect![[r#"
        - Menge=Int(3) Straße=Str("Kölner Ring") parse_error=Str("not utf-8, read as windows-1252")
        - Menge=Int(1) Straße=Str("Ring")
    "#]]
    .assert_eq(&read_bytes(b"Stra\xdfe;Menge\nK\xf6lner Ring;3\nRing;1\n"));
}
