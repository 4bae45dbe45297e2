//! `absent` and `absent_over_time`.

use vigil_query::series::{Steps, set_label};

use super::row::emit;
use super::{Evaluator, Result, Row, Sink};
use crate::ast::Expr;
use crate::window::WindowFunction;
use crate::{LabelMatcher, LabelSet, METRIC_NAME, TextTest, Value, ValueType};

impl Evaluator<'_> {
    /// Streams one series, which is 1 at each step where the instant or range vector `expr` is empty.
    pub(super) fn absent(&self, expr: &Expr, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let _reservation = self.budget.reserve::<Option<Value>>(steps.count())?;
        let mut values = vec![Some(Value::Float(1.0)); steps.count()];
        let mut strike_out = |row: Row<'_>| {
            for (own, present) in values.iter_mut().zip(row.values) {
                if present.is_some() {
                    *own = None;
                }
            }
            Ok(())
        };
        if expr.value_type == ValueType::RangeVector {
            self.stream_windows(WindowFunction::Present, expr, &[], steps, &mut strike_out)?;
        } else {
            self.stream(expr, steps, &mut strike_out)?;
        }
        let labels = expr.selector().map(|selector| implied_labels(&selector.matchers)).unwrap_or_default();
        emit(&labels, &mut values, sink)
    }
}

/// Returns the labels that have exactly one matcher, which is `=`.
fn implied_labels(matchers: &[LabelMatcher]) -> LabelSet {
    let mut labels = LabelSet::new();
    for matcher in matchers.iter().filter(|matcher| matcher.label != METRIC_NAME) {
        if let TextTest::Equal(value) = &matcher.test
            && matchers.iter().filter(|other| other.label == matcher.label).count() == 1
        {
            set_label(&mut labels, &matcher.label, value.clone());
        }
    }
    labels
}
