//! Tests of LDAP: search and bind over StartTLS, and what is cached while the directory is unreachable.

use std::io::{Read, Write};
use std::net::TcpListener;

use serde_json::json;
use vigil_tests::{Answer, Cluster, Site, eventually, free_port};

use super::servers::{Authority, Server};
use super::{ADMIN_PASSWORD, Office, assert_mentions, messages, refusal, rows, succeeded};

const ENTRIES: &str = include_str!("directory.ldif");
const GROUP: &str = "CN=blue-team,DC=corp";
const GRACE: &str = "grace.hopper";
const PASSWORD: &str = "harbour lantern moth";

/// Returns a directory server and a node that is not started yet.
fn office(starttls: bool) -> (Office, Server, u16) {
    let office = Office::new();
    let port = free_port();
    Authority::new(office.place(), "ca").with_server();
    office.write("ldap.secret", "service password\n");
    let directory = Server::ldap(office.place(), port, ENTRIES, starttls);
    (office, directory, port)
}

fn settings(port: u16, more: &str) -> String {
    let service = "bind_dn: 'cn=vigil,dc=corp', bind_password_file: ldap.secret";
    format!("sso:\n  ldap: {{url: 'ldap://127.0.0.1:{port}', ca: ca.crt, {service}, user_base: 'dc=corp'{more}}}\n")
}

fn login(office: &Office, name: &str, password: &str) -> Answer {
    office.post("/v1/sso/ldap", &json!({ "name": name, "password": password }))
}

fn query(office: &Office, signed_in: &Answer) -> Answer {
    let bearer = format!("Bearer {}", signed_in.json()["session"].as_str().expect(&signed_in.text));
    office.node().client().get_with("/v1/query", &[("q", "*")], &[("authorization", &bearer)]).expect("reachable")
}

#[test]
fn only_the_password_of_exactly_one_entry_signs_in() {
    let (mut office, directory, port) = office(true);
    office.start(&settings(port, ", group_base: 'dc=corp', user_filter: '(|(uid={name})(objectClass={name}))'"));
    office.furnish(GROUP);
    assert!(office.admin(&["sso", "test", "--ldap-user", GRACE]).contains("cn=blue-team,dc=corp"));
    succeeded(office.run("grace", &["login", "--ldap", GRACE], PASSWORD));
    assert_eq!(messages(&rows(&succeeded(office.run("grace", &["query", "*", "--json"], "")))), ["b1", "b2"]);

    for (name, password) in [
        (GRACE, "wrong"),
        (GRACE, ""),
        ("nobody", PASSWORD),
        ("grace*", PASSWORD),
        ("x)(uid=grace.hopper", PASSWORD),
        ("inetOrgPerson", PASSWORD),
        ("inetOrgPerson", "meadow kettle stone"),
    ] {
        assert_eq!(refusal(&login(&office, name, password)), "401 sign_in_failed", "{name} {password}");
    }
    assert_eq!(refusal(&login(&office, "otto", "meadow kettle stone")), "403 sso_no_group");
    assert_eq!(login(&office, " Grace.Hopper", PASSWORD).status, 200);
    assert_eq!(office.company_users().len(), 1);

    // The directory treats full-width letters as plain ones.
    let spellings = GRACE.char_indices().filter_map(|(at, letter)| {
        Some(format!("{}{}{}", &GRACE[..at], char::from_u32(u32::from(letter) + 0xfee0)?, &GRACE[at + 1..]))
    });
    assert!(spellings.map(|name| login(&office, &name, "wrong")).any(|answer| answer.status == 429));
    // A device that has signed in before is not locked out.
    succeeded(office.run("grace", &["login", "--ldap", GRACE], PASSWORD));

    drop(directory);
    assert_eq!(refusal(&login(&office, "otto", "meadow kettle stone")), "503 sso_unreachable");
    succeeded(office.run("grace", &["query", "*"], ""));
    let audit = office.admin(&["query", "*", "--class", "audit", "--json"]);
    assert!(
        rows(&audit)
            .iter()
            .any(|row| row["event.outcome"] == "failure" && row["user.name"] == format!("{GRACE} (ldap)")),
        "{audit}"
    );
    let written = audit + &office.node().printed();
    assert!([PASSWORD, "service password", "otto", "nobody"].iter().all(|text| !written.contains(text)), "{written}");
}

