//! Tests that an upgrade changes no filter, and that whoever writes one learns what it does.

use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster, Release, Site, releases_are_available};

/// Returns all combinations of the ways in which senders write these fields.
pub(crate) fn events() -> String {
    let choices = [
        [r#""service":"hr""#, r#""service.name":"hr""#, r#""app":"shop""#],
        [r#""level":50"#, r#""severity":"WARNING""#, r#""level":"info""#],
        [r#""target":[{"id":"al"},{"id":"bo"}]"#, r#""target":{"id":"bo"}"#, r#""target":[{"kind":"bo"}]"#],
        [r#""note":"\u001b[31mred\u001b[0m""#, r#""note":"red""#, r#""note":"blue""#],
    ];
    let event = |n: usize| {
        let members: Vec<&str> = choices.iter().zip([1, 3, 9, 27]).map(|(ways, step)| ways[n / step % 3]).collect();
        format!("{{\"n\":{n},{}}}\n", members.join(","))
    };
    (0..81).map(event).collect()
}

fn become_admin(site: &mut Site) {
    let (_, admin) = site.post("/v1/tokens", r#"{"name":"root","role":"admin"}"#);
    site.use_token(admin["secret"].as_str().expect("a secret"));
    site.wait("the token is valid", |site| site.cluster().is_some());
}

fn create_reader(site: &Site, name: &str, filter: &str) -> (u16, Value) {
    site.post("/v1/tokens", &json!({"name": name, "role": "reader", "filter": filter}).to_string())
}

fn count_as(token: &Value, site: &Site) -> u64 {
    let client = Client::with_token(&site.node().url, token["secret"].as_str().expect("a secret"));
    site.wait("the token is valid", |_| {
        client.get("/v1/query", &[("q", "*")]).is_ok_and(|answer| answer.status == 200)
    });
    client.count("n:*")
}

/// Upgrades a node with a filter in its settings `file` and another in a token. Returns it with that token.
fn upgraded_from(release: Release, file: &Path) -> (Cluster, Value) {
    std::fs::write(file, "pipeline: [drop: 'service:=shop']\n").expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("a", &["--config", &file.to_string_lossy()]);
    site.use_program(release.program());
    site.start();
    become_admin(site);
    let (_, token) = create_reader(site, "old", "service:=hr target.id:=bo");
    site.stop();
    site.use_program(vigil_tests::vigil_bin());
    site.start();
    (cluster, token)
}

fn warnings(site: &Site, path: &str) -> usize {
    site.client().get(path, &[]).expect("reachable").text.matches("only the stored field").count()
}

#[test]
fn filters_with_the_meaning_of_a_search_keep_it_after_an_upgrade() {
    if !releases_are_available() {
        return;
    }
    let place = tempfile::tempdir().unwrap();
    let (cluster, old) = upgraded_from(Release::Format9, &place.path().join("a.yaml"));
    let site = &cluster.sites[0];
    assert_eq!(site.client().ingest(&events())["accepted"], 54);
    assert_eq!(count_as(&old, site), 36);
    assert_eq!((warnings(site, "/v1/tokens"), warnings(site, "/v1/status")), (0, 0));
}

#[test]
fn an_upgrade_changes_no_filter_and_says_where_it_differs() {
    if !releases_are_available() {
        return;
    }
    let place = tempfile::tempdir().unwrap();
    let (mut cluster, old) = upgraded_from(Release::Format8, &place.path().join("a.yaml"));
    let site = &mut cluster.sites[0];
    assert_eq!(site.client().ingest(&events())["accepted"], 81);
    let (_, new) = create_reader(site, "new", "service:=hr target.id:=bo");
    assert_eq!((count_as(&old, site), count_as(&new, site)), (9, 36));
    assert_eq!(new["filter"], old["filter"]);
    assert_eq!((warnings(site, "/v1/tokens"), warnings(site, "/v1/status")), (1, 1));

    site.stop();
    site.set("VIGIL_FILTERS__MEANING", "search");
    site.start();
    assert_eq!(site.client().ingest(&events())["accepted"], 54);
    assert_eq!(warnings(site, "/v1/status"), 0);
}

#[test]
fn a_filter_that_an_older_member_would_misread_is_refused() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.sites[0].client().ingest(&events());
    cluster.join_released(Release::Format8);
    cluster.wait_in_step();
    become_admin(&mut cluster.sites[0]);
    let (status, refusal) = create_reader(&cluster.sites[0], "plain", "service:=hr");
    assert!(status == 409 && refusal.to_string().contains("released runs an earlier release"), "{refusal}");
    let (_, token) = create_reader(&cluster.sites[0], "explicit", "common(service):=hr");
    for site in &cluster.sites {
        site.wait("it applies the filter", |site| count_as(&token, site) == 54);
    }
}

#[test]
fn dedupe_applies_to_a_keyed_request_once() {
    let cluster = Cluster::with_settings(&[("a", "pipeline: [dedupe]")]);
    let client = cluster.sites[0].client();
    let send = |key: &str| client.post("/v1/ingest", &[("idempotency-key", key)], b"same\nsame\n").unwrap().text;
    let accepted = |key: &str| serde_json::from_str::<Value>(&send(key)).unwrap()["accepted"].as_u64();
    assert_eq!([accepted("k"), accepted("k"), accepted("other")], [Some(1), Some(1), Some(0)]);
}

#[test]
fn other_query_languages_test_the_fields_that_they_show() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"_msg":"alpha","message":"beta","traceId":"abc","service":"shop","host":"web-7.example.com"}"#);
    let finds = |path: &str, query: &str| {
        let form = format!("query={query}");
        let answer =
            client.post(path, &[("content-type", "application/x-www-form-urlencoded")], form.as_bytes()).unwrap();
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.text.contains("web-7")
    };
    assert!(finds("/select/logsql/query", "alpha") && !finds("/select/logsql/query", "beta"));
    assert!(finds("/loki/api/v1/query_range", r#"{service_name="shop"} | trace_id="abc""#));
    let hosts: Vec<String> = (0..2_000).map(|number| format!(r"web-{number}\\.example\\.com")).collect();
    assert!(finds("/loki/api/v1/query_range", &format!("{{host=~\"{}\"}}", hosts.join("|"))));
}

#[test]
fn whatever_saves_a_filter_says_how_many_events_it_matches() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().ingest(&events());
    let place = tempfile::tempdir().unwrap();
    let pipeline = "pipeline: [keep: 'search(service:=hr)']\n";
    std::fs::write(place.path().join("own.yaml"), pipeline).unwrap();
    for command in [
        "config check own.yaml",
        "fleet set all own.yaml",
        "privacy hold place case --where service:=hr --reason test",
        "subscribe hr service:=hr | fields n --limit 0",
    ] {
        let mut vigil = std::process::Command::new(vigil_tests::vigil_bin());
        vigil.current_dir(&place).args(["--url", &site.node().url]).args(command.split(' '));
        let notes = String::from_utf8(vigil.output().unwrap().stderr).unwrap();
        assert!(notes.contains("matches 54 of 81 log events"), "{command}: {notes}");
    }
}

#[test]
fn logql_shows_errors_and_clashing_labels_of_any_event() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    for message in ["plain", r#"{"broken"#, r#"{"user":"inner"}"#] {
        client.ingest(&json!({"app": "shop", "user": "outer", "message": message}).to_string());
    }
    for (stage, found) in [
        (r#"__error__!="""#, [false, true, false]),
        (r#"__error__="""#, [true, false, true]),
        (r#"user="outer" | user_extracted="inner""#, [false, false, true]),
    ] {
        let query = format!("{{app=\"shop\"}} | json | {stage}");
        let answer = client.get("/loki/api/v1/query_range", &[("query", &query)]).unwrap().text;
        assert_eq!(["plain", "broken", "inner"].map(|word| answer.contains(word)), found, "{query}: {answer}");
    }
}

#[test]
fn victorialogs_lists_computed_fields_and_names_the_pipes_that_it_ignores() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"message":"took 7 ms"}"#);
    let values = |query| client.get("/select/logsql/field_values", &[("query", query), ("field", "ms")]).unwrap();
    let computed = values("* | sort by (_time) | extract 'took <ms> '");
    assert_eq!((&computed.json()["values"][0]["value"], computed.header("x-vigil-complete")), (&json!("7"), None));
    assert!(values("* | limit 5").header("x-vigil-partial-reason").unwrap().contains("from `limit` on"));
}

#[test]
fn events_with_equal_times_keep_their_order_across_restarts() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    for n in 0..6 {
        site.client().ingest(&json!({"time": "2026-08-01T12:00:00Z", "n": n}).to_string());
        site.stop();
        site.start();
    }
    assert_eq!(site.client().rows("* | fields n"), [5, 4, 3, 2, 1, 0].map(|n| json!({"n": n})));
}

#[test]
fn a_repeated_key_does_not_escape_a_stage() {
    let cluster = Cluster::with_settings(&[("a", "pipeline: [remove: [email]]")]);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"email":"first","email":"second","user":"al","user":"bo"}"#);
    assert_eq!((client.count("first OR second"), client.count("al bo")), (0, 1));
}
