//! Tests that cold storage is part of every query if `archive.query` says so, and that queries fetch little of it.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use vigil_tests::spans::Span;
use vigil_tests::{Client, Cluster, Release, Site, TestClock, files_with, test_each_release};

use crate::archive::{command, objects};

/// 2025-01-02T00:00:00Z. Event `n` is `n` seconds later.
const START: u64 = 1_735_776_000;
const EVENTS: u64 = 12_000;
const WHO: &str = "qzvakbwxjyct";
/// Settings with which events move at once, and with which a busy machine cuts no query short.
const AT_ONCE: &str = "after: 1s, keep_local: 1s, query: always, query_wait: 10m";

fn request_id(n: u64) -> String {
    blake3::hash(&n.to_le_bytes()).to_hex().to_string()
}

/// Event 4711 is the only one of its user, and the only one that is declined.
fn ingest(client: &Client, numbers: std::ops::Range<u64>) {
    let line = |n: u64| {
        let (user, outcome) = if n == 4_711 { (WHO, "declined") } else { ("someone", "accepted") };
        let app = ["shop", "bank"][n as usize % 2];
        let message = format!("payment {n} {outcome}");
        let event =
            json!({"time": START + n, "n": n, "app": app, "user": user, "request": request_id(n), "message": message});
        format!("{event}\n")
    };
    for first in numbers.clone().step_by(500) {
        client.ingest(&(first..numbers.end.min(first + 500)).map(line).collect::<String>());
    }
}

fn settings(outside: &Path, more: &str) -> String {
    format!("archive: {{to: 'file://{}', object_size: 64KiB, {more}}}\nquery: {{threads: 1}}\n", outside.display())
}

fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().get(path, parameters).expect("reachable").json()
}

fn query(site: &Site, text: &str) -> Value {
    get(site, "/v1/query", &[("q", text)])
}

/// Returns the number of matches in a result that must be complete.
fn count(site: &Site, filter: &str) -> u64 {
    let answer = site.whole_answer("/v1/query", &[("q", &format!("{filter} | stats count() as n"))]);
    answer["rows"][0]["n"].as_u64().expect("a count")
}

fn counter(site: &Site, name: &str) -> u64 {
    let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
    let value = metrics.lines().find_map(|line| line.strip_prefix(&format!("vigil_archive_{name}_total ")));
    value.and_then(|value| value.parse().ok()).unwrap_or_else(|| panic!("no counter {name}"))
}

/// Returns the number of objects that are downloaded during `work`.
fn fetched_by(site: &Site, work: impl FnOnce()) -> u64 {
    let before = counter(site, "fetched_objects");
    work();
    counter(site, "fetched_objects") - before
}

/// Moves all events to cold storage, and restarts the site with `more` settings and an empty cache.
fn move_all(site: &mut Site, outside: &Path, more: &str) {
    site.restart_with_settings(&settings(outside, "after: 1s, keep_local: 1s"));
    site.wait("the events leave the disk", |site| site.client().count("*") == 0);
    site.restart_with_settings(&settings(outside, more));
}

fn indexes(outside: &Path) -> Vec<PathBuf> {
    files_with(outside, "VIGILIDX")
}

