//! Starts and stops node processes for tests.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::client::Client;
use crate::ports::free_port;
use crate::usage::Usage;

/// Timeout for a node to answer its first request, or to refuse to start. Generous, since the machine may be busy.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout for merging to make progress.
const MERGE_TIMEOUT: Duration = Duration::from_secs(120);
/// The promised time within which a node stops.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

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
    /// Its data directory.
    pub dir: PathBuf,
    /// Its HTTP address, such as `http://127.0.0.1:41000`.
    pub url: String,
    /// How long it took until it was ready.
    pub start_took: Duration,
}

impl NodeProcess {
    /// Starts a node on `dir` with defaults and waits until it is ready.
    pub fn start(dir: &Path) -> NodeProcess {
        NodeProcess::start_with(dir, &NodeOptions::default())
    }

    /// Starts a node and waits until it is ready. Panics with its output if it exits first.
    pub fn start_with(dir: &Path, options: &NodeOptions) -> NodeProcess {
        let mut node = NodeProcess::spawn(dir, options);
        let begun = Instant::now();
        while begun.elapsed() < START_TIMEOUT {
            if let Some(status) = node.child.try_wait().expect("a child can be asked") {
                panic!("the node ended with {status}: {}", node.printed());
            }
            if node.client().get("/readyz", &[]).is_ok_and(|answer| answer.status == 200) {
                node.start_took = begun.elapsed();
                return node;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        panic!("the node was not ready in {START_TIMEOUT:?}: {}", node.printed());
    }

    /// Starts a node and does not wait.
    pub fn spawn(dir: &Path, options: &NodeOptions) -> NodeProcess {
        let address = options.http.clone().unwrap_or_else(|| format!("127.0.0.1:{}", free_port()));
        let listen = options.listen.as_deref().unwrap_or("127.0.0.1:0");
        let name = options.name.as_deref().unwrap_or("test");
        let log = dir.with_extension("out");
        let out =
            std::fs::File::options().create(true).append(true).open(&log).expect("a log beside the data directory");
        let err = out.try_clone().expect("a file can be shared");
        let program = options.program.clone().unwrap_or_else(vigil_bin);
        let mut command = match options.open_files {
            Some(open_files) => limited_command(&program, open_files),
            None => cleaned(Command::new(program)),
        };
        let child = command
            .arg("up")
            .args(["--data-dir".as_ref(), dir.as_os_str()])
            .args(["--http", &address, "--listen", listen, "--name", name])
            .args(&options.arguments)
            .envs(options.environment.iter().cloned())
            .stdout(out)
            .stderr(err)
            .spawn()
            .expect("vigil can be started");
        let url = format!("http://{address}");
        NodeProcess { child, log, dir: dir.to_owned(), url, start_took: Duration::ZERO }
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

    /// Kills the process. No signal handler runs.
    pub fn kill(mut self) {
        self.child.kill().expect("a child can be killed");
        self.child.wait().expect("a killed child ends");
    }

    /// Stops it gracefully. Panics if it does not exit within the promised time.
    pub fn stop(self) -> Exit {
        let pid = self.child.id().to_string();
        Command::new("kill").args(["-TERM", &pid]).status().expect("kill exists");
        self.ended_within(STOP_TIMEOUT)
    }

    /// Starts a node that must refuse to start, and returns its output. Panics if it runs.
    pub fn refused(dir: &Path, options: &NodeOptions) -> String {
        let ended = NodeProcess::spawn(dir, options).ended_within(START_TIMEOUT);
        assert_eq!(ended.code, Some(3), "{}", ended.printed);
        ended.printed
    }

    fn ended_within(mut self, time_limit: Duration) -> Exit {
        let begun = Instant::now();
        while begun.elapsed() < time_limit {
            if let Some(status) = self.child.try_wait().expect("a child can be asked") {
                return Exit { code: status.code(), printed: self.printed() };
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        panic!("the node did not end within {time_limit:?}: {}", self.printed());
    }

    /// Waits until the index holds everything durable.
    pub fn wait_indexed(&self) {
        self.wait_indexed_with("");
    }

    /// Like `wait_indexed`, for a node that requires a token.
    pub fn wait_indexed_with(&self, secret: &str) {
        loop {
            let status = self.status(secret);
            let behind = status["storage"]["arrival"].as_u64() != status["index"]["arrival"].as_u64();
            let pending = status["ingest"]["pending"].as_u64() != Some(0);
            if !behind && !pending {
                return;
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Waits until a node with [`NodeOptions::merging`] has merged all its blocks. Panics if it stops making progress.
    pub fn wait_merged(&self) {
        self.wait_merged_with("");
    }

    /// Like `wait_merged`, for a node that requires a token.
    pub fn wait_merged_with(&self, secret: &str) {
        let mut fewest = u64::MAX;
        let mut progressed = Instant::now();
        loop {
            let left = self.status(secret)["resources"]["unmerged_blocks"].as_u64().expect("a number");
            if left == 0 {
                return;
            }
            if left < fewest {
                fewest = left;
                progressed = Instant::now();
            }
            assert!(progressed.elapsed() < MERGE_TIMEOUT, "{left} blocks are not merged: {}", self.printed());
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn status(&self, secret: &str) -> Value {
        let with = format!("Bearer {secret}");
        let headers = [("authorization", with.as_str())];
        let headers = if secret.is_empty() { &[][..] } else { &headers[..] };
        self.client().get_with("/v1/status", &[], headers).expect("the node is reachable").json()
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
