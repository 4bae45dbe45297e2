//! The encrypted form of an object or index in cold storage (`docs/internals/formats/encrypted-object.md`).
//!
//! ```text
//! "VIGILENC" │ version u8 │ length u64 │ id of the archive key │ salt │ public recovery key │
//! file key for the recovery key │ archive key for the writer │ chunks
//! ```
//! Each chunk is bound to its number and to the header, so any range can be read and checked alone.

use std::ops::Range;

use ed25519_dalek::{SigningKey, VerifyingKey};
use vigil_model::cipher::{Key, Note, TAG_BYTES};
use vigil_model::{Hash, Reader};

use crate::shared_keys::{WRAPPED_BYTES, id_of, unwrap, wrap};
use crate::{EncryptionError, OneKey, random};

/// The first bytes of an encrypted file.
pub const MAGIC: &[u8; 8] = b"VIGILENC";
const VERSION: u8 = 1;
const HEADER_BYTES: usize = MAGIC.len() + 1 + 8 + 3 * 32 + 2 * WRAPPED_BYTES;
/// As large as a page of an index, so that a lookup reads little more than without encryption.
const CHUNK_BYTES: usize = 8 * 1024;
const STORED_CHUNK_BYTES: usize = CHUNK_BYTES + TAG_BYTES;

/// Why an encrypted file cannot be read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum EnvelopeError {
    #[error("it cannot be decrypted, because it is damaged")]
    Damaged,
    #[error("it is encrypted, and needs the recovery key whose public half is {}", .0.to_hex())]
    NeedsRecoveryKey(Hash),
}

/// Returns the size that so many bytes have when they are encrypted.
pub fn stored_bytes(plain: u64) -> u64 {
    HEADER_BYTES as u64 + plain + plain.div_ceil(CHUNK_BYTES as u64) * TAG_BYTES as u64
}

/// Returns the part of a file that holds a range of its content. It may reach beyond the end.
pub fn stored_range(plain: &Range<usize>) -> Range<usize> {
    let start_of = |chunk: usize| HEADER_BYTES + chunk * STORED_CHUNK_BYTES;
    start_of(plain.start / CHUNK_BYTES)..start_of(plain.end.div_ceil(CHUNK_BYTES))
}

/// Decrypts a file without a node, with the one of `recovery_keys` that it names.
pub fn recover(stored: &[u8], recovery_keys: &[SigningKey]) -> Result<Vec<u8>, EnvelopeError> {
    let header = Header::parse(stored).ok_or(EnvelopeError::Damaged)?;
    let recovery_key = recovery_keys.iter().find(|key| key.verifying_key().to_bytes() == header.recovery_key.0);
    let recovery_key = recovery_key.ok_or(EnvelopeError::NeedsRecoveryKey(header.recovery_key))?;
    let file_key = unwrap(&header.for_recovery, recovery_key).ok_or(EnvelopeError::Damaged)?;
    Decryptor { file_key, header: header.hash, length: header.length }.whole(stored)
}

fn file_key(archive_key: &[u8; 32], salt: &[u8; 32]) -> [u8; 32] {
    *blake3::keyed_hash(archive_key, salt).as_bytes()
}

/// The keys for which files are encrypted.
pub struct Encryptor {
    pub archive_key: [u8; 32],
    pub recovery_key: VerifyingKey,
    pub writer: VerifyingKey,
}

impl Encryptor {
    pub fn encrypt(&self, plain: &[u8]) -> Result<Vec<u8>, EncryptionError> {
        let salt = random()?;
        let file_key = file_key(&self.archive_key, &salt);
        let length = plain.len() as u64;
        let mut stored = Vec::with_capacity(stored_bytes(length) as usize);
        stored.extend(MAGIC);
        stored.push(VERSION);
        stored.extend(length.to_le_bytes());
        stored.extend(id_of(&self.archive_key).0);
        stored.extend(salt);
        stored.extend(self.recovery_key.as_bytes());
        // Not the archive key, with which a recovery key would open the files written after its replacement.
        stored.extend(wrap(&file_key, &self.recovery_key)?);
        stored.extend(wrap(&self.archive_key, &self.writer)?);
        let header = blake3::hash(&stored);
        let cipher = OneKey::of(&file_key, &Note::default());
        for (number, chunk) in (0..).zip(plain.chunks(CHUNK_BYTES)) {
            cipher.encrypt(number, header.as_bytes(), chunk, &mut stored);
        }
        Ok(stored)
    }
}

/// The start of an encrypted file. It is unchecked until a chunk has been decrypted.
pub struct Header {
    length: usize,
    pub key_id: Hash,
    salt: [u8; 32],
    recovery_key: Hash,
    for_recovery: [u8; WRAPPED_BYTES],
    for_writer: [u8; WRAPPED_BYTES],
    hash: blake3::Hash,
}

impl Header {
    /// Returns `None` unless `stored` begins with a header.
    pub fn parse(stored: &[u8]) -> Option<Header> {
        let bytes = stored.get(..HEADER_BYTES)?;
        let mut reader = Reader(bytes.strip_prefix(MAGIC)?.strip_prefix(&[VERSION])?);
        let length = u64::from_le_bytes(reader.array()?);
        // An empty file would have no chunk that vouches for its header.
        if !(1..=vigil_crdt::limits::COLD_OBJECT_BYTES_MAX).contains(&length) {
            return None;
        }
        Some(Header {
            length: length as usize,
            key_id: Hash(reader.array()?),
            salt: reader.array()?,
            recovery_key: Hash(reader.array()?),
            for_recovery: reader.array()?,
            for_writer: reader.array()?,
            hash: blake3::hash(bytes),
        })
    }

