//! Hashes what has been read of a file, to tell it from a report that begins and ends alike.

use std::fs::File;
use std::io;
use std::time::{Duration, Instant};

use super::mark::{Print, bytes};

/// A longer file is not hashed: it would be read again whenever it is opened, and stored again after any edit.
pub(super) const BYTES_MAX: u64 = 4 << 20;
/// Bounds the cost of checking a file that keeps changing.
const CHECKED_BYTES_PER_MILLISECOND: u64 = 32;

/// The hash of the start of an open, uncompressed file.
#[derive(Default)]
pub(super) struct Prefix {
    hasher: Box<blake3::Hasher>,
    /// Whether the file has changed since the last check.
    in_doubt: bool,
    next_check: Option<Instant>,
}

impl Prefix {
    /// Returns the fingerprint of the bytes before `at`, and reads only those that are new.
    pub(super) fn up_to(&mut self, file: &File, at: u64) -> io::Result<Print> {
        let end = at.min(BYTES_MAX);
        if end < self.hasher.count() {
            self.hasher.reset();
        }
        let start = self.hasher.count();
        self.hasher.update(&bytes(file, start, (end - start) as usize)?);
        Ok(Print::of_hashed(&self.hasher))
    }

    /// Returns whether the hashed bytes were overwritten. In a long file, that is noticed up to two minutes later.
    pub(super) fn is_overwritten(&mut self, file: &File, has_changed: bool, now: Instant) -> io::Result<bool> {
        self.in_doubt |= has_changed;
        if !self.in_doubt || self.next_check.is_some_and(|next| now < next) {
            return Ok(false);
        }
        self.in_doubt = false;
        self.next_check = Some(now + Duration::from_millis(self.hasher.count() / CHECKED_BYTES_PER_MILLISECOND));
        Ok(!Print::of_hashed(&self.hasher).begins(file)?)
    }
}
