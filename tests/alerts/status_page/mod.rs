//! Tests of the public status page on real nodes, with a real web server and a mail server.

mod mail_server;
mod subscriptions;

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster, Site, WebServer, free_port};

use super::get;

const PAGE: &str = "/status/main";
const UPDATES: &str = "/v1/status-pages/main/updates";

fn publish(site: &Site, fields: &str) {
    let text = format!("{{title: Shop, url: 'https://status.example.com', {fields}}}");
    site.put("/v1/documents/status-pages/main", &json!({"text": text, "activate": true}));
}

fn view(site: &Site) -> Value {
    let answer = site.client().get(PAGE, &[("format", "json")]).expect("the node is reachable");
    if answer.status == 200 { answer.json() } else { Value::Null }
}

#[track_caller]
fn post(site: &Site, update: Value) -> Value {
    let (status, notice) = site.post(UPDATES, &update.to_string());
    assert_eq!(status, 200, "{notice}");
    notice
}

/// Returns the checks and states of all incidents about checks.
fn incidents(site: &Site) -> Vec<Value> {
    let all = get(site, "/v1/incidents?limit=1000");
    let of_checks = all["incidents"].as_array().into_iter().flatten().filter(|it| it["labels"]["check"].is_string());
    of_checks.map(|incident| json!([incident["labels"]["check"], incident["state"]])).collect()
}

#[test]
fn a_stopped_web_server_opens_one_incident_and_changes_the_page_until_it_returns() {
    let mut server = WebServer::start("127.0.0.1");
    let url = server.url("/private-path");
    let public_address = format!("127.0.0.1:{}", free_port());
    let probing = json!({"checks": {"allow": ["127.0.0.1/32"]}});
    let serving = json!({"checks": probing["checks"], "status_page": {"listen": public_address}});
    let cluster = Cluster::with_settings(&[("site-a", &probing.to_string()), ("site-b", &serving.to_string())]);
    let [a, b] = &cluster.sites[..] else { unreachable!("two sites were started") };
    let public = Client::new(&format!("http://{public_address}"));
    let front_page = || public.get("/", &[]).expect("the listener is open");
    assert_eq!(front_page().status, 404, "nothing is published yet");

    // Both checks watch the same server, but the second is under maintenance.
    let check =
        format!("{{http: '{url}', interval: 1s, timeout: 30s, confirm: 2s, keep_firing_for: 1s, flap_window: 0s}}");
    for id in ["private-web", "private-admin"] {
        a.put(&format!("/v1/documents/checks/{id}"), &json!({"text": check, "activate": true}));
    }
    publish(a, "components: [{name: Website, checks: [private-web]}, {name: Admin, checks: [private-admin]}]");
    post(a, json!({"title": "Upgrade", "text": "Soon done.", "components": ["Admin"], "until": "now+1h"}));
    let states = |site: &Site| {
        let view = view(site);
        json!([view["components"][0]["state"], view["components"][1]["state"], view["lacks_measurements"]])
    };
    for site in [a, b] {
        site.wait_equal(json!(["operational", "maintenance", false]), states);
    }

    server.stop();
    for site in [a, b] {
        site.wait_equal(vec![json!(["private-web", "open"])], incidents);
        site.wait_equal(json!(["major_outage", "maintenance", false]), states);
    }
    let page = b.wait_for("the page shows it", |_| front_page(), |page| page.text.contains("<h2>Partial outage</h2>"));
    for private in ["private", "site-", "127.0.0.1", "refused", "Vigil"] {
        assert!(!page.text.contains(private), "{private}");
    }
    assert!(page.header("content-security-policy").is_some_and(|policy| policy.starts_with("default-src 'none'")));

    server.resume();
    for site in [a, b] {
        site.wait_equal(vec![json!(["private-web", "resolved"])], incidents);
        site.wait_equal(json!(["operational", "maintenance", false]), states);
        let uptime = |site: &Site| view(site)["components"][0]["uptime"].as_f64();
        site.wait_for("the outage is in the history", uptime, |uptime| uptime.is_some_and(|percent| percent < 100.0));
    }

    for path in ["/v1/status", "/v1/status-pages", "/metrics", "/healthz", "/openapi.json", "/login", "/index.html"] {
        assert_eq!(public.get(path, &[]).expect("the listener is open").status, 404, "{path}");
    }
    assert_eq!(public.post("/v1/ingest", &[], b"").expect("the listener is open").status, 404);
    b.wait("an unchanged feed is not sent again", |_| {
        let feed = public.get("/", &[("format", "rss")]).expect("the listener is open");
        let known = [("if-none-match", feed.header("etag").expect("it has a tag"))];
        public.get_with("/", &[("format", "rss")], &known).expect("the listener is open").status == 304
    });
}

#[test]
fn updates_that_are_posted_during_a_partition_merge() {
    let mut cluster = Cluster::start(2);
    publish(&cluster.sites[0], "components: [{name: Support}]");
    let opened = post(&cluster.sites[0], json!({"title": "No phones", "text": "first", "components": ["Support"]}));
    cluster.sites[1].wait_equal(json!("partial_outage"), |site| view(site)["state"].clone());

    let update = |stage: &str| json!({"notice": opened["id"], "stage": stage, "text": stage});
    cluster.sites[1].kill();
    post(&cluster.sites[0], update("identified"));
    cluster.sites[0].kill();
    cluster.sites[1].start();
    post(&cluster.sites[1], update("resolved"));
    assert_eq!(view(&cluster.sites[1])["may_lack_updates"], true);
    cluster.sites[0].start();
    let texts = |site: &Site| {
        let view = view(site);
        let updates = view["past"][0]["updates"].as_array().into_iter().flatten();
        json!([view["state"], updates.map(|update| &update["text"]).collect::<Vec<_>>()])
    };
    for site in &cluster.sites {
        site.wait_equal(json!(["operational", ["resolved", "identified", "first"]]), texts);
    }

    let notice = opened["id"].as_str().expect("it has an id");
    assert_eq!(cluster.sites[1].delete(&format!("/v1/status-pages/main/notices/{notice}")).0, 200);
    cluster.sites[0].wait_equal(json!(["operational", []]), texts);
    assert_eq!(cluster.sites[0].post("/v1/documents/status-pages/main/deactivate", "{}").0, 200);
    cluster.sites[1].wait_equal(Value::Null, view);
}
