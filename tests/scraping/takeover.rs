//! Tests that one member scrapes a shared target, and that the next takes over.
//!
//! Each site sends its own name as its token, so the exporter knows who asks.

use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::json;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Proxy, Release, Site, eventually, test_each_release};

use crate::exporter::{Exporter, Reply, Request};
use crate::{fails_with, first_series, query, settings, target};

const NAMES: [&str; 2] = ["site-a", "site-b"];
/// So many requests in a row from one site show that it scrapes alone.
const STRETCH: usize = 5;

/// Answers with a counter that grows with every request, unless the request is from `refused`.
fn counting(refused: &'static str) -> impl Fn(&Request) -> Reply {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    move |request| match sender(request) == refused {
        true => Reply::with(403, &[], b""),
        false => Reply::text(&format!("requests_total {}\n", COUNT.fetch_add(1, Ordering::Relaxed))),
    }
}

fn sender(request: &Request) -> &str {
    request.header("authorization").trim_start_matches("Bearer ")
}

fn settings_of(name: &str, exporter: &Exporter) -> String {
    let group = json!({"targets": [exporter.address], "labels": {"__shared__": "true"}});
    settings(&[json!({"job_name": "app", "bearer_token": name, "static_configs": [group]})])
}

/// Checks that the sites come to agree on one of them, which alone asks the exporter. Returns its index.
#[track_caller]
fn assert_one_scrapes(cluster: &Cluster, exporter: &Exporter) -> usize {
    let begin = exporter.requests().len();
    eventually("one site scrapes", || {
        let requests = exporter.requests();
        let recent = requests[begin..].last_chunk::<STRETCH>()?;
        let name = sender(&recent[0]);
        let agrees = |(site, own_name): (&Site, &str)| {
            let shown = target(site, "app");
            shown["scrapedBy"] == name && shown["health"] == "up" && shown["standby"] == (own_name != name)
        };
        let is_alone = recent.iter().all(|request| sender(request) == name);
        let is_agreed = is_alone && cluster.sites.iter().zip(NAMES).all(agrees);
        NAMES.iter().position(|known| *known == name).filter(|_| is_agreed)
    })
}

/// Checks that a site takes over and stores a new sample.
#[track_caller]
fn assert_takes_over(cluster: &Cluster, index: usize) {
    let site = &cluster.sites[index];
    site.wait("it takes over", |site| target(site, "app")["scrapedBy"] == NAMES[index]);
    let series = eventually("it has a sample", || first_series(site, "requests_total"));
    let value = series["value"][1].as_str().expect("a number");
    eventually("it stores a new one", || first_series(site, &format!("requests_total > {value}")));
}

fn assert_one_series_without_resets(site: &Site) {
    let resets = query(site, "resets(requests_total[1h])");
    assert_eq!(resets.len(), 1, "{resets:?}");
    assert_eq!(resets[0]["value"][1], "0");
}

#[test]
fn the_next_site_takes_over_after_a_crash_a_refusal_and_the_removal_of_the_job() {
    let exporter = Exporter::start(counting(""));
    let mut cluster = Cluster::with_settings(&[]);
    NAMES.iter().for_each(|name| cluster.join_with_settings(name, &settings_of(name, &exporter)));
    let first = assert_one_scrapes(&cluster, &exporter);
    let second = 1 - first;

    cluster.sites[first].kill();
    assert_takes_over(&cluster, second);
    cluster.sites[first].start();
    assert_eq!(assert_one_scrapes(&cluster, &exporter), first);

    exporter.answer(counting(NAMES[first]));
    assert_takes_over(&cluster, second);
    cluster.sites[first].wait("the scrape fails", |site| fails_with(site, "app", "403"));
    cluster.sites[first].wait("it stands by", |site| target(site, "app")["standby"] == true);
    eventually("the target counts as up", || {
        first_series(&cluster.sites[first], "count_over_time(up[2s]) > 1 and min_over_time(up[2s]) == 1")
    });
    exporter.answer(counting(""));
    assert_eq!(assert_one_scrapes(&cluster, &exporter), first);

    // A member without the job is not waited for, although it is connected and comes first.
    cluster.sites[first].write_settings(&settings(&[]));
    assert_takes_over(&cluster, second);
    cluster.sites.iter().for_each(assert_one_series_without_resets);
}

#[test]
fn both_sides_of_a_partition_scrape_and_their_samples_form_one_series() {
    let exporter = Exporter::start(counting(""));
    let mut cluster = Cluster::with_settings(&[]);
    let directory = tempfile::tempdir().expect("a directory");
    let mut proxies = Vec::new();
    for name in NAMES {
        let file = directory.path().join(name);
        std::fs::write(&file, settings_of(name, &exporter)).expect("writable");
        let site = cluster.add(name, &["--config", &file.to_string_lossy()]);
        let proxy = Proxy::start(site.listen().parse().expect("an address"));
        site.advertise(&proxy.address.to_string());
        site.start();
        proxies.push(proxy);
    }
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    let first = assert_one_scrapes(&cluster, &exporter);

    proxies.iter().for_each(|proxy| proxy.cut(true));
    assert_takes_over(&cluster, 1 - first);
    assert_takes_over(&cluster, first);
    proxies.iter().for_each(|proxy| proxy.cut(false));
    assert_eq!(assert_one_scrapes(&cluster, &exporter), first);
    cluster.sites.iter().for_each(assert_one_series_without_resets);
}

#[test]
fn a_lease_cannot_be_pushed() {
    let cluster = crate::start(&[]);
    let lease = Series::new("vigil_scrape_lease_seconds", &[("scraper", "site-b"), ("__replica__", "site-b")]);
    let answer = cluster.sites[0].client().try_remote_write(&[lease.sample(now_millis(), 60.0)], &[]);
    assert_eq!(answer.status, 400);
    assert!(answer.text.contains("only the members that scrape"), "{}", answer.text);
}

#[test]
fn every_site_scrapes_its_own_localhost() {
    let exporter = Exporter::of("a 1\n");
    let local = settings(&[crate::job("app", &exporter.address, json!({}))]);
    let cluster = Cluster::with_settings(&NAMES.map(|name| (name, local.as_str())));
    eventually("both have samples", || {
        first_series(&cluster.sites[0], "count(count by (vigil_node) (count_over_time(a[3s]) >= 4)) == 2")
    });
}

test_each_release!(no_target_is_left_to_a_member_of_an_earlier_release);
fn no_target_is_left_to_a_member_of_an_earlier_release(release: Release) {
    let exporter = Exporter::of("a 1\n");
    // With so many targets, each member comes first for some.
    let group = |n: usize| json!({"targets": [exporter.address], "labels": {"__shared__": "true", "n": n.to_string()}});
    let job = json!({"job_name": "app", "static_configs": (0..12).map(group).collect::<Vec<_>>()});
    let mut cluster = Cluster::with_settings(&[("site-a", "")]);
    cluster.join_released(release);
    cluster.sites[0].write_settings(&settings(&[job]));
    eventually("every target is scraped", || {
        first_series(&cluster.sites[0], "count(count_over_time(a[1h]) >= 4) == 12")
    });

    cluster.sites[0].client().ingest(r#"{"message": "after the samples"}"#);
    cluster.sites[1].wait("it still replicates", |site| site.client().count("samples") == 1);
}
