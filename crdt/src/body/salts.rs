//! The salts from which a body's leaves are computed, before and after erasure.
//!
//! Salts are derived from one secret seed per body. The seed yields the salt of every record, which would allow
//! guessing the content of an erased one. So the first erasure deletes the seed, and the remaining salts are stored
//! individually.

use vigil_model::{Hash, Records, SaltSeed};

use crate::merkle;

const SALT_DOMAIN: &[u8] = b"vigil salts v1";
const SALT_BYTES: usize = 16;

/// A salt, hashed with a record to form its leaf.
pub type Salt = [u8; SALT_BYTES];

/// The stored data from which one record's leaf is obtained.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Slot {
    /// The record is present; its leaf is computed with this salt.
    Salt(Salt),
    /// The record and its salt were erased. Only the leaf remains, which reveals nothing.
    Erased(Hash),
}

impl std::fmt::Debug for Slot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if matches!(self, Slot::Salt(_)) { "Salt(hidden)" } else { "Erased" })
    }
}

/// The salts of one body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Salts {
    /// No record has been erased: all salts are derived from the seed.
    Seed(SaltSeed),
    /// At least one record was erased: one slot per record, in order.
    Each(Vec<Slot>),
}

impl From<SaltSeed> for Salts {
    fn from(seed: SaltSeed) -> Salts {
        Salts::Seed(seed)
    }
}

impl Salts {
    /// Returns the offsets of the erased records in ascending order. Empty while there is a seed.
    pub fn holes(&self) -> Vec<u32> {
        let Salts::Each(slots) = self else { return Vec::new() };
        let erased = slots.iter().enumerate().filter(|(_, slot)| matches!(slot, Slot::Erased(_)));
        erased.map(|(n, _)| n as u32).collect()
    }

    /// Returns the salt of record `n`, or `None` if it was erased or does not exist.
    pub fn salt(&self, n: u32) -> Option<Salt> {
        match self {
            Salts::Seed(seed) => Some(salt(seed, n)),
            Salts::Each(slots) => match slots.get(n as usize)? {
                Slot::Salt(salt) => Some(*salt),
                Slot::Erased(_) => None,
            },
        }
    }

    /// Whether there is a slot for each record, and an erased one exactly where a record was erased.
    pub fn fit(&self, records: &Records) -> bool {
        match self {
            Salts::Seed(_) => records.holes().is_empty(),
            Salts::Each(slots) => {
                let erased = slots.iter().enumerate().filter(|(_, slot)| matches!(slot, Slot::Erased(_)));
                let holes = records.holes().iter().map(|hole| hole.offset as usize);
                slots.len() == records.len() && !records.holes().is_empty() && erased.map(|(n, _)| n).eq(holes)
            }
        }
    }

    /// Returns a slot for each of `count` records.
    pub(super) fn slots(&self, count: usize) -> Vec<Slot> {
        match self {
            Salts::Seed(seed) => salts(seed, count).into_iter().map(Slot::Salt).collect(),
            Salts::Each(slots) => slots.clone(),
        }
    }

    /// Returns the leaves of `records`. The salts must fit the records.
    pub(super) fn leaves(&self, records: &Records) -> Vec<Hash> {
        assert!(self.fit(records), "salts and records are of one body");
        let slots = self.slots(records.len());
        let salted = slots.iter().zip(records.iter_raw()).filter_map(|(slot, raw)| match slot {
            Slot::Salt(salt) => Some((salt, raw)),
            Slot::Erased(_) => None,
        });
        let mut computed = merkle::salted_leaves(&salted.collect::<Vec<_>>()).into_iter();
        let leaf = |slot: &Slot| match slot {
            Slot::Salt(_) => computed.next().expect("each salt has its leaf"),
            Slot::Erased(leaf) => *leaf,
        };
        slots.iter().map(leaf).collect()
    }
}

/// Derives the first `count` salts of a body.
pub fn salts(seed: &SaltSeed, count: usize) -> Vec<Salt> {
    let mut salts = vec![[0; SALT_BYTES]; count];
    stream(seed).fill(salts.as_flattened_mut());
    salts
}

/// Derives the salt of record `n` without deriving the earlier ones.
pub fn salt(seed: &SaltSeed, n: u32) -> Salt {
    let mut salt = [0; SALT_BYTES];
    let mut stream = stream(seed);
    stream.set_position(u64::from(n) * SALT_BYTES as u64);
    stream.fill(&mut salt);
    salt
}

fn stream(seed: &SaltSeed) -> blake3::OutputReader {
    let mut hasher = blake3::Hasher::new_keyed(&seed.0);
    hasher.update(SALT_DOMAIN);
    hasher.finalize_xof()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SEED: SaltSeed = SaltSeed([7; 32]);

    #[test]
    fn salts_are_read_at_random_as_in_order() {
        let all = salts(&SEED, 1_024);
        for n in [0, 1, 3, 4, 63, 64, 1_023] {
            assert_eq!(salt(&SEED, n), all[n as usize], "{n}");
            assert_eq!(Salts::Seed(SEED).salt(n), Some(all[n as usize]));
        }
        assert_ne!(salt(&SEED, 0), salt(&SaltSeed([8; 32]), 0));
    }

    #[test]
    fn salts_are_not_shown_in_debug_output() {
        let shown = format!("{:?}", Salts::Each(vec![Slot::Salt([0xab; 16]), Slot::Erased(Hash([0xcd; 32]))]));
        assert_eq!(shown, "Each([Salt(hidden), Erased])");
        assert_eq!(format!("{:?}", Salts::Seed(SEED)), "Seed(SaltSeed(hidden))");
    }
}
