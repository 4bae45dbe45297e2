//! Reports the memory use of detection, and what it drops on overflow.

use parking_lot::Mutex;
use vigil_backend::Metrics;
use vigil_respond::limits::INCIDENTS_MAX;
use vigil_watch::Load;

/// The latest report on detection and incidents.
#[derive(Default)]
pub(crate) struct OverflowTracker(Mutex<Overflow>);

/// Memory use, and overflow since the rules last changed.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Overflow {
    pub(crate) load: Load,
    pub(crate) incidents: usize,
    /// There are so many ongoing incidents that each new one displaces another.
    pub(crate) displaces_incidents: bool,
    /// The name of the member whose actions on incidents are too many to keep.
    pub(crate) flooding_member: Option<String>,
}

/// Memory held by detection.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Held {
    pub(crate) window_bytes: usize,
    pub(crate) findings: usize,
    pub(crate) incidents: usize,
}

impl OverflowTracker {
    pub(crate) fn held(&self) -> Held {
        let known = self.0.lock();
        Held { window_bytes: known.load.window_bytes, findings: known.load.findings, incidents: known.incidents }
    }

    pub(crate) fn note(&self, now: Overflow) {
        *self.0.lock() = now;
    }

    /// Returns the warnings for the node status.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let Overflow { load, displaces_incidents, flooding_member, .. } = self.0.lock().clone();
        let Load { impaired_rules: rules, lost_findings: findings, .. } = load;
        let of_rules = (!rules.is_empty()).then(|| {
            let rules = rules.join(", ");
            format!("too many groups to watch them all: {rules}; group by fewer values, or choose a shorter window")
        });
        let of_findings = (findings > 0).then(|| {
            format!("{findings} findings were too many for correlations; narrow the rules that find the most")
        });
        let of_incidents = displaces_incidents.then(|| {
            format!(
                "more than {INCIDENTS_MAX} open incidents: the rule with the most loses its oldest; narrow that rule"
            )
        });
        let of_actions = flooding_member.map(|name| {
            format!(
                "{name} has recorded too many notifications or decisions: its oldest are dropped, which can repeat a \
                 notification or reopen an incident; look for the cause on that member"
            )
        });
        of_rules.into_iter().chain(of_findings).chain(of_incidents).chain(of_actions).collect()
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let known = self.0.lock();
        metrics.gauge(
            "vigil_rules_crowded",
            "Window rules with more groups than fit in memory.",
            known.load.crowded_rules,
        );
        let help = "Findings dropped by correlations on overflow since the rules last changed.";
        metrics.gauge("vigil_findings_left_out", help, known.load.lost_findings);
    }
}
