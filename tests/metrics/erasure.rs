//! Tests that an erased series leaves the results and the files of every member.

use serde_json::{Value, json};
use vigil_tests::remote_write::Series;
use vigil_tests::{Cluster, Release, Site, files_with, run, test_each_release};

use crate::NOON;

/// Texts that occur nowhere else.
pub(crate) const WHO: &str = "qzvakbwxjyct";
const TRACE: &str = "xkqjwvzbfpgm";

pub(crate) fn logins(user: &str, second: i64) -> Series {
    Series::new("logins", &[("user", user)]).sample(NOON + second * 1_000, second as f64)
}

/// Returns the number of samples of each user, by PromQL.
pub(crate) fn counts(site: &Site) -> Vec<String> {
    site.client().promql_at("count_over_time(logins[1h])", NOON + 600_000)
}

pub(crate) fn count_of(user: &str, samples: usize) -> String {
    format!("{{user=\"{user}\"}} {samples}")
}

pub(crate) fn erase(site: &Site, mut wanted: Value) -> Value {
    wanted["reason"] = json!("request 17");
    let (status, answer) = site.post("/v1/privacy/erase", &wanted.to_string());
    assert_eq!(status, 200, "{answer}");
    answer
}

pub(crate) fn erasure_state(site: &Site, started: &Value) -> Value {
    let request = [("request", started["request"].as_str().expect("a request"))];
    site.client().get("/v1/privacy/erasures", &request).expect("reachable").json()["erasures"][0]["state"].clone()
}

pub(crate) fn selector(user: &str) -> String {
    format!("logins{{user=\"{user}\"}}")
}

fn assert_no_file_has(site: &Site, text: &str) {
    assert_eq!(files_with(&site.dir, text), Vec::<std::path::PathBuf>::new());
}

#[test]
fn a_series_leaves_every_member_and_the_request_waits_for_an_offline_one() {
    erase_a_series_while_members_are_offline(Cluster::start(2));
}

test_each_release!(a_series_leaves_a_member_of_an_earlier_release);
fn a_series_leaves_a_member_of_an_earlier_release(release: Release) {
    let mut cluster = Cluster::start(2);
    cluster.join_released(release);
    erase_a_series_while_members_are_offline(cluster);
}

fn erase_a_series_while_members_are_offline(mut cluster: Cluster) {
    let client = cluster.sites[0].client();
    client.remote_write(&[logins(WHO, 1), logins("bob", 1)]);
    client.remote_write(&[logins(WHO, 2).exemplar(&[("trace_id", TRACE)], NOON, 1.0)]);
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert!(!files_with(&site.dir, TRACE).is_empty(), "else this test could not fail");
    }
    // Only the stopped member has this sample. Stopping also writes its series index to files.
    cluster.sites[0].stop();
    cluster.sites[1].client().remote_write(&[logins(WHO, 3), logins("bob", 3)]);
    cluster.sites.iter_mut().skip(1).for_each(|site| drop(site.stop()));
    cluster.sites[0].start();

    let started = erase(&cluster.sites[0], json!({"series": selector(WHO), "no_late": true}));
    assert_eq!(
        started["series"],
        json!({"series": 1, "samples": 2, "samples_of_other_times": 0, "unlabelled_values": 1})
    );
    assert_eq!(counts(&cluster.sites[0]), [count_of("bob", 1)]);
    assert_eq!(erasure_state(&cluster.sites[0], &started), "under way");

    cluster.sites.iter_mut().skip(1).for_each(Site::start);
    cluster.sites[0].wait_equal("done", |site| erasure_state(site, &started));
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_no_file_has(site, WHO);
        assert_no_file_has(site, TRACE);
        assert!(run(&["audit", "verify", "--url", &site.node().url]).status.success());
    }
    for site in &cluster.sites[..2] {
        assert_eq!(counts(site), [count_of("bob", 2)]);
    }
}

#[test]
fn a_filter_erases_series_and_exemplars_by_their_labels_and_late_samples_follow() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let client = site.client();
    client.remote_write(&[logins(WHO, 1), logins("bob", 47)]);
    client.remote_write(&[logins("bob", 48).exemplar(&[("customer", WHO)], NOON, 1.0)]);
    let subject = format!("{WHO} OR 47");
    let report = client.get("/v1/privacy/report", &[("subject", &subject)]).expect("reachable").json();
    assert_eq!(report["classes"]["metrics"]["events"], 1, "{report}");
    assert!(report["partial_reason"].as_str().is_some_and(|why| why.contains("exemplars")), "{report}");

    let by_value = json!({"where": "__name__:=logins NOT _value:>5", "reason": "17"});
    let (status, answer) = site.post("/v1/privacy/erase", &by_value.to_string());
    assert!(status == 400 && answer.to_string().contains("by its labels"), "{answer}");

    assert_eq!(erase(site, json!({"where": "47", "classes": ["metrics"], "dry_run": true}))["events"], 0);
    let started = erase(site, json!({"where": WHO}));
    assert_eq!(started["events"], 2, "{started}");
    assert_eq!(counts(site), [count_of("bob", 2)]);

    client.remote_write(&[logins(WHO, 50), logins("bob", 50)]);
    site.wait("the late sample goes", |site| counts(site) == [count_of("bob", 3)]);
}

