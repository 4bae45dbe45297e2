//! The messages of the kernel's process connector (`linux/cn_proc.h`), which announces forks, executions and exits.
//!
//! A datagram has a netlink header of 16 bytes, a connector header of 20, and the event. All are in native byte order.

use std::collections::BTreeMap;

/// The connector's index, which is also its multicast group.
pub const GROUP: u32 = 1;

const NLMSG_DONE: u32 = 3;
const VALUE: u32 = 1;
const LISTEN: u32 = 1;

const SEQUENCE_AT: usize = 24;
const WHAT_AT: usize = 36;
const CPU_AT: usize = 40;
const DATA_AT: usize = 52;

const ACKNOWLEDGEMENT: u32 = 0;
const FORK: u32 = 1;
const EXEC: u32 = 2;
const EXIT: u32 = 0x8000_0000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    Forked {
        parent: u32,
        child: u32,
    },
    NewThread {
        pid: u32,
    },
    Executed {
        pid: u32,
    },
    /// `status` is that of `wait`.
    Exited {
        pid: u32,
        status: u32,
    },
}

/// Returns the datagram that subscribes to all events.
pub fn subscription() -> Vec<u8> {
    let halves = |first: u32| [(first as u16).to_ne_bytes(), [0; 2]].concat();
    let words = |words: &[u32]| words.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<u8>>();
    let netlink_header = [words(&[40]), halves(NLMSG_DONE), words(&[0, 0])].concat();
    let connector_header = [words(&[GROUP, VALUE, 0, 0]), halves(4)].concat();
    [netlink_header, connector_header, words(&[LISTEN])].concat()
}

/// Parses datagrams, and counts those that are missing. The kernel numbers them for each processor.
#[derive(Debug, Default)]
pub struct Notices {
    next_numbers: BTreeMap<u32, u32>,
    lost: u64,
}

impl Notices {
    /// Returns `None` for what is of no interest, such as the exit of a thread.
    pub fn parse(&mut self, datagram: &[u8]) -> Option<Notice> {
        let word = |at: usize| Some(u32::from_ne_bytes(*datagram.get(at..)?.first_chunk()?));
        let data = |index: usize| word(DATA_AT + 4 * index);
        let what = word(WHAT_AT)?;
        self.count(word(CPU_AT)?, word(SEQUENCE_AT)?, what);
        match what {
            FORK if data(2)? == data(3)? => Some(Notice::Forked { parent: data(1)?, child: data(3)? }),
            FORK => Some(Notice::NewThread { pid: data(3)? }),
            EXEC => Some(Notice::Executed { pid: data(1)? }),
            EXIT if data(0)? == data(1)? => Some(Notice::Exited { pid: data(1)?, status: data(2)? }),
            _ => None,
        }
    }

    fn count(&mut self, cpu: u32, number: u32, what: u32) {
        // Older kernels neither number an acknowledgement nor name its processor.
        if what == ACKNOWLEDGEMENT && cpu == u32::MAX {
            return;
        }
        if let Some(expected) = self.next_numbers.insert(cpu, number.wrapping_add(1)) {
            self.lost += u64::try_from(number.wrapping_sub(expected).cast_signed()).unwrap_or(0);
        }
    }

    /// Returns how many were lost since the last call.
    pub fn take_lost(&mut self) -> u64 {
        std::mem::take(&mut self.lost)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn datagram(cpu: u32, number: u32, what: u32, data: [u32; 4]) -> Vec<u8> {
        let head = [76, 3, 0, 0, GROUP, VALUE, number, 0, 40, what, cpu, 0, 0];
        head.iter().chain(&data).flat_map(|word| word.to_ne_bytes()).collect()
    }

    #[test]
    fn threads_are_not_processes() {
        let mut notices = Notices::default();
        let mut parse = |what, data| notices.parse(&datagram(0, 0, what, data));
        assert_eq!(parse(FORK, [8, 7, 9, 9]), Some(Notice::Forked { parent: 7, child: 9 }));
        assert_eq!(parse(FORK, [1, 1, 10, 9]), Some(Notice::NewThread { pid: 9 }));
        assert_eq!(parse(EXIT, [10, 9, 0, 0]), None);
        assert_eq!(parse(EXIT, [9, 9, 256, 17]), Some(Notice::Exited { pid: 9, status: 256 }));
        assert_eq!(notices.parse(&[0; 30]), None);
    }

    #[test]
    fn losses_are_counted_for_each_processor() {
        let mut notices = Notices::default();
        for (cpu, number) in [(0, u32::MAX), (1, 500), (0, 0), (1, 504), (0, 3)] {
            notices.parse(&datagram(cpu, number, EXEC, [1; 4]));
        }
        assert_eq!([notices.take_lost(), notices.take_lost()], [5, 0]);
    }
}
