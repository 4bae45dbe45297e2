//! Tests `input: wef` with a simulated Windows machine, and the events of agents on Windows.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, TIME_LIMIT, TestClock, free_port, run};

use crate::assert_fields;

const GUIDE: &str = include_str!("../../docs/guides/windows.md");
const WSMAN: &str = "http://schemas.dmtf.org/wbem/wsman/1/wsman";
const SYSMON: &str = "Microsoft-Windows-Sysmon/Operational";
const SIGMA_RULE: &str = "title: Who am I\nid: whoami\nlogsource: {product: windows, category: process_creation}\n\
    detection: {it: {Image|endswith: '\\whoami.exe', CommandLine|contains: '/priv'}, condition: it}\n";

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority(name: &str) -> Authority {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("a certificate")
}

/// A node with a `wef` source.
struct Collector {
    cluster: Cluster,
    clock: TestClock,
    authority: Authority,
    port: u16,
    _files: tempfile::TempDir,
}

impl Collector {
    fn start() -> Collector {
        Collector::with(json!({
            "main": { "channels": [SYSMON] },
            "errors": { "channels": "Application", "xpath": "*[System[Level <= 2]]" },
        }))
    }

    fn with(subscriptions: Value) -> Collector {
        let files = tempfile::tempdir().expect("a directory");
        let unrelated = authority("unrelated");
        let authority = authority("machines");
        let key = KeyPair::generate().expect("a key");
        let params = CertificateParams::new(["localhost".to_owned()]).expect("a name");
        let write = |name: &str, text: String| {
            std::fs::write(files.path().join(name), text).expect("a file");
            files.path().join(name)
        };
        let port = free_port();
        let settings = json!({ "sources": { "windows": {
            "input": "wef",
            "listen": format!("tls://127.0.0.1:{port}"),
            "tls_cert": write("node.pem", params.signed_by(&key, &authority).expect("a certificate").pem()),
            "tls_key": write("node.key", key.serialize_pem()),
            "client_ca": write("ca.pem", unrelated.pem() + &authority.pem()),
            "subscriptions": subscriptions,
        }}});
        let clock = TestClock::start();
        let cluster = Cluster::with_clock(&clock, &[("a", &settings.to_string())]);
        Collector { cluster, clock, authority, port, _files: files }
    }

    fn site(&self) -> &Site {
        &self.cluster.sites[0]
    }

    /// Connects with a certificate that has only a common name. Older versions of Windows have only TLS 1.2.
    fn connect(&self, name: &str, issuer: &Authority) -> Machine {
        let key = KeyPair::generate().expect("a key");
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        let certificate = params.signed_by(&key, issuer).expect("a certificate");
        let mut roots = RootCertStore::empty();
        roots.add(self.authority.der().clone()).expect("an authority");
        let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
            .with_protocol_versions(&[&rustls::version::TLS12])
            .expect("it is supported")
            .with_root_certificates(roots)
            .with_client_auth_cert(vec![certificate.der().clone()], PrivateKeyDer::Pkcs8(key.serialize_der().into()))
            .expect("a pair");
        let tls = ClientConnection::new(Arc::new(config), ServerName::try_from("localhost").expect("a name"));
        let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).expect("it listens");
        socket.set_read_timeout(Some(TIME_LIMIT)).expect("a timeout");
        let stream = BufReader::new(StreamOwned::new(tls.expect("a connection"), socket));
        Machine { stream, host: format!("localhost:{}", self.port) }
    }

    fn machine(&self, name: &str) -> Machine {
        let mut machine = self.connect(name, &self.authority);
        assert_eq!(machine.post("/wsman/SubscriptionManager/WEC", b"").expect("a response").0, 200);
        machine
    }
}

/// One connection of a machine.
struct Machine {
    stream: BufReader<StreamOwned<ClientConnection, TcpStream>>,
    host: String,
}

