//! Runs another program with an input, and collects its output.

use std::io::{self, Read, Write};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crossbeam_channel::Receiver;

use crate::base::wait;

/// How often to check whether the program has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long to wait for output after the program exits: a child that it left behind may hold the pipes open forever.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(1);

/// A program that has ended.
pub(crate) struct Finished {
    /// `None` if it was killed.
    pub(crate) code: Option<i32>,
    pub(crate) stdout: Vec<u8>,
    pub(crate) stderr: Vec<u8>,
}

/// Runs a program, and kills it as soon as `must_end` holds. Keeps `bytes_max` of each output.
pub(crate) fn run(
    mut command: Command,
    input: Vec<u8>,
    bytes_max: u64,
    must_end: impl Fn() -> bool,
) -> io::Result<Finished> {
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let stdin = child.stdin.take();
    let stdout = reader(child.stdout.take(), bytes_max);
    let stderr = reader(child.stderr.take(), bytes_max);
    std::thread::spawn(move || {
        // The program does not have to read its input.
        stdin.and_then(|mut stdin| stdin.write_all(&input).ok())
    });
    let code = end(&mut child, must_end);
    let text = |reader: &Receiver<Vec<u8>>| reader.recv_timeout(OUTPUT_TIMEOUT).unwrap_or_default();
    Ok(Finished { code, stdout: text(&stdout), stderr: text(&stderr) })
}

/// Waits for the exit code; `None` if the program was killed by a signal or timed out.
fn end(child: &mut Child, must_end: impl Fn() -> bool) -> Option<i32> {
    while !must_end() {
        match child.try_wait() {
            Ok(Some(status)) => return status.code(),
            Ok(None) => wait::before_retry_blocking(POLL_INTERVAL),
            Err(_) => break,
        }
    }
    // It may have just exited.
    let _ = child.kill();
    let _ = child.wait();
    None
}

/// Returns the start of the output. The rest is drained so that the program does not block.
fn reader(pipe: Option<impl Read + Send + 'static>, bytes_max: u64) -> Receiver<Vec<u8>> {
    let (sender, output) = crossbeam_channel::bounded(1);
    std::thread::spawn(move || {
        let Some(mut pipe) = pipe else { return };
        let mut output = Vec::new();
        let _ = pipe.by_ref().take(bytes_max).read_to_end(&mut output);
        // The receiver may have timed out.
        let _ = sender.send(output);
        let _ = io::copy(&mut pipe, &mut io::sink());
    });
    output
}
