//! The interface through which listeners submit events for storage.

use std::future::Future;
use std::pin::Pin;
use std::time::{Duration, Instant};

use vigil_ingest::{Kubernetes, Transforms};
use vigil_model::{Class, Records, Timestamp};

use crate::PodApi;

/// Resolves when the records are durable, or with the reason why they never will be.
pub type Submitted = Pin<Box<dyn Future<Output = Result<(), NotStored>> + Send>>;

/// Why submitted records will never be stored.
#[derive(Debug, thiserror::Error)]
pub enum NotStored {
    /// The listener was shut down while it waited.
    #[error("the node is stopping")]
    Abandoned,
    /// The node refused them for good.
    #[error(transparent)]
    Refused(Box<dyn std::error::Error + Send + Sync>),
}

/// Destination of decoded events.
pub trait Intake: Send + Sync + 'static {
    /// Submits records of one class. A busy node delays the result for as long as necessary, and the socket is not
    /// read meanwhile.
    fn submit(&self, class: Class, records: Records) -> Submitted;

    /// Like [`Intake::submit`], for records that must pass plugins first. A failing plugin delays the result, too.
    fn submit_through(&self, _transforms: Transforms, _class: Class, _records: Records) -> Submitted {
        Box::pin(async { Err(NotStored::Refused("this intake runs no plugins".into())) })
    }

    /// Resolves once the stored records would survive a power cut, even if the node syncs only at intervals.
    fn sync(&self) -> Submitted;

    /// Returns the current time.
    fn now(&self) -> Timestamp;

    /// Returns a monotonic time, used to measure how long files are idle.
    fn instant(&self) -> Instant {
        Instant::now()
    }

    /// Resolves after `time` by that clock. A file source pauses so between two looks at its files.
    fn pause(&self, time: Duration) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(tokio::time::sleep(time))
    }

    /// Returns how many of the connections that a source allows the node can afford.
    fn affordable_connections(&self, allowed: usize) -> usize {
        allowed
    }

    /// Returns how many files all sources together may have open.
    fn affordable_files(&self) -> usize {
        usize::MAX
    }

    /// Returns a client of the Kubernetes API server, if this intake can make HTTP requests.
    fn pod_api(&self, _settings: &Kubernetes) -> Option<Box<dyn PodApi>> {
        None
    }
}
