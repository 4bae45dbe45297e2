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
mod recoveries;
mod refusals;
mod remote;
mod removal;
mod repair;
mod restores;
mod restricted;
mod retention;
mod retries;
mod schedules;
mod shared_secret;
mod states;
mod thin_links;
mod tickets;
mod unequal;

/// Returns numbered events, one per line.
fn events(numbers: std::ops::Range<u64>, host: &str) -> String {
    let line = |n| format!("{{\"n\":{n},\"host\":\"{host}\",\"message\":\"request {n} took {} ms\"}}\n", n * 7 % 1_000);
    numbers.map(line).collect()
}
