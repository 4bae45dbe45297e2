//! Tests of sign-in with client certificates.

use rcgen::{
    CertificateParams, CertificateRevocationListParams, DnType, ExtendedKeyUsagePurpose, KeyIdMethod,
    RevokedCertParams, SanType, date_time_ymd,
};
use serde_json::json;

use super::servers::Authority;
use super::{Office, assert_mentions, messages, refusal, rows, succeeded};

const SERIAL: u64 = 7;

fn grace() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "grace.hopper");
    params.distinguished_name.push(DnType::OrganizationalUnitName, "blue-team");
    params.subject_alt_names = vec![SanType::URI("urn:corp:person:17".try_into().expect("ASCII"))];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params
}

fn revocation_list(authority: &Authority, serial: u64, until_year: i32) -> String {
    let this_update = date_time_ymd(2020, 1, 1);
    let next_update = date_time_ymd(until_year, 1, 1);
    let revoked = RevokedCertParams {
        serial_number: serial.into(),
        revocation_time: this_update,
        reason_code: None,
        invalidity_date: None,
    };
    let list = CertificateRevocationListParams {
        this_update,
        next_update,
        crl_number: serial.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![revoked],
        key_identifier_method: KeyIdMethod::Sha256,
    };
    list.signed_by(&authority.issuer).and_then(|list| list.pem()).expect("signed")
}

#[test]
fn only_a_valid_certificate_of_a_person_signs_in() {
    let mut office = Office::new();
    let authority = Authority::new(office.place(), "ca").with_server();
    let issue = |name, change: fn(&mut CertificateParams)| {
        let mut params = grace();
        change(&mut params);
        authority.issue(name, &params);
    };
    issue("good", |params| params.serial_number = Some(SERIAL.into()));
    issue("renewed", |_| {});
    issue("expired", |params| params.not_after = date_time_ymd(2021, 1, 1));
    issue("for-servers", |params| params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth]);
    issue("host", |params| params.subject_alt_names = vec![SanType::DnsName("db.corp".try_into().expect("ASCII"))]);
    Authority::new(office.place(), "other").issue("foreign", &grace());
    office.write("ca.crl", &revocation_list(&authority, 1, 4000));
    let tls = format!("tls_cert: {0}/server.crt\ntls_key: {0}/server.key\n", office.place().display());
    office.start(&format!("{tls}sso:\n  certificates: {{ca: ca.crt, crl: ca.crl}}\n"));
    office.furnish("blue-team");

    let url = format!("https://{}", office.address);
    let run =
        |arguments: &[&str]| office.run("grace", &[arguments, &["--url", &url, "--ca-file", "ca.crt"]].concat(), "");
    let login = |name: &str| run(&["login", "--cert", &format!("{name}.crt"), "--key", &format!("{name}.key")]);
    for name in ["expired", "for-servers", "foreign"] {
        assert_mentions(&login(name), "does not accept this client certificate");
    }
    assert_mentions(&login("host"), "no URI or e-mail address");
    assert_eq!(refusal(&office.post("/v1/sso/certificate", &json!({}))), "401 sso_refused");
    assert!(office.company_users().is_empty());

    succeeded(login("good"));
    assert_eq!(messages(&rows(&succeeded(run(&["query", "*", "--json"])))), ["b1", "b2"]);
    office.write("ca.crl", &revocation_list(&authority, SERIAL, 4000));
    assert_mentions(&login("good"), "Revoked");
    succeeded(login("renewed"));
    assert_eq!(office.company_users().len(), 1);
    office.write("ca.crl", &revocation_list(&authority, SERIAL, 2021));
    assert_mentions(&login("renewed"), "revocation list expired");
}
