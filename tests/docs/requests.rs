//! Answers the requests of `run.sh`. Each is a line, and the shell waits for a line in reply.
//!
//! | request | meaning |
//! |---|---|
//! | `begin` | A block begins. This shows that the page does not hang. |
//! | `node PID SOCKET` | A node was started with this barrier. |
//! | `settle` | The shell goes on once its nodes have settled. |
//! | `judge LINE` | The command in this line has run. The reply is its [verdict](crate::verdicts). |

use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::os::unix::net::UnixStream;

use vigil_tests::{TIME_LIMIT, adopt_node, settle};

/// The connection to a shell. The barrier knows the shell's nodes by the thread that uses this.
pub(crate) struct Requests<'s>(BufReader<&'s UnixStream>);

impl Requests<'_> {
    pub(crate) fn new(socket: &UnixStream) -> Requests<'_> {
        socket.set_read_timeout(Some(TIME_LIMIT)).expect("a timeout can be set");
        Requests(BufReader::new(socket))
    }

    /// Answers requests until one asks for a verdict, and returns its line number. `None` means that the shell has ended.
    pub(crate) fn next_to_judge(&mut self) -> Option<usize> {
        loop {
            let request = self.read()?;
            match request.splitn(3, ' ').collect::<Vec<_>>()[..] {
                ["begin"] => {}
                ["node", pid, socket] => adopt_node(pid.parse().expect("a process id"), socket.into()),
                ["settle"] => settle(),
                ["judge", line] => return Some(line.parse().expect("a line number")),
                _ => panic!("the shell has asked for `{request}`"),
            }
            self.reply("continue");
        }
    }

    pub(crate) fn reply(&mut self, reply: &str) {
        // If the shell has ended, the next read shows it.
        let _ = writeln!(self.0.get_mut(), "{reply}");
    }

    fn read(&mut self) -> Option<String> {
        let line = (&mut self.0).lines().next()?;
        let has_timed_out = line.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        assert!(!has_timed_out, "a step has not ended within {TIME_LIMIT:?}");
        line.ok()
    }
}
