//! What workflows need from the notifying worker.

use vigil_backend::ClusterFailure;
use vigil_model::IncidentId;
use vigil_respond::{ActionKind, Decision};
use vigil_workflows::Sighting;

use super::{IncidentService, Responder};
use crate::base::clock;

impl IncidentService {
    /// Returns the ongoing and the recent incidents.
    pub(crate) async fn sightings(&self) -> Result<Vec<Sighting>, ClusterFailure> {
        let read = |responder: &mut Responder| {
            let now = clock::now();
            let incidents = responder.notifier.memory().recent(now);
            incidents.iter().map(|incident| Sighting::of(incident, &responder.notifier, now)).collect()
        };
        self.call(read).await
    }

    /// Lets an escalation policy page for an incident.
    pub(crate) async fn refer(&self, incident: IncidentId, policy: String) -> Result<(), ClusterFailure> {
        let kind = ActionKind::Incident(incident, Decision::Refer(policy));
        let action = self.call(move |responder| responder.notifier.act("", "", kind, clock::now())).await?;
        self.act(action).await
    }
}
