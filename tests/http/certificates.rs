//! Tests that every listener loads a renewed certificate by itself, and that expiry is reported.

use std::net::TcpStream;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, KeyPair, date_time_ymd};
use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use vigil_tests::{eventually, free_port, unsettled};

use crate::settings_file::Configured;

const RULE: &str = "vigil.member.certificate";

struct Pair {
    der: CertificateDer<'static>,
    cert: String,
    key: String,
}

/// Makes a certificate that expires in so many days.
fn pair(days: i64) -> Pair {
    pair_for("localhost", days)
}

fn pair_for(name: &str, days: i64) -> Pair {
    let now = SystemTime::UNIX_EPOCH.elapsed().expect("it is later").as_secs();
    let mut params = CertificateParams::new([name.to_owned()]).expect("a valid name");
    params.not_after = date_time_ymd(1970, 1, 1) + Duration::from_secs(now.saturating_add_signed(days * 86_400));
    let key = KeyPair::generate().expect("a key");
    let cert = params.self_signed(&key).expect("signed");
    Pair { der: cert.der().clone(), cert: cert.pem(), key: key.serialize_pem() }
}

fn install(node: &Configured, cert: &str, key: &str) {
    for name in ["node", "source"] {
        std::fs::write(node.path(&format!("{name}.crt")), cert).expect("writable");
        std::fs::write(node.path(&format!("{name}.key")), key).expect("writable");
    }
}

/// Whether a client that trusts only this certificate can connect.
fn presents(port: u16, pair: &Pair) -> bool {
    let mut roots = RootCertStore::empty();
    roots.add(pair.der.clone()).expect("a valid certificate");
    let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let config = config.with_safe_default_protocol_versions().expect("they are supported");
    let config = Arc::new(config.with_root_certificates(roots).with_no_client_auth());
    let mut connection = ClientConnection::new(config, "localhost".try_into().expect("a name")).expect("a client");
    let mut socket = TcpStream::connect(("127.0.0.1", port)).expect("it listens");
    connection.complete_io(&mut socket).is_ok() && !connection.is_handshaking()
}

#[test]
fn every_listener_loads_a_renewed_certificate_and_keeps_it_while_the_files_are_unusable() {
    let mut node = Configured::new();
    let [syslog, loki, shared] = [(); 3].map(|()| free_port());
    let own = "tls_cert: PLACE/source.crt, tls_key: PLACE/source.key";
    node.configure(&format!(
        "tls_cert: PLACE/node.crt\ntls_key: PLACE/node.key\nsources:\n  \
         firewall: {{input: syslog, listen: 'tls://127.0.0.1:{syslog}', {own}}}\n  \
         apps: {{input: loki, listen: 'tls://127.0.0.1:{loki}', {own}}}\n  \
         agents: {{input: otlp, listen: 'tls://127.0.0.1:{shared}'}}\n"
    ));
    let old = pair(90);
    let new = pair(91);
    install(&node, &old.cert, &old.key);
    node.site.start();
    let main = node.site.node().url.rsplit(':').next().and_then(|port| port.parse().ok()).expect("a port");
    let all_present = |pair: &Pair| [main, syslog, loki, shared].into_iter().all(|port| presents(port, pair));
    assert!(all_present(&old) && !presents(main, &new));

    for (cert, key, why) in
        [(&new.cert[..], &old.key, "cannot be used together"), (&new.cert[..200], &new.key, "should hold")]
    {
        install(&node, cert, key);
        node.site.wait(why, |_| {
            let problems = node.get("/v1/status")["problems"].as_array().cloned().unwrap_or_default();
            problems.iter().filter(|problem| problem["detail"].to_string().contains(why)).count() == 3
        });
        assert!(all_present(&old));
    }
    install(&node, &new.cert, &new.key);
    node.site.wait("the new certificate is presented", |_| all_present(&new));
    eventually("the warning is gone", || !node.has_warning("certificate"));
}

#[test]
fn expiry_opens_an_incident_that_a_renewal_resolves_even_across_a_restart() {
    let mut node = Configured::new();
    node.configure("tls_cert: PLACE/node.crt\ntls_key: PLACE/node.key\n");
    let [soon, expired, renewed] = [3, -1, 90].map(pair);
    install(&node, &soon.cert, &soon.key);
    node.site.start();
    assert_eq!(node.verdict("certificate"), "warning");
    let expires_s = &node.get("/v1/status")["certificates"][0]["expires_s"];
    assert!(node.metrics().contains(&format!("vigil_certificate_expiry_seconds{{listener=\"http\"}} {expires_s}\n")));
    node.site.hurry("the incident is open", |_| node.has_incident(RULE));
    install(&node, &expired.cert, &expired.key);
    eventually("it warns", || node.has_warning("expired"));
    assert_eq!(node.verdict("certificate"), "failed");

    node.site.stop();
    install(&node, &renewed.cert, &renewed.key);
    {
        let _unsettled = unsettled("the incident must still be open at the start");
        node.site.start();
    }
    assert_eq!(node.verdict("certificate"), "ok");
    node.site.hurry("the incident is open", |_| node.has_incident(RULE));
    node.site.hurry("the incident ends", |_| !node.has_incident(RULE));
}

#[test]
fn a_certificate_for_another_name_is_reported_unless_a_proxy_answers_there() {
    const WARNING: &str = "does not cover logs.example.com";
    const FILES: &str = "tls_cert: PLACE/node.crt\ntls_key: PLACE/node.key\n";
    const WEB: &str = "web:\n  public_url: https://logs.example.com:8443/vigil\n";
    let mut node = Configured::new();
    let [other, wildcard] = ["example.com", "*.example.com"].map(|name| pair_for(name, 90));
    install(&node, &other.cert, &other.key);
    for sound in [format!("tls: true\n{WEB}"), format!("{FILES}{WEB}  trusted_proxies: [10.0.0.1]\n")] {
        node.configure(&sound);
        node.site.start();
        assert_eq!(node.verdict("certificate"), "ok", "{sound}");
        node.site.stop();
    }

    node.configure(&format!("{FILES}{WEB}"));
    node.site.start();
    let finding = node.site.doctor("certificate");
    assert!(finding["verdict"] == "warning" && finding["detail"].to_string().contains(WARNING), "{finding}");
    node.site.wait("it warns at the start", |site| site.node().printed().contains(WARNING));
    install(&node, &wildcard.cert, &wildcard.key);
    eventually("the warning is gone", || !node.has_warning(WARNING));
}
