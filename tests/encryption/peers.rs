//! Tests that nodes with different keys, or none, hold the same events, and that an encrypted backup can be restored.

use std::process::Command;

use vigil_tests::{Cluster, files_with, run, vigil_bin};

use super::{key, start};

const WORD: &str = "quxblorfzanthe";

#[test]
fn nodes_with_other_keys_and_without_replicate_and_a_backup_opens_with_its_key() {
    let mut cluster = Cluster::apart(0, &[]);
    for (name, key) in [("site-a", Some(key(1))), ("site-b", Some(key(2))), ("site-c", None)] {
        let site = cluster.add(name, &[]);
        key.iter().for_each(|key| site.set("VIGIL_ENCRYPTION_KEY", key));
        site.start();
    }
    for n in 1..3 {
        let ticket = cluster.sites[0].invite();
        cluster.sites[n].join_by(&ticket);
    }
    for site in &cluster.sites {
        site.client().ingest(&format!("{{\"message\":\"{WORD}\"}}\n"));
    }
    cluster.wait_in_step();
    cluster.sites.iter().for_each(|site| assert_eq!(site.client().count(WORD), 3));
    cluster.sites.iter().for_each(|site| site.node().wait_indexed());
    let plain: Vec<bool> = cluster.sites.iter().map(|site| !files_with(&site.dir, WORD).is_empty()).collect();
    assert_eq!(plain, [false, false, true]);

    let place = tempfile::tempdir().expect("a place for tests");
    let dest = place.path().join("backups");
    let restored = place.path().join("restored");
    let to = dest.to_string_lossy();
    let url = cluster.sites[0].node().url.clone();
    assert_eq!(run(&["backup", &to, "--url", &url]).status.code(), Some(0));
    assert!(files_with(&dest, WORD).is_empty());
    let output = run(&["restore", &to, "--data-dir", &restored.to_string_lossy()]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("it is encrypted"), "{output:?}");

    let verify = |key: &str| {
        let mut command = Command::new(vigil_bin());
        command.args(["audit", "verify", "--data-dir"]).arg(&restored).env("VIGIL_ENCRYPTION_KEY", key);
        command.output().expect("vigil can be run").status.code()
    };
    assert_eq!((verify(&key(1)), verify(&key(2))), (Some(0), Some(3)));
    let node = start(&restored, &key(1));
    assert_eq!(node.client().count(WORD), 3);
}
