//! Response actions through the command line, with two nodes and a real executor in namespaces of their own.

mod acceptance;
mod attacks;
mod operations;

use std::net::TcpListener;

use serde_json::{Value, json};
use vigil_tests::executor::ExecutorProcess;
use vigil_tests::namespaces::Neighbour;
use vigil_tests::{Cluster, clean_command};

use crate::get;

/// The member on the host with the executor.
const HOST: usize = 0;
/// The member at which people work.
const OFFICE: usize = 1;

struct Scene {
    cluster: Cluster,
    executor: ExecutorProcess,
    neighbour: Neighbour,
    service: TcpListener,
}

/// How a command ended.
#[derive(Debug)]
struct Ran {
    code: i32,
    out: String,
    err: String,
}

/// Runs `vigil` as rita. The key files are in its working directory, which exists only within the namespaces.
fn vigil(arguments: &str) -> Ran {
    let output = clean_command().args(arguments.split(' ')).env("USER", "rita").current_dir("/run").output();
    let output = output.expect("vigil can be run");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    Ran { code: output.status.code().expect("no signal"), out: text(&output.stdout), err: text(&output.stderr) }
}

impl Ran {
    /// Checks the exit code and a part of what was printed. Returns stdout.
    #[track_caller]
    fn ends(self, code: i32, says: &str) -> String {
        assert!(self.code == code && (self.out.contains(says) || self.err.contains(says)), "{self:#?}");
        self.out
    }
}

impl Scene {
    /// `allowed` is the executor's file without its approvers, who are ana, ben and rita.
    fn start(allowed: &str, mut settings: Value) -> Scene {
        let mut file = format!("{allowed}\napprovals:\n  required: 2\n  approvers:\n");
        for name in ["ana", "ben", "rita"] {
            let lines = vigil(&format!("act key new {name}.key --name {name}")).ends(0, "approvers:");
            file += &format!("{}\n", lines.lines().last().expect("a line"));
        }
        let on_host = settings.to_string();
        settings["actions"] = json!({"socket": "/run/no-executor"});
        Scene {
            neighbour: Neighbour::new(),
            executor: ExecutorProcess::start(&file),
            cluster: Cluster::with_settings(&[("web-1", &on_host), ("office", &settings.to_string())]),
            service: TcpListener::bind("192.0.2.1:0").expect("a free port"),
        }
    }

    fn act(&self, site: usize, arguments: &str) -> Ran {
        vigil(&format!("act {arguments} --url {}", self.cluster.sites[site].node().url))
    }

    fn approve(&self, site: usize, id: &str, person: &str) -> Ran {
        self.act(site, &format!("approve {id} --key {person}.key -y"))
    }

    fn action(&self, site: usize, id: &str) -> Value {
        get(&self.cluster.sites[site], &format!("/v1/actions/{id}"))
    }

    fn connects(&self, from: &str) -> bool {
        self.neighbour.connects(from, self.service.local_addr().expect("it is bound").port())
    }

    fn kill_both(&mut self) {
        self.executor.kill();
        self.cluster.sites[HOST].kill();
    }

    fn restart_both(&mut self) {
        self.executor.restart();
        self.cluster.sites[HOST].start();
    }
}
