//! Tests with servers of S3, Azure Blob Storage and Google's XML API as a node's cold storage.
//!
//! SeaweedFS checks signatures, and moto plays Glacier, versioning and Object Lock. Every node gets an endpoint on this
//! machine and credentials, so that none asks a cloud's metadata service.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use serde_json::{Value, json};
use vigil_tests::{Cluster, NodeOptions, NodeProcess, Site, eventually, input, run};

use crate::{Daemon, clients, free_port, python, succeed};

const EVENTS: u64 = 3_000;
const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "test"), ("AWS_SECRET_ACCESS_KEY", "test-secret")];
/// Settings with which events move at once.
const AT_ONCE: &str = "after: 1s, keep_local: 1s";

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// A server of objects on this machine.
struct Server {
    endpoint: String,
    _daemon: Daemon,
}

impl Server {
    fn start(scheme: &str, command: impl FnOnce(&str) -> Command) -> Server {
        let port = free_port();
        let daemon = command(&port.to_string()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let daemon = Daemon(daemon.expect("the server can be run"));
        eventually("the server listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
        Server { endpoint: format!("{scheme}://127.0.0.1:{port}"), _daemon: daemon }
    }

    fn moto(scheme: &str, arguments: &[&str]) -> Server {
        Server::start(scheme, |port| {
            let mut command = Command::new(clients().join("venv/bin/moto_server"));
            command.args(["-H", "127.0.0.1", "-p", port]).args(arguments);
            command
        })
    }

    /// Runs an action of `s3.py`, and returns what it prints.
    fn owner(&self, action: &[&str]) -> String {
        text(&python("s3.py", &[&[self.endpoint.as_str()], action].concat()).stdout).trim().to_owned()
    }

    /// Starts a node whose data and settings are `place/data` and `place/vigil.yaml`.
    fn node(&self, place: &Path, to: &str, more: &str, variables: &[(&str, &str)]) -> Archiving {
        let file = place.join("vigil.yaml");
        let settings = format!("archive: {{to: '{to}', endpoint: '{}', object_size: 64KiB, {more}}}", self.endpoint);
        std::fs::write(&file, settings).expect("a file");
        let arguments = vec!["--config".to_owned(), file.display().to_string()];
        let environment = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let options = NodeOptions { arguments, environment, ..NodeOptions::default() };
        Archiving(NodeProcess::start_with(&place.join("data"), &options))
    }
}

struct Archiving(NodeProcess);

impl Archiving {
    /// Sends old events that fill several objects. The first and the last have users of their own.
    fn ingest(&self) {
        let line = |n: u64| {
            let user = if n == 0 {
                "ann"
            } else if n == EVENTS - 1 {
                "zoe"
            } else {
                "someone"
            };
            let noise = blake3::hash(&n.to_le_bytes()).to_hex();
            format!("{}\n", json!({"time": "2025-01-02T00:00:00Z", "user": user, "noise": format!("{noise} {n}")}))
        };
        for first in (0..EVENTS).step_by(500) {
            self.0.client().ingest(&(first..first + 500).map(line).collect::<String>());
        }
    }

    fn status(&self) -> Value {
        self.0.client().get("/v1/archive", &[]).expect("reachable").json()
    }

    /// The error has the status, which says why events are still on the disk.
    fn has_moved_all(&self) -> Result<(), Value> {
        if self.0.client().count("*") == 0 { Ok(()) } else { Err(self.status()) }
    }

    /// Returns the number of matches in cold storage, and what the result is missing.
    fn count(&self, filter: &str) -> (u64, String) {
        let asked = [("q", &*format!("{filter} | stats count() as n")), ("archive", "true")];
        let answer = self.0.client().get("/v1/query", &asked).expect("reachable").json();
        let missing = if answer["complete"] == true { String::new() } else { answer["missing"].to_string() };
        (answer["rows"][0]["n"].as_u64().unwrap_or(0), missing)
    }

    fn command(&self, arguments: &[&str]) -> Output {
        run(&[&["--url", &self.0.url], arguments].concat())
    }

    fn erase(&self, user: &str) -> String {
        let order = json!({"where": format!("user:={user}"), "reason": "asked for", "no_late": true}).to_string();
        let answer =
            self.0.client().post("/v1/privacy/erase", &[("content-type", "application/json")], order.as_bytes());
        let answer = answer.expect("reachable").json();
        answer["request"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned()
    }

    fn erasure(&self, request: &str) -> Value {
        let status = self.0.client().get("/v1/privacy/erasures", &[("request", request)]).expect("reachable");
        status.json()["erasures"][0].take()
    }

    fn is_done(&self, request: &str) -> bool {
        self.erasure(request)["state"] == "done"
    }

    /// Uses every operation of the store: writing, reading whole and in ranges, listing and deleting.
    fn check_all_operations(&self) {
        self.ingest();
        eventually("the events leave the disk", || self.has_moved_all());
        assert_eq!(self.count("*"), (EVENTS, String::new()));
        assert_eq!(self.count("user:=zoe"), (1, String::new()));
        let metrics = self.0.client().get("/metrics", &[]).expect("reachable").text;
        assert!(!metrics.contains("vigil_archive_ruled_out_total 0\n"), "the indexes are read");
        let request = self.erase("zoe");
        eventually("the erasure is done", || self.is_done(&request));
        assert_eq!(self.count("*"), (EVENTS - 1, String::new()));
        let verified = self.command(&["archive", "verify"]);
        assert!(verified.status.success(), "{verified:?}");
    }
}

fn place() -> tempfile::TempDir {
    tempfile::tempdir().expect("a directory")
}

#[test]
fn old_events_move_to_a_bucket() {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    let place = place();
    let node = server.node(place.path(), "s3://logs/of/vigil", &format!("{AT_ONCE}, region: eu-north-1"), &KEYS);
    node.check_all_operations();
    assert_eq!(node.status()["notes"], Value::Null);
    server.owner(&["damage"]);
    assert_eq!(node.command(&["archive", "verify"]).status.code(), Some(7), "a byte was changed");

    // An unreachable server is reported, and no more events leave the disk.
    drop(server);
    node.ingest();
    eventually("the problem is reported", || node.status()["problem"].to_string().contains("cannot be reached"));
    assert_eq!(node.0.client().count("*"), EVENTS);
}

#[test]
fn old_events_move_to_an_encrypted_bucket() {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    let place = place();
    let node = server.node(place.path(), "s3://logs/of/vigil", AT_ONCE, &KEYS);
    let key = place.path().join("recovery.key");
    assert!(node.command(&["archive", "encrypt", "--recovery-key", &key.to_string_lossy()]).status.success());
    node.check_all_operations();
    assert_eq!(node.status()["encryption"]["plain_objects"], 0);
}

#[test]
fn the_keys_and_the_region_come_from_a_profile() {
    let script = input("../scripts/servers");
    let servers = PathBuf::from(text(&succeed(Command::new(script).arg("s3"), "scripts/servers").stdout).trim());
    if !servers.join("s3").is_file() {
        return eprintln!("skipped: scripts/servers has found no S3 server");
    }
    let place = place();
    let path = |name: &str| place.path().join(name).display().to_string();
    let server = Server::start("http", |port| {
        let mut command = Command::new(servers.join("s3"));
        command.args([&path("server"), port]);
        command
    });
    server.owner(&["make"]);
    let keys = |secret: &str| format!("[vigil]\naws_access_key_id = test\naws_secret_access_key = {secret}\n");
    std::fs::write(path("config"), "[profile vigil]\nregion = eu-north-1\n").expect("a file");
    std::fs::write(path("keys"), keys("outdated")).expect("a file");
    let variables = [
        ("AWS_PROFILE", "vigil"),
        ("AWS_CONFIG_FILE", &path("config")),
        ("AWS_SHARED_CREDENTIALS_FILE", &path("keys")),
    ];
    let node = server.node(place.path(), "s3://logs", AT_ONCE, &variables);
    eventually("the server refuses the key", || node.status()["problem"].to_string().contains("403"));
    std::fs::write(path("keys"), keys("test-secret")).expect("a file");
    node.check_all_operations();
}

#[test]
fn a_private_authority_is_trusted_through_its_variable() {
    let place = place();
    let path = |name: &str| place.path().join(name).display().to_string();
    let [authority_key, key] = [0, 1].map(|_| KeyPair::generate().expect("a key"));
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority.distinguished_name.push(rcgen::DnType::CommonName, "a private authority");
    let pem = authority.self_signed(&authority_key).expect("a certificate").pem();
    let names = CertificateParams::new(["127.0.0.1".to_owned()]).expect("a name");
    let certificate = names.signed_by(&key, &Issuer::new(authority, authority_key)).expect("a certificate");
    for (name, pem) in [("ca.pem", pem), ("cert.pem", certificate.pem()), ("key.pem", key.serialize_pem())] {
        std::fs::write(path(name), pem).expect("a file");
    }
    let server = Server::moto("https", &["-c", &path("cert.pem"), "-k", &path("key.pem")]);
    server.owner(&["make", &path("ca.pem")]);

    let node = server.node(place.path(), "s3://logs", AT_ONCE, &KEYS);
    eventually("the certificate is refused", || node.status()["problem"].to_string().contains("certificate"));
    node.0.stop();
    let node = server.node(place.path(), "s3://logs", AT_ONCE, &[KEYS[0], KEYS[1], ("AWS_CA_BUNDLE", &path("ca.pem"))]);
    node.ingest();
    eventually("the events leave the disk", || node.has_moved_all());
}

#[test]
fn a_bucket_with_object_lock_takes_uploads() {
    let server = Server::moto("http", &[]);
    server.owner(&["make-locked"]);
    let place = place();
    let node = server.node(place.path(), "s3://logs", AT_ONCE, &KEYS);
    node.ingest();
    eventually("the events leave the disk", || node.has_moved_all());
    assert_eq!(node.count("*"), (EVENTS, String::new()));
}

#[test]
fn a_versioned_bucket_causes_a_warning_and_keeps_an_erasure_open() {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    server.owner(&["keep-versions"]);
    let place = place();
    let node = server.node(place.path(), "s3://logs", AT_ONCE, &KEYS);
    let warns = |node: &Archiving| text(&node.command(&["doctor"]).stdout).contains("keeps old versions");
    eventually("doctor warns", || warns(&node));
    assert!(text(&node.command(&["archive", "status"]).stdout).contains("erased and expired events stay"));
    node.ingest();
    eventually("the events leave the disk", || node.has_moved_all());

    // The versions that were written before stay.
    server.owner(&["suspend-versions"]);
    let request = node.erase("zoe");
    eventually("the obstacle is named", || {
        let erasure = node.erasure(&request);
        assert_ne!(erasure["state"], "done");
        erasure.to_string().contains("archive.old_versions_expire")
    });
    node.0.stop();

    let node = server.node(place.path(), "s3://logs", &format!("{AT_ONCE}, old_versions_expire: true"), &KEYS);
    eventually("the erasure is done", || node.is_done(&request));
    assert!(!warns(&node));
}

/// Returns a stopped node's server with all events uploaded, and the name of the first object, which is in Glacier.
fn with_frozen_object(place: &Path) -> (Server, String) {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    let node = server.node(place, "s3://logs", "after: 1s, keep_local: 100y", &KEYS);
    node.ingest();
    eventually("all is uploaded", || node.status()["events"] == EVENTS);
    assert!(node.status()["objects"].as_u64() > Some(1));
    node.0.stop();
    let frozen = server.owner(&["freeze"]);
    (server, frozen)
}

#[test]
fn an_object_in_glacier_holds_up_only_what_needs_it() {
    let place = place();
    let (server, frozen) = with_frozen_object(place.path());
    let node = server.node(place.path(), "s3://logs", AT_ONCE, &KEYS);
    eventually("the events leave the disk", || node.has_moved_all());
    assert_eq!(node.command(&["archive", "status"]).status.code(), Some(0), "{}", node.status());
    let (count, missing) = node.count("*");
    assert!((1..EVENTS).contains(&count) && missing.contains(&format!("restore {frozen}")), "{count} {missing}");
    assert_eq!(node.count("user:=zoe"), (1, String::new()), "the index is still readable");
    let verified = node.command(&["archive", "verify"]);
    assert!(verified.status.code() == Some(6) && text(&verified.stderr).contains(&frozen), "{verified:?}");

    let elsewhere = node.erase("zoe");
    eventually("an erasure in another object is done", || node.is_done(&elsewhere));
    let inside = node.erase("ann");
    eventually("the object is named", || node.status()["to_restore"] == json!([frozen]));
    assert!(text(&node.command(&["archive", "status"]).stdout).contains(&format!("restore    {frozen}")));
    assert!(!node.is_done(&inside));
    server.owner(&["restore", &frozen]);
    eventually("the erasure is done", || node.is_done(&inside));
    assert_eq!(node.count("*"), (EVENTS - 2, String::new()));
    assert_eq!(node.status()["to_restore"], Value::Null);
}

#[test]
fn recovery_from_the_key_goes_on_around_an_object_in_glacier() {
    let [lost, new] = [place(), place()];
    let (server, frozen) = with_frozen_object(lost.path());
    std::fs::create_dir(new.path().join("data")).expect("writable");
    std::fs::copy(lost.path().join("data/node.key"), new.path().join("data/node.key")).expect("it is there");
    let node = server.node(new.path(), "s3://logs", AT_ONCE, &KEYS);
    eventually("the other objects are listed", || node.count("user:=zoe").0 == 1);
    eventually("the frozen one is named", || node.status()["to_restore"] == json!([frozen]));
    let (count, missing) = node.count("*");
    assert!(count < EVENTS && missing.contains(&frozen), "{count} {missing}");
    server.owner(&["restore", &frozen]);
    eventually("it is listed too", || node.count("*") == (EVENTS, String::new()));
}

const AZURE_KEY: &str = "YSBrZXkgZm9yIHRlc3Rz";
const AZURE: [(&str, &str); 2] = [("AZURE_STORAGE_ACCOUNT_NAME", "vigil"), ("AZURE_STORAGE_ACCOUNT_KEY", AZURE_KEY)];

/// Starts Azurite with the container `logs`.
fn azurite() -> Server {
    let mut server = Server::start("http", |port| {
        let mut command = Command::new(clients().join("azurite/node_modules/.bin/azurite-blob"));
        command.args(["--blobHost", "127.0.0.1", "--blobPort", port, "--inMemoryPersistence", "--disableTelemetry"]);
        command.env("AZURITE_ACCOUNTS", format!("vigil:{AZURE_KEY}"));
        command
    });
    server.endpoint.push_str("/vigil");
    let program = input("clients/programs/azure.cjs");
    succeed(Command::new("node").arg(program).args([&server.endpoint, "vigil", AZURE_KEY, "logs"]), "azure.cjs");
    server
}

/// Azurite has no soft delete. Returns the endpoint of a relay to it that answers deletions as such an account does.
fn with_soft_delete(azurite: &Server) -> String {
    let address = azurite.endpoint.trim_start_matches("http://").trim_end_matches("/vigil").to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let endpoint = format!("http://{}/vigil", listener.local_addr().expect("it is bound"));
    std::thread::spawn(move || {
        for node in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(&address) else { return };
            let [to_node, to_server] = [&node, &server].map(|stream| stream.try_clone().expect("a socket"));
            std::thread::spawn(move || relay(node, to_server));
            std::thread::spawn(move || relay(server, to_node));
        }
    });
    endpoint
}

fn relay(mut from: TcpStream, mut to: TcpStream) {
    // Both have the same length, so the length of the response stays right.
    const PERMANENT: &[u8] = b"x-ms-delete-type-permanent: true";
    const SOFT: &[u8] = b"x-ms-delete-type-permanent:false";
    let mut buffer = vec![0; 1 << 16];
    while let Ok(length @ 1..) = from.read(&mut buffer) {
        if let Some(at) = buffer[..length].windows(PERMANENT.len()).position(|bytes| bytes == PERMANENT) {
            buffer[at..at + SOFT.len()].copy_from_slice(SOFT);
        }
        if to.write_all(&buffer[..length]).is_err() {
            break;
        }
    }
    let _ = to.shutdown(Shutdown::Both);
}

#[test]
fn old_events_move_to_azure() {
    let server = azurite();
    let place = place();
    server.node(place.path(), "az://logs/of/vigil", AT_ONCE, &AZURE).check_all_operations();
}

/// `section` is `archive` or `lake`, and `upload` returns once the events are there.
fn check_soft_delete(section: &str, more: &str, upload: impl Fn(&Site)) {
    let server = azurite();
    let endpoint = with_soft_delete(&server);
    let settings = |confirmed: bool| {
        format!("{section}: {{to: 'az://logs/a', endpoint: '{endpoint}', old_versions_expire: {confirmed}, {more}}}")
    };
    let mut cluster = Cluster::with_settings(&[("site-a", "")]);
    let site = &mut cluster.sites[0];
    AZURE.iter().for_each(|(name, value)| site.set(name, value));
    site.restart_with_settings(&settings(false));
    site.client().ingest(r#"{"time": "2025-01-02T00:00:00Z", "user": "zoe"}"#);
    upload(site);

    assert_eq!(site.post("/v1/privacy/erase", r#"{"where": "user:=zoe", "reason": "asked for"}"#).0, 200);
    let erasure =
        |site: &Site| site.client().get("/v1/privacy/erasures", &[]).expect("reachable").json()["erasures"][0].take();
    site.wait_for("the obstacle is named", erasure, |erasure| {
        assert_ne!(erasure["state"], "done");
        erasure.to_string().contains(&format!("{section}.old_versions_expire"))
    });
    site.restart_with_settings(&settings(true));
    site.wait_for("it is done", erasure, |erasure| erasure["state"] == "done");
}

#[test]
fn soft_delete_on_azure_keeps_an_erasure_in_cold_storage_open() {
    check_soft_delete("archive", AT_ONCE, |site| site.wait_equal(0, |site| site.records_here("logs")));
}

#[test]
fn soft_delete_on_azure_keeps_an_erasure_in_the_lake_open() {
    check_soft_delete("lake", "classes: [logs]", |site| site.wait_equal(200, |site| site.post("/v1/lake/flush", "").0));
}

/// Google's XML API has the requests of S3, with a bearer token. So moto can answer them.
#[test]
fn old_events_move_through_the_xml_api_of_google() {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    let place = place();
    let start =
        |settings| server.node(place.path(), "gs://logs/of/vigil", settings, &[("GOOGLE_BEARER_TOKEN", "test")]);
    let node = start(AT_ONCE);
    eventually("it warns of soft delete", || node.status()["notes"].to_string().contains("soft delete"));
    drop(node);
    let confirmed = format!("{AT_ONCE}, old_versions_expire: true");
    start(&confirmed).check_all_operations();
}

#[test]
fn a_node_is_backed_up_to_a_bucket_and_restored_with_its_certificate() {
    let server = Server::moto("http", &[]);
    server.owner(&["make"]);
    let place = tempfile::tempdir().unwrap();
    let [data, restored] = ["data", "restored"].map(|name| place.path().join(name));
    let bucket = "s3://logs/backups";
    let variables = [&KEYS[..], &[("VIGIL_BACKUP__ENDPOINT", &server.endpoint)]].concat();
    let environment = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    let mut options = NodeOptions { environment: environment.collect(), ..NodeOptions::default() };
    options
        .environment
        .extend([("VIGIL_BACKUP__TO", bucket), ("VIGIL_BACKUP__KEEP", "2")].map(|(a, b)| (a.into(), b.into())));
    let node = Archiving(NodeProcess::start_with(&data, &options));
    let command = |arguments: &[&str]| {
        let output =
            vigil_tests::clean_command().envs(variables.clone()).args(arguments).arg("--json").output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        serde_json::from_slice::<Value>(&output.stdout).unwrap()
    };
    eventually("the scheduled backup is made", || {
        node.0.client().get("/v1/status", &[]).unwrap().json()["backup"]["last"].is_string()
    });

    node.ingest();
    for name in ["tls.key", "tls.crt"] {
        std::fs::write(data.join(name), name).unwrap();
    }
    let [_, second] = [(); 2].map(|()| command(&["backup", bucket, "--keep", "2", "--url", &node.0.url]));
    assert!(second["new_bytes"].as_u64().unwrap() * 2 < second["bytes"].as_u64().unwrap(), "{second}");
    assert_eq!(command(&["backup", "verify", bucket])["backups"].as_array().map(Vec::len), Some(2));
    node.0.stop();

    let key = data.join("node.key");
    command(&["restore", bucket, "--data-dir", &restored.to_string_lossy(), "--key", &key.to_string_lossy()]);
    assert_eq!(std::fs::read_to_string(restored.join("tls.key")).unwrap(), "tls.key");
    assert_eq!(NodeProcess::start_with(&restored, &options).client().count("*"), EVENTS);
}
