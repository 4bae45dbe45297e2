//! Reads the states that many of these tests wait for.

use serde_json::Value;
use vigil_tests::Site;

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

/// Returns what a site says about another member, such as `offline` or `in step`; null if it knows none of that name.
pub(crate) fn peer_state(site: &Site, name: &str) -> Value {
    site.peer(name).unwrap_or_default()["state"].clone()
}

/// Returns the number of events that a site knows to be in cold storage.
pub(crate) fn archived_events(site: &Site) -> u64 {
    get(site, "/v1/archive")["events"].as_u64().expect("a number")
}

/// Returns the number of events on a site's own disk. Queries count more, because they ask the holders.
pub(crate) fn events_here(site: &Site) -> u64 {
    site.records_here("logs")
}

/// Returns the first erasure that a site lists; null if there is none.
pub(crate) fn first_erasure(site: &Site) -> Value {
    get(site, "/v1/privacy/erasures")["erasures"][0].clone()
}

pub(crate) fn first_erasure_state(site: &Site) -> Value {
    first_erasure(site)["state"].clone()
}

pub(crate) fn has_warning(site: &Site, part: &str) -> bool {
    get(site, "/v1/status")["warnings"].to_string().contains(part)
}

/// Whether a site is not ready because it waits to join, for a reason that contains `reason`.
pub(crate) fn is_waiting_to_join(site: &Site, reason: &str) -> bool {
    let answer = site.client().get("/readyz", &[]);
    answer.is_ok_and(|it| it.status == 503 && it.text.contains("waiting_to_join") && it.text.contains(reason))
}

/// Whether a site refuses events, as it does while it hands them over.
pub(crate) fn is_paused(site: &Site) -> bool {
    site.post("/v1/ingest", "{}").0 == 429
}
