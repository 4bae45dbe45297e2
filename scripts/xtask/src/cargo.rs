//! Runs cargo and the built programs, always in the same profile.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;

use serde_json::Value;

use crate::error::Error;
use crate::out::complain;
use crate::workspace::Member;

/// The target directory of the checkout, while the current directory is its snapshot.
static TARGET_DIRECTORY: OnceLock<PathBuf> = OnceLock::new();

/// Changes to the workspace root, so that all paths can be relative to it.
pub(crate) fn enter_workspace() -> Result<(), Error> {
    let manifest = output(cargo().args(["locate-project", "--workspace", "--message-format", "plain"]))?;
    let root = Path::new(manifest.trim()).parent().unwrap_or(Path::new("."));
    std::env::set_current_dir(root).map_err(Error::file(root))
}

/// Makes all later commands build into this directory, wherever they run.
pub(crate) fn keep_target_directory(directory: PathBuf) {
    TARGET_DIRECTORY.get_or_init(|| directory);
}

/// The cargo that runs this program, or the one on PATH.
pub(crate) fn cargo() -> Command {
    with_build_environment(Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into())))
}

/// Prepares a command that runs cargo.
pub(crate) fn with_build_environment(mut command: Command) -> Command {
    // `cargo run` has described xtask in these variables. The build script of ring watches them, so it and
    // everything above it would be compiled again after each plain `cargo build`, and the other way round.
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
            command.env_remove(name);
        }
    }
    if let Some(directory) = TARGET_DIRECTORY.get() {
        command.env("CARGO_TARGET_DIR", directory);
    }
    command
}

/// The arguments that select the tests of some crates without changing the features of their dependencies.
///
/// Cargo resolves features over the selected packages, and compiles everything again if they differ. So the package
/// `vigil` is selected too. It contributes its features, but has no library that `--lib` would select.
pub(crate) fn select_tests(members: &[&Member]) -> Vec<String> {
    let packages = members.iter().map(|member| member.name.as_str()).chain(["vigil"]);
    let packages = packages.map(|name| format!("--package={name}"));
    let targets = members.iter().flat_map(|member| member.test_targets.clone());
    packages.chain(targets).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Runs a command on the caller's terminal. Returns a finding if it fails.
pub(crate) fn findings(command: &mut Command) -> Result<Vec<String>, Error> {
    Ok(if succeeds(command)? { Vec::new() } else { vec![format!("`{}` failed", line(command))] })
}

/// Runs a command to completion on the caller's terminal, and returns whether it succeeded.
pub(crate) fn succeeds(command: &mut Command) -> Result<bool, Error> {
    let status = command.status().map_err(|cause| Error::Start { program: program(command), cause })?;
    Ok(status.success())
}

/// Runs a command and returns what it wrote to standard output; standard error stays on the terminal.
pub(crate) fn output(command: &mut Command) -> Result<String, Error> {
    let ran =
        command.stderr(Stdio::inherit()).output().map_err(|cause| Error::Start { program: program(command), cause })?;
    if !ran.status.success() {
        return Err(Error::Failed { command: line(command) });
    }
    Ok(String::from_utf8_lossy(&ran.stdout).into_owned())
}

/// Runs a command that must succeed, and passes on each line of its standard output as soon as it is written.
pub(crate) fn follow_output(command: &mut Command, on_line: impl FnMut(&str)) -> Result<(), Error> {
    let succeeded = follow(command.stdout(Stdio::piped()), |child| child.stdout.take(), on_line)?;
    if succeeded { Ok(()) } else { Err(Error::Failed { command: line(command) }) }
}

/// Like [`succeeds`], but passes on each line of standard error as soon as it is written.
pub(crate) fn follow_errors(command: &mut Command, on_line: impl FnMut(&str)) -> Result<bool, Error> {
    follow(command.stderr(Stdio::piped()), |child| child.stderr.take(), on_line)
}

fn follow<Pipe: Read>(
    command: &mut Command,
    take_pipe: impl FnOnce(&mut Child) -> Option<Pipe>,
    mut on_line: impl FnMut(&str),
) -> Result<bool, Error> {
    let run = || {
        let mut child = command.stdin(Stdio::null()).spawn()?;
        for line in BufReader::new(take_pipe(&mut child).expect("it is piped")).split(b'\n') {
            on_line(&String::from_utf8_lossy(&line?));
        }
        child.wait()
    };
    Ok(run().map_err(|cause| Error::Start { program: program(command), cause })?.success())
}

/// How many processors builds and tests may use.
pub(crate) fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}

