//! `vigil rules coverage`: reports which active rules cannot fire on the stored data, and why.
//!
//! It only runs queries, so it covers the events of all nodes, including those from before a rule was activated.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clap::Args;
use serde::Serialize;
use vigil_backend::{RuleList, RuleState};
use vigil_client::{Client, Exit, Failure, read_json, read_list};
use vigil_detect::{
    Correlate, Figure, LogSource, Rule, RuleKind, RuleSet, Scratch, View, Window, WindowTest, as_query, can_match,
    candidates, field_names, is_recognised,
};
use vigil_metrics::rules::Group;
use vigil_model::Record;
use vigil_model::units::count_text;
use vigil_query::{FieldTest, Fields, Filter};
use vigil_runtime::{ReadRules, read_rules};
use vigil_watch::forwarded::{self, whole_source};

use super::{load, stored_events};
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Number of newest events sampled per source. A field that none of them has gets its own query.
const SAMPLE_EVENTS: usize = 500;
/// Number of newest unparsed lines that are parsed locally. No query can determine their source.
const UNREAD_LINES: usize = 50_000;

#[derive(Debug, Args)]
pub(super) struct CoverageArgs {
    /// Only events from this time on: -7d, 2026-01-31 [default: all]
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    from: Option<String>,
    /// Also list rules that can fire although some of their fields never occurred
    #[arg(long)]
    all: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Cause {
    Broken,
    NoEvents,
    MissingFields,
    MissingMetric,
    SilentRules,
    /// The only cause that still lets a rule fire.
    SomeFields,
}

#[derive(Serialize)]
struct Gap {
    id: String,
    title: String,
    cause: Cause,
    reason: String,
}

/// Which required fields the events of one source provide.
struct SourceCoverage {
    any: bool,
    missing: BTreeSet<String>,
    /// Computed fields that the newest events lack. No query can determine whether older ones have them.
    unsure: BTreeSet<String>,
}

impl SourceCoverage {
    /// Returns the state before any event is seen. All `rules` must have the same source.
    fn nothing(rules: &[&Rule]) -> SourceCoverage {
        let filters = rules.iter().filter_map(|rule| rule.source_and_filter());
        let missing = filters.flat_map(|(_, filter)| field_names(filter)).collect();
        SourceCoverage { any: false, missing, unsure: BTreeSet::new() }
    }

    fn is_whole(&self) -> bool {
        self.any && self.missing.is_empty()
    }

    fn add(&mut self, event: &View<'_>) {
        self.any = true;
        self.missing.retain(|name| event.value(name).is_none());
    }
}

/// Checks the coverage of one rule against the events of a file.
pub(super) struct FileCoverage<'r> {
    rule: &'r Rule,
    /// Matches every event of the rule's source.
    of_source: (RuleSet, Scratch),
    delivered: SourceCoverage,
}

