//! Why samples are refused, in words for their sender.

use std::fmt::Write;

use vigil_model::{RecordBuilder, RecordError, Value};
use vigil_promql::METRIC_NAME;

use crate::SeriesKey;
use crate::limits::{DESCRIPTIONS_MAX, ROW_BYTES_MAX};

/// Characters of a name or value that a message shows.
const SHOWN_CHARS_MAX: usize = 80;
/// Labels that a message shows.
const SHOWN_LABELS_MAX: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Reason {
    #[error("it is new, and this node already takes {0} series; drop labels or raise metrics.max_series")]
    TooManySeries(usize),
    #[error("it has {found} labels, and metrics.max_labels is {limit}")]
    TooManyLabels { found: usize, limit: usize },
    #[error("a label's name has {found} bytes, and metrics.max_label_name is {limit}")]
    LongName { found: usize, limit: usize },
    #[error("a label's value has {found} bytes, and metrics.max_label_value is {limit}")]
    LongValue { found: usize, limit: usize },
    #[error("the label {0} is reserved")]
    Reserved(&'static str),
    #[error("only the members that scrape write this metric")]
    Lease,
    #[error("its labels do not fit in a record: {0}")]
    Record(#[from] RecordError),
    #[error("the time {0} is not between the years 1678 and 2262, in milliseconds since 1970")]
    Time(i64),
    #[error("a histogram has an invalid schema, bounds or bucket indexes")]
    Histogram,
    #[error("a histogram or exemplar has more than {ROW_BYTES_MAX} bytes")]
    LargeRow,
    #[error("its metadata is new, and this node has taken {DESCRIPTIONS_MAX} descriptions in this hour")]
    TooManyDescriptions,
}

/// Writes a series as a selector. Senders log the message, so it is scrubbed and short.
pub(super) fn offender(key: SeriesKey<'_>, scrub: &dyn Fn(&mut RecordBuilder)) -> String {
    let mut fields = RecordBuilder::new();
    key.labels().for_each(|(name, value)| fields.push(name, Value::Str(value)));
    scrub(&mut fields);
    let name = fields.get(METRIC_NAME).and_then(|name| name.as_str()).unwrap_or_default();
    let mut text = format!("{}{{", shortened(name).escape_debug());
    let labels = fields.iter().filter(|(name, _)| *name != METRIC_NAME);
    for (position, (name, value)) in labels.enumerate() {
        if position > 0 {
            text.push_str(", ");
        }
        if position == SHOWN_LABELS_MAX {
            text.push('…');
            break;
        }
        let value = shortened(value.as_str().unwrap_or_default());
        write!(text, "{}={value:?}", shortened(name).escape_debug()).expect("a string takes any text");
    }
    text.push('}');
    text
}

pub(super) fn shortened(text: &str) -> String {
    match text.char_indices().nth(SHOWN_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
