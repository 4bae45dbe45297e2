//! Maps the syntax of other query languages to VQL, for errors and hints.

use crate::{Case, FieldTest, Glob, GlobPart};

/// The syntactic position of a word from another language.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// After a `|`.
    Pipe,
    /// Before a parenthesis in a filter.
    Filter,
    /// Before a parenthesis in `math`.
    Math,
    /// Before a parenthesis in `stats`.
    Stats,
    /// Before the value of a field.
    Field,
    /// The name of a field that no event has.
    Missing,
    /// Alone in a filter.
    Word,
}

/// Words of other languages and their VQL equivalents. The equivalent of a `math` function is a whole pipe.
const FORMS: &[(Place, &str, &str)] = &[
    (Place::Pipe, "table", "fields _time, host, message"),
    (Place::Pipe, "project", "fields _time, host, message"),
    (Place::Pipe, "search", "where error"),
    (Place::Pipe, "dedup", "stats last(message) as message, max(_time) as latest by host"),
    (Place::Pipe, "transaction", "stats min(_time) as began, max(_time) as ended, count() as n by session"),
    (Place::Pipe, "distinct", "uniq by (host)"),
    (Place::Pipe, "timechart", "stats count() by _time:5m, host"),
    (Place::Pipe, "chart", "stats count() by host"),
    (Place::Pipe, "summarize", "stats count() by host"),
    (Place::Pipe, "bin", "stats count() by _time:5m"),
    (Place::Pipe, "bucket", "stats count() by _time:5m"),
    (Place::Pipe, "eventstats", "join by (host) (* | stats count() as n by host)"),
    (Place::Pipe, "rex", "extract_regexp \"user=(?P<user>[a-z]+)\""),
    (Place::Pipe, "regex", "where ~\"time(d )?out\""),
    (Place::Pipe, "regexp", "extract_regexp \"user=(?P<user>[a-z]+)\""),
    (Place::Pipe, "pattern", "extract \"user=<user> \""),
    (Place::Pipe, "parse", "extract \"user=<user> \""),
    (Place::Pipe, "json", "unpack_json"),
    (Place::Pipe, "spath", "unpack_json"),
    (Place::Pipe, "logfmt", "unpack_logfmt"),
    (Place::Pipe, "line_format", "format \"<host>: <message>\""),
    (Place::Pipe, "label_format", "rename host as node"),
    (Place::Pipe, "mvexpand", "unroll by (tags)"),
    (Place::Pipe, "take", "limit 10"),
    (Place::Pipe, "tail", "last 10 by (_time)"),
    (Place::Pipe, "reverse", "sort by _time"),
    (Place::Pipe, "rare", "stats count() as n by host | sort by n | limit 10"),
    (Place::Pipe, "append", "union (level:error)"),
    (Place::Pipe, "fillnull", "format if (user:\"\") \"none\" as user"),
    (Place::Pipe, "unwrap", "stats sum(bytes) by _time:5m"),
    (Place::Pipe, "grep", "where timeout | context before 2 after 2"),
    (Place::Pipe, "group", "stats count() by host"),
    (Place::Pipe, "groupby", "stats count() by host"),
    (Place::Pipe, "select", "fields _time, host, message"),
    (Place::Pipe, "extend", "math bytes / 1KiB as kib"),
    (Place::Pipe, "lookup", "join by (user) (source:users | fields user, name)"),
    (Place::Pipe, "addtotals", "math reads + writes as total"),
    (Place::Pipe, "addcoltotals", "union (* | stats count() as n)"),
    (Place::Pipe, "makemv", "extract \"<first>,<second>\" from tags"),
    (Place::Filter, "len", "message:len_range(100, inf)"),
    (Place::Filter, "startswith", "path:=/api*"),
    (Place::Filter, "endswith", "path:like(\"*.gz\")"),
    (Place::Filter, "isnull", "user:\"\""),
    (Place::Filter, "isnotnull", "user:*"),
    (Place::Filter, "isempty", "user:\"\""),
    (Place::Filter, "isnotempty", "user:*"),
    (Place::Filter, "exists", "user:*"),
    (Place::Filter, "cidrmatch", "ip:ipv4_range(10.0.0.0/8)"),
    (Place::Filter, "match", "message:~\"time(d )?out\""),
    (Place::Math, "replace", "replace_regexp (\"user-([0-9]+)\", \"user $1\") at message"),
    (Place::Math, "lower", "format \"<lc:host>\" as host"),
    (Place::Math, "upper", "format \"<uc:host>\" as host"),
    (Place::Math, "strftime", "math floor(_time / 1h) % 24 as hour | format \"<time:ts>\" as ts"),
    (Place::Math, "substr", "extract_regexp \"^(?P<start>.{2})\" from user"),
    (Place::Math, "split", "extract \"<first>/<second>\" from path"),
    (Place::Math, "mvindex", "extract \"<first>/<second>\" from path"),
    (Place::Math, "mvcount", "unroll by (tags) | stats count() as n by _id"),
    (Place::Math, "concat", "format \"<host>:<port>\" as address"),
    (Place::Math, "tostring", "format \"<status>\" as status"),
    (Place::Math, "tonumber", "math status + 0 as status"),
    (Place::Math, "relative_time", "where _time:>now-1d"),
    (Place::Math, "strptime", "math (received - sent) / 1s as seconds"),
    (Place::Math, "len", "len(message) as bytes"),
    (Place::Math, "coalesce", "math took default 0 as took"),
    (Place::Math, "if", "format if (status:>=500) \"failed\" as outcome"),
    (Place::Math, "case", "format if (status:>=500) \"failed\" as outcome"),
    (Place::Stats, "dc", "count_uniq"),
    (Place::Stats, "dcount", "count_uniq"),
    (Place::Stats, "distinct_count", "count_uniq"),
    (Place::Stats, "list", "values"),
    (Place::Stats, "mean", "avg"),
    (Place::Stats, "var", "variance"),
    (Place::Stats, "perc90", "p90"),
    (Place::Stats, "perc95", "p95"),
    (Place::Stats, "perc99", "p99"),
    (Place::Field, "earliest", "_time:1h"),
    (Place::Field, "latest", "_time:<now-1h"),
    (Place::Field, "@timestamp", "_time:1h"),
    (Place::Missing, "_raw", "message:timeout"),
    (Place::Missing, "_missing_", "user:\"\""),
    (Place::Missing, "date_hour", "| math floor(_time / 1h) % 24 as hour"),
    (Place::Missing, "date_wday", "_time:week_range[Mon, Fri]"),
    (Place::Word, "&&", "error AND timeout"),
    (Place::Word, "select", "level:error | fields _time, host, message"),
];

