//! Gives subscriptions the incidents that this node remembers.

use vigil_backend::ClusterFailure;
use vigil_respond::Incident;
use vigil_respond::limits::INCIDENT_DAYS_MAX;

use super::IncidentService;
use crate::class_reader::DAY_MS;
use crate::os::clock;
use crate::subscriptions::{Remembered, RememberedIncident};

impl IncidentService {
    pub(crate) async fn remembered(&self) -> Result<Remembered, ClusterFailure> {
        self.call(|responder| {
            let now = clock::now();
            let notifier = &responder.notifier;
            let incidents = notifier.incidents(now);
            let expired = now.plus_millis(-INCIDENT_DAYS_MAX * DAY_MS);
            let evicted = incidents.iter().map(|it| it.changed).min().filter(|_| notifier.memory().is_full());
            let with_timeline = |incident: Incident| {
                let timeline = notifier.memory().timeline(&incident);
                RememberedIncident::new(incident, timeline, notifier.settings().resolve_after)
            };
            Remembered {
                as_of: now,
                horizon: evicted.map_or(expired, |evicted| evicted.clamp(expired, now)),
                incidents: incidents.into_iter().map(with_timeline).collect(),
            }
        })
        .await
    }
}
