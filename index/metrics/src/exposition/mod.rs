//! Parses the Prometheus text format and OpenMetrics 1.0 in one pass. Texts are borrowed unless they hold an escape.
//!
//! It checks the syntax. Like Prometheus, it does not check the rules of OpenMetrics about values and the order of
//! lines, such as that a counter is never negative: one odd value must not cost all samples of a target.

mod cursor;
pub(crate) mod protobuf;
#[cfg(test)]
mod tests;

use std::borrow::Cow;

use self::cursor::Cursor;
pub use self::protobuf::ProtobufError;
use crate::MetricType;

/// Maximum number of labels on one line. The search for duplicates takes quadratic time.
const LINE_LABELS_MAX: usize = 256;
/// The last line of OpenMetrics.
const END_LINE: &str = "# EOF";

/// A name and a value.
pub type TextLabel<'t> = (Cow<'t, str>, Cow<'t, str>);

/// The formats in which targets expose their metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseFormat {
    Lines(Format),
    Protobuf,
}

/// The formats that have one sample on each line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// The Prometheus text format, versions 0.0.4 and 1.0.0.
    Text,
    OpenMetrics,
}

/// A line that is neither empty nor a comment.
#[derive(Debug, PartialEq)]
pub enum Entry<'p, 't> {
    Type { family: Cow<'t, str>, metric_type: MetricType },
    Help { family: Cow<'t, str>, help: Cow<'t, str> },
    Unit { family: Cow<'t, str>, unit: &'t str },
    Sample(Sample<'p, 't>),
}

/// One value of one series.
#[derive(Debug, PartialEq)]
pub struct Sample<'p, 't> {
    pub name: Cow<'t, str>,
    /// In the order of the line, with distinct names, and without the metric's name.
    pub labels: &'p [TextLabel<'t>],
    pub value: f64,
    pub time: Option<i64>,
    pub exemplar: Option<SampleExemplar<'p, 't>>,
}

/// The exemplar at the end of a line of OpenMetrics.
#[derive(Debug, PartialEq)]
pub struct SampleExemplar<'p, 't> {
    pub labels: &'p [TextLabel<'t>],
    pub value: f64,
    pub time: Option<i64>,
}

/// Why a text cannot be parsed, and where.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {kind}")]
pub struct ParseError {
    /// Counts from 1.
    pub line: usize,
    pub kind: SyntaxError,
}

/// What is wrong with a line. No variant quotes it, because a wrong address may answer with anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SyntaxError {
    #[error("expected {0}")]
    Expected(&'static str),
    #[error("the text is not valid UTF-8")]
    NotUtf8,
    #[error("a label occurs twice")]
    DuplicateLabel,
    #[error("there are more than {LINE_LABELS_MAX} labels")]
    TooManyLabels,
    #[error("the metric has two names")]
    TwoNames,
    #[error("the unit is not a suffix of the metric's name")]
    UnitNotSuffix,
    #[error("the text ends without `# EOF`, so it may be cut off")]
    NoEnd,
    #[error("there is text after `# EOF`")]
    TextAfterEnd,
}

/// Reads the entries of one response.
pub struct Parser<'t> {
    format: Format,
    rest: &'t str,
    line: usize,
    has_ended: bool,
    labels: Vec<TextLabel<'t>>,
    exemplar_labels: Vec<TextLabel<'t>>,
}

impl<'t> Parser<'t> {
    pub fn new(body: &'t [u8], format: Format) -> Result<Parser<'t>, ParseError> {
        let rest = str::from_utf8(body).map_err(|error| {
            let newlines = memchr::memchr_iter(b'\n', &body[..error.valid_up_to()]).count();
            ParseError { line: newlines + 1, kind: SyntaxError::NotUtf8 }
        })?;
        Ok(Parser { format, rest, line: 0, has_ended: false, labels: Vec::new(), exemplar_labels: Vec::new() })
    }

    /// Returns the next entry, or `None` at the end.
    pub fn next_entry(&mut self) -> Result<Option<Entry<'_, 't>>, ParseError> {
        while let Some(text) = self.next_line()? {
            let line = self.line;
            let at_line = |kind| ParseError { line, kind };
            let mut cursor = Cursor::new(text, self.format);
            cursor.skip_blanks();
            if cursor.take('#') {
                match comment(&mut cursor, self.format).map_err(at_line)? {
                    Some(entry) => return Ok(Some(entry)),
                    None => continue,
                }
            }
            if cursor.is_at_end() && self.format == Format::Text {
                continue;
            }
            return self.sample(&mut cursor).map(|sample| Some(Entry::Sample(sample))).map_err(at_line);
        }
        Ok(None)
    }

    fn next_line(&mut self) -> Result<Option<&'t str>, ParseError> {
        let needs_end = self.format == Format::OpenMetrics && !self.has_ended;
        if self.rest.is_empty() {
            let cut_off = ParseError { line: self.line.max(1), kind: SyntaxError::NoEnd };
            return if needs_end { Err(cut_off) } else { Ok(None) };
        }
        let end = memchr::memchr(b'\n', self.rest.as_bytes()).unwrap_or(self.rest.len());
        let line = &self.rest[..end];
        self.rest = self.rest.get(end + 1..).unwrap_or_default();
        self.line += 1;
        if needs_end && line == END_LINE {
            self.has_ended = true;
            let continues = ParseError { line: self.line + 1, kind: SyntaxError::TextAfterEnd };
            return if self.rest.is_empty() { Ok(None) } else { Err(continues) };
        }
        Ok(Some(line))
    }

