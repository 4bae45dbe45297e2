//! Tests that a cluster with its features on together lives through 90 days of a test clock.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::remote_write::Series;
use vigil_tests::spans::Span;
use vigil_tests::{Cluster, Receiver, Site, TestClock, WebServer, input, settle};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const DAYS: u64 = 90;
const RETAINED_DAYS: u64 = 30;
/// The third member is switched off for these.
const OUTAGE: std::ops::Range<u64> = 41..55;
/// Those with an event that opens an incident.
const ALARM_DAYS: [u64; 4] = [2, 35, 48, 88];
/// Those who take weekly turns on call.
const PEOPLE: [&str; 2] = ["ana", "ben"];
const LOGIN: &str = r#"{"name": "ada", "password": "plum tractor window"}"#;
const PLUGIN: &str = "../ingest/plugins/tests/unruly.py";

const RULE: &str = "\
title: Break-in
id: break-in
logsource: {}
detection: {selection: {alarm: door}, condition: selection}
level: high
";
const ON_CALL_RULE: &str = "\
title: Flood
id: flood
logsource: {}
detection: {selection: {alarm: water}, condition: selection}
level: high
";
const METRIC_RULES: &str = "groups: [{name: days, rules: [{record: 'day:latest', expr: max(day)}]}]";

/// What the cluster talks to.
struct Outside {
    place: tempfile::TempDir,
    pager: Receiver,
    chat: Receiver,
    collector: Receiver,
    shop: WebServer,
    /// One for each of `PEOPLE`.
    phones: [Receiver; 2],
}

impl Outside {
    fn start() -> Outside {
        let place = tempfile::tempdir().expect("a place for tests");
        ["cold", "lake"].iter().for_each(|name| std::fs::create_dir(place.path().join(name)).expect("writable"));
        std::fs::write(place.path().join("key"), "5a".repeat(32)).expect("writable");
        let [pager, chat, collector] = [(); 3].map(|()| Receiver::start());
        let phones = PEOPLE.map(|_| Receiver::start());
        Outside { place, pager, chat, collector, shop: WebServer::start("127.0.0.1"), phones }
    }

    fn settings(&self, site: &str) -> String {
        let place = self.place.path().display();
        let age = json!({"age": format!("{RETAINED_DAYS}d")});
        let forwarder = json!({"to": "hec", "url": self.collector.url, "token": "t", "filter": "alarm:door", "compression": "none"});
        let job =
            json!({"job_name": "shop", "static_configs": [{"targets": [self.shop.url("").replace("http://", "")]}]});
        let mut settings = json!({
            "scrape": {"scrape_configs": [job]},
            "storage": {"encryption": {"key_file": format!("{place}/key")}},
            "retention": {"logs": age, "metrics": age, "traces": age, "audit": age},
            "fleet": {"labels": {"kind": "shop"}},
            "plugins": {"stamp": {"kind": "transform", "command": ["python3", input(PLUGIN)], "timeout": "5m"}},
            "pipeline": [{"plugin": "stamp"}],
            "sources": {"machine": {"input": "host", "collect": ["metrics"], "instance": site}},
            "archive": {"to": format!("file://{place}/cold"), "after": "7d", "keep_local": "14d", "query": "always"},
            "lake": {"to": format!("file://{place}/lake")},
            "backup": {"to": format!("{place}/backups-{site}"), "every": "7d", "keep": 2},
            "forwarders": {"out": forwarder},
            "checks": {"allow": ["127.0.0.1/32"]},
            "alerts": self.pager.settings()["alerts"],
        });
        settings["alerts"]["receivers"]["chat"] = json!({"webhook": self.chat.url});
        settings.to_string()
    }
}

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("reachable").json()
}

fn activate(site: &Site, document: &str, text: &str) {
    site.put(&format!("/v1/documents/{document}"), &json!({"text": text, "activate": true}));
}

