//! The targets that a node scrapes, in the shape of Prometheus's `/api/v1/targets`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_metrics::query::SeriesScope;
use vigil_promql::LabelSet;

use crate::open_enum::open_enum;
use crate::{Boxed, Covered, QueryFailure};

/// Reports on scraping.
pub trait ScrapeBackend: Send + Sync {
    /// Returns the targets whose series `up` is in the scope, without credentials. The warnings are the problems of
    /// discovery.
    fn targets(&self, scope: SeriesScope) -> Boxed<'static, Result<Covered<TargetList>, QueryFailure>>;
}

/// The targets of a node's settings.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TargetList {
    pub active_targets: Vec<ActiveTarget>,
    /// The first few of each job.
    pub dropped_targets: Vec<DroppedTarget>,
    /// The number of all dropped targets, by job.
    pub dropped_target_counts: BTreeMap<String, usize>,
}

/// A target that the node scrapes, or stands by for.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ActiveTarget {
    /// The labels before relabelling; empty for a caller with a scope.
    pub discovered_labels: LabelSet,
    pub labels: LabelSet,
    /// The name of the job.
    pub scrape_pool: String,
    pub scrape_url: String,
    pub global_url: String,
    /// What went wrong in this node's last scrape; empty if nothing did.
    pub last_error: String,
    /// RFC 3339; the year 1 if this node has not scraped it.
    pub last_scrape: String,
    /// In seconds.
    pub last_scrape_duration: f64,
    /// As seen by the node that scrapes it.
    pub health: TargetHealth,
    pub scrape_interval: String,
    pub scrape_timeout: String,
    /// The name of the node that scrapes it; empty before the first round. Prometheus does not have this field.
    pub scraped_by: String,
    /// Whether this node leaves it to another. Prometheus does not have this field.
    pub standby: bool,
}

/// A target that `relabel_configs` has dropped.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DroppedTarget {
    pub discovered_labels: LabelSet,
    pub scrape_pool: String,
}

open_enum! {
    /// The outcome of the last scrape of a target.
    pub enum TargetHealth {
        /// It succeeded.
        Up = "up",
        /// It failed.
        Down = "down",
        /// There was none yet.
        Pending = "unknown",
    }
}

/// The state of scraping.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct ScrapeStatus {
    /// Number of targets in this node's settings.
    pub targets: u64,
    /// Those that this node leaves to another.
    pub standby: u64,
    /// Those whose last scrape failed, on whichever node.
    pub down: u64,
    /// Those of which this node could not store all samples.
    pub not_stored: u64,
    /// Number of files and addresses that yield no targets because of an error.
    pub discovery_problems: u64,
}

impl ScrapeStatus {
    /// Returns the sentence for the warnings of the status, if anything needs attention.
    pub fn warning(&self) -> Option<String> {
        Some(format!("scraping: {}; `vigil targets` says why", self.problems()?))
    }

    /// Counts what needs attention. It names no target, because not everybody who sees the status may see those.
    pub fn problems(&self) -> Option<String> {
        let ScrapeStatus { targets, down, not_stored, discovery_problems, .. } = *self;
        let mut parts = Vec::new();
        if down > 0 {
            parts.push(format!("{down} of {targets} targets down"));
        }
        if not_stored > 0 {
            parts.push(format!("samples of {not_stored} of {targets} targets not stored"));
        }
        if discovery_problems > 0 {
            parts.push("errors in the lists of targets".to_owned());
        }
        if parts.is_empty() { None } else { Some(parts.join(", ")) }
    }
}