    /// Returns the archive key, if the file names the node with this key as its writer.
    pub fn key_for_writer(&self, node_key: &SigningKey) -> Option<[u8; 32]> {
        unwrap(&self.for_writer, node_key).filter(|key| id_of(key) == self.key_id)
    }

    pub fn decryptor(&self, archive_key: &[u8; 32]) -> Decryptor {
        Decryptor { file_key: file_key(archive_key, &self.salt), header: self.hash, length: self.length }
    }
}

/// Decrypts the chunks of one file.
#[derive(Clone)]
pub struct Decryptor {
    file_key: [u8; 32],
    header: blake3::Hash,
    length: usize,
}

impl Decryptor {
    /// Returns the content of a file, given all its bytes.
    pub fn whole(&self, stored: &[u8]) -> Result<Vec<u8>, EnvelopeError> {
        if stored.len() as u64 != stored_bytes(self.length as u64) {
            return Err(EnvelopeError::Damaged);
        }
        self.range(&(0..self.length), &stored[HEADER_BYTES..])
    }

    /// Returns a range of the content, given the bytes at its [`stored_range`]. It is shorter only if the content ends
    /// inside it.
    pub fn range(&self, range: &Range<usize>, chunks: &[u8]) -> Result<Vec<u8>, EnvelopeError> {
        let cipher = OneKey::of(&self.file_key, &Note::default());
        let first = (range.start / CHUNK_BYTES) as u64;
        let mut plain = Vec::with_capacity(chunks.len());
        for (number, chunk) in (first..).zip(chunks.chunks(STORED_CHUNK_BYTES)) {
            if !cipher.decrypt(number, self.header.as_bytes(), chunk, &mut plain) {
                return Err(EnvelopeError::Damaged);
            }
        }
        let skipped = range.start % CHUNK_BYTES;
        let wanted = range.end.min(self.length).saturating_sub(range.start);
        if plain.len() < skipped + wanted {
            return Err(EnvelopeError::Damaged);
        }
        plain.truncate(skipped + wanted);
        plain.drain(..skipped);
        Ok(plain)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ARCHIVE_KEY: [u8; 32] = [7; 32];

    fn key(seed: u8) -> SigningKey {
        SigningKey::from_bytes(&[seed; 32])
    }

    /// Returns content of this length, and its file for the recovery key 1 and the writer 2.
    fn file(length: usize) -> (Vec<u8>, Vec<u8>) {
        let plain: Vec<u8> = (0..length).map(|n| (n % 251) as u8).collect();
        let [recovery_key, writer] = [1, 2].map(|seed| key(seed).verifying_key());
        let stored = Encryptor { archive_key: ARCHIVE_KEY, recovery_key, writer }.encrypt(&plain);
        (plain, stored.expect("random bytes"))
    }

    #[test]
    fn any_range_is_read_from_its_own_chunks() {
        let edges = [0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 2 * CHUNK_BYTES, 3 * CHUNK_BYTES + 5];
        for &length in &edges[1..] {
            let (plain, stored) = file(length);
            assert_eq!(recover(&stored, &[key(3), key(1)]).as_ref(), Ok(&plain));
            let decryptor = Header::parse(&stored).expect("a header").decryptor(&ARCHIVE_KEY);
            let ranges = edges.into_iter().flat_map(|start| edges.map(|end| start..end));
            for range in ranges.filter(|range| range.start < range.end.min(length)) {
                let at = stored_range(&range);
                let read = decryptor.range(&range, &stored[at.start..at.end.min(stored.len())]);
                assert_eq!(read.as_deref(), Ok(&plain[range.start..range.end.min(length)]), "{range:?} of {length}");
            }
        }
    }

    #[test]
    fn a_changed_cut_or_reordered_file_is_refused() {
        let (_, sound) = file(2 * CHUNK_BYTES);
        let read = |stored: &[u8]| Header::parse(stored)?.decryptor(&ARCHIVE_KEY).whole(stored).ok();
        assert!(read(&sound).is_some());
        for at in (0..=HEADER_BYTES).chain([sound.len() - 1]) {
            let mut changed = sound.clone();
            changed[at] ^= 1;
            assert_eq!(read(&changed), None, "byte {at}");
        }
        let (header, chunks) = sound.split_at(HEADER_BYTES);
        let (first, second) = chunks.split_at(STORED_CHUNK_BYTES);
        assert_eq!(read(&[header, second, first].concat()), None);
        assert_eq!(read(&[header, first].concat()), None);
        let decryptor = Header::parse(header).expect("a header").decryptor(&ARCHIVE_KEY);
        assert_eq!(decryptor.range(&(0..CHUNK_BYTES + 1), first), Err(EnvelopeError::Damaged));
    }

    proptest::proptest! {
        #[test]
        fn fuzz_a_file_gives_its_content_or_nothing(
            length in 1..300_usize,
            at: proptest::sample::Index,
            removed in 0..9_usize,
            inserted in proptest::collection::vec(0..=u8::MAX, 0..9),
        ) {
            let (plain, sound) = file(length);
            let (before, after) = sound.split_at(at.index(sound.len()));
            let changed = [before, &inserted, after.get(removed..).unwrap_or_default()].concat();
            assert_eq!(recover(&changed, &[key(1)]).ok(), (changed == sound).then_some(plain));
        }
    }
}