fn set_up(cluster: &Cluster, outside: &Outside) {
    let site = &cluster.sites[0];
    cluster.place("logs", 2);
    activate(site, "rules/break-in", RULE);
    activate(site, "rules/metrics.days", METRIC_RULES);
    let workflow = json!({"name": "Tell", "conditions": ["rule:=break-in"], "workflow": [{"notify": "webhook:chat"}]});
    activate(site, "workflows/tell", &json!({"policy": workflow}).to_string());
    activate(site, "checks/shop", &json!({"http": outside.shop.url("/"), "timeout": "60s"}).to_string());
    activate(
        site,
        "status-pages/main",
        "{title: Shop, url: 'https://example.com', components: [{name: Website, checks: [shop]}]}",
    );
    site.put("/v1/subscriptions/alarms", &json!({"query": "alarm:door"}));
    let tills = json!({"input": "syslog", "listen": "tcp://127.0.0.1:0"});
    activate(
        site,
        "fleet/shops",
        &json!({"nodes": {"labels": {"kind": "shop"}}, "sources": {"tills": tills}}).to_string(),
    );
    for site in &cluster.sites {
        site.wait("it runs the fleet's source", has_tills);
    }
    cluster.sites.iter().for_each(|other| other.wait_equal(site.rule_set(), Site::rule_set));
}

fn set_up_on_call(site: &Site, outside: &Outside, now: Duration) {
    for (name, phone) in PEOPLE.iter().zip(&outside.phones) {
        activate(site, &format!("receivers/{name}"), &format!("webhook: {}", phone.url));
    }
    let start = Timestamp::from_millis(now.as_millis() as i64).to_string();
    let start = &start[.."2026-01-05T09:00".len()];
    let layer = json!({"start": start, "people": PEOPLE, "rotation": {"every": 1, "unit": "week"}});
    site.put("/v1/documents/schedules/weekly", &json!({"text": json!({"zone": "UTC", "layers": [layer]}).to_string()}));
    activate(
        site,
        "policies/floods",
        "{steps: [{schedule: weekly, escalate_after: 1h}], last_resort: {receiver: ops}}",
    );
    activate(site, "routes/flood", "{match: rule=flood, policy: floods, group_wait: 0s}");
    activate(site, "rules/flood", ON_CALL_RULE);
}

