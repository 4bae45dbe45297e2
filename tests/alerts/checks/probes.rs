//! Tests each kind of probe, and where probes and secrets may go. All servers are on loopback.

use std::io::{Read, Write};
use std::net::{TcpListener, UdpSocket};
use std::sync::Arc;

use rustls::pki_types::PrivatePkcs8KeyDer;
use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, WebServer, free_port};

use super::{ALLOW, save};

/// Returns a result as `STATE: REASON`.
fn trial(site: &Site, content: &Value) -> String {
    let mut content = content.clone();
    if content["timeout"].is_null() {
        content["timeout"] = json!("60s");
    }
    let (status, answer) = site.post("/v1/checks/try", &json!({"text": content.to_string()}).to_string());
    assert_eq!(status, 200, "{answer}");
    format!("{}: {}", answer["state"].as_str().expect("a state"), answer["reason"].as_str().expect("a reason"))
}

#[track_caller]
fn assert_trials(site: &Site, cases: &[(Value, &str)]) {
    for (content, expected) in cases {
        let result = trial(site, content);
        assert!(result.starts_with(expected), "{content}: {result}");
    }
}

/// Answers every question with 192.0.2.7, unless it is about `gone`. Those about `long` are answered only over TCP.
fn name_server() -> String {
    let address = format!("127.0.0.1:{}", free_port());
    let answer = |question: &[u8], flags: [u8; 2]| {
        let record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 7];
        let count = u8::from(flags == [0x81, 0x80]);
        [&question[..2], &flags, &[0, 1, 0, count, 0, 0, 0, 0], &question[12..], &record[..16 * usize::from(count)]]
            .concat()
    };
    let udp = UdpSocket::bind(&address).expect("a free port");
    let tcp = TcpListener::bind(&address).expect("a free port");
    std::thread::spawn(move || {
        let mut question = [0; 512];
        while let Ok((length, client)) = udp.recv_from(&mut question) {
            let flags = match &question[13..17] {
                b"gone" => [0x81, 0x83],
                b"long" => [0x83, 0x80],
                _ => [0x81, 0x80],
            };
            udp.send_to(&answer(&question[..length], flags), client).expect("it is sent");
        }
    });
    std::thread::spawn(move || {
        for mut stream in tcp.incoming().flatten() {
            let mut length = [0; 2];
            stream.read_exact(&mut length).expect("a length");
            let mut question = vec![0; u16::from_be_bytes(length).into()];
            stream.read_exact(&mut question).expect("a question");
            let answer = answer(&question, [0x81, 0x80]);
            stream.write_all(&[&[0, answer.len() as u8], &answer[..]].concat()).expect("it is sent");
        }
    });
    address
}

/// Serves HTTPS with a certificate that expires at the start of a year. Returns the address and the certificate.
fn tls_server(expires: i32) -> (String, String) {
    let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).expect("a name");
    parameters.not_after = rcgen::date_time_ymd(expires, 1, 1);
    parameters.distinguished_name.push(rcgen::DnType::CommonName, format!("until {expires}"));
    let key = rcgen::KeyPair::generate().expect("a key");
    let certificate = parameters.self_signed(&key).expect("a certificate");
    let config = rustls::ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("the provider has them")
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], PrivatePkcs8KeyDer::from(key.serialize_der()).into());
    let config = Arc::new(config.expect("the key fits"));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound").to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let mut stream =
                rustls::StreamOwned::new(rustls::ServerConnection::new(config.clone()).expect("TLS"), stream);
            if stream.read(&mut [0; 4_096]).is_ok() {
                let _ = stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n");
            }
        }
    });
    (address, certificate.pem())
}

