//! Remembers the spans that a tail has shown last, so that it shows a span once that was sent twice.

use std::collections::{BTreeSet, VecDeque};

use vigil_model::Record;
use vigil_traces::{Span, SpanKey};

use crate::limits::TAIL_RECENT_SPANS_MAX;

#[derive(Default)]
pub(super) struct RecentSpans {
    keys: BTreeSet<SpanKey>,
    oldest_first: VecDeque<SpanKey>,
}

impl RecentSpans {
    /// Notes a span, and returns whether it is new.
    pub(super) fn insert(&mut self, record: &Record<'_>) -> bool {
        let Some(key) = Span::from_record(record).map(|span| span.key()) else { return true };
        if !self.keys.insert(key) {
            return false;
        }
        if self.oldest_first.len() == TAIL_RECENT_SPANS_MAX
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.keys.remove(&oldest);
        }
        self.oldest_first.push_back(key);
        true
    }
}