impl Machine {
    fn post(&mut self, path: &str, body: &[u8]) -> std::io::Result<(u16, String)> {
        let head = format!(
            "POST {path} HTTP/1.1\r\nHost: {}\r\nContent-Type: application/soap+xml;charset=UTF-16\r\n\
             Content-Encoding: SLDC\r\nContent-Length: {}\r\n\r\n",
            self.host,
            body.len()
        );
        self.stream.get_mut().write_all(&[head.as_bytes(), body].concat())?;
        let mut head = String::new();
        while self.stream.read_line(&mut head)? > "\r\n".len() {}
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        self.stream.read_exact(&mut body)?;
        let units: Vec<u16> = body.chunks(2).map(|unit| u16::from_le_bytes([unit[0], unit[1]])).collect();
        Ok((between(&head, " ", " ").parse().expect("a status"), String::from_utf16_lossy(&units)))
    }

    /// Returns what the node says about one subscription.
    fn subscription(&mut self, name: &str) -> String {
        let request = envelope("http://schemas.xmlsoap.org/ws/2004/09/enumeration/Enumerate", "", "<n:Enumerate/>");
        let (status, response) = self.post("/wsman/SubscriptionManager/WEC", &request).expect("a response");
        assert_eq!(status, 200);
        let mut subscriptions = response.split("<m:Subscription ");
        subscriptions.find(|it| it.contains(&format!(">{name}</w:Option>"))).expect("it is offered").to_owned()
    }

    /// Sends a compressed message for the subscription `main`, and expects its acknowledgement.
    fn deliver(&mut self, action: &str, header: &str, body: &str) {
        self.deliver_for("main", action, header, body);
    }

    fn deliver_for(&mut self, subscription: &str, action: &str, header: &str, body: &str) {
        let subscription = self.subscription(subscription);
        let path = between(&subscription, &format!("<e:NotifyTo><a:Address>https://{}", self.host), "<");
        let (status, response) = self.post(path, &sldc(&envelope(action, header, body))).expect("a response");
        assert!(status == 200 && response.contains("/wsman/Ack<"), "{status} {response}");
    }

    fn send(&mut self, record: u64, items: &[String]) {
        let header = format!("<w:Bookmark>{}</w:Bookmark>", bookmark(record));
        self.deliver(&format!("{WSMAN}/Events"), &header, &format!("<w:Events>{}</w:Events>", items.concat()));
    }

    fn beat(&mut self, subscription: &str) {
        self.deliver_for(subscription, &format!("{WSMAN}/Heartbeat"), "", "<w:Events></w:Events>");
    }

    fn start_of(&mut self, subscription: &str) -> String {
        between(&self.subscription(subscription), "<w:Bookmark>", "</w:Bookmark>").to_owned()
    }
}

fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let found = text.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start} in {text}")).0
}

