//! Opens a bucket of Google Cloud Storage.

use std::sync::Arc;

use object_store::ObjectStore;
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey as Key};

use crate::location::{Bucket, InvalidLocation, uses_plain_http};
use crate::transport::TransportAdapter;

/// The options that can supply credentials, other than the machine's service account.
const CREDENTIALS: [Key; 4] =
    [Key::ApplicationCredentials, Key::ServiceAccount, Key::ServiceAccountKey, Key::BearerToken];

pub(crate) fn open(bucket: Bucket<'_>) -> Result<Arc<dyn ObjectStore>, InvalidLocation> {
    let mut builder = GoogleCloudStorageBuilder::from_env()
        .with_bucket_name(bucket.name)
        .with_http_connector(TransportAdapter { carrier: bucket.carrier, authorities: None })
        .with_retry(bucket.retry)
        // Bulk deletes need the JSON API, which an endpoint may lack.
        .with_disable_bulk_delete(true);
    if !bucket.endpoint.is_empty() {
        builder = builder.with_base_url(bucket.endpoint);
    }
    if let Some(endpoint) = builder.get_config_value(&Key::BaseUrl) {
        uses_plain_http(&endpoint)?;
        // The machine's token must not be sent to anyone but Google.
        let is_google = endpoint.ends_with(".googleapis.com");
        if !is_google && CREDENTIALS.iter().all(|key| builder.get_config_value(key).is_none()) {
            return Err(InvalidLocation::NoCredentials("GOOGLE_APPLICATION_CREDENTIALS or GOOGLE_BEARER_TOKEN"));
        }
    }
    Ok(Arc::new(builder.build()?))
}
