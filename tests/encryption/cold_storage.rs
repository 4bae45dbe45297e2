//! Tests that encrypted cold storage is readable for full members and with the recovery key, and for nobody else.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Output;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, files_with, releases_are_available, run};

/// A word that compression leaves as it is.
const WHO: &str = "qzvakbwxjyct";

/// A directory for cold storage, with room for other files beside it.
struct Store(tempfile::TempDir);

impl Store {
    fn new() -> Store {
        let store = Store(tempfile::tempdir().expect("a place for tests"));
        std::fs::create_dir(store.path("bucket")).expect("writable");
        store
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    fn settings(&self) -> String {
        format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}\n", self.path("bucket"))
    }

    fn files_with(&self, text: &str) -> BTreeSet<PathBuf> {
        files_with(self.path("bucket").as_ref(), text).into_iter().collect()
    }

    fn plain_files(&self) -> BTreeSet<PathBuf> {
        &self.files_with("VIGILARC") | &self.files_with("VIGILIDX")
    }

    /// Returns the ids of the archive keys in the headers of its files.
    fn key_ids(&self) -> BTreeSet<Vec<u8>> {
        self.files_with("VIGILENC").iter().map(|file| std::fs::read(file).expect("readable")[17..49].to_vec()).collect()
    }

    fn try_encrypt(&self, site: &Site, key: &str, more: &[&str]) -> Output {
        run(&[&["archive", "encrypt", "--recovery-key", &self.path(key), "--url", &site.node().url], more].concat())
    }

    /// It is refused until the site has heard which release each member runs.
    fn encrypt(&self, site: &Site) {
        site.wait_for("it encrypts", |site| self.try_encrypt(site, "key", &[]), |output| output.status.success());
    }

    /// Extracts the events without a node. Returns the exit code and their number.
    fn recover(&self, keys: &[&str]) -> (Option<i32>, usize) {
        let (bucket, file) = (self.path("bucket"), self.path("all.ndjson"));
        let flags: Vec<String> = keys.iter().map(|key| format!("--recovery-key={}", self.path(key))).collect();
        let mut arguments = vec!["export", "--blocks", &bucket, "--file", &file, "--force"];
        arguments.extend(flags.iter().map(String::as_str));
        (run(&arguments).status.code(), std::fs::read_to_string(&file).unwrap_or_default().lines().count())
    }
}

fn status(site: &Site) -> Value {
    site.client().get("/v1/archive", &[]).expect("reachable").json()
}

fn request_id(n: u64) -> String {
    blake3::hash(&n.to_le_bytes()).to_string()
}

/// Events 7, 1007 and so on name [`WHO`].
fn ingest(site: &Site, numbers: std::ops::Range<u64>) {
    let line = |n: u64| {
        let user = if n % 1_000 == 7 { WHO } else { "someone" };
        format!("{}\n", json!({"time": "2025-01-02T00:00:00Z", "user": user, "request": request_id(n)}))
    };
    site.client().ingest(&numbers.map(line).collect::<String>());
}

/// Ingests events, and waits until all have left the site's disk.
fn archive(site: &Site, numbers: std::ops::Range<u64>) {
    ingest(site, numbers);
    site.wait("the events leave the disk", |site| site.client().count("*") == 0);
}

/// Returns the number of matches, including those in cold storage; null if the query fails.
fn found(site: &Site, filter: &str) -> Value {
    let query = format!("{filter} | stats count() as n");
    let answer = site.client().get("/v1/query", &[("q", &query), ("archive", "true")]);
    answer.map_or(Value::Null, |answer| answer.json()["rows"][0]["n"].clone())
}