#[test]
fn every_front_end_answers_as_it_did_from_the_disk() {
    let outside = tempfile::tempdir().expect("a place for tests");
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 0..6_000);
    site.client().export_spans(&[Span::root(7, "cart", START)]);
    let id = site.client().rows("n:=2999")[0]["_id"].as_str().expect("an id").to_owned();
    let [from, to] = [START, START + 6_000].map(|second| second.to_string());
    let early = "_time:[2025-01-02T00:00:00Z, 2025-01-02T00:00:10Z)";
    let late = "_time:[2025-01-02T01:30:00Z, 2025-01-02T01:30:05Z)";
    let queries = [
        "* | stats by (app) count() as c, sum(n) as s | sort by (app)".to_owned(),
        "accepted app:shop".to_owned(),
        "* | sort by (_time) | limit 7".to_owned(),
        "* | sort by (request) | limit 3".to_owned(),
        "declined | context before 600 after 600 | stats count() as c".to_owned(),
        format!("_id:=\"{id}\""),
        format!("{late} | union ({early}) | fields n"),
        format!("{late} app:in({early} n:=3 | fields app) | fields n"),
    ];
    let answers = |site: &Site| {
        let mut answers: Vec<Value> = Vec::new();
        let mut ask = |path: &str, parameters: &[(&str, &str)], part: &str| {
            let answer = site.client().get(path, parameters).expect("reachable");
            assert_eq!(
                (answer.status, answer.header("x-vigil-partial-reason")),
                (200, None),
                "{path}: {}",
                answer.text
            );
            assert_ne!(answer.json()["complete"], false, "{path} {parameters:?}: {}", answer.text);
            let found = answer.json().pointer(part).cloned().unwrap_or_default();
            assert!(!found.is_null() && found != json!([]), "{path} {parameters:?}: {}", answer.text);
            answers.push(found);
        };
        queries.iter().for_each(|text| ask("/v1/query", &[("q", text)], "/rows"));
        ask("/v1/fields", &[("q", "*")], "/fields");
        ask("/v1/hits", &[("q", "app:bank"), ("from", &from), ("to", &to), ("step", "1h")], "/series");
        ask(&format!("/v1/events/{id}"), &[], "");
        ask(&format!("/v1/events/{id}/context"), &[("before", "5"), ("after", "5")], "/rows");
        ask(&format!("/v1/traces/{:032x}", 7), &[], "/spans");
        for text in ["{app=\"bank\"} |= \"declined\"", "sum(count_over_time({app=\"shop\"}[1h]))"] {
            ask(
                "/loki/api/v1/query_range",
                &[("query", text), ("start", &from), ("end", &to), ("step", "1h")],
                "/data/result",
            );
        }
        ask("/loki/api/v1/label/app/values", &[("start", &from), ("end", &to)], "/data");
        ask("/select/logsql/query", &[("query", "declined")], "");
        ask("/select/logsql/field_values", &[("query", "*"), ("field", "user")], "/values");
        answers
    };
    let from_disk = answers(site);

    move_all(site, outside.path(), "after: 1s, keep_local: 1s");
    site.wait("the span leaves the disk", |site| site.client().trace(7, &[])["error"].is_object());
    let with_subquery = query(site, &format!("_time:5m | union ({early})"));
    assert_eq!(with_subquery["missing"][0]["kind"], "archived", "{with_subquery}");
    assert_eq!(get(site, &format!("/v1/events/{id}"), &[])["n"], 2_999, "a lookup needs no setting");

    site.restart_with_settings(&settings(outside.path(), AT_ONCE));
    for (cold, warm) in answers(site).iter().zip(&from_disk) {
        assert_eq!(cold, warm);
    }
    let spans = get(site, "/v1/query", &[("q", "* | stats count()"), ("class", "traces")]);
    assert_eq!(spans["hints"], json!(["a span in cold storage counts twice if it was sent twice"]));
}

#[test]
fn a_selective_search_fetches_few_objects_and_the_budget_names_the_rest() {
    let outside = tempfile::tempdir().expect("a place for tests");
    let outside = outside.path();
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 0..EVENTS);
    move_all(site, outside, AT_ONCE);
    let stored = objects(outside).len() as u64;
    assert!(stored >= 6, "{stored}");

    assert_eq!(fetched_by(site, || assert_eq!(count(site, "refunded"), 0)), 0);
    assert_eq!(counter(site, "ruled_out"), stored);
    let reads = counter(site, "index_reads");
    assert_eq!((count(site, "refunded"), counter(site, "index_reads")), (0, reads), "indexes are cached");
    assert_eq!(fetched_by(site, || assert_eq!(count(site, &format!("request:={}", request_id(9))), 1)), 1);
    assert_eq!(fetched_by(site, || assert_eq!(query(site, "decl*")["rows"][0]["n"], 4_711)), 1);
    assert_eq!(fetched_by(site, || assert_eq!(count(site, WHO), 1)), 0, "objects are cached");
    let latest = fetched_by(site, || {
        let answer = query(site, "*");
        assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&json!(EVENTS - 1), &json!(true)), "{answer}");
    });
    assert_eq!(latest, 1);

    // The budget has room for two objects.
    site.restart_with_settings(&settings(outside, &format!("{AT_ONCE}, query_budget: 200KiB")));
    let answer = query(site, "* | stats count() as n");
    let missing = &answer["missing"][0];
    assert!(answer["complete"] == false && missing["reason"].to_string().contains("archive.query_budget"), "{answer}");
    let found = answer["rows"][0]["n"].as_u64().expect("a count");
    assert_eq!((found > 0, missing["behind_events"].as_u64()), (true, Some(EVENTS - found)), "{answer}");
    let hits = site.client().get("/select/logsql/hits", &[("query", "*"), ("step", "1d")]).expect("reachable");
    assert_eq!(hits.header("x-vigil-complete"), Some("false"));
    let asked = get(site, "/v1/query", &[("q", "* | stats count() as n"), ("archive", "true")]);
    assert_eq!(asked["rows"][0]["n"], EVENTS, "asking gives the larger budget");
    let mut numbers = Vec::new();
    let mut cursor = String::new();
    loop {
        let all = [("q", "* | fields n"), ("limit", "700"), ("cursor", cursor.as_str())];
        let page = get(site, "/v1/query", &all[..if cursor.is_empty() { 2 } else { 3 }]);
        assert_eq!(page["missing"], json!([]), "each page has its own budget");
        numbers.extend(page["rows"].as_array().expect("rows").iter().filter_map(|row| row["n"].as_u64()));
        let Some(next) = page["cursor"].as_str() else { break };
        cursor = next.to_owned();
    }
    assert!(numbers.into_iter().eq((0..EVENTS).rev()));

    // A lost or damaged index costs only time, and is written again.
    let all = indexes(outside);
    std::fs::remove_file(&all[0]).expect("it is there");
    std::fs::write(&all[1], "").expect("writable");
    std::fs::copy(&all[3], &all[2]).expect("writable");
    site.restart_with_settings(&settings(outside, AT_ONCE));
    assert_eq!(fetched_by(site, || assert_eq!(count(site, "refunded"), 0)), 3);
    assert!(command(site.node(), &["archive", "verify"]).status.success());
    site.restart_with_settings(&settings(outside, AT_ONCE));
    assert_eq!(fetched_by(site, || assert_eq!(count(site, "refunded"), 0)), 0);
}