impl<'r> FileCoverage<'r> {
    /// Returns `None` unless there is exactly one rule.
    pub(super) fn of(rules: &'r [Rule]) -> Option<FileCoverage<'r>> {
        let [rule] = rules else { return None };
        let of_source = (RuleSet::new([whole_source(rule)?]), Scratch::default());
        Some(FileCoverage { rule, of_source, delivered: SourceCoverage::nothing(&[rule]) })
    }

    pub(super) fn observe(&mut self, record: Record<'_>) {
        let (set, scratch) = &mut self.of_source;
        if self.delivered.is_whole() {
            return;
        }
        let parsed = forwarded::names_source(self.rule).then(|| forwarded::parse(&record)).flatten();
        for event in std::iter::once(record).chain(parsed.iter().flat_map(|events| events.iter().flatten())) {
            if !set.matches(&event, scratch).is_empty() {
                self.delivered.add(&View::of(self.rule, event));
            }
        }
    }

    /// Describes the events or fields that the rule lacks, if any.
    pub(super) fn reason(&self) -> Option<String> {
        gap_of(self.rule, &self.delivered).map(|gap| gap.reason)
    }
}

/// Exits with 1 when a rule cannot fire.
pub(super) fn run(context: &Context, args: &CoverageArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let (ReadRules { rules, groups, .. }, mut gaps) = enabled(&client)?;
    let total = rules.len() + groups.iter().map(|group| group.rules.len()).sum::<usize>() + gaps.len();
    let mut by_source: BTreeMap<&LogSource, Vec<&Rule>> = BTreeMap::new();
    for (rule, (source, _)) in rules.iter().filter_map(|rule| Some((rule, rule.source_and_filter()?))) {
        by_source.entry(source).or_default().push(rule);
    }
    let mut survey = Survey { client: &client, from: args.from.as_deref(), complete: true };
    let mut sources = Vec::new();
    for (source, rules) in by_source {
        sources.push((survey.of(source, &rules)?, rules));
    }
    if !survey.add_unread(&mut sources)? {
        let lines = count_text(UNREAD_LINES as u64);
        context.style.note(&format!("only the newest {lines} unparsed lines were parsed for this check"));
    }
    for (delivered, rules) in &sources {
        gaps.extend(rules.iter().filter_map(|rule| gap_of(rule, delivered)));
    }
    add_correlations(&rules, &mut gaps);
    match metric_gaps(&client, &groups) {
        Ok(of_metrics) => gaps.extend(of_metrics),
        Err(failure) => context.style.note(&format!("metric rules are not checked: {}", failure.message)),
    }
    let silent = gaps.iter().filter(|gap| gap.cause != Cause::SomeFields).count();
    let partly = gaps.len() - silent;
    gaps.retain(|gap| args.all || gap.cause != Cause::SomeFields);
    if context.style.json {
        let answer =
            serde_json::json!({ "enabled": total, "silent": silent, "complete": survey.complete, "rules": gaps });
        print_json(answer.to_string().as_bytes())?;
    } else if !gaps.is_empty() {
        let mut table = Table::new(["ID", "REASON", "TITLE"]);
        gaps.iter().for_each(|gap| table.push([&gap.id, &gap.reason, &gap.title].map(|text| Cell::text(text)).into()));
        table.print(&context.style)?;
    }
    let [total, count, partly] = [total, silent, partly].map(|count| count_text(count as u64));
    context.style.note(&format!("{count} of {total} active rules cannot fire; {partly} more lack some fields (--all)"));
    if !survey.complete {
        context.style.note(&context.style.paint_error(Paint::Yellow, "incomplete: some events could not be searched"));
        return Ok(Exit::Partial);
    }
    Ok(if silent == 0 { Exit::Ok } else { Exit::No })
}

/// Returns the active rules, and the enabled ones that cannot be parsed.
fn enabled(client: &Client) -> Result<(ReadRules, Vec<Gap>), Failure> {
    let list: RuleList = read_json(&client.fetch("/v1/rules", &[])?)?;
    let mut texts = Vec::new();
    let mut broken = Vec::new();
    for status in list.rules {
        let Some(active) = &status.active_version else { continue };
        let versions = load::fetch(client, &status.id)?.versions;
        texts.extend(versions.into_iter().find(|it| it.version == *active).map(|it| (status.id.clone(), it.text)));
        if status.state == RuleState::Broken
            && let Some(problem) = status.problems.first()
        {
            let reason = format!("broken in line {}: {}", problem.line, problem.message);
            broken.push(Gap { id: status.id, title: status.title, cause: Cause::Broken, reason });
        }
    }
    Ok((read_rules(texts.iter().map(|(id, text)| (id.as_str(), text.as_str()))), broken))
}

fn metric_gaps(client: &Client, groups: &[Arc<Group>]) -> Result<Vec<Gap>, Failure> {
    if groups.is_empty() {
        return Ok(Vec::new());
    }
    let stored: Vec<String> = read_list(&client.fetch("/api/v1/label/__name__/values", &[])?, "data")?;
    let recorded = groups.iter().flat_map(|group| group.outputs()).map(str::to_owned);
    let known = stored.into_iter().chain(recorded).collect();
    let rules = groups.iter().flat_map(|group| group.rules.iter().map(move |rule| (&group.file, rule)));
    let gaps = rules.filter_map(|(file, rule)| {
        let reason = rule.missing_metric(&known)?;
        Some(Gap { id: file.clone(), title: rule.name.clone(), cause: Cause::MissingMetric, reason })
    });
    Ok(gaps.collect())
}

struct Survey<'a> {
    client: &'a Client,
    from: Option<&'a str>,
    complete: bool,
}

impl Survey<'_> {
    /// Samples the events of `source`, to which all `rules` must belong.
    fn of(&mut self, source: &LogSource, rules: &[&Rule]) -> Result<SourceCoverage, Failure> {
        let mut delivered = SourceCoverage::nothing(rules);
        let mut events = 0;
        let of_source = as_query(source, &Filter::All);
        self.complete &= stored_events::each(self.client, &of_source, self.from, SAMPLE_EVENTS, &mut |record, _| {
            delivered.add(&View::of(rules[0], record));
            events += 1;
        })?;
        if events == SAMPLE_EVENTS {
            for name in delivered.missing.clone() {
                let exists = Filter::field(&name, FieldTest::Exists);
                let having = as_query(source, &exists);
                self.complete &= stored_events::each(self.client, &having, self.from, 1, &mut |_, _| {
                    delivered.missing.remove(&name);
                })?;
                if candidates(source, &exists).is_some() && delivered.missing.remove(&name) {
                    delivered.unsure.insert(name);
                }
            }
        }
        Ok(delivered)
    }

    /// Adds the fields of lines stored unparsed to each source. Returns whether enough lines were parsed to be sure.
    fn add_unread(&mut self, sources: &mut [(SourceCoverage, Vec<&Rule>)]) -> Result<bool, Failure> {
        let lacking =
            sources.iter_mut().filter(|(delivered, rules)| !delivered.is_whole() && forwarded::names_source(rules[0]));
        let (mut open, rules): (Vec<&mut SourceCoverage>, Vec<Rule>) =
            lacking.filter_map(|(delivered, rules)| Some((delivered, whole_source(rules[0])?))).unzip();
        if open.is_empty() {
            return Ok(true);
        }
        let set = RuleSet::new(rules);
        let mut scratch = Scratch::default();
        let mut lines = 0;
        self.complete &=
            stored_events::each(self.client, &forwarded::unread(), self.from, UNREAD_LINES, &mut |record, _| {
                lines += 1;
                let Some(events) = forwarded::parse(&record) else { return };
                for event in events.iter().flatten() {
                    for number in set.matches(&event, &mut scratch) {
                        open[number.0 as usize].add(&View::of(&set.rules()[number.0 as usize], event));
                    }
                }
            })?;
        let enough = lines < UNREAD_LINES || open.iter().all(|delivered| delivered.is_whole());
        self.complete &= enough;
        Ok(enough)
    }
}

