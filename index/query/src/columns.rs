//! Tracks the columns available between pipes and resolves column aliases.
//!
//! After a pipe such as `stats`, only the columns that it creates exist. Another name may still refer to one of them:
//! `count` to `count()`, and `quantile(0.95, took)` to `p95(took)`.

use std::collections::{BTreeMap, BTreeSet};

use crate::error::shown;
use crate::list_paths::lists_above;
use crate::pipes::{HITS, default_name, function_of_column};
use crate::{Anomaly, Expression, Field, Filter, Pipe, Stats};

/// Maximum number of columns listed in a message.
const LISTED_MAX: usize = 8;

/// Replaces aliases with the actual column names.
pub(crate) fn resolve(pipes: &mut [Pipe]) {
    walk(pipes, &mut |columns, name| {
        if let Some(column) = columns.meant(name) {
            *name = column.to_owned();
        }
    });
}

/// Returns a human-readable hint for each column that a pipe reads but no earlier pipe creates.
pub(crate) fn missing(pipes: &[Pipe]) -> Vec<String> {
    let mut lines = Vec::new();
    walk(&mut pipes.to_vec(), &mut |columns, name| lines.extend(columns.without(name)));
    lines
}

impl Pipe {
    /// Returns the names of the input columns that the pipe reads, except those in templates.
    pub fn reads(&self) -> Vec<String> {
        let mut names = Vec::new();
        match &mut self.clone() {
            Pipe::Math(steps) => {
                let mut made = Vec::new();
                for step in steps {
                    each_operand(&mut step.expression, &mut |name| {
                        names.extend((!made.contains(name)).then(|| name.clone()))
                    });
                    made.push(step.into.clone());
                }
            }
            pipe => each_input(pipe, &mut |name| names.push(name.clone())),
        }
        names
    }
}

/// Calls `visit` with each name that a pipe reads and the columns available at that point.
fn walk(pipes: &mut [Pipe], visit: &mut dyn FnMut(&Columns, &mut String)) {
    let mut columns = Columns::default();
    for pipe in pipes {
        if let Pipe::Math(steps) = pipe {
            for step in steps {
                each_operand(&mut step.expression, &mut |name| visit(&columns, name));
                columns.add([&step.into]);
            }
        } else {
            each_name(pipe, &mut |name| visit(&columns, name));
            columns.follow(pipe);
        }
    }
}

/// The available columns, if known.
#[derive(Default)]
struct Columns {
    /// `None` if any column may exist.
    names: Option<BTreeSet<String>>,
    /// Aggregate columns, keyed by the canonical spelling of their function.
    functions: BTreeMap<String, String>,
}

impl Columns {
    fn only(names: impl IntoIterator<Item = String>) -> Columns {
        Columns { names: Some(names.into_iter().collect()), functions: BTreeMap::new() }
    }

    fn of_stats(stats: &Stats) -> Columns {
        let groups = stats.by.iter().map(|key| key.field.clone());
        let mut columns = Columns::only(groups.chain(stats.functions.iter().map(|stat| stat.name.clone())));
        for stat in &stats.functions {
            columns.functions.entry(default_name(&stat.function)).or_insert_with(|| stat.name.clone());
        }
        columns
    }

    /// Returns the column for which `name` is an alias.
    fn meant(&self, name: &str) -> Option<&str> {
        let names = self.names.as_ref().filter(|names| !names.contains(name))?;
        let column = self.functions.get(&default_name(&function_of_column(name)?))?;
        names.contains(column).then_some(column)
    }

    /// Returns a hint if the column `name` does not exist.
    fn without(&self, name: &str) -> Option<String> {
        let names = self.names.as_ref().filter(|names| !name.ends_with('*') && !names.contains(name))?;
        if lists_above(name).any(|list| names.contains(list)) {
            return None;
        }
        if let Some(at) = name.find(['/', '-']).filter(|at| names.contains(&name[..*at])) {
            let left = &name[..at];
            let sign = &name[at..=at];
            let right = &name[at + 1..];
            return Some(format!(
                "`{}` is read as a field name; to compute it, write | math {left} {sign} {right} as x",
                shown(name)
            ));
        }
        let listed: Vec<String> = names.iter().take(LISTED_MAX).map(|name| format!("`{}`", shown(name))).collect();
        Some(format!("no earlier pipe produces a column `{}`, only {}", shown(name), listed.join(", ")))
    }

