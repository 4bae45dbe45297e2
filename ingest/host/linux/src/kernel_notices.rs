//! Listens to the kernel's process connector, and reads each new program at once, before it can end.
//!
//! The connector needs no configuration of the host and leaves none behind, unlike the audit system. It names only the
//! process, so this thread leaves hashing and names of users to another.

use std::io;
use std::sync::mpsc::SyncSender;

use netlink_sys::{Socket, SocketAddr};
use rustix::io::Errno;
use vigil_host::Subject;
use vigil_host::connector::{self, Notice, Notices};
use vigil_host::limits::KERNEL_BUFFER_BYTES;
use vigil_model::Timestamp;

use crate::now;
use crate::programs::Glimpse;
use crate::watchers::Context;

/// From `linux/netlink.h`.
const NETLINK_CONNECTOR: i32 = 11;
const DATAGRAM_BYTES: usize = 256;
const HIGHEST_PRIORITY: i32 = -20;

pub(crate) enum Observed {
    Forked { parent: u32, child: u32 },
    Executed { pid: u32, glimpse: Box<Glimpse> },
    Exited { pid: u32, status: u32 },
    Lost(u64),
}

pub(crate) struct Subscription {
    socket: Socket,
    notices: Notices,
    /// What has arrived during the test of the subscription.
    early: Vec<Notice>,
}

impl Subscription {
    pub(crate) fn open() -> io::Result<Subscription> {
        let socket = Socket::new(NETLINK_CONNECTOR)?;
        socket.set_rx_buf_sz(KERNEL_BUFFER_BYTES)?;
        socket.bind(&SocketAddr::new(0, connector::GROUP))?;
        socket.send_to(&connector::subscription(), &SocketAddr::new(0, 0), 0)?;
        let mut subscription = Subscription { socket, notices: Notices::default(), early: Vec::new() };
        subscription.prove()?;
        Ok(subscription)
    }

    /// The kernel ignores a subscriber in a container without a word. A working one is told of its own new thread.
    fn prove(&mut self) -> io::Result<()> {
        let _ = std::thread::Builder::new().spawn(|| ())?.join();
        self.socket.set_nonblocking(true)?;
        loop {
            match self.receive() {
                Ok(Some(Notice::NewThread { pid })) if pid == std::process::id() => break,
                Ok(notice) => self.early.extend(notice),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    return Err(io::Error::other("the kernel does not answer"));
                }
                Err(error) => return Err(error),
            }
        }
        self.socket.set_nonblocking(false)
    }

    fn receive(&mut self) -> io::Result<Option<Notice>> {
        let mut datagram = [0; DATAGRAM_BYTES];
        match self.socket.recv_from(&mut datagram, 0) {
            // Any other sender is a process.
            Ok((length, sender)) if sender.port_number() == 0 => Ok(self.notices.parse(&datagram[..length])),
            Ok(_) => Ok(None),
            // After an overflow, the numbers of the next notices show how many are missing.
            Err(error) if matches!(Errno::from_io_error(&error), Some(Errno::NOBUFS | Errno::INTR)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Runs until the socket fails or nobody receives.
    pub(crate) fn listen(mut self, context: &Context, out: &SyncSender<(Timestamp, Observed)>) -> io::Result<()> {
        // On Linux this affects only the calling thread.
        if let Err(error) = rustix::process::setpriority_process(None, HIGHEST_PRIORITY) {
            tracing::warn!(%error, "cannot raise the priority, so more programs will end before they are read");
        }
        let mut early = std::mem::take(&mut self.early).into_iter();
        loop {
            let notice = match early.next() {
                Some(notice) => Some(notice),
                None => self.receive()?,
            };
            let observed = match notice {
                Some(Notice::Executed { pid }) => {
                    // Reading a command line hangs while the process waits for a mapped file.
                    context.begin_step(Subject::Processes);
                    let glimpse = Box::new(Glimpse::of(&context.host, pid));
                    context.end_step(Subject::Processes);
                    Some(Observed::Executed { pid, glimpse })
                }
                Some(Notice::Forked { parent, child }) => Some(Observed::Forked { parent, child }),
                Some(Notice::Exited { pid, status }) => Some(Observed::Exited { pid, status }),
                Some(Notice::NewThread { .. }) | None => None,
            };
            let lost = Some(self.notices.take_lost()).filter(|count| *count > 0).map(Observed::Lost);
            if lost.into_iter().chain(observed).any(|observed| out.send((now(), observed)).is_err()) {
                return Ok(());
            }
        }
    }
}
