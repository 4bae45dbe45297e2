//! Tests of both formats.

use std::fmt::Write;

use expect_test::expect;
use proptest::prelude::*;

use super::*;

fn entries(text: &[u8], format: Format) -> Result<String, ParseError> {
    let mut parser = Parser::new(text, format)?;
    let mut out = String::new();
    while let Some(entry) = parser.next_entry()? {
        match entry {
            Entry::Sample(Sample { name, labels, value, time, exemplar }) => {
                writeln!(out, "{name} {labels:?} {value} {time:?}").unwrap();
                exemplar.iter().for_each(|exemplar| writeln!(out, "  {exemplar:?}").unwrap());
            }
            other => writeln!(out, "{other:?}").unwrap(),
        }
    }
    Ok(out)
}

#[test]
fn the_text_format_allows_blanks_comments_and_quoted_names() {
    let text = concat!(
        "# HELP a:b one\\ntwo \\\\ \\\"\n",
        "# TYPE a:b untyped \r\n",
        "#comment\n# HELP\n# HELP bare\n\n",
        "  a:b { x = \"q\\\"\\n\\z\" , y=\"\", }\t-Inf  -17 \r\n",
        "c{}1e3\n",
        "# TYPE \"größe.m\" gauge\n",
        "{\"größe.m\", \"k.8\"=\"}\"} NaN",
    );
    expect![[r#"
        Help { family: "a:b", help: "one\ntwo \\ \\\"" }
        Type { family: "a:b", metric_type: Unknown }
        Help { family: "bare", help: "" }
        a:b [("x", "q\"\n\\z"), ("y", "")] -inf Some(-17)
        c [] 1000 None
        Type { family: "größe.m", metric_type: Gauge }
        größe.m [("k.8", "}")] NaN None
    "#]]
    .assert_eq(&entries(text.as_bytes(), Format::Text).unwrap());
}

#[test]
fn openmetrics_has_units_exemplars_and_times_in_seconds() {
    let text = concat!(
        "# TYPE a_seconds counter\n# UNIT a_seconds seconds\n# HELP a_seconds \\\"x\\\"\n",
        "a_seconds_total{x=\" # {\"} 1 1.5 # {trace_id=\"ab\"} 0.5 2\n",
        "a_seconds_total 2 # {} 3\n",
        "# EOF\n",
    );
    expect![[r#"
        Type { family: "a_seconds", metric_type: Counter }
        Unit { family: "a_seconds", unit: "seconds" }
        Help { family: "a_seconds", help: "\"x\"" }
        a_seconds_total [("x", " # {")] 1 Some(1500)
          SampleExemplar { labels: [("trace_id", "ab")], value: 0.5, time: Some(2000) }
        a_seconds_total [] 2 None
          SampleExemplar { labels: [], value: 3.0, time: None }
    "#]]
    .assert_eq(&entries(text.as_bytes(), Format::OpenMetrics).unwrap());
}

#[test]
fn errors_name_the_line() {
    let many_labels: String = (0..300).map(|number| format!("l{number}=\"\",")).collect();
    let many_labels = format!("a{{{many_labels}}} 1");
    let cases: [(&[u8], Format); 16] = [
        (b"a 1\n\n<html>", Format::Text),
        (b"a 1\nb{x=\"\xff\"} 1", Format::Text),
        (b"a.b 1", Format::Text),
        (b"a 0x1", Format::Text),
        (b"a 1 1.5", Format::Text),
        (b"a{x=\"1\",x=\"2\"} 1", Format::Text),
        (b"a{\"b\"} 1", Format::Text),
        (b"{x=\"1\"} 1", Format::Text),
        (b"a{x=\"1\\", Format::Text),
        (b"# TYPE a meter", Format::Text),
        (many_labels.as_bytes(), Format::Text),
        (b"a 1\nb 2\n", Format::OpenMetrics),
        (b"# EOF\na 1\n", Format::OpenMetrics),
        (b"a 1 \n# EOF", Format::OpenMetrics),
        (b"a{x=\"1\",} 1\n# EOF", Format::OpenMetrics),
        (b"# UNIT a seconds\n# EOF", Format::OpenMetrics),
    ];
    let errors = cases.map(|(text, format)| entries(text, format).unwrap_err().to_string());
    expect![[r#"
        line 3: expected a metric name
        line 2: the text is not valid UTF-8
        line 1: expected labels or a value after the metric's name
        line 1: expected a number as the value
        line 1: expected a timestamp in milliseconds
        line 1: a label occurs twice
        line 1: the metric has two names
        line 1: expected a metric name
        line 1: expected a closing quote
        line 1: expected a type such as counter, gauge, histogram or summary
        line 1: there are more than 256 labels
        line 2: the text ends without `# EOF`, so it may be cut off
        line 2: there is text after `# EOF`
        line 1: expected a timestamp in seconds
        line 1: expected a label name
        line 1: the unit is not a suffix of the metric's name"#]]
    .assert_eq(&errors.join("\n"));
}

proptest! {
    #[test]
    fn an_escaped_label_value_is_read_back(value in "[\\\\\"\n a-cé#{}]*") {
        let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        let text = format!("a{{x=\"{escaped}\"}} 1\n# EOF\n");
        for format in [Format::Text, Format::OpenMetrics] {
            prop_assert_eq!(entries(text.as_bytes(), format).unwrap(), format!("a [(\"x\", {value:?})] 1 None\n"));
        }
    }
}
