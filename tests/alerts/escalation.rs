//! Tests escalation between real nodes: across a partition, and beside members of earlier releases.

use std::collections::BTreeSet;
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::{Cluster, Receiver, Release, Site, eventually, releases_are_available, run};

use crate::{get, incident};

const RULE: &str =
    "title: Disk full\nid: disk\nlevel: high\nquery: disk\ngroup-by: host\nwindow: 1d\nwhen: count > 0\n";
/// The second step waits for longer than any test, so that no outcome depends on how fast it runs.
const POLICY: &str = "steps:\n- {schedule: primary, escalate_after: 3s}\n- {person: ben, escalate_after: 1h}\n\
                      last_resort: {receiver: ops}\n";
const HOST: &str = "<db-1>";

/// Ana has the night shift, and Ben backs her up. `ops` has the day shift, and is the last resort.
struct Team {
    ana: Receiver,
    ben: Receiver,
    ops: Receiver,
    /// The time of the incident, in Unix seconds.
    now: u64,
}

impl Team {
    fn start() -> Team {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("it is after 1970").as_secs();
        Team { ana: Receiver::start(), ben: Receiver::start(), ops: Receiver::start(), now }
    }

    /// Saves everything as documents on the first site, and waits until `sites` use them.
    fn set_up(&self, sites: &[Site]) {
        let activate = |path: &str, text: &str| {
            sites[0].put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
        };
        for (name, receiver) in [("ana", &self.ana), ("ben", &self.ben), ("ops", &self.ops)] {
            activate(&format!("receivers/{name}"), &format!("webhook: {}", receiver.url));
        }
        sites[0].put("/v1/documents/schedules/primary", &json!({"text": self.schedule().to_string()}));
        activate("policies/night", POLICY);
        activate("routes/disk", "match: rule=disk\npolicy: night\ngroup_wait: 0s\n");
        activate("rules/disk", RULE);
        for site in sites {
            site.wait("the documents are in force", |site| {
                let (_, preview) = site.post("/v1/oncall/preview", r#"{"policy": "night"}"#);
                let routed = get(site, "/v1/receivers/test?label=rule=disk").to_string().contains("night");
                let is_covered = (0..3).all(|step| preview["steps"][step]["gap"] == false);
                routed && is_covered && site.rule_set() == sites[0].rule_set()
            });
        }
    }

    /// Returns a schedule in the zone where it is now between one and two in the morning.
    fn schedule(&self) -> Value {
        let hours_west = ((self.now / 3_600 + 11) % 24) as i64 - 12;
        let start = "2020-01-01T00:00";
        let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
        let nights = json!([{"days": days, "from": "22:00", "to": "06:00"}]);
        json!({
            "zone": format!("Etc/GMT{hours_west:+}"),
            "layers": [{"start": start, "people": ["ops"]}, {"start": start, "people": ["ana"], "restrictions": nights}],
        })
    }

    /// Opens the incident. The event has a fixed time, so that it is the same incident on any site.
    fn raise(&self, site: &Site) -> String {
        site.client().ingest(&json!({"time": self.now, "host": HOST, "message": "disk full"}).to_string());
        eventually("the incident opens", || incident(site, HOST))["id"].as_str().expect("an id").to_owned()
    }
}

/// Counts pages as a receiver does that honours their ids.
fn distinct_pages(receiver: &Receiver) -> usize {
    receiver.got().iter().map(|page| page["data"]["id"].to_string()).collect::<BTreeSet<_>>().len()
}

/// Returns the path of the link in a page that `sender` has sent.
fn link_from(sender: &Site, receiver: &Receiver) -> Option<String> {
    let base = &sender.node().url;
    let path = |page: &Value| Some(page["data"]["acknowledge_url"].as_str()?.strip_prefix(base)?.to_owned());
    receiver.got().iter().filter_map(path).find(|path| path.starts_with("/ack/"))
}

fn entries(site: &Site, id: &str, what: &str) -> Vec<Value> {
    let timeline = get(site, &format!("/v1/incidents/{id}"))["timeline"].as_array().cloned().unwrap_or_default();
    timeline.into_iter().filter(|entry| entry["what"] == what).collect()
}

fn are_both_paged(site: &Site, id: &str) -> bool {
    let told = entries(site, id, "told");
    ["ana", "ben"].iter().all(|name| told.iter().any(|entry| entry["about"] == *name))
}

fn is_acknowledged(site: &Site) -> bool {
    incident(site, HOST).is_some_and(|incident| incident["state"] == "acknowledged")
}

fn vigil(site: &Site, arguments: &[&str]) -> String {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Ben opens his link on the site that did not send it.
fn acknowledge_by_link(team: &Team, a: &Site, b: &Site, id: &str) {
    let link_for_other = || link_from(a, &team.ben).zip(Some(b)).or_else(|| link_from(b, &team.ben).zip(Some(a)));
    let (link, other) = eventually("the page has a link", link_for_other);
    let page = other.client().get(&link, &[]).expect("it is reachable").text;
    assert!(page.contains("<button>Acknowledge</button>") && page.contains("host=&lt;db-1&gt;"), "{page}");
    let press = |link: &str| other.client().post(link, &[], b"").expect("it is reachable");
    assert_eq!(press(&link[..link.len() - 4]).status, 403);
    assert!(!is_acknowledged(other), "opening a link changes nothing");
    for _ in 0..2 {
        let page = press(&link).text;
        assert!(page.contains("acknowledged by ben") && !page.contains("<button>"), "{page}");
    }
    assert_eq!(entries(other, id, "acknowledged").len(), 1);
    let audit = other.client().get("/v1/query", &[("q", "*"), ("class", "audit")]).expect("it is reachable").text;
    assert!(audit.contains("/ack/{link}") && !audit.contains(&link), "{audit}");
}

/// The sides run one after the other, so that neither can hear of the other.
#[test]
fn both_sides_of_a_partition_escalate_until_an_acknowledgement_reaches_them() {
    let team = Team::start();
    let mut cluster = Cluster::start(3);
    team.set_up(&cluster.sites);
    let [a, b, c] = &mut cluster.sites[..] else { unreachable!("there are three") };
    let preview = vigil(b, &["oncall", "preview", "night"]).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(preview.ends_with("0s step 1 ana 3s step 2 ben 3603s the last resort ops"), "{preview}");

    c.stop();
    let id = team.raise(a);
    a.wait("both are paged", |site| are_both_paged(site, &id));
    b.wait("both are paged", |site| are_both_paged(site, &id));
    acknowledge_by_link(&team, a, b, &id);
    a.wait("the acknowledgement arrives", is_acknowledged);
    b.wait("the acknowledgement arrives", is_acknowledged);

    a.stop();
    b.stop();
    c.start();
    assert_eq!(team.raise(c), id);
    c.wait("both are paged", |site| are_both_paged(site, &id));
    let steps = entries(c, &id, "escalated");
    let time = |step: &Value| step["at"].as_str().and_then(|at| at.parse::<Timestamp>().ok()).expect("a time");
    assert!(time(&steps[1]) >= time(&steps[0]).plus_millis(2_999), "{steps:?}");
    let why = vigil(c, &["alerts", "why", &id]);
    assert!(why.contains("policy night goes on to the last resort"), "{why}");

    a.start();
    b.start();
    for site in [&a, &b, &c] {
        site.wait("it knows the acknowledgement and the pages of both sides", |site| {
            let told = entries(site, &id, "told");
            let by_c = told.iter().filter(|entry| entry["by"] == "site-c").count();
            is_acknowledged(site) && by_c >= 2 && told.len() - by_c >= 2
        });
    }
    let shown = vigil(b, &["alerts", "show", &id]);
    for side in ["cut off from site-a, site-b", "cut off from site-c"] {
        let is_step = |line: &str| line.contains("escalated to step 2 of night: pages ben") && line.contains(side);
        assert!(shown.lines().any(is_step), "{shown}");
    }
    assert!(shown.contains("Policy night does not escalate it in this state."), "{shown}");
    assert_eq!([&team.ana, &team.ben, &team.ops].map(distinct_pages), [1, 1, 0]);

    let briefly = r#"{"decision": "acknowledge", "until": "now+2s"}"#;
    assert_eq!(c.post(&format!("/v1/incidents/{id}"), briefly).0, 200);
    c.wait("the expired acknowledgement resumes the escalation", |_| distinct_pages(&team.ben) >= 2);
    assert_eq!(distinct_pages(&team.ana), 1);
}

/// Starts a node that has the team's documents, and a member of a release that has its rule.
fn beside_release(team: &Team, release: Release) -> Cluster {
    let mut cluster = Cluster::start(1);
    team.set_up(&cluster.sites);
    cluster.join_released(release);
    cluster.sites[1].wait("the rule is in force", |old| old.rule_set() == cluster.sites[0].rule_set());
    cluster
}

fn warns_of_the_release(site: &Site) -> bool {
    get(site, "/v1/status")["warnings"].to_string().contains("page nobody from released")
}

#[test]
fn an_incident_on_a_member_of_the_last_release_is_escalated_and_can_be_acknowledged_there() {
    if !releases_are_available() {
        return;
    }
    let team = Team::start();
    let cluster = beside_release(&team, Release::LAST);
    let [new, old] = &cluster.sites[..] else { unreachable!("there are two") };
    new.wait_equal(false, warns_of_the_release);
    let id = team.raise(old);
    old.wait("both are paged", |site| are_both_paged(site, &id));
    assert_eq!(old.post(&format!("/v1/incidents/{id}"), r#"{"decision": "acknowledge"}"#).0, 200);
    new.wait("the acknowledgement arrives", is_acknowledged);
}

#[test]
fn a_member_that_cannot_page_is_named_and_another_pages_for_its_events() {
    if !releases_are_available() {
        return;
    }
    let team = Team::start();
    let cluster = beside_release(&team, Release::Format5);
    let [new, old] = &cluster.sites[..] else { unreachable!("there are two") };
    new.wait("it warns", warns_of_the_release);
    let id = team.raise(old);
    new.wait("both are paged", |site| are_both_paged(site, &id));
}
