//! What a table needs from the outside: a directory or bucket, the time, and random names.

use vigil_model::Timestamp;

/// A failed operation of the store. A failed write may still take effect.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct StoreError(pub Box<dyn std::error::Error + Send + Sync>);

/// The place of one table. Names are relative to it, and objects appear atomically and durably.
pub trait Store: Send {
    /// Returns `None` if the object does not exist.
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>, StoreError>;

    /// Writes an object, replacing any with the same name.
    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), StoreError>;

    /// Writes an object unless the name is taken. `false` may also mean that an earlier attempt of this call took it.
    fn put_if_absent(&self, name: &str, bytes: Vec<u8>) -> Result<bool, StoreError>;

    /// Succeeds if the object does not exist.
    fn remove(&self, name: &str) -> Result<(), StoreError>;

    /// Returns the names of all objects below a directory, which is empty for the whole table.
    fn list(&self, directory: &str) -> Result<Vec<String>, StoreError>;

    /// Removes what interrupted writes of data files have left. Writes that are in progress may fail.
    fn remove_unfinished(&self) -> Result<(), StoreError>;

    /// Returns the time, which goes into the log but never decides whether a commit is safe.
    fn now(&self) -> Timestamp;

    /// Returns bytes that no writer has used before.
    fn random(&self) -> Result<[u8; 16], StoreError>;
}
