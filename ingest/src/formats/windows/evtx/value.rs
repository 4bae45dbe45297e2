//! Formats a record's values as text, as Windows does in XML.

use std::fmt::Write;

use vigil_model::Timestamp;

use super::cursor::utf16;

/// Flag for an array of the type in the other bits.
const LIST: u8 = 0x80;
/// The Unix epoch in 100 ns ticks since 1601.
const EPOCH: i64 = 116_444_736_000_000_000;

/// A value's type and bytes.
#[derive(Clone, Copy)]
pub(super) struct Part<'c> {
    pub(super) kind: u8,
    pub(super) bytes: &'c [u8],
}

impl Part<'_> {
    /// Whether it is an XML fragment.
    pub(super) fn is_fragment(&self) -> bool {
        self.kind == 0x21
    }

    /// Formats the value: one string, or one per item of an array.
    pub(super) fn texts(&self) -> Vec<String> {
        let kind = self.kind & !LIST;
        if self.kind & LIST == 0 {
            return vec![scalar(kind, self.bytes)];
        }
        match (kind, size(kind)) {
            (1, _) => wide_texts(self.bytes),
            (_, Some(size)) => self.bytes.chunks(size).map(|bytes| scalar(kind, bytes)).collect(),
            _ => vec![hex(self.bytes)],
        }
    }
}

/// Decodes NUL-terminated UTF-16 strings.
fn wide_texts(bytes: &[u8]) -> Vec<String> {
    let mut texts = Vec::new();
    let mut rest = bytes;
    while let Some(end) = rest.as_chunks::<2>().0.iter().position(|unit| *unit == [0, 0]) {
        texts.push(utf16(&rest[..2 * end]));
        rest = &rest[2 * end + 2..];
    }
    if !rest.is_empty() {
        texts.push(utf16(rest));
    }
    texts
}

/// Returns the size of a fixed-size type.
fn size(kind: u8) -> Option<usize> {
    Some(match kind {
        3 | 4 => 1,
        5 | 6 => 2,
        7 | 8 | 11 | 13 | 20 => 4,
        9 | 10 | 12 | 17 | 21 => 8,
        15 | 18 => 16,
        _ => return None,
    })
}

/// Formats one value. Too few bytes for the type are shown as hex.
fn scalar(kind: u8, bytes: &[u8]) -> String {
    number(kind, bytes).unwrap_or_else(|| match kind {
        0 => String::new(),
        1 => utf16(bytes),
        // ANSI code page text. It is usually Western, so decode it as Latin-1.
        2 => bytes.iter().take_while(|byte| **byte != 0).map(|byte| char::from(*byte)).collect(),
        15 => guid(bytes),
        18 => system_time(bytes),
        19 => sid(bytes),
        _ => hex(bytes),
    })
}

fn number(kind: u8, bytes: &[u8]) -> Option<String> {
    let two = || bytes.first_chunk().copied();
    let four = || bytes.first_chunk().copied();
    let eight = || bytes.first_chunk().copied();
    Some(match kind {
        3 => (*bytes.first()? as i8).to_string(),
        4 => bytes.first()?.to_string(),
        5 => i16::from_le_bytes(two()?).to_string(),
        6 => u16::from_le_bytes(two()?).to_string(),
        7 => i32::from_le_bytes(four()?).to_string(),
        8 => u32::from_le_bytes(four()?).to_string(),
        9 => i64::from_le_bytes(eight()?).to_string(),
        10 => u64::from_le_bytes(eight()?).to_string(),
        11 => f32::from_le_bytes(four()?).to_string(),
        12 => f64::from_le_bytes(eight()?).to_string(),
        13 => match u32::from_le_bytes(four()?) {
            0 => "false".to_owned(),
            1 => "true".to_owned(),
            other => other.to_string(),
        },
        16 | 20 | 21 => match eight() {
            Some(bytes) => format!("{:#x}", u64::from_le_bytes(bytes)),
            None => format!("{:#x}", u32::from_le_bytes(four()?)),
        },
        17 => {
            let time = u64::from_le_bytes(eight()?);
            let known = file_time(time).and_then(|time| jiff::Timestamp::from_nanosecond(time.0.into()).ok());
            known.map_or_else(|| time.to_string(), |time| time.to_string())
        }
        _ => return None,
    })
}

/// Converts a Windows FILETIME (100 ns ticks since 1601). Returns `None` if it is out of range.
pub(super) fn file_time(time: u64) -> Option<Timestamp> {
    let since = i64::try_from(time).ok()?.checked_sub(EPOCH)?;
    since.checked_mul(100).map(Timestamp)
}

fn guid(bytes: &[u8]) -> String {
    let Some(b) = bytes.first_chunk::<16>() else { return hex(bytes) };
    let first = u32::from_le_bytes([b[0], b[1], b[2], b[3]]);
    let second = u16::from_le_bytes([b[4], b[5]]);
    let third = u16::from_le_bytes([b[6], b[7]]);
    let mut out = format!("{{{first:08x}-{second:04x}-{third:04x}-{:02x}{:02x}-", b[8], b[9]);
    b[10..].iter().for_each(|byte| put(&mut out, format_args!("{byte:02x}")));
    out.push('}');
    out
}

/// Formats a SYSTEMTIME: year, month, weekday, day, hour, minute, second, millisecond.
fn system_time(bytes: &[u8]) -> String {
    let Some(b) = bytes.first_chunk::<16>() else { return hex(bytes) };
    let part = |n: usize| u16::from_le_bytes([b[2 * n], b[2 * n + 1]]);
    let year = part(0);
    let month = part(1);
    let day = part(3);
    format!("{year:04}-{month:02}-{day:02}T{:02}:{:02}:{:02}.{:03}Z", part(4), part(5), part(6), part(7))
}

/// Formats a SID (version, part count, authority, parts) as `S-1-5-21-…`.
fn sid(bytes: &[u8]) -> String {
    let (Some(head), Some(parts)) = (bytes.first_chunk::<8>(), bytes.get(8..)) else { return hex(bytes) };
    if parts.len() != 4 * usize::from(head[1]) {
        return hex(bytes);
    }
    let authority = head[2..].iter().fold(0_u64, |whole, byte| whole << 8 | u64::from(*byte));
    let mut out = format!("S-{}-{authority}", head[0]);
    for part in parts.as_chunks::<4>().0 {
        put(&mut out, format_args!("-{}", u32::from_le_bytes(*part)));
    }
    out
}

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXUPPER.encode(bytes)
}

fn put(out: &mut String, text: std::fmt::Arguments<'_>) {
    out.write_fmt(text).expect("a String takes everything");
}