#[test]
fn a_hold_keeps_a_series_until_its_release() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().remote_write(&[logins(WHO, 1), logins("bob", 1)]);
    site.client().remote_write(&[logins(WHO, 2).exemplar(&[("trace_id", TRACE)], NOON, 1.0)]);
    // The definition, which has the time of its arrival, lies outside these times.
    let hold = json!({"name": "case-7", "filter": format!("user:={WHO}"), "to": "2026-02-01T00:00:00Z"});
    assert_eq!(site.post("/v1/privacy/holds", &hold.to_string()).0, 200);

    let url = &site.node().url;
    let output =
        run(&["privacy", "erase", "--series", "logins", "--reason", "17", "--no-late", "-y", "--wait", "--url", url]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("series: 2, samples: 3"), "{output:?}");
    assert_eq!(counts(site), [count_of(WHO, 2)]);

    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait("the series goes", |site| counts(site).is_empty());
    site.wait("the request is done", |site| {
        let all = site.client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
        all["erasures"][0]["state"] == "done"
    });
    assert_no_file_has(site, WHO);
    assert_no_file_has(site, TRACE);
}

fn place_hold(site: &Site, filter: &str) {
    assert_eq!(site.post("/v1/privacy/holds", &json!({"name": "case-7", "filter": filter}).to_string()).0, 200);
}

#[test]
fn a_hold_keeps_an_exemplar_of_its_series() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().remote_write(&[logins("bob", 1).exemplar(&[("customer", WHO)], NOON, 1.0)]);
    place_hold(site, "user:=bob");
    let started = erase(site, json!({"where": WHO, "no_late": true}));
    assert_eq!(started["held"], 1, "{started}");
    site.wait_equal("held", |site| erasure_state(site, &started));
    assert!(!files_with(&site.dir, WHO).is_empty());

    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait_equal("done", |site| erasure_state(site, &started));
    assert_no_file_has(site, WHO);
    assert_eq!(counts(site), [count_of("bob", 1)]);
}

#[test]
fn a_hold_that_the_requester_did_not_know_keeps_the_samples() {
    let mut cluster = Cluster::start(2);
    cluster.sites[0].client().remote_write(&[logins(WHO, 1)]);
    cluster.wait_in_step();
    let mut started = Value::Null;
    cluster.each_alone(|index, site| match index {
        0 => started = erase(site, json!({"series": selector(WHO), "no_late": true})),
        _ => place_hold(site, &format!("user:={WHO}")),
    });
    cluster.sites[0].wait_equal("held", |site| erasure_state(site, &started));
    assert_eq!(counts(&cluster.sites[1]), [count_of(WHO, 1)]);
}

#[test]
fn what_a_cut_off_member_wrote_under_an_erased_definition_goes_too() {
    const SPARED: &str = "vbqkzjxwmfyp";
    let mut cluster = Cluster::start(2);
    cluster.sites[1].client().remote_write(&[logins(WHO, 1), logins("bob", 1)]);
    cluster.wait_in_step();
    cluster.sites[0].stop();
    let client = cluster.sites[1].client();
    client.remote_write(&[logins(WHO, 2).exemplar(&[("trace_id", TRACE)], NOON, 1.0)]);
    client.remote_write(&[logins("bob", 2).exemplar(&[("trace_id", SPARED)], NOON, 1.0)]);
    client.remote_write(&[logins(WHO, 3), logins("bob", 3)]);
    cluster.sites[1].stop();
    cluster.sites[0].start();
    let started = erase(&cluster.sites[0], json!({"series": selector(WHO), "no_late": true}));

    cluster.sites[1].start();
    cluster.sites[0].wait_equal("done", |site| erasure_state(site, &started));
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_no_file_has(site, TRACE);
        assert!(!files_with(&site.dir, SPARED).is_empty());
        assert_eq!(counts(site), [count_of("bob", 3)]);
    }
}

#[test]
fn an_old_sample_that_arrives_late_under_a_spared_definition_is_erased() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let client = site.client();
    client.remote_write(&[logins(WHO, 500), logins("bob", 500)]);
    let started = erase(site, json!({"where": WHO, "to": "2026-01-31T12:01:00Z"}));
    assert_eq!(started["events"], 0, "{started}");
    // Once this event is gone, the first search, which reads all times, is over.
    client.ingest(&json!({"_time": "2026-01-31T12:00:00Z", "message": WHO}).to_string());
    site.wait("the late event goes", |site| site.client().count(WHO) == 0);

    client.remote_write(&[logins(WHO, 1)]);
    site.wait("the late sample goes", |site| counts(site) == [count_of("bob", 1)]);
}

#[test]
fn no_refusal_quotes_the_labels_of_an_erased_series() {
    let cluster = Cluster::with_settings(&[("site", "metrics: {max_series: 1}")]);
    let site = &cluster.sites[0];
    site.client().remote_write(&[logins("bob", 1)]);
    assert_eq!(site.client().try_remote_write(&[logins(WHO, 1)], &[]).status, 400);
    let quotes = || {
        let status = site.client().get("/v1/status", &[]).expect("reachable").text;
        let cardinality = run(&["cardinality", "--url", &site.node().url]).stdout;
        [status.contains(WHO), String::from_utf8_lossy(&cardinality).contains(WHO)]
    };
    assert_eq!(quotes(), [true, true]);
    erase(site, json!({"series": selector(WHO)}));
    assert_eq!(quotes(), [false, false]);
}
