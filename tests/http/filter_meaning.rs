//! Tests that a filter selects the same events wherever it is used, and that an upgrade changes none.

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster, Release, Site, releases_are_available};

use crate::inputs::Node;

/// Each uses something that only searches once understood.
const TESTS: [&str; 5] = ["service:=hr", "level:>=warn", "target.id:=bo", "note:=red", "target.id:\"\""];

/// Returns all combinations of the ways in which senders write these fields.
fn events() -> String {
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

#[test]
fn searches_tokens_and_pipelines_agree() {
    let mut filters = TESTS.map(str::to_owned).to_vec();
    for pair in TESTS.windows(2) {
        filters.extend([pair.join(" -"), pair.join(" OR ")]);
    }
    let mut sources = json!({"all": {"input": "ingest"}, "written": {"input": "ingest"}});
    for (n, filter) in filters.iter().enumerate() {
        sources[format!("keep{n}")] = json!({"input": "ingest", "pipeline": [{"keep": filter}]});
        sources[format!("drop{n}")] = json!({"input": "ingest", "pipeline": [{"drop": format!("NOT ({filter})")}]});
    }
    let node = Node::start(&json!({"sources": sources}).to_string());
    let admin = node.first_admin();
    let send =
        |secret: &str, source: &str| node.post(secret, &format!("/v1/ingest?format=ndjson&source={source}"), &events());
    let found = |secret: &str, query: &str| node.rows(secret, "logs", &format!("{query} | sort by (n) | fields n"));
    send(&admin, "all");
    for (n, filter) in filters.iter().enumerate() {
        let searched = found(&admin, &format!("source:=all ({filter})"));
        assert!((1..81).contains(&searched.len()), "{filter}");
        for source in [format!("keep{n}"), format!("drop{n}")] {
            send(&admin, &source);
            assert_eq!(found(&admin, &format!("source:={source}")), searched, "{source}: {filter}");
        }
        let token = node.token(&admin, &json!({"name": format!("t{n}"), "role": "operator", "filter": filter}));
        assert_eq!(found(&token, "source:=all"), searched, "{filter}");
        assert_eq!(send(&token, "written").json()["accepted"], searched.len(), "{filter}");
    }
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

#[test]
fn an_upgrade_changes_no_filter_and_says_where_it_differs() {
    if !releases_are_available() {
        return;
    }
    const SETTINGS: &str = "pipeline: [drop: 'service:=shop']\n";
    let mut cluster = Cluster::apart(0, &[]);
    let place = tempfile::tempdir().unwrap();
    let file = place.path().join("a.yaml");
    let site = cluster.add("a", &["--config", &file.to_string_lossy()]);
    std::fs::write(&file, SETTINGS).unwrap();
    site.use_program(Release::Format8.program());
    site.start();
    become_admin(site);
    let (_, old) = create_reader(site, "old", "service:=hr target.id:=bo");
    site.stop();
    site.use_program(vigil_tests::vigil_bin());
    site.start();

    assert_eq!(site.client().ingest(&events())["accepted"], 81);
    let (_, new) = create_reader(site, "new", "service:=hr target.id:=bo");
    assert_eq!((count_as(&old, site), count_as(&new, site)), (9, 36));
    assert_eq!(new["filter"], old["filter"]);
    let warnings =
        |site: &Site, path| site.client().get(path, &[]).unwrap().text.matches("only the stored field").count();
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
fn a_stage_that_a_keyed_request_skips_is_reported() {
    let cluster = Cluster::with_settings(&[("a", "pipeline: [dedupe]")]);
    let client = cluster.sites[0].client();
    client.post("/v1/ingest", &[("idempotency-key", "k")], b"same\nsame\n").unwrap();
    assert_eq!(client.get("/v1/status", &[]).unwrap().text.matches("`dedupe` was skipped").count(), 1);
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
