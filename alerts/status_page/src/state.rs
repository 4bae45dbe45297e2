//! The states of components, days and whole pages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of a component, a day or a page, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "StatusPageState")]
pub enum State {
    Operational,
    NoData,
    Maintenance,
    Degraded,
    PartialOutage,
    MajorOutage,
}

impl State {
    /// Returns the words that the public reads.
    pub fn label(self) -> &'static str {
        match self {
            State::Operational => "Operational",
            State::NoData => "No data",
            State::Maintenance => "Maintenance",
            State::Degraded => "Degraded performance",
            State::PartialOutage => "Partial outage",
            State::MajorOutage => "Major outage",
        }
    }
}

/// How badly an incident affects its components.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "StatusPageImpact")]
pub enum Impact {
    Degraded,
    PartialOutage,
    MajorOutage,
}

impl From<Impact> for State {
    fn from(impact: Impact) -> State {
        match impact {
            Impact::Degraded => State::Degraded,
            Impact::PartialOutage => State::PartialOutage,
            Impact::MajorOutage => State::MajorOutage,
        }
    }
}
