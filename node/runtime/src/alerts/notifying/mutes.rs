//! Shows everything that holds notifications back: what the notifier knows, and the maintenance of status pages.

use vigil_backend::{DestinationStatus, MuteStatus};
use vigil_model::Timestamp;
use vigil_respond::{Mute, MuteKind};

use super::IncidentService;

impl IncidentService {
    /// Returns the maintenance windows that are under way or planned; for a check, those that cover it now.
    pub(super) fn maintenance_mutes(&self, check: Option<&str>, now: Timestamp) -> Vec<Mute> {
        tokio::task::block_in_place(|| {
            let is_covered = check.is_none_or(|check| self.maintenance.covers(check, now));
            let mut windows = if is_covered { self.maintenance.windows(now) } else { Vec::new() };
            windows.retain(|it| check.is_none_or(|check| it.period.contains(now) && it.checks.contains(check)));
            let mutes = windows.into_iter().map(|window| Mute {
                kind: MuteKind::Maintenance,
                name: window.title,
                covers: format!("new incidents of the checks {}", Vec::from_iter(window.checks).join(", ")),
                is_active: window.period.contains(now),
                period: Some((window.period.from, window.period.to)),
            });
            mutes.collect()
        })
    }
}

pub(super) fn status(mute: &Mute) -> MuteStatus {
    MuteStatus {
        kind: mute.kind.name().into(),
        name: mute.name.clone(),
        covers: mute.covers.clone(),
        active: mute.is_active,
        from: mute.period.map(|(from, _)| from.to_string()),
        until: mute.period.map(|(_, until)| until.to_string()),
    }
}

/// Adds the mutes of an incident that concern a destination. Its own time interval is already named.
pub(super) fn add_to(destination: &mut DestinationStatus, mutes: &[Mute]) {
    for mute in mutes {
        match mute.kind {
            MuteKind::TimeInterval => continue,
            MuteKind::QuietHours if destination.policy.is_none() => continue,
            // The policy goes on to somebody else.
            MuteKind::QuietHours => {}
            _ => _ = destination.muted_by.get_or_insert_with(|| mute.to_string()),
        }
        destination.mutes.push(status(mute));
    }
}
