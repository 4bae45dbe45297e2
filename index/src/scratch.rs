//! An arena for the values that pipes produce from one row. It is reset before the next row.

use std::cell::{Cell as Counter, RefCell};
use std::collections::BTreeMap;

use bumpalo::Bump;
use vigil_model::{List, LogId, Reader, Value};
use vigil_query::common::Sites;
use vigil_query::limits::STEP_BYTES_MAX;
use vigil_query::stream;

use crate::limits::STEP_ROWS_MAX;
use crate::value::Cell;
use crate::{OwnedValue, Supervisor};

/// Maximum arena size that is reused for the next row. A larger arena is freed.
const KEPT_BYTES_MAX: usize = 1024 * 1024;
/// Limits of the stream id cache: number of streams, and bytes per stream text.
const STREAMS_MAX: usize = 1024;
const STREAM_BYTES_MAX: usize = 1024;

/// Working memory for the steps of one row. Tracks whether a limit was exceeded.
#[derive(Default)]
pub(crate) struct Scratch {
    bump: Bump,
    bytes: Counter<usize>,
    rows: Counter<usize>,
    /// Whether any output has been dropped since this scratch was created.
    short: Counter<bool>,
    /// Cache of stream ids by stream text. Unlike the arena, it outlives a row.
    stream_ids: RefCell<BTreeMap<String, String>>,
    /// The text and the id of the previous stream, because events come in bursts.
    last_stream: RefCell<(String, String)>,
    supervisor: Supervisor,
    sites: Sites,
}

impl Scratch {
    /// Creates a scratch that is always full once the query is stopped, which ends the steps.
    pub(crate) fn supervised(supervisor: &Supervisor) -> Scratch {
        Scratch { supervisor: supervisor.clone(), ..Scratch::default() }
    }

    /// Provides the values of `_site`.
    pub(crate) fn with_sites(self, sites: &Sites) -> Scratch {
        Scratch { sites: sites.clone(), ..self }
    }

    /// Returns the name of the node that writes this log.
    pub(crate) fn site(&self, log: LogId) -> Option<&str> {
        self.sites.get(&log.node).map(String::as_str)
    }

    /// Resets the arena and the counters, but remembers whether output was dropped.
    pub(crate) fn reset(&mut self) {
        self.rows.set(0);
        if self.bytes.replace(0) == 0 {
            return;
        }
        if self.bump.allocated_bytes() > KEPT_BYTES_MAX {
            self.bump = Bump::new();
        } else {
            self.bump.reset();
        }
    }

    /// Copies a text into the arena.
    pub(crate) fn text(&self, text: &str) -> &str {
        self.bytes.set(self.bytes.get() + text.len().max(1));
        self.bump.alloc_str(text)
    }

    /// Returns the [`stream::id`] of this text, allocated in the arena. Cached, because most rows share their stream
    /// with many others.
    pub(crate) fn stream_id(&self, text: &str) -> &str {
        let (last_text, last_id) = &mut *self.last_stream.borrow_mut();
        if last_id.is_empty() || last_text.as_str() != text {
            text.clone_into(last_text);
            self.look_up_stream_id(text).clone_into(last_id);
        }
        self.text(last_id)
    }

    fn look_up_stream_id(&self, text: &str) -> &str {
        let mut ids = self.stream_ids.borrow_mut();
        if let Some(id) = ids.get(text) {
            return self.text(id);
        }
        let id = stream::id(text);
        let kept = self.text(&id);
        if ids.len() < STREAMS_MAX && text.len() <= STREAM_BYTES_MAX {
            ids.insert(text.to_owned(), id);
        }
        kept
    }

    /// Copies bytes into the arena.
    fn slice(&self, bytes: &[u8]) -> &[u8] {
        self.bytes.set(self.bytes.get() + bytes.len().max(1));
        self.bump.alloc_slice_copy(bytes)
    }

    /// Copies a value into the arena.
    pub(crate) fn copy(&self, value: Value<'_>) -> Option<Value<'_>> {
        let mut bytes = Vec::new();
        value.encode(&mut bytes);
        Value::decode(&mut Reader(self.slice(&bytes)))
    }

    /// Builds a list of values in the arena.
    pub(crate) fn list<'a>(&'a self, items: impl IntoIterator<Item = Value<'a>>) -> Value<'a> {
        let mut bytes = Vec::new();
        items.into_iter().for_each(|item| item.encode(&mut bytes));
        Value::List(List::from_encoded(self.slice(&bytes)))
    }

    /// Whether this row's steps have exceeded their byte limit, or the query is stopped. If so, marks the result as partial.
    pub(crate) fn is_full(&self) -> bool {
        let full = self.bytes.get() > STEP_BYTES_MAX || self.supervisor.is_stopped();
        self.short.set(self.short.get() || full);
        full
    }

    /// Counts a row derived from the current one. Returns `false` if it exceeds the limit.
    pub(crate) fn take_row(&self) -> bool {
        let rows = self.rows.replace(self.rows.get() + 1);
        let fits = rows < STEP_ROWS_MAX;
        self.short.set(self.short.get() || !fits);
        fits
    }

    /// Records that output was dropped.
    pub(crate) fn leave_out(&self) {
        self.short.set(true);
    }

    /// Records that output was dropped if `other` dropped any.
    pub(crate) fn merge(&self, other: &Scratch) {
        self.short.set(self.short.get() || other.short.get());
    }

    /// Records that another member's steps have dropped output.
    pub(crate) fn note_short(&self) {
        self.short.set(true);
    }

    /// Returns why the result is partial, if it is.
    pub(crate) fn partial_reason(&self) -> Option<String> {
        self.short.get().then(|| {
            format!(
                "pipes made more than {STEP_BYTES_MAX} bytes, {STEP_ROWS_MAX} rows or too many columns of one event; \
                 the rest is omitted: name the fields that you need"
            )
        })
    }

    /// Converts a cell to the value that filters evaluate.
    pub(crate) fn value<'a>(&'a self, cell: Cell<'a>) -> Value<'a> {
        match cell {
            Cell::Model(value) => value,
            Cell::Owned(value) => self.borrowed(value),
            Cell::Id(id) => Value::Str(self.text(&id.to_string())),
        }
    }

    fn borrowed<'a>(&'a self, value: &'a OwnedValue) -> Value<'a> {
        match value {
            OwnedValue::Null => Value::Null,
            OwnedValue::Bool(value) => Value::Bool(*value),
            OwnedValue::Int(value) => Value::Int(*value),
            OwnedValue::Float(value) => Value::Float(*value),
            OwnedValue::Str(text) => Value::Str(text),
            OwnedValue::Bytes(bytes) => Value::Bytes(bytes),
            OwnedValue::Time(time) => Value::Time(*time),
            OwnedValue::List(items) => self.list(items.iter().map(|item| self.borrowed(item))),
            OwnedValue::Id(id) => Value::Str(self.text(&id.to_string())),
        }
    }

    /// Returns the text of a cell.
    pub(crate) fn text_of<'a>(&'a self, cell: Cell<'a>) -> &'a str {
        match cell {
            Cell::Model(Value::Str(text)) => text,
            Cell::Owned(OwnedValue::Str(text)) => text,
            other => self.text(other.text(&mut String::new())),
        }
    }
}
