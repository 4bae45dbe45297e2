//! Tests placement together with retention, full disks and the loss of holders.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{
    Cluster, Release, Site, TestClock, dated_events, releases_are_available, run, throughout, unsettled,
};

use crate::edge;
use crate::remote::failures::{freeze, signal};
use crate::states::peer_state;

/// From now back to about the year 2001.
const LONG_AGO_S: i64 = -25 * 365 * 86_400;
pub(crate) const EXPIRY: &str = "retention: {grace: 0s, logs: {age: 30d}, traces: {age: 10s}}";
const EXPIRY_WITH_KEEP_RULE: &str =
    "retention: {grace: 0s, logs: {age: 30d}, traces: {age: 10s}, keep: [{where: 'case:kept', age: 20000d}]}";
pub(crate) const COUNT: &str = "* | stats count() as n";

fn name(site: &Site) -> String {
    site.cluster().expect("it runs")["name"].as_str().expect("a name").to_owned()
}

fn index_of(cluster: &Cluster, wanted: &str) -> usize {
    cluster.sites.iter().position(|site| site.runs() && name(site) == wanted).expect("a running member")
}

fn count(site: &Site) -> Value {
    site.client().get("/v1/query", &[("q", COUNT)]).expect("reachable").json()
}

/// Returns the states of the copies of an author's logs.
fn copy_states(site: &Site, author: &str) -> Vec<Value> {
    let placement = site.placement("logs");
    let of_author = placement["authors"].as_array().into_iter().flatten().filter(|it| it["name"] == author);
    of_author.flat_map(|it| it["holders"].as_array().into_iter().flatten()).map(|it| it["state"].clone()).collect()
}

/// Takes up most of a small disk, so that a few batches fill the rest.
fn add_ballast(site: &Site) {
    let ballast = std::fs::File::create(site.dir.join("ballast")).expect("writable");
    ballast.set_len(edge::MAX / 8 * 7).expect("a sparse file");
}

/// Sends events of long ago that expire, each in a block of its own between others that are kept. There are more such gaps
/// than gossip reports. A short age for another class makes retention run often.
pub(crate) fn send_expiring_between_kept(site: &Site, kept_offset_s: i64) {
    // The author marks its first expiry at once, and later ones only after an hour.
    for rounds in [0..1, 1..12] {
        for round in rounds.clone() {
            site.client().ingest(&dated_events(round..round + 1, "kept", kept_offset_s));
            site.client().ingest(&dated_events(round..round + 1, "gone", LONG_AGO_S));
        }
        site.hurry("the old events expire", |site| site.records_here("logs") == rounds.end);
    }
}

#[test]
fn events_that_expire_before_their_neighbours_leave_no_copy_missing() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &["a", "b", "c"].map(|name| (name, EXPIRY)));
    cluster.place("logs", 2);
    let a = &cluster.sites[0];
    send_expiring_between_kept(a, 0);
    a.hurry("they expire on the holder", |_| cluster.running().map(|it| it.records_here("logs")).sum::<u64>() == 24);
    // A lack of the last seconds is never shown.
    clock.advance(Duration::from_secs(6));
    for site in cluster.running() {
        site.wait_equal(vec![json!("complete"); 2], |site| copy_states(site, "a"));
    }
}

#[test]
fn a_new_member_does_not_wait_for_expired_events_of_a_removed_author() {
    let retention = EXPIRY_WITH_KEEP_RULE;
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("a", retention), ("b", retention)]);
    send_expiring_between_kept(&cluster.sites[1], LONG_AGO_S);
    cluster.sites[0].hurry("they expire on the other member", |a| a.records_here("logs") == 12);
    assert_eq!(cluster.sites[0].delete("/v1/peers/b").0, 200);
    cluster.sites.remove(1).stop();

    cluster.join_with_settings("new", retention);
    let new = &cluster.sites[1];
    new.wait_equal(12, |new| new.records_here("logs"));
    new.wait("it has caught up", |new| new.peer("a").is_some_and(|a| a["state"] == "in step"));
    cluster.sites[0].wait("it is not behind", |a| a.peer("new").is_some_and(|new| new["state"] == "in step"));
}

#[test]
fn members_with_free_disk_hold_their_shares_and_fetch_the_rest_again() {
    let retention = "retention: {logs: {age: 30d}, free_disk: 1MiB}";
    let cluster = Cluster::with_settings(&["a", "b", "c"].map(|name| (name, retention)));
    cluster.running().for_each(|site| drop(site.client().ingest(&dated_events(0..100, "any", 0))));
    cluster.wait_in_step();
    cluster.place("logs", 2);
    assert_eq!(cluster.wait_records("logs", 2 * 300), [200; 3]);
    assert_eq!(cluster.sites[0].delete("/v1/placement/logs").0, 200);
    cluster.wait_records("logs", 3 * 300);
}

