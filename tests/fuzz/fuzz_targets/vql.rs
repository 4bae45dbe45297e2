//! Fuzzes VQL: a query that parses must survive a round trip through its printed form, and its filter must evaluate
//! without a panic.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Matcher, parse};

const NOW: Timestamp = Timestamp(1_785_585_600_000_000_000);

fuzz_target!(|text: &str| {
    let Ok(query) = parse(text, NOW) else { return };
    let written = query.to_string();
    let again = parse(&written, NOW).unwrap_or_else(|error| panic!("{}", error.render(&written)));
    assert_eq!(again.to_string(), written);
    let records = records();
    let fast = Matcher::new(&query.filter);
    let record = records.get(0).expect("there is one");
    assert_eq!(fast.matches(&record), query.filter.matches(&record), "{written}");
});

fn records() -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    builder.push("host", Value::Str("web-1"));
    builder.push("level", Value::Str("Error"));
    builder.push(
        "message",
        Value::Str("Failed password for root from 10.0.0.1 port 4711 ssh2, aaaaaaaaaaaaaaaaaaaaaaaa!"),
    );
    builder.push("status", Value::Int(500));
    records.push(&mut builder, NOW, false).expect("it is small");
    records
}
