//! Tests `input: netflow` with softflowd, and what stages and rules make of flows.

use std::net::{Ipv4Addr, Ipv6Addr, UdpSocket};
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::flows::{self, Flow};
use vigil_tests::{accepted, eventually, free_port};

use crate::{Node, assert_fields, program, succeed};

const FLOWS: &str = "event.dataset:=netflow.flow";
/// Few enough for the smallest socket buffer, since softflowd sends all at once.
const CLIENTS: u8 = 60;

/// A capture file, and what it holds of one IP version.
#[derive(Default)]
struct Capture {
    bytes: Vec<u8>,
    packets: u64,
    ip_bytes: u64,
}

impl Capture {
    fn add(&mut self, second: u32, ether_type: u16, packet: &[u8]) {
        let frame = [&[2; 12][..], &ether_type.to_be_bytes(), packet].concat();
        let header = [second, self.packets as u32 * 1_000, frame.len() as u32, frame.len() as u32];
        self.bytes.extend(header.into_iter().flat_map(u32::to_le_bytes).chain(frame));
        self.packets += 1;
        self.ip_bytes += packet.len() as u64;
    }
}

fn udp(ports: [u16; 2], payload: usize) -> Vec<u8> {
    let header = [ports[0], ports[1], payload as u16 + 8, 0];
    header.into_iter().flat_map(u16::to_be_bytes).chain(vec![0; payload]).collect()
}

fn ipv4(addresses: [Ipv4Addr; 2], udp: &[u8]) -> Vec<u8> {
    let [high, low] = (udp.len() as u16 + 20).to_be_bytes();
    [&[0x45, 0, high, low, 0, 0, 0, 0, 64, 17, 0, 0][..], &addresses[0].octets(), &addresses[1].octets(), udp].concat()
}

fn ipv6(addresses: [Ipv6Addr; 2], udp: &[u8]) -> Vec<u8> {
    let [high, low] = (udp.len() as u16).to_be_bytes();
    [&[0x60, 0, 0, 0, high, low, 17, 64][..], &addresses[0].octets(), &addresses[1].octets(), udp].concat()
}

/// Each client asks a server twice and is answered once. Returns the packets of IPv4, and one of IPv6.
fn captures(second: u32) -> [Capture; 2] {
    let server = Ipv4Addr::new(192, 0, 2, 7);
    let mut v4 = Capture::default();
    for nth in 1..=CLIENTS {
        let client = Ipv4Addr::new(10, 0, 0, nth);
        let question = ipv4([client, server], &udp([40_000, 53], nth.into()));
        v4.add(second, 0x0800, &question);
        v4.add(second, 0x0800, &question);
        v4.add(second, 0x0800, &ipv4([server, client], &udp([53, 40_000], 900)));
    }
    let mut v6 = Capture::default();
    let addresses = [1, 2].map(|last| Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, last));
    v6.add(second + 1, 0x86dd, &ipv6(addresses, &udp([40_000, 123], 48)));
    [v4, v6]
}

#[test]
fn the_flows_of_softflowd_arrive_with_the_right_totals() {
    let clients = usize::from(CLIENTS);
    // The name of the source, softflowd's flags, and the number of IPv4 flows.
    let exports = [
        ("v5", "-v 5", 2 * clients),
        ("v9", "-v 9", 2 * clients),
        ("ipfix", "-v 10", 2 * clients),
        ("biflows", "-v 10 -b -A milli", clients),
    ];
    let ports = exports.map(|_| free_port());
    let source = |name, port| format!("  {name}: {{input: netflow, listen: ['udp://127.0.0.1:{port}']}}\n");
    let sources: String = exports.iter().zip(ports).map(|((name, ..), port)| source(name, port)).collect();
    let node = Node::with_sources(&sources);

    let second = SystemTime::now().duration_since(UNIX_EPOCH).expect("it is after 1970").as_secs() as u32 - 30;
    let [v4, v6] = captures(second);
    let header = [0xa1b2_c3d4, 0x0004_0002, 0, 0, 65_535, 1].map(u32::to_le_bytes).concat();
    std::fs::write(node.place.path().join("a.pcap"), [&header[..], &v4.bytes, &v6.bytes].concat()).expect("a file");

    for ((name, flags, v4_flows), port) in exports.into_iter().zip(ports) {
        let arguments = format!("-d -r a.pcap -p softflowd.pid -c none -n 127.0.0.1:{port} {flags}");
        succeed(program("usr/sbin/softflowd").current_dir(node.place.path()).args(arguments.split(' ')), "softflowd");

        // NetFlow v5 has no IPv6.
        let v6_flows = u64::from(name != "v5");
        let all = format!("source:={name} {FLOWS}");
        node.expect_count(&all, v4_flows + v6_flows as usize);
        let totals = node.one(&format!("{all} | stats sum(network.bytes) as bytes, sum(network.packets) as packets"));
        let expected = [v4.ip_bytes + v6_flows * v6.ip_bytes, v4.packets + v6_flows];
        assert_eq!([totals["bytes"].as_f64(), totals["packets"].as_f64()], expected.map(|n| Some(n as f64)), "{name}");

        let flow = node.one(&format!("{all} source.ip:=10.0.0.9"));
        let fields = [
            ("destination.ip", json!("192.0.2.7")),
            ("destination.port", json!(53)),
            ("network.transport", json!("udp")),
            ("source.bytes", json!(2 * (28 + 9))),
            ("observer.ip", json!("127.0.0.1")),
        ];
        assert_fields(&flow, &fields);
        if name == "biflows" {
            // The ninth client's packets are a millisecond apart.
            let end = Timestamp::from_millis(i64::from(second) * 1_000 + 26);
            assert_fields(&flow, &[("_time", json!(end.to_string())), ("event.duration", json!(2_000_000))]);
        }
    }
    node.expect_count("destination.ip:=\"2001:db8::2\" destination.port:=123", exports.len() - 1);
}

