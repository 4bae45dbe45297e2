//! Keeps messages until the node takes them, and counts those for which there is no room.

use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

use parking_lot::{Condvar, Mutex};
use vigil_host::{Loss, Message, Subject};
use vigil_host_linux::Sink;

pub(crate) struct Queue {
    bytes_max: usize,
    waiting: Mutex<Waiting>,
    filled: Condvar,
}

#[derive(Default)]
struct Waiting {
    lines: VecDeque<Vec<u8>>,
    bytes: usize,
    /// Losses take no room, so they are never lost themselves.
    losses: BTreeMap<(Subject, Loss), u64>,
}

pub(crate) fn line_of(message: &Message) -> Vec<u8> {
    let mut line = serde_json::to_vec(message).expect("a message has only texts as keys");
    line.push(b'\n');
    line
}

impl Queue {
    pub(crate) fn new(bytes_max: usize) -> Queue {
        Queue { bytes_max, waiting: Mutex::default(), filled: Condvar::new() }
    }

    /// Anybody can cause many processes and connections, which must not displace changes of files and logins.
    fn room_for(&self, subject: Subject) -> usize {
        if matches!(subject, Subject::Files | Subject::Logins) { self.bytes_max } else { self.bytes_max / 4 * 3 }
    }

    /// Returns the next line, or `None` at the deadline.
    pub(crate) fn take(&self, deadline: Instant) -> Option<Vec<u8>> {
        let mut waiting = self.waiting.lock();
        self.filled.wait_while_until(
            &mut waiting,
            |waiting| waiting.lines.is_empty() && waiting.losses.is_empty(),
            deadline,
        );
        if let Some(((subject, cause), count)) = waiting.losses.pop_first() {
            return Some(line_of(&Message::Lost { subject, cause, count }));
        }
        let line = waiting.lines.pop_front()?;
        waiting.bytes -= line.len();
        Some(line)
    }

    /// Keeps a line that could not be written for the next connection.
    pub(crate) fn put_back(&self, line: Vec<u8>) {
        let mut waiting = self.waiting.lock();
        waiting.bytes += line.len();
        waiting.lines.push_front(line);
    }
}

impl Sink for Queue {
    fn send(&self, message: Message) -> bool {
        let line = line_of(&message);
        let mut waiting = self.waiting.lock();
        match message {
            Message::Lost { subject, cause, count } => *waiting.losses.entry((subject, cause)).or_default() += count,
            Message::Event(event) if waiting.bytes + line.len() > self.room_for(event.subject) => {
                *waiting.losses.entry((event.subject, Loss::Queue)).or_default() += 1;
            }
            Message::Event(_) | Message::Report(_) => {
                waiting.bytes += line.len();
                waiting.lines.push_back(line);
            }
        }
        self.filled.notify_one();
        true
    }

    fn is_empty(&self) -> bool {
        self.waiting.lock().lines.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use vigil_host::Event;

    use super::*;

    #[test]
    fn what_does_not_fit_is_counted() {
        let event = Message::Event(Event { subject: Subject::Files, fields: serde_json::Map::new() });
        let queue = Queue::new(2 * line_of(&event).len());
        (0..5).for_each(|_| assert!(queue.send(event.clone())));
        let taken: Vec<Vec<u8>> = std::iter::from_fn(|| queue.take(Instant::now())).collect();
        let lost = Message::Lost { subject: Subject::Files, cause: Loss::Queue, count: 3 };
        assert_eq!(taken, [&lost, &event, &event].map(line_of));
    }
}