fn verify(site: &Site) -> Output {
    run(&["archive", "verify", "--url", &site.node().url])
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn new_objects_are_encrypted_and_can_be_searched_erased_and_verified() {
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    let site = &mut cluster.sites[0];
    archive(site, 0..10);
    let plain = store.plain_files();
    let with_name = store.files_with(WHO);
    assert!(!with_name.is_empty(), "else this test could not fail");
    let switched = store.try_encrypt(site, "key", &[]);
    assert!(switched.status.success(), "{switched:?}");
    archive(site, 10..8_000);
    assert_eq!((store.plain_files(), store.files_with(WHO)), (plain, with_name));
    site.wait_equal(1, |site| status(site)["encryption"]["plain_objects"].clone());
    assert!(site.doctor("encryption").to_string().contains("still unencrypted: 1"));

    // An encrypted index of many chunks still rules its object out.
    site.restart_with_settings(&store.settings());
    (8_000..8_003).for_each(|n| site.wait_equal(0, |site| found(site, &request_id(n))));
    let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
    let ruled_out = metrics.lines().find_map(|line| line.strip_prefix("vigil_archive_ruled_out_total ")?.parse().ok());
    assert!(ruled_out > Some(3_u64), "the unencrypted index accounts for only three: {ruled_out:?}");
    site.wait_equal(1, |site| found(site, &request_id(4_711)));

    let request = json!({"where": format!("user:={WHO}"), "reason": "asked", "no_late": true});
    assert_eq!(site.post("/v1/privacy/erase", &request.to_string()).1["events"], 8);
    let erasures = |site: &Site| site.client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
    site.wait_for("the erasure ends", erasures, |listed| listed["erasures"][0]["state"] == "done");
    site.wait_equal(0, |site| status(site)["encryption"]["plain_objects"].clone());
    assert_eq!(store.plain_files(), BTreeSet::new());
    assert_eq!(store.recover(&["key"]), (Some(0), 7_992));
    assert!(verify(site).status.success());

    let is_object = |file: &PathBuf| !file.to_string_lossy().ends_with("-index.vigil");
    let object = store.files_with("VIGILENC").into_iter().find(is_object).expect("an object");
    let check = || run(&["import", "--check", &object.to_string_lossy(), "--recovery-key", &store.path("key")]);
    assert!(check().status.success());
    let mut bytes = std::fs::read(&object).expect("readable");
    bytes[20] ^= 1;
    std::fs::write(&object, bytes).expect("writable");
    assert_eq!((verify(site).status.code(), check().status.code()), (Some(7), Some(7)));
}

#[test]
fn a_removal_renews_the_key_and_the_recovery_key_reads_every_generation() {
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("hq", &store.settings()), ("sold", &store.settings())]);
    store.encrypt(&cluster.sites[1]);
    archive(&cluster.sites[1], 0..10);
    let hq = &cluster.sites[0];
    hq.wait("it has the key", |hq| status(hq)["encryption"]["key_id"].is_string());
    archive(hq, 10..20);
    assert_eq!(store.key_ids().len(), 1, "the members share a key");

    let removed = run(&["peers", "remove", "sold", "-y", "--url", &hq.node().url]);
    assert!(removed.status.success(), "{removed:?}");
    archive(hq, 20..30);
    assert_eq!(store.key_ids().len(), 2);
    assert!(status(hq)["notes"].to_string().contains("the recovery key was set on sold"), "{}", status(hq));
    store.encrypt(hq);
    assert_eq!(status(hq)["notes"], Value::Null);

    cluster.sites.remove(1).kill();
    cluster.join_with_settings("late", &store.settings());
    cluster.join_restricted("edge", &store.settings());
    let [hq, late, edge] = &cluster.sites[..] else { unreachable!() };
    late.wait_equal(30, |late| status(late)["events"].clone());
    late.wait_for("a new member reads all", verify, |output| output.status.success());
    edge.wait_equal(30, |edge| status(edge)["events"].clone());
    assert_eq!(errors(&verify(edge)).matches("an archive key that this node lacks").count(), 3);

    assert!(errors(&store.try_encrypt(hq, "next", &[])).contains("already encrypted"));
    assert!(store.try_encrypt(hq, "next", &["--replace"]).status.success());
    archive(hq, 30..35);
    drop(cluster);
    assert_eq!(store.recover(&["key", "next"]), (Some(0), 35));
    assert_eq!(store.recover(&["key"]), (Some(7), 30));
    assert_eq!(store.recover(&[]), (Some(7), 0));
}

#[test]
fn members_that_each_make_a_key_agree_on_one() {
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("a", &store.settings())]);
    store.encrypt(&cluster.sites[0]);
    // After a start, a node uploads only once it has heard from a member. So `a` begins alone, and `b` needs a witness.
    cluster.sites[0].wait("it marks the store", |_| !store.files_with("This archive is encrypted").is_empty());
    cluster.join_with_settings("b", &store.settings());
    cluster.sites[1].wait("it knows", |site| status(site)["encryption"].is_object());
    cluster.sites[1].stop();
    archive(&cluster.sites[0], 0..10);
    cluster.sites[0].stop();
    cluster.sites[1].start();
    let ticket = cluster.sites[1].invite();
    let witness = cluster.add("witness", &[]);
    witness.start();
    witness.join_by(&ticket);
    archive(&cluster.sites[1], 10..20);
    assert_eq!(store.key_ids().len(), 2);
    cluster.sites[0].start();
    let lowest: String = store.key_ids().first().into_iter().flatten().map(|byte| format!("{byte:02x}")).collect();
    for site in &cluster.sites {
        site.wait_equal(json!(lowest), |site| status(site)["encryption"]["key_id"].clone());
    }
    cluster.sites[..2].iter().for_each(|site| site.wait_equal(20, |site| found(site, "*")));
}