#[test]
fn a_user_may_have_more_groups_than_one_search_returns() {
    let (mut office, usual, port) = office(true);
    drop(usual);
    let member = format!("member: uid={GRACE},ou=people,dc=corp");
    let group = |n| format!("\ndn: cn=g{n},dc=corp\nobjectClass: groupOfNames\ncn: g{n}\n{member}\n");
    let others = "\ndn: cn=others,dc=corp\nobjectClass: groupOfNames\ncn: others\nmember: cn=vigil,dc=corp\n";
    let entries = ENTRIES.to_owned() + &(1..=1_100).map(group).collect::<String>() + others;
    office.start(&settings(port, ", group_base: 'DC=corp'"));
    office.furnish("cn=g1100,dc=corp");
    office.admin(&["group", "set", "admins", "--role", "admin", "--external", "cn=others,dc=corp"]);
    office.admin(&["group", "set", "outdated", "--role", "admin", "--external", "cn=gone,dc=corp"]);

    // By default, OpenLDAP's limit of 500 entries also applies to the sum of all pages.
    for (limits, lists_all) in [("sizelimit size.prtotal=unlimited\n", true), ("", false)] {
        let _directory = Server::ldap_with(office.place(), port, &entries, true, limits);
        assert_eq!(messages(&rows(&query(&office, &login(&office, GRACE, PASSWORD)).text)), ["b1", "b2"]);
        let report = office.admin(&["sso", "test", "--ldap-user", GRACE]);
        assert_eq!(report.contains("cn=g1099,"), lists_all, "{report}");
        assert_eq!(report.contains("only mapped ones"), !lists_all, "{report}");
    }
}

#[test]
fn no_password_is_sent_without_trusted_tls() {
    let (mut office, plain, port) = office(false);
    office.start(&settings(port, ""));
    assert_mentions(&office.run("ada", &["sso", "test"], ""), "refuses StartTLS");
    assert_eq!(refusal(&login(&office, GRACE, PASSWORD)), "503 sso_unreachable");

    drop(plain);
    Authority::new(office.place(), "other").with_server();
    let _untrusted = Server::ldap(office.place(), port, ENTRIES, true);
    assert_mentions(&office.run("ada", &["sso", "test"], ""), "UnknownIssuer");

    office.write("ldap.secret", "wrong");
    office.start(&settings(port, "").replace("ca.crt", "other.crt"));
    assert_mentions(&office.run("ada", &["sso", "test"], ""), "the bind as `bind_dn` failed: invalid credentials");
}

#[test]
fn the_last_known_groups_serve_until_their_maximum_age() {
    let (mut office, directory, port) = office(true);
    office.start(&settings(port, ", offline_sign_in: true"));
    office.furnish(GROUP);
    assert_eq!(login(&office, GRACE, PASSWORD).status, 200);
    drop(directory);
    assert_eq!(messages(&rows(&query(&office, &login(&office, GRACE, PASSWORD)).text)), ["b1", "b2"]);
    assert_eq!(refusal(&login(&office, GRACE, "wrong")), "503 sso_unreachable");

    // A password that the directory has refused is removed from the cache.
    let changed = Server::ldap(office.place(), port, &ENTRIES.replace(PASSWORD, "a new one"), true);
    assert_eq!(refusal(&login(&office, GRACE, PASSWORD)), "401 sign_in_failed");
    drop(changed);
    assert_eq!(refusal(&login(&office, GRACE, PASSWORD)), "503 sso_unreachable");

    let directory = Server::ldap(office.place(), port, ENTRIES, true);
    office.start(&settings(port, ", offline_sign_in: true, max_age: 2s"));
    let signed_in = login(&office, GRACE, PASSWORD);
    drop(directory);
    eventually("the session ends at `max_age`", || query(&office, &signed_in).status == 401);
    assert_eq!(refusal(&login(&office, GRACE, PASSWORD)), "503 sso_unreachable");
}

