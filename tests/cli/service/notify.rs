//! Tests of what a node tells systemd, with a socket of the test in its place.

use std::os::unix::net::UnixDatagram;
use std::process::Command;

use vigil_tests::{Cluster, NodeOptions, NodeProcess, TIME_LIMIT, run};

/// The service manager's end of `NOTIFY_SOCKET`.
struct Manager(UnixDatagram);

impl Manager {
    fn next(&self) -> String {
        self.0.set_read_timeout(Some(TIME_LIMIT)).expect("a timeout can be set");
        let mut message = [0; 4096];
        let length = self.0.recv(&mut message).expect("the node sends a notification");
        String::from_utf8_lossy(&message[..length]).into_owned()
    }

    /// Returns the next message that changes the state, and fails unless that state is `expected`.
    fn expect(&self, expected: &str) -> String {
        loop {
            let message = self.next();
            if !message.starts_with("STATUS=") && !message.starts_with("EXTEND_TIMEOUT_USEC=") {
                assert!(message.starts_with(expected), "expected {expected}, got {message}");
                return message;
            }
        }
    }
}

fn notifying(socket: &str, arguments: &[&str]) -> NodeOptions {
    let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
    NodeOptions { arguments, environment: vec![("NOTIFY_SOCKET".into(), socket.into())], ..NodeOptions::default() }
}

fn reload(node: &NodeProcess) {
    assert!(Command::new("kill").args(["-HUP", &node.pid().to_string()]).status().expect("kill exists").success());
}

#[test]
fn start_reload_and_stop_are_reported() {
    let place = tempfile::tempdir().expect("a place for tests");
    let socket = place.path().join("notify");
    let settings = place.path().join("vigil.yaml");
    std::fs::write(&settings, "").expect("writable");
    let manager = Manager(UnixDatagram::bind(&socket).expect("a socket can be made"));
    let options = notifying(&socket.to_string_lossy(), &["--config", &settings.to_string_lossy()]);
    let node = NodeProcess::spawn(&place.path().join("data"), &options);

    // A reload that is requested during the start does not end the node.
    let mut starting = [manager.next(), manager.next()];
    reload(&node);
    starting.sort();
    assert_eq!(starting, ["EXTEND_TIMEOUT_USEC=60000000\n", "STATUS=opening the store\n"]);
    assert!(manager.expect("READY=1\n").contains("STATUS=serving on 127.0.0.1:"));
    assert_eq!(node.client().get("/readyz", &[]).expect("it serves").status, 200);
    let reloading = manager.expect("RELOADING=1\n");
    let time = reloading.lines().find_map(|line| line.strip_prefix("MONOTONIC_USEC=")?.parse::<u64>().ok());
    assert!(time.is_some_and(|time| time > 0), "{reloading}");
    assert!(manager.expect("READY=1\n").contains("reloaded"));

    let invalid = place.path().join("invalid.yaml");
    std::fs::write(&invalid, "sources: 5\n").and_then(|()| std::fs::rename(&invalid, &settings)).expect("writable");
    manager.expect("RELOADING=1\n");
    assert!(manager.expect("READY=1\n").contains("previous settings"));

    assert_eq!(node.stop().code, Some(0));
    manager.expect("STOPPING=1\n");
}

#[cfg(target_os = "linux")]
#[test]
fn a_node_that_joins_is_ready_again_in_its_new_cluster() {
    use std::os::linux::net::SocketAddrExt;

    let place = tempfile::tempdir().expect("a place for tests");
    let name = format!("vigil-test-{}", vigil_tests::free_port());
    let address = std::os::unix::net::SocketAddr::from_abstract_name(&name).expect("a short name");
    let manager = Manager(UnixDatagram::bind_addr(&address).expect("a socket can be made"));
    let node = NodeProcess::spawn(&place.path().join("data"), &notifying(&format!("@{name}"), &[]));
    let cluster = Cluster::start(1);
    manager.expect("READY=1\n");

    assert!(run(&["join", &cluster.sites[0].invite(), "--url", &node.url]).status.success());
    manager.expect("RELOADING=1\n");
    manager.expect("READY=1\n");
    assert_eq!(node.client().get("/healthz", &[]).expect("it serves").status, 200);
    assert_eq!(node.printed().matches("ready in").count(), 2, "{}", node.printed());
}

#[test]
fn a_node_with_a_ticket_in_its_variables_is_ready_only_after_joining() {
    let place = tempfile::tempdir().expect("a place for tests");
    let socket = place.path().join("notify");
    let variables = place.path().join("vigil.env");
    let cluster = Cluster::start(1);
    std::fs::write(&variables, format!("VIGIL_JOIN_TICKET={}\n", cluster.sites[0].invite())).expect("writable");
    let manager = Manager(UnixDatagram::bind(&socket).expect("a socket can be made"));
    let options = notifying(&socket.to_string_lossy(), &["--env-file", &variables.to_string_lossy()]);
    let node = NodeProcess::spawn(&place.path().join("data"), &options);

    manager.expect("READY=1\n");
    assert_eq!(node.client().get("/readyz", &[]).expect("it serves").status, 200);
    let id = cluster.sites[0].cluster().expect("it runs")["cluster"].as_str().expect("an id").to_owned();
    assert!(node.printed().contains(&id), "{}", node.printed());
    assert_eq!(node.stop().code, Some(0));
    manager.expect("STOPPING=1\n");
}

#[test]
fn a_service_waits_for_an_address_that_the_machine_does_not_have_yet() {
    let place = tempfile::tempdir().expect("a place for tests");
    let socket = place.path().join("notify");
    let manager = Manager(UnixDatagram::bind(&socket).expect("a socket can be made"));
    // The address is reserved for documentation.
    let mut command = vigil_tests::clean_command();
    command.args(["up", "--listen", "192.0.2.1:7701", "--data-dir"]).arg(place.path().join("data"));
    let mut node = command.env("NOTIFY_SOCKET", &socket).spawn().expect("it starts");
    let status = manager.next();
    node.kill().and_then(|()| node.wait()).expect("it ends");
    assert_eq!(status, "STATUS=waiting for this machine to have the address 192.0.2.1\n");
}

#[test]
fn a_reload_fails_if_the_node_refuses_valid_settings() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [socket, settings] = ["notify", "vigil.yaml"].map(|name| place.path().join(name).display().to_string());
    std::fs::write(&settings, "").expect("writable");
    let manager = Manager(UnixDatagram::bind(&socket).expect("a socket can be made"));
    let node = NodeProcess::spawn(&place.path().join("data"), &notifying(&socket, &["--config", &settings]));
    manager.expect("READY=1\n");
    let pid = node.pid().to_string();
    let reload = || run(&["config", "reload", "--pid", &pid, "--config", &settings]);
    // Only the node's command line names its data directory. Calls that overlap each get an answer.
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| assert_eq!(reload().status.code(), Some(0)));
        }
    });

    let occupied = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = occupied.local_addr().expect("it is bound");
    std::fs::write(&settings, format!("sources: {{socket: {{listen: 'tcp://{address}'}}}}")).expect("writable");
    let refused = reload();
    let printed = String::from_utf8_lossy(&refused.stderr);
    assert!(refused.status.code() == Some(3) && printed.contains("the node has refused"), "{printed}");
}
