//! Tests metrics under retention, and in cold storage, backups and archives.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::remote_write::Series;
use vigil_tests::{Cluster, Site, TestClock, files_with, run};

use crate::NOON;
use crate::erasure::{WHO, count_of, counts, erase, erasure_state, logins, selector};

/// Writes a numbering of three blocks, of which only the first has the definition.
fn write_three(site: &Site, user: &str) {
    (1..=3).for_each(|second| site.client().remote_write(&[logins(user, second)]));
}

/// Makes the next write begin a new numbering in the same log, as the next hour would.
fn end_numbering(site: &Site) {
    site.client().remote_write(&[logins("nobody", 0)]);
    erase(site, json!({"series": selector("nobody"), "no_late": true}));
}

fn vigil(arguments: &[&str]) -> String {
    let output = run(arguments);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn age_deletes_whole_numberings_except_the_current_one_and_those_that_are_held_or_kept() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("author", ""), ("replica", "")]);
    let author = &cluster.sites[0];
    author.client().ingest(r#"{"message":"an event"}"#);
    for user in ["ann", "held", "bob", "kept"] {
        write_three(author, user);
        end_numbering(author);
    }
    let hold = json!({"name": "case-7", "filter": "user:=held", "to": "2026-02-01T00:00:00Z"});
    assert_eq!(author.post("/v1/privacy/holds", &hold.to_string()).0, 200);
    author.client().remote_write(&[logins("now", 1)]);
    cluster.wait_in_step();
    // All must expire in the first pass, because the replica learns of later ones only with the next hour's mark.
    clock.advance(Duration::from_secs(1));

    let keep = "[{name: kept, where: 'user:=kept', age: 1d}]";
    author.write_settings(&format!("retention: {{grace: 0s, metrics: {{age: 1s}}, keep: {keep}}}"));
    let mut left = vec![count_of("held", 3), count_of("kept", 3), count_of("now", 1)];
    cluster.sites.iter().for_each(|site| site.wait("the others expire", |site| counts(site) == left));

    assert_eq!(author.delete("/v1/privacy/holds/case-7").0, 200);
    left.remove(0);
    cluster.sites.iter().for_each(|site| site.wait("the held one expires", |site| counts(site) == left));
    assert_eq!(author.client().count("*"), 1, "logs have a rule of their own");
}

#[test]
fn size_deletes_the_oldest_numbering_as_a_whole() {
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    for user in ["ann", "bob"] {
        write_three(&cluster.sites[0], user);
        end_numbering(&cluster.sites[0]);
    }
    let of_metrics = |site: &Site| {
        let status = site.client().get("/v1/privacy/retention", &[]).expect("reachable").json();
        status["classes"].as_array().and_then(|all| all.iter().find(|it| it["class"] == "metrics")).cloned()
    };
    let bytes = of_metrics(&cluster.sites[0]).and_then(|class| class["bytes"].as_u64()).expect("a size");
    let site = &mut cluster.sites[0];
    site.restart_with_settings(&format!("retention: {{grace: 0s, metrics: {{size: {}B}}}}", bytes - 1));
    site.wait("the oldest go", |site| counts(site) == [count_of("bob", 3)]);
    let left = of_metrics(site).and_then(|class| class["bytes"].as_u64()).expect("a size");
    assert!(left <= bytes * 6 / 10, "no samples are left without labels: {left} of {bytes} bytes");
}