/// Returns three members of which `a` has 100 events with two copies, and the indexes of the other holder and of the third.
fn with_two_holders() -> (Cluster, usize, usize) {
    let cluster = Cluster::asking_members(&["a", "b", "c"].map(|name| (name, "query: {holder_timeout: 1h}")));
    // The third member hands over the first half, and never fetches the second.
    cluster.sites[0].client().ingest(&dated_events(0..50, "any", 0));
    cluster.running().for_each(|site| site.wait_equal(50, |site| site.records_here("logs")));
    cluster.place("logs", 2);
    cluster.sites[0].client().ingest(&dated_events(50..100, "any", 0));
    cluster.wait_records("logs", 200);
    let holder = index_of(&cluster, &cluster.sites[0].holders("logs", "a")[1]);
    (cluster, holder, 3 - holder)
}

#[test]
fn the_other_holder_answers_within_a_short_timeout() {
    let (cluster, holder, third) = with_two_holders();
    let asking = &cluster.sites[third];
    let preferred = asking.whole_answer("/v1/query", &[("q", COUNT)])["answered_by"][1].clone();
    let frozen = &cluster.sites[if preferred == "a" { 0 } else { holder }];
    freeze(frozen);
    // It ends before the frozen member counts as offline.
    let answer = asking.client().get("/v1/query", &[("q", COUNT), ("timeout", "2s")]).expect("reachable");
    signal(frozen, "-CONT");
    assert_eq!((answer.status, &answer.json()["rows"][0]["n"]), (200, &json!(100)), "{}", answer.text);
}

