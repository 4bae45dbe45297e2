//! Parses and opens the configured store location.

use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{ObjectStore, RetryConfig};
use vigil_net::host;

use crate::profile::ProfileError;
use crate::transport::HttpTransport;
use crate::{ObjectsError, azure, google, s3};

/// The schemes of the stores other than a directory.
pub const BUCKET_SCHEMES: [&str; 3] = ["s3", "az", "gs"];

/// Maximum number and total duration of retries of one request. The caller retries again later.
const RETRIES: usize = 3;
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);

/// Where objects are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreLocation {
    /// `file:///directory`, `s3://bucket/prefix`, `az://container/prefix` or `gs://bucket/prefix`.
    pub to: String,
    /// Options for all but a directory.
    pub s3: S3,
}

/// Options that are not part of the bucket URL. Credentials and empty fields come from the cloud's standard environment
/// variables (`AWS_…`, `AZURE_…`, `GOOGLE_…`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct S3 {
    /// `https://host:port` of a store other than the cloud's own.
    pub endpoint: String,
    /// Only S3 has regions.
    pub region: String,
}

type Opened = (Arc<dyn ObjectStore>, Path);

/// The reason why a configured location cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum InvalidLocation {
    #[error(
        "the URL has no scheme; write file:///mnt/archive, s3://bucket/prefix, az://container/prefix or \
         gs://bucket/prefix"
    )]
    NoScheme,
    #[error("`{0}` is not known; the schemes are file, s3, az and gs")]
    UnknownScheme(String),
    #[error("`{0}` is not an absolute path; write file:///mnt/archive")]
    RelativePath(String),
    #[error("the URL has no bucket")]
    NoBucket,
    #[error("plain HTTP beyond this machine exposes events to eavesdroppers")]
    PlainHttp,
    #[error("it needs credentials: set {0}")]
    NoCredentials(&'static str),
    #[error("it needs the name of a storage account: set AZURE_STORAGE_ACCOUNT_NAME")]
    NoAccount,
    #[error(transparent)]
    Profile(#[from] ProfileError),
    #[error(transparent)]
    Rejected(#[from] object_store::Error),
}

/// What is needed to open a bucket of any cloud.
pub(crate) struct Bucket<'a> {
    pub(crate) name: &'a str,
    /// Without a trailing slash; empty unless it is configured.
    pub(crate) endpoint: &'a str,
    pub(crate) region: &'a str,
    pub(crate) retry: RetryConfig,
    pub(crate) carrier: Arc<dyn HttpTransport>,
}

/// How a node learns whether a store keeps what was deleted.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Versioning {
    Never,
    /// The store names the version of an object only if it keeps old ones.
    Revealed,
    /// Google's names every version, and its buckets keep deleted objects for a week by default (soft delete).
    Assumed,
}

type OpenBucket = fn(Bucket<'_>) -> Result<Arc<dyn ObjectStore>, InvalidLocation>;

impl StoreLocation {
    /// Returns the directory of a `file://` location.
    pub(crate) fn directory(&self) -> Option<PathBuf> {
        self.to.strip_prefix("file://").map(PathBuf::from)
    }

    pub(crate) fn is_azure(&self) -> bool {
        self.to.starts_with("az://")
    }

    pub(crate) fn versioning(&self) -> Versioning {
        match self.to.split_once("://") {
            Some(("s3" | "az", _)) => Versioning::Revealed,
            Some(("gs", _)) => Versioning::Assumed,
            _ => Versioning::Never,
        }
    }

    pub(crate) fn open(&self, carrier: Arc<dyn HttpTransport>) -> Result<Opened, ObjectsError> {
        let opened = match self.to.split_once("://") {
            // Creating the directory where a disk should be mounted would fill the wrong disk.
            Some(("file", dir)) if dir.starts_with('/') && !FilePath::new(dir).is_dir() => {
                return Err(ObjectsError::Store(format!("there is no directory `{dir}`, so create or mount it")));
            }
            Some(("file", dir)) => directory(dir),
            Some(("s3", rest)) => self.bucket(rest, carrier, s3::open),
            Some(("az", rest)) => self.bucket(rest, carrier, azure::open),
            Some(("gs", rest)) => self.bucket(rest, carrier, google::open),
            Some((other, _)) => Err(InvalidLocation::UnknownScheme(other.to_owned())),
            None => Err(InvalidLocation::NoScheme),
        };
        opened.map_err(|why| ObjectsError::Place { to: self.to.clone(), why })
    }

    fn bucket(&self, rest: &str, carrier: Arc<dyn HttpTransport>, open: OpenBucket) -> Result<Opened, InvalidLocation> {
        let (name, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        if name.is_empty() {
            return Err(InvalidLocation::NoBucket);
        }
        let retry = RetryConfig { max_retries: RETRIES, retry_timeout: RETRY_TIMEOUT, ..RetryConfig::default() };
        let endpoint = self.s3.endpoint.trim_end_matches('/');
        let store = open(Bucket { name, endpoint, region: &self.s3.region, retry, carrier })?;
        Ok((store, Path::from(prefix)))
    }
}

fn directory(dir: &str) -> Result<Opened, InvalidLocation> {
    if !dir.starts_with('/') {
        return Err(InvalidLocation::RelativePath(dir.to_owned()));
    }
    let store = LocalFileSystem::new_with_prefix(dir)?;
    Ok((Arc::new(store.with_fsync(true)), Path::default()))
}

/// Returns an environment variable, unless it is empty.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns whether an endpoint uses plain HTTP, which is refused unless it is on this machine.
pub(crate) fn uses_plain_http(endpoint: &str) -> Result<bool, InvalidLocation> {
    let is_plain = endpoint.starts_with("http://");
    if is_plain && !is_loopback(endpoint) { Err(InvalidLocation::PlainHttp) } else { Ok(is_plain) }
}

/// Whether an endpoint is on this machine.
pub(crate) fn is_loopback(endpoint: &str) -> bool {
    endpoint.parse::<http::Uri>().is_ok_and(|uri| uri.host().is_some_and(host::is_loopback))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_machine_counts_as_loopback() {
        for near in ["http://127.0.0.1:9000", "http://localhost:9000", "http://[::1]:9000"] {
            assert!(is_loopback(near), "{near}");
        }
        for far in ["http://10.0.0.5:9000", "http://localhost.example", "http://", "nonsense"] {
            assert!(!is_loopback(far), "{far}");
        }
    }
}
