//! Chooses the records of a body that are to be written.

use vigil_model::{Record, Records};

/// Returns the records for which `is_wanted` holds, given their offsets. Erased ones are left out.
pub(crate) fn select(records: &Records, mut is_wanted: impl FnMut(u32, &Record<'_>) -> bool) -> Records {
    let mut bytes = Vec::new();
    let mut ends = Vec::new();
    for (offset, record) in (0..).zip(records.iter()) {
        if let Some(record) = record.filter(|record| is_wanted(offset, record)) {
            bytes.extend_from_slice(record.bytes());
            ends.push(bytes.len() as u32);
        }
    }
    Records::from_parts(bytes, ends).expect("they were records before")
}
