//! Cold storage backends for old bodies: a directory or an S3-compatible bucket.
//!
//! Objects have slash-separated names, are written atomically and are never modified.
//!
//! S3 access uses `object_store` with Vigil's own HTTP client and TLS stack, so that no second one is linked.

mod location;
mod transport;

use std::fs::File;
use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::TryStreamExt;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutPayload};

pub use location::{InvalidLocation, S3, StoreLocation};
pub use transport::{HttpTransport, HttpTransportError};

/// Timeout of one store operation.
pub const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Name and content of the object that marks a location as Vigil's cold storage.
pub const MARK: &str = "vigil-archive";
const MARK_TEXT: &[u8] = b"Here lies an archive of Vigil. Without this file no node knows it again.\n";

/// An error in accessing the object store.
#[derive(Debug, thiserror::Error)]
pub enum ObjectsError {
    /// The configured location is invalid.
    #[error("`{to}` is not a valid cold storage location: {why}; write file:///mnt/archive or s3://bucket/prefix")]
    Place {
        /// The location as configured.
        to: String,
        #[source]
        why: InvalidLocation,
    },
    /// The store is unreachable or refused the request.
    #[error("cold storage cannot be reached: {0}; nothing is lost, and the operation will be retried")]
    Store(String),
    /// An object is larger than expected.
    #[error("object {name} has {bytes} bytes, {most} were expected; it was modified outside of this node")]
    Oversized {
        /// The object's name.
        name: String,
        /// Its actual size.
        bytes: u64,
        /// The maximum expected size.
        most: u64,
    },
}

/// An open object store. Cheap to clone.
#[derive(Clone)]
pub struct Objects {
    store: Arc<dyn ObjectStore>,
    /// Prepended to each name.
    prefix: Path,
    /// The root directory, if the objects are files.
    directory: Option<PathBuf>,
}

impl Objects {
    /// Opens a location without making any request. `carrier` is used only for S3.
    pub fn open(place: &StoreLocation, carrier: Arc<dyn HttpTransport>) -> Result<Objects, ObjectsError> {
        let (store, prefix) = place.open(carrier)?;
        Ok(Objects { store, prefix, directory: place.directory() })
    }

    /// Whether the location is marked as cold storage. With `is_new`, a missing marker is written.
    pub async fn is_marked(&self, is_new: bool) -> Result<bool, ObjectsError> {
        if self.size(MARK).await?.is_some() {
            return Ok(true);
        }
        if is_new {
            self.put(MARK, MARK_TEXT.to_vec()).await?;
        }
        Ok(is_new)
    }

    /// Writes an object durably, replacing any with the same name.
    pub async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), ObjectsError> {
        let at = self.at(name);
        let put = in_time(self.store.put(&at, PutPayload::from(bytes))).await?;
        put.map(drop).ok_or_else(|| ObjectsError::Store("the bucket or directory does not exist".to_owned()))
    }

    /// Reads an object of at most `most` bytes. Returns `None` if it does not exist.
    pub async fn get(&self, name: &str, most: u64) -> Result<Option<Vec<u8>>, ObjectsError> {
        let at = self.at(name);
        let read = async {
            let found = self.store.get(&at).await?;
            match found.meta.size {
                bytes if bytes > most => Ok(Err(bytes)),
                _ => found.bytes().await.map(|bytes| Ok(bytes.to_vec())),
            }
        };
        match in_time(read).await? {
            Some(Err(bytes)) => Err(ObjectsError::Oversized { name: name.to_owned(), bytes, most }),
            Some(Ok(bytes)) => Ok(Some(bytes)),
            None => Ok(None),
        }
    }

    /// Returns an object's size in bytes, or `None` if it does not exist.
    pub async fn size(&self, name: &str) -> Result<Option<u64>, ObjectsError> {
        let at = self.at(name);
        Ok(in_time(self.store.head(&at)).await?.map(|meta| meta.size))
    }

    /// Removes an object durably. Succeeds if it does not exist.
    pub async fn remove(&self, name: &str) -> Result<(), ObjectsError> {
        let at = self.at(name);
        in_time(self.store.delete(&at)).await?;
        // The library syncs writes, but not removals.
        self.with_file(name, sync_above).await
    }

    /// Removes the temporary files below `under` that interrupted writes left in a directory; [`Objects::list`] does
    /// not show them. No write may be in progress there.
    pub async fn remove_unfinished(&self, under: &str) -> Result<(), ObjectsError> {
        self.with_file(under, remove_staged).await
    }

    /// Runs blocking work on an object's path, if objects are files.
    async fn with_file(&self, name: &str, work: fn(&FilePath) -> std::io::Result<()>) -> Result<(), ObjectsError> {
        let Some(directory) = &self.directory else { return Ok(()) };
        let file = self.at(name).parts().fold(directory.clone(), |path, part| path.join(part.as_ref()));
        let done = tokio::task::spawn_blocking(move || work(&file)).await;
        done.map_err(std::io::Error::other).flatten().map_err(|error| ObjectsError::Store(error.to_string()))
    }

    /// Lists the names of all objects below the prefix `under`.
    pub async fn list(&self, under: &str) -> Result<Vec<String>, ObjectsError> {
        let under = self.at(under);
        let all: Vec<_> = in_time(self.store.list(Some(&under)).try_collect()).await?.unwrap_or_default();
        let strip = |meta: &object_store::ObjectMeta| {
            let parts: Vec<String> =
                meta.location.prefix_match(&self.prefix)?.map(|part| part.as_ref().to_owned()).collect();
            Some(parts.join("/"))
        };
        Ok(all.iter().filter_map(strip).collect())
    }

    fn at(&self, name: &str) -> Path {
        let name = Path::from(name);
        self.prefix.parts().chain(name.parts()).collect()
    }
}

