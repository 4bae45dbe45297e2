//! Starts and stops node processes for tests.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::Value;
use tempfile::TempDir;

use crate::barrier::{self, Contact, Process};
use crate::client::Client;
use crate::eventually::{accepted, eventually};
use crate::ports::free_port;
use crate::usage::Usage;

/// The promised time within which a node stops.
const STOP_TIME_MAX: Duration = Duration::from_secs(10);
/// How much of a node's output a failed test shows.
const LINES_SHOWN: usize = 60;

/// Returns the program under test: `VIGIL_BIN`, or else the one built next to this test.
pub fn vigil_bin() -> PathBuf {
    if let Some(path) = std::env::var_os("VIGIL_BIN") {
        return PathBuf::from(path);
    }
    let mut dir = std::env::current_exe().expect("a test knows where it runs");
    while dir.pop() {
        let candidate = dir.join("vigil");
        if candidate.is_file() {
            return candidate;
        }
    }
    panic!("there is no vigil program; run `cargo build --release -p vigil` first, or set VIGIL_BIN");
}

/// Runs `vigil` with these arguments to completion.
pub fn run(arguments: &[&str]) -> Output {
    let mut command = clean_command();
    command.args(arguments).output().expect("vigil can be run")
}

/// Returns a command that ignores the settings of the user who runs the tests.
pub fn clean_command() -> Command {
    cleaned(Command::new(vigil_bin()))
}

