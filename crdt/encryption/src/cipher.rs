//! The cipher for the storage engines: AES-256 in Galois/Counter Mode, with a separate key for each item.
//!
//! ```text
//! note: number of the data key u32 │ random 24          key of an item: BLAKE3 keyed with the data key, over its note
//! piece: AES-256-GCM, nonce = number of the piece u64 ‖ 0 × 4, associated data = the context
//! ```
//! A nonce is therefore never reused under a key, however much is written under one data key.
//!
//! The implementation is AWS-LC, which TLS already links and which uses the processor's AES instructions.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use vigil_model::cipher::{Cipher, EncryptionDomain, Key, Note, TAG_BYTES};

/// A 32-byte key.
pub(crate) type Secret = [u8; 32];

/// Data keys by purpose and number. New data uses the highest number.
pub(crate) struct DataKeys(pub(crate) BTreeMap<(EncryptionDomain, u32), Secret>);

impl fmt::Debug for DataKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} data keys", self.0.len())
    }
}

impl Cipher for DataKeys {
    fn fresh(&self, of: EncryptionDomain) -> (Note, Arc<dyn Key>) {
        let newest = self.0.range((of, 0)..=(of, u32::MAX)).next_back();
        let ((_, number), secret) = newest.expect("a ring has a key for everything that is guarded");
        let note = fresh_note(*number);
        (note, Arc::new(OneKey::of(secret, &note)))
    }

    fn known(&self, of: EncryptionDomain, note: &Note) -> Option<Arc<dyn Key>> {
        let number = u32::from_le_bytes(*note.first_chunk().expect("a note is longer than a number"));
        let secret = self.0.get(&(of, number))?;
        Some(Arc::new(OneKey::of(secret, note)))
    }
}

/// Returns a unique random note for the data key `number`.
pub(crate) fn fresh_note(number: u32) -> Note {
    let mut note = Note::default();
    note[..4].copy_from_slice(&number.to_le_bytes());
    getrandom::fill(&mut note[4..]).expect("the system gave randomness when the node started");
    note
}

/// Encrypts a small file with a secret that is in no key ring.
pub fn encrypt_with(secret: &Secret, name: &str, plain: &[u8]) -> Vec<u8> {
    let note = fresh_note(0);
    let mut encrypted = note.to_vec();
    OneKey::of(secret, &note).encrypt(0, name.as_bytes(), plain, &mut encrypted);
    encrypted
}

/// Reverses [`encrypt_with`]. Returns `None` for another secret or name.
pub fn decrypt_with(secret: &Secret, name: &str, encrypted: &[u8]) -> Option<Vec<u8>> {
    let (note, piece) = encrypted.split_first_chunk()?;
    let mut plain = Vec::new();
    OneKey::of(secret, note).decrypt(0, name.as_bytes(), piece, &mut plain).then_some(plain)
}

/// See [`Key`].
pub struct OneKey(LessSafeKey);

impl OneKey {
    pub fn of(secret: &Secret, note: &Note) -> OneKey {
        let key = blake3::keyed_hash(secret, note);
        let key = UnboundKey::new(&AES_256_GCM, key.as_bytes()).expect("a hash is as long as a key");
        OneKey(LessSafeKey::new(key))
    }
}

fn nonce(piece: u64) -> Nonce {
    let mut nonce = [0; NONCE_LEN];
    nonce[..8].copy_from_slice(&piece.to_le_bytes());
    Nonce::assume_unique_for_key(nonce)
}

impl Key for OneKey {
    fn encrypt(&self, piece: u64, context: &[u8], plain: &[u8], out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(plain);
        let tag = self.0.seal_in_place_separate_tag(nonce(piece), Aad::from(context), &mut out[start..]);
        out.extend_from_slice(tag.expect("a piece is shorter than 64 GiB").as_ref());
    }

    fn decrypt(&self, piece: u64, context: &[u8], encrypted: &[u8], out: &mut Vec<u8>) -> bool {
        let Some(length) = encrypted.len().checked_sub(TAG_BYTES) else { return false };
        let (bytes, tag) = encrypted.split_at(length);
        let start = out.len();
        out.resize(start + length, 0);
        let opened = self.0.open_separate_gather(nonce(piece), Aad::from(context), bytes, tag, &mut out[start..]);
        if opened.is_err() {
            out.truncate(start);
        }
        opened.is_ok()
    }
}
