//! Reads a metric from the export of VictoriaMetrics, a stream of JSON lines.

use std::io::{BufRead, Read};
use std::ops::Range;

use serde::Deserialize;
use vigil_client::{Failure, StreamError};
use vigil_promql::{LabelSet, STALE};

use super::protobuf::{put_bytes, put_double, put_integer};
use super::sender::{FLOAT, LABEL, Sender};
use super::source::{Source, parameters, refused, unreadable};

pub(super) const EXPORT_PATH: &str = "/api/v1/export";
const SAMPLES_PER_LINE: usize = 100_000;
const LINE_BYTES_MAX: u64 = 64 << 20;

/// Samples of one series.
#[derive(Deserialize)]
struct Line {
    metric: LabelSet,
    values: Vec<f64>,
    timestamps: Vec<i64>,
}

pub(super) fn copy(source: &Source, metric: &str, times: &Range<i64>, sender: &mut Sender) -> Result<(), Failure> {
    let mut query = parameters(Some(metric), times);
    query.push(("max_rows_per_line", SAMPLES_PER_LINE.to_string()));
    let mut stream = source.client.follow(EXPORT_PATH, &query).map_err(|error| match error {
        StreamError::NoAnswer(why) => source.no_answer(&why),
        StreamError::Refused(reply) => refused(&reply),
    })?;
    let mut text = String::new();
    while (&mut stream).take(LINE_BYTES_MAX).read_line(&mut text).map_err(unreadable)? > 0 {
        send_line(&parse_line(&text)?, times, sender)?;
        text.clear();
    }
    Ok(())
}

/// The values are read apart from the rest, because older versions write `+Inf` there, which is not JSON.
fn parse_line(text: &str) -> Result<Line, Failure> {
    const VALUES_START: &str = r#""values":["#;
    let incomplete = || unreadable("a line has no complete list of values");
    let (before, rest) = text.split_once(VALUES_START).ok_or_else(incomplete)?;
    let (values, after) = rest.split_once(']').ok_or_else(incomplete)?;
    let mut line: Line = serde_json::from_str(&format!("{before}{VALUES_START}]{after}")).map_err(unreadable)?;
    line.values = values.split_terminator(',').map(parse_value).collect::<Result<_, _>>()?;
    Ok(line)
}

fn send_line(line: &Line, times: &Range<i64>, sender: &mut Sender) -> Result<(), Failure> {
    if line.values.len() != line.timestamps.len() {
        return Err(unreadable("a series has different numbers of values and times"));
    }
    sender.begin_series(encode_labels(&line.metric));
    let mut sample = Vec::new();
    for (time, value) in line.timestamps.iter().zip(&line.values) {
        if times.contains(time) {
            sample.clear();
            put_double(&mut sample, 1, *value);
            put_integer(&mut sample, 2, *time);
            sender.add_sample(FLOAT, &sample)?;
        }
    }
    Ok(())
}

fn encode_labels(labels: &LabelSet) -> Vec<u8> {
    let mut fields = Vec::new();
    for (name, value) in labels {
        let mut label = Vec::new();
        put_bytes(&mut label, 1, name.as_bytes());
        put_bytes(&mut label, 2, value.as_bytes());
        put_bytes(&mut fields, LABEL, &label);
    }
    fields
}

/// The export writes a stale marker as `null`, and in newer versions infinity as a string.
fn parse_value(json: &str) -> Result<f64, Failure> {
    if json == "null" { Ok(STALE) } else { json.trim_matches('"').parse().map_err(unreadable) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infinity_is_read_in_both_spellings() {
        let text = r#"{"metric":{"values":"\"values\":[]"},"values":[+Inf,"-Infinity"],"timestamps":[1,2]}"#;
        assert_eq!(parse_line(text).unwrap().values, [f64::INFINITY, f64::NEG_INFINITY]);
    }
}
