//! Tests with rsyslog, over UDP, TCP, TLS, RELP and Elasticsearch's API.

use std::fs;
use std::path::Path;

use serde_json::json;

use crate::{Daemon, Node, assert_fields, free_port, numbered_lines, program, unpacked};

/// Has rsyslog read a file and forward it. `action` is the rest of an action of `module`.
fn deliver(node: &Node, module: &str, port: u16, action: &str, global: &str) {
    let place = node.place.path();
    let lines = numbered_lines(place);
    // The default queue has 1,000 slots, and discards messages that wait more than two seconds for one.
    let settings = format!(
        "global(workDirectory=\"{dir}\" {global})\n\
         module(load=\"imfile\")\n\
         module(load=\"omrelp\")\n\
         input(type=\"imfile\" File=\"{file}\" Tag=\"shop:\" Severity=\"warning\" Facility=\"local3\" ruleset=\"on\")\n\
         ruleset(name=\"on\") {{\n\
         action(type=\"{module}\" target=\"127.0.0.1\" port=\"{port}\" {action} \
         queue.type=\"linkedList\" queue.size=\"20000\")\n}}\n",
        dir = place.display(),
        file = lines.display(),
    );
    let _daemon = start(place, &settings);
    node.expect_all("process.name:shop");
    let fields = [
        ("message", json!("message number 4711 of many")),
        ("level", json!("warn")),
        ("log.syslog.facility.name", json!("local3")),
    ];
    assert_fields(&node.one("\"number 4711 of\""), &fields);
}

/// Starts rsyslog with its files in `place`.
pub(crate) fn start(place: &Path, settings: &str) -> Daemon {
    let file = place.join("rsyslog.conf");
    fs::write(&file, settings).expect("a file");
    let mut command = program("usr/sbin/rsyslogd");
    command.arg("-n").arg("-f").arg(&file).arg("-i").arg(place.join("rsyslog.pid"));
    command.arg("-M").arg(unpacked("usr/lib/x86_64-linux-gnu/rsyslog"));
    Daemon(command.spawn().expect("rsyslogd can be run"))
}

fn node(scheme: &str, more: &str) -> (Node, u16) {
    let port = free_port();
    (Node::with_sources(&format!("  syslog:\n    listen: {scheme}://127.0.0.1:{port}\n{more}")), port)
}

#[test]
fn tcp_in_its_own_form() {
    let (node, port) = node("tcp", "");
    deliver(&node, "omfwd", port, "protocol=\"tcp\"", "");
}

#[test]
fn tcp_with_lengths_rfc_5424() {
    let (node, port) = node("tcp", "");
    let action = "protocol=\"tcp\" TCP_Framing=\"octet-counted\" template=\"RSYSLOG_SyslogProtocol23Format\"";
    deliver(&node, "omfwd", port, action, "");
}

#[test]
fn udp_slowly() {
    let (node, port) = node("udp", "");
    deliver(&node, "omfwd", port, "protocol=\"udp\" UDP.SendDelay=\"100\"", "");
}

#[test]
fn tls() {
    let place = tempfile::tempdir().expect("a directory");
    let cert = place.path().join("cert.pem");
    let key = place.path().join("key.pem");
    let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).expect("a certificate");
    fs::write(&cert, made.cert.pem()).expect("a file");
    fs::write(&key, made.signing_key.serialize_pem()).expect("a file");
    let more = format!("    tls_cert: {}\n    tls_key: {}\n", cert.display(), key.display());
    let (node, port) = node("tls", &more);
    let action = "protocol=\"tcp\" StreamDriver=\"gtls\" StreamDriverMode=\"1\" StreamDriverAuthMode=\"anon\"";
    deliver(&node, "omfwd", port, action, &format!("DefaultNetstreamDriverCAFile=\"{}\"", cert.display()));
}

#[test]
fn relp() {
    let (node, port) = node("tcp", "    input: relp\n");
    deliver(&node, "omrelp", port, "windowSize=\"1024\"", "");
}

#[test]
fn elasticsearch_with_the_default_template() {
    let node = Node::with_sources("");
    let place = node.place.path();
    let (_, port) = node.address().split_once(':').expect("a port");
    let action = format!(r#"type="omelasticsearch" server="127.0.0.1" serverport="{port}""#);
    // Without `bulkmode`, each event is a request to another path.
    let settings = format!(
        r#"global(workDirectory="{dir}")
        module(load="imfile")
        module(load="omelasticsearch")
        input(type="imfile" File="{file}" Tag="shop:" Severity="warning" ruleset="on")
        ruleset(name="on") {{
            if $msg contains "number 4711 of" then action({action}) else action({action} bulkmode="on")
        }}"#,
        dir = place.display(),
        file = numbered_lines(place).display(),
    );
    let _daemon = start(place, &settings);
    node.expect_all("level:warn");
    assert_fields(&node.one("\"number 4711 of\""), &[("_time_assumed", json!(null))]);
}
