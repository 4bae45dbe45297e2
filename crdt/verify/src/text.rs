//! The file format of a bundle: JSON with a fixed layout, starting with a human-readable part.
//!
//! The last two lines are `"proof"`, the bundle's bytes in base64, and `"sum"`, a checksum of everything before it. The
//! part above the proof is for humans, and is compared with what is proved. The proof is LZ4-compressed with that
//! readable part as its dictionary, so keys, hashes and words that occur in both take almost no extra space.

use std::fmt::Write;

use data_encoding::{BASE64_NOPAD, HEXLOWER};
use lz4_flex::block::{compress_with_dict, decompress_with_dict};
use vigil_model::{Hash, Record, Value};

use crate::bundle::{Bundle, Vouchers};
use crate::fault::{Fault, Part};
use crate::limits::{PROOF_BYTES_MAX, PROOF_TEXT_BYTES_MAX};
use crate::proved::Proved;

/// The first line of the file, which contains the version.
const FIRST: &str = "{\"vigil_bundle\":1,\n";
const PROOF: &str = "\"proof\":\"";
const SUM: &str = "\",\n\"sum\":\"";
const LAST: &str = "\"}\n";
const SUM_DOMAIN: &str = "vigil bundle sum v1";
impl Bundle {
    /// Returns the text of the bundle's file.
    ///
    /// # Errors
    /// Fails if a record cannot be read, which [`Bundle::check`] would have reported.
    pub fn write(&self) -> Result<String, Fault> {
        let mut text = self.readable()?;
        let bytes = self.to_bytes();
        let packed = compress_with_dict(&bytes, text.as_bytes());
        // The length lets a reader allocate before it decompresses.
        write!(text, "{PROOF}{}.{}", bytes.len(), BASE64_NOPAD.encode(&packed)).expect("a text takes everything");
        let sum = sum(&text);
        text.push_str(SUM);
        text.push_str(&sum);
        text.push_str(LAST);
        Ok(text)
    }

    /// Parses a file and checks its layout, its checksum, and that the readable part matches the proof.
    /// [`Bundle::check`] verifies the proof itself.
    pub fn parse(text: &str) -> Result<Bundle, Fault> {
        if text.len() > PROOF_TEXT_BYTES_MAX {
            return Err(Fault::Form("longer than a bundle may be"));
        }
        if !text.starts_with(FIRST) {
            return Err(Fault::Form("it does not begin with a version 1 header"));
        }
        let (before, stated_sum) = text
            .strip_suffix(LAST)
            .and_then(|text| text.rsplit_once(SUM))
            .ok_or(Fault::Form("it does not end with its checksum"))?;
        if sum(before) != stated_sum {
            return Err(Fault::Changed);
        }
        let at = before.rfind(PROOF).ok_or(Fault::Form("it has no proof"))?;
        let readable = &before[..at];
        let proof = &before[at + PROOF.len()..];
        let bundle = Bundle::from_bytes(&unpack(proof, readable)?)?;
        if bundle.readable()? != readable { Err(Fault::Readable) } else { Ok(bundle) }
    }

    /// Returns the human-readable part.
    fn readable(&self) -> Result<String, Fault> {
        let mut out = FIRST.to_owned();
        write_event(&mut out, &self.event)?;
        if let Some(vouchers) = &self.vouched {
            write_vouchers(&mut out, vouchers)?;
        }
        Ok(out)
    }
}

fn unpack(proof: &str, readable: &str) -> Result<Vec<u8>, Fault> {
    let wrong = Fault::Form("its proof cannot be unpacked");
    let (length, packed) = proof.split_once('.').ok_or(wrong.clone())?;
    let length: usize = length.parse().ok().filter(|length| *length <= PROOF_BYTES_MAX).ok_or(wrong.clone())?;
    let packed = BASE64_NOPAD.decode(packed.as_bytes()).map_err(|_| wrong.clone())?;
    let bytes = decompress_with_dict(&packed, length, readable.as_bytes()).map_err(|_| wrong.clone())?;
    if bytes.len() == length { Ok(bytes) } else { Err(wrong) }
}

fn sum(text: &str) -> String {
    HEXLOWER.encode(&Hash::of(SUM_DOMAIN, text.as_bytes()).0[..8])
}

fn write_event(out: &mut String, event: &Proved) -> Result<(), Fault> {
    let record = event.record(Part::Event)?;
    write!(out, "\"event\":{{\"id\":\"{}\",\"time\":\"{}\",\"fields\":{{", event.id(), record.time())
        .expect("a text takes everything");
    write_fields(out, &record);
    out.push_str("}},\n");
    Ok(())
}

fn write_fields(out: &mut String, record: &Record<'_>) {
    for (n, (name, value)) in record.fields().enumerate() {
        if n > 0 {
            out.push(',');
        }
        out.push_str(&quoted(name));
        out.push(':');
        write_value(out, &value);
    }
}

fn write_value(out: &mut String, value: &Value<'_>) {
    match value {
        Value::Null => out.push_str("null"),
        Value::Bool(value) => out.push_str(if *value { "true" } else { "false" }),
        Value::Int(value) => write!(out, "{value}").expect("a text takes everything"),
        Value::Float(value) if value.is_finite() => write!(out, "{value}").expect("a text takes everything"),
        Value::Float(value) => out.push_str(&quoted(&value.to_string())),
        Value::Str(text) => out.push_str(&quoted(text)),
        Value::Bytes(bytes) => out.push_str(&quoted(&HEXLOWER.encode(bytes))),
        Value::Time(time) => out.push_str(&quoted(&time.to_string())),
        Value::List(items) => {
            out.push('[');
            for (n, item) in items.iter().enumerate() {
                if n > 0 {
                    out.push(',');
                }
                write_value(out, &item);
            }
            out.push(']');
        }
    }
}

fn write_vouchers(out: &mut String, vouchers: &Vouchers) -> Result<(), Fault> {
    let at = vouchers.checkpoint.record(Part::Checkpoint)?.time();
    write!(out, "\"checkpoint\":\"{at}\",\"witnesses\":[").expect("a text takes everything");
    for (n, witness) in vouchers.witnesses.iter().enumerate() {
        let comma = if n > 0 { "," } else { "" };
        write!(out, "{comma}\"{}\"", witness.header.header.log.node).expect("a text takes everything");
    }
    out.push_str("],\n");
    Ok(())
}

fn quoted(text: &str) -> String {
    serde_json::to_string(text).expect("a text is JSON")
}
