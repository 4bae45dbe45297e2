//! Describes what a query result may be missing: from which node, how much, since when, and why.

use vigil_backend::Missing;
use vigil_model::Timestamp;
use vigil_model::units::events_text;

use super::relative_time::{age, now};
use super::{OutputStyle, Paint, one_line, print_stderr};

/// Prints a warning to stderr for each missing member and each of `warnings`.
pub(crate) fn report_gaps(style: &OutputStyle, missing: &[Missing], warnings: &[String]) {
    let members = missing.iter().map(|missing| format!("missing data: {}", sentence(missing, now())));
    for warning in members.chain(warnings.iter().cloned()) {
        print_stderr(&format!("{} {}", style.paint_error(Paint::Yellow, "warning:"), one_line(&warning)));
    }
}

/// Returns a line for each accepted loss. A result counts as complete despite them.
pub(crate) fn accepted_losses(missing: &[Missing]) -> Vec<String> {
    let lost = missing.iter().filter(|missing| missing.is_accepted_loss());
    lost.map(|lost| format!("gap: {}", sentence(lost, now()))).collect()
}

/// Collects what the pages of a result lack, each cause once.
#[derive(Default)]
pub(crate) struct MissingData(Vec<Missing>);

impl MissingData {
    pub(crate) fn add(&mut self, missing: &[Missing]) {
        for entry in missing {
            if !self.0.iter().any(|known| known.node == entry.node && known.kind == entry.kind) {
                self.0.push(entry.clone());
            }
        }
    }

    /// Prints the accepted losses, for a command that reports the other causes itself.
    pub(crate) fn report_losses(&self, style: &OutputStyle) {
        for line in accepted_losses(&self.0) {
            print_stderr(&style.paint_error(Paint::Yellow, &one_line(&line)));
        }
    }

    pub(crate) fn report(&self, style: &OutputStyle) {
        report_gaps(style, &self.0, &[]);
    }
}

/// `site-c: offline; ≈ 88 120 events missing, the oldest 2 h 14 m old; last seen 2 h 15 m ago`.
pub(crate) fn sentence(missing: &Missing, now: Timestamp) -> String {
    let oldest = missing.oldest_missing.as_deref().and_then(|time| age(time, now));
    let oldest = oldest.map(|age| format!(", the oldest {age} old")).unwrap_or_default();
    let events = match missing.behind_events {
        Some(0) => None,
        Some(events) => Some(format!("≈ {} missing{oldest}", events_text(events))),
        None => Some(format!("an unknown number of events is missing{oldest}")),
    };
    let last_contact = missing.last_heard.as_deref().and_then(|time| age(time, now));
    let last_contact = match last_contact {
        Some(age) => Some(format!("last seen {age} ago")),
        // Entries with other reasons, such as a class that is not followed, say nothing about contact.
        None => missing.is_offline().then(|| "never seen".to_owned()),
    };
    let reason = Some(missing.reason.clone()).filter(|reason| !reason.is_empty());
    let parts: Vec<String> = [reason, events, last_contact].into_iter().flatten().collect();
    format!("{}: {}", missing.node, parts.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().expect("a time");
        let missing = Missing {
            node: "site-c".into(),
            behind_events: Some(88_120),
            oldest_missing: Some("2026-03-01T09:46:00Z".into()),
            last_heard: Some("2026-03-01T09:45:00Z".into()),
            reason: "offline".into(),
            ..Missing::default()
        };
        let text = "site-c: offline; ≈ 88 120 events missing, the oldest 2 h 14 m old; last seen 2 h 15 m ago";
        assert_eq!(sentence(&missing, now), text);
        let unknown = Missing { node: "site-d".into(), reason: "offline".into(), ..Missing::default() };
        assert_eq!(sentence(&unknown, now), "site-d: offline; an unknown number of events is missing; never seen");
        let not_followed = Missing { reason: "not followed".into(), ..unknown };
        assert_eq!(sentence(&not_followed, now), "site-d: not followed; an unknown number of events is missing");
    }
}