fn gap_of(rule: &Rule, delivered: &SourceCoverage) -> Option<Gap> {
    if detects_absence(rule) {
        return None;
    }
    let (source, filter) = rule.source_and_filter()?;
    let gap = |cause, reason| Some(Gap { id: rule.id.clone(), title: rule.title.clone(), cause, reason });
    if !delivered.any {
        return gap(Cause::NoEvents, no_events(source));
    }
    let cause = if can_match(filter, &delivered.missing) { Cause::SomeFields } else { Cause::MissingFields };
    let of = if *source == LogSource::default() { String::new() } else { format!(" of {source}") };
    let lacking = |events: String, fields: &BTreeSet<String>| {
        let names: Vec<String> = field_names(filter).intersection(fields).cloned().collect();
        (!names.is_empty()).then(|| format!("{events}{of} has the field {}", names.join(", ")))
    };
    let never = lacking("no event".to_owned(), &delivered.missing);
    let lately = lacking(format!("none of the newest {SAMPLE_EVENTS} events"), &delivered.unsure);
    gap(cause, never.into_iter().chain(lately).reduce(|never, lately| format!("{never}; {lately}"))?)
}

/// Returns whether the rule fires on an empty window, as `count < 1` does.
fn detects_absence(rule: &Rule) -> bool {
    let RuleKind::Window(Window { test: WindowTest::Figure(figure, condition), .. }) = &rule.kind else { return false };
    matches!(figure, Figure::Count | Figure::Sum(_) | Figure::Different(_)) && condition.holds(0.0)
}

/// Explains why a rule of this source sees no events.
fn no_events(source: &LogSource) -> String {
    match (*source == LogSource::default(), is_recognised(source)) {
        (true, _) => "there are no events".to_owned(),
        (_, true) => format!("no event is of {source}; if its lines are stored unparsed, give their source a `format`"),
        (_, false) => format!("no event is of {source}, and no format is recognised as that: set `logsource.*`"),
    }
}

/// Adds the correlations that cannot fire because their rules cannot. Repeats, since one correlation may depend on
/// another.
fn add_correlations(rules: &[Rule], gaps: &mut Vec<Gap>) {
    let mut silent: BTreeSet<String> =
        gaps.iter().filter(|gap| gap.cause != Cause::SomeFields).map(|gap| gap.id.clone()).collect();
    loop {
        let known = silent.len();
        for rule in rules {
            let RuleKind::Correlation(correlation) = &rule.kind else { continue };
            let lacking: Vec<String> = correlation.rules.iter().filter(|id| silent.contains(*id)).cloned().collect();
            let needs_all = matches!(correlation.test, Correlate::Temporal(None) | Correlate::Ordered(None));
            let is_silent = if needs_all { !lacking.is_empty() } else { lacking.len() == correlation.rules.len() };
            if is_silent && silent.insert(rule.id.clone()) {
                let reason = format!("it needs rules that cannot fire: {}", lacking.join(", "));
                gaps.push(Gap { id: rule.id.clone(), title: rule.title.clone(), cause: Cause::SilentRules, reason });
            }
        }
        if silent.len() == known {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(text: &str) -> Rule {
        vigil_detect::read("a.yml", text).0.remove(0)
    }

    #[test]
    fn a_rule_about_absence_needs_no_events() {
        let cause = |when: &str| {
            let rule = rule(&format!("title: a\nid: a\nquery: 'job:nightly'\nwindow: 5m\nwhen: {when}\n"));
            gap_of(&rule, &SourceCoverage::nothing(&[&rule])).map(|gap| gap.cause)
        };
        assert_eq!([cause("count < 1"), cause("count > 1")], [None, Some(Cause::NoEvents)]);
    }

    #[test]
    fn a_computed_field_that_only_the_newest_events_lack_silences_no_rule() {
        let rule = rule("title: a\nid: a\ndetection: {it: {b: exe}, condition: it}\n");
        let delivered =
            SourceCoverage { any: true, missing: BTreeSet::new(), unsure: BTreeSet::from(["b".to_owned()]) };
        let gap = gap_of(&rule, &delivered).expect("a gap");
        assert_eq!(gap.cause, Cause::SomeFields);
        assert_eq!(gap.reason, "none of the newest 500 events has the field b");
    }
}
