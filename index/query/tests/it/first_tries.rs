//! Verifies that a newcomer's first attempt in the syntax of another query language either works or gets a hint with
//! the VQL form.

use vigil_query::parse;

use crate::support::NOW;

/// Queries from public forums, each with the text that its error must contain if it does not parse.
const TRIES: [(&str, &str); 69] = [
    // How do I count errors by host?
    ("level=error | stats count by host", "level:=error"),
    ("level:error | stats count by host", "count()"),
    ("level:error | stats count() by host", ""),
    // How do I see the last hour?
    ("earliest=-1h error", "_time:1h"),
    ("_time:1h error", ""),
    // How do I chart events over time?
    ("error | timechart span=5m count by host", "stats count() by _time:5m, host"),
    ("error | stats count() by _time:5m, host", ""),
    // Which quotes do I use?
    ("host:'web 1' 'connection refused' message:~'time.?out'", ""),
    ("level='error'", "level:=error"),
    ("file:C:\\Windows OR C:\\Windows\\cmd.exe", ""),
    // How do I find a string inside of another?
    ("message:*timeout*", ""),
    ("{app=\"web\"} |= \"Time out\"", "write | where *\"Time out\"*"),
    ("{app=\"web\"} |~ \"time.?out\"", "write | where ~\"time.?out\""),
    ("{app=\"web\"} !~ \"GET.*200\"", ""),
    ("topk(10, sum by (host) (count_over_time({app=\"web\"}[10m])))", "/loki/api/v1/query"),
    ("sum(rate({app=\"web\"}[1m])) by (host)", "stats by (_time:5m, host)"),
    // How do I find what belongs together?
    ("* | transaction session", "by session"),
    // How do I write this in KQL?
    ("user : alice and not host : *", ""),
    ("user : \"a b\"", ""),
    ("user :alice", ""),
    // How do I leave something out?
    ("error NOT host:web1", ""),
    ("error -host:web1", ""),
    ("host != web1", ""),
    // How do I search for one of several values?
    ("host IN (web1, web2)", ""),
    ("host:IN (web1, web2)", ""),
    ("host:(web1 OR web2)", ""),
    // How do I extract a field?
    ("* | rex \"user=(?<user>[a-z]+)\"", "extract_regexp"),
    ("{app=\"web\"} | json | status >= 500", "unpack_json"),
    ("* | unpack_json | where status:>=500", ""),
    // How do I remove duplicates, and show some columns?
    ("* | dedup host", "stats last(message) as message"),
    ("* | table _time, host", "fields _time, host"),
    // How do I filter by a range?
    ("response >= 400 and response < 500", ""),
    ("took:>5min size:>1mb", ""),
    // How do I sort by a count?
    ("* | count() as n by host | sort by n desc | head 10", ""),
    ("* | stats count() by host | sort by count desc | where count > 5", ""),
    ("* | stats p50(took), quantile(0.5, took)", ""),
    ("stats count() by host", "| stats count(…)"),
    ("error | sort - _time", ""),
    ("error | fields _time host", "fields host, message"),
    // How do I use a wildcard, or ask whether a field is there?
    ("host=\"web*\"", "host:=web*"),
    ("user=*", "user:*"),
    ("isnull(user)", "user:\"\""),
    // How do I filter after another step?
    ("* | unpack_json | level=\"error\"", "| where level:=error"),
    ("* | status > 499", "| where status > 499"),
    ("* | status in (500, 502)", "| where status in (500, 502)"),
    ("{app=\"web\"} | \"users\" != \"bob\"", "NOT \"debug\""),
    ("status in (500, 502)", ""),
    ("status not in (500, 502)", ""),
    ("level:[error, warn, fatal]", "field:in(a, b, c)"),
    ("cidrmatch(\"10.0.0.0/8\", ip)", "ipv4_range(10.0.0.0/8)"),
    // How do I change a value?
    ("* | eval path=replace(path, \"a\", \"b\")", "replace_regexp"),
    ("* | extract_regexp \"user=(?P<u>\\w+)\" | stats count() by u", ""),
    ("* | replace_regexp (\"\\d+\", \"N\") at message", ""),
    // How do I write this in SQL?
    ("SELECT host FROM logs WHERE level = 'error'", "level:error | fields"),
    ("SELECT count(*) FROM logs", "level:error | fields"),
    ("sent:2026-12-21 offset 2h", ""),
    ("* | stats avg(size) BY host user", "write by host, user"),
    ("host <> web1", "field:!=value"),
    ("* | stats count(distinct host)", "count_uniq(host)"),
    // How do I count only some events?
    ("* | stats count(eval(status=500)) as errors", "count() if ("),
    // How do I compare a time or a size?
    ("sent:>NOW-9d", ""),
    ("_time > now - 1h", "write now-1h"),
    ("sent:>now-1d/d", "is not a valid time"),
    ("sent:>12/20/2026", "is not a valid time"),
    ("sent:<2026-13-01", "is not a valid time"),
    ("took:>5m30", "is not a known unit"),
    ("disk:>90%", "is not a known unit"),
    ("version:>1.2.3-rc1 id:>5f3a at:>12:30 _time:>now -debug", ""),
    ("took:>\"5min\"", "write took:>5min"),
];

#[test]
fn first_tries_parse_or_get_a_hint() {
    for (text, shown) in TRIES {
        match (parse(text, NOW), shown) {
            (Ok(query), "") => assert_eq!(query.hints(text, true), Vec::<String>::new(), "{text}"),
            (Ok(query), shown) => {
                assert!(query.hints(text, true).iter().any(|hint| hint.contains(shown)), "{text} is {query}")
            }
            (Err(error), "") => panic!("{}", error.render(text)),
            (Err(error), shown) => assert!(error.render(text).contains(shown), "{}", error.render(text)),
        }
    }
}

#[test]
fn a_bound_in_json_may_be_a_time() {
    let read = |bound: &str| {
        let tree = format!(r#"{{"filter": {{"field": "sent", "gte": {bound}}}}}"#);
        vigil_query::parse_json(&tree, NOW).expect("a query")
    };
    for (bound, text) in
        [(r#""now-9d""#, "now-9d"), (r#""2026-12-20""#, "2026-12-20"), (r#"{"text": "now"}"#, r#""now""#)]
    {
        assert_eq!(read(bound), parse(&format!("sent:>={text}"), NOW).expect(text));
    }
    let day = vigil_query::parse_json(r#"{"filter": {"field": "_time", "lte": "2026-12-20"}}"#, NOW).expect("a query");
    assert_eq!(day.time, parse("_time:<2026-12-21", NOW).expect("a query").time);
}
