//! The settings that decide in which forms a histogram is stored.

use vigil_model::tree::Options;

use super::read::limit;
use crate::push::SCHEMAS;

/// They matter only to responses in the protobuf format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HistogramSettings {
    pub(crate) scrapes_native: bool,
    /// Whether a histogram that has both forms is stored in both.
    pub(crate) always_scrapes_classic: bool,
    pub(crate) buckets_max: usize,
    pub(crate) schema_max: i32,
}

impl Default for HistogramSettings {
    fn default() -> HistogramSettings {
        HistogramSettings {
            scrapes_native: false,
            always_scrapes_classic: false,
            buckets_max: usize::MAX,
            schema_max: *SCHEMAS.end(),
        }
    }
}

impl HistogramSettings {
    pub(super) fn overridden_by(self, options: &mut Options<'_, '_>) -> HistogramSettings {
        let by_former_name = options.flag("scrape_classic_histograms", self.always_scrapes_classic);
        let growth_min = options.read("native_histogram_min_bucket_factor", str::parse::<f64>);
        HistogramSettings {
            scrapes_native: options.flag("scrape_native_histograms", self.scrapes_native),
            always_scrapes_classic: options.flag("always_scrape_classic_histograms", by_former_name),
            buckets_max: limit(options, "native_histogram_bucket_limit", self.buckets_max),
            schema_max: growth_min.map_or(self.schema_max, finest_schema),
        }
    }
}

/// Returns the highest resolution in which each bound is at least `growth_min` times the previous one.
fn finest_schema(growth_min: f64) -> i32 {
    let growth = |schema: i32| f64::from(-schema).exp2().exp2();
    SCHEMAS.rev().find(|schema| growth(*schema) >= growth_min).unwrap_or(*SCHEMAS.start())
}
