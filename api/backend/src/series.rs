//! The interface through which inputs write metric samples, and the state of their store.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_metrics::{Samples, WriteReport};
use vigil_node::Refusal;

use crate::Boxed;

/// Takes in metric samples.
pub trait SeriesBackend: Send + Sync {
    /// Resolves when the accepted samples are committed. After an error some may be, and sending all again is harmless.
    fn write_samples(&self, samples: Samples) -> Boxed<'_, Result<WriteReport, Refusal>>;

    /// Returns the attributes of OpenTelemetry's resources that become labels.
    fn resource_labels(&self) -> Vec<String>;
}

/// State of a node's metrics.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(default)]
pub struct SeriesStatus {
    /// Series that were written through this node in this hour or the last.
    pub active: u64,
    /// The setting `metrics.max_series`.
    pub active_limit: u64,
    /// Samples that this node has written to its log since the process started.
    pub written_samples: u64,
    /// Samples that this node has refused since the process started.
    pub refused_samples: u64,
    /// Samples and exemplars of all members in the series index, including repeated ones.
    pub indexed_samples: u64,
    /// Size of the files of the series index.
    pub index_bytes: u64,
    /// Memory of the recent samples that are in no file of the series index yet.
    pub index_memory_bytes: u64,
    /// Blocks that the series index has yet to read, or to read again.
    pub index_lag_blocks: u64,
}

impl SeriesStatus {
    /// Whether nine tenths of the series that the node takes are in use.
    pub fn is_near_limit(&self) -> bool {
        self.active >= self.active_limit - self.active_limit / 10
    }
}
