//! Gives a table blocking access to its directory or bucket.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use vigil_client::{ColdStorageTransport, Outbound};
use vigil_crdt_object_store::{Objects, ObjectsError, StoreLocation};
use vigil_encryption::random;
use vigil_lake::STAGING_DIRECTORY;
use vigil_lake::limits::{COMMIT_BYTES_MAX, FILE_BYTES_MAX};
use vigil_lake_parquet::{Store, StoreError};
use vigil_model::{Class, Timestamp};
use vigil_settings::Settings;

use super::error::LakeError;
use crate::base::clock;
use crate::base::shared::Shared;

/// Lets a thread wait for a future without delaying the shutdown.
#[derive(Clone)]
pub(super) struct Waiter {
    pub(super) runtime: Handle,
    pub(super) shared: Arc<Shared>,
}

impl Waiter {
    pub(super) fn wait<T>(&self, future: impl Future<Output = T>) -> Result<T, LakeError> {
        self.check()?;
        self.runtime.block_on(async {
            tokio::select! {
                output = future => Ok(output),
                () = self.shared.stopping.wait() => Err(LakeError::Stopping),
            }
        })
    }

    /// Fails once the node is stopping.
    pub(super) fn check(&self) -> Result<(), LakeError> {
        if self.shared.is_stopping() { Err(LakeError::Stopping) } else { Ok(()) }
    }
}

/// The store at `lake.to`, which is opened when it is first needed.
pub(super) struct Connection {
    location: StoreLocation,
    outbound: Outbound,
    waiter: Waiter,
    objects: Mutex<Option<Objects>>,
}

impl Connection {
    pub(super) fn new(settings: &Settings, waiter: Waiter) -> Connection {
        let location = settings.lake.location.clone();
        Connection { location, outbound: settings.outbound.clone(), waiter, objects: Mutex::default() }
    }

    /// Returns the place of the table of a class.
    pub(super) fn store(&self, class: Class) -> Result<Box<dyn Store>, LakeError> {
        Ok(Box::new(TableStore { objects: self.objects()?, class, waiter: self.waiter.clone() }))
    }

    /// Whether the bucket is known to keep the files that are deleted.
    pub(super) fn keeps_versions(&self) -> Result<bool, LakeError> {
        let text = b"Vigil writes this file to learn whether the bucket keeps old versions.\n";
        let objects = self.objects()?;
        Ok(self.waiter.wait(objects.keeps_versions_of("_vigil-versioning", text, "_vigil-was-versioned"))??)
    }

    fn objects(&self) -> Result<Objects, LakeError> {
        let mut opened = self.objects.lock();
        if let Some(objects) = &*opened {
            return Ok(objects.clone());
        }
        let transport = ColdStorageTransport::new(self.outbound.clone()).map_err(LakeError::Transport)?;
        Ok(opened.insert(Objects::open(&self.location, Arc::new(transport))?).clone())
    }
}

struct TableStore {
    objects: Objects,
    class: Class,
    waiter: Waiter,
}

impl TableStore {
    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.class)
    }

    fn wait<T>(&self, operation: impl Future<Output = Result<T, ObjectsError>>) -> Result<T, StoreError> {
        self.waiter.wait(operation).and_then(|outcome| Ok(outcome?)).map_err(|error| StoreError(error.into()))
    }
}

impl Store for TableStore {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>, StoreError> {
        let path = self.path(name);
        if name.ends_with(".json") {
            return self.wait(self.objects.get(&path, COMMIT_BYTES_MAX));
        }
        // The timeout grows with the expected size, and the tables stay locked while a request hangs.
        let Some(bytes) = self.wait(self.objects.size(&path))? else { return Ok(None) };
        self.wait(self.objects.get(&path, bytes.min(FILE_BYTES_MAX)))
    }

    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), StoreError> {
        self.wait(self.objects.put(&self.path(name), bytes))
    }

    fn put_if_absent(&self, name: &str, bytes: Vec<u8>) -> Result<bool, StoreError> {
        self.wait(self.objects.put_if_absent(&self.path(name), bytes))
    }

    fn remove(&self, name: &str) -> Result<(), StoreError> {
        self.wait(self.objects.remove(&self.path(name)))
    }

    fn list(&self, directory: &str) -> Result<Vec<String>, StoreError> {
        let root = self.path("");
        let names = self.wait(self.objects.list(&self.path(directory)))?;
        Ok(names.iter().filter_map(|name| name.strip_prefix(&root)).map(str::to_owned).collect())
    }

    fn remove_unfinished(&self) -> Result<(), StoreError> {
        self.wait(self.objects.remove_unfinished(&self.path(STAGING_DIRECTORY)))?;
        self.wait(self.objects.remove_unfinished_in_partitions(self.class.name()))
    }

    fn now(&self) -> Timestamp {
        clock::now()
    }

    fn random(&self) -> Result<[u8; 16], StoreError> {
        random().map_err(|error| StoreError(error.to_string().into()))
    }
}
