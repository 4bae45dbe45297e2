//! Runs the programs that Vigil is compared with.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use vigil_tests::Client;

const START_TIMEOUT: Duration = Duration::from_secs(60);

/// A server in a child process, which is killed on drop.
pub(crate) struct Peer {
    child: Child,
    pub(crate) client: Client,
}

impl Peer {
    /// Starts a command that listens at `address`, and waits until `ready_path` succeeds. Its log goes beside `dir`.
    pub(crate) fn start(command: &mut Command, address: &str, ready_path: &str, dir: &Path) -> anyhow::Result<Peer> {
        let program = command.get_program().display().to_string();
        let log = dir.with_extension("out");
        let child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(&log)?).spawn();
        let child = child.with_context(|| format!("{program} cannot be started"))?;
        let mut peer = Peer { child, client: Client::new(&format!("http://{address}")) };
        let begun = Instant::now();
        while !peer.client.get(ready_path, &[]).is_ok_and(|answer| answer.status == 200) {
            let is_starting = peer.child.try_wait()?.is_none() && begun.elapsed() < START_TIMEOUT;
            anyhow::ensure!(is_starting, "{program} did not start: {}", fs::read_to_string(&log)?);
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(peer)
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Stops it gracefully, which writes what it holds in memory.
    pub(crate) fn stop(mut self) -> anyhow::Result<()> {
        Command::new("kill").args(["-TERM", &self.pid().to_string()]).status()?;
        let status = self.child.wait()?;
        anyhow::ensure!(status.success(), "the program ended with {status}");
        Ok(())
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
