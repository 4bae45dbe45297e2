//! Encodes the salts in a body's head: a seed or, once records were erased, a slot for each record.
//!
//! ```text
//! seed:  32
//! slots: one bit a record, set where it was erased, from the lowest bit of the first byte on
//!        │ salt 16 of each that is left │ { leaf 32 │ length u32 } of each that was erased
//! ```
//! Spare bits are 0, and at least one bit is set: a body without erasures has the seed.

use vigil_model::limits::{BLOCK_RECORDS_MAX, RECORD_BYTES_MAX};
use vigil_model::{Hash, Hole, Reader, Records, SaltSeed};

use super::{COLUMNS_WITH_SLOTS, FRAMES_WITH_SLOTS, Front};
use crate::body::{Salts, Slot};

/// Maximum size of the slots: for each record a bit, and an erased leaf with its length.
pub(super) const SLOTS_BYTES_MAX: usize = BLOCK_RECORDS_MAX / 8 + 36 * BLOCK_RECORDS_MAX;

fn has_slots(version: u8) -> bool {
    matches!(version, FRAMES_WITH_SLOTS | COLUMNS_WITH_SLOTS)
}

pub(super) fn put(out: &mut Vec<u8>, salts: &Salts, records: &Records) {
    let slots = match salts {
        Salts::Seed(seed) => return out.extend_from_slice(&seed.0),
        Salts::Each(slots) => slots,
    };
    let mut bits = vec![0; slots.len().div_ceil(8)];
    records.holes().iter().for_each(|hole| bits[hole.offset as usize / 8] |= 1 << (hole.offset % 8));
    out.extend_from_slice(&bits);
    for slot in slots {
        if let Slot::Salt(salt) = slot {
            out.extend_from_slice(salt);
        }
    }
    for hole in records.holes() {
        let Slot::Erased(leaf) = &slots[hole.offset as usize] else { unreachable!("salts fit their records") };
        out.extend_from_slice(&leaf.0);
        out.extend_from_slice(&hole.length.to_le_bytes());
    }
}

/// Parses salts and holes. Returns `None` if the input is truncated, and an error if it is not canonical.
pub(super) fn get(
    reader: &mut Reader<'_>,
    version: u8,
    count: u32,
) -> Option<Result<(Salts, Vec<Hole>), &'static str>> {
    if !has_slots(version) {
        return Some(Ok((Salts::Seed(SaltSeed(reader.array()?)), Vec::new())));
    }
    let bits = reader.take((count as usize).div_ceil(8))?;
    let is_erased = |n: usize| bits[n / 8] & (1 << (n % 8)) != 0;
    let mut slots = Vec::with_capacity(count as usize);
    for n in 0..count as usize {
        slots.push(if is_erased(n) { Slot::Erased(Hash::ZERO) } else { Slot::Salt(reader.array()?) });
    }
    let mut holes = Vec::new();
    for (n, slot) in slots.iter_mut().enumerate().filter(|(_, slot)| matches!(slot, Slot::Erased(_))) {
        *slot = Slot::Erased(Hash(reader.array()?));
        holes.push(Hole { offset: n as u32, length: reader.u32()? });
    }
    Some(sound(bits, count, &holes).map(|()| (Salts::Each(slots), holes)))
}

fn sound(bits: &[u8], count: u32, holes: &[Hole]) -> Result<(), &'static str> {
    let set: u32 = bits.iter().map(|byte| byte.count_ones()).sum();
    let faults = [
        (set as usize != holes.len(), "a spare bit is set"),
        (holes.is_empty(), "it lists the salts of a body of which nothing was erased"),
        (holes.iter().any(|hole| hole.length == 0), "a record that was erased had no bytes"),
        (holes.iter().any(|hole| hole.length as usize > RECORD_BYTES_MAX), "a record that was erased was too long"),
    ];
    assert!(holes.len() <= count as usize, "one bit a record was looked at");
    faults.iter().find(|(wrong, _)| *wrong).map_or(Ok(()), |(_, why)| Err(why))
}

/// Returns the number of erased records according to a stored body's first bytes, or 0 if they are unreadable. Verifies
/// nothing.
pub(crate) fn erased(bytes: &[u8]) -> u32 {
    let bits = || {
        let mut reader = Reader(bytes);
        let front = Front::parse(&mut reader).ok()?;
        let is_known = has_slots(front.version) && front.count as usize <= BLOCK_RECORDS_MAX;
        if is_known { reader.take((front.count as usize).div_ceil(8)) } else { None }
    };
    bits().map_or(0, |bits| bits.iter().map(|byte| byte.count_ones()).sum())
}