/// Returns the VQL equivalent of a word that another language uses in this position.
pub(crate) fn written_here(place: Place, word: &str) -> Option<&'static str> {
    let known = |(at, known, _): &&(Place, &str, &str)| *at == place && known.eq_ignore_ascii_case(word);
    FORMS.iter().find(known).map(|(_, _, here)| *here)
}

/// Returns the VQL equivalent of a built-in field of another log store.
pub fn instead_of_field(name: &str) -> Option<String> {
    let exact = name.strip_suffix(".keyword").map(|name| format!("{name}:=value"));
    exact.or_else(|| written_here(Place::Missing, name).map(str::to_owned))
}

/// Hint for a LogQL metric query such as `sum by (host) (count_over_time({app="web"}[5m]))`.
pub(crate) const LOKI_HINT: &str = "this is LogQL, which /loki/api/v1/query answers as it is; VQL counts with `stats` (count_uniq(f) for distinct values), for example {app=\"web\"} error | stats by (_time:5m, host) count() as n";

/// Whether a text looks like a Loki metric query.
pub(crate) fn is_metric_of_loki(text: &str) -> bool {
    text.contains("_over_time(")
        || ["rate(", "rate ("].iter().any(|function| text.contains(function)) && text.contains("}[")
}

/// Returns the test for a text in which `*` is a wildcard, as in most other languages.
pub(crate) fn wildcard_test(text: &str) -> FieldTest {
    let glob = Glob::new(text);
    match glob.parts() {
        [] => FieldTest::Empty,
        [GlobPart::Many] => FieldTest::Exists,
        [GlobPart::Text(text)] => FieldTest::Exact(text.clone()),
        [GlobPart::Text(start), GlobPart::Many] => FieldTest::ExactPrefix(start.clone()),
        _ => FieldTest::Like(glob, Case::Folded),
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use super::*;

    #[test]
    fn suggested_queries_parse() {
        for (place, name, here) in FORMS.iter().copied() {
            let text = if matches!(place, Place::Pipe | Place::Math) { format!("* | {here}") } else { here.to_owned() };
            assert!(crate::parse(&text, Timestamp(0)).is_ok(), "{here}");
            assert!(place != Place::Pipe || !crate::pipes::is_pipe(name), "{name} is a pipe here");
        }
    }

    #[test]
    fn errors_show_the_right_form() {
        for (text, form) in [
            ("* | where status==500", "write status:=500 "),
            ("* | stats dc(host)", "`count_uniq`"),
            ("* | stats dcount(host)", "`count_uniq`"),
            ("status=>500", "write status:>=500"),
            ("error [search a | fields host]", "host:in("),
            ("* | stats count() by host having count > 1", "write | where count > 1"),
            ("{app=\"web\"} |> \"<_> failed\"", "extract"),
            ("* | eval a=host.\":\".port", "format"),
            ("* | top limit=5 host", "write top 5 by (host)"),
            ("* | fields - message | limit 1", "write delete message"),
        ] {
            let shown = crate::parse(text, Timestamp(0)).expect_err(text).render(text);
            assert!(shown.contains(form), "{shown}");
        }
    }

    #[test]
    fn a_star_is_any_text() {
        let read = |text: &str| crate::Filter::field("f", wildcard_test(text)).to_string();
        let texts = ["", "*", "a b", "web*", "web-?", "/data/*.log"].map(read);
        let written = ["f:\"\"", "f:*", "f:=\"a b\"", "f:=web*", "f:like(\"web-?\")", "f:like(\"/data/*.log\")"];
        assert_eq!(texts, written);
    }
}
