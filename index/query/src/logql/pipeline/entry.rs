//! A log line and its labels as they pass through a pipeline.

use vigil_model::limits::RECORD_FIELDS_MAX;

/// The label for the kind of stage that failed on a line.
pub const ERROR: &str = "__error__";
/// The label for the details of the failure.
pub const ERROR_DETAILS: &str = "__error_details__";
/// Suffix for a parsed label whose name the line was already pushed with.
pub const EXTRACTED: &str = "_extracted";

/// Where a label comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Category {
    Stream,
    /// Any other field of the event.
    Metadata,
    /// Created by a stage.
    Parsed,
    /// A field under an alias that the query uses, such as `level` for `severity`. Not shown with the line.
    Alias,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Label<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    pub(crate) category: Category,
}

#[derive(Debug)]
pub(crate) struct Entry<'a> {
    /// Nanoseconds since 1970.
    pub(crate) time: i64,
    pub(crate) line: &'a str,
    /// Whether `line` was pushed by a client. Only then do stages report all errors. Other events are
    /// usually parsed already, so `| json` would fail on a plain message.
    pub(crate) has_raw_line: bool,
    /// Whether a parser has set [`ERROR`].
    pub(crate) parser_failed: bool,
    /// Sorted by name.
    labels: Vec<Label<'a>>,
}

impl<'a> Entry<'a> {
    pub(crate) fn new(time: i64, line: &'a str, has_raw_line: bool) -> Entry<'a> {
        Entry { time, line, has_raw_line, parser_failed: false, labels: Vec::with_capacity(16) }
    }

    fn find(&self, name: &str) -> Result<usize, usize> {
        self.labels.binary_search_by(|label| label.name.cmp(name))
    }

    pub(crate) fn get(&self, name: &str) -> Option<&'a str> {
        self.find(name).ok().map(|at| self.labels[at].value)
    }

    pub(crate) fn category(&self, name: &str) -> Option<Category> {
        self.find(name).ok().map(|at| self.labels[at].category)
    }

    /// Returns all labels, sorted by name.
    pub(crate) fn all(&self) -> &[Label<'a>] {
        &self.labels
    }

    /// Iterates over the labels that are shown with the line.
    pub(crate) fn labels(&self) -> impl Iterator<Item = &Label<'a>> {
        self.labels.iter().filter(|label| label.category != Category::Alias)
    }

    /// Adds or replaces a label. Parsers can add as many as an event can have fields.
    pub(crate) fn set(&mut self, name: &'a str, value: &'a str, category: Category) {
        let label = Label { name, value, category };
        match self.find(name) {
            Ok(at) => self.labels[at] = label,
            Err(at) if self.labels.len() < 2 * RECORD_FIELDS_MAX => self.labels.insert(at, label),
            Err(_) => {}
        }
    }

    pub(crate) fn remove(&mut self, name: &str) -> Option<&'a str> {
        self.find(name).ok().map(|at| self.labels.remove(at).value)
    }

    pub(crate) fn retain(&mut self, keeps: impl FnMut(&Label<'a>) -> bool) {
        self.labels.retain(keeps);
    }

    /// Reports that a stage failed on this line.
    pub(crate) fn fail(&mut self, kind: &'static str, details: &'a str) {
        if self.has_raw_line {
            self.set_error(kind, details);
        }
    }

    pub(crate) fn set_error(&mut self, kind: &'static str, details: &'a str) {
        self.set(ERROR, kind, Category::Parsed);
        self.set(ERROR_DETAILS, details, Category::Parsed);
    }
}
