//! Finds secrets in XML elements and in multipart form parts.

use memchr::{memchr, memmem};

use super::{Name, cut};
use crate::stages::scrub::bytes::{
    ahead, byte_at, byte_before, has_at, is_one_of, run_end, run_start, whitespace, word_before,
};
use crate::stages::scrub::finding::Cut;
use crate::stages::scrub::judge::{ValueContext, is_secret};
use crate::stages::scrub::values::{Quote, is_name_byte, line_end, literal};

const ATTRIBUTES_MAX: usize = 256;
const CDATA: &str = "<![CDATA[";

pub(super) fn find(text: &[u8], name: Name) -> Option<Cut> {
    let quote = Quote::at(text, name.end);
    let closed = name.end + quote.len();
    match byte_before(text, name.start.saturating_sub(quote.len())) {
        b'<' if !quote.is_some() => element(text, name, closed),
        b':' if byte_before(text, run_start(text, name.start - 1, 32, is_name_byte)) == b'<' => {
            element(text, name, closed)
        }
        // `<name>password</name><value>…</value>`, and the same in property lists.
        b'>' if has_at(text, closed, "</") => {
            let next = whitespace(text, run_end(text, closed + 2, 32, is_name_byte) + 1);
            let tag = ["<value>", "<string>"].into_iter().find(|tag| has_at(text, next, tag))?;
            content(text, name, next + tag.len())
        }
        _ if quote.is_some() && byte_at(text, closed) == b'>' => content(text, name, closed + 1),
        b'=' if is_one_of(word_before(text, name.start - quote.len() - 1), &["name", "key"]) => {
            form_part(text, name, closed).or_else(|| if quote.is_some() { element(text, name, closed) } else { None })
        }
        _ => None,
    }
}

fn element(text: &[u8], name: Name, attributes: usize) -> Option<Cut> {
    let close = run_end(text, attributes, ATTRIBUTES_MAX, |byte| !matches!(byte, b'<' | b'>'));
    if byte_at(text, close) != b'>' {
        return None;
    }
    if let Some(at) = memmem::find(&text[attributes..close], b" value=") {
        let value = literal(text, attributes + at + " value=".len(), |value| {
            is_secret(name.name_class, value, ValueContext::Assignment)
        });
        return value.map(|span| cut(span, "xml"));
    }
    let is_self_closing = text[close - 1] == b'/';
    if is_self_closing { None } else { content(text, name, close + 1) }
}

fn content(text: &[u8], name: Name, from: usize) -> Option<Cut> {
    let mut start = whitespace(text, from);
    for tag in ["<value>", "<string>"] {
        start += if has_at(text, start, tag) { tag.len() } else { 0 };
    }
    let cdata = has_at(text, start, CDATA);
    start += if cdata { CDATA.len() } else { 0 };
    let rest = &text[start..];
    let end = |rest: &[u8]| if cdata { memmem::find(rest, b"]]>") } else { memchr(b'<', rest) }.unwrap_or(rest.len());
    // Checking only the start first keeps the time linear when the end tag is missing.
    let beginning = rest[..end(ahead(rest, 0, ATTRIBUTES_MAX))].trim_ascii_end();
    // Without an end tag, it is a placeholder in a usage text unless the value follows directly.
    if !cdata
        && beginning.contains(&b' ')
        && !has_at(rest, end(ahead(rest, 0, ATTRIBUTES_MAX)), "</")
        && byte_at(text, from) == b' '
    {
        return None;
    }
    is_secret(name.name_class, beginning, ValueContext::Assignment)
        .then(|| cut(start..start + rest[..end(rest)].trim_ascii_end().len(), "xml"))
}

fn form_part(text: &[u8], name: Name, closed: usize) -> Option<Cut> {
    let newline = ["\r\n", "\n", "\\r\\n", "\\n"].into_iter().find(|newline| has_at(text, closed, newline))?;
    let headers = memmem::find(ahead(text, closed, ATTRIBUTES_MAX), newline.repeat(2).as_bytes())?;
    if headers > 0 && !has_at(text, closed + newline.len(), "content-") {
        return None;
    }
    let start = closed + headers + 2 * newline.len();
    let end = memmem::find(&text[start..], newline.as_bytes()).map_or_else(|| line_end(text, start), |at| start + at);
    is_secret(name.name_class, &text[start..end], ValueContext::Assignment).then(|| cut(start..end, "form"))
}
