//! The fuzz targets. Each gives any input to a parser, and panics if a property does not hold.
//!
//! `cargo xtask fuzz` searches for such inputs. Those that it found are tests in `findings.rs`.

mod binary;
mod body;
mod campaign;
mod documents;
#[cfg(test)]
mod findings;
mod formats;
mod protocols;
mod queries;
mod records;
mod seeds;

use std::sync::LazyLock;

use regex::bytes::Regex;
use vigil_ingest::Format;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};

use self::Check::{Bytes, Formats, Text};
use self::Seeds::{Built, Examples};
pub use self::campaign::Campaign;

/// The arrival time of all input.
const NOW: Timestamp = Timestamp(1_785_585_600_000_000_000);

/// Divides an input for targets that take several messages.
const SEPARATOR: &str = "<|>";

struct Target {
    name: &'static str,
    check: Check,
    seeds: Seeds,
}

enum Check {
    Bytes(fn(&[u8])),
    Text(fn(&str)),
    Formats(&'static [Format]),
}

enum Seeds {
    /// The strings and code blocks below these paths of the repository.
    Examples(&'static [&'static str]),
    Built(fn() -> Vec<Vec<u8>>),
}

const LOG_LINES: Seeds = Examples(&["ingest/src/formats", "ingest/src/time", "ingest/tests"]);
const REQUESTS: Seeds = Examples(&["ingest/src/protocols", "ingest/tests"]);
const QUERIES: Seeds = Examples(&["index/query", "index/tests"]);

