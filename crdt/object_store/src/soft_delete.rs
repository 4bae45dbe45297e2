//! Learns from Azure's responses whether deleted blobs can be restored.
//!
//! Reading the account's setting needs a further permission, but the response to each deletion tells. The library
//! discards that part of it, so it is read on its way there.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;

use crate::{HttpTransport, HttpTransportError, Objects, ObjectsError};

/// How often a probe is written, if other members keep deleting it first.
const PROBE_ATTEMPTS: usize = 3;

/// A transport that notes the outcome of deletions.
pub(crate) struct DeletionWatch {
    carrier: Arc<dyn HttpTransport>,
    deletions: AtomicU64,
    /// Never reset: switching soft delete off leaves the blobs that were deleted before restorable.
    has_seen_restorable: AtomicBool,
}

impl DeletionWatch {
    pub(crate) fn new(carrier: Arc<dyn HttpTransport>) -> DeletionWatch {
        DeletionWatch { carrier, deletions: AtomicU64::new(0), has_seen_restorable: AtomicBool::new(false) }
    }

    /// Returns whether any deletion could be undone. Deletes an object named `probe` to see the present setting.
    pub(crate) async fn finds_soft_delete(&self, objects: &Objects, probe: &str) -> Result<bool, ObjectsError> {
        let before = self.deletions.load(Ordering::SeqCst);
        for _ in 0..PROBE_ATTEMPTS {
            objects.put(probe, b"Vigil deletes this to learn whether soft delete is on.\n".to_vec()).await?;
            objects.remove(probe).await?;
            if self.deletions.load(Ordering::SeqCst) > before {
                return Ok(self.has_seen_restorable.load(Ordering::SeqCst));
            }
        }
        Err(ObjectsError::Store("it has not confirmed a deletion, so soft delete may be on".to_owned()))
    }

    /// Reads the body of a batch response, which has a whole HTTP response for each blob.
    fn note_batch(&self, body: &[u8]) {
        let body = String::from_utf8_lossy(body).to_ascii_lowercase();
        for accepted in body.split("http/1.1 ").filter(|response| response.starts_with("202")) {
            let permanent = accepted.lines().find_map(|line| line.strip_prefix("x-ms-delete-type-permanent:"));
            // A receipt depends on this, so a missing header does not count as a yes.
            if permanent.map(str::trim) != Some("true") {
                self.has_seen_restorable.store(true, Ordering::SeqCst);
            }
            self.deletions.fetch_add(1, Ordering::SeqCst);
        }
    }
}

impl HttpTransport for DeletionWatch {
    fn carry(&self, request: http::Request<Bytes>) -> Result<http::Response<Vec<u8>>, HttpTransportError> {
        // The library sends every deletion as a batch, and nothing else.
        let is_batch = request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "comp=batch"));
        let response = self.carrier.carry(request)?;
        if is_batch {
            self.note_batch(response.body());
        }
        Ok(response)
    }
}
