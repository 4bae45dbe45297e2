//! Truncates events that are too large for a record: shortens the longest values and keeps every field.

use std::sync::LazyLock;

use vigil_model::limits::RECORD_BYTES_MAX;
use vigil_model::{List, Reader, RecordBuilder, Timestamp, Value};

use crate::front::front;
use crate::scrub::Scrubber;
use crate::stage::{Event, FIELD_OVERHEAD_MAX};

/// Field that marks an event as truncated.
pub(crate) const TRUNCATED: &str = "truncated";
/// Field with the event's original size in bytes.
pub(crate) const ORIGINAL_LENGTH: &str = "original_length";
/// Maximum size of a record excluding its fields.
const HEAD_BYTES_MAX: usize = 32;
/// How far beyond a cut the rest of a secret is looked for.
const SECRET_BYTES_MAX: usize = 16 << 10;
/// The longest word that is left out rather than split.
const WORD_BYTES_MAX: usize = 256;

/// Truncates the longest values to a common length so that the event fits in a record, and adds [`TRUNCATED`] and
/// [`ORIGINAL_LENGTH`]. Names and numbers are not shortened, so an event with very long names may still be too large.
pub(crate) fn truncate(fields: &mut RecordBuilder, original_length: u64) {
    mark(fields, original_length);
    fields.settle();
    let names: usize = fields.iter().map(|(name, _)| name.len() + FIELD_OVERHEAD_MAX).sum();
    let lengths: Vec<usize> = fields.iter().map(|(_, value)| length(&value)).collect();
    let longest = longest(&lengths, RECORD_BYTES_MAX.saturating_sub(HEAD_BYTES_MAX + names));
    let mut cut = Vec::new();
    for (n, _) in lengths.iter().enumerate().filter(|(_, length)| **length > longest) {
        cut.clear();
        put_cut(fields.nth(n).expect("there are as many fields as lengths"), longest, &mut cut);
        fields.replace(n, Value::decode(&mut Reader(&cut)).expect("it was encoded just now"));
    }
}

fn mark(fields: &mut RecordBuilder, original_length: u64) {
    // An event already truncated by `vigil ingest` or another node keeps its original length.
    let was_cut = fields.get(TRUNCATED) == Some(Value::Bool(true));
    if was_cut && matches!(fields.get(ORIGINAL_LENGTH), Some(Value::Int(_))) {
        return;
    }
    let now = Timestamp(0);
    let mut event = Event { fields, time: now, time_assumed: false, now };
    let length = Value::Int(i64::try_from(original_length).unwrap_or(i64::MAX));
    for (name, value) in [(TRUNCATED, Value::Bool(true)), (ORIGINAL_LENGTH, length)] {
        event.make_room(name);
        event.fields.push(name, value);
    }
}

