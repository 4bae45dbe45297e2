//! Reads ranges of an index from the store, whether it is encrypted or not.

use std::ops::Range;
use std::sync::atomic::Ordering;

use vigil_cold::index::{self, UnusableIndex};
use vigil_encryption::envelope::{Decryptor, Header, stored_range};
use vigil_model::Hash;

use crate::crdt::cold_storage::ColdStorage;
use crate::crdt::cold_storage::error::ColdStorageError;

type LookupError = index::LookupError<ColdStorageError>;

impl From<ColdStorageError> for LookupError {
    fn from(error: ColdStorageError) -> LookupError {
        LookupError::Store(error)
    }
}

/// How an index is stored. Its first bytes tell, and remembering that saves a request for each later part.
#[derive(Clone)]
pub(crate) enum IndexForm {
    Plain,
    Encrypted(Decryptor),
}

/// The file of the index of one object.
pub(super) struct IndexFile<'a> {
    pub(super) cold_storage: &'a ColdStorage,
    pub(super) name: &'a str,
    pub(super) object: Hash,
}

impl IndexFile<'_> {
    /// Returns a range of the index, which may end inside it.
    pub(super) fn read(&self, range: Range<usize>) -> Result<Vec<u8>, LookupError> {
        if range.start == 0 {
            return self.read_start(range.end).map(|(_, bytes)| bytes);
        }
        let form = match self.cold_storage.index_forms.get(&self.object) {
            Some(form) => form,
            None => self.read_start(0)?.0,
        };
        match form {
            IndexForm::Plain => self.fetch(range),
            IndexForm::Encrypted(decryptor) => decrypt(&decryptor, &range, &self.fetch(stored_range(&range))?),
        }
    }

    /// Reads the form and the first bytes with one request.
    fn read_start(&self, length: usize) -> Result<(IndexForm, Vec<u8>), LookupError> {
        let chunks = stored_range(&(0..length));
        let mut bytes = self.fetch(0..chunks.end)?;
        let mut form = IndexForm::Plain;
        if let Some(header) = Header::parse(&bytes) {
            // The query then fetches the object, and reports the missing key.
            let decryptor = self.cold_storage.decryptor(&header).ok_or(UnusableIndex::Absent)?;
            bytes = decrypt(&decryptor, &(0..length), &bytes[chunks.start..])?;
            form = IndexForm::Encrypted(decryptor);
        }
        bytes.truncate(length);
        self.cold_storage.index_forms.insert(self.object, form.clone());
        Ok((form, bytes))
    }

    fn fetch(&self, range: Range<usize>) -> Result<Vec<u8>, LookupError> {
        let IndexFile { cold_storage, name, .. } = *self;
        let objects = cold_storage.opened()?;
        let bytes = match cold_storage.wait(objects.get_range(name, range.start as u64..range.end as u64)) {
            Ok(bytes) => bytes.ok_or(UnusableIndex::Absent)?,
            Err(error) if error.is_frozen() => return Err(UnusableIndex::Absent.into()),
            // A store refuses a range that begins after the end.
            Err(_) if cold_storage.wait(objects.size(name))?.is_some_and(|size| size <= range.start as u64) => {
                return Err(UnusableIndex::Damaged.into());
            }
            Err(error) => return Err(LookupError::Store(error)),
        };
        cold_storage.tracker.fetched.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        cold_storage.tracker.index_reads.fetch_add(1, Ordering::Relaxed);
        Ok(bytes)
    }
}

fn decrypt(decryptor: &Decryptor, range: &Range<usize>, chunks: &[u8]) -> Result<Vec<u8>, LookupError> {
    decryptor.range(range, chunks).map_err(|_| UnusableIndex::Damaged.into())
}