#[test]
fn a_person_who_is_disabled_on_one_side_of_a_partition_is_refused_on_both() {
    let (office, _directory, port) = office(true);
    office.write("vigil.yaml", &settings(port, ""));
    let mut cluster = Cluster::start_with(2, &["--config", &office.place().join("vigil.yaml").display().to_string()]);
    let [a, b] = &mut cluster.sites[..] else { panic!("two sites") };
    let run = |site: &Site, person, arguments: &[&str], typed| {
        office.run(person, &[arguments, &["--url", &site.node().url]].concat(), typed)
    };
    succeeded(run(a, "ada", &["user", "setup", "ada"], ADMIN_PASSWORD));
    succeeded(run(a, "ada", &["group", "set", "blue", "--role", "reader", "--filter", "team:=blue"], ""));
    let wider = run(a, "ada", &["group", "set", "blue", "--role", "reader", "--external", GROUP], "");
    assert!(String::from_utf8_lossy(&wider.stderr).contains("and is now `reader`"), "{wider:?}");
    let token = succeeded(run(a, "ada", &["token", "create", "watch", "--role", "admin"], ""));
    let bearer = format!("Bearer {}", token.trim());
    let get = |site: &Site, path| site.client().get_with(path, &[], &[("authorization", &bearer)]).expect("reachable");
    b.wait("the group and the token arrive", |b| get(b, "/v1/groups").text.contains("blue"));

    // Neither node knows of the account that the other creates for her.
    b.kill();
    succeeded(run(a, "grace", &["login", "--ldap", GRACE], PASSWORD));
    succeeded(run(a, "ada", &["user", "disable", GRACE], ""));
    a.kill();
    b.start();
    succeeded(run(b, "grace", &["login", "--ldap", GRACE], PASSWORD));
    assert!(run(b, "grace", &["query", "*", "--json"], "").stdout.starts_with(b"{"), "it is answered");

    a.start();
    for site in [&*a, &*b] {
        site.wait("both accounts are disabled", |site| get(site, "/v1/users").text.matches("disabled").count() == 2);
        assert_mentions(&run(site, "grace", &["query", "*"], ""), "was ended");
        assert_mentions(&run(site, "grace", &["login", "--ldap", GRACE], PASSWORD), "the sign-in failed");
    }
}

#[test]
fn an_answer_that_is_too_deep_or_too_large_ends_only_its_connection() {
    let sequence = |length: u32| [&[0x30, 0x84][..], &length.to_be_bytes()].concat();
    let deep: Vec<u8> = (0..200_000).rev().flat_map(|inner| sequence(6 * inner)).collect();
    for (answer, more, reason) in [
        (deep.clone(), "", "levels deep"),
        (deep, ", starttls: false", "ldap://127.0.0.1"),
        (sequence(u32::MAX), "", "more than 8388608 bytes"),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            for mut connection in listener.incoming().flatten() {
                let _ = connection.read_exact(&mut [0]).and_then(|()| connection.write_all(&answer));
                let _ = connection.read_to_end(&mut Vec::new());
            }
        });
        let mut office = Office::new();
        Authority::new(office.place(), "ca").with_server();
        office.write("ldap.secret", "service password\n");
        office.start(&settings(port, more));
        assert_eq!(refusal(&login(&office, GRACE, PASSWORD)), "503 sso_unreachable");
        assert_mentions(&office.run("ada", &["sso", "test"], ""), reason);
    }
}

#[test]
fn a_directory_is_reached_by_ldaps() {
    let (mut office, ..) = office(true);
    let port = free_port();
    let _directory = Server::ldap_by("ldaps", office.place(), port, ENTRIES, true, "");
    office.start(&settings(port, "").replace("ldap://", "ldaps://"));
    let report = super::printed(&office.run("ada", &["sso", "test"], ""));
    assert!(report.contains("answers over TLS"), "{report}");
}