/// Creates the first administrator, and a token for all further requests.
fn require_credentials(cluster: &mut Cluster) {
    let (status, answer) = cluster.sites[0].post("/v1/auth/setup", LOGIN);
    assert_eq!(status, 200, "{answer}");
    let (_, signed_in) = cluster.sites[0].post("/v1/auth/login", LOGIN);
    cluster.sites[0].use_token(signed_in["session"].as_str().expect("a session"));
    let (_, created) = cluster.sites[0].post("/v1/tokens", r#"{"name": "test", "role": "admin"}"#);
    let secret = created["secret"].as_str().unwrap_or_else(|| panic!("{created}"));
    cluster.sites.iter_mut().for_each(|site| site.use_token(secret));
    cluster.wait_same_headers();
}

fn has_tills(site: &Site) -> bool {
    get(site, "/v1/status")["ingest"]["sources"].to_string().contains("tills")
}

fn raise_flood(site: &Site, on_call: &Receiver) {
    let pages_before = firing(on_call, "flood");
    site.client().ingest(r#"{"alarm": "water"}"#);
    site.wait("it pages the person on call", |_| firing(on_call, "flood") > pages_before);
}

/// Gives the first two members an event, and one of them a sample and a trace.
fn send_data(cluster: &Cluster, day: u64, now: Duration) {
    for site in &cluster.sites[..2] {
        site.client().ingest(&json!({"message": "sunrise", "day": day}).to_string());
    }
    let client = cluster.sites[0].client();
    client.remote_write(&[Series::new("day", &[]).sample(now.as_millis() as i64, day as f64)]);
    client.export_spans(&[Span::root(day.into(), "shop", now.as_secs())]);
}

fn firing(receiver: &Receiver, rule: &str) -> usize {
    let is_new = |notice: &&Value| notice["data"]["status"] == "firing" && notice.to_string().contains(rule);
    receiver.got().iter().filter(is_new).count()
}

fn break_ins(receiver: &Receiver) -> usize {
    firing(receiver, "break-in")
}

fn succeeded_runs(site: &Site) -> BTreeSet<String> {
    let listed = get(site, "/v1/workflows/runs?state=succeeded");
    listed["runs"].as_array().expect("a list").iter().map(|run| run["id"].to_string()).collect()
}

fn sunrises(site: &Site, days: &str) -> Value {
    site.whole_answer("/v1/query", &[("q", &format!("sunrise day:{days} | stats count() as n"))])["rows"][0]["n"].take()
}

fn folders(dir: &Path) -> usize {
    std::fs::read_dir(dir).expect("it exists").flatten().filter(|entry| entry.path().is_dir()).count()
}

#[test]
fn a_cluster_keeps_its_promises_for_ninety_days() {
    let clock = TestClock::start();
    let outside = Outside::start();
    let mut cluster = Cluster::with_clock(&clock, &[]);
    cluster.asks_members = true;
    ["a", "b", "c"].iter().for_each(|name| cluster.join_with_settings(name, &outside.settings(name)));
    set_up_on_call(&cluster.sites[0], &outside, clock.now());
    set_up(&cluster, &outside);
    require_credentials(&mut cluster);

    for day in 1..=DAYS {
        clock.advance(DAY);
        if day == OUTAGE.start {
            cluster.sites[2].stop();
        } else if day == OUTAGE.end {
            cluster.sites[2].start();
        }
        send_data(&cluster, day, clock.now());
        if let Some(earlier) = ALARM_DAYS.iter().position(|alarm| *alarm == day) {
            let site = &cluster.sites[1];
            // Not their number, because runs expire with the audit events.
            let earlier_runs = succeeded_runs(site);
            site.client().ingest(r#"{"alarm": "door"}"#);
            site.wait("it pages", |_| break_ins(&outside.pager) > earlier);
            site.wait("the workflow runs", |_| break_ins(&outside.chat) > earlier);
            site.wait("it is forwarded", |_| outside.collector.got().len() > earlier);
            site.wait("the run ends", |site| !succeeded_runs(site).is_subset(&earlier_runs));
            raise_flood(site, &outside.phones[(day / 7 % 2) as usize]);
            // A delivery that is still under way at the next jump would count as failed, and be repeated.
            settle();
        }
        cluster.wait_same_headers();
    }

    let expired = DAYS - RETAINED_DAYS;
    for site in &cluster.sites {
        site.wait_equal(2 * RETAINED_DAYS, |site| sunrises(site, &format!(">{expired}")));
        // Events are deleted in whole days or objects, and so a little late.
        site.wait_equal(0, |site| sunrises(site, &format!("<{}", expired - 7)));
        site.hurry("the rule records", |site| site.client().promql("max(day:latest)") == [format!("{{}} {DAYS}")]);
        site.hurry("the target is scraped", |site| !site.client().promql("up").is_empty());
        site.hurry("the check is up", |site| get(site, "/v1/checks")["checks"][0]["state"] == "up");
        site.hurry("all hosts are measured", |site| site.client().promql("count(node_load1)") == ["{} 3"]);
        assert!(has_tills(site));
        assert_eq!(site.client().count("sunrise NOT seen:yes"), 0, "the plugin has seen every event");
        // The audit events that first held the account have expired.
        let (status, answer) = site.post("/v1/auth/login", LOGIN);
        assert_eq!(status, 200, "{answer}");
        site.wait_for("it has no problem", |site| get(site, "/v1/status")["problems"].take(), |all| all[0].is_null());
        assert!(!site.node().printed().contains("panicked"), "{}", site.node().printed());
    }
    let site = &cluster.sites[0];
    assert!(site.client().trace(DAYS.into(), &[]).to_string().contains("shop"));
    assert!(!site.client().trace(1, &[]).to_string().contains("shop"));
    assert!(site.client().get("/status/main", &[]).expect("reachable").text.contains("Website"));
    site.wait_equal(2, |_| folders(&outside.place.path().join("backups-a")));
    assert!(["cold", "lake"].iter().all(|name| folders(&outside.place.path().join(name)) > 0));
    let sent = [break_ins(&outside.pager), break_ins(&outside.chat), outside.collector.got().len()];
    assert_eq!(sent, [ALARM_DAYS.len(); 3]);
    assert_eq!(outside.phones.each_ref().map(|phone| firing(phone, "flood")), [3, 1]);
}
