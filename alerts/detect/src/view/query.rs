//! Translates a rule into a query over stored events.

use vigil_query::common::{SITE, SITE_FIELD, literal_name};
use vigil_query::{Case, Field, FieldTest, Filter, Glob, TIME_FIELD};

use super::sources::LOGSOURCE_FIELDS;
use super::table::TABLE;
use super::{Expression, Lookup, Scope, lookups};
use crate::LogSource;

/// Builds a query for the events that a rule would match by their stored fields. A field is tested under each of its
/// stored names, so if an event has several, any may match.
pub fn as_query(source: &LogSource, filter: &Filter) -> Filter {
    of_source(source).and(translated(filter, Scope::Rule(source), None))
}

/// Like [`as_query`], but also includes every event that the rule may match by a computed field; the caller must
/// evaluate the rule on the results. `None` if the rule uses no computed field.
pub fn candidates(source: &LogSource, filter: &Filter) -> Option<Filter> {
    let wide = translated(filter, Scope::Rule(source), Some(true));
    (wide != translated(filter, Scope::Rule(source), None)).then(|| of_source(source).and(wide))
}

/// Whether some format is recognised as this source without any settings.
pub fn is_recognised(source: &LogSource) -> bool {
    TABLE.rows.iter().flat_map(|row| &row.sources).any(|known| source.takes(known))
}

fn of_source(source: &LogSource) -> Filter {
    if *source == LogSource::default() {
        return Filter::All;
    }
    let required = [&source.product, &source.category, &source.service];
    let declared = LOGSOURCE_FIELDS.iter().zip(required).filter_map(|(name, word)| {
        Some(Filter::field(name, FieldTest::Like(Glob::plain(word.as_deref()?), Case::Folded)))
    });
    let declared = declared.fold(Filter::All, Filter::and);
    let rows = TABLE.rows.iter().filter(|row| row.sources.iter().any(|known| source.takes(known)));
    let rows = rows.map(|row| row.text.iter().cloned().fold(row.filter.clone(), Filter::and));
    let Some(inferred) = rows.reduce(Filter::or) else { return declared };
    // An explicit source on the event overrides the one inferred from its fields.
    let unsaid =
        LOGSOURCE_FIELDS.iter().map(|name| Filter::field(name, FieldTest::Empty)).fold(Filter::All, Filter::and);
    declared.or(translated(&inferred, Scope::Table, None).and(unsaid))
}

/// `computed` is the result to assume for a test whose field may be computed; `None` considers only stored fields.
fn translated(filter: &Filter, scope: Scope<'_>, computed: Option<bool>) -> Filter {
    let all = |parts: &[Filter]| parts.iter().map(|part| translated(part, scope, computed)).collect();
    let widened = |stored: Filter, names: &[&String]| {
        let unknown = names.iter().filter_map(|name| may_be_computed(scope, name)).reduce(Filter::or);
        match (computed, unknown) {
            (Some(true), Some(unknown)) => stored.or(unknown),
            (Some(false), Some(unknown)) => stored.and(unknown.negated()),
            _ => stored,
        }
    };
    match filter {
        Filter::All => Filter::All,
        Filter::Not(inner) => translated(inner, scope, computed.map(|holds| !holds)).negated(),
        Filter::And(parts) => Filter::And(all(parts)),
        Filter::Or(parts) => Filter::Or(all(parts)),
        Filter::Field { field: Field::Named(name), test } if name != TIME_FIELD => {
            let each = stored_names(scope, name).into_iter().map(|name| Filter::field(&name, test.clone()));
            let is_empty = *test == FieldTest::Empty;
            widened(if is_empty { each.fold(Filter::All, Filter::and) } else { Filter::Or(each.collect()) }, &[name])
        }
        Filter::Field { .. } => filter.clone(),
        Filter::Fields { left, relation, right } => {
            let pairs = stored_names(scope, left).into_iter().flat_map(|left| {
                let relate = move |right| Filter::Fields { left: left.clone(), relation: *relation, right };
                stored_names(scope, right).into_iter().map(relate)
            });
            widened(Filter::Or(pairs.collect()), &[left, right])
        }
    }
}

/// Returns what a search calls this place, unless only rules can compute it.
fn name_in_search(lookup: &Lookup) -> Option<String> {
    match lookup {
        Lookup::Stored(name) if name == SITE => Some(SITE_FIELD.to_owned()),
        Lookup::Stored(name) => Some(literal_name(name)),
        Lookup::Computed(Expression::Common(field)) => Some(field.name().to_owned()),
        Lookup::Computed(_) => None,
    }
}

fn stored_names(scope: Scope<'_>, name: &str) -> Vec<String> {
    let mut names = Vec::new();
    for name in lookups(scope, name).iter().filter_map(name_in_search) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Returns a filter that matches every event whose field is computed, or `None` if it never is.
fn may_be_computed(scope: Scope<'_>, name: &str) -> Option<Filter> {
    let mut nothing_better = Filter::All;
    let mut found = None::<Filter>;
    for lookup in lookups(scope, name) {
        if let Some(name) = name_in_search(&lookup) {
            nothing_better = nothing_better.and(Filter::field(&name, FieldTest::Empty));
        } else if let Lookup::Computed(expression) = lookup
            && *expression != Expression::InLists
        {
            let exists = |name| Filter::field(&literal_name(name), FieldTest::Exists);
            let inputs = expression.inputs().map(|names| Filter::Or(names.into_iter().map(exists).collect()));
            let here = nothing_better.clone().and(inputs.unwrap_or(Filter::All));
            found = Some(found.into_iter().fold(here, Filter::or));
        }
    }
    found
}