#[test]
fn the_last_holder_is_removed_only_with_now_and_its_loss_can_be_accepted() {
    let (mut cluster, holder, third) = with_two_holders();
    let holder_name = name(&cluster.sites[holder]);
    cluster.sites[0].kill();
    cluster.sites[holder].kill();
    let assert_refused = |site: &Site, member: &str| {
        site.wait_equal("offline", |site| peer_state(site, "a"));
        site.wait_equal("offline", |site| peer_state(site, &holder_name));
        let (status, refusal) = site.delete(&format!("/v1/peers/{member}"));
        assert!(status == 409 && refusal.to_string().contains("100 events would be lost"), "{status} {refusal}");
    };
    assert_refused(&cluster.sites[third], "a");
    // After a restart, it has no report of what the two hold.
    cluster.sites[third].stop();
    cluster.sites[third].start();
    let left = &cluster.sites[third];
    assert_refused(left, &holder_name);
    assert_eq!(left.delete(&format!("/v1/peers/{holder_name}?now=true")).0, 200);
    let (status, refusal) = left.post("/v1/placement/losses", "{}");
    assert!(status == 409 && refusal.to_string().contains("a is not connected"), "{status} {refusal}");
    assert_eq!(left.delete("/v1/peers/a?now=true").0, 200);

    cluster.sites.retain(Site::runs);
    cluster.join_with_settings("new", "");
    let left = &cluster.sites[0];
    left.wait_equal(vec![json!("lost"); 2], |site| copy_states(site, "a"));
    let command = |words: &[&str]| {
        let output = run(&[words, &["--url", &left.node().url]].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    assert!(command(&["placement"]).contains("no copy is left"));
    assert!(command(&["placement", "accept-loss", "--dry-run"]).contains("lost: 100 events in the logs of a, from "));
    assert_eq!(count(left)["complete"], false);

    assert!(command(&["placement", "accept-loss", "--yes"]).contains("The loss is recorded"));
    left.client().ingest(&dated_events(0..7, "later", 0));
    for site in cluster.running() {
        let is_whole = |answer: &Value| answer["complete"] == true && answer["rows"][0]["n"] == 7;
        let answer = site.wait_for("the answer is complete", count, is_whole);
        let [gap] = &answer["missing"].as_array().expect("a list")[..] else { panic!("{answer}") };
        assert_eq!((&gap["kind"], &gap["node"], &gap["behind_events"]), (&json!("lost"), &json!("a"), &json!(100)));
        site.wait_equal(vec![json!("complete"); 2], |site| copy_states(site, "a"));
    }
    assert!(command(&["query", COUNT]).contains("gap: a: lost: the loss of its logs in blocks "));
    let files = tempfile::tempdir().expect("a place for tests");
    let [rows, rule] = ["rows.csv", "rule.yml"].map(|name| files.path().join(name).display().to_string());
    std::fs::write(&rule, "title: Any\nid: any\nquery: case:any\nwindow: 1m\nwhen: count > 5\n").expect("writable");
    for words in [&["export", "--file", &rows][..], &["values", "case"], &["fields"], &["rules", "backtest", &rule]] {
        assert!(command(words).contains("a: lost: the loss of its logs"), "{words:?}");
    }
    assert!(command(&["placement"]).contains("some are lost, as accepted on"));
    assert!(command(&["placement", "accept-loss", "--yes"]).contains("No events are lost"));
    let url = &left.node().url;
    let subscribed = run(&["subscribe", "all", "*", "--from-start", "--limit", "7", "--json", "--url", url]);
    assert_eq!(subscribed.status.code(), Some(6), "a subscription passes the loss: {subscribed:?}");
    assert!(
        String::from_utf8_lossy(&subscribed.stderr).contains("up to 100 events: events of a are lost"),
        "{subscribed:?}"
    );
    assert_ne!(left.doctor("remote queries")["verdict"], "warning");
}

#[test]
fn events_that_turn_up_after_their_loss_was_accepted_are_guarded_again() {
    let (mut cluster, holder, third) = with_two_holders();
    let files = tempfile::tempdir().expect("a place for tests");
    let [whole, later] = ["whole.vigil", "later.vigil"].map(|name| files.path().join(name).display().to_string());
    let vigil = |site: &Site, words: &[&str]| run(&[words, &["--url", &site.node().url]].concat());
    assert!(vigil(&cluster.sites[0], &["export", "--node", "a", "--file", &whole]).status.success());
    cluster.wait_same_headers();
    let holder_name = name(&cluster.sites[holder]);
    cluster.sites[0].kill();
    cluster.sites[holder].kill();
    let left = &cluster.sites[third];
    left.wait_equal("offline", |site| peer_state(site, "a"));
    let exported = vigil(left, &["export", "--class", "audit", "--file", &later]);
    assert!(String::from_utf8_lossy(&exported.stderr).contains("may lack the latest events of a"), "{exported:?}");

    for gone in ["a", &holder_name] {
        assert_eq!(left.delete(&format!("/v1/peers/{gone}?now=true")).0, 200);
    }
    assert_eq!(left.post("/v1/placement/losses", "{}").1["accepted"], true);
    let shows_loss = |site: &Site| site.placement("logs").to_string().contains("loss_accepted_at");
    left.wait("the loss is shown", shows_loss);
    left.wait("the events are back", |left| {
        vigil(left, &["import", &whole]).status.success() && left.records_here("logs") == 100
    });
    left.wait("the loss is withdrawn", |left| !shows_loss(left));
}

#[test]
fn the_age_of_the_remover_does_not_excuse_the_loss_of_what_another_member_keeps() {
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("a", EXPIRY), ("b", "")]);
    cluster.sites[1].client().ingest(&dated_events(0..10, "old", LONG_AGO_S));
    cluster.sites[1].client().ingest(&dated_events(0..1, "new", 0));
    cluster.sites[0].hurry("the old events expire here", |a| a.records_here("logs") == 1);
    cluster.sites[1].kill();
    cluster.sites[0].wait_equal("offline", |site| peer_state(site, "b"));
    let (status, refusal) = cluster.sites[0].delete("/v1/peers/b");
    assert!(status == 409 && refusal.to_string().contains("10 events would be lost"), "{status} {refusal}");
}

#[test]
fn kept_events_whose_holders_are_gone_are_lost_and_not_expired() {
    let backups = tempfile::tempdir().expect("a place for tests");
    let settings = format!("{EXPIRY_WITH_KEEP_RULE}\nbackup: {{to: '{}'}}", backups.path().display());
    let mut cluster = Cluster::asking_members(&["a", "b", "c"].map(|name| (name, settings.as_str())));
    cluster.place("logs", 2);
    cluster.sites[0].client().ingest(&dated_events(0..10, "kept", LONG_AGO_S));
    cluster.wait_records("logs", 20);
    cluster.wait_same_headers();
    let holders = cluster.sites[0].holders("logs", "a");
    let holder = index_of(&cluster, &holders[1]);
    cluster.sites[0].kill();
    cluster.sites[holder].kill();
    let left = &cluster.sites[3 - holder];
    for holder in holders {
        assert_eq!(left.delete(&format!("/v1/peers/{holder}?now=true")).0, 200);
    }
    // Missing bodies are looked at every three seconds.
    throughout(Duration::from_secs(8), "the events are not given up", || count(left)["complete"] == false);

    let back_up = || run(&["backup", "--cluster", "--url", &left.node().url]).status.code();
    assert_eq!(back_up(), Some(6));
    assert_eq!(left.post("/v1/placement/losses", "{}").1["lost"][0]["events"], 10);
    assert_eq!(back_up(), Some(0));
}

