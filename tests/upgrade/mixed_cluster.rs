//! Tests clusters with a member of an earlier release.

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::spans::Span;
use vigil_tests::{Cluster, Release, Site, dated_events, releases_are_available, test_each_release};

const BOARD: &str = "/v1/dashboards/board";
const SEARCH: &str = "/v1/documents/searches/errors";

/// Starts two sites of this program, and a third of the release.
fn mixed_cluster(release: Release) -> Cluster {
    let mut cluster = Cluster::start(2);
    cluster.join_released(release);
    cluster.wait_in_step();
    cluster
}

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

fn board(queries: [&str; 3]) -> Value {
    let panels = ["A", "B", "C"].iter().zip(queries).map(|(title, query)| json!({"title": title, "query": query}));
    json!({"title": "Board", "panels": panels.collect::<Vec<_>>()})
}

fn save_board(site: &Site, dashboard: &Value) {
    let base = get(site, BOARD)["base"].as_array().cloned().unwrap_or_default();
    site.put(BOARD, &json!({"dashboard": dashboard, "base": base}));
}

/// Every site must come to show this dashboard, without a conflict.
#[track_caller]
fn assert_all_show(cluster: &Cluster, dashboard: &Value) {
    for site in &cluster.sites {
        site.wait("it shows the dashboard as one version", |site| {
            let shown = get(site, BOARD);
            shown["dashboard"] == *dashboard && shown["base"].as_array().is_some_and(|base| base.len() == 1)
        });
        assert_eq!(get(site, BOARD)["conflicts"], json!([]));
    }
}

#[test]
fn edits_of_different_panels_on_disconnected_sites_survive_on_old_and_new_nodes() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = mixed_cluster(Release::LAST);
    let original = ["a", "b", "c"];
    save_board(&cluster.sites[2], &board(original));
    assert_all_show(&cluster, &board(original));

    let edited = ["first", "second", "released"];
    cluster.each_alone(|index, site| {
        let mut queries = original;
        queries[index] = edited[index];
        save_board(site, &board(queries));
    });
    assert_all_show(&cluster, &board(edited));

    let on_top_of_the_merge = board(["first", "second", "again"]);
    save_board(&cluster.sites[2], &on_top_of_the_merge);
    assert_all_show(&cluster, &on_top_of_the_merge);
}

test_each_release!(an_old_node_passes_on_a_shared_search_and_does_not_take_it_for_an_account);
fn an_old_node_passes_on_a_shared_search_and_does_not_take_it_for_an_account(release: Release) {
    let mut cluster = mixed_cluster(release);
    cluster.sites[1].stop();
    cluster.sites[0].put(SEARCH, &json!({"text": "name: Errors\nquery: level:error\n"}));
    cluster.wait_in_step();
    assert_eq!(get(&cluster.sites[2], "/v1/dashboards")["dashboards"], json!([]), "it asks for no credentials");
    cluster.sites[0].stop();
    cluster.sites[1].start();
    cluster.sites[1].wait("it has the search", |site| get(site, SEARCH)["content"]["query"] == "level:error");
}

