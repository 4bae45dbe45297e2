//! Binds the plain names in a search to the common fields.
//!
//! A column that a pipe creates by name, as in `math a / b as level`, hides the common field from later pipes.

use std::collections::BTreeSet;

use vigil_model::common::CommonField;

use super::{SITE, SITE_FIELD, column_name, common_name, level, literal_name, numeric_name};
use crate::columns::{each_field, each_input};
use crate::subqueries::filters_mut;
use crate::{
    Collapse, Field, FieldTest, Filter, Format, Function, Pipe, Query, Relation, Replace, ReplaceRegex, Set, Stats,
};

/// The common fields that `facets` lists. The others have too many values.
const FACETS: [CommonField; 3] = [CommonField::Level, CommonField::Host, CommonField::Service];

impl Query {
    /// Returns the query as a search means it: `level` and its like are the common fields, and `_site` is the site.
    #[must_use]
    pub fn with_common_fields(mut self) -> Query {
        bind_query(&mut self);
        self
    }
}

impl Filter {
    /// Like [`Query::with_common_fields`], for a filter.
    #[must_use]
    pub fn with_common_fields(mut self) -> Filter {
        Binder::new().filter(&mut self);
        self
    }

    /// Like [`Filter::with_common_fields`], but leaves `_site` alone, which a record does not tell.
    pub(crate) fn with_common_fields_of_records(mut self) -> Filter {
        let mut binder = Binder::new();
        binder.hide(SITE);
        binder.filter(&mut self);
        self
    }

    /// Returns a filter that means the same as this one, even in a search.
    #[must_use]
    pub fn with_literal_fields(mut self) -> Filter {
        each_field(&mut self, &mut |name| *name = literal_name(name));
        self
    }

    /// Whether the filter tests `_site`, which a record alone does not tell.
    pub fn tests_site(&self) -> bool {
        let mut found = false;
        each_field(&mut self.clone(), &mut |name| found |= column_name(name) == SITE_FIELD);
        found
    }

    /// Whether the filter tests `_id`, which a record alone does not tell either.
    pub fn tests_id(&self) -> bool {
        let mut found = false;
        each_field(&mut self.clone(), &mut |name| found |= column_name(name) == "_id");
        found
    }
}

fn bind_query(query: &mut Query) {
    let mut binder = Binder::new();
    binder.filter(&mut query.filter);
    for mut pipe in std::mem::take(&mut query.pipes) {
        if matches!(pipe, Pipe::Facets(_)) {
            query.pipes.extend(binder.copies_for_facets());
        }
        binder.pipe(&mut pipe);
        binder.hide_outputs(&pipe);
        query.pipes.push(pipe);
    }
}

fn reads_numbers(function: Function) -> bool {
    matches!(
        function,
        Function::Sum
            | Function::Avg
            | Function::Min
            | Function::Max
            | Function::Median
            | Function::Quantile
            | Function::QuantileCont
            | Function::QuantileHigh
            | Function::Histogram
            | Function::RateSum
            | Function::Stddev
            | Function::Variance
    )
}

struct Binder {
    /// The names that no column hides yet.
    visible: BTreeSet<&'static str>,
}

impl Binder {
    fn new() -> Binder {
        Binder { visible: CommonField::ALL.into_iter().map(CommonField::name).chain([SITE_FIELD]).collect() }
    }

    fn name(&self, name: &mut String) {
        if self.visible.contains(name.as_str()) {
            *name = CommonField::named(name).map_or_else(|| SITE.to_owned(), common_name);
        }
    }

    fn number(&self, name: &mut String) {
        if self.visible.contains(name.as_str()) {
            *name = numeric_name(name).to_owned();
        }
        self.name(name);
    }

    fn filter(&self, filter: &mut Filter) {
        match filter {
            Filter::All => {}
            Filter::Not(inner) => self.filter(inner),
            Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(|part| self.filter(part)),
            Filter::Fields { left, right, relation: Relation::Equal } => {
                [left, right].into_iter().for_each(|name| self.name(name));
            }
            Filter::Fields { left, right, .. } => [left, right].into_iter().for_each(|name| self.number(name)),
            Filter::Field { field, test } => {
                if let FieldTest::In(set) | FieldTest::ContainsAll(set) | FieldTest::ContainsAny(set) = test
                    && let Set::Query(inner) = set
                {
                    bind_query(inner);
                }
                match field {
                    Field::Named(name) if name == CommonField::Level.name() && self.visible.contains(name.as_str()) => {
                        *filter = level::bound(test);
                    }
                    Field::Named(name) => {
                        self.name(name);
                        if let Some(stored) = level::in_stored_levels(name, test) {
                            *filter = filter.clone().or(stored);
                        }
                    }
                    Field::Any => {}
                }
            }
        }
    }