#[test]
fn a_node_that_lost_its_records_reads_its_objects_and_writes_no_plain_ones() {
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    let site = &mut cluster.sites[0];
    assert!(run(&["backup", &store.path("backups"), "--with-identity", "--url", &site.node().url]).status.success());
    store.encrypt(site);
    archive(site, 0..10);
    site.kill();
    assert!(run(&["restore", &store.path("backups"), "--data-dir", &store.path("restored")]).status.success());
    site.dir = store.path("restored").into();
    site.start();
    ingest(site, 10..20);
    site.wait_equal(20, |site| found(site, "*"));
    // Passes are seconds apart, so the second from now finds the events old enough.
    let failures = status(site)["failures"].as_u64().expect("a number");
    let waiting = site.wait_for("it tries to upload", status, |it| it["failures"].as_u64() >= Some(failures + 2));
    assert!(waiting["problem"].to_string().contains("vigil archive encrypt"), "{waiting}");
    store.encrypt(site);
    site.wait_equal(20, |site| status(site)["events"].clone());
    assert_eq!(store.plain_files(), BTreeSet::new());
    assert_eq!(store.key_ids().len(), 2, "a key from the store is not used for writing");
}

#[test]
fn a_single_node_brings_its_keys_into_a_cluster() {
    let store = Store::new();
    let alone = Cluster::with_settings(&[("alone", &store.settings())]);
    store.encrypt(&alone.sites[0]);
    archive(&alone.sites[0], 0..10);
    let cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    let hq = &cluster.sites[0];
    alone.sites[0].join_by(&hq.invite());
    hq.wait_equal(10, |hq| status(hq)["events"].clone());
    hq.wait_for("it reads the other's object", verify, |output| output.status.success());
}

#[test]
fn a_recovery_key_that_a_removed_member_put_in_is_not_used() {
    let store = Store::new();
    let cluster = Cluster::with_settings(&[("hq", &store.settings()), ("taken", &store.settings())]);
    let [hq, taken] = &cluster.sites[..] else { unreachable!() };
    store.encrypt(taken);
    archive(taken, 0..10);
    assert!(store.try_encrypt(taken, "theirs", &["--replace"]).status.success());
    hq.wait_for("it knows both keys", status, |it| it["notes"].to_string().contains("earlier objects may need"));
    assert!(run(&["peers", "remove", "taken", "-y", "--url", &hq.node().url]).status.success());
    ingest(hq, 10..20);
    hq.wait_for("it refuses to upload", status, |it| it["problem"].to_string().contains("is confirmed"));
    assert!(store.try_encrypt(hq, "key", &["--replace"]).status.success());

    // The erasure rewrites the object of the removed member.
    let request = json!({"where": format!("user:={WHO}"), "reason": "asked", "no_late": true});
    assert_eq!(hq.post("/v1/privacy/erase", &request.to_string()).0, 200);
    hq.wait_equal(19, |hq| status(hq)["events"].clone());
    hq.wait_equal((Some(0), 19), |_| store.recover(&["key"]));
    assert_eq!(store.recover(&["theirs"]), (Some(7), 0));
}

#[test]
fn a_member_of_the_last_release_allows_encryption_and_gets_the_key() {
    if !releases_are_available() {
        return;
    }
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    cluster.join_released(Release::LAST);
    let [hq, released] = &cluster.sites[..] else { unreachable!() };
    store.encrypt(hq);
    archive(hq, 0..10);
    assert_eq!((store.plain_files(), store.key_ids().len()), (BTreeSet::new(), 1));
    assert!(!status(hq)["notes"].to_string().contains("unencrypted"), "{}", status(hq));
    let key_id = |site: &Site| status(site)["encryption"]["key_id"].clone();
    released.wait_equal(hq.wait_for("it names its key", key_id, Value::is_string), key_id);
}

#[test]
fn a_release_without_encrypted_objects_prevents_encryption_or_is_named() {
    if releases_are_available() {
        [Release::Format5, Release::Format8].into_iter().for_each(assert_prevents_encryption_or_is_named);
    }
}

fn assert_prevents_encryption_or_is_named(release: Release) {
    let store = Store::new();
    let mut cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    cluster.join_released(release);
    let refusal = |hq: &Site| errors(&store.try_encrypt(hq, "key", &[]));
    cluster.sites[0].wait_for("it refuses", refusal, |text| text.contains("released runs an earlier release"));
    cluster.sites[1].stop();
    cluster.sites[0].restart_with_settings(&store.settings());
    assert!(refusal(&cluster.sites[0]).contains("released has not connected"));
    assert!(std::fs::metadata(store.path("key")).is_err(), "a refused key is not left behind");

    let mut cluster = Cluster::with_settings(&[("hq", &store.settings())]);
    store.encrypt(&cluster.sites[0]);
    archive(&cluster.sites[0], 0..10);
    cluster.join_released(release);
    cluster.sites[0].wait_for("it warns", status, |it| it["notes"].to_string().contains("uploads its own unencrypted"));
    cluster.wait_same_headers();
}