/// Builds one binary of the workspace and returns its path.
///
/// The whole workspace is selected, so that features of shared dependencies resolve alike for
/// every binary and nothing heavy is compiled twice.
pub(crate) fn build_binary(name: &str) -> Result<PathBuf, Error> {
    build("bin", name)
}

/// Builds one example of the workspace, as [`build_binary`] does, and returns its path.
pub(crate) fn build_example(name: &str) -> Result<PathBuf, Error> {
    build("example", name)
}

/// Builds a target of a kind, `bin` or `example`.
fn build(kind: &str, name: &str) -> Result<PathBuf, Error> {
    build_with(cargo().args(["build", "--release"]), kind, name)
}

/// Builds a target with a `cargo build` command that already has its profile.
pub(crate) fn build_with(command: &mut Command, kind: &str, name: &str) -> Result<PathBuf, Error> {
    complain(&format!("   building {name}"));
    command.args(["--workspace", &format!("--{kind}"), name]);
    let messages = output(command.arg("--message-format=json-render-diagnostics"))?;
    executable(&messages, kind, name).ok_or_else(|| Error::NoBinary(name.to_owned()))
}

fn is_a(kind: &str, target: &Value) -> bool {
    target["kind"].as_array().is_some_and(|kinds| kinds.iter().any(|known| known == kind))
}

/// Finds the executable of the target `name` in cargo's JSON messages.
fn executable(messages: &str, kind: &str, name: &str) -> Option<PathBuf> {
    messages
        .lines()
        .filter_map(|message| serde_json::from_str::<Value>(message).ok())
        .filter(|message| message["target"]["name"] == name && is_a(kind, &message["target"]))
        .find_map(|message| message["executable"].as_str().map(PathBuf::from))
}

fn program(command: &Command) -> String {
    command.get_program().to_string_lossy().into_owned()
}

/// Returns the beginning of a command, for a message. The quick build has hundreds of arguments.
fn line(command: &Command) -> String {
    const ARGUMENTS_SHOWN: usize = 8;
    let mut words = vec![program(command)];
    words.extend(command.get_args().take(ARGUMENTS_SHOWN).map(|word| word.to_string_lossy().into_owned()));
    if command.get_args().len() > ARGUMENTS_SHOWN {
        words.push("…".to_owned());
    }
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_executable_is_read_from_cargos_messages() {
        let messages = r#"
{"reason":"compiler-artifact","target":{"name":"vigil","kind":["lib"]},"executable":null}
{"reason":"compiler-artifact","target":{"name":"other","kind":["bin"]},"executable":"t/other"}
{"reason":"compiler-artifact","target":{"name":"vigil","kind":["bin"]},"executable":"t/vigil"}
{"reason":"compiler-artifact","target":{"name":"lossy","kind":["example"]},"executable":"t/lossy"}
{"reason":"build-finished","success":true}"#;
        assert_eq!(executable(messages, "bin", "vigil"), Some(PathBuf::from("t/vigil")));
        assert_eq!(executable(messages, "example", "lossy"), Some(PathBuf::from("t/lossy")));
        assert_eq!(executable(messages, "bin", "lossy"), None);
        assert_eq!(executable(messages, "bin", "absent"), None);
    }
}