test_each_release!(an_old_node_passes_samples_on_and_answers_for_them_after_its_upgrade);
fn an_old_node_passes_samples_on_and_answers_for_them_after_its_upgrade(release: Release) {
    let mut cluster = mixed_cluster(release);
    let up = [r#"up{job="node"} 1"#];
    cluster.sites[1].stop();
    cluster.sites[0].client().remote_write(&[Series::new("up", &[("job", "node")]).sample(now_millis(), 1.0)]);
    cluster.sites[0].client().ingest(r#"{"message":"after the samples"}"#);
    cluster.wait_in_step();
    assert_eq!(cluster.same_rows("* | fields message"), [json!({"message": "after the samples"})]);

    cluster.sites[0].stop();
    cluster.sites[1].start();
    cluster.sites[1].wait("it has the samples from the old node", |site| site.client().promql("up") == up);

    cluster.sites[1].stop();
    let old = &mut cluster.sites[2];
    old.stop();
    old.use_program(vigil_tests::vigil_bin());
    old.start();
    old.wait("it has indexed the samples", |site| site.client().promql("up") == up);
}

#[test]
fn an_old_node_keeps_its_rules_beside_metric_rules_and_does_not_make_them_unknown() {
    if !releases_are_available() {
        return;
    }
    let cluster = mixed_cluster(Release::LAST);
    let [new, _, old] = &cluster.sites[..] else { unreachable!("there are three sites") };
    let store = |site: &Site, text: &str| {
        let (_, answer) = site.post("/v1/rules", &json!({"rules": [{"text": text}], "activate": true}).to_string());
        assert_eq!(answer["refused"], json!([]), "{answer}");
    };
    let has_incident = |site: &Site, rule: &str| {
        let all = get(site, "/v1/incidents");
        all["incidents"].as_array().is_some_and(|all| all.iter().any(|incident| incident["rule"] == rule))
    };
    store(new, "groups: [{name: hosts, interval: 1s, rules: [{alert: NoneUp, expr: absent(up)}]}]");
    new.wait("the metric rule fires", |site| has_incident(site, "metrics.hosts/NoneUp"));
    cluster.wait_in_step();

    store(old, "title: Tries\nid: tries\ndetection: {words: [failed], condition: words}\nlogsource: {}\n");
    old.client().ingest(r#"{"message":"failed"}"#);
    cluster.sites.iter().for_each(|site| site.wait("the other rule fires", |site| has_incident(site, "tries")));
}

test_each_release!(the_status_names_the_member_that_cannot_read_a_rule);
fn the_status_names_the_member_that_cannot_read_a_rule(release: Release) {
    let cluster = mixed_cluster(release);
    let [new, _, old] = &cluster.sites[..] else { unreachable!("there are three sites") };
    for (feature, when) in [
        ("sliding", "count >= 5\nsliding: true"),
        ("anomaly of", "anomaly of count"),
        ("outlier by", "outlier by mix of action"),
        ("pattern of", "new pattern of message"),
    ] {
        let text = format!("title: {feature}\nid: tries\nquery: failed\ngroup-by: host\nwindow: 5m\nwhen: {when}\n");
        assert_eq!(new.post("/v1/rules", &json!({"rules": [{"text": text}], "activate": true}).to_string()).0, 200);
        let warning = format!("`{feature}`, such as tries, miss all events of released;");
        let can_read = release != Release::Format5;
        old.wait("it has the rule, which is broken unless it can read it", |site| {
            let rule = &get(site, "/v1/rules")["rules"][0];
            let is_broken = rule["state"] == "broken";
            rule["title"] == feature && rule["active_version"] == rule["version"] && is_broken != can_read
        });
        new.wait("it warns unless the other can read it", |site| {
            get(site, "/v1/status")["warnings"].to_string().contains(&warning) != can_read
        });
    }
}

test_each_release!(an_old_node_holds_and_erases_by_common_fields);
fn an_old_node_holds_and_erases_by_common_fields(release: Release) {
    let cluster = mixed_cluster(release);
    let hold = json!({"name": "case-1", "filter": "level:error host:a"});
    assert_eq!(cluster.sites[0].post("/v1/privacy/holds", &hold.to_string()).0, 200);
    cluster.sites[2].client().ingest("{\"level\":50,\"hostname\":\"a\"}\n{\"level\":30,\"hostname\":\"a\"}\n");
    cluster.sites[0].wait("it has the events", |site| site.client().count("host:a") == 2);
    cluster.wait_in_step();
    let erasure = json!({"where": "host:a", "reason": "case-2"});
    assert_eq!(cluster.sites[0].post("/v1/privacy/erase", &erasure.to_string()).0, 200);
    let old = &cluster.sites[2];
    old.wait("the event without a hold is gone", |site| site.client().count("level:30") == 0);
    old.wait("the held event is there", |site| site.client().count("level:50") == 1);
}

#[test]
fn a_rule_is_backtested_on_a_node_of_the_last_release() {
    if !releases_are_available() {
        return;
    }
    let cluster = mixed_cluster(Release::LAST);
    let old = &cluster.sites[2];
    old.client().ingest(r#"{"level":"error","message":"Traceback"}"#);
    let file = tempfile::NamedTempFile::with_suffix(".yml").expect("a place for tests");
    let rule = "title: T\nid: t\nlogsource: {product: python}\ndetection: {words: [Traceback], condition: words}\n";
    std::fs::write(&file, rule).expect("writable");
    let output =
        vigil_tests::run(&["rules", "backtest", &file.path().to_string_lossy(), "--json", "--url", &old.node().url]);
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    assert_eq!(result["events"], 1, "{output:?}");
}

test_each_release!(the_release_stores_spans_and_passes_them_on);
fn the_release_stores_spans_and_passes_them_on(release: Release) {
    let mut cluster = mixed_cluster(release);
    cluster.sites[1].stop();
    let root = Span::root(7, "web", 1_769_860_800);
    cluster.sites[0].client().export_spans(&[root.child(2, "cart"), root]);
    cluster.sites[2].wait("it finds the spans", |site| get(site, "/v1/query?q=*&class=traces")["rows"][1].is_object());
    cluster.sites[0].stop();
    cluster.sites[1].start();
    cluster.sites[1].wait("it gets them from the release", |site| site.client().service_edges() == ["web>cart 1"]);
}

test_each_release!(the_release_replicates_a_stop_and_gets_actions_only_if_it_knows_them);
fn the_release_replicates_a_stop_and_gets_actions_only_if_it_knows_them(release: Release) {
    let cluster = mixed_cluster(release);
    let site = &cluster.sites[0];
    let (status, answer) =
        site.post("/v1/actions", r#"{"actions": [{"verb": "isolate", "level": "observe", "node": "released"}]}"#);
    match release {
        Release::Format5 => assert_eq!((status, &answer["error"]["code"]), (409, &json!("cannot_act"))),
        Release::Format8 | Release::Format9 => assert_eq!(status, 200, "{answer}"),
    }
    assert_eq!(site.post("/v1/actions/stop", "{}").0, 200);
    let able_to_act = match release {
        Release::Format5 => json!(["site-a", "site-b"]),
        Release::Format8 | Release::Format9 => json!(["released", "site-a", "site-b"]),
    };
    site.wait_equal(able_to_act, |site| get(site, "/v1/actions")["stop"]["confirmed"].take());
    cluster.wait_in_step();
    assert_eq!(get(site, "/v1/actions")["stop"]["not_reached"], json!([]));
}

#[test]
fn a_member_from_before_placement_keeps_everything_and_is_no_holder() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = mixed_cluster(Release::Format5);
    cluster.join_with_settings("site-c", "");
    let send = |cluster: &Cluster, first| {
        cluster.running().for_each(|site| drop(site.client().ingest(&dated_events(first..first + 10, "any", 0))));
    };
    send(&cluster, 0);
    cluster.wait_in_step();
    cluster.sites[0].put("/v1/placement/logs", &json!({"copies": 2}));
    let upgraded = || cluster.sites.iter().enumerate().filter(|(n, _)| *n != 2).map(|(_, site)| site);
    let held = || upgraded().map(|site| site.records_here("logs")).sum::<u64>();
    cluster.sites[0].wait("the upgraded members hold two copies", |_| held() == 2 * 40);
    send(&cluster, 10);
    cluster.sites[2].wait("it holds everything", |released| released.client().count("case:any") == 80);
    cluster.sites[0].wait("also of new events", |_| held() == 2 * 80);

    let holders = cluster.sites[0].holders("logs", "released");
    assert!(holders.len() == 2 && !holders.contains(&"released".to_owned()), "{holders:?}");
    let members = cluster.sites[0].placement("logs")["members"].clone();
    assert!(members[0]["excluded"].as_str().is_some_and(|why| why.contains("earlier release")), "{members}");
    // It takes bodies that are skipped for bodies that are late.
    let peers = |released: &Site| get(released, "/v1/peers").to_string();
    let peers = cluster.sites[2].wait_for("the others are behind", peers, |peers| peers.contains("\"behind\""));
    assert!(!peers.contains("malformed"), "{peers}");
}

#[test]
fn restricted_members_and_a_release_without_them_exclude_each_other() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = mixed_cluster(Release::Format5);
    let founder = &cluster.sites[0];
    let demotion = founder.client().put("/v1/peers/site-b/role", br#"{"role": "restricted"}"#).expect("reachable");
    for refusal in [founder.post("/v1/invites", r#"{"restricted": true}"#).1, demotion.json()] {
        assert_eq!(refusal["error"]["code"], "outdated_members", "{refusal}");
    }
    let from_release = vigil_tests::run(&["invite", "--restricted", "--url", &cluster.sites[2].node().url]);
    assert!(!from_release.status.success() && from_release.stdout.is_empty(), "{from_release:?}");

    assert_eq!(founder.delete("/v1/peers/released?now=true").0, 200);
    founder.put("/v1/peers/site-b/role", &json!({"role": "restricted"}));
    let ticket = founder.invite();
    let latecomer = cluster.add("latecomer", &[]);
    latecomer.use_program(Release::Format5.program());
    latecomer.start();
    let is_refused = |(status, answer): &(u16, Value)| *status >= 400 && answer.to_string().contains("restricted");
    latecomer.wait_for("it is told why it cannot join", |site| site.join(&ticket), is_refused);
}

#[test]
fn the_last_release_holds_its_share_beside_a_restricted_member() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = mixed_cluster(Release::LAST);
    cluster.running().for_each(|site| drop(site.client().ingest(&dated_events(0..10, "any", 0))));
    cluster.wait_in_step();
    cluster.sites[2].put("/v1/placement/logs", &json!({"copies": 2}));
    let held = |site: &Site| site.records_here("logs");
    cluster.sites[0].wait_equal(2 * 30, |_| cluster.running().map(held).sum::<u64>());
    cluster.sites[2].wait("it finds every event", |released| released.client().count("case:any") == 30);

    cluster.join_restricted("branch", "");
    cluster.sites[3].client().ingest(&dated_events(0..10, "branch", 0));
    cluster.sites[2].wait("it finds the branch's events", |released| released.client().count("case:branch") == 10);
    assert_eq!(cluster.sites[3].client().count("case:any"), 0);
}
