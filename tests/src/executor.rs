//! Runs a real `vigil-executor` inside [`namespaces`], and speaks to it as a node does.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Child, Command};

use vigil_actions::protocol::{Call, Context, DEFAULT_SOCKET, EndCause, Outcome, Receipt, Reply, State, Submission};
use vigil_actions::{Action, Level, Plan, Refusal, Request};

use crate::eventually::eventually;
use crate::namespaces;

pub const CONFIG: &str = "/etc/vigil/executor.yaml";

/// An executor on the default socket, with its state in a temporary directory.
pub struct ExecutorProcess {
    child: Option<Child>,
    directory: tempfile::TempDir,
}

/// A request that may run automatically, for an action such as `block 192.0.2.7`.
pub fn request(id: &str, action: &str, seconds: Option<u64>) -> Request {
    let (verb, target) = action.split_once(' ').unwrap_or((action, ""));
    Request {
        id: id.to_owned(),
        action: Action::parse(verb.parse().expect("a verb"), target).expect("a target"),
        seconds,
        level: Level::Automatic,
        requester: "rita".to_owned(),
        policy: String::new(),
        reason: "a test".to_owned(),
    }
}

impl ExecutorProcess {
    pub fn start(settings: &str) -> ExecutorProcess {
        assert!(namespaces::is_inside(), "this would change the real host");
        let mut executor = ExecutorProcess { child: None, directory: tempfile::tempdir().expect("a directory") };
        fs::create_dir_all("/etc/vigil").expect("a directory");
        executor.configure(settings);
        executor.restart();
        executor
    }

    pub fn state(&self) -> PathBuf {
        self.directory.path().join("state")
    }

    pub fn pid(&self) -> u32 {
        self.child.as_ref().expect("it is running").id()
    }

    pub fn configure(&self, settings: &str) {
        let pending = format!("{CONFIG}.new");
        fs::write(&pending, format!("state: {}\n{settings}\n", self.state().display())).expect("written");
        fs::rename(pending, CONFIG).expect("renamed");
    }

    /// As `kill -9` does.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    pub fn restart(&mut self) {
        self.kill();
        // A process that the executor was just starting shares its socket for a moment.
        eventually("the socket is closed", || UnixStream::connect(DEFAULT_SOCKET).is_err());
        let log = self.directory.path().join("log");
        let child = program().arg("run").stderr(File::create(&log).expect("a file")).spawn();
        let child = self.child.insert(child.expect("vigil-executor is built, and lies beside vigil"));
        eventually("the executor listens", || {
            assert!(matches!(child.try_wait(), Ok(None)), "{}", fs::read_to_string(&log).unwrap_or_default());
            UnixStream::connect(DEFAULT_SOCKET).is_ok()
        });
    }

    /// Runs an operator's command. Returns all that it prints, as an error if it fails.
    pub fn command(&self, arguments: &str) -> Result<String, String> {
        let output = program().args(arguments.split(' ')).output().expect("it runs");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() { Ok(text) } else { Err(text) }
    }

    pub fn send(&self, line: &str) -> BufReader<UnixStream> {
        let mut stream = UnixStream::connect(DEFAULT_SOCKET).expect("the executor listens");
        writeln!(stream, "{line}").expect("sent");
        BufReader::new(stream)
    }

    pub fn call(&self, call: &Call) -> Reply {
        let mut line = String::new();
        self.send(&serde_json::to_string(call).expect("JSON")).read_line(&mut line).expect("a reply");
        serde_json::from_str(&line).expect("a reply")
    }

    pub fn plan(&self, requests: Vec<Request>) -> Result<Vec<Plan>, Refusal> {
        match self.call(&Call::Plan { requests, context: Context::default() }) {
            Reply::Plans(plans) => plans.into_iter().collect(),
            Reply::Refused(refusal) => Err(refusal),
            other => panic!("{other:?}"),
        }
    }

    /// Also waits for the actions that run in the background.
    pub fn execute(&self, submissions: Vec<Submission>) -> Vec<Outcome> {
        let mut outcomes = self.outcomes(&Call::Execute { submissions, context: Context::default() });
        for outcome in &mut outcomes {
            if let Outcome::Recorded(receipt) = outcome
                && receipt.state == State::Applying
            {
                eventually("the action has ended", || self.receipt(&receipt.request.id).state.has_ended());
                **receipt = self.receipt(&receipt.request.id);
            }
        }
        outcomes
    }

    /// Plans and submits without approvals.
    pub fn act(&self, requests: Vec<Request>) -> Vec<Outcome> {
        match self.plan(requests) {
            Ok(plans) => {
                self.execute(plans.into_iter().map(|plan| Submission { plan, approvals: Vec::new() }).collect())
            }
            Err(refusal) => vec![Outcome::Refused(refusal)],
        }
    }

    pub fn roll_back(&self, ids: Vec<String>) -> Vec<Outcome> {
        self.outcomes(&Call::Revert { ids, cause: EndCause::Rollback })
    }

    pub fn receipt(&self, id: &str) -> Receipt {
        let Reply::Receipts(receipts) = self.call(&Call::List { after: 0 }) else { panic!("no receipts") };
        receipts.into_iter().find(|receipt| receipt.request.id == id).expect("the journal has the action")
    }

    fn outcomes(&self, call: &Call) -> Vec<Outcome> {
        match self.call(call) {
            Reply::Outcomes(outcomes) => outcomes,
            other => panic!("{other:?}"),
        }
    }
}

impl Drop for ExecutorProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

fn program() -> Command {
    let mut command = Command::new(crate::vigil_bin().with_file_name("vigil-executor"));
    command.env_remove("VIGIL_EXECUTOR_CONFIG");
    command
}
