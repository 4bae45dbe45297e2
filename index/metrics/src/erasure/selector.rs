//! Translates a PromQL selector to VQL, the language in which erasures are stored and sent to other members.

use vigil_promql::{LabelMatcher, METRIC_NAME, TextTest, Whole};
use vigil_query::logql::NameList;
use vigil_query::{FieldTest, Filter};

/// Returns the filter that matches the rows of exactly the selected series.
pub fn filter_of_selector(matchers: &[LabelMatcher]) -> Filter {
    // Only a series has a name, so the labels of an exemplar never match.
    let is_series = Filter::field(METRIC_NAME, FieldTest::Exists);
    matchers.iter().map(filter_of_matcher).fold(is_series, Filter::and)
}

fn filter_of_matcher(LabelMatcher { label, test }: &LabelMatcher) -> Filter {
    match test {
        TextTest::Equal(value) => equal(label, value),
        TextTest::NotEqual(value) => equal(label, value).negated(),
        TextTest::Matches(regex) => matching(label, regex),
        TextTest::NotMatches(regex) => matching(label, regex).negated(),
        TextTest::Listed(list) => listed(label, list),
        TextTest::NotListed(list) => listed(label, list).negated(),
    }
}

fn equal(label: &str, value: &str) -> Filter {
    let test = if value.is_empty() { FieldTest::Empty } else { FieldTest::Exact(value.to_owned()) };
    Filter::field(label, test)
}

/// To PromQL, a missing label is an empty one.
fn listed(label: &str, list: &NameList) -> Filter {
    if list.matches("") { list.filter(label).or(equal(label, "")) } else { list.filter(label) }
}

fn matching(label: &str, regex: &Whole) -> Filter {
    let matches = Filter::field(label, FieldTest::Regex(regex.pattern().clone()));
    if regex.pattern().regex().is_match("") { matches.or(equal(label, "")) } else { matches }
}