/// Every machine claims to be `ws1`.
fn envelope(action: &str, header: &str, body: &str) -> Vec<u8> {
    let text = format!(
        "\u{feff}<s:Envelope><s:Header><m:MachineID>ws1</m:MachineID><a:Action>{action}</a:Action>\
         <a:MessageID>uuid:1</a:MessageID>{header}<w:AckRequested/></s:Header><s:Body>{body}</s:Body></s:Envelope>"
    );
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Writes a record of SLDC in which every byte is a literal.
fn sldc(bytes: &[u8]) -> Vec<u8> {
    let literals: String = bytes.iter().map(|byte| format!("{byte:09b}")).collect();
    let bits = format!("1111111110101{literals}11111111101000000000");
    bits.as_bytes()
        .as_chunks::<8>()
        .0
        .iter()
        .map(|bits| bits.iter().fold(0, |byte, bit| (byte << 1) | (bit & 1)))
        .collect()
}

fn bookmark(record: u64) -> String {
    format!("<BookmarkList><Bookmark Channel=\"{SYSMON}\" RecordId=\"{record}\" IsCurrent=\"true\"/></BookmarkList>")
}

fn process(record: u64, command: &str) -> String {
    format!(
        "<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System>\
         <Provider Name='Microsoft-Windows-Sysmon'/><EventID>1</EventID><Level>4</Level>\
         <TimeCreated SystemTime='2026-01-02T03:04:05.5Z'/><EventRecordID>{record}</EventRecordID>\
         <Channel>{SYSMON}</Channel><Computer>ws1</Computer></System><EventData>\
         <Data Name='Image'>C:\\Windows\\whoami.exe</Data><Data Name='CommandLine'>{command}</Data></EventData></Event>"
    )
}

fn item(xml: &str) -> String {
    format!("<w:Event Action=\"{WSMAN}/Event\"><![CDATA[{xml}]]></w:Event>")
}

fn activate(site: &Site, rule: &str) {
    let before = site.rule_set();
    let (status, answer) =
        site.post("/v1/rules", &json!({ "rules": [{ "text": rule }], "activate": true }).to_string());
    assert_eq!((status, &answer["refused"]), (200, &json!([])), "{answer}");
    site.wait("the rule is in force", |site| site.rule_set() != before);
}

fn has_finding(site: &Site, event: &Value) -> bool {
    let id = event["_id"].as_str().expect("an id");
    let query = [("q", "event.action:=\"rule.match\""), ("class", "findings")];
    site.client().get("/v1/query", &query).expect("an answer").text.contains(id)
}

fn one(site: &Site, filter: &str) -> Value {
    let mut rows = site.client().rows(filter);
    assert_eq!(rows.len(), 1, "{filter}: {rows:#?}");
    rows.remove(0)
}

#[test]
fn forwarded_events_are_like_those_of_a_file_and_match_sigma_rules() {
    let collector = Collector::start();
    let site = collector.site();
    activate(site, SIGMA_RULE);
    let mut machine = collector.machine("WS1.example.com");
    let errors = machine.subscription("errors");
    assert!(errors.contains("<Select Path=\"Application\">*[System[Level &lt;= 2]]</Select>"), "{errors}");
    let thumbprint =
        data_encoding::HEXUPPER.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, collector.authority.der()).as_ref());
    assert_eq!(between(&errors, "Role=\"issuer\">", "<"), thumbprint);

    let event = process(1, "whoami /priv &amp; echo £€😀");
    machine.send(1, &[item(&event)]);
    let stored = site.client().post("/v1/ingest?format=windows-xml", &[], event.as_bytes()).expect("an answer");
    assert_eq!(stored.status, 200, "{}", stored.text);
    let forwarded = one(site, "EventID:=1 source:=windows");
    let from_file = one(site, "EventID:=1 NOT source:=windows");
    for (name, value) in from_file.as_object().expect("an event").iter().filter(|(name, _)| *name != "_id") {
        assert_eq!(&forwarded[name], value, "{name}");
    }
    let expected =
        [("CommandLine", "whoami /priv & echo £€😀"), ("wef.machine", "ws1.example.com"), ("wef.subscription", "main")];
    assert_fields(&forwarded, &expected.map(|(name, value)| (name, json!(value))));
    site.wait("the rule matches", |site| has_finding(site, &forwarded));

    let end = envelope("http://schemas.microsoft.com/wbem/wsman/1/wsman/End", "", "");
    assert_eq!(machine.post("/wsman/SubscriptionManager/WEC", &end).expect("a response").0, 204);
}

