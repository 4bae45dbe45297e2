//! Expands a value into the strings to search for: dash variants, UTF-16 and Base64.

use data_encoding::BASE64;
use vigil_query::{Glob, GlobPart};

use super::modifiers::Change;
use super::value_error::ValueError;
use crate::limits::EXPANDED_BYTES_MAX;

type Result<T> = std::result::Result<T, ValueError>;

/// The characters that Windows accepts as an option prefix.
const DASHES: [&str; 5] = ["-", "/", "–", "—", "―"];
/// Maximum number of strings that one value may expand to.
pub(super) const TEXTS_MAX: usize = 1_000;

/// An intermediate value during expansion.
enum Intermediate {
    Text(Glob),
    /// Raw bytes, which must be Base64-encoded to become text.
    Bytes(Vec<u8>),
}

/// Rejects a text with a `%name%` placeholder, since there is no way to define its values.
pub(super) fn refuse_placeholders(text: &str) -> Result<()> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_-.".contains(c));
    match text.split_once('%').and_then(|(_, rest)| rest.split_once('%')) {
        Some((name, _)) if is_name(name) => Err(ValueError::Placeholder(name.to_owned())),
        _ => Ok(()),
    }
}

/// Applies the transformations in order and returns the patterns to search for.
pub(super) fn changed(text: &str, changes: &[Change]) -> Result<Vec<Glob>> {
    let mut held = vec![Intermediate::Text(Glob::new(text))];
    for change in changes {
        let mut next = Vec::new();
        let mut bytes = 0;
        for one in held {
            let variants = one.changed(*change)?;
            bytes += variants.iter().map(Intermediate::size).sum::<usize>();
            next.extend(variants);
            bounded(next.len(), bytes)?;
        }
        held = next;
    }
    let text = |held| match held {
        Intermediate::Text(glob) => Ok(glob),
        Intermediate::Bytes(_) => Err(ValueError::Utf16Alone),
    };
    held.into_iter().map(text).collect()
}

fn bounded(texts: usize, bytes: usize) -> Result<()> {
    if texts > TEXTS_MAX {
        return Err(ValueError::TooManyTexts);
    }
    if bytes > EXPANDED_BYTES_MAX { Err(ValueError::TooManyBytes) } else { Ok(()) }
}

fn glob_size(glob: &Glob) -> usize {
    let text_bytes = |part: &GlobPart| if let GlobPart::Text(text) = part { text.len() } else { 0 };
    glob.parts().iter().map(|part| size_of::<GlobPart>() + text_bytes(part)).sum()
}

impl Intermediate {
    fn size(&self) -> usize {
        match self {
            Intermediate::Text(glob) => glob_size(glob),
            Intermediate::Bytes(bytes) => bytes.len(),
        }
    }

    fn changed(self, change: Change) -> Result<Vec<Intermediate>> {
        Ok(match change {
            Change::Expand => vec![self],
            Change::Windash => match self {
                Intermediate::Text(glob) => with_dashes(&glob)?.into_iter().map(Intermediate::Text).collect(),
                Intermediate::Bytes(_) => return Err(ValueError::WindashAfterEncoding),
            },
            Change::Utf16Le => vec![Intermediate::Bytes(self.utf16(u16::to_le_bytes, false)?)],
            Change::Utf16Be => vec![Intermediate::Bytes(self.utf16(u16::to_be_bytes, false)?)],
            Change::Utf16 => vec![Intermediate::Bytes(self.utf16(u16::to_le_bytes, true)?)],
            Change::Base64 => vec![Intermediate::Text(Glob::plain(&BASE64.encode(&self.bytes()?)))],
            Change::Base64Offset => {
                let texts = shifted(&self.bytes()?);
                if texts.iter().any(String::is_empty) {
                    return Err(ValueError::TooShortForOffset);
                }
                texts.map(|text| Intermediate::Text(Glob::plain(&text))).into()
            }
        })
    }

    fn bytes(self) -> Result<Vec<u8>> {
        match self {
            Intermediate::Bytes(bytes) => Ok(bytes),
            Intermediate::Text(glob) => match glob.as_plain() {
                Some(text) => Ok(text.as_bytes().to_vec()),
                None => Err(ValueError::EncodedWildcard),
            },
        }
    }

    fn utf16(self, unit: fn(u16) -> [u8; 2], marked: bool) -> Result<Vec<u8>> {
        let text = String::from_utf8(self.bytes()?).map_err(|_| ValueError::Utf16Twice)?;
        let mark = marked.then_some(0xfeff);
        Ok(mark.into_iter().chain(text.encode_utf16()).flat_map(unit).collect())
    }
}

/// Returns, for each of the three alignments, the Base64 characters that depend only on `bytes`.
fn shifted(bytes: &[u8]) -> [String; 3] {
    [0, 1, 2].map(|shift| {
        let encoded = BASE64.encode(&[&vec![0; shift], bytes].concat());
        // A character holds six bits. Drop those that share bits with neighbouring bytes.
        let first = (shift * 8).div_ceil(6);
        let last = (shift + bytes.len()) * 8 / 6;
        encoded[first.min(last)..last].to_owned()
    })
}

/// Expands each dash that starts a word to all dash variants.
fn with_dashes(glob: &Glob) -> Result<Vec<Glob>> {
    let mut found = vec![Glob::default()];
    for part in glob.parts() {
        let GlobPart::Text(text) = part else {
            found.iter_mut().for_each(|glob| glob.push(part.clone()));
            continue;
        };
        let mut from = 0;
        for at in dashes(text) {
            let variants = found.len() * DASHES.len();
            bounded(variants, variants * glob_size(glob))?;
            let with = |glob: Glob| DASHES.map(|dash| with_text(with_text(glob.clone(), &text[from..at]), dash));
            found = found.into_iter().flat_map(with).collect();
            from = at + 1;
        }
        found = found.into_iter().map(|glob| with_text(glob, &text[from..])).collect();
    }
    Ok(found)
}

fn with_text(mut glob: Glob, text: &str) -> Glob {
    glob.push(GlobPart::Text(text.to_owned()));
    glob
}

/// Returns the offsets of dashes and slashes that start an option.
fn dashes(text: &str) -> impl Iterator<Item = usize> {
    let is_word = |c: Option<char>| c.is_some_and(vigil_query::words::is_word);
    let begins = move |at: &usize| !is_word(text[..*at].chars().next_back()) && is_word(text[at + 1..].chars().next());
    text.match_indices(['-', '/']).map(|(at, _)| at).filter(begins)
}
