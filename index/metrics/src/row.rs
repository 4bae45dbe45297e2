//! A sample as a row that VQL can filter.

use vigil_model::{Timestamp, Value};
use vigil_promql::Label;
use vigil_query::Fields;

/// The field that holds the value of a sample.
pub(crate) const VALUE_FIELD: &str = "_value";

/// A sample whose labels are its fields.
pub(crate) struct SampleRow<'a> {
    pub(crate) labels: &'a [Label<'a>],
    pub(crate) time: i64,
    /// `None` for a native histogram.
    pub(crate) value: Option<f64>,
}

impl Fields for SampleRow<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(Timestamp::from_millis(self.time))
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        if name == VALUE_FIELD {
            return self.value.map(Value::Float);
        }
        self.labels.iter().find(|(own, _)| *own == name).map(|(_, value)| Value::Str(value))
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        let texts = self.labels.iter().map(|(_, value)| Value::Str(value));
        texts.chain(self.value.map(Value::Float)).any(|value| holds(&value))
    }
}
