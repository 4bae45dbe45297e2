//! Reports the alerts that clients have sent to the Alertmanager API, from their events.

use std::sync::Arc;

use vigil_crdt::PlacedBlock;
use vigil_lifecycle::{Condition, Lifecycle, Timing};
use vigil_model::{EventId, LogId, NodeId, Record, Timestamp};
use vigil_node::Refusal;
use vigil_respond::EndReason;
use vigil_respond::alerts::{ALERT_NAME, AlertBook, AlertDetails, AlertKey, AlertReport, AlertSource, ReportedState};

use super::reporter::Reporter;
use crate::base::clock;
use crate::crdt::signed_bodies::ColdReads;
use crate::index::search::queries::Queries;

/// The part of an incident's rule id that stands for all senders.
const ORIGIN: &str = "alertmanager";
/// How long an alert without `endsAt` lasts unless it is repeated, as in an Alertmanager's default settings.
const DEFAULT_LIFE_MS: i64 = 5 * 60_000;

/// Returns the origin of the alerts that a restricted member receives. It has its own, so that the member can neither
/// end nor relabel an alert of another site.
pub(crate) fn origin_of_site(site: NodeId) -> String {
    format!("{ORIGIN}@{}", &site.to_string()[..16])
}

pub(super) async fn report(
    reporter: Reporter,
    queries: Arc<Queries>,
    log: LogId,
    blocks: Vec<PlacedBlock>,
) -> Result<(), Refusal> {
    let ids: Vec<EventId> = blocks.iter().flat_map(|block| event_ids(log, block)).collect();
    let timing = reporter.state.alerting.routing().settings.received;
    let read = reporter.with_book(move |book| {
        let events = queries.reader.events(&ids, ColdReads::Never, &queries.supervise());
        let events = events.map_err(|error| Refusal::Store(error.to_string()))?;
        let now = clock::now();
        let origin = if queries.members.is_restricted() { origin_of_site(log.node) } else { ORIGIN.to_owned() };
        let reports = ids
            .iter()
            .zip(events)
            .filter_map(|(id, event)| report_of(*id, &event.ok()?.record()?, &origin, book, &timing, now));
        Ok::<_, Refusal>(reports.collect())
    });
    reporter.write_reports(read.await??).await
}

pub(super) fn event_ids(log: LogId, block: &PlacedBlock) -> impl Iterator<Item = EventId> + use<> {
    let PlacedBlock { seq, class, first, count, .. } = *block;
    (first..first + count).map(move |offset| EventId { log, seq, class, offset })
}

/// Returns `None` if the event is no alert, or says nothing new.
fn report_of(
    id: EventId,
    event: &Record<'_>,
    origin: &str,
    book: &AlertBook,
    timing: &Timing,
    now: Timestamp,
) -> Option<AlertReport> {
    let details = AlertDetails::read(event);
    if details.labels.is_empty() {
        return None;
    }
    let name = details.labels.get(ALERT_NAME).map_or("unnamed", String::as_str);
    let key = AlertKey::new(AlertSource::Received, origin, name, AlertKey::hash_of(&details.labels));
    // A time that is not set may be sent as the year 1.
    let time = |name: &str| event.get(name)?.to_string().parse().ok().filter(|time: &Timestamp| time.0 > 0);
    let last = book.standing(&key).map(|standing| standing.occurrence);
    let mut lifecycle = Lifecycle { occurrence: last, ..Lifecycle::default() };
    let open = lifecycle.open();
    // A sender whose clock is ahead would otherwise begin anew with every repetition.
    let starts = time("startsAt").filter(|starts| *starts <= now);
    let mut since = starts.or(open.map(|open| open.since)).unwrap_or(now);
    let state = match time("endsAt") {
        Some(ended) if ended <= now => {
            lifecycle.observe(Condition::Clear, now, timing);
            // Prometheus repeats the end of an alert for a quarter of an hour.
            let is_of_last = last.is_some_and(|last| starts.is_none() || last.ended.is_none_or(|ended| since < ended));
            match lifecycle.open() {
                unchanged if unchanged == open && is_of_last => return None,
                Some(_) => ReportedState::Recovering,
                None => ReportedState::Resolved { ended, reason: EndReason::Recovered },
            }
        }
        ends => {
            lifecycle.observe(Condition::Holds, now, timing);
            let current = lifecycle.open()?;
            if current.relapses.reopenings > 0 {
                since = current.since;
            }
            let expires = Some(ends.unwrap_or(now.plus_millis(DEFAULT_LIFE_MS)));
            ReportedState::Firing { event: id, severity: details.severity(), expires, relapses: current.relapses }
        }
    };
    Some(AlertReport { key, since, at: now, state })
}
