//! Tests input that can be read in two ways.

use vigil_ingest::Format;

use crate::files::{check, events};

#[test]
fn a_quote_within_a_cell_is_text() {
    for (separator, end) in [(",", "\n"), ("\t", "\r\n"), (";", "\r")] {
        // The layout is known only after many rows.
        for earlier in [0, 100] {
            let rows = "1|x|y$".repeat(earlier);
            let body = format!("n|a|b${rows}2|5\" disk|y$3|3\"|\"two\"\"\nlines\"$4|7\"|y$5|x|y$");
            let mut expected = vec!["n=Int(1)"; earlier];
            expected.extend(["n=Int(2) disk b=Str(y)", "n=Int(3) two lines", "n=Int(4)", "n=Int(5)"]);
            check(Format::Csv, &body.replace('|', separator).replace('$', end), &expected);
        }
    }
    check(Format::Csv, "n\ta\n1\tsaid, \"stop\n2\tx\n", &["stop", "n=Int(2)"]);
}

#[test]
fn a_quoted_cell_that_never_ends_is_reported() {
    check(Format::Csv, "n,a\n1,x\n2,\"open\n3,last\n", &["n=Int(1)", "parse_error open last"]);
}

#[test]
fn syslog_has_the_host_of_its_header_and_the_level_of_its_body() {
    for (body, fields) in [
        ("host=db1 status=down", "host=Str(web1) host_extracted=Str(db1)"),
        ("hostname=db1 status=down", "host=Str(web1) hostname=Str(db1)"),
        (r#"{"host":"db1"}"#, "host=Str(web1) host_extracted=Str(db1)"),
        (r#"{"severity":"error"}"#, "level=Str(error)"),
        ("lvl=WARNING status=down", "level=Str(warn)"),
        (r#"{"severity":"high"}"#, "level=Str(info)"),
        (r#"{"level":"debug","severity":"error"}"#, "level=Str(debug)"),
    ] {
        check(Format::Syslog, &format!("<14>Dec 28 10:00:00 web1 app[1]: {body}\n"), &[fields]);
    }
    check(Format::Syslog, "<14>app[1]: host=db1 status=down\n", &["host=Str(db1)"]);
}

#[test]
fn a_component_may_be_named_like_a_level() {
    for (rest, fields) in [
        ("[Alert] [INFO] sent", "level=Str(info) tags=Str(Alert) message=Str(sent)"),
        ("[Trace] [ERROR] failed", "level=Str(error) tags=Str(Trace)"),
        ("[Log] WARN slow", "level=Str(warn)"),
        ("[Alert] sent", "level=Str(fatal)"),
        ("[INFO] [Alert] sent", "level=Str(info)"),
        ("[TRACE] [ERROR] quoted", "level=Str(trace)"),
        ("[Note] Error: none", "level=Str(info)"),
    ] {
        check(Format::Detect, &format!("2026-03-04 10:00:00 {rest}\n"), &[fields]);
    }
}

#[test]
fn an_unquoted_message_runs_to_the_next_pair() {
    for (line, fields) in [
        ("level=warn msg=disk is full once more", " level=Str(warn) msg=Str(disk is full once more)"),
        ("err=no route n=1 retry", " err=Str(no route) flags=Str(retry) n=Str(1) retry=Bool(true)"),
        ("n=1 msg=\"full\" retry", " flags=Str(retry) msg=Str(full) n=Str(1) retry=Bool(true)"),
    ] {
        let events = events(Format::Detect, line);
        assert!(events[0].ends_with(fields), "{events:?}");
    }
}