fn erase_the_person(site: &Site) {
    let order = json!({"where": format!("user:={WHO}"), "reason": "asked for", "no_late": true});
    let (status, answer) = site.post("/v1/privacy/erase", &order.to_string());
    assert_eq!((status, &answer["events"]), (200, &json!(1)), "{answer}");
    site.wait("the erasure is done", |site| get(site, "/v1/privacy/erasures", &[])["erasures"][0]["state"] == "done");
}

#[test]
fn an_erasure_reaches_the_index() {
    let outside = tempfile::tempdir().expect("a place for tests");
    let outside = outside.path();
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 3_000..6_000);
    move_all(site, outside, AT_ONCE);
    assert_eq!(count(site, WHO), 1);
    assert!(indexes(outside).iter().any(|index| files_with(outside, WHO).contains(index)), "else this could not fail");
    erase_the_person(site);
    assert_eq!(files_with(outside, WHO), Vec::<PathBuf>::new());
    assert_eq!(indexes(outside).len(), objects(outside).len());
    assert_eq!(fetched_by(site, || assert_eq!(count(site, WHO), 0)), 0);
    assert_eq!(count(site, "*"), 2_999);
}

test_each_release!(an_earlier_release_shares_a_store_with_this_one);
fn an_earlier_release_shares_a_store_with_this_one(release: Release) {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    let file = place.path().join("released.yaml");
    std::fs::write(&file, settings(&outside, "after: 1s, keep_local: 1s")).expect("writable");
    let mut cluster = Cluster::with_settings(&[("new", &settings(&outside, AT_ONCE))]);
    let ticket = cluster.sites[0].invite();
    let old = cluster.add("old", &["--config", &file.to_string_lossy()]);
    old.use_program(release.program());
    old.start();
    old.join_by(&ticket);
    let [new, old] = &mut cluster.sites[..] else { unreachable!() };
    new.wait("it knows what the other reads", |new| {
        new.peer("old").is_some() && get(new, "/v1/archive", &[])["notes"].is_null()
    });

    // Each release reads the objects of the other.
    ingest(&new.client(), 3_000..6_000);
    ingest(&old.client(), 6_000..9_000);
    let all = [("q", "* | stats count() as n"), ("archive", "true")];
    old.wait("all has left its disk", |old| {
        get(old, "/v1/archive", &[])["events"] == 6_000 && old.client().count("*") == 0
    });
    let list = |new: &Site| get(new, "/v1/archive", &[("objects", "true")]);
    let listed = new.wait_for("it knows all objects", list, |listed| listed["events"] == 6_000);
    let bytes = |node: &str| -> u64 {
        let of_node = listed["list"].as_array().expect("objects").iter().filter(|object| object["node"] == node);
        of_node.filter_map(|object| object["bytes"].as_u64()).sum()
    };
    if release == Release::Format5 {
        assert!(bytes("new") < bytes("old") * 9 / 10, "the same events take less room as columns: {listed}");
    }
    for site in [&*new, &*old] {
        site.wait("it reads all objects", |site| get(site, "/v1/query", &all)["rows"][0]["n"] == 6_000);
        assert!(command(site.node(), &["archive", "verify"]).status.success());
    }

    // An erasure on the old member is done only when the words have left the new member's index too.
    let index_count = indexes(&outside).len();
    assert!(index_count > 0);
    erase_the_person(old);
    assert_eq!(files_with(&outside, WHO), Vec::<PathBuf>::new());
    assert_eq!(indexes(&outside).len(), index_count);
    old.wait_equal(5_999, |old| get(old, "/v1/query", &all)["rows"][0]["n"].take());
}

