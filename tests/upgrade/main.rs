//! Tests that this program reads the data directories of earlier versions, of which small compressed samples are
//! checked in.
//!
//! `cargo xtask golden directory` generates the sample of this version. Its events are from January 2026, no retention
//! rule is set, and its token does not expire. One thing depends on the clock: a node that is queried a day later
//! writes a new checkpoint of its logs.

mod incomplete_erasures;
mod make;
mod mixed_cluster;
mod released_stores;
mod rolling;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};
use vigil_tests::{NodeOptions, NodeProcess, input, run};

/// The directory of the samples.
const KEPT: &str = "upgrade/directories";

/// Set by `cargo xtask golden directory`.
const MAKE: &str = "VIGIL_GOLDEN_DIRECTORY";

/// The responses expected from a sample, as given by the version that wrote it.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Known {
    /// The secret of a token that the directory knows.
    secret: String,
    /// Rows of queries, one object per line.
    answers: BTreeMap<String, Vec<String>>,
    /// Names of legal holds, of tokens, and the states of erasures.
    lists: BTreeMap<String, Vec<String>>,
}

/// The queries run against every sample.
const QUERIES: [&str; 5] = [
    "* | stats count() as events, sum(n) as sum by host | sort by host",
    "\"quick fox\" n:<40 | sort by n",
    "user:gone@person.example | stats count() as events",
    "took:>990 | sort by n | fields n, _id, _time, took, ratio, ok",
    "* | stats count() as events by level | sort by level",
];

/// Lists, oldest first, and the field of their rows that is compared.
const LISTS: [(&str, &str, &str); 4] = [
    ("/v1/privacy/holds", "holds", "name"),
    ("/v1/tokens", "tokens", "name"),
    ("/v1/privacy/erasures", "erasures", "state"),
    ("/v1/audit/checkpoints", "checkpoints", "by"),
];

/// Collects all the responses that are compared.
fn ask(node: &NodeProcess, secret: &str) -> Known {
    let with = format!("Bearer {secret}");
    let get = |path: &str, parameters: &[(&str, &str)]| {
        let answer = node.client().get_with(path, parameters, &[("authorization", &with)]).expect("reachable");
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
        answer.json()
    };
    let answers = QUERIES.map(|query| {
        let answer = get("/v1/query", &[("q", query), ("limit", "10000")]);
        assert_eq!(answer["complete"], true, "{query}: {answer}");
        let rows = answer["rows"].as_array().expect("an answer has rows");
        (query.to_owned(), rows.iter().map(ToString::to_string).collect())
    });
    let lists = LISTS.map(|(path, list, field)| {
        let answer = get(path, &[]);
        let rows = answer[list].as_array().unwrap_or_else(|| panic!("{path}: {answer}")).iter();
        (path.to_owned(), rows.map(|row| row[field].as_str().unwrap_or_default().to_owned()).collect())
    });
    Known { secret: secret.to_owned(), answers: answers.into(), lists: lists.into() }
}

/// Collects a node's responses, limited to what the sample knew: lists may have grown since.
fn ask_again(node: &NodeProcess, known: &Known) -> Known {
    let mut found = ask(node, &known.secret);
    for (path, rows) in &mut found.lists {
        rows.truncate(known.lists.get(path).map_or(0, Vec::len));
    }
    found
}

/// Returns the compressed samples, each with its expected responses.
fn kept() -> Vec<(PathBuf, Known)> {
    let files = fs::read_dir(input(KEPT)).expect("directories are kept").flatten().map(|entry| entry.path());
    let known = files.filter(|path| path.extension().is_some_and(|ending| ending == "json"));
    known
        .map(|path| {
            let text = fs::read_to_string(&path).expect("readable");
            (path.with_extension("tar.gz"), serde_json::from_str(&text).expect("as it was written"))
        })
        .collect()
}

fn unpack(packed: &Path, to: &Path) -> PathBuf {
    let status = Command::new("tar").arg("-xzf").arg(packed).arg("-C").arg(to).status();
    assert!(status.expect("tar is there").success(), "{}", packed.display());
    to.join(make::NAME)
}

/// Every file below a directory, with its bytes.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(dir).expect("a directory").flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            found.extend(files(&path));
        } else {
            let bytes = fs::read(&path).expect("readable");
            found.insert(path, bytes);
        }
    }
    found
}

#[test]
fn directories_of_earlier_versions_answer_as_they_did_and_go_on() {
    if std::env::var_os(MAKE).is_some() {
        make::directory_of_this_version();
    }
    let all = kept();
    assert!(!all.is_empty(), "at least that of this version");
    for (packed, known) in all {
        let place = tempfile::tempdir().expect("a place for tests");
        let dir = unpack(&packed, place.path());
        let token = place.path().join("token");
        fs::write(&token, &known.secret).expect("writable");
        // Only the first start has the existing index. The others rebuild it.
        for (when, merges) in [("index kept", false), ("new index", false), ("merging", true), ("merged", false)] {
            let options = if merges { NodeOptions::merging() } else { NodeOptions::default() };
            let node = NodeProcess::start_with(&dir, &options);
            if merges {
                node.wait_merged_with(&known.secret);
            }
            node.wait_indexed_with(&known.secret);
            assert_eq!(ask_again(&node, &known), known, "{}, {when}", packed.display());
            let verified = run(&["audit", "verify", "--url", &node.url, "--token-file", &token.to_string_lossy()]);
            let output_text = String::from_utf8_lossy(&verified.stderr);
            assert_eq!(verified.status.code(), Some(0), "{}: {output_text}", packed.display());
            node.stop();
            fs::remove_dir_all(dir.join("index")).expect("an index");
        }
    }
}

#[test]
fn a_directory_of_a_newer_version_is_refused_untouched() {
    let (packed, _) = kept().pop().expect("at least that of this version");
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = unpack(&packed, place.path());
    fs::write(dir.join("log/FORMAT"), "vigil store 999\n").expect("writable");
    let before = files(&dir);
    let output_text = NodeProcess::refused(&dir, &NodeOptions::default());
    assert!(output_text.contains("the store has format 999"), "{output_text}");
    assert!(files(&dir) == before, "nothing is changed, added or removed");
}
