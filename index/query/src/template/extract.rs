//! Extracts fields from a text using a pattern such as `ip=<ip> user=<user>`.

use memchr::memmem::Finder;

use super::{Segment, TemplateError, segments, unescaped, unquote_start};

/// Name prefix that disables unquoting of the extracted value.
const PLAIN: &str = "plain:";

/// A parsed pattern of literal text and `<names>`.
///
/// Fields are matched from left to right, each up to the following literal. A value that starts with `"` or a backtick
/// extends to its closing quote and is unquoted, unless the pattern says `<plain:name>`.
#[derive(Clone, Debug)]
pub struct ExtractPattern {
    /// Literal before the first field, empty if there is none.
    start: Finder<'static>,
    parts: Vec<Part>,
}

/// A field and the literal that follows it.
#[derive(Clone, Debug)]
struct Part {
    /// `None` if the value is skipped.
    name: Option<String>,
    plain: bool,
    /// Empty only at the end of the pattern.
    then: Finder<'static>,
}

impl ExtractPattern {
    /// Parses a pattern.
    pub fn parse(text: &str) -> Result<ExtractPattern, TemplateError> {
        let mut segments = segments(text)?.into_iter().peekable();
        let start = literal(segments.next_if(|segment| matches!(segment, Segment::Literal(_))));
        let mut parts = Vec::new();
        while let Some(segment) = segments.next() {
            let Segment::Tag(tag, at) = segment else { unreachable!("a literal is taken with what is before it") };
            let then = segments.next_if(|segment| matches!(segment, Segment::Literal(_)));
            if then.is_none() && segments.peek().is_some() {
                let message = "two placeholders must be separated by literal text";
                return Err(TemplateError::new(at, message, "add the text that separates the two values"));
            }
            let (name, plain) = tag.strip_prefix(PLAIN).map_or((tag, false), |name| (name, true));
            let name = (!matches!(name, "" | "_" | "*")).then(|| name.to_owned());
            parts.push(Part { name, plain, then: literal(then) });
        }
        if parts.iter().all(|part| part.name.is_none()) {
            let hint = "write <name> in place of the text to extract, as in \"ip=<ip> \"";
            return Err(TemplateError::new(0..text.len(), "no field is named here", hint));
        }
        Ok(ExtractPattern { start, parts })
    }

    /// Returns the field names, in order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| part.name.as_deref())
    }

    /// Returns the literal before the first field, and then that after each field. The first and the last may be empty.
    pub fn literals(&self) -> impl Iterator<Item = &str> {
        let finders = [&self.start].into_iter().chain(self.parts.iter().map(|part| &part.then));
        finders.map(|finder| str::from_utf8(finder.needle()).expect("made from a text"))
    }

    /// Whether `prefix` matches, and every text that begins with it yields the same fields.
    pub fn is_decided_by(&self, prefix: &str) -> bool {
        let Some(at) = self.start.find(prefix.as_bytes()) else { return false };
        let rest = self.parts.iter().try_fold(&prefix[at + self.start.needle().len()..], |rest, part| {
            let has_open_quote = !part.plain && rest.starts_with(['"', '`']) && unquote_start(rest).is_none();
            if has_open_quote || part.then.needle().is_empty() { None } else { part.take(rest, &mut |_, _| {}) }
        });
        rest.is_some()
    }

    /// Calls `each` with the name and value of every field found in `text`. Returns `false` if the text does not match;
    /// fields before the mismatch have already been reported.
    pub fn extract(&self, text: &str, each: &mut dyn FnMut(&str, &str)) -> bool {
        let Some(at) = self.start.find(text.as_bytes()) else { return false };
        let mut rest = &text[at + self.start.needle().len()..];
        for part in &self.parts {
            match part.take(rest, each) {
                Some(after) => rest = after,
                None => return false,
            }
        }
        true
    }
}

impl Part {
    /// Reports the field at the start of `text`. Returns the text after the field and its literal.
    fn take<'t>(&self, text: &'t str, each: &mut dyn FnMut(&str, &str)) -> Option<&'t str> {
        let quoted = if self.plain { None } else { unquote_start(text) };
        if let Some((value, after)) = quoted {
            let after = after.strip_prefix(std::str::from_utf8(self.then.needle()).expect("made from a text"))?;
            self.emit(&value, each);
            return Some(after);
        }
        let len = if self.then.needle().is_empty() { text.len() } else { self.then.find(text.as_bytes())? };
        self.emit(&text[..len], each);
        Some(&text[len + self.then.needle().len()..])
    }

    fn emit(&self, value: &str, each: &mut dyn FnMut(&str, &str)) {
        if let Some(name) = &self.name {
            each(name, value);
        }
    }
}

fn literal(segment: Option<Segment<'_>>) -> Finder<'static> {
    let text = match segment {
        Some(Segment::Literal(text)) => unescaped(text),
        Some(Segment::Tag(..)) | None => String::new(),
    };
    Finder::new(&text).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(pattern: &str, text: &str) -> (bool, String) {
        let mut extracted = Vec::new();
        let whole = ExtractPattern::parse(pattern)
            .expect(pattern)
            .extract(text, &mut |name, value| extracted.push(format!("{name}={value}")));
        (whole, extracted.join(" "))
    }

    #[test]
    fn fields_run_to_the_next_literal() {
        for (pattern, text, extracted) in [
            ("ip=<ip> ", "a ip=1.2.3.4 b", "ip=1.2.3.4"),
            ("<ip> <_> <user>", "1.2.3.4 - bob smith", "ip=1.2.3.4 user=bob smith"),
            ("<a>,<>,<b>", "1,2,3,4", "a=1 b=3,4"),
            ("&lt;<a>&gt;", "x <y> z", "a=y"),
            ("a&b<a>", "a&b1", "a=1"),
            ("user=<user>,", r#"user="a, \"b\"", x"#, r#"user=a, "b""#),
            ("user=<plain:user>,", r#"user="a, b", x"#, "user=\"a"),
            ("user=<user>", "user=`a b`", "user=a b"),
            ("user=<user> ", "user=\"not closed x", "user=\"not"),
            ("größe=<g>;", "ä größe=ß;", "g=ß"),
            ("<a>", "", "a="),
        ] {
            assert_eq!(found(pattern, text), (true, extracted.to_owned()), "{pattern}");
        }
    }

    #[test]
    fn a_text_that_does_not_match_is_reported() {
        assert_eq!(found("ip=<ip> ", "ip 1.2.3.4 "), (false, String::new()));
        assert_eq!(found("<a>,<b>;", "1,2"), (false, "a=1".to_owned()));
        assert_eq!(found("<a>,<b>", "\"1\";2,3"), (false, String::new()));
    }

    #[test]
    fn invalid_templates_are_refused() {
        for (pattern, at) in [("a=<b", 2..3), ("<a><b>", 0..3), ("<_>", 0..3), ("", 0..0), ("abc", 0..3)] {
            assert_eq!(ExtractPattern::parse(pattern).expect_err(pattern).at, at, "{pattern}");
        }
    }
}
