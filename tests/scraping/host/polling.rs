//! The input on this machine, without a sensor.

use std::net::{TcpListener, TcpStream};

use serde_json::json;

use super::{Waiting, add_rule, directory, event, event_after, has_gap, has_incident, settings, sha256, start, status};
use crate::{command, get};

#[test]
fn a_process_is_reported_without_its_password_and_the_gap_is_named() {
    let place = directory();
    let cluster = start(json!({"collect": "processes", "sensor": place.path().join("socket")}));
    let site = &cluster.sites[0];
    add_rule(
        site,
        "polled-shell",
        json!({"category": "process_creation"}),
        &json!({"Image|endswith": "/sh", "CommandLine|contains": "polled-marker mysql"}),
    );
    // The gap appears after the first look.
    site.wait("the gap is named", |site| has_gap(site, "processes that run for less than 200ms may be missed"));

    // On a busy machine, an event does not wait for its hash.
    let own = format!("CommandLine:polled-marker ParentProcessId:={}", std::process::id());
    let mut shells = Vec::new();
    let started = event_after(site, &format!("{own} event.action:=process_started Hashes:*"), || {
        shells.push(Waiting::with(&["polled-marker", "mysql", "-e", "select 1;", "-phunter2"]));
    });
    assert_eq!(started["Hashes"], sha256("/bin/sh"));
    assert_eq!(started["ParentImage"], json!(std::env::current_exe().expect("it has a path")));
    assert!(started["User"].is_string() && !started.to_string().contains("hunter2"), "{started}");
    drop(shells);
    event(site, &format!("ProcessId:={} event.action:=process_exited", started["ProcessId"]));
    site.wait("the rule fires", |site| has_incident(site, "polled-shell"));

    assert_eq!(status(site)["sensor"], "absent");
    for text in [command(site, &["doctor"]), site.node().printed()] {
        assert!(text.contains("may be missed") && text.contains("start vigil-sensor"), "{text}");
    }
    site.write_settings(&settings(json!({"collect": "processes", "sensor": "off"})));
    site.wait("the gap is accepted", |site| {
        let status = get(site, "/v1/status", &[]);
        status["host"]["gaps"].to_string().contains("may be missed")
            && !status["warnings"].to_string().contains("may be missed")
    });
    site.write_settings(&settings(json!({"collect": "connections", "sensor": "off"})));
    site.wait("the gap is named", |site| has_gap(site, "inside containers are not seen"));
}

#[test]
fn ports_and_connections_name_their_process() {
    let cluster = start(json!({"collect": ["ports", "connections"], "sensor": "off"}));
    let site = &cluster.sites[0];
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    let (port, pid) = (address.port(), std::process::id());
    add_rule(
        site,
        "odd-port",
        json!({"category": "network_connection"}),
        &json!({"DestinationPort": port, "Initiated": "true"}),
    );
    event(site, &format!("LocalPort:={port} Protocol:=tcp Image:*"));

    let mut open = Vec::new();
    let outbound = event_after(site, &format!("DestinationPort:={port} Initiated:=true ProcessId:={pid}"), || {
        open.push((TcpStream::connect(address).expect("it listens"), listener.accept().expect("it connects")));
    });
    assert_eq!(outbound["Image"], json!(std::env::current_exe().expect("it has a path")));
    event(site, &format!("DestinationPort:={port} Initiated:=false"));
    site.wait("the rule fires", |site| has_incident(site, "odd-port"));
    drop(listener);
    event(site, &format!("LocalPort:={port} event.action:=port_closed"));
}

#[test]
fn mistakes_in_the_settings_are_named() {
    let place = directory();
    let file = place.path().join("vigil.yaml");
    let text = "sources:\n  a: {input: host, collect: [process], watch: [etc, '/srv/*'], poll: 0s, paths: /etc}\n  b: {input: host}\n";
    std::fs::write(&file, text).expect("writable");
    let output = vigil_tests::run(&["config", "check", &file.display().to_string()]);
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let expected = [
        "`process` cannot be collected",
        "`etc` is not an absolute",
        "is a pattern",
        "`poll`",
        "key `paths`",
        "only one source",
    ];
    assert!(!output.status.success() && expected.iter().all(|part| printed.contains(part)), "{printed}");
}
