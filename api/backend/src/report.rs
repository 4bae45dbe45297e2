//! The report of a period: what keeps failing, alerting and paging, and what is slow.

use std::fmt;
use std::ops::Range;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_query::Permission;
use vigil_respond::report::{self, Amount, RankedItem};

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure, DeliveryStatus, latency, sparkline};

/// Compiles and sends reports.
pub trait ReportBackend: Send + Sync {
    /// Returns the report of a period. A section that cannot be read is left out, with a warning.
    fn compile(&self, period: Range<Timestamp>, permission: Permission) -> Boxed<'static, Report>;

    /// Sends a report to each channel of a receiver, once.
    fn send(&self, report: Report, receiver: String) -> Boxed<'static, Result<Vec<DeliveryStatus>, ClusterFailure>>;
}

/// A period, compared with the equally long one before it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Report {
    /// RFC 3339.
    pub from: String,
    pub to: String,
    pub sections: Vec<ReportSection>,
    /// The active rules whose data has never arrived.
    #[serde(default)]
    pub rules_without_data: Vec<RuleWithoutData>,
    /// What the report may be missing.
    pub warnings: Vec<String>,
}

/// A rule that cannot match anything that the cluster has.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleWithoutData {
    /// The id of the rule, or of its file.
    pub id: String,
    pub title: String,
    pub reason: String,
}

/// A ranking within a report.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ReportSection {
    pub title: String,
    pub measure: ReportMeasure,
    /// Largest first.
    pub items: Vec<ReportItem>,
}

open_enum! {
    /// What the values of a section measure.
    pub enum ReportMeasure {
        Events = "events",
        Incidents = "incidents",
        Pages = "pages",
        /// The 95th percentile of durations, in nanoseconds.
        Latency = "latency",
    }
}

/// A pattern, rule or service.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ReportItem {
    pub name: String,
    pub value: f64,
    /// The value in the period before; 0 if there was none.
    pub previous: f64,
    /// The value in each seventh of the period.
    pub trend: Vec<f64>,
    pub example: String,
    /// The example's page, relative to the web interface.
    pub link: String,
}

impl Report {
    /// The default length of a report, in nanoseconds.
    pub const WEEK: i64 = 7 * Timestamp::DAY;

    /// Returns a heading with the first and last day.
    pub fn title(&self) -> String {
        report::title(&self.from, &self.to)
    }
}

impl fmt::Display for Report {
    /// Writes the text that the command prints and a receiver gets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        report::write_warnings(f, &self.warnings)?;
        for section in &self.sections {
            let items: Vec<RankedItem> = section.items.iter().map(|item| item.ranked(&section.measure)).collect();
            report::write_section(f, &section.title, &items)?;
        }
        let rules: Vec<_> = self.rules_without_data.iter().map(|it| (it.title.as_str(), it.reason.as_str())).collect();
        report::write_rules_without_data(f, &rules)
    }
}

impl ReportItem {
    fn bars(&self) -> String {
        let peak = self.trend.iter().copied().fold(1.0, f64::max);
        self.trend.iter().map(|value| sparkline::bar(value / peak)).collect()
    }

    fn ranked<'a>(&'a self, measure: &'a ReportMeasure) -> RankedItem<'a> {
        let amount = match measure {
            ReportMeasure::Latency => Amount::Latency(latency(self.value as u64)),
            things => Amount::CountOf(things.as_str()),
        };
        RankedItem {
            name: &self.name,
            value: self.value,
            previous: self.previous,
            amount,
            bars: self.bars(),
            example: &self.example,
        }
    }
}
