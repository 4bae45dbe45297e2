//! Encrypts bodies before they are passed to RocksDB, if the store has a cipher.
//!
//! ```text
//! encrypted body: mark u8 = 0xe1 │ note 28 │ the body (docs/internals/formats/body.md), encrypted │ tag 16
//! ```
//! A plaintext body never starts with this mark: its first byte is its version. The encryption context is the table
//! name and the row key, so a value cannot be swapped for another. Encryption is transparent to the layers above the
//! engine: bodies are read, checked, erased and sent as usual.

use std::borrow::Cow;
use std::sync::Arc;

use vigil_crdt::engine::Table;
use vigil_model::cipher::{self, Cipher, EncryptionDomain};

const MARK: u8 = 0xe1;

/// Encrypts and decrypts row values on their way to and from RocksDB.
pub(crate) struct ValueCipher {
    cipher: Option<Arc<dyn Cipher>>,
}

impl ValueCipher {
    pub(crate) fn new(cipher: Option<Arc<dyn Cipher>>) -> ValueCipher {
        ValueCipher { cipher }
    }

    /// Returns the stored form of a value.
    pub(crate) fn stored_form<'a>(&self, table: Table, key: &[u8], value: &'a [u8]) -> Cow<'a, [u8]> {
        let Some(cipher) = &self.cipher else { return Cow::Borrowed(value) };
        let Table::Body(class) = table else { return Cow::Borrowed(value) };
        let mut out = vec![MARK];
        cipher::encrypt(&**cipher, EncryptionDomain::Bodies(class), &context(table, key), value, &mut out);
        Cow::Owned(out)
    }

    /// Returns the plaintext of a stored value. A value that cannot be decrypted is returned as empty, which is never a
    /// valid body, so the reader reports it as damaged.
    pub(crate) fn plain<'a>(&self, table: Table, key: &[u8], at_rest: &'a [u8]) -> Cow<'a, [u8]> {
        let Some(cipher) = &self.cipher else { return Cow::Borrowed(at_rest) };
        let Table::Body(class) = table else { return Cow::Borrowed(at_rest) };
        let Some(encrypted) = at_rest.strip_prefix(&[MARK]) else { return Cow::Borrowed(at_rest) };
        let plain = cipher::decrypt(&**cipher, EncryptionDomain::Bodies(class), &context(table, key), encrypted);
        Cow::Owned(plain.unwrap_or_default())
    }

    /// Whether this value of a table of bodies was written before the store had a cipher.
    pub(crate) fn is_left_plain(&self, at_rest: &[u8]) -> bool {
        self.cipher.is_some() && at_rest.first() != Some(&MARK)
    }
}

fn context(table: Table, key: &[u8]) -> Vec<u8> {
    [table.name().as_bytes(), key].concat()
}
