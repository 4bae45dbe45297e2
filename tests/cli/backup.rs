//! Tests of `vigil backup` and `vigil restore`, as run at a node's terminal.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;
use vigil_tests::{NodeProcess, run};

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Returns events with ids that do not compress, so that they outweigh the files that every backup has anew.
fn lines(numbers: std::ops::Range<u64>) -> String {
    let id = |n: u64| blake3::hash(&n.to_le_bytes());
    numbers.map(|n| format!("{{\"n\":{n},\"id\":\"{}\",\"message\":\"line {n}\"}}\n", id(n))).collect()
}

fn json(arguments: &[&str], code: i32) -> Value {
    let output = run(&[arguments, &["--json"]].concat());
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {}", errors(&output));
    serde_json::from_slice(&output.stdout).expect("JSON")
}

fn backup(node: &NodeProcess, dest: &Path, more: &[&str]) -> Value {
    json(&[&["backup", &dest.to_string_lossy(), "--url", &node.url], more].concat(), 0)
}

/// Changes a byte of a file without affecting its other hard links.
fn damage(file: &Path) {
    let mut bytes = std::fs::read(file).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    let fresh = file.with_extension("fresh");
    std::fs::write(&fresh, bytes).expect("writable");
    std::fs::rename(fresh, file).expect("writable");
}

fn sorted_file(backup: &Path) -> PathBuf {
    let files = std::fs::read_dir(backup.join("log")).expect("a backup has a log");
    let largest = files.flatten().filter(|it| it.path().extension().is_some_and(|ending| ending == "sst"));
    largest.max_by_key(|file| file.metadata().expect("readable").len()).expect("at least one").path()
}

fn there(path: &Path) -> bool {
    path.try_exists().expect("a place that can be asked for")
}

#[test]
fn backups_share_unchanged_files_and_are_listed_and_pruned() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let dest = place.path().join("backups");
    let node = NodeProcess::start(&data);
    node.client().ingest(&lines(0..30_000));
    let first = backup(&node, &dest, &[]);
    assert_eq!(first["new_bytes"], first["bytes"]);
    node.client().ingest(&lines(30_000..30_010));
    let second = backup(&node, &dest, &[]);
    let share =
        |made: &Value| made["new_bytes"].as_f64().expect("a number") / made["bytes"].as_f64().expect("a number");
    assert!(share(&second) < 0.5, "{second}");
    let path = PathBuf::from(second["path"].as_str().expect("a path"));
    assert!(!there(&path.join("node.key")), "the key only where it is asked for");

    let third = backup(&node, &dest, &["--with-identity", "--keep", "2"]);
    assert_eq!(third["removed"].as_array().map(|removed| removed == &[first["path"].clone()]), Some(true), "{third}");
    let key = Path::new(third["path"].as_str().expect("a path")).join("node.key");
    assert_eq!(key.metadata().expect("it is in it").permissions().mode() & 0o777, 0o600);
    let dest = dest.to_string_lossy().into_owned();
    let listed = json(&["backup", "list", &dest, "--url", &node.url], 0);
    let identities: Vec<_> =
        listed["backups"].as_array().expect("a list").iter().map(|it| it["identity"].clone()).collect();
    assert_eq!(identities, [false, true]);
    assert_eq!(json(&["backup", "verify", &dest], 0)["backups"].as_array().map(Vec::len), Some(2));
    assert!(!there(&data.join("backup.tmp")), "the checkpoint is gone");

    for (wrong, dest) in [("inside", data.join("log/backup")), ("link", place.path().join("link/x"))] {
        if wrong == "link" {
            std::os::unix::fs::symlink(&data, place.path().join("link")).expect("writable");
        }
        let refused = run(&["backup", &dest.to_string_lossy(), "--url", &node.url]);
        assert_eq!(refused.status.code(), Some(2), "{}", errors(&refused));
        assert!(errors(&refused).contains("inside the data directory"), "{}", errors(&refused));
    }
}

