//! The part of a [briefing](crate::node::briefing) that concerns incidents, on both sides.

use std::sync::Arc;

use vigil_backend::{ClusterFailure, FailureKind, fail, restricted_member};
use vigil_crdt::LogStore;
use vigil_model::{BlockRef, Class, EventId, NodeId, RecordBuilder, Records, Timestamp};
use vigil_respond::{Action, ActionKind, Input, Recorded, SiteIncidents};

use super::{IncidentService, Responder};
use crate::base::clock;
use crate::node::briefing::Contents;

/// A full member whose copy of a site's findings is older than this does not promise to notify for it.
const FINDINGS_AGE_MAX_MS: i64 = 30_000;

/// Stands for the author of an action.
const SOMEBODY: &str = "a user of another member";

impl IncidentService {
    /// Returns the silences and the actions on its incidents that a restricted member needs.
    pub(crate) async fn contents_for(&self, site: NodeId) -> Result<Contents, ClusterFailure> {
        self.call(move |responder| responder.contents_for(site, clock::now())).await?
    }
}

impl Responder {
    fn contents_for(&mut self, site: NodeId, now: Timestamp) -> Result<Contents, ClusterFailure> {
        let context = &self.context;
        // The site would drop the contacts that an incomplete routing does not name.
        if self.settings == 0 || context.state.alerting.is_behind() {
            return Err(fail(FailureKind::Unavailable, "catching_up", "it has not read all routes yet", ""));
        }
        let settings = self.notifier.settings();
        let incidents = self.notifier.memory();
        // Twice as long as an incident lasts, so that the notification of its end is included.
        let SiteIncidents { own, mut actions } = incidents.of_site(site, now.plus_millis(-2 * settings.resolve_after));
        for (_, state) in incidents.silences().iter() {
            if state.made.as_ref().is_none_or(|(_, silence)| silence.until > now) {
                actions.extend(state.records().map(|(_, record)| record));
            }
        }
        let caught_up_at = context.rows.snapshots.snapshot().freshness.caught_up_at(&site, Class::Findings, now);
        self.site_watermarks.extend(caught_up_at.map(|at| (site, at)));
        let has_findings =
            self.site_watermarks.get(&site).is_some_and(|at| *at >= now.plus_millis(-FINDINGS_AGE_MAX_MS));
        let can_notify = has_findings && context.shared.fenced.lock().is_empty();
        let cover = can_notify.then(|| settings.cover());
        Ok(Contents { items: actions, own_incidents: own, cover })
    }

    /// Tells the notifier the actions that are new in this node's briefing.
    pub(super) fn follow_briefing(&mut self) {
        let held = self.context.briefing.held();
        if Arc::ptr_eq(&held, &self.briefed) {
            return;
        }
        let before = std::mem::replace(&mut self.briefed, held.clone());
        let is_new_action = |id: &EventId| id.class == Class::Findings && !before.items.contains_key(id);
        for (id, bytes) in held.items.iter().filter(|(id, _)| is_new_action(id)) {
            if let Some(action) = decode(bytes) {
                self.inform_notifier(Input::Action(Recorded { record: *id, action }));
            }
        }
    }

    pub(super) fn update_standby(&mut self, now: Timestamp) {
        let stands_by = self.context.members.is_restricted() && self.context.briefing.stands_by();
        let cover = if stands_by { self.briefed.contents.cover.clone() } else { None };
        let mut cover = cover.unwrap_or_default();
        if stands_by {
            self.context.state.alerting.routing().exclude_own_receivers(&mut cover);
        }
        self.notifier.stand_by(cover, now);
    }

    /// Refuses an action of this restricted member that would stop nobody's notifications.
    pub(super) fn check_site_action(&self, kind: &ActionKind) -> Result<(), ClusterFailure> {
        let ActionKind::Incident(id, _) = kind else { return Err(restricted_member("cannot change silences")) };
        let names = self.notifier.incident(id, clock::now()).map(|(incident, _)| incident.names).unwrap_or_default();
        let is_own = names.iter().any(|name| self.briefed.contents.own_incidents.contains(name));
        if is_own || !self.context.briefing.stands_by() || self.notifier.is_announced_here(&names) {
            return Ok(());
        }
        Err(restricted_member("the full members do not know this incident as one of its site alone"))
    }
}

/// Returns the record of an action without what people have written, which may concern other sites.
#[expect(clippy::disallowed_methods, reason = "findings stay on every full member")]
pub(crate) fn action_for_site(store: &dyn LogStore, id: EventId) -> Option<Vec<u8>> {
    let (_, records) = store.body(BlockRef { log: store.log_number(&id.log)?, seq: id.seq }, id.class).ok()??;
    let mut action = Action::read(&records.get(id.offset as usize)?).ok()??;
    // The note of a notification is the receiver's handle for its thread.
    if !matches!(action.kind, ActionKind::Sent(_)) {
        action.note.clear();
    }
    if !action.by.is_empty() {
        SOMEBODY.clone_into(&mut action.by);
    }
    let mut fields = RecordBuilder::new();
    let mut bytes = Vec::new();
    action.write(&mut fields).ok()?;
    fields.finish(action.recorded_at(), false, &mut bytes).ok()?;
    Some(bytes)
}

fn decode(bytes: &[u8]) -> Option<Action> {
    let records = Records::from_parts(bytes.to_vec(), vec![u32::try_from(bytes.len()).ok()?]).ok()?;
    Action::read(&records.get(0)?).ok()?
}
