//! Parses `format` templates such as `<host>: <uc:level>`.

use super::{Segment, TemplateError, segments, unescaped};

/// A parsed template of literal text and `<names>`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormatTemplate {
    parts: Vec<FormatPart>,
}

/// A part of a template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormatPart {
    /// Literal text, already unescaped.
    Literal(String),
    /// The text of a field.
    Field {
        /// Name of the field. A missing field yields empty text.
        name: String,
        style: Style,
    },
}

/// How a field is formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Unchanged: `<name>`.
    Plain,
    /// As a quoted JSON string: `<q:name>`.
    Quoted,
    /// In upper case: `<uc:name>`.
    Upper,
    /// In lower case: `<lc:name>`.
    Lower,
    /// Nanoseconds since 1970 as an RFC 3339 time: `<time:name>`.
    Time,
    /// Nanoseconds as a duration such as `1h30m`: `<duration:name>`.
    Duration,
}

/// The name prefixes that select a style.
const STYLES: [(&str, Style); 5] = [
    ("q", Style::Quoted),
    ("uc", Style::Upper),
    ("lc", Style::Lower),
    ("time", Style::Time),
    ("duration", Style::Duration),
];

impl FormatTemplate {
    /// Parses a template.
    pub fn parse(text: &str) -> Result<FormatTemplate, TemplateError> {
        let parts = segments(text)?.into_iter().map(|segment| match segment {
            Segment::Literal(text) => Ok(FormatPart::Literal(unescaped(text))),
            Segment::Tag(tag, at) => field(tag, at),
        });
        Ok(FormatTemplate { parts: parts.collect::<Result<_, _>>()? })
    }

    /// Returns the parts, in order.
    pub fn parts(&self) -> &[FormatPart] {
        &self.parts
    }
}

fn field(tag: &str, at: std::ops::Range<usize>) -> Result<FormatPart, TemplateError> {
    let (style, name) = match tag.split_once(':') {
        None => (Style::Plain, tag),
        Some((word, name)) => match STYLES.iter().find(|(known, _)| *known == word) {
            Some((_, style)) => (*style, name),
            None => {
                let message = format!("a text cannot be written as `{}`", crate::error::shown(word));
                let hint = "the supported prefixes are q:, uc:, lc:, time: or duration:";
                return Err(TemplateError::new(at, message, hint));
            }
        },
    };
    if name.is_empty() {
        return Err(TemplateError::new(at, "a name is missing here", "write <name>, or &lt;&gt; for literal brackets"));
    }
    Ok(FormatPart::Field { name: name.to_owned(), style })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_and_fields_follow_each_other() {
        let template = FormatTemplate::parse("a &lt;<host>&gt;<q:my field>").expect("valid");
        let field = |name: &str, style| FormatPart::Field { name: name.to_owned(), style };
        let literal = |text: &str| FormatPart::Literal(text.to_owned());
        let parts = [literal("a <"), field("host", Style::Plain), literal(">"), field("my field", Style::Quoted)];
        assert_eq!(template.parts(), parts);
        assert_eq!(FormatTemplate::parse("").expect("valid").parts(), []);
    }

    #[test]
    fn every_style_has_a_word() {
        for (word, style) in STYLES {
            let template = FormatTemplate::parse(&format!("<{word}:a>")).expect("valid");
            assert_eq!(template.parts(), [FormatPart::Field { name: "a".to_owned(), style }]);
        }
    }

    #[test]
    fn invalid_templates_are_refused() {
        for (template, at) in [("a <b", 2..3), ("a<>", 1..3), ("<q:>", 0..4), ("x<hex:b>", 1..8)] {
            assert_eq!(FormatTemplate::parse(template).expect_err(template).at, at, "{template}");
        }
    }
}
