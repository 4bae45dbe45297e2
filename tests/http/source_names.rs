//! Tests that the name of a configured source wins over the `source` that a sender gives its events.

use std::io::Write;
use std::net::TcpStream;

use serde_json::json;
use vigil_tests::{eventually, free_port};

use crate::inputs::{Node, Sent, through_every_input};

const ADDRESS: &str = "192.0.2.7";

fn count(node: &Node, source: &str, extracted: &str) -> u64 {
    node.process.client().count(&format!("source:=\"{source}\" source_extracted:=\"{extracted}\""))
}

fn with_own_source() -> Vec<Sent> {
    through_every_input("source", ADDRESS).into_iter().filter(|sent| sent.input != "journald").collect()
}

#[test]
fn files_and_sockets_keep_their_name_in_every_format() {
    let formats = [
        ("json", r#"{"action":"deny","source":"192.0.2.7"}"#),
        ("logfmt", "action=deny source=192.0.2.7"),
        ("gelf", r#"{"version":"1.1","host":"h","short_message":"m","_source":"192.0.2.7"}"#),
        ("csv", "action,source\ndeny,192.0.2.7"),
        ("cef", "CEF:0|V|P|1|100|denied|5|act=deny source=192.0.2.7"),
        ("w3c", "#Fields: date time source\n2026-01-01 10:00:00 192.0.2.7"),
        ("syslog", r#"<13>Jan  1 10:00:00 h app: {"action":"deny","source":"192.0.2.7"}"#),
    ];
    let port = free_port();
    let mut settings = format!("sources:\n  graylog: {{input: gelf, listen: 'tcp://127.0.0.1:{port}'}}\n");
    for (format, _) in formats {
        settings += &format!("  fw-{format}: {{input: file, paths: ['PLACE/{format}.log'], format: {format}}}\n");
    }
    settings +=
        "  staged: {input: file, paths: ['PLACE/json.log'], format: text, pipeline: [{parse: {format: json}}]}\n";
    let node = Node::start(&settings);
    for (format, text) in formats {
        std::fs::write(node.place.path().join(format!("{format}.log")), format!("{text}\n")).expect("a file");
    }
    let mut socket = TcpStream::connect(("127.0.0.1", port)).expect("the source listens");
    write!(socket, "{}\0", formats[2].1).expect("the source reads");
    let names = formats.iter().map(|(format, _)| format!("fw-{format}")).chain(["graylog".into(), "staged".into()]);
    let names: Vec<String> = names.collect();
    eventually("every source has read its event", || node.process.client().count("*") == names.len() as u64);
    for name in names {
        assert_eq!(count(&node, &name, ADDRESS), 1, "{name}: {:#?}", node.rows("", "logs", "*"));
    }
}

#[test]
fn configured_http_inputs_keep_their_name() {
    let requests = with_own_source();
    let mut inputs: Vec<&str> = requests.iter().map(|sent| sent.input).collect();
    inputs.dedup();
    let sources: String = inputs.iter().map(|input| format!("  my-{input}: {{input: {input}}}\n")).collect();
    let node = Node::start(&format!("sources:\n{sources}"));
    for sent in &requests {
        let before = count(&node, &format!("my-{}", sent.input), ADDRESS);
        assert!(node.post("", sent.path, &sent.body).status < 300, "{}", sent.path);
        assert_eq!(count(&node, &format!("my-{}", sent.input), ADDRESS), before + 1, "{}", sent.path);
    }

    node.post("", "/services/collector", &json!({"source": "envelope", "event": "m"}).to_string());
    node.post("", "/services/collector/raw?source=parameter", "m\n");
    assert_eq!([count(&node, "my-hec", "envelope"), count(&node, "my-hec", "parameter")], [1, 1]);

    // An exported event that is sent again stays as it is, and a third value finds a name of its own.
    node.post("", "/v1/ingest", &json!({"n": 1, "source": "my-ingest", "source_extracted": "a"}).to_string());
    node.post("", "/v1/ingest", &json!({"n": 2, "source": "b", "source_extracted": "a"}).to_string());
    let rows = node.rows("", "logs", "n:* | sort by (n) | fields source*");
    let third = json!({"source": "my-ingest", "source_extracted": "a", "source_extracted_extracted": "b"});
    assert_eq!(rows, [json!({"source": "my-ingest", "source_extracted": "a"}), third]);

    let series = node.get(
        "",
        "/loki/api/v1/series",
        &[("match[]", r#"{job="j"}"#), ("start", "1785585500"), ("end", "1785585700")],
    );
    assert_eq!(series.json()["data"][0]["source_extracted"], ADDRESS, "{}", series.text);
}

#[test]
fn a_port_names_the_source_and_a_request_may_name_a_configured_one() {
    let port = free_port();
    let node = Node::start(&format!(
        "sources:\n  first: {{input: ingest}}\n  second: {{input: ingest, listen: 'tcp://127.0.0.1:{port}'}}\n  \
         firewall: {{input: file, paths: ['PLACE/none.log']}}\n"
    ));
    let second = vigil_tests::Client::new(&format!("http://127.0.0.1:{port}"));
    eventually("the port is open", || second.post("/v1/ingest?source=first", &[], b"{\"n\":1}").is_ok());
    assert_eq!(count(&node, "second", "first"), 1);
    node.post("", "/v1/ingest?source=firewall", &json!({"source": ADDRESS}).to_string());
    assert_eq!(count(&node, "firewall", ADDRESS), 1);
}

#[test]
fn without_a_configured_source_the_sender_keeps_its_value() {
    let node = Node::start("");
    let requests = with_own_source();
    for sent in &requests {
        assert!(node.post("", sent.path, &sent.body).status < 300, "{}", sent.path);
    }
    node.post("", "/v1/ingest?source=default", &json!({"source": ADDRESS}).to_string());
    node.post("", &format!("/services/collector/raw?source={ADDRESS}"), "m\n");
    let kept = node.process.client().count(&format!("source:=\"{ADDRESS}\" NOT source_extracted:*"));
    assert_eq!(kept, requests.len() as u64 + 2);
}