    fn pipe(&self, pipe: &mut Pipe) {
        filters_mut(pipe).into_iter().for_each(|filter| self.filter(filter));
        match pipe {
            Pipe::Format(format) => self.template(&mut format.template),
            Pipe::Replace(Replace { at, .. })
            | Pipe::ReplaceRegex(ReplaceRegex { at, .. })
            | Pipe::Collapse(Collapse { at, .. }) => at.iter_mut().for_each(|name| self.name(name)),
            Pipe::Decolorize(name) => self.name(name),
            Pipe::Join(join) => {
                join.by.iter_mut().for_each(|name| self.name(name));
                bind_query(&mut join.query);
            }
            Pipe::Stats(stats) => self.stats(stats),
            Pipe::Union(inner) => bind_query(inner),
            Pipe::PackJson(pack) | Pipe::PackLogfmt(pack) => pack.fields.iter_mut().for_each(|name| self.name(name)),
            // These need the list or the number that the sender wrote.
            Pipe::Unroll(_) | Pipe::Math(_) => {}
            pipe => each_input(pipe, &mut |name| self.name(name)),
        }
    }

    fn stats(&self, stats: &mut Stats) {
        for key in &mut stats.by {
            // Buckets of levels are numbers, and their column keeps the plain name.
            if key.bucket.is_none() || key.field != CommonField::Level.name() {
                self.name(&mut key.field);
            }
        }
        for stat in &mut stats.functions {
            let bind = if reads_numbers(stat.function.function) { Binder::number } else { Binder::name };
            stat.function.fields.iter_mut().for_each(|name| bind(self, name));
        }
    }

    /// Binds the names in `<host> <uc:level>`. A literal `<` is written `&lt;`, so each one starts a tag.
    fn template(&self, template: &mut String) {
        let bound = |piece: &str| {
            let Some((before, tag)) = piece.strip_suffix('>').and_then(|piece| piece.split_once('<')) else {
                return piece.to_owned();
            };
            let (style, name) = tag.split_at(tag.find(':').map_or(0, |colon| colon + 1));
            let mut name = name.to_owned();
            self.name(&mut name);
            format!("{before}<{style}{name}>")
        };
        *template = template.split_inclusive('>').map(bound).collect();
    }

    fn hide_outputs(&mut self, pipe: &Pipe) {
        match pipe {
            Pipe::Stats(stats) => self.keep_only(stats.by.iter().map(|key| &key.field)),
            Pipe::Top(top) => self.keep_only(&top.by),
            Pipe::Uniq(uniq) => self.keep_only(&uniq.by),
            Pipe::FieldValues(values) => self.keep_only([&values.field]),
            Pipe::FieldNames | Pipe::Facets(_) => self.visible.clear(),
            Pipe::Fields(names) if names.iter().any(|name| name == SITE) => self.hide(SITE),
            Pipe::Delete(names) => names.iter().for_each(|name| self.hide(name)),
            Pipe::Rename(pairs) => {
                for (old, new) in pairs {
                    self.hide(old);
                    self.hide(new);
                }
            }
            Pipe::Copy(pairs) => pairs.iter().for_each(|(_, new)| self.hide(new)),
            Pipe::Math(steps) => steps.iter().for_each(|step| self.hide(&step.into)),
            Pipe::Patterns(patterns) => self.hide(&patterns.into),
            Pipe::Len { into, .. } | Pipe::Format(Format { into: Some(into), .. }) => self.hide(into),
            _ => {}
        }
    }

    fn hide(&mut self, name: &str) {
        self.visible.remove(column_name(name));
    }

    /// After grouping, all names are plain columns, except that a key `level` still compares by severity.
    fn keep_only<'k>(&mut self, keys: impl IntoIterator<Item = &'k String>) {
        let level = common_name(CommonField::Level);
        let has_level = keys.into_iter().any(|key| *key == level);
        self.visible.retain(|name| has_level && *name == CommonField::Level.name());
    }

    fn copies_for_facets(&self) -> Option<Pipe> {
        let fields = FACETS.into_iter().filter(|field| self.visible.contains(field.name()));
        let pairs: Vec<_> = fields.map(|field| (common_name(field), field.name().to_owned())).collect();
        (!pairs.is_empty()).then_some(Pipe::Copy(pairs))
    }
}
