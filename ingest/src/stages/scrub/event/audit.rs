//! Finds secrets in the arguments that Linux's audit system writes in hexadecimal.
//!
//! The mask is written in hexadecimal too, so that the record can still be decoded.

use data_encoding::HEXUPPER;
use vigil_model::{RecordBuilder, Value};

use super::Edits;
use super::edit::Edit;
use super::value::Sequence;
use crate::stages::scrub::bytes::{byte_at, run_end};
use crate::stages::scrub::finding::{Cut, merged};
use crate::stages::scrub::scrubber::Scrubber;
use crate::stages::scrub::values::{Quote, is_name_byte};

pub(crate) const HEX_RULE: &str = "hexadecimal";
/// The pieces of a long argument are encoded even if they have no special character.
const PIECE_BYTES_MIN: usize = 64;

impl Scrubber {
    /// Scans the `name=value` pairs from `start` on. Returns the offset reached.
    pub(crate) fn audit_record(&self, text: &[u8], start: usize, cuts: &mut Vec<Cut>) -> usize {
        let mut arguments = Vec::new();
        // Where each argument starts, unless it is quoted, and so not encoded.
        let mut offsets = Vec::new();
        let mut at = start;
        loop {
            let name_end = run_end(text, at, 16, |byte| is_name_byte(byte) || b"[]".contains(&byte));
            if byte_at(text, name_end) != b'=' {
                break;
            }
            let quote = Quote::at(text, name_end + 1);
            let from = name_end + 1 + quote.len();
            let end = quote.end(text, from);
            if !text[at..name_end].ends_with(b"_len") {
                arguments.push(&text[from..end]);
                offsets.push(if quote.is_some() { None } else { Some(from) });
            }
            at = end + quote.len() + 1;
        }
        for (n, cut) in self.encoded_secrets(&arguments) {
            cuts.extend(offsets[n].map(|offset| Cut { start: offset + cut.start, end: offset + cut.end, ..cut }));
        }
        at
    }

    /// Scans the fields with these indexes, which are the arguments of one command.
    pub(super) fn audit_fields(&self, fields: &RecordBuilder, indexes: &[usize], edits: &mut Edits) {
        let arguments: Vec<&[u8]> = indexes.iter().map(|n| fields.nth_text(*n).unwrap_or_default()).collect();
        for found in self.encoded_secrets(&arguments).chunk_by(|one, next| one.0 == next.0) {
            let n = found[0].0;
            let mut cuts = if let Some(Edit::Cuts(cuts)) = edits.remove(&indexes[n]) { cuts } else { Vec::new() };
            cuts.extend(found.iter().map(|(_, cut)| cut.clone()));
            edits.insert(indexes[n], Edit::Cuts(merged(arguments[n], cuts)));
        }
    }

    /// Returns the cuts in the encoded ones of a command's arguments, each with the position of its argument.
    fn encoded_secrets(&self, arguments: &[&[u8]]) -> Vec<(usize, Cut)> {
        let decoded: Vec<Option<Vec<u8>>> = arguments.iter().map(|argument| decode(argument)).collect();
        let mut found = Vec::new();
        if decoded.iter().all(Option::is_none) {
            return found;
        }
        let mut sequence = Sequence::default();
        for (n, (written, decoded)) in arguments.iter().zip(&decoded).enumerate() {
            let Some(decoded) = decoded else {
                self.next_item(&mut sequence, &value_of(written), None);
                continue;
            };
            let mut offset = 0;
            // `proctitle` has all arguments, with NUL between them.
            for word in decoded.split(|byte| *byte == 0) {
                let own = Edit::of_cuts(self.argument_cuts(word));
                if let Some(Edit::Cuts(cuts)) = self.next_item(&mut sequence, &value_of(word), own) {
                    found.extend(cuts.into_iter().map(|cut| (n, encoded(cut, offset))));
                }
                offset += word.len() + 1;
            }
        }
        found
    }

    /// The value of `--password=…` is the whole rest of its argument.
    fn argument_cuts(&self, word: &[u8]) -> Vec<Cut> {
        let mut cuts = self.cuts(b"", word);
        let value_start = run_end(word, 0, 64, is_name_byte) + 1;
        if word.starts_with(b"-") && cuts.first().is_some_and(|cut| cut.start == value_start) {
            cuts.truncate(1);
            cuts[0].end = word.len();
        }
        cuts
    }
}

/// Decodes a value if the kernel would have encoded it. An argument such as `4444` only looks encoded.
pub(super) fn decode(value: &[u8]) -> Option<Vec<u8>> {
    if !value.iter().all(u8::is_ascii_hexdigit) {
        return None;
    }
    let bytes = HEXUPPER.decode(value).ok()?;
    let has_special = bytes.iter().any(|byte| *byte == b'"' || !byte.is_ascii_graphic());
    (has_special || bytes.len() >= PIECE_BYTES_MIN).then_some(bytes)
}

fn value_of(word: &[u8]) -> Value<'_> {
    std::str::from_utf8(word).map_or(Value::Bytes(word), Value::Str)
}

/// Maps a cut in the decoded word at `offset` to the encoded value.
fn encoded(cut: Cut, offset: usize) -> Cut {
    let with = HEXUPPER.encode(cut.with.as_bytes()).into();
    Cut { start: 2 * (offset + cut.start), end: 2 * (offset + cut.end), kind: cut.kind, rule: HEX_RULE, with }
}
