//! Tests that a line which does not belong to the format around it becomes an event of its own.

use vigil_ingest::Format;

use crate::files::check;

const PYTHON: &str = "Traceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: 1";
const JAVA: &str = "Exception in thread \"main\" java.io.IOException\n\tat A.b(A.java:1)";

#[test]
fn a_stack_trace_joins_only_a_message_that_may_be_about_it() {
    let log = |message: &str, trace: &str| format!("2026-08-01 12:00:00 {message}\n{trace}\n");
    check(Format::Log, &log("INFO served", PYTHON), &["served", "2026-08-01T12:00:00 error Traceback KeyError"]);
    check(Format::Log, &log("WARN slow", JAVA), &["slow", "error IOException A.java"]);
    check(Format::Log, &log("ERROR order 7", PYTHON), &["order KeyError"]);
    check(Format::Log, &log("INFO lookup failed", PYTHON), &["lookup KeyError"]);
}

#[test]
fn the_first_line_of_another_format_is_not_read_in_the_old_one() {
    let log = "2026-08-01 12:00:00 INFO old\n".repeat(20) + "ts=2026-08-02T00:00:00Z level=warn msg=new\n";
    check(Format::Detect, &log, &[vec!["old"; 20], vec!["2026-08-02T00:00:00 warn"]].concat());
    let table = "user,took,size\nal,1,2\nbo,3,4\ncy,5,6\n{\"ts\":1785585600,\"a\":1,\"b\":2}\nshutting down\n";
    check(Format::Csv, table, &["al", "bo", "cy", "2026-08-01T12:00:00", "shutting parse_error"]);
}