test_each_release!(an_earlier_release_erases_from_objects_and_indexes_that_this_one_wrote_with_its_key);
/// As after going back to an earlier release with a backup.
fn an_earlier_release_erases_from_objects_and_indexes_that_this_one_wrote_with_its_key(release: Release) {
    let place = tempfile::tempdir().expect("a place for tests");
    let [outside, again] = ["outside", "again"].map(|name| place.path().join(name));
    [&outside, &again].into_iter().for_each(|dir| std::fs::create_dir(dir).expect("writable"));
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 3_000..6_000);
    move_all(site, &outside, "after: 1s, keep_local: 1s");
    site.stop();
    std::fs::copy(site.dir.join("node.key"), again.join("node.key")).expect("it is there");
    site.dir = again;
    site.use_program(release.program());
    site.start();
    let all = [("q", "* | stats count() as n"), ("archive", "true")];
    site.wait("it finds the objects", |site| get(site, "/v1/query", &all)["rows"][0]["n"] == 3_000);
    erase_the_person(site);
    // The release of format 5 erases from objects without local blocks after its receipt, as its guide says.
    site.wait("the words are gone", |_| files_with(&outside, WHO).is_empty());
    site.wait("nothing is wrong", |site| command(site.node(), &["archive", "status"]).status.success());
    site.wait_equal(2_999, |site| get(site, "/v1/query", &all)["rows"][0]["n"].take());
}

#[test]
fn the_age_of_retention_also_ends_events_in_cold_storage_except_held_ones() {
    let outside = tempfile::tempdir().expect("a place for tests");
    let outside = outside.path();
    let mut cluster = Cluster::with_settings(&[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 0..EVENTS);
    move_all(site, outside, AT_ONCE);
    let before = objects(outside).len();
    let hold = json!({"name": "case-7", "from": "2025-01-02T01:18:00Z", "to": "2025-01-02T01:19:00Z"});
    assert_eq!(site.post("/v1/privacy/holds", &hold.to_string()).0, 200);

    let retention = "retention: {grace: 0s, logs: {age: 1d}}";
    site.restart_with_settings(&format!("{}{retention}", settings(outside, AT_ONCE)));
    site.wait("the objects before and after the held block go", |_| objects(outside).len() == 1);
    assert!(before > 2 && indexes(outside).len() == 1);
    assert_eq!((count(site, "*"), count(site, "declined")), (500, 1));
    assert_eq!(site.delete("/v1/privacy/holds/case-7").0, 200);
    site.wait("the last one goes", |_| objects(outside).is_empty() && indexes(outside).is_empty());
    assert_eq!(count(site, "*"), 0);
}

#[test]
fn the_size_of_retention_takes_only_what_is_in_cold_storage() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    let both =
        format!("{}retention: {{grace: 0s, logs: {{size: 1MiB}}}}", settings(&outside, "after: 1s, keep_local: 100y"));
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("site", "")]);
    let site = &mut cluster.sites[0];
    ingest(&site.client(), 0..EVENTS);
    site.restart_with_settings(&both);
    site.hurry("retention waits for the store", |site| {
        let doctor = command(site.node(), &["doctor"]);
        String::from_utf8_lossy(&doctor.stdout).contains("retention is stalled")
    });
    assert_eq!(site.client().count("*"), EVENTS);

    std::fs::create_dir(&outside).expect("writable");
    site.hurry("the disk holds less", |site| site.client().count("*") < EVENTS);
    let all = [("q", "* | stats count() as n"), ("archive", "true")];
    site.wait("nothing is lost", |site| {
        let answer = get(site, "/v1/query", &all);
        answer["rows"][0]["n"] == EVENTS && answer["complete"] == true
    });
}
