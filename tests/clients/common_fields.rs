//! Tests that one query finds the level, host and service of every sender. Each sends an error and a warning.

use std::fs;
use std::process::Command;

use serde_json::json;
use vigil_tests::input;

use crate::{Daemon, Node, clients, free_port, python, rsyslog, succeed, syslog_ng};

/// The names of the services. Each runs on the host `NAME-1`.
const SENDERS: [&str; 7] = ["otel", "pino", "python-json", "python-syslog", "rsyslog", "syslog-ng", "winston"];

fn start_syslog_daemons(node: &Node, port: u16) -> [Daemon; 2] {
    let place = node.place.path();
    let dir = place.display();
    fs::write(place.join("errors"), "disk broken\n").expect("a file");
    fs::write(place.join("warnings"), "disk slow\n").expect("a file");
    let of_rsyslog = format!(
        r#"global(workDirectory="{dir}" localHostname="rsyslog-1")
        module(load="imfile")
        input(type="imfile" File="{dir}/errors" Tag="rsyslog:" Severity="err" ruleset="on")
        input(type="imfile" File="{dir}/warnings" Tag="rsyslog:" Severity="warning" ruleset="on")
        ruleset(name="on") {{ action(type="omfwd" target="127.0.0.1" port="{port}" protocol="tcp") }}
        "#
    );
    let origin = r#"flags(no-parse) program-override("syslog-ng") host-override("syslog-ng-1")"#;
    let of_syslog_ng = format!(
        r#"@version: 3.38
        log {{
            source {{
                file("{dir}/errors" {origin} default-priority(err));
                file("{dir}/warnings" {origin} default-priority(warning));
            }};
            destination {{ syslog("127.0.0.1" port({port}) transport("tcp")); }};
        }};
        "#
    );
    [rsyslog::start(place, &of_rsyslog), syslog_ng::start(place, &of_syslog_ng)]
}

#[test]
fn level_host_and_service_are_right_for_every_sender() {
    let tcp = free_port();
    let udp = free_port();
    let node = Node::with_sources(&format!(
        "  stream:\n    listen: tcp://127.0.0.1:{tcp}\n    input: syslog\n  syslog:\n    listen: udp://127.0.0.1:{udp}\n"
    ));
    let client = node.process.client();
    let _daemons = start_syslog_daemons(&node, tcp);

    let json_lines = node.place.path().join("python.json");
    python("levels.py", &[node.address(), &udp.to_string(), &json_lines.to_string_lossy()]);
    client.ingest(&fs::read_to_string(json_lines).expect("Python wrote it"));

    let mut javascript = Command::new("node");
    javascript.arg(input("clients/programs/levels.cjs")).arg(node.address());
    javascript.env("NODE_PATH", clients().join("node/node_modules"));
    client.ingest(&String::from_utf8_lossy(&succeed(&mut javascript, "levels.cjs").stdout));

    node.expect_count("*", 2 * SENDERS.len());
    for (filter, count) in
        [("level:error", 1), ("level:error message:\"disk broken\"", 1), ("level:warn", 1), ("level:>=warn", 2)]
    {
        let expected = SENDERS.map(|name| json!({"host": format!("{name}-1"), "service": name, "n": count}));
        let query = format!("{filter} | stats by (host, service) count() as n | sort by (service)");
        assert_eq!(client.rows(&query), expected, "{filter}");
    }
}
