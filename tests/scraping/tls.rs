//! Tests `tls_config`.

use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, date_time_ymd};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig, SupportedProtocolVersion};
use serde_json::{Value, json};
use vigil_tests::eventually;

use crate::exporter::Exporter;
use crate::{fails_with, first_series, job, start, write_file};

const NAME: &str = "exporter.test";

/// A self-signed certificate.
struct Pair {
    cert: rcgen::Certificate,
    key: KeyPair,
}

impl Pair {
    fn new(change: impl FnOnce(&mut CertificateParams)) -> Pair {
        let mut params = CertificateParams::new([NAME.to_owned()]).expect("a valid name");
        change(&mut params);
        let key = KeyPair::generate().expect("a key");
        Pair { cert: params.self_signed(&key).expect("signed"), key }
    }

    /// Starts an exporter with this certificate, which requires that of `client` if there is one.
    fn serve(&self, version: &'static SupportedProtocolVersion, client: Option<&Pair>) -> Exporter {
        let provider = Arc::new(default_provider());
        let builder = ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(&[version]);
        let verifier = client.map_or_else(WebPkiClientVerifier::no_client_auth, |client| {
            let mut roots = RootCertStore::empty();
            roots.add(client.cert.der().clone()).expect("a valid certificate");
            WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider).build().expect("there is a root")
        });
        let key = PrivateKeyDer::Pkcs8(self.key.serialize_der().into());
        let builder = builder.expect("the version is supported").with_client_cert_verifier(verifier);
        Exporter::with_tls("a 1\n", builder.with_single_cert(vec![self.cert.der().clone()], key).expect("a pair"))
    }
}

fn https_job(name: &str, exporter: &Exporter, tls: Value) -> Value {
    job(name, &exporter.address, json!({"scheme": "https", "tls_config": tls}))
}

#[test]
fn a_target_is_scraped_only_if_its_certificate_passes() {
    // `openssl req -x509` marks its certificates as authorities.
    let authority = |params: &mut CertificateParams| params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let listed = Pair::new(authority);
    let expired = Pair::new(|params| {
        authority(params);
        params.not_after = date_time_ymd(2001, 1, 1);
    });
    let current = listed.serve(&rustls::version::TLS12, None);
    let stranger = Pair::new(authority).serve(&rustls::version::TLS13, None);
    let named = json!({"ca_file": "ca.pem", "server_name": NAME});
    let cluster = start(&[
        https_job("trusted", &current, named.clone()),
        https_job("unverified", &stranger, json!({"insecure_skip_verify": true})),
        https_job("stranger", &stranger, named.clone()),
        https_job("expired", &expired.serve(&rustls::version::TLS13, None), named),
        https_job("misnamed", &current, json!({"ca_file": "ca.pem"})),
        https_job("outdated", &current, json!({"insecure_skip_verify": true, "min_version": "TLS13"})),
    ]);
    let site = &cluster.sites[0];
    site.wait("the scrape fails", |site| fails_with(site, "trusted", "ca.pem"));
    write_file(site, "ca.pem", &(listed.cert.pem() + &expired.cert.pem()));
    eventually("both are scraped", || first_series(site, r#"a{job="trusted"} and on() a{job="unverified"}"#));
    site.wait("the scrape fails", |site| fails_with(site, "stranger", "invalid peer certificate"));
    site.wait("the scrape fails", |site| fails_with(site, "expired", "expired"));
    site.wait("the scrape fails", |site| fails_with(site, "misnamed", "not valid for name"));
    site.wait("the scrape fails", |site| fails_with(site, "outdated", "TLS 1.3"));
}

#[test]
fn a_renewed_client_certificate_is_used_without_a_reload() {
    let [server, refused, accepted] = [(); 3].map(|()| Pair::new(|_| {}));
    let exporter = server.serve(&rustls::version::TLS12, Some(&accepted));
    let tls = json!({"ca_file": "ca.pem", "server_name": NAME, "cert_file": "client.pem", "key_file": "client.pem"});
    let cluster = start(&[https_job("app", &exporter, tls)]);
    let site = &cluster.sites[0];
    write_file(site, "ca.pem", &server.cert.pem());
    write_file(site, "client.pem", &(refused.cert.pem() + &refused.key.serialize_pem()));
    site.wait("the scrape fails", |site| fails_with(site, "app", "TLS failed"));
    write_file(site, "client.pem", &(accepted.cert.pem() + &accepted.key.serialize_pem()));
    eventually("it is scraped", || first_series(site, "a"));
}
