//! Describes how a query would be executed.

use vigil_query::{PermittedQuery, Pipe, TimeRange};

use crate::Prune;
use crate::plan::{Head, Plan, RowsHead};

/// A common field has an alternative for each of its names and spellings.
const ALTERNATIVES_SHOWN_MAX: usize = 5;

/// The execution plan of a query, which is not run. Texts are human-readable; filters and pipes are in VQL.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Explain {
    /// Inclusive lower bound on event time; `None` if unbounded.
    pub from: Option<String>,
    /// Exclusive upper bound on event time; `None` if unbounded.
    pub to: Option<String>,
    /// The filter applied to each event, including the permission filter and every directly following `where`.
    pub filter: String,
    /// The condition that a body's terms must meet for it to be read.
    pub prune: String,
    /// Pipes that run for each event as it is read.
    pub steps: Vec<String>,
    /// The stage that consumes the output of the steps.
    pub head: String,
    /// Pipes that run in memory on the output of the head.
    pub rest: Vec<String>,
    /// Whether rows are streamed newest first, so that reading stops when the page is full.
    pub streams: bool,
    /// Subqueries in pipes, which run first. Subqueries in filters appear in `filter`.
    pub asks_first: Vec<String>,
}

/// Describes how a query would be executed. Subqueries are shown but not run.
pub fn explain(permitted: &PermittedQuery) -> Explain {
    let plan = Plan::of(permitted.query());
    let inner = permitted.query().pipes.iter().filter_map(crate::resolve::inner);
    let (from, to) = ends(&plan.time);
    Explain {
        from,
        to,
        filter: plan.filter.to_string(),
        prune: shown(&Prune::of(&plan.filter)),
        steps: texts(&plan.steps),
        head: head(&plan.head),
        rest: texts(&plan.rest),
        streams: plan.is_stream(),
        asks_first: inner.map(ToString::to_string).collect(),
    }
}

impl Explain {
    /// Returns one line per stage, in execution order.
    pub fn lines(&self) -> Vec<String> {
        let open = |end: &Option<String>| end.clone().unwrap_or_else(|| "…".to_owned());
        let mut lines: Vec<String> = self.asks_first.iter().map(|query| format!("first   ({query})")).collect();
        lines.push(format!("time    {} to {}", open(&self.from), open(&self.to)));
        lines.push(format!("bodies  {}", self.prune));
        lines.push(format!("filter  {}", self.filter));
        lines.extend(self.steps.iter().map(|step| format!("each    {step}")));
        lines.push(format!("head    {}", self.head));
        lines.extend(self.rest.iter().map(|pipe| format!("then    {pipe}")));
        lines.push(format!("reads   {}", if self.streams { "until the page is full" } else { "all of these bodies" }));
        lines
    }
}

fn ends(time: &TimeRange) -> (Option<String>, Option<String>) {
    let from = (time.from != TimeRange::ALL.from).then(|| time.from.to_string());
    let to = (time.to != TimeRange::ALL.to).then(|| time.to.to_string());
    (from, to)
}

fn texts(pipes: &[Pipe]) -> Vec<String> {
    pipes.iter().map(ToString::to_string).collect()
}

fn head(head: &Head) -> String {
    match head {
        Head::Gather(pipe) => pipe.to_string(),
        Head::Rows(rows) => rows_head(rows),
    }
}

fn rows_head(rows: &RowsHead) -> String {
    let mut parts = Vec::new();
    if rows.sort.is_empty() {
        parts.push("newest first".to_owned());
    } else {
        parts.push(Pipe::Sort(rows.sort.clone()).to_string());
    }
    if rows.window.skip > 0 {
        parts.push(Pipe::Offset(rows.window.skip).to_string());
    }
    parts.extend(rows.window.take.map(|take| Pipe::Limit(take).to_string()));
    parts.extend(texts(&rows.shape));
    parts.join(" | ")
}

/// Formats a prune condition for display. Terms that are not text are shown in hexadecimal.
fn shown(prune: &Prune) -> String {
    match prune {
        Prune::All => "all".to_owned(),
        Prune::Nothing => "none".to_owned(),
        Prune::Term(term) => term_text(term),
        Prune::Hashed(hash) => format!("#{hash:016x}"),
        Prune::HashedWord { hashes, .. } => shown(hashes),
        Prune::Prefix(prefix) => format!("{}*", term_text(prefix)),
        Prune::Inside { piece, at_end: true } => format!("*{}", term_text(piece)),
        Prune::Inside { piece, at_end: false } => format!("*{}*", term_text(piece)),
        Prune::And(parts) => joined(parts, " AND "),
        Prune::Or(parts) if parts.len() > ALTERNATIVES_SHOWN_MAX => {
            format!("({} OR {} more)", shown(&parts[0]), parts.len() - 1)
        }
        Prune::Or(parts) => joined(parts, " OR "),
    }
}

fn joined(parts: &[Prune], between: &str) -> String {
    format!("({})", parts.iter().map(shown).collect::<Vec<_>>().join(between))
}

fn term_text(term: &[u8]) -> String {
    match std::str::from_utf8(term) {
        Ok(text) if !text.is_empty() && !text.chars().any(char::is_control) => format!("`{text}`"),
        _ => format!("#{}", data_encoding::HEXLOWER.encode(term)),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_model::{Class, Timestamp};
    use vigil_query::{Permission, Query, parse};

    use super::*;

    fn explained(query: Query) -> String {
        let permitted = Permission::everything().allow(query, Class::Logs).expect("everything is permitted");
        explain(&permitted).lines().join("\n")
    }

    #[test]
    fn a_plan_is_explained_line_by_line() {
        let text = "refused | where conn* | delete a | where n:>5 | fields b | limit 3 | offset 1 | where c:d";
        let query = parse(text, Timestamp(0)).expect("a query");
        expect![[r#"
            time    … to …
            bodies  (`refused` AND (`conn`* OR (#fa000003 AND (#f800057f OR #f8ffffff) AND (#f800056f OR #f8ffffff))))
            filter  refused AND conn*
            each    delete a
            each    where n:>5
            head    newest first | offset 1 | limit 2 | fields b
            then    where c:d
            reads   all of these bodies"#]]
        .assert_eq(&explained(query));
        let query = parse("* | rename a as b | stats by (b) count() | sort by (b)", Timestamp(0)).expect("a query");
        expect![[r#"
            time    … to …
            bodies  all
            filter  *
            each    rename a as b
            head    stats count() by b
            then    sort by b
            reads   all of these bodies"#]]
        .assert_eq(&explained(query));
        let query = parse("error | union (x | limit 1)", Timestamp(0)).expect("a query");
        expect![[r#"
            first   (x | limit 1)
            time    … to …
            bodies  `error`
            filter  error
            head    newest first
            then    union (x | limit 1)
            reads   all of these bodies"#]]
        .assert_eq(&explained(query));
    }
}
