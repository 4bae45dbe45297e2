//! A host that a test may change: its own network, processes, `/etc` and `/run`. It vanishes when the test ends.

use std::io::Write;
use std::process::{Child, Command, Stdio};

use crate::eventually::eventually;

const INSIDE: &str = "VIGIL_TEST_IN_NAMESPACES";

/// Runs as process 1, and stays so that orphans are reaped. Only what programs need to start is taken from `/etc`.
const SETUP: &str = r#"
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -m 755 /run/etc
for name in alternatives ld.so.cache protocols services ssl/certs; do
    [ ! -e /etc/$name ] || cp -RP --parents /etc/$name /run
done
mount --bind /run/etc /etc
umask 022
echo 'root:x:0:0::/:/bin/sh' >/etc/passwd
echo 'root:*:20000::::::' >/etc/shadow
echo 'root:x:0:' >/etc/group
echo '127.0.0.1 localhost' >/etc/hosts
echo 'hosts: files dns' >/etc/nsswitch.conf
touch /etc/login.defs
ip link set lo up
"$@"
exit
"#;

const CONNECT: &str = "import errno, socket, sys
try: socket.create_connection((sys.argv[2], sys.argv[3]), 0.7, (sys.argv[1], 0)); print('yes')
except OSError as error: assert error.errno in (None, errno.EHOSTUNREACH), error";

/// Returns true inside the namespaces. Outside, it runs the current test again in new ones, and returns false:
/// `if !namespaces::enter() { return; }`
pub fn enter() -> bool {
    if is_inside() {
        return true;
    }
    if !unshare().arg("true").output().is_ok_and(|output| output.status.success()) {
        // The harness would hide `eprintln!` for a test that passes. `cargo xtask test` repeats this in its summary.
        let _ = std::io::stderr().write_all(b"\nskipped: response actions need permission to run `unshare`\n");
        return false;
    }
    let thread = std::thread::current();
    let test = thread.name().expect("a test's thread has its name");
    let output = this_program().args(["--exact", test, "--nocapture"]).output().expect("unshare runs");
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && text.contains(" 1 passed"), "{text}");
    false
}

pub fn is_inside() -> bool {
    std::env::var_os(INSIDE).is_some() && std::os::unix::process::parent_id() == 1
}

/// A command that runs the current program in new namespaces.
pub fn this_program() -> Command {
    let path = format!("{}:/usr/sbin:/sbin", std::env::var("PATH").unwrap_or_default());
    let mut command = unshare();
    command.args(["sh", "-ec", SETUP, "setup"]).arg(std::env::current_exe().expect("the program has a path"));
    command.env(INSIDE, "1").env("PATH", path);
    command
}

fn unshare() -> Command {
    use std::os::unix::fs::MetadataExt;
    let mut command = Command::new("unshare");
    if !std::fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0) {
        command.arg("--map-root-user");
    }
    command.args(["--net", "--mount", "--propagation=private", "--pid", "--fork", "--mount-proc", "--kill-child"]);
    command
}

/// Runs a script that must succeed, and returns its output.
pub fn shell(script: &str) -> String {
    assert!(is_inside(), "this would change the real host");
    let output = Command::new("sh").args(["-ec", script]).output().expect("sh runs");
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// A second host, with 192.0.2.7, 192.0.2.8 and 2001:db8::7. The test's own host gets 192.0.2.1 and 2001:db8::1.
pub struct Neighbour(Child);

impl Neighbour {
    #[expect(clippy::new_without_default, reason = "it starts a process and changes the network")]
    pub fn new() -> Neighbour {
        let holder = Command::new("unshare").args(["--net", "sleep", "infinity"]).stdin(Stdio::null()).spawn();
        let neighbour = Neighbour(holder.expect("unshare runs"));
        let pid = neighbour.0.id();
        let network = |process: &str| std::fs::read_link(format!("/proc/{process}/ns/net")).expect("the process runs");
        eventually("it has its own network", || network(&pid.to_string()) != network("self"));
        shell(&format!(
            "ip link add near type veth peer name far netns {pid}
            ip address add 192.0.2.1/24 dev near
            ip address add 2001:db8::1/64 dev near nodad
            ip link set near up
            there='nsenter --target {pid} --net ip'
            $there address add 192.0.2.7/24 dev far
            $there address add 192.0.2.8/24 dev far
            $there address add 2001:db8::7/64 dev far nodad
            $there link set far up"
        ));
        let probe = std::net::TcpListener::bind("[::]:0").expect("a free port");
        let port = probe.local_addr().expect("it is bound").port();
        eventually("it reaches this host", || {
            neighbour.connects("192.0.2.7", port) && neighbour.connects("2001:db8::7", port)
        });
        neighbour
    }

    /// Whether TCP from this address reaches a listening port of the test's host. Poll if you expect that it does.
    pub fn connects(&self, from: &str, port: u16) -> bool {
        let to = if from.contains(':') { "2001:db8::1" } else { "192.0.2.1" };
        let mut python = Command::new("nsenter");
        python.args([
            "--target",
            &self.0.id().to_string(),
            "--net",
            "python3",
            "-Sc",
            CONNECT,
            from,
            to,
            &port.to_string(),
        ]);
        let output = python.output().expect("nsenter runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout.starts_with(b"yes")
    }
}

impl Drop for Neighbour {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