#[test]
fn only_a_sound_backup_is_restored_and_only_into_an_empty_directory() {
    let place = tempfile::tempdir().expect("a place for tests");
    let data = place.path().join("data");
    let dest = place.path().join("backups");
    let node = NodeProcess::start(&data);
    node.client().ingest(&lines(0..10_000));
    let made = backup(&node, &dest, &[]);
    let path = made["path"].as_str().expect("a path").to_owned();
    let restore =
        |to: &Path, more: &[&str]| run(&[&["restore", &path, "--data-dir", &to.to_string_lossy()], more].concat());

    let running = restore(&data, &[]);
    assert_eq!(running.status.code(), Some(2));
    assert!(errors(&running).contains("a node runs on it"), "{}", errors(&running));
    let stranger = place.path().join("stranger.key");
    std::fs::write(&stranger, "07".repeat(32)).expect("writable");
    let foreign = restore(&place.path().join("new"), &["--key", &stranger.to_string_lossy()]);
    assert_eq!(foreign.status.code(), Some(2), "{}", errors(&foreign));
    assert!(errors(&foreign).contains("found no backup of node"), "{}", errors(&foreign));

    // Without the key, the restore is a new node with the same data. With it, it is the same node.
    let key = data.join("node.key");
    let name = |node: &NodeProcess| node.client().get("/v1/status", &[]).expect("reachable").json()["node"].clone();
    let original = name(&node);
    node.stop();
    // A newly formatted disk counts as empty.
    std::fs::create_dir_all(place.path().join("keyed/lost+found")).expect("writable");
    for (dir, more, same) in [("plain", vec![], false), ("keyed", vec!["--key", key.to_str().expect("plain")], true)] {
        let dir = place.path().join(dir);
        let restored = restore(&dir, &more);
        assert_eq!(restored.status.code(), Some(0), "{}", errors(&restored));
        let node = NodeProcess::start(&dir);
        assert_eq!((node.client().count("message:line"), name(&node) == original), (10_000, same));
        if !same {
            backup(&node, &dest, &[]);
        }
        node.stop();
    }

    // The newest backup is now that of the new node. The key selects the older one.
    let restore_newest = |to: &str, code: i32| {
        let to = place.path().join(to);
        let [dest, to, key] = [&dest, &to, &key].map(|path| path.to_str().expect("a plain path"));
        let output = run(&["restore", dest, "--data-dir", to, "--key", key, "--json"]);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        output.stdout
    };
    let selected: Value = serde_json::from_slice(&restore_newest("selected", 0)).expect("JSON");
    assert_eq!(selected["node"], original);

    let file = sorted_file(Path::new(&path));
    damage(&file);
    let file = file.file_name().expect("a name").to_string_lossy().into_owned();
    let found = json(&["backup", "verify", &path], 7);
    assert!(found["backups"][0]["damaged"][0]["file"].as_str().is_some_and(|it| it.ends_with(&file)), "{found}");
    let never = place.path().join("never");
    let refused = restore(&never, &[]);
    assert_eq!(refused.status.code(), Some(7));
    assert!(errors(&refused).contains(&file) && !there(&never), "{}", errors(&refused));
    damage(&Path::new(&path).join("manifest.json"));
    assert_eq!(restore(&never, &[]).status.code(), Some(7));
    restore_newest("never", 7);
}

#[test]
fn the_files_of_models_are_restored_even_after_an_interruption() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [data, dest, restored] = ["data", "backups", "restored"].map(|name| place.path().join(name));
    let node = NodeProcess::start(&data);
    let added = node.client().post("/v1/models/bots/versions?features=a", &[], b"weights").expect("reachable");
    assert!(added.status < 300, "{}", added.text);
    let made = backup(&node, &dest, &["--with-identity"]);
    node.stop();

    let restore =
        || json(&["restore", made["path"].as_str().expect("a path"), "--data-dir", &restored.to_string_lossy()], 0);
    restore();
    std::fs::rename(restored.join("log"), restored.join("log.restoring")).expect("writable");
    restore();
    NodeProcess::start(&restored).stop();
    let models = |dir: &Path| -> Vec<_> {
        let files = std::fs::read_dir(dir.join("models")).expect("it has models").flatten();
        files.map(|file| (file.file_name(), std::fs::read(file.path()).expect("readable"))).collect()
    };
    assert_eq!(models(&data).len(), 1);
    assert_eq!(models(&restored), models(&data));
}

#[test]
fn a_changed_manifest_is_refused_and_an_unsigned_one_is_named() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [data, dest, restored] = ["data", "backups", "restored"].map(|name| place.path().join(name));
    let node = NodeProcess::start(&data);
    let made = backup(&node, &dest, &[]);
    let path = made["path"].as_str().expect("a path");
    let signer = json(&["backup", "verify", path], 0)["backups"][0]["signed_by"].clone();
    let file = Path::new(path).join("manifest.json");
    let text = std::fs::read_to_string(&file).expect("readable");
    let restore_with = |manifest: String| {
        std::fs::write(file.with_extension("blake3"), blake3::hash(manifest.as_bytes()).to_string()).expect("writable");
        std::fs::write(&file, manifest).expect("writable");
        run(&["restore", path, "--data-dir", &restored.to_string_lossy()])
    };
    let refused = restore_with(text.replace("\"made\": \"2", "\"made\": \"1"));
    assert_eq!(refused.status.code(), Some(7), "{refused:?}");
    json(&["backup", "verify", path], 7);
    assert_eq!(signer, node.client().get("/v1/status", &[]).expect("reachable").json()["node"]);

    let unsigned = restore_with(text.lines().filter(|line| !line.contains("\"signature\"")).collect());
    assert!(unsigned.status.success() && errors(&unsigned).contains("not signed"), "{unsigned:?}");
    assert!(there(&restored.join("created-closed")), "`bootstrap.closed` applies as to a new directory");
}
