//! The interface of pipeline stages, which process an event between parsing and the log.

use std::sync::Arc;

use vigil_model::Cause;
use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::tree::{Fault, Node};
use vigil_model::{RecordBuilder, Timestamp, Value};

use crate::ThreatList;
use crate::UserFormat;
use crate::scrub::Scrubber;

/// Maximum bytes of a field besides its name and text: their lengths, the tag, or a number.
pub(crate) const FIELD_OVERHEAD_MAX: usize = 16;
/// Maximum size of a value that is still added to an oversized event, whose longest values will be truncated anyway.
const SHORT_BYTES_MAX: usize = 1_024;

/// An event in the pipeline. Field names are unique.
pub struct Event<'a> {
    /// Its fields, without the time.
    pub fields: &'a mut RecordBuilder,
    /// The event time.
    pub time: Timestamp,
    /// Whether the time is the arrival time.
    pub time_assumed: bool,
    /// When it arrived.
    pub now: Timestamp,
}

/// A stage's decision about an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StageOutcome {
    /// The event continues.
    Keep,
    /// The event is dropped and counted.
    Drop,
}

/// An event that a stage generates, such as a count of dropped events.
#[derive(Debug, Default)]
pub struct Summary {
    /// Its fields.
    pub fields: Vec<(String, SummaryValue)>,
}

/// A value in a [`Summary`].
#[derive(Clone, Debug, PartialEq)]
pub enum SummaryValue {
    Text(String),
    Number(i64),
}

/// One pipeline stage. It is shared by all concurrent readers of a source, so any state needs a lock.
pub trait Stage: Send + Sync {
    /// Modifies or drops the event.
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome;

    /// Like [`Stage::apply`], for an event that has its time from the configured field, which no guess overrides.
    fn apply_without_guessing_time(&self, event: &mut Event<'_>) -> StageOutcome {
        self.apply(event)
    }

    /// Whether its result depends on earlier events, and may differ for the retry of a request.
    fn remembers(&self) -> bool {
        self.counts_events()
    }

    /// Whether it drops events by how many it has seen, so that it must not see one twice.
    fn counts_events(&self) -> bool {
        false
    }

    /// Whether it only looks values up in files or lists. All sources of the top-level pipeline share such a stage.
    fn holds_tables(&self) -> bool {
        false
    }

    /// Whether spans pass through it. A stage that thins out or reinterprets log events would tear traces apart.
    fn applies_to_spans(&self) -> bool {
        !self.remembers()
    }

    /// Modifies or drops a span.
    fn apply_to_span(&self, span: &mut Event<'_>) -> StageOutcome {
        self.apply(span)
    }

    /// Whether it removes secrets. A pipeline without such a stage gets the default one.
    fn scrubs(&self) -> bool {
        false
    }

    /// Returns its scrubber, if it scrubs and is enabled.
    fn scrubber(&self) -> Option<&Scrubber> {
        None
    }

    /// Returns its lists of indicators.
    fn threat_lists(&self) -> Vec<Arc<ThreatList>> {
        Vec::new()
    }

    /// Returns the name of the plugin that it stands for.
    fn plugin(&self) -> Option<&str> {
        None
    }

    /// Whether it changes or adds text. Scrubbing runs after the last such stage.
    fn writes_text(&self) -> bool {
        false
    }

    /// Whether it removes field names, which may be all that marks a value as secret.
    fn removes_names(&self) -> bool {
        false
    }

    /// Returns the name that a field has after this stage, or `None` if the stage removes, replaces or masks it by
    /// name.
    fn passes_on<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        Some(name)
    }

    /// Emits the summaries that are due at `now`; all of them if `last`.
    fn summaries(&self, _now: Timestamp, _last: bool, _each: &mut dyn FnMut(Summary)) {}
}

/// Access to files named in the settings. The shell implements it; the pure crates never touch a disk.
pub trait Files {
    /// Reads a whole file, or returns the reason why it cannot.
    fn read(&self, path: &str) -> Result<Arc<Vec<u8>>, Cause>;
}

/// Non-blocking reverse DNS lookup. The shell queries the network in the background.
pub trait Resolver: Send + Sync {
    /// Returns the cached name. `None` if there is none, or none yet, in which case a lookup is under way.
    fn name(&self, address: std::net::IpAddr) -> Option<Arc<str>>;
}

