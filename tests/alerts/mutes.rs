//! Tests that every way to mute is shown wherever somebody looks for one.

use std::time::Duration;

use serde_json::json;
use vigil_tests::{Cluster, Site, TestClock, run};

use crate::get;

const SETTINGS: &str = "
alerts:
  receivers: {ops: {webhook: 'http://127.0.0.1:1'}}
  times: {always: {from: '00:00', to: '24:00'}}
  inhibit: [{source: check=uplink, target: check=job}]
  route: {receiver: ops, mute: always}
retention: {findings: {age: 30d}}
";

fn printed(site: &Site, command: &str) -> String {
    let output = run(&[command.split(' ').collect(), vec!["--url", &site.node().url]].concat());
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).replace('_', " ")
}

#[test]
fn all_mutes_are_listed_explained_and_tested_and_maintenance_recurs() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("a", SETTINGS)]);
    let site = &cluster.sites[0];
    let page = "{title: Shop, url: 'https://status.example.com', components: [{name: Jobs, checks: [job]}]}";
    let late = "{heartbeat: 1s, grace: 0s}";
    for (path, text) in [("checks/uplink", late), ("checks/job", late), ("status-pages/main", page)] {
        site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
    }
    site.wait("both are late", |site| get(site, "/v1/incidents")["incidents"][1].is_object());
    assert!(printed(site, "silence add check=job --for 60d -m planned").contains("`retention.findings` deletes"));
    printed(site, "status-pages maintenance main Patching --for 1h --every 7d -m weekly");

    let incident = get(site, "/v1/incidents?label=check=job")["incidents"][0]["id"].clone();
    let why = format!("alerts why {}", incident.as_str().expect("an id"));
    for (command, silence) in
        [("silence list", "planned"), ("alerts test-route check=job", "silence"), (&why, "planned")]
    {
        let text = printed(site, command);
        for mute in [silence, "always", "inhibition", "Patching"] {
            assert!(text.contains(mute), "`{command}` lacks {mute}: {text}");
        }
    }
    let is_under_maintenance = |site: &Site| printed(site, "alerts test-route check=job").contains("Patching");
    clock.advance(Duration::from_secs(86_400));
    site.wait_equal(false, is_under_maintenance);
    clock.advance(Duration::from_secs(6 * 86_400));
    site.wait_equal(true, is_under_maintenance);
}

#[test]
fn erasing_who_ended_a_silence_does_not_revive_it() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    let (_, silence) = site.post("/v1/silences", r#"{"tests": ["host=a"], "until": "now+1d", "comment": "planned"}"#);
    assert_eq!(site.delete(&format!("/v1/silences/{}?by=leaver", silence["id"].as_str().expect("an id"))).0, 200);
    let erased = printed(site, "privacy erase --where leaver --class findings --reason request --yes");
    site.wait(&erased, |site| get(site, "/v1/silences")["silences"][0]["expired_by"] == "");
    site.stop();
    std::fs::remove_file(site.dir.join("silences")).ok();
    site.start();
    assert_eq!(get(site, "/v1/silences")["silences"][0]["state"], "expired");
}
