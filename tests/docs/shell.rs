//! Runs the shell blocks of a page in order, in one shell (`run.sh`). `scenes/PAGE.sh` performs the steps that the page
//! describes in prose or assumes.

use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;

use vigil_tests::vigil_bin;

use crate::pages::{Kind, Page, repository};
use crate::sandbox::Sandbox;
use crate::verdicts;

/// Number of output lines shown for a failure.
const SHOWN: usize = 25;

/// Returns the directory into which `scripts/clients` fetches real agents and Python modules.
fn clients() -> &'static str {
    static DIRECTORY: OnceLock<String> = OnceLock::new();
    DIRECTORY.get_or_init(|| {
        let output = Command::new(repository("scripts/clients")).output().expect("a script can be run");
        assert!(output.status.success(), "the clients cannot be fetched: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    })
}

pub(crate) fn run(page: &Page) -> Vec<String> {
    let mut sandbox = Sandbox::new();
    for (kind, end) in [(Kind::Shell, "sh"), (Kind::Yaml, "yaml"), (Kind::Python, "py"), (Kind::Text, "txt")] {
        for block in page.blocks_of(kind) {
            let text = sandbox.confine(&block.text);
            sandbox.write(&format!("blocks/{:04}.{end}", block.line), &text);
            if verdicts::is_compared(page, block) {
                sandbox.write(&format!("printed/{}", block.line), "");
            }
        }
    }
    let scene = repository("tests/docs/scenes").join(&page.name).with_extension("sh");
    let scene = sandbox.confine(&std::fs::read_to_string(scene).unwrap_or_else(|_| "start_node\n".to_owned()));
    sandbox.write("scene.sh", &scene);

    let output = std::fs::File::create(sandbox.root().join("output")).expect("writable");
    let mut command = sandbox.command(Path::new("bash"));
    if scene.contains("with_clients") {
        command.env("CLIENTS", clients());
    }
    command.arg(repository("tests/docs/run.sh")).arg(vigil_bin()).process_group(0);
    let command = command.stdout(output.try_clone().expect("a file can be shared")).stderr(output);
    let (socket, shells_end) = UnixStream::pair().expect("sockets are available");
    let mut shell = command.stdin(OwnedFd::from(shells_end)).spawn().expect("there is bash");
    let group = ProcessGroup::of(&shell);
    let (has_succeeded, judged) = std::thread::scope(|scope| {
        let judge = scope.spawn(|| {
            // This also ends a shell that hangs, for which the judge panics.
            let _group = group;
            verdicts::serve(page, &mut sandbox, &socket)
        });
        let has_succeeded = shell.wait().expect("a child can be waited for").success();
        socket.shutdown(Shutdown::Both).expect("it is connected");
        (has_succeeded, judge.join())
    });
    let mut complaints = judged.unwrap_or_else(|panic| {
        vec![format!("{}: {}", page.name, panic.downcast_ref::<String>().map_or("the judge has panicked", |it| it))]
    });
    let output = last_output(&sandbox);
    if !has_succeeded {
        complaints.push(format!("{}:\n{output}", page.name));
    } else if let Some(reason) = output.lines().last().and_then(|line| line.strip_prefix("skipped: ")) {
        eprintln!("skipped: {}: {reason}", page.name);
    }
    complaints
}

/// A shell and all that it has started, such as nodes. They are killed on drop, and when this process is interrupted.
struct ProcessGroup {
    /// Kills the group when its input ends.
    guard: Child,
}

impl ProcessGroup {
    fn of(shell: &Child) -> ProcessGroup {
        let mut guard = Command::new("bash");
        guard.args(["-c", &format!("read -r; kill -KILL -- -{}", shell.id())]);
        // Ctrl-C reaches neither the shell's group nor this one.
        guard.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        ProcessGroup { guard: guard.spawn().expect("there is bash") }
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // This closes its input first.
        self.guard.wait().expect("a child can be waited for");
    }
}

fn last_output(sandbox: &Sandbox) -> String {
    let output = std::fs::read(sandbox.root().join("output")).expect("readable");
    let output = String::from_utf8_lossy(&output);
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(SHOWN)..].join("\n")
}
