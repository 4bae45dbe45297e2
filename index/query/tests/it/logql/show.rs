//! Formats plans for golden files, concisely but completely.

use std::fmt::Write;

use vigil_query::{
    Bound, Bucket, Case, Comparison, Field, FieldTest, Filter, GroupKey, Pipe, Query, Set, Stat, TimeRange,
};

/// Formats a query in a VQL-like syntax.
pub(super) fn query(query: &Query) -> String {
    let mut out = filter(&query.filter);
    if query.time != TimeRange::ALL {
        out = format!("({}, {}] {out}", seconds(query.time.from.0 - 1), seconds(query.time.to.0 - 1));
    }
    for pipe in &query.pipes {
        write!(out, "\n    | {}", self::pipe(pipe)).expect("a string");
    }
    out
}

fn seconds(nanos: i64) -> String {
    format!("{}s", nanos as f64 / 1e9)
}

fn filter(filter: &Filter) -> String {
    let chain = |parts: &[Filter], with: &str| {
        let parts: Vec<String> = parts.iter().map(self::filter).collect();
        format!("({})", parts.join(with))
    };
    match filter {
        Filter::All => "*".to_owned(),
        Filter::Not(inner) => format!("NOT {}", self::filter(inner)),
        Filter::And(parts) => chain(parts, " AND "),
        Filter::Or(parts) => chain(parts, " OR "),
        Filter::Field { field: Field::Any, test } => format!("*:{}", self::test(test)),
        Filter::Field { field: Field::Named(name), test } => format!("{name}:{}", self::test(test)),
        Filter::Fields { .. } => panic!("LogQL relates no fields"),
    }
}

fn test(test: &FieldTest) -> String {
    match test {
        FieldTest::Substring(text, Case::Exact) => format!("c{:?}", format!("*{text}*")),
        FieldTest::Substring(text, Case::Folded) => format!("{:?}", format!("*{text}*")),
        FieldTest::Regex(pattern) => format!("~{:?}", pattern.text()),
        FieldTest::In(Set::Values(values)) => format!("in({})", values.join(", ")),
        FieldTest::ContainsAny(Set::Values(values)) => format!("contains_any({})", values.join(", ")),
        FieldTest::IpRange(range) => format!("ip_range({}-{})", range.first, range.last),
        FieldTest::Exact(text) => format!("={text:?}"),
        FieldTest::ExactPrefix(text) => format!("={text:?}*"),
        FieldTest::Exists => "*".to_owned(),
        FieldTest::Empty => "\"\"".to_owned(),
        FieldTest::Compare(comparison, Bound::Number(number)) => format!("{}{number}", sign(*comparison)),
        FieldTest::Range { low: Some((Bound::Number(low), true)), high: Some((Bound::Number(high), true)) } => {
            format!("[{low}, {high}]")
        }
        other => panic!("LogQL makes no such test: {other:?}"),
    }
}

fn sign(comparison: Comparison) -> &'static str {
    match comparison {
        Comparison::Less => "<",
        Comparison::LessOrEqual => "<=",
        Comparison::Greater => ">",
        Comparison::GreaterOrEqual => ">=",
    }
}

fn pipe(pipe: &Pipe) -> String {
    match pipe {
        Pipe::Logql(pipeline) => pipeline.to_string(),
        Pipe::Windows(windows) => format!(
            "windows range {} step {} from {} count {}",
            seconds(windows.range),
            seconds(windows.step),
            seconds(windows.first),
            windows.count
        ),
        Pipe::Stats(stats) => {
            let by: Vec<String> = stats.by.iter().map(key).collect();
            let functions: Vec<String> = stats.functions.iter().map(stat).collect();
            format!("stats by ({}) {}", by.join(", "), functions.join(", "))
        }
        other => panic!("LogQL makes no such pipe: {other:?}"),
    }
}

fn key(key: &GroupKey) -> String {
    match key.bucket {
        None => key.field.clone(),
        Some(Bucket::Time { width, offset }) => format!("{}:{} offset {offset}ns", key.field, seconds(width)),
        Some(other) => panic!("LogQL makes no such bucket: {other:?}"),
    }
}

fn stat(stat: &Stat) -> String {
    let share = stat.function.share.map_or(String::new(), |share| format!("{share}, "));
    format!("{:?}({share}{}) as {}", stat.function.function, stat.function.fields.join(", "), stat.name)
}
