//! Finds the rules that cannot match anything that the cluster has, and guesses what was meant.
//!
//! A rule that matches no event yet is normal. This only reports metrics, sources and fields that have never arrived.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_backend::{PromqlBackend, QueryRequest, Sensitivity};
use vigil_detect::{
    Figure, LogSource, Rule, RuleKind, Window, WindowTest, as_query, can_match, candidates, field_names,
};
use vigil_index::Row;
use vigil_metrics::query::{SeriesScope, SeriesSearch, TimeSpan};
use vigil_metrics::rules::Group;
use vigil_model::{Class, nearest};
use vigil_promql::METRIC_NAME;
use vigil_query::{FieldTest, Filter, Permission, Query, TimeRange};

use super::Rules;
use crate::base::clock;
use crate::index::promql::Promql;
use crate::index::search::queries::Queries;
use vigil_watch::forwarded;

/// The newest events among whose fields a misspelt one is looked for.
const SAMPLE_EVENTS: usize = 200;

#[derive(Clone)]
pub(crate) struct DataCheck {
    pub(crate) rules: Arc<Rules>,
    pub(crate) queries: Arc<Queries>,
    pub(crate) promql: Promql,
}

/// One pass over some rules, which asks each question once.
pub(crate) struct Survey<'a> {
    check: &'a DataCheck,
    /// The stored metrics and those that rules record; `None` if they cannot be listed.
    metrics: Option<BTreeSet<String>>,
    /// Whether an event matches, by the text of the filter.
    answers: BTreeMap<String, bool>,
}

impl DataCheck {
    /// `groups` are metric rules besides the enabled ones.
    pub(crate) async fn survey(&self, groups: &[Arc<Group>]) -> Survey<'_> {
        let search =
            SeriesSearch { selectors: vec![Vec::new()], times: TimeSpan { start: 0, end: clock::now().millis() } };
        let stored = self.promql.label_values(SeriesScope::unlimited(), METRIC_NAME.to_owned(), search).await;
        let enabled = self.rules.active().borrow().groups.clone();
        let recorded = groups.iter().chain(&*enabled).flat_map(|group| group.outputs()).map(str::to_owned);
        let metrics = stored.ok().map(|stored| stored.value.into_iter().chain(recorded).collect());
        Survey { check: self, metrics, answers: BTreeMap::new() }
    }

    /// Returns the newest matching events; `None` if the search is incomplete.
    async fn newest(&self, filter: Filter, limit: usize) -> Option<Vec<Row>> {
        let query = Query { time: TimeRange::ALL, filter, pipes: Vec::new() }.with_common_fields();
        let request = QueryRequest {
            permitted: Permission::everything().allow(query, Class::Logs).ok()?,
            limit,
            reference_time: clock::now(),
            cursor: None,
            sensitivity: Sensitivity::Ordinary,
            cold_storage: false,
            hints: false,
        };
        let answer = self.queries.clone().answer(request).await.ok()?.answer;
        answer.partial_reason.is_none().then_some(answer.rows)
    }
}

impl Survey<'_> {
    pub(crate) fn of_metric_rule(&self, rule: &vigil_metrics::rules::Rule) -> Option<String> {
        rule.missing_metric(self.metrics.as_ref()?)
    }

    /// Returns why a rule about events cannot match.
    pub(crate) async fn of_rule(&mut self, rule: &Rule) -> Option<String> {
        let (source, filter) = rule.source_and_filter()?;
        if let Some(metric) = self.metric_in(rule, filter)
            && self.lacks(source, filter).await
            && self.lacks(source, &Filter::field(&metric, FieldTest::Exists)).await
        {
            return Some(format!(
                "`{metric}` is a metric, and this rule searches log events; write a metric rule instead, with the \
                 query as the `expr` of an `alert` under `groups`"
            ));
        }
        // No query can tell the source and the fields of a line that is stored unparsed.
        if forwarded::names_source(rule) && self.has(forwarded::unread()).await {
            return None;
        }
        if self.lacks(source, &Filter::All).await {
            let is_any = *source == LogSource::default();
            return Some(if is_any { NO_EVENTS.to_owned() } else { format!("no event is of {source}") });
        }
        let field = self.missing_field(rule, source, filter).await?;
        let newest = self.check.newest(as_query(source, &Filter::All), SAMPLE_EVENTS).await.unwrap_or_default();
        let guess = nearest(&field, newest.iter().flat_map(|row| row.columns().map(|(name, _)| name)));
        let guess = guess.map(|name| format!("; did you mean `{name}`?")).unwrap_or_default();
        Some(format!("no event has the field `{field}`{guess}"))
    }

    /// Returns a metric that a window rule's query names. A plain word such as `up` counts only as a field.
    fn metric_in(&self, rule: &Rule, filter: &Filter) -> Option<String> {
        let metrics = self.metrics.as_ref().filter(|_| matches!(rule.kind, RuleKind::Window(_)))?;
        let text = filter.to_string();
        let words =
            text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| word.contains('_'));
        field_names(filter).into_iter().chain(words.map(str::to_owned)).find(|name| metrics.contains(name))
    }

    /// Returns a field that no event has, and without which the rule cannot fire.
    async fn missing_field(&mut self, rule: &Rule, source: &LogSource, filter: &Filter) -> Option<String> {
        let measured = measured_field(rule);
        let mut missing = BTreeSet::new();
        for name in field_names(filter).into_iter().chain(measured.cloned()) {
            let exists = Filter::field(&name, FieldTest::Exists);
            let is_computed = candidates(source, &exists).is_some();
            if is_computed || !self.lacks(source, &exists).await {
                continue;
            }
            missing.insert(name.clone());
            if measured == Some(&name) || !can_match(filter, &missing) {
                return Some(name);
            }
        }
        None
    }

    async fn lacks(&mut self, source: &LogSource, filter: &Filter) -> bool {
        !self.has(as_query(source, filter)).await
    }

    /// A search that fails counts as a match, so that no sound rule is reported.
    async fn has(&mut self, filter: Filter) -> bool {
        let text = filter.to_string();
        if let Some(known) = self.answers.get(&text) {
            return *known;
        }
        let has_match = self.check.newest(filter, 1).await.is_none_or(|rows| !rows.is_empty());
        self.answers.insert(text, has_match);
        has_match
    }
}

pub(super) const NO_EVENTS: &str = "there are no events";

fn measured_field(rule: &Rule) -> Option<&String> {
    use Figure::{Average, Greatest, Least, Quantile, Sum};
    let RuleKind::Window(Window { test: WindowTest::Figure(figure, _), .. }) = &rule.kind else { return None };
    let (Sum(field) | Average(field) | Least(field) | Greatest(field) | Quantile(field, _)) = figure else {
        return None;
    };
    Some(field)
}