#[test]
fn archived_samples_are_reported_missing_fetched_by_vql_and_erased() {
    let place = tempfile::tempdir().expect("a directory");
    let outside = place.path();
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    write_three(site, WHO);
    write_three(site, "bob");
    site.restart_with_settings(&format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}", outside.display()));
    site.client().remote_write(&[logins("now", 1)]);
    site.wait("the current numbering is uploaded too", |site| {
        let list = site.client().get("/v1/archive", &[("objects", "true")]).expect("reachable").json();
        list["list"].as_array().is_some_and(|objects| objects.len() >= 2)
    });
    site.wait("the first leaves the disk", |site| counts(site) == [count_of("now", 1)]);
    let time = (NOON / 1_000 + 60).to_string();
    let answer = site.client().prometheus("query", &[("query", "logins"), ("time", &time)]);
    assert!(answer["warnings"].to_string().contains("only in cold storage"), "{answer}");

    let archived = |query: &str| -> Value {
        let parameters = [("q", query), ("class", "metrics"), ("archive", "true")];
        site.client().get("/v1/query", &parameters).expect("reachable").json()
    };
    let all = archived("* | stats count() as n");
    assert_eq!((&all["rows"], &all["complete"]), (&json!([{"n": 7}]), &json!(true)), "{all}");

    assert!(!files_with(outside, WHO).is_empty(), "else this test could not fail");
    let started = erase(site, json!({"series": selector(WHO), "no_late": true}));
    site.wait_equal("done", |site| erasure_state(site, &started));
    assert_eq!(files_with(outside, WHO), Vec::<std::path::PathBuf>::new());
    assert_eq!(archived("* | stats count() as n")["rows"], json!([{"n": 4}]));
    assert_eq!(counts(site), [count_of("now", 1)]);
    vigil(&["archive", "verify", "--url", &site.node().url]);
}

#[test]
fn samples_survive_a_backup_and_an_archive() {
    let place = tempfile::tempdir().expect("a directory");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    let mut cluster = Cluster::start(2);
    cluster.sites[1].stop();
    write_three(&cluster.sites[0], "ann");
    let url = cluster.sites[0].node().url.clone();
    vigil(&["backup", &path("backups"), "--with-identity", "--url", &url]);
    vigil(&["export", "--format", "native", "-o", &path("all.vigil"), "--url", &url]);
    cluster.sites[0].stop();

    let logs = run(&["export", "--blocks", &path("all.vigil"), "--file", &path("logs.ndjson")]);
    assert!(String::from_utf8_lossy(&logs.stderr).contains("export it with --class metrics"), "{logs:?}");
    vigil(&["export", "--blocks", &path("all.vigil"), "--class", "metrics", "--file", &path("rows.ndjson")]);
    let rows = std::fs::read_to_string(path("rows.ndjson")).expect("readable");
    assert_eq!(rows.lines().filter(|row| row.contains(r#""user":"ann""#) && row.contains("_value")).count(), 3);

    let other = &mut cluster.sites[1];
    other.start();
    vigil(&["import", &path("all.vigil"), "--url", &other.node().url]);
    assert_eq!(counts(other), [count_of("ann", 3)]);
    other.stop();

    vigil(&["restore", &path("backups"), "--data-dir", &path("restored")]);
    vigil(&["audit", "verify", "--data-dir", &path("restored")]);
    let restored = &mut cluster.sites[0];
    restored.dir = path("restored").into();
    restored.start();
    restored.client().remote_write(&[logins("ann", 4)]);
    assert_eq!(counts(restored), [count_of("ann", 4)]);
}

#[test]
fn secrets_in_labels_and_exemplars_reach_no_file() {
    const SECRET: &str = "tulipxqzvkw";
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let probe = |password: &str| {
        let target = format!("https://ann:{password}@shop.example");
        Series::new("probe", &[("target", &target)]).sample(NOON, 1.0).exemplar(&[("password", password)], NOON, 1.0)
    };
    site.client().remote_write(&[probe(SECRET), probe("another")]);
    let by_target = site.client().promql_at("count by (target) (probe)", NOON);
    assert_eq!(by_target, [r#"{target="https://ann:***REDACTED***@shop.example"} 2"#]);
    assert!(!files_with(&site.dir, "shop.example").is_empty(), "else this test could not fail");
    assert_eq!(files_with(&site.dir, SECRET), Vec::<std::path::PathBuf>::new());
}