    /// Advances to the columns that are available after `pipe`.
    fn follow(&mut self, pipe: &Pipe) {
        match pipe {
            Pipe::Stats(stats) => *self = Columns::of_stats(stats),
            Pipe::Top(top) => *self = Columns::only(top.by.iter().chain([&top.hits]).cloned()),
            Pipe::Uniq(uniq) => *self = Columns::only(uniq.by.iter().chain(&uniq.hits).cloned()),
            Pipe::FieldNames => *self = Columns::only(["name", HITS].map(str::to_owned)),
            Pipe::FieldValues(values) => *self = Columns::only([values.field.clone(), HITS.to_owned()]),
            Pipe::Facets(_) => *self = Columns::only(["field_name", "field_value", HITS].map(str::to_owned)),
            Pipe::Fields(kept) => self.retain(|name| kept.iter().any(|pattern| is_meant(name, pattern))),
            Pipe::Delete(left_out) => self.retain(|name| !left_out.iter().any(|pattern| is_meant(name, pattern))),
            Pipe::Rename(pairs) => {
                self.retain(|name| !pairs.iter().any(|(old, _)| old == name));
                self.add(pairs.iter().map(|(_, new)| new));
            }
            Pipe::Anomaly(_) => self.add(&Anomaly::COLUMNS.map(str::to_owned)),
            Pipe::Copy(pairs) => self.add(pairs.iter().map(|(_, new)| new)),
            Pipe::Patterns(patterns) => self.add([&patterns.into]),
            Pipe::Len { into, .. } => self.add([into]),
            // The steps of `math` were already handled one by one.
            Pipe::Math(_)
            | Pipe::Where(_)
            | Pipe::Sort(_)
            | Pipe::Limit(_)
            | Pipe::Offset(_)
            | Pipe::Sample(_)
            | Pipe::DropEmpty
            | Pipe::Unroll(_)
            | Pipe::Replace(_)
            | Pipe::ReplaceRegex(_)
            | Pipe::Decolorize(_)
            | Pipe::Collapse(_) => {}
            Pipe::Extract(_)
            | Pipe::ExtractRegex(_)
            | Pipe::UnpackJson(_)
            | Pipe::UnpackLogfmt(_)
            | Pipe::UnpackSyslog(_)
            | Pipe::Format(_)
            | Pipe::PackJson(_)
            | Pipe::PackLogfmt(_)
            | Pipe::Context(_)
            | Pipe::Join(_)
            | Pipe::Union(_)
            | Pipe::Logql(_)
            | Pipe::Logsql(_)
            | Pipe::Windows(_) => *self = Columns::default(),
        }
    }

    fn retain(&mut self, keeps: impl Fn(&str) -> bool) {
        if let Some(names) = &mut self.names {
            names.retain(|name| keeps(name));
        }
    }

    fn add<'a>(&mut self, new: impl IntoIterator<Item = &'a String>) {
        if let Some(names) = &mut self.names {
            names.extend(new.into_iter().cloned());
        }
    }
}

/// Whether the column `name` matches `pattern`, which may end in `*`.
fn is_meant(name: &str, pattern: &str) -> bool {
    pattern.strip_suffix('*').map_or(name == pattern, |start| name.starts_with(start))
}

/// Like [`each_name`], and also for the pipes that parse a column.
pub(crate) fn each_input(pipe: &mut Pipe, each: &mut dyn FnMut(&mut String)) {
    match pipe {
        Pipe::Extract(extract) => extract.from.iter_mut().for_each(each),
        Pipe::ExtractRegex(extract) => extract.from.iter_mut().for_each(each),
        Pipe::UnpackJson(unpack) | Pipe::UnpackLogfmt(unpack) | Pipe::UnpackSyslog(unpack) => {
            unpack.from.iter_mut().for_each(each)
        }
        Pipe::Unroll(unroll) => unroll.by.iter_mut().for_each(each),
        pipe => each_name(pipe, each),
    }
}

