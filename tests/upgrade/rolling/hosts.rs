//! Three members, each with an executor and a script in place of systemd. They exist only within the namespaces.

use std::fs::{self, File};
use std::ops::ControlFlow;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use serde_json::Value;
use vigil_tests::namespaces::{self, shell};
use vigil_tests::{Cluster, Site, clean_command, eventually, vigil_bin};

pub(super) const NAMES: [&str; 3] = ["site-a", "site-b", "site-c"];
pub(super) const IN_STEP: &str = "in step";
pub(super) const OFFLINE: &str = "offline";
const ROOT: &str = "/run/hosts";

pub(super) struct Hosts {
    pub(super) cluster: Cluster,
}

/// A run of `vigil`, with all that it prints in one file.
pub(super) struct Run {
    child: Child,
    output: tempfile::NamedTempFile,
}

impl Hosts {
    /// `level` is that of the action `run`. The only approver is ana.
    pub(super) fn start(program: &Path, level: &str) -> Hosts {
        assert!(namespaces::is_inside(), "this would change the real host");
        fs::create_dir(ROOT).expect("a directory");
        fs::write(format!("{ROOT}/host.sh"), include_str!("host.sh")).expect("writable");
        let key = shell(&format!("'{}' act key new {ROOT}/ana.key --name ana", vigil_bin().display()));
        let mut cluster = Cluster::apart(0, &[]);
        for name in NAMES {
            let directory = directory(name);
            fs::create_dir(&directory).expect("a directory");
            symlink(program, directory.join("vigil")).expect("a link");
            symlink(vigil_bin(), directory.join("package")).expect("a link");
            start_executor(name, level, &key);
            let settings = format!("actions: {{socket: {ROOT}/{name}/socket}}\nfleet: {{labels: {{at: {name}}}}}\n");
            write(name, "vigil.yaml", &settings);

            let site = cluster.add(name, &["--config", &format!("{ROOT}/{name}/vigil.yaml")]);
            site.use_program(directory.join("vigil"));
            site.start();
            let (data, http, listen) = (site.dir.display(), site.http(), site.listen());
            let flags = format!("--name {name} --data-dir '{data}' --http {http} --listen {listen}");
            write(name, "node", &format!("exec ./vigil up --config {ROOT}/{name}/vigil.yaml {flags}"));
            write(name, "node.pid", &site.node().pid().to_string());
        }
        for site in &cluster.sites[1..] {
            site.join_by(&cluster.sites[0].invite());
        }
        let hosts = Hosts { cluster };
        hosts.asked().wait_equal([IN_STEP; 2], peer_states);
        hosts
    }

    /// The member that the commands talk to.
    pub(super) fn asked(&self) -> &Site {
        &self.cluster.sites[2]
    }

    /// Starts `vigil` as rita.
    pub(super) fn vigil(&self, arguments: &str) -> Run {
        Hosts::vigil_through(self.asked(), arguments)
    }

    pub(super) fn vigil_through(asked: &Site, arguments: &str) -> Run {
        let output = tempfile::NamedTempFile::new().expect("a file");
        let file = || File::options().append(true).open(output.path()).expect("writable");
        let mut command = clean_command();
        command.args(arguments.split(' ')).args(["--url", &asked.node().url]);
        let child = command.env("USER", "rita").current_dir(ROOT).stdout(file()).stderr(file()).spawn();
        Run { child: child.expect("vigil can be run"), output }
    }

    /// Returns the version that each member itself reports.
    pub(super) fn versions(&self) -> Vec<Value> {
        let own = |(site, name): (&Site, &str)| site.peer(name).map_or(Value::Null, |mut peer| peer["version"].take());
        self.cluster.sites.iter().zip(NAMES).map(own).collect()
    }

    /// Returns the actions in a state, the newest first.
    pub(super) fn actions(&self, state: &str) -> Vec<Value> {
        let answer = self.asked().client().get("/v1/actions", &[("state", state)]).expect("the node is reachable");
        answer.json()["actions"].as_array().cloned().unwrap_or_default()
    }
}

impl Run {
    fn printed(&self) -> String {
        fs::read_to_string(self.output.path()).expect("readable")
    }

    fn has_ended(&mut self) -> bool {
        self.child.try_wait().expect("a child can be asked").is_some()
    }

    /// Calls `look` with the output so far, again and again, until it breaks or the command has ended.
    ///
    /// A command may take longer than the time limit, which therefore holds for each piece of its output.
    #[track_caller]
    fn follow(&mut self, mut look: impl FnMut(&str) -> ControlFlow<()>) {
        let mut is_over = false;
        while !is_over {
            let before = self.printed();
            eventually("the command goes on", || {
                let printed = self.printed();
                is_over = look(&printed).is_break() || self.has_ended();
                if is_over || printed != before { Ok(()) } else { Err(printed) }
            });
        }
    }

    /// Calls `act` with the output so far, again and again, until the command has ended.
    #[track_caller]
    pub(super) fn meanwhile(&mut self, mut act: impl FnMut(&str)) {
        self.follow(|printed| {
            act(printed);
            ControlFlow::Continue(())
        });
    }