fn flow(source: &str, destination: &str) -> Flow {
    let [source, destination] = [source, destination].map(|address| address.parse().expect("an address"));
    Flow { source, destination, bytes: 3_400, packets: 12, duration_ms: 2_000 }
}

/// Starts a node with a `netflow` source, and returns a socket that sends to it.
fn collecting(pipeline: &str) -> (Node, UdpSocket) {
    let port = free_port();
    let node = Node::with_sources(&format!("  netflow:\n    listen: ['udp://127.0.0.1:{port}']\n{pipeline}"));
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).expect("a socket");
    socket.connect((Ipv4Addr::LOCALHOST, port)).expect("an address");
    (node, socket)
}

#[test]
fn early_data_is_kept_and_loss_is_reported() {
    let (node, socket) = collecting("");
    let three = [flow("10.0.0.1:50123", "192.0.2.7:443"); 3];
    let send = |datagram: &[u8]| socket.send(datagram).expect("a datagram is sent");
    send(&flows::data(0, &three));
    node.expect_count("event.action:=template_awaited", 1);

    send(b"no flow");
    send(&flows::template(3));
    send(&flows::data(3, &three));
    node.expect_count(FLOWS, 6);
    send(&flows::data(46, &three));
    node.expect_count("event.action:=sequence_gap", 1);

    let status = node.process.client().get("/v1/status", &[]).expect("the node answers").json();
    let sources = status["ingest"]["sources"].as_array().expect("a list");
    let source = sources.iter().find(|source| source["name"] == "netflow").expect("the source");
    assert_fields(&node.one("event.action:=sequence_gap"), &[("netflow.lost", json!(40))]);
    assert_fields(source, &[("rejected", json!(1)), ("turned_away", json!(40))]);
}

/// Returns a MaxMind database that places every address in one country.
fn geoip_database() -> Vec<u8> {
    let text = |text: &str| [&[0x40 | text.len() as u8], text.as_bytes()].concat();
    let entry = |name: &str, value: &[u8]| [&text(name), value].concat();
    // One node, whose two records point to the start of the data.
    let tree = [[0, 0, 17, 0, 0, 17].to_vec(), vec![0; 16]];
    let data = [vec![0xe1], entry("country", &[0xe1]), entry("iso_code", &text("NL"))];
    let metadata = [
        b"\xab\xcd\xefMaxMind.com\xe9".to_vec(),
        entry("binary_format_major_version", &[0xa1, 2]),
        entry("binary_format_minor_version", &[0xa0]),
        entry("ip_version", &[0xa1, 4]),
        entry("node_count", &[0xc1, 1]),
        entry("record_size", &[0xa1, 24]),
        entry("build_epoch", &[0x01, 0x02, 1]),
        entry("database_type", &text("Test")),
        entry("description", &[0xe0]),
        entry("languages", &[0x00, 0x04]),
    ];
    [tree.concat(), data.concat(), metadata.concat()].concat()
}

#[test]
fn geoip_threat_lists_and_sigma_rules_apply() {
    let files = tempfile::tempdir().expect("a directory");
    std::fs::write(files.path().join("geo.mmdb"), geoip_database()).expect("a file");
    std::fs::write(files.path().join("bad.txt"), "81.2.3.0/24\n").expect("a file");
    let place = files.path().display();
    let (node, socket) = collecting(&format!(
        "    pipeline:\n      - geoip: {{field: destination.ip, file: '{place}/geo.mmdb'}}\n      \
         - threat: {{lists: ['{place}/bad.txt']}}\n"
    ));
    let client = node.process.client();

    let rules =
        [("service: netflow", "destination.port"), ("category: firewall", "dst_port")].map(|(source, field)| {
            let detection = format!("{{telnet: {{{field}: 23}}, condition: telnet}}");
            let text = format!(
                "title: Telnet by {field}\nid: {field}\nlevel: high\nlogsource: {{{source}}}\ndetection: {detection}\n"
            );
            json!({ "text": text })
        });
    let body = json!({ "rules": rules, "activate": true }).to_string();
    let stored = client.post("/v1/rules", &[("content-type", "application/json")], body.as_bytes()).expect("an answer");
    assert_eq!((stored.status, &stored.json()["refused"]), (200, &json!([])), "{}", stored.text);

    // A rule sees only what arrives after it has taken effect, so the flows are repeated.
    let pair = [flow("10.0.0.1:50123", "81.2.3.4:23"), flow("10.0.0.1:50124", "10.0.0.2:443")];
    socket.send(&flows::template(0)).expect("a datagram is sent");
    let mut sequence = 0;
    eventually("both rules match", || {
        socket.send(&flows::data(sequence, &pair)).expect("a datagram is sent");
        sequence += pair.len() as u32;
        let query = [("q", "event.action:=\"rule.match\""), ("class", "findings")];
        let findings = client.get("/v1/query", &query).expect("an answer").text;
        accepted(findings, |text| text.contains("Telnet by destination.port") && text.contains("Telnet by dst_port"))
    });

    let telnet = node.one("destination.port:=23 | limit 1");
    assert_fields(
        &telnet,
        &[("destination.geo.country_iso_code", json!("NL")), ("threat.indicator.list", json!(["bad"]))],
    );
    assert_eq!(node.one("destination.port:=443 | limit 1")["threat.indicator.list"], Value::Null);
}
