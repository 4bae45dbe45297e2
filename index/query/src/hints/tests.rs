//! Tests of which queries get hints and which do not.

use vigil_model::Timestamp;

use crate::parse;

fn hints(text: &str, found: bool) -> Vec<String> {
    parse(text, Timestamp(0)).expect(text).hints(text, found)
}

/// Checks the hints for each query, joined into one line.
fn check(found: bool, cases: &[(&str, &str)]) {
    for (text, wanted) in cases {
        let hints = hints(text, found);
        assert!(hints.len() == 1 && hints[0].contains(wanted), "{text}: {hints:?}");
    }
}

#[test]
fn likely_mistakes_get_a_hint() {
    check(
        true,
        &[
            ("h:in(level:error)", "h:in(level:error | fields h)"),
            ("x | where NOT h:in (a)", "h:in(a, b)"),
            ("level:[error, warn]", "write level:in(error, warn)"),
            ("size:>1 MB", "write size:>1MB"),
            ("* | where took:>5 min", "write took:>5min"),
            ("NOT path:\"/api/*\"", "write path:="),
            ("NOT _exists_:user", "write user:*"),
            ("ip:[10.0.0.2 TO 10.0.0.100]", "write ip:ipv4_range(10.0.0.2, 10.0.0.100)"),
            ("ip:>=10.0.0.2", "write ip:ipv4_range(10.0.0.2, 255.255.255.255)"),
            ("* | math round(a, 2) as b", "write round(x, 0.01)"),
            ("* | where bytes < duration", "write bytes:lt_field(duration)"),
            ("bytes>=duration", "write duration:le_field(bytes)"),
            ("{app=\"web\"} != \"health\"", "write NOT *\"health\"*"),
            ("* | stats count() as n by host | sort by hits", "`hits`"),
            ("size:>\"1mb\"", "write size:>1mb"),
            ("status:[\"45\" TO \"500\"]", "write 45 without quotes"),
            ("sent > \"2026-12-20 09:15\"", "write sent:>2026-12-20T09:15"),
            ("sent:>\"now-9d\"", "write sent:>now-9d"),
            ("duration_ms<1s", "write duration_ms:<1000"),
            ("* | where tookSeconds:[500ms TO 2m]", "write tookSeconds:[0.5 TO 120]"),
            ("size_kb > 1MB", "write size_kb:>1000"),
            ("user not found", "write \"user not found\""),
            ("level:error message:user not found", "write \"user not found\""),
            ("no such file or directory", "write \"no such file or directory\""),
            ("user is not null", "write user:*"),
            ("a:b | where user IS NOT NULL", "write user:*"),
            ("Not level:debug", "write NOT"),
            ("* | where end - start > 5", "write | math end - start as x | where x:>5"),
            ("* | stats count() as n, sum(a) as all | where n/all < 0.9", "write | math n / all as x"),
            ("severity:>=warn", "to compare by severity, write level:>="),
            ("severity < INFO", "write level:<"),
            ("lvl:[info TO error}", "write level:["),
            ("NOT status:500-599", "write status:[500 TO 599]"),
            ("host:(web1, web2)", "write host:in(web1, web2)"),
        ],
    );
}

#[test]
fn foreign_syntax_gets_a_hint_when_nothing_was_found() {
    let cases = [
        ("host:=\"web*\"", "write host:=web*"),
        ("host:\"web*\"", "write host:=web*"),
        ("host:web-?", "write host:like(\"web-?\")"),
        ("uri:\"/data/*\"", "write uri:="),
        ("message:\"user * failed\"", "write message:like(\"*user * failed*\")"),
        ("\"conn*\"", "write conn*"),
        ("ip:10.0.0.0/8", "write ip:ipv4_range(10.0.0.0/8)"),
        ("~alice", "write ~\"alice\""),
        ("+error -bob", "write error,"),
        ("alice~1", "write alice*"),
        ("status:5xx", "write status:[500 TO 599]"),
        ("user:null", "write user:\"\""),
        (r"message:\:Feed\:", "write message:\":Feed:\""),
        ("error && timeout", "write error AND timeout"),
        ("SELECT host", "write level:error | fields"),
        ("@timestamp:x", "write _time:1h"),
        ("@timestamp < \"2026-12-22T12:00:00\"", "write _time:<2026-12-22T12:00:00Z"),
        ("* | unpack_json | where request_host:x", "`request.host`"),
        ("sent:>2025", "write sent:>2025-12"),
        ("sent:\"2026-12-20\"", "write sent:2026-12-20"),
        ("sent:=2026-12-20", "write sent:2026-12-20"),
        ("sent:in(2026-12-20, 2026-12-21)", "write sent:2026-12-20"),
        ("user:“alice”", "write \"alice\""),
        (r#"path:"C:\temp""#, r"write `C:\temp`"),
        ("host:like(\"web%\")", "write host:like(\"web*\")"),
        ("status:400..499", "write status:[400 TO 499]"),
        ("* | where host like \"web%\"", "write host:like("),
        ("status between 400 and 499", "write status:[400 TO 499]"),
        ("host:not in (a)", "write NOT host:in(a, b)"),
        ("sent:>2026-12-20 09:15", "T09:15"),
        ("user is null", "write user:\"\""),
        ("host:contains_any (a)", "write host:contains_any(…)"),
        ("status:500-599", "write status:[500 TO 599]"),
        ("status:500 TO 599", "write status:[500 TO 599]"),
        ("status:=>500", "write status:>=500"),
        ("user exists", "write user:*"),
        ("user is empty", "write user:\"\""),
        ("error Or timeout", "write OR"),
        ("took>1s", "counts ms, write took:>1000"),
        ("host:web1 host:web2", "write host:(web1 OR web2)"),
        ("{host=~\"web*\"}", "write .*"),
        ("error limit 5", "write | limit 5"),
        ("error sort by host", "write | sort by host"),
        ("search error", "leave `search` out"),
        ("where status > 499", "leave `where` out"),
        ("error last 1h", "write _time:1h"),
        ("last 24 hours error", "write _time:24hours"),
        ("_time:2026-12-24 16:00", "write _time:2026-12-24T16:00"),
    ];
    check(false, &cases);
    for (text, _) in cases {
        assert!(hints(text, true).is_empty(), "{text}");
    }
}

#[test]
fn matched_words_are_not_taken_for_operators() {
    assert!(hints("404 Not Found", true).is_empty());
}

#[test]
fn unambiguous_queries_get_no_hints() {
    for text in [
        "h:in(a, b:c)",
        "h:in(10.0.0.1:80)",
        "h:IN (a)",
        "h:in(level:error | fields h)",
        "level:>=warn",
        "in",
        "error",
        "C:\\Windows\\cmd.exe",
        "http://host/path?q=1",
        "uri:/path?q=1",
        "name:[a TO m]",
        "status:>499",
        "sent:2026-12-20",
        "version:>\"1.2\"",
        "disk is full",
        "the last entry",
        "\"user not found\" OR a OR b or c",
        "user NOT found -lost",
        "error and not status > 5 or not level:debug",
        "error or warn or fatal or panic",
        "took_ns:>1s bytes:>1MB size:>1MB took_ms:>1000",
        "date:2026-12-20 id:0-0",
        "message:a message:b",
        "* | math a - b as c | where c > 1",
        "* | math round(a, 5) as b, round(a, 0.1) as c",
    ] {
        assert!(hints(text, false).is_empty(), "{text}: {:?}", hints(text, false));
    }
}
