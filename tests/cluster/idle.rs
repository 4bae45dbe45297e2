//! Tests that an idle cluster writes nothing, whatever its nodes are named.

use std::time::{Duration, Instant};

use serde_json::Value;
use vigil_tests::{Cluster, accepted, eventually};

/// Longer than a node waits before it restates a record that did not get through.
const QUIET: Duration = Duration::from_secs(12);

/// Node names, each with the seed of a key that starts with that name.
const NODES: [(&str, u8); 3] = [("a", 58), ("b", 12), ("c", 8)];

/// How many blocks and control records each site holds.
fn written(cluster: &Cluster) -> Vec<(Value, Value)> {
    let of = |site: &vigil_tests::Site| {
        let status = site.client().get("/v1/status", &[]).expect("reachable").json();
        let control = [("q", "* | stats count() as n"), ("class", "control")];
        let control = site.client().get("/v1/query", &control).expect("reachable").json();
        (status["storage"]["arrival"].clone(), control["rows"][0]["n"].clone())
    };
    cluster.sites.iter().map(of).collect()
}

#[test]
fn nodes_named_by_their_key_prefix_become_idle() {
    let mut cluster = Cluster::apart(0, &[]);
    for (name, seed) in NODES {
        let site = cluster.add(name, &[]);
        std::fs::create_dir(&site.dir).expect("a new directory");
        std::fs::write(site.dir.join("node.key"), format!("{seed:02x}").repeat(32)).expect("writable");
        site.start();
    }
    for n in 1..NODES.len() {
        let ticket = cluster.sites[0].invite();
        cluster.sites[n].join_by(&ticket);
    }
    cluster.wait_in_step();
    let mut written_at = Instant::now();
    let mut before = written(&cluster);
    assert!(before.iter().all(|(blocks, control)| blocks.as_u64() > Some(0) && control.as_u64() > Some(0)));
    eventually("the cluster has stopped writing", || {
        let now = written(&cluster);
        if now != before {
            written_at = Instant::now();
            before.clone_from(&now);
        }
        accepted(now, |_| written_at.elapsed() >= QUIET)
    });
    // A node that kept renaming itself would do so less and less often.
    let renames = [("q", "control.kind:=\"member.rename\" | stats count() as n"), ("class", "control")];
    let renames = cluster.sites[0].client().get("/v1/query", &renames).expect("reachable").json();
    assert!(renames["rows"][0]["n"].as_u64() <= Some(NODES.len() as u64), "{renames}");
    for site in &cluster.sites {
        let names: Vec<Value> = NODES.iter().map(|(name, _)| Value::from(*name)).collect();
        let peers = site.client().get("/v1/peers", &[]).expect("reachable").json();
        let known =
            |name: &Value| peers["peers"].as_array().is_some_and(|all| all.iter().any(|it| it["name"] == *name));
        assert!(names.iter().all(known), "{peers}");
    }
}
