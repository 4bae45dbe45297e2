//! Says in a backup how recent the positions of each source are, so that a restored node knows what they do not cover.

use std::collections::BTreeMap;
use std::fs::{self, DirEntry};
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_model::{NodeId, Timestamp};

/// A source saves its positions much more often than this while it reads, so a restore need not look further back.
const UNSAVED_MAX: Duration = Duration::from_secs(60);

/// Times are in nanoseconds since 1970.
#[derive(Clone, Serialize, Deserialize)]
pub struct PositionTimes {
    /// The node that was backed up.
    node: String,
    backed_up: i64,
    as_of: BTreeMap<String, i64>,
    /// When the restored node first began to read its files.
    pub resumed: Option<i64>,
}

/// The part of a file source's positions that matters here.
#[derive(Deserialize)]
struct Positions {
    as_of: i64,
}

impl PositionTimes {
    /// Reads the times from a directory of positions, which has those of other inputs too.
    pub fn of(positions: &Path, node: NodeId, now: Timestamp) -> PositionTimes {
        let of_source = |entry: DirEntry| {
            let source = entry.file_name().to_str()?.strip_suffix(".json")?.to_owned();
            let Positions { as_of } = serde_json::from_slice(&fs::read(entry.path()).ok()?).ok()?;
            Some((source, as_of))
        };
        let as_of = fs::read_dir(positions).into_iter().flatten().flatten().filter_map(of_source).collect();
        PositionTimes { node: node.to_string(), backed_up: now.0, as_of, resumed: None }
    }

    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data")
    }

    /// Whether the node followed any files.
    pub fn has_sources(&self) -> bool {
        !self.as_of.is_empty()
    }

    pub fn has_source(&self, source: &str) -> bool {
        self.as_of.contains_key(source)
    }

    pub fn is_of(&self, node: &NodeId) -> bool {
        self.node == node.to_string()
    }

    /// Returns the time up to which the positions cover what a source has read. For an unknown one, it is that of any.
    pub fn covered_until(&self, source: &str) -> Timestamp {
        self.as_of.get(source).or(self.as_of.values().max()).map_or(Timestamp::MIN, |time| Timestamp(*time))
    }

    /// Returns a time before which every source had saved what it had read.
    pub fn earliest(&self) -> Timestamp {
        Timestamp(self.backed_up).minus(UNSAVED_MAX)
    }
}