#[test]
fn bookmarks_belong_to_certificates_and_survive_a_crash() {
    let mut collector = Collector::start();
    let earliest = format!("{WSMAN}/bookmark/earliest");
    collector.machine("ws1").send(7, &[item(&process(7, "a"))]);
    let mut other = collector.machine("ws2");
    assert_eq!(other.start_of("main"), earliest);
    other.send(99, &[item(&process(99, "b").replace("'Image'", "'wef.machine'"))]);
    assert!(collector.connect("ws1", &authority("machines")).post("/wsman", b"").is_err(), "a foreign authority");

    collector.cluster.sites[0].kill();
    collector.cluster.sites[0].start();
    assert_eq!(collector.machine("ws1").start_of("main"), bookmark(7));
    assert_eq!(collector.machine("ws1").start_of("errors"), earliest);
    let mut idle = collector.machine("ws2");
    assert_eq!(idle.start_of("main"), bookmark(99));
    assert_fields(&one(collector.site(), "RecordNumber:=7"), &[("wef.machine", json!("ws1"))]);
    assert_fields(&one(collector.site(), "RecordNumber:=99"), &[("wef.machine", json!("ws2"))]);

    let exit = collector.cluster.sites[0].stop();
    assert!(!exit.printed.contains("the inputs could not store"), "an idle connection delays the stop: {exit:?}");
}

#[test]
fn events_that_a_machine_has_overwritten_are_reported() {
    let collector = Collector::start();
    let mut machine = collector.machine("ws1");
    for record in [1, 2, 500, 501] {
        machine.send(record, &[item(&process(record, "a"))]);
    }
    let skipped = format!("ws1 has passed over the records 3 to 499 of {SYSMON}");
    assert_fields(&one(collector.site(), "event.action:=events_skipped"), &[("message", json!(skipped))]);
}

#[test]
fn flawed_events_are_kept_and_losses_are_reported() {
    let collector = Collector::start();
    let site = collector.site();
    let mut machine = collector.machine("ws1");
    let cut = process(2, "cut").replace("</Event>", "<RenderingInfo><Message>A pro");
    let long = "long ".repeat(20_000);
    let dropped = format!("<w:Event Action=\"{WSMAN}/DroppedEvents\"><w:DroppedEvents>3</w:DroppedEvents></w:Event>");
    machine
        .send(6, &[item(&process(1, "a\u{1}\0&#2;b")), item(&cut), item("no XML"), dropped, item(&process(6, &long))]);
    assert_fields(
        &one(site, "RecordNumber:=1"),
        &[("CommandLine", json!("a\u{1}\0\u{2}b")), ("parse_error", Value::Null)],
    );
    assert_fields(
        &one(site, "RecordNumber:=2 parse_error:*"),
        &[("CommandLine", json!("cut")), ("event.original", json!(cut))],
    );
    assert_fields(&one(site, "event.original:=\"no XML\""), &[("wef.machine", json!("ws1"))]);
    assert!(one(site, "RecordNumber:=6")["CommandLine"] == long.as_str());
    assert_fields(&one(site, "event.action:=events_dropped"), &[("wef.dropped", json!(3))]);

    let fresh_start =
        "<Event><System><EventID>111</EventID></System><SubscriptionBookmarkEvent></SubscriptionBookmarkEvent></Event>";
    machine.send(40, &[item(fresh_start)]);
    let skipped = format!("ws1 has passed over the records 7 to 40 of {SYSMON}");
    assert_fields(&one(site, "event.action:=events_skipped"), &[("message", json!(skipped))]);

    let end = "<e:SubscriptionEnd><e:Status>http://e/SourceShuttingDown</e:Status></e:SubscriptionEnd>";
    machine.deliver("http://schemas.xmlsoap.org/ws/2004/08/eventing/SubscriptionEnd", "", end);
    one(site, "event.action:=subscription_ended SourceShuttingDown");
    assert_eq!(machine.start_of("main"), bookmark(40));

    let status = site.client().get("/v1/status", &[]).expect("an answer").json();
    let sources = status["ingest"]["sources"].as_array().expect("a list");
    let source = sources.iter().find(|source| source["name"] == "windows").expect("the source");
    assert_fields(source, &[("turned_away", json!(3)), ("parse_errors", json!(2)), ("rejected", json!(0))]);
}

