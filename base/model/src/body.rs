//! Body digests and the salt seed that hides a body's leaves.

use crate::{Class, Hash, Timestamp};

/// What a signed header commits to, for one class.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BodyDigest {
    pub class: Class,
    /// Number of records, at least 1.
    pub count: u32,
    /// Total unencoded size of the records in bytes.
    pub raw_len: u32,
    /// Merkle root over the salted records.
    pub root: Hash,
    /// Earliest event time.
    pub first: Timestamp,
    /// Latest event time.
    pub last: Timestamp,
}

/// The secret from which the salts of one body are derived.
///
/// Fresh operating system randomness for each body. It is never derived, logged or traced, and `Debug` hides it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SaltSeed(pub [u8; 32]);

impl std::fmt::Debug for SaltSeed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SaltSeed(hidden)")
    }
}
