//! Tests placement and local limits: who keeps whose events, and that copies come back.

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Site, TestClock, dated_events};

use crate::edge;
use crate::states::{first_erasure_state, is_paused};

const DAY: i64 = 86_400;
/// Events that each site takes in.
const EACH: u64 = 200;

fn name(site: &Site) -> String {
    site.cluster().expect("it runs")["name"].as_str().expect("a name").to_owned()
}

fn ingest_everywhere(cluster: &Cluster, numbers: std::ops::Range<u64>) {
    cluster.running().for_each(|site| drop(site.client().ingest(&dated_events(numbers.clone(), &name(site), 0))));
}

fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().get(path, parameters).expect("reachable").json()
}

fn count(site: &Site) -> Value {
    get(site, "/v1/query", &[("q", "case:* | stats count() as n")])
}

/// Call it once the events are in place: the first answer that admits no gap must then be right.
#[track_caller]
fn assert_complete(site: &Site, events: u64) {
    // Queries see a body a moment after the store has it.
    site.node().wait_indexed();
    let answer = site.whole_answer("/v1/query", &[("q", "case:* | stats count() as n")]);
    assert_eq!(answer["rows"][0]["n"], events, "{answer}");
}

#[test]
fn five_members_with_two_copies_each_hold_two_fifths_and_restore_them_after_a_removal() {
    let settings = [("a", "site: north"), ("b", "site: north"), ("c", "site: south"), ("d", "site: south"), ("e", "")];
    let mut cluster = Cluster::with_settings(&settings);
    // The first half is handed over, and the second never fetched.
    ingest_everywhere(&cluster, 0..EACH / 2);
    cluster.wait_in_step();
    cluster.place("logs", 2);
    ingest_everywhere(&cluster, EACH / 2..EACH);
    assert_eq!(cluster.wait_records("logs", 2 * 5 * EACH), [2 * EACH; 5]);
    let a = &cluster.sites[0];
    for (author, neighbour) in [("a", "b"), ("b", "a"), ("c", "d"), ("d", "c")] {
        let holders = a.holders("logs", author);
        assert!(holders.len() == 2 && holders[0] == author && holders[1] != neighbour, "{holders:?}");
    }
    let alone = count(a);
    assert_eq!((&alone["complete"], &alone["rows"][0]["n"]), (&json!(false), &json!(2 * EACH)), "{alone}");
    let audit = get(a, "/v1/query", &[("q", "event.action:=placement.set"), ("class", "audit")]);
    assert_eq!(audit["rows"][0]["placement.copies"], "2", "{audit}");

    // Only the holder can confirm a copy.
    let confirm = |replicas: u8, timeout: &str| {
        let path = format!("/v1/ingest?replicas={replicas}&timeout={timeout}");
        a.client().post(&path, &[], b"{\"message\":\"confirmed\"}\n").expect("reachable").status
    };
    assert_ne!(confirm(2, "2s"), 200);
    assert_eq!(confirm(1, "50s"), 200);

    let (status, removed) = a.delete("/v1/peers/e");
    assert_eq!(status, 200, "{removed}");
    cluster.sites[4].stop();
    cluster.sites[0]
        .wait("the removed member has two other holders", |a| !a.holders("logs", "e").contains(&"e".into()));
    cluster.wait_records("logs", 2 * (5 * EACH + 2));

    // What a member dropped comes back, and is found once, also by an index that is built anew.
    assert_eq!(cluster.sites[1].delete("/v1/placement/logs").0, 200);
    cluster.wait_records("logs", 4 * (5 * EACH + 2));
    cluster.running().for_each(|site| assert_complete(site, 5 * EACH));
    cluster.sites[2].stop();
    std::fs::remove_dir_all(cluster.sites[2].dir.join("index")).expect("an index");
    cluster.sites[2].start();
    assert_complete(&cluster.sites[2], 5 * EACH);
    let verified = vigil_tests::run(&["audit", "verify", "--url", &cluster.sites[2].node().url]);
    assert!(verified.status.success(), "{verified:?}");
}