/// The library writes an object as `NAME#1`, `NAME#2`, … and then renames it.
fn remove_staged(directory: &FilePath) -> std::io::Result<()> {
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name();
        let path = entry.path();
        let suffix = name.to_str().and_then(|name| name.rsplit_once('#'));
        if entry.file_type()?.is_dir() {
            remove_staged(&path)?;
        } else if suffix.is_some_and(|(_, number)| number.parse::<u64>().is_ok()) {
            std::fs::remove_file(&path)?;
            sync_above(&path)?;
        }
    }
    Ok(())
}

/// Syncs the directory of `file`, or its nearest existing ancestor.
fn sync_above(file: &FilePath) -> std::io::Result<()> {
    for directory in file.ancestors().skip(1) {
        match File::open(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            opened => return opened?.sync_all(),
        }
    }
    Ok(())
}

/// Applies the timeout and maps "not found" to `None`.
async fn in_time<T>(operation: impl Future<Output = object_store::Result<T>>) -> Result<Option<T>, ObjectsError> {
    match tokio::time::timeout(TIME_LIMIT, operation).await {
        Ok(Ok(answer)) => Ok(Some(answer)),
        Ok(Err(object_store::Error::NotFound { .. })) => Ok(None),
        Ok(Err(error)) => Err(ObjectsError::Store(error.to_string())),
        Err(_) => Err(ObjectsError::Store(format!("no answer within {} seconds", TIME_LIMIT.as_secs()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Unreachable;

    impl HttpTransport for Unreachable {
        fn carry(&self, _: http::Request<bytes::Bytes>) -> Result<http::Response<Vec<u8>>, HttpTransportError> {
            Err(HttpTransportError { sent: false, why: "nobody is there".to_owned() })
        }
    }

    fn open(to: &str) -> Result<Objects, ObjectsError> {
        Objects::open(&StoreLocation { to: to.to_owned(), s3: S3::default() }, Arc::new(Unreachable))
    }

    #[tokio::test]
    async fn a_directory_keeps_objects_by_name() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let objects = open(&format!("file://{}", dir.path().display())).expect("a directory");
        assert_eq!(objects.get("a/b/c.vigil", 9).await.expect("readable"), None);
        objects.put("a/b/c.vigil", b"seven..".to_vec()).await.expect("writable");
        objects.put("a/d/e.vigil", b"x".to_vec()).await.expect("writable");
        assert_eq!(objects.get("a/b/c.vigil", 7).await.expect("readable"), Some(b"seven..".to_vec()));
        assert!(matches!(objects.get("a/b/c.vigil", 6).await, Err(ObjectsError::Oversized { bytes: 7, .. })));
        assert_eq!(objects.size("a/b/c.vigil").await.expect("readable"), Some(7));
        assert_eq!(objects.list("a/b").await.expect("readable"), ["a/b/c.vigil"]);
        objects.remove("a/b/c.vigil").await.expect("there");
        objects.remove("a/b/c.vigil").await.expect("gone already");
        assert_eq!(objects.list("a").await.expect("readable"), ["a/d/e.vigil"]);
        assert_eq!(objects.list("b").await.expect("readable"), Vec::<String>::new());
    }

    #[tokio::test]
    async fn files_of_interrupted_writes_are_removed_below_one_name() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let objects = open(&format!("file://{}", dir.path().display())).expect("a directory");
        for name in ["a/b/c.vigil", "z/c.vigil"] {
            objects.put(name, b"whole".to_vec()).await.expect("writable");
            std::fs::write(dir.path().join(format!("{name}#1")), "part").expect("writable");
        }
        objects.remove_unfinished("a").await.expect("writable");
        objects.remove_unfinished("absent").await.expect("nothing to do");
        let left =
            ["a/b/c.vigil", "a/b/c.vigil#1", "z/c.vigil#1"].map(|name| std::fs::read(dir.path().join(name)).is_ok());
        assert_eq!(left, [true, false, true]);
    }

    #[tokio::test]
    async fn an_empty_mount_point_is_not_cold_storage() {
        let [mounted, empty] = [0, 1].map(|_| tempfile::tempdir().expect("a place for tests"));
        let [storage, other] = [&mounted, &empty].map(|dir| open(&format!("file://{}", dir.path().display())));
        let storage = storage.expect("a directory");
        assert!(storage.is_marked(true).await.expect("writable"), "it begins");
        assert!(storage.is_marked(false).await.expect("readable"));
        assert!(!other.expect("a directory").is_marked(false).await.expect("readable"));
        assert_eq!(std::fs::read_dir(&empty).expect("readable").count(), 0);
    }

    #[test]
    fn the_nearest_directory_is_synced_and_a_failure_is_reported() {
        let dir = tempfile::tempdir().expect("a place for tests");
        assert!(sync_above(&dir.path().join("gone/with/all.vigil")).is_ok());
        std::fs::write(dir.path().join("file"), "x").expect("writable");
        assert!(sync_above(&dir.path().join("file/below/x.vigil")).is_err(), "a file where a directory should be");
    }

    #[test]
    fn an_invalid_location_is_refused() {
        for (to, why) in [
            ("/mnt/archive", "write file:///mnt/archive"),
            ("ftp://host/dir", "`ftp` is not known"),
            ("file:///no/such/directory", "no directory"),
            ("file://archive", "not an absolute path"),
            ("s3://", "has no bucket"),
        ] {
            let error = open(to).err().expect(to).to_string();
            assert!(error.contains(why), "{to}: {error}");
        }
    }
}
