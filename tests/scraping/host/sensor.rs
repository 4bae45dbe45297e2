//! The input with a real `vigil-sensor`.

use std::fs;
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::process::{Command, Stdio};

use serde_json::json;
use vigil_tests::eventually;
use vigil_tests::sensor::SensorProcess;

use super::{add_rule, assert_watched, directory, event, has_gap, has_incident, start, status};

#[test]
fn a_short_command_raises_its_incident_and_polling_takes_over_from_the_sensor() {
    let place = directory();
    let sensor = SensorProcess::spawn(place.path(), json!({"collect": "processes", "poll": "4m"}));
    let cluster = start(json!({"collect": "processes", "sensor": SensorProcess::socket(place.path())}));
    let site = &cluster.sites[0];
    let selection = json!({"Image|endswith": "/base64", "CommandLine|contains|all": ["-d", "/dev/null"]});
    add_rule(site, "decoding", json!({"category": "process_creation"}), &selection);
    site.wait("the sensor is connected", |site| status(site)["sensor"] == "connected");

    let filter = format!("ParentProcessId:={} CommandLine:=\"base64 -d /dev/null\" ExitCode:=0", std::process::id());
    let is_refused = |site: &_| has_gap(site, "connector is unavailable");
    site.wait("the command is seen", |site| {
        assert!(
            Command::new("base64").args(["-d", "/dev/null"]).stdin(Stdio::null()).status().expect("it runs").success()
        );
        is_refused(site) || site.client().count(&filter) > 0
    });
    if is_refused(site) {
        // The harness would hide `eprintln!` for a test that passes.
        let _ = std::io::stderr().write_all(b"\nskipped: short-lived processes need the kernel's process connector\n");
    } else {
        site.wait("the rule fires", |site| has_incident(site, "decoding"));
    }
    drop(sensor);
    site.wait("the gap is named", |site| has_gap(site, "processes that run for less than 200ms may be missed"));
}

#[test]
fn the_sensor_takes_no_orders_and_keeps_events_for_a_stopped_node() {
    let (place, watched) = (directory(), directory());
    let name = watched.path().display().to_string();
    let socket = SensorProcess::socket(place.path());
    let _sensor = SensorProcess::spawn(place.path(), json!({"collect": "files", "watch": name, "poll": "200ms"}));
    let mut cluster = start(json!({"collect": "files", "watch": name, "ignore": "*/keys", "sensor": socket}));
    let site = &mut cluster.sites[0];
    site.wait("the sensor is connected", |site| status(site)["sensor"] == "connected");
    assert_watched(site, watched.path(), &name);

    site.stop();
    fs::create_dir_all(watched.path().join("keys/a")).expect("writable");
    fs::create_dir(watched.path().join("meanwhile")).expect("writable");
    site.start();
    event(site, &format!("TargetFilename:=\"{name}/meanwhile\""));
    assert_eq!(site.client().count("TargetFilename:keys"), 0, "the node's `ignore` holds for the sensor's events");
    site.stop();

    let mut stream = UnixStream::connect(socket).expect("it listens");
    BufReader::new(&stream).read_line(&mut String::new()).expect("it reports");
    assert_eq!(stream.write(b"{}\n").map_err(|error| error.kind()), Err(ErrorKind::BrokenPipe));
}

#[test]
fn losses_and_unknown_messages_are_reported() {
    let place = directory();
    let socket = SensorProcess::socket(place.path());
    let listener = UnixListener::bind(&socket).expect("a free path");
    let cluster = start(json!({"collect": "processes", "sensor": socket}));
    let site = &cluster.sites[0];
    listener.set_nonblocking(true).expect("it is open");
    let (mut stream, _) = eventually("the node connects", || listener.accept());
    let lost = json!({"lost": {"subject": "processes", "cause": "kernel", "count": 42}});
    writeln!(stream, "nonsense\n{lost}").expect("the node reads");
    assert_eq!(event(site, "event.action:=events_lost")["count"], 42);
    site.wait("the gap is named", |site| has_gap(site, "the kernel dropped 42 notices about processes"));
    let metrics = site.client().get("/metrics", &[]).expect("the node is reachable").text;
    assert!(metrics.contains("vigil_host_lost_total{cause=\"kernel\"} 42"), "{metrics}");
    assert!(crate::get(site, "/v1/status", &[])["ingest"]["sources"].to_string().contains("is not understood"));
}
