//! Delivers a notification by running a program that the operator configured.

use std::io::{Read, Write};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

use super::{ANSWER_BYTES_MAX, DeliveryResponse, TIME_LIMIT};

/// How often to check whether the program has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long to wait for output after the program exits: a child that it left behind may hold the pipes open forever.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs the program without a shell, and kills it on timeout.
pub(super) fn run(command: &vigil_respond::channel::Command) -> DeliveryResponse {
    let Some((program, arguments)) = command.arguments.split_first() else {
        return DeliveryResponse::Nothing("no program is named".to_owned());
    };
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut started = Command::new(program);
    started.args(arguments).env_clear().env("PATH", path).envs(command.environment.iter().cloned());
    started.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    match started.spawn() {
        Ok(child) => collect_output(child, command.stdin.clone()),
        // 127 is the shell's exit code for "command not found".
        Err(error) => {
            DeliveryResponse::Exit { code: Some(127), stdout: Vec::new(), stderr: error.to_string().into_bytes() }
        }
    }
}

fn collect_output(mut child: Child, input: Vec<u8>) -> DeliveryResponse {
    let stdin = child.stdin.take();
    let stdout = reader(child.stdout.take());
    let stderr = reader(child.stderr.take());
    std::thread::spawn(move || {
        // The program does not have to read its input.
        stdin.and_then(|mut stdin| stdin.write_all(&input).ok())
    });
    let code = end(&mut child);
    let text = |reader: &Receiver<Vec<u8>>| reader.recv_timeout(OUTPUT_TIMEOUT).unwrap_or_default();
    DeliveryResponse::Exit { code, stdout: text(&stdout), stderr: text(&stderr) }
}

/// Waits for the exit code; `None` if the program was killed by a signal or timed out.
fn end(child: &mut Child) -> Option<i32> {
    let begun = Instant::now();
    while begun.elapsed() < TIME_LIMIT {
        match child.try_wait() {
            Ok(Some(status)) => return status.code(),
            Ok(None) => std::thread::sleep(POLL_INTERVAL),
            Err(_) => break,
        }
    }
    // It may have just exited.
    let _ = child.kill();
    let _ = child.wait();
    None
}

/// Returns the start of the output. The rest is drained so that the program does not block.
fn reader(pipe: Option<impl Read + Send + 'static>) -> Receiver<Vec<u8>> {
    let (sender, output) = crossbeam_channel::bounded(1);
    std::thread::spawn(move || {
        let Some(mut pipe) = pipe else { return };
        let mut output = Vec::new();
        let _ = pipe.by_ref().take(ANSWER_BYTES_MAX as u64).read_to_end(&mut output);
        // The receiver may have timed out.
        let _ = sender.send(output);
        let _ = std::io::copy(&mut pipe, &mut std::io::sink());
    });
    output
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: String) -> DeliveryResponse {
        let arguments = ["/bin/sh", "-c"].map(str::to_owned).into_iter().chain([script]).collect();
        run(&vigil_respond::channel::Command { arguments, environment: Vec::new(), stdin: Vec::new() })
    }

    #[test]
    fn a_background_child_is_not_waited_for() {
        let dir = tempfile::tempdir().expect("a directory");
        let end = dir.path().join("end");
        // The background process holds the pipes open until the test has its result.
        let response = shell(format!("while [ ! -e '{}' ]; do sleep 0.1; done & exit 0", end.display()));
        std::fs::write(&end, "").expect("a file");
        assert!(matches!(response, DeliveryResponse::Exit { code: Some(0), .. }));
    }

    #[test]
    fn output_and_exit_code_are_captured() {
        let DeliveryResponse::Exit { code, stdout, stderr } = shell("echo name; echo why >&2; exit 3".to_owned())
        else {
            panic!("it ends")
        };
        assert_eq!((code, stdout.as_slice(), stderr.as_slice()), (Some(3), &b"name\n"[..], &b"why\n"[..]));
    }
}
