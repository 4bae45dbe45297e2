//! Tests two writers of one table on a real S3 server.

use std::path::{Path, PathBuf};
use std::process::Command;

use vigil_tests::{Cluster, free_port, input};

use super::{Found, engines_command, erase, erasure, erasure_state, events, flush, ids_in_vigil};
use crate::{Daemon, succeed};

/// Returns the command of SeaweedFS; `None` on a machine that cannot fetch it.
fn s3_server() -> Option<PathBuf> {
    let script = input("../scripts/servers");
    let cache = succeed(Command::new(script).arg("s3"), "scripts/servers").stdout;
    Some(Path::new(String::from_utf8_lossy(&cache).trim()).join("s3")).filter(|command| command.is_file())
}

#[test]
fn two_members_export_to_one_bucket_and_erase_from_it() {
    let Some(server) = s3_server() else { return eprintln!("skipped: there is no S3 server") };
    let place = tempfile::tempdir().expect("a directory");
    let port = free_port().to_string();
    let endpoint = format!("http://127.0.0.1:{port}");
    let _server = Daemon(Command::new(server).arg(place.path()).arg(&port).spawn().expect("the server can be run"));

    let mut cluster = Cluster::with_settings(&[("site-a", ""), ("site-b", "")]);
    cluster.sites[0].wait("the bucket exists", |_| {
        engines_command(&["bucket", "events", &endpoint]).output().is_ok_and(|output| output.status.success())
    });
    let settings = format!("lake: {{to: s3://events/of/vigil, endpoint: \"{endpoint}\", region: us-east-1}}\n");
    for site in &mut cluster.sites {
        site.set("AWS_ACCESS_KEY_ID", "test");
        site.set("AWS_SECRET_ACCESS_KEY", "test-secret");
        site.restart_with_settings(&settings);
    }
    for round in 0..5 {
        cluster.sites.iter().for_each(|site| drop(site.client().ingest(&events(round * 50..round * 50 + 50))));
        cluster.wait_in_step();
        std::thread::scope(|scope| cluster.sites.iter().for_each(|site| drop(scope.spawn(|| flush(site)))));
    }
    let read = || Found::at(&["s3://events/of/vigil/logs", &endpoint]);
    let site = &cluster.sites[0];
    let found = read();
    assert_eq!((found.rows.len(), found.ids()), (500, ids_in_vigil(site)));

    let request = erase(site);
    site.wait_equal("done", |site| erasure_state(site, &request));
    let found = read();
    assert_eq!((found.about_the_person(), found.rows.len(), found.ids()), (0, 450, ids_in_vigil(site)));

    // A bucket that keeps deleted files would make a receipt false.
    succeed(&mut engines_command(&["versioning", "events", &endpoint]), "lake.py");
    site.client().ingest(&events(0..10));
    flush(site);
    let request = erase(site);
    site.wait("the obstacle is named", |site| erasure(site, &request).to_string().contains("old_versions_expire"));
    assert_eq!(erasure_state(site, &request), "under way");
}
