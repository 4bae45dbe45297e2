//! The interface for encryption at rest.
//!
//! Storage engines use it without handling keys: the shell supplies a [`Cipher`], or none. Each write-once object (a
//! body or a file) has its own key, which is located through a [`Note`] stored with it. Objects are encrypted in
//! pieces, each bound to a number and a context, so a piece cannot be decrypted in any other position.

use std::fmt;
use std::sync::Arc;

use crate::Class;

/// Size overhead of an encrypted piece, in bytes.
pub const TAG_BYTES: usize = 16;
/// Size of a [`Note`] in bytes.
pub const NOTE_BYTES: usize = 28;

/// A reference from which a key can be recovered. It reveals nothing about the key.
pub type Note = [u8; NOTE_BYTES];

/// The kinds of encrypted data, each with its own data keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EncryptionDomain {
    /// Bodies of a class, in the log.
    Bodies(Class),
    /// The index, columns included.
    Index,
    /// The notes that a node stores outside of the log.
    Notes,
}

impl EncryptionDomain {
    /// Returns all variants.
    pub fn all() -> impl Iterator<Item = EncryptionDomain> {
        Class::ALL.into_iter().map(EncryptionDomain::Bodies).chain([EncryptionDomain::Index, EncryptionDomain::Notes])
    }

    /// Returns its name, which must never change.
    pub fn name(self) -> &'static str {
        match self {
            EncryptionDomain::Bodies(class) => class.name(),
            EncryptionDomain::Index => "index",
            EncryptionDomain::Notes => "notes",
        }
    }
}

/// Provides keys for writing and reading.
pub trait Cipher: fmt::Debug + Send + Sync {
    /// Returns a new key and its note.
    fn fresh(&self, of: EncryptionDomain) -> (Note, Arc<dyn Key>);

    /// Returns the key for a note, or `None` if the data key that it refers to is unavailable.
    fn known(&self, of: EncryptionDomain, note: &Note) -> Option<Arc<dyn Key>>;
}

/// The key of one encrypted object.
pub trait Key: Send + Sync {
    /// Encrypts a piece and appends it to `out`. Piece numbers must be unique per key.
    fn encrypt(&self, piece: u64, context: &[u8], plain: &[u8], out: &mut Vec<u8>);

    /// Decrypts a piece and appends it to `out`. Returns `false` and appends nothing if authentication fails.
    fn decrypt(&self, piece: u64, context: &[u8], encrypted: &[u8], out: &mut Vec<u8>) -> bool;
}

/// Encrypts a standalone value and appends it to `out` as note ‖ single piece.
pub fn encrypt(cipher: &dyn Cipher, of: EncryptionDomain, context: &[u8], plain: &[u8], out: &mut Vec<u8>) {
    let (note, key) = cipher.fresh(of);
    out.reserve(NOTE_BYTES + plain.len() + TAG_BYTES);
    out.extend_from_slice(&note);
    key.encrypt(0, context, plain, out);
}

/// Decrypts the output of [`encrypt`]. Returns `None` if it is damaged, has a different context, or its key is
/// unavailable.
pub fn decrypt(cipher: &dyn Cipher, of: EncryptionDomain, context: &[u8], encrypted: &[u8]) -> Option<Vec<u8>> {
    let (note, piece) = encrypted.split_first_chunk()?;
    let mut plain = Vec::with_capacity(piece.len());
    cipher.known(of, note)?.decrypt(0, context, piece, &mut plain).then_some(plain)
}
