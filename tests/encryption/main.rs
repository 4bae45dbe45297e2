//! Tests that data at rest can only be read with the key, and that everything else works as without encryption.

mod at_rest;
mod cold_storage;
mod keys;
mod peers;

use std::path::{Path, PathBuf};

use vigil_tests::{NodeOptions, NodeProcess};

/// Returns a key in the form used in a settings file or an environment variable.
fn key(number: u8) -> String {
    format!("{number:02x}").repeat(32)
}

/// Starts a node with this key.
fn start(dir: &Path, key: &str) -> NodeProcess {
    let environment = vec![("VIGIL_ENCRYPTION_KEY".to_owned(), key.to_owned())];
    NodeProcess::start_with(dir, &NodeOptions { environment, ..NodeOptions::default() })
}

/// Returns the encryption state that the node reports.
fn encryption(node: &NodeProcess) -> String {
    let status = node.client().get("/v1/status", &[]).expect("the node is reachable").json();
    status["storage"]["encryption"].as_str().expect("a text").to_owned()
}

/// Every file below a directory, with its bytes.
fn files(dir: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).expect("readable").flatten() {
        let path = entry.path();
        match path.is_dir() {
            true => found.extend(files(&path)),
            false => found.push((path.clone(), std::fs::read(&path).expect("readable"))),
        }
    }
    found.sort();
    found
}