#[test]
fn the_rule_of_the_guide_finds_only_the_silent_subscriptions() {
    let collector = Collector::start();
    let site = collector.site();
    let rule = GUIDE.split("```").find_map(|block| block.strip_prefix("yaml\n").filter(|it| it.starts_with("title:")));
    activate(site, rule.expect("the guide has a rule"));
    collector.machine("silent").beat("main");
    for record in 0..=6 {
        collector.clock.advance(Duration::from_secs(if record == 0 { 0 } else { 5 * 60 }));
        for (machine, subscription) in [("idle", "main"), ("idle", "errors"), ("busy", "errors"), ("half", "main")] {
            collector.machine(machine).beat(subscription);
        }
        // Its events are old, and it sends no heartbeats.
        collector.machine("busy").send(record, &[item(&process(record, "a"))]);
    }
    let reported = |site: &Site| {
        let all = site.client().get("/v1/incidents", &[]).expect("an answer").json();
        let incidents = all["incidents"].as_array().expect("a list");
        let group =
            |labels: &Value| format!("{} {}", labels["wef.machine"], labels["wef.subscription"]).replace('"', "");
        let mut groups: Vec<String> = incidents.iter().map(|incident| group(&incident["labels"])).collect();
        groups.sort();
        groups
    };
    site.hurry("the incidents open", |site| reported(site).len() >= 3);
    assert_eq!(reported(site), ["half errors", "silent errors", "silent main"]);
}

#[test]
fn status_and_doctor_name_what_a_machine_does_not_send() {
    let collector = Collector::with(json!({
        "main": { "channels": ["Security", SYSMON] },
        "denied": { "channels": "Setup" },
        "unborn": { "channels": "System" },
    }));
    let site = collector.site();
    let mut machine = collector.machine("ws1");
    machine.send(1, &[item(&process(1, "a"))]);
    let end = "<e:Status>http://e/SourceCancelling</e:Status><f:WSManFault Code='5'>Access is denied.</f:WSManFault>";
    machine.deliver_for("denied", "http://schemas.xmlsoap.org/ws/2004/08/eventing/SubscriptionEnd", "", end);
    collector.clock.advance(Duration::from_secs(11 * 60));

    let warnings = || site.client().get("/v1/status", &[]).expect("an answer").json()["warnings"].to_string();
    site.wait("the node has seen the time pass", |_| warnings().contains("has not begun"));
    let doctor = run(&["doctor", "--json", "--url", &site.node().url]);
    for shown in [warnings(), String::from_utf8_lossy(&doctor.stdout).into_owned()] {
        for expected in [
            "source `windows`: subscription `main`: no event of Security has come from ws1",
            "subscription `denied`: it has failed on ws1: SourceCancelling, error 5, Access is denied.",
            "subscription `unborn`: it was offered to ws1, but has not begun",
        ] {
            assert!(shown.contains(expected), "{expected}: {shown}");
        }
    }
    let overview = GUIDE.split('`').find(|text| text.starts_with("event.action:=heartbeat |"));
    let expected = [("wef.subscription", "main"), ("wef.sent", SYSMON), ("wef.missing", "Security")];
    assert_fields(&one(site, overview.expect("the guide has it")), &expected.map(|(name, value)| (name, json!(value))));
    one(site, "event.dataset:=wef.notice AND wef.missing:Security");

    let both = bookmark(1).replace("</BookmarkList>", "<Bookmark Channel='Security' RecordId='9'/></BookmarkList>");
    let header = format!("<w:Bookmark>{both}</w:Bookmark>");
    collector.machine("ws1").deliver(&format!("{WSMAN}/Heartbeat"), &header, "<w:Events/>");
    assert!(!warnings().contains("no event of Security"), "{}", warnings());
}

#[test]
fn the_certificates_of_the_guide_suit_older_servers() {
    let directory = tempfile::tempdir().expect("a directory");
    let commands = between(GUIDE, "```sh\n", "```");
    let inspection = "openssl x509 -in logs.example.com.pem -noout -text
        openssl pkcs12 -in ws1.pfx -passin pass:CHANGE-ME -info -noout 2>&1";
    let script = format!("{commands}{inspection}");
    let output = Command::new("sh").args(["-ec", &script]).current_dir(&directory).output().expect("a shell");
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    assert!(
        printed.contains("id-ecPublicKey") && printed.contains("MAC: sha1") && !printed.contains("AES"),
        "{printed}"
    );
}