#[test]
fn every_kind_of_probe_tells_success_from_failure() {
    let web = WebServer::start("127.0.0.1");
    let dns = name_server();
    let (trusted, authority) = tls_server(2200);
    let (expired, _) = tls_server(2001);
    let place = tempfile::tempdir().expect("a place for tests");
    let ca = place.path().join("ca.pem");
    std::fs::write(&ca, authority).expect("writable");
    let cluster = Cluster::with_settings(&[("a", &format!("{ALLOW}\noutbound: {{ca: {}}}", ca.display()))]);
    let site = &cluster.sites[0];
    assert_trials(
        site,
        &[
            (json!({"http": web.url("/to//"), "contains": "well", "lacks": "error"}), "up"),
            (json!({"http": web.url("/"), "contains": "perfect"}), "failing: the response lacks `perfect`"),
            (json!({"http": web.url("/error")}), "failing: the status is 500"),
            (json!({"http": web.url("/error"), "status": "5xx"}), "up"),
            (json!({"http": web.url("/to//"), "follow_redirects": false}), "failing: the status is 302"),
            (json!({"http": web.url("/to/?again")}), "failing: it redirects more than 10 times"),
            (json!({"http": web.url("/to/file:///x")}), "failing: it redirects to something other"),
            (json!({"http": web.url("/hang"), "timeout": "100ms"}), "failing: no complete answer within 100ms"),
            (
                json!({"http": web.url("/sent"), "method": "POST", "body": "hello", "headers": {"X-A": 1, "X-B": "Zürich"}}),
                "up",
            ),
            (json!({"http": format!("https://{trusted}")}), "up"),
            (json!({"http": format!("https://{expired}")}), "failing: TLS failed"),
            (json!({"certificate": trusted}), "up"),
            (json!({"certificate": expired, "verify": false}), "failing: the certificate has expired"),
            (json!({"tcp": web.address.to_string()}), "up"),
            (json!({"tcp": format!("127.0.0.1:{}", free_port())}), "failing: cannot connect"),
            (json!({"dns": "shop.test", "server": dns, "expect": "192.0.2.7"}), "up"),
            (json!({"dns": "long.test", "server": dns, "expect": "192.0.2.7"}), "up"),
            (json!({"dns": "shop.test", "server": dns, "expect": "192.0.2.8"}), "failing: the answer lacks 192.0.2.8"),
            (json!({"dns": "shop.test", "server": dns, "record": "MX"}), "failing: the answer has no MX record"),
            (json!({"dns": "gone.test", "server": dns}), "failing: the server answers: Non-Existent Domain"),
        ],
    );
    let sent = web.got().into_iter().find(|request| request.head.starts_with("POST /sent")).expect("it arrived");
    assert!(sent.body == "hello" && sent.head.contains("X-A: 1") && sent.head.contains("Zürich"), "{sent:?}");
    // Which of the two depends on the host.
    let ping = trial(site, &json!({"ping": "127.0.0.1"}));
    assert!(ping == "up: " || ping.starts_with("unable") && ping.contains("net.ipv4.ping_group_range"), "{ping}");
}

#[test]
fn probes_and_secrets_go_only_where_the_node_allows() {
    let first = WebServer::start("127.0.0.1");
    let other = WebServer::start("127.0.0.1");
    let forbidden = WebServer::start("127.0.0.2");
    let secret = |host| json!({"value": "Bearer opens-the-shop", "hosts": [host]});
    let settings = json!({
        "checks": {"allow": ["127.0.0.1/32"], "secrets": ["shop", "far"]},
        "alerts": {"secrets": {"shop": secret("127.0.0.1"), "far": secret("far.test"), "tickets": secret("127.0.0.1")}},
    });
    let mut cluster = Cluster::with_settings(&[("a", &settings.to_string())]);
    let site = &mut cluster.sites[0];
    let refused = "unable: 127.0.0.2 is not in this node's `checks.allow`";
    let port = forbidden.address.port();
    let with =
        |name: &str, path: &str| json!({"http": first.url(path), "headers": {"Authorization": {"secret": name}}});
    let there_and_back = format!("/to/{}", other.url(&format!("/to/{}", first.url("/back"))));
    assert_trials(
        site,
        &[
            (json!({"http": forbidden.url("/")}), refused),
            (
                json!({"http": first.url(&format!("/to/{}", forbidden.url("/")))}),
                "failing: it redirects, and 127.0.0.2 is not",
            ),
            (json!({"http": format!("http://[::ffff:127.0.0.2]:{port}/")}), refused),
            // The resolver turns this name into 127.0.0.2 by itself.
            (json!({"tcp": format!("2130706434:{port}")}), refused),
            (json!({"ping": "127.0.0.2"}), refused),
            (json!({"dns": "shop.test", "server": forbidden.address.to_string()}), refused),
            (with("tickets", "/"), "unable: this node does not let checks send the secret `tickets`"),
            (with("far", "/"), "unable: this node does not allow the secret `far` to be sent to 127.0.0.1"),
            (with("shop", "/to//same"), "up"),
            (with("shop", &there_and_back), "up"),
        ],
    );
    assert!(forbidden.got().is_empty());
    let requests = [first.got(), other.got()].concat();
    let with_secret = requests.iter().filter(|request| request.head.contains("opens-the-shop"));
    let paths: Vec<_> = with_secret.filter_map(|request| request.head.split(' ').nth(1)).collect();
    assert_eq!(paths, ["/to//same", "/same", &there_and_back]);

    site.restart_with_settings("");
    let content = json!({"http": other.url("/unasked")});
    assert_trials(site, &[(content.clone(), "unable: this node runs no checks")]);
    site.wait("saving warns", |site| save(site, "shop", &content).to_string().contains("no site runs this check"));
    assert!(other.got().iter().all(|request| !request.head.contains("unasked")));
}
