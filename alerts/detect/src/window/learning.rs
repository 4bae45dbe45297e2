//! Says why a rule that learns from its history cannot fire yet.

use std::fmt;

use vigil_anomaly::limits::{LEARNING, MIX_EVENTS_MIN, PEERS_MIN};

use super::outlier::{self, Outliers};
use super::plan::Plan;
use super::series::Series;
use crate::rule::WindowTest;

/// What a rule is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Learning {
    /// Even the oldest group has too short a history.
    Windows { seen: usize, needed: usize },
    /// In the latest window with events, no groups were alike and busy enough to be compared.
    Peers,
}

impl Learning {
    pub(super) fn of<'s>(
        plan: &Plan,
        groups: impl Iterator<Item = &'s Series>,
        outliers: &Outliers,
        complete: i64,
    ) -> Option<Learning> {
        let (needed, afterwards) = match plan.window.test {
            WindowTest::Anomaly(..) => (LEARNING, None),
            WindowTest::Outlier(..) if !outliers.has_peers => (outlier::WINDOWS_MIN, Some(Learning::Peers)),
            _ => return None,
        };
        let mut seen = 0;
        for series in groups {
            let mut windows = series.windows().take_while(|(number, _)| *number <= complete);
            // A group's first window is incomplete.
            let Some((first, _)) = windows.next() else { continue };
            let learned = if plan.detects_absence { (complete - first) as usize } else { windows.take(needed).count() };
            if learned >= needed {
                return afterwards;
            }
            seen = seen.max(learned);
        }
        Some(Learning::Windows { seen, needed })
    }
}

impl fmt::Display for Learning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Learning::Windows { seen, needed } => write!(f, "{seen} of {needed} windows"),
            Learning::Peers => write!(f, "needs {PEERS_MIN} similar members with {MIX_EVENTS_MIN} events per window"),
        }
    }
}
