//! Tests `vigil alerts watch`.

use std::fs::{File, read_to_string};
use std::process::{Child, Command};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, clean_command};

struct Watch(Child);

impl Watch {
    fn signal(&self, name: &str) {
        assert!(Command::new("kill").args([name, &self.0.id().to_string()]).status().expect("kill runs").success());
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Opens an incident, and returns its path.
fn open(site: &Site, name: &str) -> String {
    let alerts = json!([{"labels": {"alertname": name}}]).to_string();
    let sent = site.client().post("/api/v2/alerts", &[("content-type", "application/json")], alerts.as_bytes());
    assert_eq!(sent.expect("reachable").status, 200);
    let label = format!("alertname=\"{name}\"");
    let list = |site: &Site| site.client().get("/v1/incidents", &[("label", &label)]).expect("reachable").json();
    let id = site.wait_for("it opens", |site| list(site)["incidents"][0]["id"].clone(), Value::is_string);
    format!("/v1/incidents/{}", id.as_str().expect("an id"))
}

fn open_and_resolve(site: &Site, name: &str) {
    assert_eq!(site.post(&open(site, name), r#"{"decision":"resolve"}"#).0, 200);
}

#[test]
fn an_incident_that_opened_and_closed_during_a_disconnection_is_shown() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    open_and_resolve(site, "Earlier");
    open(site, "Ongoing");
    let output = site.dir.with_extension("out");
    let mut command = clean_command();
    command.args(["alerts", "watch", "--url", &site.node().url]).stdout(File::create(&output).expect("writable"));
    let watch = Watch(command.spawn().expect("it starts"));
    let printed = |_: &Site| read_to_string(&output).expect("readable");
    site.wait_for("it follows", printed, |text| text.contains("Ongoing"));

    watch.signal("-STOP");
    site.stop();
    site.start();
    open_and_resolve(site, "Meanwhile");
    watch.signal("-CONT");
    let text = site.wait_for("it catches up", printed, |text| text.contains("Meanwhile"));
    assert!(!text.contains("Earlier"), "{text}");
}
