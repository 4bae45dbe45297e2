//! Runs the stages of a pipeline on one entry.
//!
//! A stage that fails on a pushed line sets `__error__` (`JSONParserErr`, `LogfmtParserErr`, `LabelFilterErr`,
//! `TemplateFormatErr` or `SampleExtractionErr`). Other events never get it: they were usually parsed at ingest, so
//! `json` sees a plain message and later stages read the existing fields. Their series omit fields that the query does
//! not name, since including all of them would create one series per event.

use std::borrow::Cow;

use super::entry::{Category, ERROR, ERROR_DETAILS, Entry};
use super::{Event, Pipeline};
use crate::logql::ConversionError;
use crate::logql::ast::{Conversion, LabelFilter, LabelFormat, LineFilter, Needle, Pick, StageKind, Template};
use crate::logql::translate::Lookup;
use crate::{IpRange, Number, decolorize};

/// The state of one entry as it passes through a pipeline.
pub(super) struct Run<'a, 'e> {
    pub(super) pipeline: &'a Pipeline,
    pub(super) event: &'e dyn Event<'a>,
    pub(super) entry: Entry<'a>,
    /// The remaining template budget for this entry.
    pub(super) budget: usize,
}

impl<'a> Run<'a, '_> {
    /// Extends a text's lifetime to that of the entry.
    pub(super) fn kept(&self, text: Cow<'a, str>) -> &'a str {
        match text {
            Cow::Borrowed(text) => text,
            Cow::Owned(text) => self.event.keep(&text),
        }
    }

    /// Whether parsers have found every label that a metric needs. They then stop, and so report no later syntax
    /// errors.
    pub(super) fn is_complete(&self) -> bool {
        let parsed = |label: &Lookup| self.entry.category(&label.name) == Some(Category::Parsed);
        self.pipeline.stops_early() && self.pipeline.labels.iter().all(parsed)
    }

    /// Runs a stage. Returns `false` if the entry is filtered out.
    pub(super) fn stage(&mut self, stage: &'a StageKind) -> bool {
        match stage {
            StageKind::Line(filter) => return line_passes(filter, self.entry.line),
            StageKind::Label(filter) => return self.passes(filter),
            StageKind::Json(_) | StageKind::Logfmt { .. } | StageKind::Pattern(..) if self.is_complete() => {}
            StageKind::Json(assignments) if assignments.is_empty() => self.json(),
            StageKind::Json(assignments) => self.json_paths(assignments),
            StageKind::Logfmt { strict, keep_empty, fields } => self.logfmt(*strict, *keep_empty, fields),
            StageKind::Regexp(pattern) => self.regexp(pattern.regex()),
            StageKind::Pattern(_, parts) => self.pattern(parts),
            StageKind::Unpack => self.unpack(),
            StageKind::LineFormat(template) => self.entry.line = self.render(template).unwrap_or(self.entry.line),
            StageKind::LabelFormat(formats) => self.label_format(formats),
            StageKind::Decolorize => {
                self.entry.line = decolorize(self.entry.line).map_or(self.entry.line, |line| self.event.keep(&line));
            }
            StageKind::Drop(picks) => self.entry.retain(|label| !is_picked(picks, label.name, label.value)),
            StageKind::Keep(picks) => self.entry.retain(|label| {
                is_picked(picks, label.name, label.value) || matches!(label.name, ERROR | ERROR_DETAILS)
            }),
        }
        true
    }

    pub(super) fn passes(&mut self, filter: &LabelFilter) -> bool {
        match filter {
            LabelFilter::And(parts) => parts.iter().all(|part| self.passes(part)),
            LabelFilter::Or(parts) => parts.iter().any(|part| self.passes(part)),
            LabelFilter::Text(matcher) => matcher.test.holds(self.entry.get(&matcher.label).unwrap_or_default()),
            LabelFilter::Number { label, operator, quantity } => {
                let Some(text) = self.entry.get(label) else { return false };
                match self.number(text, quantity.kind) {
                    Ok(own) => operator.holds(own, quantity.in_unit()),
                    // Keep the line, so that the error is visible.
                    Err(why) => {
                        if self.entry.get(ERROR).is_none() {
                            self.entry.fail("LabelFilterErr", self.event.keep(&why.to_string()));
                        }
                        self.entry.has_raw_line
                    }
                }
            }
            LabelFilter::Ip { .. } if self.entry.get(ERROR).is_some() => true,
            LabelFilter::Ip { label, negated, range, .. } => {
                self.entry.get(label).is_some_and(|text| in_range(text, *range) != *negated)
            }
        }
    }

    /// Parses a label as a number, with durations in seconds. Fields of events that were not pushed may have any unit
    /// or none, as in VQL.
    pub(super) fn number(&self, text: &str, conversion: Conversion) -> Result<f64, ConversionError> {
        match Number::read(text) {
            Some(number) if !self.entry.has_raw_line => Ok(number.to_f64() / conversion.divisor()),
            _ => conversion.read(text),
        }
    }

    /// Renders a template. Returns `None` if it fails.
    fn render(&mut self, template: &Template) -> Option<&'a str> {
        let text = template.render(&self.entry, self.pipeline.now, &mut self.budget).map(|text| self.event.keep(&text));
        text.inspect_err(|why| self.entry.fail("TemplateFormatErr", self.event.keep(&why.to_string()))).ok()
    }

    fn label_format(&mut self, formats: &'a [LabelFormat]) {
        // All templates see the labels as they were before the first template.
        let mut rendered = Vec::new();
        for format in formats {
            match format {
                LabelFormat::Rename { to, from } if rendered.is_empty() => self.rename(from, to),
                LabelFormat::Rename { .. } => rendered.push((format, None)),
                LabelFormat::Template { template, .. } => rendered.push((format, self.render(template))),
            }
        }
        for (format, value) in rendered {
            match (format, value) {
                (LabelFormat::Rename { to, from }, _) => self.rename(from, to),
                (LabelFormat::Template { to, .. }, Some(value)) => self.entry.set(to, value, Category::Parsed),
                (LabelFormat::Template { .. }, None) => {}
            }
        }
    }

    fn rename(&mut self, from: &str, to: &'a str) {
        if let Some(value) = self.entry.remove(from) {
            self.entry.set(to, value, Category::Parsed);
        }
    }
}

fn is_picked(picks: &[Pick], name: &str, value: &str) -> bool {
    picks.iter().any(|pick| pick.label == name && pick.test.as_ref().is_none_or(|test| test.holds(value)))
}

fn line_passes(filter: &LineFilter, line: &str) -> bool {
    let found = filter.needles.iter().any(|needle| match needle {
        Needle::Text(text) => line.contains(text.as_str()),
        Needle::Regex(pattern) | Needle::Like(_, pattern) => pattern.regex().is_match(line),
        Needle::Ip(address) => address.pattern.regex().is_match(line),
    });
    found != filter.operator.is_negative()
}

fn in_range(text: &str, range: IpRange) -> bool {
    // Labels often include the port.
    let address = text.parse().or_else(|_| text.parse::<std::net::SocketAddr>().map(|socket| socket.ip()));
    let own = match address {
        Ok(std::net::IpAddr::V4(v4)) => v4.to_ipv6_mapped(),
        Ok(std::net::IpAddr::V6(v6)) => v6,
        Err(_) => return false,
    };
    range.first <= own && own <= range.last
}
