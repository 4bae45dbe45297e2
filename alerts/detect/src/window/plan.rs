//! What follows from a window rule alone: its windows, when they are complete, and how far back it looks.

use std::collections::BTreeMap;

use vigil_model::{NodeId, Severity, Timestamp};

use super::gather::Gather;
use super::{DAY, Outage, WRITE_WITHIN};
use crate::rule::{Rule, RuleKind, Window, WindowTest};

/// A rule and the parameters derived from it.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) rule: String,
    pub(super) title: String,
    pub(super) severity: Severity,
    pub(super) window: Window,
    pub(super) only_grows: bool,
    pub(super) detects_absence: bool,
    /// Number of windows for which a group or value is remembered.
    pub(super) remember: i64,
    /// Number of windows after which an ongoing episode is split and a new one starts.
    pub(super) lasts: i64,
    /// The first window in which missing events mean something, because the rule was active during all of it.
    pub(super) counted_from: i64,
    pub(super) counted: [u8; 8],
    pub(super) gather: Gather,
    /// The latest outage of this node, if the rule would mistake it for an absence or a recovery.
    pub(super) outage: Option<Outage>,
}

impl Plan {
    pub(super) fn of(rule: &Rule) -> Option<Plan> {
        let RuleKind::Window(window) = &rule.kind else { return None };
        Some(Plan {
            rule: rule.id.clone(),
            title: rule.title.clone(),
            severity: rule.severity,
            only_grows: window.test.only_grows(),
            detects_absence: window.test.detects_absence(),
            remember: window.remember / window.span,
            lasts: (DAY / window.span).max(8),
            counted_from: i64::MIN,
            counted: window.counted(),
            gather: Gather::of(&window.test),
            outage: None,
            window: window.clone(),
        })
    }

    /// Whether it concludes something from a lack of events: an absence, or that a condition is over.
    pub(super) fn heeds_outages(&self) -> bool {
        self.detects_absence || self.window.timing.is_some()
    }

    /// Returns the window that contains a time.
    pub(super) fn number(&self, time: Timestamp) -> i64 {
        time.0.div_euclid(self.window.span)
    }

    /// Returns the start of a window.
    pub(super) fn start(&self, number: i64) -> Timestamp {
        Timestamp(number.saturating_mul(self.window.span))
    }

    /// Returns when a window counts as complete. Outages are left out, because all nodes must agree on when an episode
    /// is due: a later time would reopen an incident that a person has resolved.
    pub(super) fn end_of_grace(&self, number: i64) -> Timestamp {
        Timestamp(self.start(number + 1).0.saturating_add(self.window.grace))
    }

    /// Returns the last window that has ended, including its grace period.
    pub(super) fn complete(&self, now: Timestamp) -> i64 {
        let outage = self.outage.filter(|outage| self.detects_absence && outage.affects(now, self.window.grace));
        let received_until = outage.map_or(now, |outage| outage.from);
        received_until.0.saturating_sub(self.window.grace).div_euclid(self.window.span) - 1
    }

    /// Episodes that started in or before this window are no longer reported: an ongoing one started, or was split,
    /// later.
    pub(super) fn reported_from(&self, now: Timestamp) -> i64 {
        self.number(now) - 2 * self.lasts
    }

    /// Returns the first window to evaluate: far enough back to know where a reported episode was split.
    pub(super) fn judged_from(&self, now: Timestamp) -> i64 {
        self.reported_from(now) - self.lasts - 1
    }

    /// Returns the first window that a result can depend on.
    pub(super) fn floor(&self, now: Timestamp) -> i64 {
        self.judged_from(now) - self.reach()
    }

    /// Whether the result of a window depends on earlier ones.
    pub(super) fn looks_back(&self) -> bool {
        self.detects_absence || !matches!(self.window.test, WindowTest::Figure(..))
    }

    /// Returns the number of earlier windows that one window's result can depend on.
    pub(super) fn reach(&self) -> i64 {
        self.window.test.reach(self.window.remember) / self.window.span + 1
    }

    /// Returns the members whose partials for a window may not all have arrived.
    pub(super) fn unheard(&self, number: i64, last_seen: &BTreeMap<NodeId, Timestamp>) -> Vec<NodeId> {
        if self.only_grows {
            return Vec::new();
        }
        let wanted = self.start(number + 1).0.saturating_add(WRITE_WITHIN);
        last_seen.iter().filter(|(_, upto)| upto.0 < wanted).map(|(node, _)| *node).collect()
    }
}
