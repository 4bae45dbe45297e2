//! Finds the secret that a name in a text refers to. Each way of attaching a value to a name has a submodule.

pub(crate) mod calls;
mod markup;
pub(crate) mod objects;
mod pairs;
pub(crate) mod prose;
mod scheme;
pub(crate) mod sql;
mod tables;

use std::ops::Range;

use super::bytes::{byte_at, byte_before, run_end, run_start};
use super::finding::{Cut, Kind};
use super::names::{NAME_BYTES_MAX, NameClass, Names, qualified};
use super::values::is_name_byte;

/// A name in a text.
#[derive(Clone, Copy)]
struct Name {
    start: usize,
    end: usize,
    name_class: NameClass,
}

/// How far the text has been scanned for each form.
#[derive(Default)]
pub(crate) struct Progress {
    name: usize,
    members: usize,
    siblings: usize,
    table: usize,
    call: usize,
}

/// Returns the secret directly after the name at `hit`. Secrets further away go to `cuts`.
pub(crate) fn find(
    text: &[u8],
    hit: Range<usize>,
    names: &Names,
    read: &mut Progress,
    cuts: &mut Vec<Cut>,
) -> Option<Cut> {
    let name = name_at(text, hit, names, &mut read.name)?;
    if let Some(pair) = pairs::Pair::after(text, name) {
        let Some(open) = pair.object(text) else {
            let secret = pair.secret(text, names)?;
            // As a cut of their own, the further words are still searched for the names of other secrets.
            cuts.extend(pair.with_further_words(text, &secret));
            return Some(secret);
        };
        if open >= read.members {
            read.members = objects::members(text, open, name.name_class, names, cuts);
        }
        return None;
    }
    if name.name_class == NameClass::Code {
        cuts.extend(prose::code_before(text, name));
    }
    if prose::continues(text, name) {
        return None;
    }
    if let Some(cut) = markup::find(text, name) {
        return Some(cut);
    }
    // These words are too common to label a value further away.
    match name.name_class {
        NameClass::Key if byte_at(text, name.end) == b' ' => return prose::find(text, name),
        NameClass::Key | NameClass::Parameter => return None,
        _ => {}
    }
    if name.start >= read.siblings {
        read.siblings = objects::siblings(text, name, cuts);
    }
    if name.name_class.is_certain() && name.start >= read.table {
        read.table = tables::find(text, name, names, cuts);
    }
    if name.name_class.is_certain() && name.start >= read.call {
        read.call = calls::after_name(text, name, cuts);
    }
    prose::find(text, name)
}

fn name_at(text: &[u8], hit: Range<usize>, names: &Names, read: &mut usize) -> Option<Name> {
    // Non-ASCII bytes are part of a name only if the name itself is non-ASCII, because such scripts put no space before
    // a value.
    let foreign = !text[hit.clone()].is_ascii();
    let inside = |byte: u8| is_name_byte(byte) || (foreign && !byte.is_ascii());
    let last = hit.end - usize::from(!inside(byte_before(text, hit.end)));
    if last <= *read {
        return None;
    }
    let end = run_end(text, last, NAME_BYTES_MAX, is_name_byte);
    let end = end - usize::from(byte_at(text, end) == b'>' && byte_before(text, end) == b'-');
    let mut start = run_start(text, last, NAME_BYTES_MAX, inside).min(end);
    *read = end;
    let mut name_class = names.classify(&text[start..end]);
    if name_class == NameClass::Nothing && byte_before(text, start) == b'\\' && start < end {
        // The first letter belongs to `\n` or `\t`.
        start += 1;
        name_class = names.classify(&text[start..end]);
    }
    if matches!(name_class, NameClass::Nothing | NameClass::Key | NameClass::Parameter)
        && byte_before(text, start) == b' '
    {
        // It may be the last word of `API key` or `verification code`.
        let phrase = names.classify(&text[start.saturating_sub(24)..end]);
        if phrase.may_be_secret() && phrase != NameClass::Session && !names.keeps(&text[start..end]) {
            name_class = phrase;
        }
    }
    if name_class == NameClass::Nothing
        && last < end
        && !names.keeps(&text[start..end])
        && b"=:\"'".contains(&byte_at(text, end))
    {
        let stem = &text[start..last.max(start)];
        if matches!(text[last], b'_' | b'-' | b'.' | b'A'..=b'Z') {
            name_class = qualified(stem, &text[start..end]);
        }
    }
    name_class.may_be_secret().then_some(Name { start, end, name_class })
}

fn cut(span: Range<usize>, rule: &'static str) -> Cut {
    Cut::new(span, Kind::Named, rule)
}
