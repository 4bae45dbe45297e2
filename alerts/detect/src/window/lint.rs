//! Warns about window rules that are valid but may be unintended.

use vigil_query::{Field, FieldTest, Filter};

use super::SECOND;
use crate::rule::{Figure, Window, WindowTest};

/// Shorter windows work, but produce many partials.
const SHORT: i64 = 60 * SECOND;

/// Returns the warnings, each with the key it refers to.
pub(super) fn warnings(window: &Window) -> Vec<(&'static str, String)> {
    let mut warnings = Vec::new();
    if !window.test.only_grows() {
        let message = "this is evaluated when a window ends, with data from the nodes reachable then; \
                       the result may be retracted when other nodes reconnect";
        warnings.push(("when", message.to_owned()));
    }
    if window.span < SHORT {
        let message = "each node writes a record for each group and window; a window of 1m or more writes fewer";
        warnings.push(("window", message.to_owned()));
    }
    if searches_all_text(&window.filter) {
        let message = "this scans the whole text of every event; name the field to search, such as `message:~\"…\"`";
        warnings.push(("query", message.to_owned()));
    }
    if let WindowTest::Figure(Figure::Share(filter), _)
    | WindowTest::Deviation(Figure::Share(filter), ..)
    | WindowTest::Anomaly(Figure::Share(filter), _) = &window.test
        && searches_all_text(filter)
    {
        warnings.push(("when", "the share scans the whole text of every event; name the field".to_owned()));
    }
    warnings
}

/// Whether the filter runs a regex or substring search over all fields.
fn searches_all_text(filter: &Filter) -> bool {
    match filter {
        Filter::Not(inner) => searches_all_text(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(searches_all_text),
        Filter::Field { field: Field::Any, test } => matches!(test, FieldTest::Regex(_) | FieldTest::Substring(..)),
        Filter::All | Filter::Field { .. } | Filter::Fields { .. } => false,
    }
}