/// Calls `each` with the names of the columns that a pipe reads.
fn each_name(pipe: &mut Pipe, each: &mut dyn FnMut(&mut String)) {
    match pipe {
        Pipe::Where(filter) => each_field(filter, each),
        Pipe::Sort(keys) => keys.iter_mut().for_each(|key| each(&mut key.field)),
        Pipe::Fields(names) | Pipe::Delete(names) => names.iter_mut().for_each(each),
        Pipe::Rename(pairs) | Pipe::Copy(pairs) => pairs.iter_mut().for_each(|(from, _)| each(from)),
        Pipe::Top(top) => top.by.iter_mut().for_each(each),
        Pipe::Anomaly(anomaly) => std::iter::once(&mut anomaly.field).chain(&mut anomaly.by).for_each(each),
        Pipe::Uniq(uniq) => uniq.by.iter_mut().for_each(each),
        Pipe::FieldValues(values) => each(&mut values.field),
        Pipe::Patterns(patterns) => patterns.at.iter_mut().for_each(each),
        Pipe::Len { field, .. } => each(field),
        Pipe::Stats(stats) => {
            stats.by.iter_mut().for_each(|key| each(&mut key.field));
            for stat in &mut stats.functions {
                stat.function.fields.iter_mut().for_each(&mut *each);
                stat.only_if.iter_mut().for_each(|filter| each_field(filter, each));
            }
        }
        _ => {}
    }
}

pub(crate) fn each_field(filter: &mut Filter, each: &mut dyn FnMut(&mut String)) {
    match filter {
        Filter::Not(inner) => each_field(inner, each),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(|part| each_field(part, each)),
        Filter::Field { field: Field::Named(name), .. } => each(name),
        Filter::Fields { left, right, .. } => [left, right].into_iter().for_each(each),
        Filter::All | Filter::Field { field: Field::Any, .. } => {}
    }
}

fn each_operand(expression: &mut Expression, each: &mut dyn FnMut(&mut String)) {
    match expression {
        Expression::Field(name) => each(name),
        Expression::Negate(inner) => each_operand(inner, each),
        Expression::Binary(left, _, right) => {
            each_operand(left, each);
            each_operand(right, each);
        }
        Expression::Call(_, arguments) => arguments.iter_mut().for_each(|argument| each_operand(argument, each)),
        Expression::Number(_) | Expression::Integer(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use crate::parse;

    #[test]
    fn a_column_is_found_by_its_function() {
        for (text, read) in [
            ("stats count() by host | where count > 1", "where \"count()\":>1"),
            ("stats count() by host | sort by count desc", "sort by \"count()\" desc"),
            ("stats count() by host | fields host, count", "fields host, \"count()\""),
            ("stats count() by host | math count * 2 as n", "math \"count()\" * 2 as n"),
            ("stats p95(took) by host | sort by \"quantile(0.95, took)\"", "sort by \"p95(took)\""),
            ("stats latest(user) | fields last(user)", "fields \"latest(user)\""),
            ("stats count() as n by count | sort by count", "sort by count"),
            ("stats count() | unpack_json | sort by count", "sort by count"),
            ("sort by count", "sort by count"),
        ] {
            let query = parse(&format!("* | {text}"), Timestamp(0)).expect(text);
            assert_eq!(query.pipes.last().map(ToString::to_string).as_deref(), Some(read), "{text}");
            assert_eq!(super::missing(&query.pipes), Vec::<String>::new(), "{text}");
        }
    }

    #[test]
    fn a_column_that_no_pipe_makes_is_named() {
        let missing = |text: &str| super::missing(&parse(text, Timestamp(0)).expect(text).pipes);
        let expected = ["no earlier pipe produces a column `hits`, only `host`, `n`"];
        assert_eq!(missing("* | stats count() as n by host | sort by hits"), expected);
        assert_eq!(missing("* | stats count() as n by host | limit 5 | where hits:>3"), expected);
        assert_eq!(
            missing("* | top 5 by (service) | fields servce, hits"),
            ["no earlier pipe produces a column `servce`, only `hits`, `service`"]
        );
        for text in [
            "* | fields a | sort by b",
            "* | stats count() by host | rename host as node | math 2 as two, two * 2 as four | fields node, two, h*",
            "* | stats count() by host | join by (host) (*) | sort by level",
        ] {
            assert!(missing(text).is_empty(), "{text}");
        }
    }
}