const TARGETS: &[Target] = &[
    Target { name: "auto", check: Formats(&[Format::Detect]), seeds: LOG_LINES },
    Target {
        name: "json",
        check: Formats(&[Format::Json, Format::Ndjson, Format::JsonObjects, Format::Gelf]),
        seeds: LOG_LINES,
    },
    Target { name: "log", check: Formats(&[Format::Log, Format::Mixed]), seeds: LOG_LINES },
    Target { name: "csv", check: Formats(&[Format::Csv]), seeds: LOG_LINES },
    Target { name: "logfmt", check: Formats(&[Format::Logfmt]), seeds: LOG_LINES },
    Target { name: "syslog", check: Formats(&[Format::Syslog]), seeds: LOG_LINES },
    Target { name: "cef", check: Formats(&[Format::Cef]), seeds: LOG_LINES },
    Target { name: "leef", check: Formats(&[Format::Leef]), seeds: LOG_LINES },
    Target { name: "web_servers", check: Formats(&[Format::Access, Format::ErrorLog, Format::W3c]), seeds: LOG_LINES },
    Target { name: "containers", check: Formats(&[Format::Docker, Format::Cri]), seeds: LOG_LINES },
    Target { name: "journal", check: Formats(&[Format::Journal]), seeds: LOG_LINES },
    Target { name: "windows_xml", check: Formats(&[Format::WindowsXml]), seeds: LOG_LINES },
    Target { name: "evtx", check: Bytes(formats::evtx), seeds: Examples(&["ingest/src/formats/windows"]) },
    Target {
        name: "scrub",
        check: Text(formats::scrub),
        seeds: Examples(&["ingest/src/stages/scrub", "docs/guides/scrubbing.md"]),
    },
    Target { name: "loki", check: Bytes(protocols::loki), seeds: REQUESTS },
    Target { name: "bulk", check: Bytes(protocols::bulk), seeds: REQUESTS },
    Target { name: "datadog", check: Bytes(protocols::datadog_and_alertmanager), seeds: REQUESTS },
    Target { name: "hec", check: Bytes(protocols::hec), seeds: REQUESTS },
    Target { name: "forward", check: Bytes(protocols::forward), seeds: REQUESTS },
    Target { name: "framing", check: Bytes(protocols::framing), seeds: REQUESTS },
    Target { name: "otlp", check: Bytes(protocols::otlp), seeds: REQUESTS },
    Target {
        name: "otlp_metrics",
        check: Bytes(protocols::otlp_metrics),
        seeds: Examples(&["index/metrics/src/otlp"]),
    },
    Target {
        name: "remote_write",
        check: Bytes(protocols::remote_write),
        seeds: Examples(&["index/metrics/src/remote_write"]),
    },
    Target {
        name: "exposition",
        check: Bytes(protocols::exposition),
        seeds: Examples(&["index/metrics/src/exposition"]),
    },
    Target { name: "flows", check: Bytes(protocols::flows), seeds: Examples(&["ingest/flows/src"]) },
    Target { name: "wef", check: Bytes(protocols::wef), seeds: Examples(&["ingest/wef/src"]) },
    Target { name: "host", check: Bytes(protocols::host), seeds: Examples(&["ingest/host/src"]) },
    Target { name: "vql", check: Text(queries::vql), seeds: QUERIES },
    Target { name: "json_query", check: Text(queries::json), seeds: QUERIES },
    Target { name: "logql", check: Text(queries::logql), seeds: QUERIES },
    Target { name: "promql", check: Text(queries::promql), seeds: Examples(&["index/promql"]) },
    Target { name: "traceql", check: Text(queries::traceql), seeds: Examples(&["index/traceql"]) },
    Target {
        name: "rules",
        check: Text(documents::rules),
        seeds: Examples(&["alerts/detect", "docs/guides", "docs/operations"]),
    },
    Target {
        name: "go_template",
        check: Text(documents::go_template),
        seeds: Examples(&["index/query/src/logql", "index/query/tests/it/logql", "index/metrics/src/rules"]),
    },
    Target {
        name: "jinja_template",
        check: Text(documents::jinja_template),
        seeds: Examples(&["alerts/respond/src/template"]),
    },
    Target {
        name: "document",
        check: Text(documents::document),
        seeds: Examples(&["node/documents", "alerts/workflows", "docs/guides", "docs/operations"]),
    },
    Target {
        name: "workflows_and_routing",
        check: Text(documents::workflows_and_routing),
        seeds: Examples(&[
            "alerts/workflows",
            "alerts/respond/src/routing",
            "node/fleet",
            "docs/guides",
            "docs/operations",
        ]),
    },
    Target { name: "calendar", check: Text(documents::calendar), seeds: Examples(&["alerts/oncall"]) },
    Target {
        name: "table",
        check: Bytes(documents::table),
        seeds: Examples(&["alerts/assets", "ingest/src/stages/lookup"]),
    },
    Target {
        name: "threat_list",
        check: Bytes(documents::threat_list),
        seeds: Examples(&["ingest/src/stages/threat"]),
    },
    Target { name: "geoip", check: Bytes(documents::geoip), seeds: Examples(&["ingest/src/stages/geoip"]) },
    Target {
        name: "ingest_settings",
        check: Text(documents::ingest_settings),
        seeds: Examples(&["docs/guides", "docs/operations"]),
    },
    Target { name: "value", check: Text(documents::value), seeds: Examples(&["base/model", "base/net"]) },
    Target { name: "archive", check: Bytes(binary::archive), seeds: Built(binary::archive_seeds) },
    Target { name: "peer", check: Bytes(binary::peer), seeds: Built(binary::peer_seeds) },
    Target { name: "columns", check: Bytes(binary::columns), seeds: Built(binary::column_seeds) },
    Target { name: "proof", check: Bytes(binary::proof), seeds: Built(binary::proof_seeds) },
    Target { name: "body", check: Bytes(body::check), seeds: Built(body::seeds) },
    Target { name: "incidents", check: Bytes(records::incidents), seeds: Built(records::incident_seeds) },
    Target { name: "control", check: Bytes(records::control), seeds: Built(records::control_seeds) },
    Target { name: "samples", check: Bytes(records::samples), seeds: Built(records::sample_seeds) },
];

impl Target {
    fn run(&self, input: &[u8]) {
        match self.check {
            Bytes(check) => check(input),
            Text(check) => check(&String::from_utf8_lossy(input)),
            Formats(all) => all.iter().for_each(|format| formats::check(*format, input)),
        }
    }
}

fn parts(input: &[u8]) -> impl Iterator<Item = &[u8]> {
    static BETWEEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(&regex::escape(SEPARATOR)).expect("it is escaped"));
    BETWEEN.split(input)
}

/// The events on which queries and rules run.
fn sample_records() -> Records {
    let events = [
        ("Failed password for root from 10.0.0.1 port 4711 ssh2, aaaaaaaaaaaaaaaaaaaaaaaa!", Value::Int(500)),
        (r#"{"a": [1, "é"], "b": {"c": 2.5}}"#, Value::Int(i64::MIN)),
        ("a=1 b=\"größer als\" took=1.5s", Value::Float(0.25)),
    ];
    let mut records = Records::new();
    for (message, status) in events {
        let mut builder = RecordBuilder::new();
        builder.push("app", Value::Str("shop"));
        builder.push("host", Value::Str("web-1"));
        builder.push("level", Value::Str("Error"));
        builder.push("message", Value::Str(message));
        builder.push("status", status);
        records.push(&mut builder, NOW, false).expect("it is small");
    }
    records
}
