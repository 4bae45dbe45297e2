//! Tests that every site answers for the samples of all, and says whose it may lack.

use serde_json::Value;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Site};

use crate::NOON;

fn warnings(site: &Site, route: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().prometheus(route, parameters)["warnings"].clone()
}

#[test]
fn a_sender_may_spread_one_series_over_several_sites() {
    let cluster = Cluster::start(2);
    for n in 0..8 {
        let sample = Series::new("jobs_total", &[]).sample(NOON + n * 15_000, n as f64 * 15.0);
        cluster.sites[n as usize % 2].client().remote_write(&[sample]);
    }
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_eq!(site.client().promql_at("count_over_time(jobs_total[2m])", NOON + 105_000), ["{} 8"]);
        assert_eq!(site.client().promql_at("irate(jobs_total[1m])", NOON + 105_000), ["{} 1"]);
    }
}

#[test]
fn a_missing_site_is_named_in_the_warnings_until_it_is_back() {
    let mut cluster = Cluster::start(2);
    cluster.sites[1].client().remote_write(&[Series::new("up", &[]).sample(now_millis(), 1.0)]);
    cluster.wait_in_step();
    cluster.sites[1].stop();

    let site = &cluster.sites[0];
    let up = [("query", "up"), ("match[]", "up")];
    site.wait("it warns", |site| warnings(site, "query", &up).to_string().contains("has not been heard since"));
    for route in ["query", "series", "labels", "label/job/values", "status/tsdb"] {
        let found = warnings(site, route, &up);
        assert!(found[0].as_str().is_some_and(|it| it.starts_with("missing data: site-b ")), "{route}: {found}");
    }
    let yesterday = site.client().prometheus("query", &[("query", "up offset 1d")]);
    assert!(yesterday["warnings"].is_null() && yesterday["infos"].to_string().contains("site-b"), "{yesterday}");
    let command = vigil_tests::run(&["promql", "up", "--url", &site.node().url]);
    assert_eq!(command.status.code(), Some(6), "the exit code of a partial answer");

    cluster.sites[1].start();
    cluster.sites[0].wait("it no longer warns", |site| warnings(site, "query", &up).is_null());
}