    /// The command must come to print this text.
    #[track_caller]
    pub(super) fn assert_says(&mut self, text: &str) {
        self.follow(|printed| if printed.contains(text) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) });
        assert!(self.printed().contains(text), "no `{text}` in:\n{}", self.printed());
    }

    pub(super) fn finish(mut self) {
        self.child.wait().expect("it ends");
    }

    /// Presses Ctrl-C once it has printed a text.
    #[track_caller]
    pub(super) fn interrupt_at(mut self, text: &str) -> String {
        self.assert_says(text);
        shell(&format!("kill -INT {}", self.child.id()));
        self.ends(130, text)
    }

    /// Checks the exit code and a part of the output. Returns all of it, with single spaces between words.
    #[track_caller]
    pub(super) fn ends(mut self, code: i32, says: &str) -> String {
        self.assert_says(says);
        let status = self.child.wait().expect("it ends");
        assert_eq!(status.code(), Some(code), "{}", self.printed());
        self.printed().split_whitespace().collect::<Vec<_>>().join(" ")
    }
}

/// Returns the states of site-a and site-b, as another member sees them.
pub(super) fn peer_states(site: &Site) -> [Value; 2] {
    ["site-a", "site-b"].map(|name| site.peer(name).unwrap_or_default()["state"].clone())
}

/// Runs `start` or `stop` for a node, as its administrator would.
pub(super) fn systemctl(verb: &str, name: &str) {
    if verb == "start" {
        // A node that no longer answers may still hold its store.
        let pid = fs::read_to_string(directory(name).join("node.pid")).expect("readable");
        let threads = format!("/proc/{}/task", pid.trim());
        let has_files = |thread: fs::DirEntry| fs::read_dir(thread.path().join("fd")).is_ok_and(|it| it.count() > 0);
        eventually("the last process has ended", || {
            !fs::read_dir(&threads).into_iter().flatten().flatten().any(has_files)
        });
    }
    // The node must not get the variables of the tests.
    shell(&format!("env -i PATH=\"$PATH\" sh {ROOT}/host.sh {ROOT}/{name} {verb}"));
}

/// Makes a host run this script instead of a restart or upgrade.
pub(super) fn sabotage(name: &str, script: &str) {
    write(name, "instead", script);
}

/// Creates the pipe `../NAME` for the scripts of all hosts. Each line that is written to it lets one `read` go on.
pub(super) fn create_pipe(name: &str) -> File {
    shell(&format!("mkfifo {ROOT}/{name}"));
    // With both ends open, neither side has to wait for the other to open it.
    File::options().read(true).write(true).open(Path::new(ROOT).join(name)).expect("it was just made")
}

pub(super) fn repair(name: &str) {
    fs::remove_file(directory(name).join("instead")).expect("it was sabotaged");
}

/// Adds a section to the settings of a node, from its next start on.
pub(super) fn add_settings(name: &str, section: &str) {
    let text = fs::read_to_string(directory(name).join("vigil.yaml")).expect("readable");
    write(name, "vigil.yaml", &format!("{text}{section}\n"));
}

/// Replaces a text in the file of a host's executor.
pub(super) fn edit_executor(name: &str, old: &str, new: &str) {
    let text = fs::read_to_string(directory(name).join("executor.yaml")).expect("readable");
    write(name, "executor.new", &text.replace(old, new));
    fs::rename(directory(name).join("executor.new"), directory(name).join("executor.yaml")).expect("renamed");
}

/// Returns the commands that the executors have run, such as `upgrade site-a`.
pub(super) fn history() -> Vec<String> {
    fs::read_to_string(format!("{ROOT}/history")).unwrap_or_default().lines().map(str::to_owned).collect()
}

fn directory(name: &str) -> PathBuf {
    Path::new(ROOT).join(name)
}

fn write(name: &str, file: &str, text: &str) {
    fs::write(directory(name).join(file), text).expect("writable");
}

fn start_executor(name: &str, level: &str, approvals: &str) {
    let program = |verb: &str| format!("{{command: [/bin/sh, {ROOT}/host.sh, {ROOT}/{name}, {verb}], timeout: 5m}}");
    let programs = format!("{{vigil-restart: {}, vigil-upgrade: {}}}", program("restart"), program("upgrade"));
    let places = format!("socket: {ROOT}/{name}/socket\nstate: {ROOT}/{name}/state");
    let actions = format!("actions: {{run: {{level: {level}, programs: {programs}}}}}");
    write(name, "executor.yaml", &format!("{places}\n{actions}\n{approvals}\n  required: 1\n"));
    let executor = vigil_bin().with_file_name("vigil-executor");
    write(name, "executor", &format!("exec '{}' run --config {ROOT}/{name}/executor.yaml", executor.display()));

    let mut start = Command::new("sh");
    start.args(["-c", "sh ./executor >>executor.log 2>&1 & echo $! >executor.pid"]).current_dir(directory(name));
    assert!(start.status().expect("sh runs").success());
    eventually("the executor listens", || directory(name).join("socket").try_exists().expect("a directory"));
}
