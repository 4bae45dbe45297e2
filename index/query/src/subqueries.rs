//! Finds the subqueries of a query and replaces them with their results.

use vigil_model::common::CommonField;

use crate::common::{bound_level, common_name};
use crate::{Field, FieldTest, Filter, Pipe, Query, Set, Stats};

impl Query {
    /// Whether any filter or pipe contains a subquery.
    pub fn has_subqueries(&self) -> bool {
        let pipes = self.pipes.iter().any(|pipe| matches!(pipe, Pipe::Join(_) | Pipe::Union(_)));
        pipes || self.filter.has_subqueries() || self.pipes.iter().any(|pipe| filters(pipe).any(Filter::has_subqueries))
    }

    /// Replaces each subquery in a filter (`in(…)` and similar) with its values, in order. `values` runs one subquery;
    /// the first error aborts.
    pub fn fill_sets<E>(&mut self, values: &mut dyn FnMut(&Query) -> Result<Vec<String>, E>) -> Result<(), E> {
        self.filter.fill_sets(values)?;
        for pipe in &mut self.pipes {
            for filter in filters_mut(pipe) {
                filter.fill_sets(values)?;
            }
        }
        Ok(())
    }
}

impl Filter {
    /// Whether any test contains a subquery.
    pub fn has_subqueries(&self) -> bool {
        match self {
            Filter::All | Filter::Fields { .. } => false,
            Filter::Not(inner) => inner.has_subqueries(),
            Filter::And(parts) | Filter::Or(parts) => parts.iter().any(Filter::has_subqueries),
            Filter::Field { test, .. } => matches!(
                test,
                FieldTest::In(Set::Query(_))
                    | FieldTest::ContainsAll(Set::Query(_))
                    | FieldTest::ContainsAny(Set::Query(_))
            ),
        }
    }

    fn fill_sets<E>(&mut self, values: &mut dyn FnMut(&Query) -> Result<Vec<String>, E>) -> Result<(), E> {
        match self {
            Filter::All | Filter::Fields { .. } => Ok(()),
            Filter::Not(inner) => inner.fill_sets(values),
            Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().try_for_each(|part| part.fill_sets(values)),
            Filter::Field { field, test } => {
                let (FieldTest::In(set) | FieldTest::ContainsAll(set) | FieldTest::ContainsAny(set)) = test else {
                    return Ok(());
                };
                let Set::Query(query) = set else { return Ok(()) };
                *set = Set::Values(values(query)?);
                // The values may spell levels in any way, like those that a user writes out.
                if *field == Field::Named(common_name(CommonField::Level)) {
                    *self = bound_level(test);
                }
                Ok(())
            }
        }
    }
}

/// Returns the filters of a pipe, excluding those of its subqueries.
pub(crate) fn filters(pipe: &Pipe) -> impl Iterator<Item = &Filter> {
    let (own, stats): (Option<&Filter>, Option<&Stats>) = match pipe {
        Pipe::Where(filter) => (Some(filter), None),
        Pipe::Extract(step) => (step.only_if.as_ref(), None),
        Pipe::ExtractRegex(step) => (step.only_if.as_ref(), None),
        Pipe::UnpackJson(step) | Pipe::UnpackLogfmt(step) | Pipe::UnpackSyslog(step) => (step.only_if.as_ref(), None),
        Pipe::Unroll(step) => (step.only_if.as_ref(), None),
        Pipe::Format(step) => (step.only_if.as_ref(), None),
        Pipe::Replace(step) => (step.only_if.as_ref(), None),
        Pipe::ReplaceRegex(step) => (step.only_if.as_ref(), None),
        Pipe::Collapse(step) => (step.only_if.as_ref(), None),
        Pipe::Stats(stats) => (None, Some(stats)),
        _ => (None, None),
    };
    own.into_iter().chain(stats.into_iter().flat_map(|stats| &stats.functions).filter_map(|stat| stat.only_if.as_ref()))
}

/// Mutable version of `filters`.
pub(crate) fn filters_mut(pipe: &mut Pipe) -> Vec<&mut Filter> {
    let own = match pipe {
        Pipe::Where(filter) => Some(filter),
        Pipe::Extract(step) => step.only_if.as_mut(),
        Pipe::ExtractRegex(step) => step.only_if.as_mut(),
        Pipe::UnpackJson(step) | Pipe::UnpackLogfmt(step) | Pipe::UnpackSyslog(step) => step.only_if.as_mut(),
        Pipe::Unroll(step) => step.only_if.as_mut(),
        Pipe::Format(step) => step.only_if.as_mut(),
        Pipe::Replace(step) => step.only_if.as_mut(),
        Pipe::ReplaceRegex(step) => step.only_if.as_mut(),
        Pipe::Collapse(step) => step.only_if.as_mut(),
        Pipe::Stats(stats) => return stats.functions.iter_mut().filter_map(|stat| stat.only_if.as_mut()).collect(),
        _ => None,
    };
    own.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ExtractRegex, Pattern, Permission, TimeRange};

    fn inside(n: u64) -> Filter {
        let query = Query { time: TimeRange::ALL, filter: Filter::All, pipes: vec![Pipe::Limit(n)] };
        Filter::field("a", FieldTest::In(Set::Query(Box::new(query))))
    }

    #[test]
    fn every_filter_is_filled_and_none_stays() {
        let extract = ExtractRegex {
            pattern: Pattern::new("(?P<x>.)").expect("good"),
            from: None,
            keep_original: false,
            only_if: Some(inside(4)),
        };
        let filter = Filter::And(vec![inside(1), Filter::Not(Box::new(Filter::Or(vec![Filter::All, inside(2)])))]);
        let mut query =
            Query { time: TimeRange::ALL, filter, pipes: vec![Pipe::Where(inside(3)), Pipe::ExtractRegex(extract)] };
        assert!(query.has_subqueries());
        let mut subqueries_run = Vec::new();
        let filled: Result<(), ()> = query.fill_sets(&mut |query| {
            subqueries_run.extend(query.pipes.clone());
            Ok(vec!["v".to_owned()])
        });
        assert_eq!(filled, Ok(()));
        assert_eq!(subqueries_run, [Pipe::Limit(1), Pipe::Limit(2), Pipe::Limit(3), Pipe::Limit(4)]);
        assert!(!query.has_subqueries());
    }

    #[test]
    fn a_permission_asks_no_other_query() {
        assert!(Permission::of_filter(inside(1), "a:in(* | limit 1)").is_err());
    }
}
