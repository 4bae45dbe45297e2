//! Cold storage backends for old bodies: a directory, an S3-compatible bucket, Azure Blob Storage or Google Cloud
//! Storage.
//!
//! Objects have slash-separated names, are written atomically and are never modified.
//!
//! Buckets are reached through `object_store` with Vigil's own HTTP client and TLS stack, so that no second one is linked.

mod azure;
mod exclusive;
mod google;
mod limits;
mod location;
mod profile;
mod s3;
mod soft_delete;
mod transport;

use std::error::Error;
use std::fs::File;
use std::ops::Range;
use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::TryStreamExt;
use object_store::path::Path;
use object_store::{GetOptions, ObjectStore, ObjectStoreExt, PutPayload};

pub use limits::TIME_LIMIT;
use limits::time_limit;
use location::Versioning;
pub use location::{BUCKET_SCHEMES, InvalidLocation, S3, StoreLocation};
pub use profile::ProfileError;
use soft_delete::DeletionWatch;
pub use transport::{Delivery, HttpTransport, HttpTransportError};
use transport::{ExpectedBytes, Frozen};

/// Name and content of the object that marks a location as Vigil's cold storage.
pub const MARK: &str = "vigil-archive";
const MARK_TEXT: &[u8] = b"Here lies an archive of Vigil. Without this file no node knows it again.\n";

/// An error in accessing the object store.
#[derive(Debug, thiserror::Error)]
pub enum ObjectsError {
    /// The configured location is invalid.
    #[error("`{to}` is not a valid cold storage location: {why}")]
    Place {
        /// The location as configured.
        to: String,
        #[source]
        why: InvalidLocation,
    },
    /// The store is unreachable or refused the request.
    #[error("cold storage cannot be reached: {0}; nothing is lost, and the operation will be retried")]
    Store(String),
    /// An object exists, but cannot be read until its owner has restored it.
    #[error("it is in an offline storage class such as Glacier, and must be restored before it can be read")]
    Frozen,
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
    versioning: Versioning,
    /// Only for Azure, whose soft delete is independent of versioning.
    deletions: Option<Arc<DeletionWatch>>,
}

impl Objects {
    /// Opens a location without making any request. `carrier` is not used for a directory.
    pub fn open(place: &StoreLocation, mut carrier: Arc<dyn HttpTransport>) -> Result<Objects, ObjectsError> {
        let mut deletions = None;
        if place.is_azure() {
            let watch = Arc::new(DeletionWatch::new(carrier));
            carrier = watch.clone();
            deletions = Some(watch);
        }
        let (store, prefix) = place.open(carrier)?;
        Ok(Objects { store, prefix, directory: place.directory(), versioning: place.versioning(), deletions })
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

    /// Whether the store is known or assumed to keep old versions of removed objects. Writes the marker again, because
    /// only a new object shows the present setting, and reading that setting needs a further permission.
    pub async fn keeps_versions(&self) -> Result<bool, ObjectsError> {
        self.keeps_versions_of(MARK, MARK_TEXT, "vigil-archive-was-versioned").await
    }

    /// Like [`Objects::keeps_versions`], with another object than the marker. Suspending versioning ends no old
    /// version, so an object named `reminder` notes that it was on.
    pub async fn keeps_versions_of(
        &self,
        name: &str,
        text: &'static [u8],
        reminder: &str,
    ) -> Result<bool, ObjectsError> {
        match self.versioning {
            Versioning::Never => return Ok(false),
            Versioning::Assumed => return Ok(true),
            Versioning::Revealed => {}
        }
        if self.size(reminder).await?.is_some() {
            return Ok(true);
        }
        let written = in_time(self.store.put(&self.at(name), PutPayload::from_static(text))).await?;
        // While versioning is suspended, S3 calls each new version `null`.
        let version = written.and_then(|written| written.version);
        let mut keeps_deleted = version.is_some_and(|version| !matches!(&*version, "" | "null"));
        if !keeps_deleted && let Some(deletions) = &self.deletions {
            keeps_deleted = deletions.finds_soft_delete(self, &format!("{name}-probe")).await?;
        }
        if keeps_deleted {
            self.put(reminder, b"This bucket has had versioning or soft delete.\n".to_vec()).await?;
        }
        Ok(keeps_deleted)
    }

    /// Writes an object durably, replacing any with the same name.
    pub async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), ObjectsError> {
        let at = self.at(name);
        let put = within(time_limit(bytes.len() as u64), self.store.put(&at, PutPayload::from(bytes))).await?;
        put.map(drop).ok_or_else(|| ObjectsError::Store("the bucket or directory does not exist".to_owned()))
    }