/// Like [`clean_command`], with a hard and soft limit of open files. The program replaces the shell.
fn limited_command(program: &Path, open_files: u32) -> Command {
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(format!(r#"ulimit -n {open_files} && exec "$0" "$@""#)).arg(program);
    cleaned(shell)
}

fn cleaned(mut command: Command) -> Command {
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("VIGIL_")) {
        command.env_remove(name);
    }
    command.env("NO_COLOR", "1").stdin(Stdio::null());
    command
}

/// Options for starting a test node.
#[derive(Clone, Debug, Default)]
pub struct NodeOptions {
    /// The program to run; [`vigil_bin`] by default.
    pub program: Option<PathBuf>,
    /// HTTP address; a free port by default.
    pub http: Option<String>,
    /// Peer address; a free port by default.
    pub listen: Option<String>,
    /// Node name; `test` by default.
    pub name: Option<String>,
    /// More arguments of `vigil up`.
    pub arguments: Vec<String>,
    /// Environment variables.
    pub environment: Vec<(String, String)>,
    /// Hard and soft limit of open files; inherited by default.
    pub open_files: Option<u32>,
}

impl NodeOptions {
    /// Options for a node that merges bodies into packs without delay.
    pub fn merging() -> NodeOptions {
        let environment = vec![("VIGIL_STORAGE__MERGE_INTERVAL".to_owned(), "100ms".to_owned())];
        NodeOptions { environment, ..NodeOptions::default() }
    }
}

/// How a node exited.
#[derive(Debug)]
pub struct Exit {
    /// Its exit code; `None` after a signal.
    pub code: Option<i32>,
    /// What it printed to stdout and stderr.
    pub printed: String,
}

/// A node running as a child process, which is killed on drop.
pub struct NodeProcess {
    child: Child,
    log: PathBuf,
    /// Keeps the output readable for a failure, when the test's directory may be gone already.
    open_log: File,
    /// Makes the barrier wait for it.
    process: Arc<Process>,
    /// Has the socket of its barrier, where tests that look through their own files do not meet it.
    _socket_place: TempDir,
    /// Its data directory.
    pub dir: PathBuf,
    /// Its HTTP address, such as `http://127.0.0.1:41000`.
    pub url: String,
    /// How long it took until it was ready.
    pub start_took: Duration,
}

impl NodeProcess {
    /// Like [`NodeProcess::start_with`], with the default options.
    #[track_caller]
    pub fn start(dir: &Path) -> NodeProcess {
        NodeProcess::start_with(dir, &NodeOptions::default())
    }

    /// Starts a node on `dir`, and waits until it is ready and the nodes have settled. Panics if it exits first.
    #[track_caller]
    pub fn start_with(dir: &Path, options: &NodeOptions) -> NodeProcess {
        let mut node = NodeProcess::spawn(dir, options);
        let begun = Instant::now();
        eventually("the node is ready", || {
            let status = node.child.try_wait().expect("a child can be asked");
            assert_eq!(status, None, "the node has ended");
            node.is_ready()
        });
        node.start_took = begun.elapsed();
        if let Contact::Barrier(socket) = &node.process.contact {
            assert!(socket.try_exists().expect("readable"), "a node that is ready has opened its barrier");
        }
        barrier::after_change();
        node
    }

    /// Starts a node and does not wait.
    pub fn spawn(dir: &Path, options: &NodeOptions) -> NodeProcess {
        let address = options.http.clone().unwrap_or_else(|| format!("127.0.0.1:{}", free_port()));
        let listen = options.listen.as_deref().unwrap_or("127.0.0.1:0");
        let name = options.name.as_deref().unwrap_or("test");
        let log = dir.with_extension("out");
        let out = File::options().create(true).append(true).open(&log).expect("a log beside the data directory");
        let open_log = File::open(&log).expect("it was just created");
        let err = out.try_clone().expect("a file can be shared");
        let program = options.program.clone().unwrap_or_else(vigil_bin);
        let has_barrier = program == vigil_bin();
        let mut command = match options.open_files {
            Some(open_files) => limited_command(&program, open_files),
            None => cleaned(Command::new(program)),
        };
        let url = format!("http://{address}");
        let socket_place = tempfile::tempdir().expect("a place for tests");
        command.arg("up");
        let contact = if has_barrier {
            let socket = socket_place.path().join("barrier");
            command.arg("--test-barrier").arg(&socket);
            Contact::Barrier(socket)
        } else {
            Contact::Http(url.clone())
        };
        let child = command
            .args(["--data-dir".as_ref(), dir.as_os_str()])
            .args(["--http", &address, "--listen", listen, "--name", name])
            .args(&options.arguments)
            .envs(options.environment.iter().cloned())
            .stdout(out)
            .stderr(err)
            .spawn()
            .expect("vigil can be started");
        let process = Arc::new(Process { pid: child.id(), contact });
        barrier::add_process(&process);
        let dir = dir.to_owned();
        NodeProcess { child, log, open_log, process, _socket_place: socket_place, dir, url, start_took: Duration::ZERO }
    }

    /// Whether it can ingest and query.
    pub fn is_ready(&self) -> bool {
        self.client().get("/readyz", &[]).is_ok_and(|answer| answer.status == 200)
    }

    /// A client of this node.
    pub fn client(&self) -> Client {
        Client::new(&self.url)
    }

    /// The process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// CPU and memory so far.
    pub fn usage(&self) -> Usage {
        Usage::of(self.pid())
    }

    /// What it printed so far.
    pub fn printed(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Sends a signal, such as `-STOP`.
    pub fn signal(&self, signal: &str) {
        Command::new("kill").args([signal, &self.pid().to_string()]).status().expect("kill exists");
    }

    /// Kills the process. No signal handler runs.
    pub fn kill(mut self) {
        self.child.kill().expect("a child can be killed");
        self.child.wait().expect("a killed child ends");
    }

    /// Stops it gracefully, and waits until the other nodes have settled. Panics if it takes longer than promised.
    #[track_caller]
    pub fn stop(self) -> Exit {
        self.signal("-TERM");
        let signalled = Instant::now();
        let exit = self.ended();
        let took = signalled.elapsed();
        assert!(took < STOP_TIME_MAX, "the node took {took:?} to stop: {}", exit.printed);
        barrier::after_change();
        exit
    }

    /// Starts a node that must refuse to start, and returns its output. Panics if it runs.
    #[track_caller]
    pub fn refused(dir: &Path, options: &NodeOptions) -> String {
        let ended = NodeProcess::spawn(dir, options).ended();
        assert_eq!(ended.code, Some(3), "{}", ended.printed);
        ended.printed
    }

    #[track_caller]
    fn ended(mut self) -> Exit {
        let status = eventually("the node ends", || self.child.try_wait().expect("a child can be asked"));
        Exit { code: status.code(), printed: self.printed() }
    }

    /// Waits until the index holds everything durable.
    #[track_caller]
    pub fn wait_indexed(&self) {
        self.wait_indexed_with("");
    }

    /// Like `wait_indexed`, for a node that requires a token.
    #[track_caller]
    pub fn wait_indexed_with(&self, secret: &str) {
        until_none_left("the index gains blocks", || {
            let status = self.status(secret);
            let number = |part: &str, name: &str| status[part][name].as_u64().expect("a number");
            number("storage", "arrival").abs_diff(number("index", "arrival")) + number("ingest", "pending")
        });
    }

    /// Waits until a node with [`NodeOptions::merging`] has merged all its blocks. Panics if it stops making progress.
    #[track_caller]
    pub fn wait_merged(&self) {
        self.wait_merged_with("");
    }

    /// Like `wait_merged`, for a node that requires a token.
    #[track_caller]
    pub fn wait_merged_with(&self, secret: &str) {
        let unmerged = || self.status(secret)["resources"]["unmerged_blocks"].as_u64().expect("a number");
        until_none_left("blocks are merged", unmerged);
    }

    fn status(&self, secret: &str) -> Value {
        let with = format!("Bearer {secret}");
        let headers = [("authorization", with.as_str())];
        let headers = if secret.is_empty() { &[][..] } else { &headers[..] };
        self.client().get_with("/v1/status", &[], headers).expect("the node is reachable").json()
    }
}

/// Waits for work that may take longer than the time limit, as in a benchmark. The limit holds for each step.
#[track_caller]
fn until_none_left(what: &str, count_left: impl Fn() -> u64) {
    let mut fewest = count_left();
    while fewest > 0 {
        fewest = eventually(what, || accepted(count_left(), |left| *left < fewest));
    }
}

impl Drop for NodeProcess {
    #[allow(clippy::print_stderr, reason = "it belongs to the test's failure")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            let printed = std::io::read_to_string(&self.open_log).unwrap_or_default();
            let lines: Vec<&str> = printed.lines().collect();
            let last_lines = lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n");
            eprintln!("---- the end of {}\n{last_lines}", self.log.display());
        }
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
