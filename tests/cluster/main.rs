//! Tests that several real nodes on loopback form one store and stay consistent.

mod access;
mod archive;
mod backup;
mod backup_set;
mod catch_up;
mod chaos;
mod cloned_node;
mod cold_departures;
mod cold_races;
mod compaction;
mod complete;
mod copies;
mod cut_logs;
mod damaged_files;
mod doctor;
mod documents;
mod durable;
mod edge;
mod expiry;
mod fleet;
mod full;
mod idle;
mod join;
mod lake_readers;
mod late_blocks;
mod lost_end;
mod merging;
mod ninety_days;
mod placement;
mod pruning;
mod refusals;
mod remote;
mod removal;
mod repair;
mod restricted;
mod retention;
mod retries;
mod schedules;
mod shared_secret;
mod thin_links;
mod tickets;
mod unequal;

/// Waits until a site refuses to be ready because it waits to join, for a reason that contains `reason`.
fn wait_refusing(site: &vigil_tests::Site, reason: &str) {
    site.wait(reason, |site| {
        let answer = site.client().get("/readyz", &[]);
        answer.is_ok_and(|it| it.status == 503 && it.text.contains("waiting_to_join") && it.text.contains(reason))
    });
}

/// Returns numbered events, one per line.
fn events(numbers: std::ops::Range<u64>, host: &str) -> String {
    let line = |n| format!("{{\"n\":{n},\"host\":\"{host}\",\"message\":\"request {n} took {} ms\"}}\n", n * 7 % 1_000);
    numbers.map(line).collect()
}