#[test]
fn copies_move_from_a_full_holder_to_an_empty_member() {
    let mut cluster = Cluster::with_clock(&TestClock::start(), &[("a", ""), ("b", ""), ("c", "")]);
    cluster.place("logs", 2);
    let small = index_of(&cluster, &cluster.sites[0].holders("logs", "a")[1]);
    let empty = 3 - small;
    let settings = format!("storage: {{max_disk: {}}}\nindex: {{memory: 16MiB}}", edge::MAX);
    cluster.sites[small].restart_with_settings(&settings);
    let _unsettled = unsettled("the full holder cannot catch up");
    add_ballast(&cluster.sites[small]);
    // Meanwhile the copies have nowhere to go.
    cluster.sites[empty].stop();
    let (a, small_site) = (&cluster.sites[0], &cluster.sites[small]);
    let refuses = |site: &Site| site.client().post("/v1/ingest", &[], b"own\n").expect("reachable").status == 507;
    let mut sent = 0;
    while !refuses(small_site) {
        assert!(sent < 100 * edge::BATCH && edge::send(&a.client(), sent));
        sent += edge::BATCH;
    }

    cluster.sites[empty].start();
    let [a, small, empty] = [0, small, empty].map(|index| &cluster.sites[index]);
    let new_holder = name(empty);
    a.hurry("the copies are assigned anew", |a| {
        // A clock that outruns the messages makes members look offline.
        a.wait("it hears from the empty member", |a| peer_state(a, &new_holder) != "offline");
        a.holders("logs", "a") == ["a", &new_holder]
    });
    empty.wait("they arrive", |empty| empty.records_here("logs") >= sent);
    small.wait("it takes its own events again", |small| !refuses(small) && small.records_here("logs") < edge::BATCH);
}

#[test]
fn a_release_that_knows_only_the_ring_keeps_its_share_while_others_move() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::asking_members(&["a", "b", "c", "d"].map(|name| (name, "")));
    cluster.join_released(Release::Format8);
    cluster.place("logs", 2);
    let holder_of = |author: &str| cluster.sites[0].holders("logs", author)[1].clone();
    // On the ring, the large senders follow the release, and the second of them also keeps the events of the first.
    let first = holder_of("released");
    let second = holder_of(&first);
    let [released, first_site, second_site] =
        ["released", &first, &second].map(|it| &cluster.sites[index_of(&cluster, it)]);
    released.client().ingest(&dated_events(0..10, "released", 0));
    // The same batch at a second member would be a retry.
    for (site, mut batches) in [(first_site, 0..3), (second_site, 3..6)] {
        assert!(batches.all(|batch| edge::send(&site.client(), batch * edge::BATCH)));
    }
    cluster.sites[0].wait("the first one's copies move", |site| site.holders("logs", &first)[1] != second);
    second_site.wait_equal(3 * edge::BATCH, |site| site.records_here("logs"));
    assert_eq!(holder_of("released"), first);
    assert_eq!(released.records_here("logs"), 10);
    for site in cluster.running() {
        let is_whole = |answer: &Value| answer["complete"] == true && answer["rows"][0]["n"] == 6 * edge::BATCH + 10;
        site.wait_for("it finds every event", count, is_whole);
    }
}

#[test]
fn an_edge_node_drops_nothing_before_it_has_the_copies_that_the_rule_asks_for() {
    an_edge_node_waits_for_two_copies_after(|cluster| cluster.place("logs", 2));
}

#[test]
fn an_edge_node_drops_nothing_under_a_legal_hold_before_two_members_have_it() {
    an_edge_node_waits_for_two_copies_after(|cluster| {
        let hold = json!({"name": "case-7", "filter": "case:held"});
        assert_eq!(cluster.sites[2].post("/v1/privacy/holds", &hold.to_string()).0, 200);
        cluster.wait_same_headers();
    });
}

fn an_edge_node_waits_for_two_copies_after(require_them: impl FnOnce(&Cluster)) {
    let settings = format!("profile: edge\nstorage: {{max_disk: {}}}\nindex: {{memory: 16MiB}}", edge::MAX);
    let mut cluster = Cluster::with_settings(&[("a", ""), ("b", ""), ("edge", &settings)]);
    require_them(&cluster);
    cluster.sites[1].stop();
    add_ballast(&cluster.sites[2]);
    let edge_site = &cluster.sites[2];
    let accepted = (0..40).take_while(|batch| edge::send(&edge_site.client(), batch * edge::BATCH)).count() as u64;
    assert!(accepted < 40 && edge_site.records_here("logs") >= accepted * edge::BATCH, "{accepted} batches");

    cluster.sites[1].start();
    let edge_site = &cluster.sites[2];
    edge_site.wait("it drops what both hold", |site| site.records_here("logs") < accepted * edge::BATCH);
    edge_site.wait("it takes events again", |site| edge::send(&site.client(), accepted * edge::BATCH));
}
