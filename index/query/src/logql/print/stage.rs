//! Prints the stages of a log pipeline.

use std::fmt;

use super::{List, Quoted};
use crate::logql::ast::{Assignment, LabelFormat, LineFilter, LineOperator, Needle, PathPart, Pick, StageKind};

impl fmt::Display for StageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StageKind::Line(filter) => write!(f, "{filter}"),
            StageKind::Json(fields) if fields.is_empty() => f.write_str("| json"),
            StageKind::Json(fields) => write!(f, "| json {}", List(fields)),
            StageKind::Logfmt { strict, keep_empty, fields } => {
                let strict = if *strict { " --strict" } else { "" };
                let keep_empty = if *keep_empty { " --keep-empty" } else { "" };
                write!(f, "| logfmt{strict}{keep_empty}")?;
                fields.iter().enumerate().try_for_each(|(n, field)| {
                    let [PathPart::Key(key)] = &field.path[..] else { unreachable!("a key of logfmt has no parts") };
                    write!(f, "{} {}={}", if n > 0 { "," } else { "" }, field.label, Quoted(key))
                })
            }
            StageKind::Regexp(pattern) => write!(f, "| regexp {}", Quoted(pattern.text())),
            StageKind::Pattern(text, _) => write!(f, "| pattern {}", Quoted(text)),
            StageKind::Unpack => f.write_str("| unpack"),
            StageKind::Label(filter) => write!(f, "| {filter}"),
            StageKind::LineFormat(template) => write!(f, "| line_format {}", Quoted(&template.text)),
            StageKind::LabelFormat(formats) => write!(f, "| label_format {}", List(formats)),
            StageKind::Decolorize => f.write_str("| decolorize"),
            StageKind::Drop(picks) => write!(f, "| drop {}", List(picks)),
            StageKind::Keep(picks) => write!(f, "| keep {}", List(picks)),
        }
    }
}

/// Prints the form used by `json`. Keys of `logfmt` have no path.
impl fmt::Display for Assignment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if matches!(&self.path[..], [PathPart::Key(key)] if *key == self.label) {
            return f.write_str(&self.label);
        }
        let mut path = String::new();
        for part in &self.path {
            path.push_str(&match part {
                PathPart::Index(n) => format!("[{n}]"),
                // Use brackets if the key could be parsed as several segments.
                PathPart::Key(key) if key.is_empty() || key.contains(['.', '[']) => format!("[\"{key}\"]"),
                PathPart::Key(key) if path.is_empty() => key.clone(),
                PathPart::Key(key) => format!(".{key}"),
            });
        }
        write!(f, "{}={}", self.label, Quoted(&path))
    }
}

impl fmt::Display for LineFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.operator {
            LineOperator::Contains => "|=",
            LineOperator::NotContains => "!=",
            LineOperator::Matches => "|~",
            LineOperator::NotMatches => "!~",
            LineOperator::Like => "|>",
            LineOperator::NotLike => "!>",
        };
        for (n, needle) in self.needles.iter().enumerate() {
            write!(f, "{} {needle}", if n > 0 { " or" } else { sign })?;
        }
        Ok(())
    }
}

impl fmt::Display for Needle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Needle::Text(text) | Needle::Like(text, _) => write!(f, "{}", Quoted(text)),
            Needle::Regex(pattern) => write!(f, "{}", Quoted(pattern.text())),
            Needle::Ip(address) => write!(f, "ip({})", Quoted(&address.text)),
        }
    }
}

impl fmt::Display for LabelFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LabelFormat::Rename { to, from } => write!(f, "{to}={from}"),
            LabelFormat::Template { to, template } => write!(f, "{to}={}", Quoted(&template.text)),
        }
    }
}

impl fmt::Display for Pick {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.test {
            Some(test) => write!(f, "{}{test}", self.label),
            None => f.write_str(&self.label),
        }
    }
}