/// The context for building stages.
pub struct StageContext<'m> {
    /// Reads the files named in the settings.
    pub files: &'m dyn Files,
    /// Resolves addresses to names.
    pub resolver: Arc<dyn Resolver>,
    /// Fields that describe this host: `host.name`, `host.os.type`, `host.architecture` and so on.
    pub host: Vec<(String, String)>,
    /// The formats defined in the settings.
    pub formats: Arc<[UserFormat]>,
    /// The errors so far.
    pub faults: Vec<Fault>,
    /// Problems that do not prevent the pipeline from working.
    pub warnings: Vec<Fault>,
}

/// A kind of stage: a file in `stages`, and an entry in [`crate::stages::KINDS`].
pub(crate) struct Kind {
    /// Its name in the settings.
    pub(crate) name: &'static str,
    /// Builds a stage from its options, which are `Nothing` if only the name is given. Returns `None` after an error.
    pub(crate) make: fn(&Node, &mut StageContext<'_>) -> Option<Box<dyn Stage>>,
}

/// A [`Files`] that has no files.
pub struct NoFiles;

impl Files for NoFiles {
    fn read(&self, path: &str) -> Result<Arc<Vec<u8>>, Cause> {
        Err(Cause::new(format!("`{path}` cannot be read here")))
    }
}

/// A [`Resolver`] that resolves nothing.
pub struct NoNames;

impl Resolver for NoNames {
    fn name(&self, _: std::net::IpAddr) -> Option<Arc<str>> {
        None
    }
}

impl StageContext<'_> {
    /// Creates a context without files, resolver or host fields, for stages that need none.
    pub fn bare() -> StageContext<'static> {
        StageContext {
            files: &NoFiles,
            resolver: Arc::new(NoNames),
            host: Vec::new(),
            formats: Arc::default(),
            faults: Vec::new(),
            warnings: Vec::new(),
        }
    }
}

impl Event<'_> {
    /// Returns a field's text, or `None` if it is missing or not a string.
    pub fn text(&self, name: &str) -> Option<&str> {
        match self.fields.get(name)? {
            Value::Str(text) => Some(text),
            _ => None,
        }
    }

    /// Adds a field unless the event already has it or would become too large: enrichment must not displace the event's
    /// own data. Returns whether it was added.
    pub fn add(&mut self, name: &str, value: Value<'_>) -> bool {
        let adds = !self.fields.contains(name) && self.has_room(name, &value);
        if adds {
            self.fields.push(name, value);
        }
        adds
    }

    /// Sets a field, unless the event would become too large. An existing field with that name is renamed by appending
    /// underscores.
    pub fn put(&mut self, name: &str, value: Value<'_>) {
        if self.has_room(name, &value) {
            self.make_room(name);
            self.fields.push(name, value);
        }
    }

    /// Frees a name by renaming its field, appending as many underscores as needed.
    pub(crate) fn make_room(&mut self, name: &str) {
        if !self.fields.contains(name) {
            return;
        }
        let free = self.free_name(name);
        self.fields.copy(name, &free);
        self.fields.remove(name);
    }

    /// Returns the name with enough underscores appended to be unused.
    pub(crate) fn free_name(&self, name: &str) -> String {
        let mut free = name.to_owned();
        while self.fields.contains(&free) {
            free.push('_');
        }
        free
    }

    /// Whether the event still fits a record with this field. An event that is already too large will be truncated
    /// anyway, so it accepts a short field.
    pub(crate) fn has_room(&self, name: &str, value: &Value<'_>) -> bool {
        let bytes = match value {
            Value::Str(text) => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            Value::List(list) => list.encoded().len(),
            Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Time(_) => 0,
        };
        let bound = self.fields.bytes_bound();
        let fits = bound + name.len() + bytes + FIELD_OVERHEAD_MAX <= RECORD_BYTES_MAX;
        let too_large = bound > RECORD_BYTES_MAX + FIELD_OVERHEAD_MAX * (self.fields.len() + 1);
        name.len() <= FIELD_NAME_BYTES_MAX
            && self.fields.len() < RECORD_FIELDS_MAX
            && (fits || too_large && bytes <= SHORT_BYTES_MAX)
    }
}

impl vigil_query::Fields for Event<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(self.time)
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.fields.get(name)
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.fields.iter().any(|(_, value)| holds(&value))
    }
}