#[test]
fn every_member_answers_like_a_full_replica_until_both_holders_are_down() {
    let mut cluster =
        Cluster::asking_members(&["site-a", "site-b", "site-c", "site-d", "site-e"].map(|name| (name, "")));
    ingest_everywhere(&cluster, 0..EACH);
    cluster.wait_in_step();
    let queries = [
        "case:* | stats by (case) count() as n, sum(n) as total | sort by (case)",
        "n:>150 | stats count_uniq(message) as different, max(n) as highest",
        "case:* | sort by (n desc, case) | limit 12 | fields case, n, _id",
        "case:* | limit 25",
        "n:=42 | uniq by (case) | sort by (case)",
    ];
    cluster.sites[0].wait_equal(5 * EACH, |site| site.records_here("logs"));
    let of_full_replica = queries.map(|query| cluster.sites[0].client().rows(query));
    let assert_same = |cluster: &Cluster| {
        for (query, rows) in queries.iter().zip(&of_full_replica) {
            let has_rows = |answer: &Value| {
                assert!(answer["rows"] == json!(rows) || answer["complete"] == false, "{query}: {answer}");
                answer["rows"] == json!(rows)
            };
            for site in cluster.running() {
                site.wait_for(query, |site| get(site, "/v1/query", &[("q", query), ("limit", "10000")]), has_rows);
            }
        }
    };
    cluster.place("logs", 2);
    assert_eq!(cluster.wait_records("logs", 2 * 5 * EACH), [2 * EACH; 5]);
    cluster.running().for_each(|site| assert_complete(site, 5 * EACH));
    assert_same(&cluster);

    let [_, second] = &cluster.sites[0].holders("logs", "site-e")[..] else { panic!("two holders") };
    let second = cluster.sites.iter().position(|site| name(site) == *second).expect("a member");
    cluster.sites[4].kill();
    assert_same(&cluster);

    cluster.sites[second].kill();
    for site in cluster.running() {
        let answer = site.wait_for("the other holders answer", count, |answer| answer["rows"][0]["n"] == 4 * EACH);
        assert_eq!(answer["complete"], false, "{answer}");
        let unanswered = answer["missing"].as_array().into_iter().flatten().filter(|it| it["kind"] == "no_holder");
        let named: Vec<_> = unanswered.map(|it| (&it["node"], &it["behind_events"])).collect();
        assert_eq!(named, [(&json!("site-e"), &json!(EACH))], "{answer}");
    }
}

#[test]
fn a_silent_holder_gets_a_stand_in_and_too_few_copies_raise_an_incident() {
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("site-a", ""), ("site-b", ""), ("site-c", "")]);
    ingest_everywhere(&cluster, 0..EACH);
    let now = now_millis();
    for site in &cluster.sites {
        site.client().remote_write(&[Series::new("up", &[("host", &name(site))]).sample(now, 1.0)]);
    }
    cluster.wait_in_step();
    let samples = cluster.sites[0].records_here("metrics");
    cluster.place("logs", 2);
    cluster.place("metrics", 2);
    cluster.wait_records("logs", 2 * 3 * EACH);
    cluster.wait_records("metrics", 2 * samples);

    // An erasure reaches the holders, and what it destroyed does not come back with the copies.
    let erase = json!({"where": "n:=7", "reason": "asked for", "no_late": true});
    let (status, request) = cluster.sites[0].post("/v1/privacy/erase", &erase.to_string());
    assert!(status < 300, "{request}");
    cluster.sites[0].wait_equal("done", first_erasure_state);
    let events = 3 * (EACH - 1);
    cluster.wait_records("logs", 2 * events);

    cluster.sites[2].kill();
    let a = &cluster.sites[0];
    a.put("/v1/placement/logs", &json!({"copies": 2, "restore_after_s": 5}));
    a.put("/v1/placement/metrics", &json!({"copies": 3, "restore_after_s": 5}));
    cluster.running().for_each(|site| site.wait("it holds all logs", |site| site.records_here("logs") == events));
    for site in cluster.running() {
        site.wait("it has all series again", |site| site.client().promql_at("count(up)", now) == ["{} 3"]);
        site.wait_equal(events, |site| count(site)["rows"][0]["n"].take());
    }
    let is_open = |site: &Site| get(site, "/v1/incidents", &[]).to_string().contains("vigil.member.too_few_copies");
    a.hurry("an incident opens", is_open);
    let doctor =
        |a: &Site| String::from_utf8_lossy(&vigil_tests::run(&["doctor", "--url", &a.node().url]).stdout).into_owned();
    let shortfall = "the metrics of site-a have too few copies: only 2 of 3 members";
    a.wait_for("doctor names the shortfall", doctor, |text| text.contains(shortfall));
    let metrics = |a: &Site| a.client().get("/metrics", &[]).expect("reachable").text;
    a.wait_for("the logs are whole", metrics, |text| text.contains("vigil_placement_short_authors{class=\"logs\"} 0"));

    cluster.sites[2].start();
    cluster.wait_records("logs", 2 * events);
    cluster.sites[0].wait("the problem ends", |site| !get(site, "/v1/status", &[]).to_string().contains("too few"));
}

#[test]
fn small_members_drop_old_events_of_others_but_never_on_the_strength_of_each_other() {
    let small = "storage: {peer_age: 7d}";
    let mut cluster = Cluster::with_settings(&[("one", ""), ("two", ""), ("gone", "")]);
    let send = |site: &Site, days| drop(site.client().ingest(&dated_events(0..10, &name(site), days * DAY)));
    cluster.sites.iter().for_each(|site| send(site, -30));
    cluster.sites.iter().for_each(|site| send(site, 0));
    cluster.wait_in_step();
    // While one of the two still ran without the limit, the other could rely on it.
    cluster.sites.iter_mut().for_each(|site| drop(site.stop()));
    for site in &mut cluster.sites[..2] {
        site.write_settings(small);
        site.start();
    }

    // Each drops only the other's old events, which their author confirms. Nobody confirms those of `gone`.
    cluster.running().for_each(|site| site.wait("old events go", |site| site.records_here("logs") < 60));
    assert_eq!(cluster.running().map(|site| site.records_here("logs")).collect::<Vec<_>>(), [50, 50]);
    cluster.sites[2].start();
    for site in &cluster.sites[..2] {
        site.wait("those of the third go too", |site| site.records_here("logs") == 40);
    }
    assert_eq!(cluster.sites[2].records_here("logs"), 60);

    cluster.sites[0].restart_with_settings("");
    cluster.sites[0].wait("without the limit, they come back", |site| site.records_here("logs") == 60);
    assert_complete(&cluster.sites[0], 60);
}