#[test]
fn mistakes_in_the_settings_are_named() {
    let directory = tempfile::tempdir().expect("a directory");
    let file = directory.path().join("vigil.yaml");
    let settings = "sources:
  wef:
    listen: tcp://127.0.0.1:5985
    heartbeat: 0s
    format: json
    subscriptions:
      a/b: {channels: System}
      both: {channels: System, query: '<QueryList/>'}
      text: {channels: 'Security, System'}
      bare: {query: '*[System]'}
      open: {query: '<QueryList><Query><Select>*</Query></QueryList>'}
  none: {input: wef}
";
    std::fs::write(&file, settings).expect("a file");
    let output = run(&["config", "check", file.to_str().expect("a path")]);
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    for expected in [
        "requires `listen` with tls",
        "and `client_ca`",
        "`heartbeat` is shorter than 1 s",
        "`format`",
        "subscription `a/b`: a name has",
        "subscription `both`: give either",
        "subscription `text`: `channels`: put a list in brackets, as in [Security, System]",
        "subscription `bare`: `query`: expected one <QueryList>",
        "subscription `open`: `query`: it is not well-formed XML",
        "source `none`: `subscriptions` is missing",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
}

/// Each event has the form and takes the way that the guide's settings for its agent give it.
#[test]
fn events_of_agents_match_sigma_rules() {
    let port = free_port();
    let nxlog = format!("{{input: socket, listen: 'tcp://127.0.0.1:{port}', format: ndjson, zone: Europe/Berlin}}");
    let cluster = Cluster::with_settings(&[("a", &format!("sources: {{nxlog: {nxlog}}}"))]);
    let site = &cluster.sites[0];
    activate(site, SIGMA_RULE);
    let [image, command] = ["C:\\Windows\\whoami.exe", "whoami /priv"];

    let winlogbeat = json!({ "@timestamp": "2026-01-02T03:04:05.500Z", "event": { "code": "1" }, "winlog": {
        "channel": SYSMON, "event_id": "1", "provider_name": "Microsoft-Windows-Sysmon", "computer_name": "by-winlogbeat",
        "event_data": { "Image": image, "CommandLine": command },
    }});
    let bulk = format!("{}\n{winlogbeat}\n", json!({ "create": { "_index": "winlogbeat-8" } }));
    let ndjson = [("content-type", "application/x-ndjson")];
    assert_eq!(site.client().post("/_bulk", &ndjson, bulk.as_bytes()).expect("an answer").status, 200);

    let xml = process(1, command).replace(">ws1<", ">by-fluent-bit<");
    let fluent_bit =
        json!({ "date": 1_767_323_046.25, "System": xml, "Message": "", "StringInserts": [image, command] });
    site.client().ingest(&fluent_bit.to_string());

    let nxlog = json!({ "EventTime": "2026-01-02 04:04:05", "Hostname": "by-nxlog", "EventID": 1, "Channel": SYSMON,
        "SourceName": "Microsoft-Windows-Sysmon", "Image": image, "CommandLine": command, "SourceModuleType": "im_msvistalog" });
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("it listens");
    socket.write_all(format!("{nxlog}\r\n").as_bytes()).expect("it reads");

    for machine in ["by-winlogbeat", "by-fluent-bit", "by-nxlog"] {
        let filter = format!("Computer:=\"{machine}\"");
        site.wait(machine, |site| site.client().count(&filter) > 0);
        let event = one(site, &filter);
        site.wait("the rule matches", |site| has_finding(site, &event));
        assert_fields(&event, &[("EventID", json!(1)), ("Image", json!(image)), ("CommandLine", json!(command))]);
        assert!(event["_time"].as_str().expect("a time").starts_with("2026-01-02T03:04:05"), "{event}");
    }
}
