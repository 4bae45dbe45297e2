//! Property tests of the query engine, with random events and queries.

mod answers;
mod columns;
mod lens;
mod pages;
mod parallel;
mod steps;
mod steps_world;
mod superset;
mod supervised;
mod unindexed;
mod world;

#[test]
fn packs_are_divided_by_the_labels_that_queries_see() {
    assert_eq!(vigil_columns::STREAM_FIELDS, vigil_query::stream::STREAM_FIELDS);
}