#[test]
fn a_small_disk_keeps_its_own_events_and_the_newest_of_others() {
    let small = format!("storage: {{max_disk: {}, when_full: drop_peers}}\nindex: {{memory: 16MiB}}", edge::MAX);
    let cluster = Cluster::with_settings(&[("big", ""), ("small", &small)]);
    let [big, small] = &cluster.sites[..] else { panic!("two sites") };
    small.client().ingest(&dated_events(0..EACH, "own", -DAY));
    let is_here = |filter: &str| small.client().count(filter) > 0;
    for round in 0..13 {
        let mut batches = round * 10..(round + 1) * 10;
        let newest = batches.end * edge::BATCH - 1;
        assert!(batches.all(|batch| edge::send(&big.client(), batch * edge::BATCH)));
        small.wait("the newest events arrive", |_| is_here(&format!("host:edge n:={newest}")));
        small.wait("it has room for its own", |small| edge::send(&small.client(), (1_000 + round) * edge::BATCH));
    }
    assert_eq!((is_here("case:own"), is_here("host:edge n:=0")), (true, false));
    let sent = EACH + (130 + 13) * edge::BATCH;
    big.wait_equal(sent, |big| big.records_here("logs"));
    assert!(small.records_here("logs") < sent);
}

#[test]
fn late_events_of_an_earlier_erasure_are_erased_on_every_holder() {
    let cluster = Cluster::start(3);
    let event = "{\"user\":\"anna\"}\n";
    let requester = &cluster.sites[0];
    requester.client().ingest(event);
    cluster.wait_in_step();
    let erase = json!({"where": "user:=anna", "reason": "asked for"});
    let (status, request) = requester.post("/v1/privacy/erase", &erase.to_string());
    assert!(status < 300, "{request}");
    requester.wait_equal("done", first_erasure_state);

    cluster.place("logs", 2);
    cluster.running().for_each(|site| drop(site.client().ingest(event)));
    cluster.running().for_each(|site| site.wait("its own is erased", |site| site.client().count("user:=anna") == 0));
}

#[test]
fn a_removal_relies_on_no_copy_of_a_member_that_is_offline_or_leaving() {
    let mut cluster = Cluster::start(4);
    cluster.place("logs", 2);
    ingest_everywhere(&cluster, 0..EACH);
    cluster.wait_records("logs", 2 * 4 * EACH);
    let holder_of = |author: &str| cluster.sites[0].holders("logs", author)[1].clone();
    let first = holder_of("site-d");
    let second = holder_of(&first);
    cluster.sites[3].stop();
    let leaving = cluster.running().find(|site| name(site) == first).expect("it runs");
    let remover = cluster.running().find(|site| ![&first, &second].contains(&&name(site))).expect("a third member");
    remover.wait("the author is offline", |site| count(site)["missing"].to_string().contains("offline"));

    let assert_refused = |holder: &str, uncounted: &str| {
        let (status, refusal) = remover.delete(&format!("/v1/peers/{holder}"));
        assert_eq!(status, 409, "{refusal}");
        let message = refusal.to_string();
        let named = message.split_once("not counting members that are offline or leaving");
        assert!(named.is_some_and(|(_, names)| names.contains(uncounted)), "{refusal}");
    };
    std::thread::scope(|scope| {
        scope.spawn(|| assert_refused(&first, "site-d"));
        leaving.wait("it stops accepting events", is_paused);
        assert_refused(&second, &first);
    });
}

#[test]
fn events_that_a_keep_rule_saves_are_found_by_a_member_that_handed_them_over() {
    let cluster = Cluster::asking_members(&["a", "b", "c"].map(|name| (name, "")));
    for case in ["expired", "kept"] {
        cluster.sites[0].client().ingest(&dated_events(0..10, case, -3 * DAY));
    }
    cluster.running().for_each(|site| site.wait_equal(20, |site| site.records_here("logs")));
    cluster.place("logs", 2);
    cluster.wait_records("logs", 2 * 20);
    let asking = cluster.running().find(|site| site.records_here("logs") == 0).expect("one has handed them over");

    let retention = |keep_age| {
        format!("retention: {{grace: 0s, logs: {{age: 1d}}, keep: [{{where: 'case:kept', age: {keep_age}}}]}}")
    };
    cluster.running().for_each(|site| site.write_settings(&retention("30d")));
    cluster.wait_records("logs", 2 * 10);
    assert_complete(asking, 10);

    cluster.running().for_each(|site| site.write_settings(&retention("2d")));
    cluster.wait_records("logs", 0);
    assert_complete(asking, 0);
}