/// Returns the number of truncatable bytes in a value.
fn length(value: &Value<'_>) -> usize {
    match value {
        Value::Str(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::List(list) => list.encoded().len(),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Time(_) => 0,
    }
}

/// Returns the maximum value length at which all values together fit in `room` bytes.
fn longest(lengths: &[usize], mut room: usize) -> usize {
    let mut sorted = lengths.to_vec();
    sorted.sort_unstable();
    for (n, length) in sorted.iter().enumerate() {
        let share = room / (sorted.len() - n);
        if *length > share {
            return share;
        }
        room -= length;
    }
    usize::MAX
}

/// Encodes a value truncated to at most `longest` bytes. Strings are cut at a character boundary, lists between items
/// or inside the last one.
fn put_cut(value: Value<'_>, longest: usize, out: &mut Vec<u8>) {
    match value {
        Value::Str(text) => Value::Str(front_without_half_secret(text, longest)).encode(out),
        Value::Bytes(bytes) if bytes.len() > longest => {
            // Bytes are scrubbed too. This text has their secrets at the same positions.
            let text: String = bytes.iter().map(|byte| if byte.is_ascii() { char::from(*byte) } else { 'x' }).collect();
            Value::Bytes(&bytes[..front_without_half_secret(&text, longest).len()]).encode(out);
        }
        Value::List(list) => Value::List(List::from_encoded(&cut_items(list, longest))).encode(out),
        other => other.encode(out),
    }
}

/// `vigil ingest` truncates before the node scrubs, and half a secret is no longer recognised. So the text ends before a
/// secret that the cut would split. It also ends before a split word, which the node's own patterns might have matched.
fn front_without_half_secret(text: &str, longest: usize) -> &str {
    static SCRUBBER: LazyLock<Scrubber> = LazyLock::new(Scrubber::strict);
    let mut end = front(text, longest).len();
    if end == text.len() {
        return text;
    }
    let mut backwards = text.as_bytes()[..=end].iter().rev().take(WORD_BYTES_MAX);
    end -= backwards.position(|byte| byte.is_ascii_whitespace() || b"\",&".contains(byte)).unwrap_or(0);
    let findings = SCRUBBER.explain(front(text, end + SECRET_BYTES_MAX));
    // Some secrets are recognised only by what follows them, as the password of a URL is by its `@`.
    let split = findings.iter().find(|found| found.span.start < end && end <= found.span.end);
    &text[..split.map_or(end, |found| found.span.start)]
}

fn cut_items(list: List<'_>, longest: usize) -> Vec<u8> {
    let mut items = Vec::new();
    for item in list.iter() {
        let before = items.len();
        item.encode(&mut items);
        if items.len() > longest {
            items.truncate(before);
            if length(&item) > 0 && before + FIELD_OVERHEAD_MAX < longest {
                put_cut(item, longest - before - FIELD_OVERHEAD_MAX, &mut items);
            }
            break;
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_longest_values_are_cut_to_one_length() {
        assert_eq!(longest(&[5, 100, 40], 1_000), usize::MAX);
        assert_eq!(longest(&[5, 100, 40, 0], 85), 40);
        assert_eq!(longest(&[5, 100, 40], 45), 20);
        assert_eq!(longest(&[], 0), usize::MAX);
    }

    #[test]
    fn an_event_that_was_cut_before_keeps_its_first_length() {
        let mut fields = RecordBuilder::new();
        truncate(&mut fields, 900_000);
        truncate(&mut fields, 300_000);
        assert_eq!((fields.len(), fields.get(ORIGINAL_LENGTH)), (2, Some(Value::Int(900_000))));
    }

    #[test]
    fn no_cut_leaves_half_a_secret() {
        for (secret, start) in [("4111 1111 1111 1111", "41"), ("db://ann:tulip,aster@db", "tu"), ("EMP-123456", "EM")]
        {
            let text = format!("it is {secret} indeed");
            for longest in 0.."it is ".len() + secret.len() {
                let mut cut = Vec::new();
                put_cut(Value::Str(&text), longest, &mut cut);
                put_cut(Value::Bytes(text.as_bytes()), longest, &mut cut);
                assert!(!String::from_utf8_lossy(&cut).contains(start), "{secret} at {longest}");
            }
        }
    }

    fn value() -> impl Strategy<Value = (u8, String, usize)> {
        (0..4_u8, "[aé😀]{1,3}", 0..200_000_usize)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn every_event_fits_and_keeps_its_names(values in prop::collection::vec(value(), 1..12)) {
            let mut fields = RecordBuilder::new();
            for (n, (kind, text, repeat)) in values.iter().enumerate() {
                let name = format!("field{n}");
                let text = text.repeat(*repeat / text.len());
                let mut items = Vec::new();
                (0..*kind).for_each(|_| Value::Str(&text).encode(&mut items));
                match kind {
                    0 => fields.push(&name, Value::Str(&text)),
                    1 => fields.push(&name, Value::Bytes(text.as_bytes())),
                    _ => fields.push(&name, Value::List(List::from_encoded(&items))),
                }
            }
            truncate(&mut fields, 7);
            let mut record = Vec::new();
            prop_assert!(fields.finish(Timestamp(0), false, &mut record).is_ok());
            let record = vigil_model::Record::validate(&record).expect("canonical");
            prop_assert_eq!(record.get(ORIGINAL_LENGTH), Some(Value::Int(7)));
            for n in 0..values.len() {
                let name = format!("field{n}");
                prop_assert!(record.get(&name).is_some(), "{name} is lost");
            }
        }
    }
}
