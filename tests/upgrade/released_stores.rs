//! Tests that the data directory of each release opens whole: it answers as a released program does on a copy.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use vigil_tests::{NodeOptions, NodeProcess, Release, released_store, releases_are_available, run};

/// A released store, unpacked.
struct Store {
    place: tempfile::TempDir,
    secret: String,
}

impl Store {
    fn unpack(packed: &Path) -> Store {
        let place = tempfile::tempdir().expect("a place for tests");
        let packed = File::open(packed).expect("readable");
        let mut tar = Command::new("tar");
        tar.args(["--extract", "--no-same-owner", "--directory"]).arg(place.path());
        let mut tar = tar.stdin(Stdio::piped()).spawn().expect("tar is there");
        zstd::stream::copy_decode(packed, tar.stdin.take().expect("it is piped")).expect("an archive");
        assert!(tar.wait().expect("tar ends").success());
        let secret = std::fs::read_to_string(place.path().join("token.txt")).expect("a token").trim().to_owned();
        Store { place, secret }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.place.path().join(name)
    }

    fn open(&self, program: Option<&Path>) -> NodeProcess {
        let options = NodeOptions { program: program.map(Path::to_owned), ..NodeOptions::default() };
        let node = NodeProcess::start_with(&self.path("data"), &options);
        node.wait_indexed_with(&self.secret);
        node
    }

    fn get(&self, node: &NodeProcess, path: &str, parameters: &[(&str, &str)]) -> Value {
        let authorization = format!("Bearer {}", self.secret);
        let answer = node.client().get_with(path, parameters, &[("authorization", &authorization)]);
        let answer = answer.expect("the node is reachable");
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
        answer.json()
    }

    /// Returns the id, time and message of every event.
    fn events(&self, node: &NodeProcess) -> Vec<Value> {
        let mut events = Vec::new();
        let mut cursor: Option<String> = None;
        loop {
            let mut parameters = vec![("q", "*"), ("limit", "10000")];
            parameters.extend(cursor.as_deref().map(|cursor| ("cursor", cursor)));
            let page = self.get(node, "/v1/query", &parameters);
            assert_eq!(page["complete"], true);
            let rows = page["rows"].as_array().expect("rows");
            events.extend(rows.iter().map(|row| json!([row["_id"], row["_time"], row["message"]])));
            cursor = page["cursor"].as_str().map(str::to_owned);
            if cursor.is_none() {
                events.sort_by_cached_key(Value::to_string);
                return events;
            }
        }
    }

    /// Returns the events, then the holds and the erasures.
    fn contents(&self, node: &NodeProcess) -> Vec<Value> {
        let mut contents = self.events(node);
        let count = self.get(node, "/v1/query", &[("q", "* | stats count() as n")]);
        assert!(!contents.is_empty() && count["rows"][0]["n"] == contents.len(), "{count}");

        for (list, field) in [("holds", "name"), ("erasures", "id")] {
            let listed = self.get(node, &format!("/v1/privacy/{list}"), &[]);
            contents.extend(listed[list].as_array().expect("a list").iter().map(|entry| entry[field].clone()));
        }
        contents
    }
}

fn assert_opens_whole(commit: &str, reader: Release) {
    if !releases_are_available() {
        return;
    }
    let Some(packed) = released_store(commit) else { return };
    let original = Store::unpack(&packed);
    let expected = original.contents(&original.open(Some(&reader.program())));

    let store = Store::unpack(&packed);
    let token = store.path("token.txt");
    for start in ["first start", "second start"] {
        let node = store.open(None);
        let found = store.contents(&node);
        assert_eq!(found.len(), expected.len(), "{start}");
        assert_eq!(found.iter().zip(&expected).find(|(found, expected)| found != expected), None, "{start}");
        let verified = run(&["audit", "verify", "--url", &node.url, "--token-file", &token.to_string_lossy()]);
        assert!(verified.status.success(), "{start}: {verified:?}");
        node.stop();
    }
}

/// The program of that release is not kept, so the next one gives the expected answers.
#[test]
fn the_store_of_format_4_opens_whole() {
    assert_opens_whole("0127600", Release::Format5);
}

#[test]
fn the_store_of_format_5_opens_whole() {
    assert_opens_whole("d8d5714", Release::Format5);
}

#[test]
fn the_store_of_format_8_opens_whole() {
    assert_opens_whole("375b0c6", Release::Format8);
}

#[test]
fn the_store_of_format_9_opens_whole() {
    assert_opens_whole("b1b542c", Release::Format9);
}
