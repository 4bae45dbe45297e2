//! Reports the node's state to systemd (`Type=notify`), with the protocol of sd_notify(3). Does nothing unless
//! `NOTIFY_SOCKET` is set.

use std::ffi::OsStr;
use std::io;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::thread::JoinHandle;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, Sender};
use rustix::time::{ClockId, clock_gettime};

use crate::base::task::spawn;

/// How often slow work asks for more time.
const EXTEND_EVERY: Duration = Duration::from_secs(10);
/// How much time it asks for. Several intervals, since the machine may be busy.
const EXTEND_BY: Duration = Duration::from_secs(60);
/// A service manager that does not read its socket must not stall the node.
const SEND_TIMEOUT: Duration = Duration::from_secs(1);

/// Reports that the node serves requests.
pub(crate) fn ready(status: &str) {
    notify(&["READY=1"], status);
}

/// Reports that the node reloads its settings or restarts itself. [`ready`] follows.
pub(crate) fn reloading(status: &str) {
    let now = clock_gettime(ClockId::Monotonic);
    let microseconds = now.tv_sec * 1_000_000 + now.tv_nsec / 1_000;
    notify(&["RELOADING=1", &format!("MONOTONIC_USEC={microseconds}")], status);
}

/// Reports that the node is about to exit.
pub(crate) fn stopping() {
    notify(&["STOPPING=1"], "stopping");
}

/// Reports what the node is busy with, for `systemctl status`.
pub(crate) fn status(status: &str) {
    notify(&[], status);
}

/// Extends the start timeout until it is dropped. A migration or a recovery takes as long as the store is large, and
/// killing the node would only make it start over.
pub(crate) struct SlowStart(Option<(Sender<()>, JoinHandle<()>)>);

impl SlowStart {
    pub(crate) fn begin() -> SlowStart {
        if socket_name().is_none() {
            return SlowStart(None);
        }
        let (end, ended) = crossbeam_channel::bounded(0);
        let extending = spawn("vigil-starting", move || {
            loop {
                send(&format!("EXTEND_TIMEOUT_USEC={}\n", EXTEND_BY.as_micros()));
                if ended.recv_timeout(EXTEND_EVERY) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
            }
        });
        let extending = extending.inspect_err(|error| tracing::warn!(%error, "cannot extend the start timeout"));
        SlowStart(extending.ok().map(|thread| (end, thread)))
    }
}

impl Drop for SlowStart {
    fn drop(&mut self) {
        // Waits for the thread, so that no extension follows the next report.
        if let Some((end, thread)) = self.0.take() {
            drop(end);
            let _ = thread.join();
        }
    }
}

fn notify(assignments: &[&str], status: &str) {
    let mut message: String = assignments.iter().flat_map(|assignment| [assignment, "\n"]).collect();
    // A line break would start another assignment.
    message += &format!("STATUS={}\n", status.replace(char::is_control, " "));
    send(&message);
}

fn send(message: &str) {
    let Some(name) = socket_name() else { return };
    if let Err(error) = send_to(&name, message) {
        tracing::warn!(%error, socket = %name.display(), "cannot notify the service manager");
    }
}

/// Returns whether a service manager listens for notifications.
pub(super) fn is_present() -> bool {
    socket_name().is_some()
}

fn socket_name() -> Option<std::ffi::OsString> {
    std::env::var_os("NOTIFY_SOCKET").filter(|name| !name.is_empty())
}

fn send_to(name: &OsStr, message: &str) -> io::Result<()> {
    let socket = UnixDatagram::unbound()?;
    socket.set_write_timeout(Some(SEND_TIMEOUT))?;
    socket.send_to_addr(message.as_bytes(), &address(name)?).map(drop)
}

/// A leading `@` names an abstract socket, which only Linux has.
fn address(name: &OsStr) -> io::Result<SocketAddr> {
    #[cfg(target_os = "linux")]
    if let Some(abstract_name) = name.as_encoded_bytes().strip_prefix(b"@") {
        use std::os::linux::net::SocketAddrExt;
        return SocketAddr::from_abstract_name(abstract_name);
    }
    SocketAddr::from_pathname(name)
}
