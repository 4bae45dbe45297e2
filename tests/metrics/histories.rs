//! Tests samples that cover a long time: imported at once, or merged from many hours.

use std::time::Duration;

use serde_json::json;
use vigil_tests::remote_write::Series;
use vigil_tests::{Cluster, Site, TestClock, files_with};

use crate::NOON;
use crate::downsampling::hurry_by_hours;
use crate::erasure::{WHO, count_of, counts, erase, erasure_state, logins, selector};

fn files_in(site: &Site, folder: &str) -> usize {
    std::fs::read_dir(site.dir.join(folder)).map_or(0, Iterator::count)
}

#[test]
fn every_day_of_an_imported_year_is_found_on_every_member() {
    let cluster = Cluster::asking_members(&[("site", ""), ("edge", "profile: edge\n")]);
    let hours = (-4_000..4_000).map(|hour| (NOON + hour * 3_600_000, hour as f64));
    cluster.sites[0].client().remote_write(&[Series::new("level", &[]).samples(hours)]);
    cluster.sites[0].node().wait_indexed();
    cluster.wait_same_headers();
    for site in &cluster.sites {
        assert_eq!(site.client().promql_at("level", NOON + 3_600_000), ["level{} 1"]);
        let day = [("from", "2026-01-31T00:00:00Z"), ("to", "2026-02-01T00:00:00Z")];
        let count = [("class", "metrics"), ("q", "* | stats count() as n")];
        assert_eq!(site.whole_answer("/v1/query", &[day, count].concat())["rows"], json!([{"n": 24}]));
    }
    assert!(files_in(&cluster.sites[0], "index") < 10, "the search index has no partition for each day");
}

#[test]
fn merged_hours_survive_a_crash_and_lose_an_erased_series() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("site", "")]);
    let site = &mut cluster.sites[0];
    for hour in 0..40 {
        let user = if hour == 7 { WHO } else { "bob" };
        site.client().remote_write(&[logins("ann", hour), logins(user, hour)]);
        clock.advance(Duration::from_secs(3_600));
    }
    assert_eq!(counts(site), [count_of("ann", 40), count_of("bob", 39), count_of(WHO, 1)]);
    hurry_by_hours(site, &clock, "36 hours are one file", |site| files_in(site, "index/series/00000") == 5);
    site.kill();
    site.start();
    assert_eq!(counts(site), [count_of("ann", 40), count_of("bob", 39), count_of(WHO, 1)]);

    let started = erase(site, json!({"series": selector(WHO), "no_late": true}));
    site.wait_equal("done", |site| erasure_state(site, &started));
    assert_eq!(files_with(&site.dir, WHO), Vec::<std::path::PathBuf>::new());
    assert_eq!(counts(site), [count_of("ann", 40), count_of("bob", 39)]);
    assert_eq!(site.client().prometheus("label/user/values", &[("start", "0")])["data"], json!(["ann", "bob"]));
}
