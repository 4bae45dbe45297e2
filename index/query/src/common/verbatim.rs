//! Filters that grant access, keep or delete test texts as they are stored, whereas a search also looks through terminal
//! colours. An upgrade thus never changes which events such a filter selects.

use vigil_model::Timestamp;

use super::Reference;
use crate::subqueries::filters_mut;
use crate::{Field, FieldTest, Filter, ParseError, Query, Set, TIME_FIELD, parse_stored};

/// Ends the stored filter of a hold or an erasure that covers what a search shows. To earlier releases it is a comment.
pub const SEARCH_MARK: &str = "\n# with or without colours";

/// Parses the filter of a token, group, hold, erasure, retention rule or pipeline.
pub fn parse_policy(text: &str, now: Timestamp) -> Result<Query, ParseError> {
    let mut query = parse_stored(text, now)?;
    if !text.ends_with(SEARCH_MARK) {
        make_query_verbatim(&mut query);
    }
    Ok(query)
}

fn make_query_verbatim(query: &mut Query) {
    make_verbatim(&mut query.filter);
    query.pipes.iter_mut().flat_map(filters_mut).for_each(make_verbatim);
}

fn make_verbatim(filter: &mut Filter) {
    match filter {
        Filter::All | Filter::Fields { .. } => {}
        Filter::Not(inner) => make_verbatim(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(make_verbatim),
        Filter::Field { field: Field::Named(name), .. }
            if name == TIME_FIELD || matches!(Reference::of(name), Reference::Common(_)) => {}
        Filter::Field { test, .. } => match test {
            FieldTest::In(Set::Query(inner))
            | FieldTest::ContainsAll(Set::Query(inner))
            | FieldTest::ContainsAny(Set::Query(inner)) => make_query_verbatim(inner),
            _ => *test = FieldTest::Verbatim(Box::new(test.clone())),
        },
    }
}