    /// Reads an object of at most `most` bytes. Returns `None` if it does not exist.
    pub async fn get(&self, name: &str, most: u64) -> Result<Option<Vec<u8>>, ObjectsError> {
        let at = self.at(name);
        let read = async {
            let found = self.store.get_opts(&at, expecting(most)).await?;
            match found.meta.size {
                bytes if bytes > most => Ok(Err(bytes)),
                _ => found.bytes().await.map(|bytes| Ok(bytes.to_vec())),
            }
        };
        match within(time_limit(most), read).await? {
            Some(Err(bytes)) => Err(ObjectsError::Oversized { name: name.to_owned(), bytes, most }),
            Some(Ok(bytes)) => Ok(Some(bytes)),
            None => Ok(None),
        }
    }

    /// Reads a part of an object, which is shorter if the object ends inside it. Returns `None` if the object does not
    /// exist.
    pub async fn get_range(&self, name: &str, range: Range<u64>) -> Result<Option<Vec<u8>>, ObjectsError> {
        let at = self.at(name);
        let length = range.end.saturating_sub(range.start);
        let options = GetOptions { range: Some(range.into()), ..expecting(length) };
        let read = async { self.store.get_opts(&at, options).await?.bytes().await };
        Ok(within(time_limit(length), read).await?.map(Vec::from))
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
        Ok(self.list_with_sizes(under).await?.into_iter().map(|(name, _)| name).collect())
    }

    /// Like [`Objects::list`], with the size of each object in bytes.
    pub async fn list_with_sizes(&self, under: &str) -> Result<Vec<(String, u64)>, ObjectsError> {
        let under = self.at(under);
        let mut listing = self.store.list(Some(&under));
        let mut all = Vec::new();
        // The timeout is for each page.
        while let Some(meta) = in_time(listing.try_next()).await?.flatten() {
            all.push(meta);
        }
        let strip = |meta: &object_store::ObjectMeta| {
            let parts: Vec<String> =
                meta.location.prefix_match(&self.prefix)?.map(|part| part.as_ref().to_owned()).collect();
            Some((parts.join("/"), meta.size))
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

/// Returns the options for reading at most this many bytes.
fn expecting(bytes: u64) -> GetOptions {
    let mut options = GetOptions::default();
    options.extensions.insert(ExpectedBytes(bytes));
    options
}

/// Like [`within`], for an operation that transfers little.
async fn in_time<T>(operation: impl Future<Output = object_store::Result<T>>) -> Result<Option<T>, ObjectsError> {
    within(TIME_LIMIT, operation).await
}

/// Applies a timeout and maps "not found" to `None`.
async fn within<T>(
    limit: Duration,
    operation: impl Future<Output = object_store::Result<T>>,
) -> Result<Option<T>, ObjectsError> {
    match tokio::time::timeout(limit, operation).await {
        Ok(Ok(answer)) => Ok(Some(answer)),
        Ok(Err(object_store::Error::NotFound { .. })) => Ok(None),
        Ok(Err(error)) if is_frozen(&error) => Err(ObjectsError::Frozen),
        Ok(Err(error)) => Err(ObjectsError::Store(error.to_string())),
        Err(_) => Err(ObjectsError::Store(format!("no answer within {} seconds", limit.as_secs()))),
    }
}

fn is_frozen(error: &(dyn Error + 'static)) -> bool {
    error.is::<Frozen>() || error.source().is_some_and(is_frozen)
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
        assert_eq!(objects.get_range("a/b/c.vigil", 2..99).await.expect("readable"), Some(b"ven..".to_vec()));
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

    /// Accepts uploads, and notes the timeout of each request.
    #[derive(Default)]
    struct Timeouts(std::sync::Mutex<Vec<Duration>>);

    impl HttpTransport for Timeouts {
        fn carry(&self, request: http::Request<bytes::Bytes>) -> Result<http::Response<Vec<u8>>, HttpTransportError> {
            let delivery = request.extensions().get::<Delivery>().expect("every request has one");
            self.0.lock().expect("no panic").push(delivery.time_limit);
            let status = if request.method() == http::Method::PUT { 200 } else { 404 };
            Ok(http::Response::builder().status(status).header("etag", "1").body(Vec::new()).expect("a response"))
        }
    }

    #[tokio::test]
    async fn a_large_transfer_gets_more_time() {
        let timeouts = Arc::new(Timeouts::default());
        let store = object_store::aws::AmazonS3Builder::new()
            .with_endpoint("https://127.0.0.1:1")
            .with_bucket_name("logs")
            .with_access_key_id("key")
            .with_secret_access_key("secret")
            .with_http_connector(transport::TransportAdapter { carrier: timeouts.clone(), authorities: None });
        let store = Arc::new(store.build().expect("it is complete"));
        let objects = Objects {
            store,
            prefix: Path::default(),
            directory: None,
            versioning: Versioning::Revealed,
            deletions: None,
        };
        objects.put("large", vec![0; 8 << 20]).await.expect("accepted");
        objects.get("large", 256 << 20).await.expect("answered");
        objects.size("large").await.expect("answered");
        assert_eq!(*timeouts.0.lock().expect("no panic"), [248, 4_216, 120].map(Duration::from_secs));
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