    fn sample(&mut self, cursor: &mut Cursor<'t>) -> Result<Sample<'_, 't>, SyntaxError> {
        let mut name = cursor.plain_metric_name().map(Cow::Borrowed);
        self.labels.clear();
        let has_blanks = cursor.skip_blanks();
        if cursor.take('{') {
            label_list(cursor, Some(&mut name), &mut self.labels)?;
            // The text format needs no space after the brace.
            if !cursor.separator() && self.format == Format::OpenMetrics {
                return Err(SyntaxError::Expected("a space and a value"));
            }
        } else if name.is_some() && !has_blanks && !cursor.separator() {
            return Err(SyntaxError::Expected("labels or a value after the metric's name"));
        }
        let name = name.ok_or(SyntaxError::Expected("a metric name"))?;
        let value = cursor.number()?;
        let time = cursor.optional_time()?;
        let has_exemplar = self.format == Format::OpenMetrics && cursor.take_text(" # {");
        let exemplar = if has_exemplar { Some(exemplar(cursor, &mut self.exemplar_labels)?) } else { None };
        cursor.finish()?;
        Ok(Sample { name, labels: &self.labels, value, time, exemplar })
    }
}

/// Parses what follows `#`. Returns `None` for an ordinary comment, which only the text format has.
fn comment<'p, 't>(cursor: &mut Cursor<'t>, format: Format) -> Result<Option<Entry<'p, 't>>, SyntaxError> {
    let keyword = if cursor.separator() { cursor.word() } else { "" };
    match (keyword, format) {
        ("HELP" | "TYPE", _) | ("UNIT", Format::OpenMetrics) => {}
        (_, Format::Text) => return Ok(None),
        (_, Format::OpenMetrics) => return Err(SyntaxError::Expected("HELP, TYPE, UNIT or EOF after `#`")),
    }
    if !cursor.separator() && format == Format::Text {
        return Ok(None);
    }
    let family = cursor.family_name()?;
    let may_be_empty = format == Format::Text && cursor.is_at_end();
    if !cursor.separator() && !may_be_empty {
        return Err(SyntaxError::Expected("a space after the metric's name"));
    }
    if keyword == "HELP" {
        return Ok(Some(Entry::Help { family, help: cursor.help() }));
    }
    let word = cursor.word();
    cursor.finish()?;
    if keyword == "TYPE" {
        return Ok(Some(Entry::Type { family, metric_type: metric_type(word, format)? }));
    }
    let is_suffix = family.strip_suffix(word).is_some_and(|stem| stem.ends_with('_'));
    if !word.is_empty() && !is_suffix {
        return Err(SyntaxError::UnitNotSuffix);
    }
    Ok(Some(Entry::Unit { family, unit: word }))
}

fn metric_type(word: &str, format: Format) -> Result<MetricType, SyntaxError> {
    if word == "untyped" && format == Format::Text {
        return Ok(MetricType::Unknown);
    }
    let known = MetricType::ALL.into_iter().find(|metric_type| metric_type.name() == word);
    known.ok_or(SyntaxError::Expected("a type such as counter, gauge, histogram or summary"))
}

/// Parses what follows `{`. If there is a `metric_name`, a quoted text without a value goes there.
fn label_list<'t>(
    cursor: &mut Cursor<'t>,
    mut metric_name: Option<&mut Option<Cow<'t, str>>>,
    labels: &mut Vec<TextLabel<'t>>,
) -> Result<(), SyntaxError> {
    cursor.skip_blanks();
    if cursor.take('}') {
        return Ok(());
    }
    loop {
        let is_quoted = cursor.starts_with('"');
        let name = cursor.label_name()?;
        cursor.skip_blanks();
        if cursor.take('=') {
            cursor.skip_blanks();
            add_label(labels, name, cursor.quoted()?)?;
        } else if is_quoted && let Some(metric_name) = &mut metric_name {
            if metric_name.replace(name).is_some() {
                return Err(SyntaxError::TwoNames);
            }
        } else {
            return Err(SyntaxError::Expected("`=` after the label's name"));
        }
        if cursor.ends_label_list()? {
            return Ok(());
        }
    }
}

fn add_label<'t>(labels: &mut Vec<TextLabel<'t>>, name: Cow<'t, str>, value: Cow<'t, str>) -> Result<(), SyntaxError> {
    if name == vigil_promql::METRIC_NAME {
        return Err(SyntaxError::TwoNames);
    }
    if labels.len() == LINE_LABELS_MAX {
        return Err(SyntaxError::TooManyLabels);
    }
    if labels.iter().any(|(other, _)| *other == name) {
        return Err(SyntaxError::DuplicateLabel);
    }
    labels.push((name, value));
    Ok(())
}

/// Parses what follows `# {`.
fn exemplar<'p, 't>(
    cursor: &mut Cursor<'t>,
    labels: &'p mut Vec<TextLabel<'t>>,
) -> Result<SampleExemplar<'p, 't>, SyntaxError> {
    labels.clear();
    label_list(cursor, None, labels)?;
    if !cursor.separator() {
        return Err(SyntaxError::Expected("a space and the exemplar's value"));
    }
    let value = cursor.number()?;
    let time = cursor.optional_time()?;
    Ok(SampleExemplar { labels, value, time })
}
