//! Parses and opens the configured store location.

use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{ObjectStore, RetryConfig};

use crate::ObjectsError;
use crate::transport::{HttpTransport, TransportAdapter};

/// Maximum number and total duration of retries of one request. The caller retries again later.
const RETRIES: usize = 3;
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);

/// The settings that can supply credentials, other than an instance role.
const CREDENTIALS: [AmazonS3ConfigKey; 4] = [
    AmazonS3ConfigKey::AccessKeyId,
    AmazonS3ConfigKey::WebIdentityTokenFile,
    AmazonS3ConfigKey::ContainerCredentialsRelativeUri,
    AmazonS3ConfigKey::ContainerCredentialsFullUri,
];

/// Where objects are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreLocation {
    /// `file:///directory` or `s3://bucket/prefix`.
    pub to: String,
    /// Options for `s3://`.
    pub s3: S3,
}

/// S3 options that are not part of the bucket URL. Credentials and empty fields come from the standard AWS environment
/// variables (`AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY`, `AWS_REGION`, `AWS_ENDPOINT_URL`, …).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct S3 {
    /// `https://host:port` of a store other than Amazon's.
    pub endpoint: String,
    pub region: String,
}

type Opened = (Arc<dyn ObjectStore>, Path);

/// The reason why a configured location cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum InvalidLocation {
    #[error("the URL has no scheme")]
    NoScheme,
    #[error("`{0}` is not known")]
    UnknownScheme(String),
    #[error("`{0}` is not an absolute path")]
    RelativePath(String),
    #[error("the URL has no bucket")]
    NoBucket,
    #[error("plain HTTP beyond this machine exposes events to eavesdroppers")]
    PlainHttp,
    #[error("it needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")]
    NoCredentials,
    #[error(transparent)]
    Rejected(#[from] object_store::Error),
}

impl StoreLocation {
    /// Returns the directory of a `file://` location.
    pub(crate) fn directory(&self) -> Option<PathBuf> {
        self.to.strip_prefix("file://").map(PathBuf::from)
    }

    pub(crate) fn open(&self, carrier: Arc<dyn HttpTransport>) -> Result<Opened, ObjectsError> {
        let opened = match self.to.split_once("://") {
            // Creating the directory where a disk should be mounted would fill the wrong disk.
            Some(("file", dir)) if dir.starts_with('/') && !FilePath::new(dir).is_dir() => {
                return Err(ObjectsError::Store(format!("there is no directory `{dir}`, so create or mount it")));
            }
            Some(("file", dir)) => directory(dir),
            Some(("s3", bucket)) => self.bucket(bucket, carrier),
            Some((other, _)) => Err(InvalidLocation::UnknownScheme(other.to_owned())),
            None => Err(InvalidLocation::NoScheme),
        };
        opened.map_err(|why| ObjectsError::Place { to: self.to.clone(), why })
    }

    fn bucket(&self, rest: &str, carrier: Arc<dyn HttpTransport>) -> Result<Opened, InvalidLocation> {
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        if bucket.is_empty() {
            return Err(InvalidLocation::NoBucket);
        }
        let retry = RetryConfig { max_retries: RETRIES, retry_timeout: RETRY_TIMEOUT, ..RetryConfig::default() };
        let mut builder = AmazonS3Builder::from_env()
            .with_bucket_name(bucket)
            .with_http_connector(TransportAdapter(carrier))
            .with_retry(retry)
            // Not every S3-compatible store supports bulk deletes.
            .with_disable_bulk_delete(true);
        if !self.s3.endpoint.is_empty() {
            let endpoint = self.s3.endpoint.trim_end_matches('/');
            // Otherwise an S3-specific environment variable would take precedence.
            builder = builder.with_endpoint(endpoint).with_config(AmazonS3ConfigKey::S3Endpoint, endpoint);
        }
        if !self.s3.region.is_empty() {
            builder = builder.with_region(&self.s3.region);
        }
        let endpoint_keys = [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint];
        let endpoint = endpoint_keys.iter().find_map(|key| builder.get_config_value(key)).unwrap_or_default();
        if endpoint.starts_with("http://") {
            if !is_loopback(&endpoint) {
                return Err(InvalidLocation::PlainHttp);
            }
            builder = builder.with_allow_http(true);
        }
        // An instance role only works for Amazon's store.
        let is_amazon = endpoint.is_empty() || endpoint.contains(".amazonaws.com");
        if !is_amazon && !CREDENTIALS.iter().any(|key| builder.get_config_value(key).is_some()) {
            return Err(InvalidLocation::NoCredentials);
        }
        let store = builder.build()?;
        Ok((Arc::new(store), Path::from(prefix)))
    }
}

fn directory(dir: &str) -> Result<Opened, InvalidLocation> {
    if !dir.starts_with('/') {
        return Err(InvalidLocation::RelativePath(dir.to_owned()));
    }
    let store = LocalFileSystem::new_with_prefix(dir)?;
    Ok((Arc::new(store.with_fsync(true)), Path::default()))
}

/// Whether an endpoint is on this machine.
fn is_loopback(endpoint: &str) -> bool {
    let host = endpoint.parse::<http::Uri>().ok().and_then(|uri| uri.host().map(str::to_owned)).unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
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
