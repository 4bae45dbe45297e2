//! Allocates ports that stay free while a test's node is stopped, even with other test processes on the machine.
//!
//! The ports lie below the system's ephemeral range. A process reserves a block of them by listening on the first.
//!
//! The other tests run at the same time, and have ranges of their own:
//!
//! | from | user |
//! |--:|---|
//! | 10,000 | `scripts/s3-server` |
//! | 12,000 | this module |
//! | 22,000 | `web/tests` |
//! | 26,000 | `sdk/python/tests` and `sdk/tests` |
//! | 31,000 | `scripts/packaging/tests` |
//! | 31,500 | `gossip/libp2p/tests` |

use std::net::{TcpListener, UdpSocket};
use std::sync::Mutex;

const FIRST: u16 = 12_000;
const BLOCK: u16 = 100;
const BLOCKS: u16 = 100;

/// The listeners that reserve this process's blocks, and the last port that was handed out.
static RESERVED: Mutex<(Vec<TcpListener>, u16)> = Mutex::new((Vec::new(), 0));

/// Returns a port that is free for TCP and UDP, as is the next one, which a node uses for its bulk lane.
pub fn free_port() -> u16 {
    let is_free = |port| TcpListener::bind(("127.0.0.1", port)).is_ok() && UdpSocket::bind(("127.0.0.1", port)).is_ok();
    let mut reserved = RESERVED.lock().expect("no test panics while it has the lock");
    let (listeners, port) = &mut *reserved;
    loop {
        if listeners.is_empty() || (*port + 2) % BLOCK == 0 {
            let start = (std::process::id() % u32::from(BLOCKS)) as u16;
            let mut blocks = (start..start + BLOCKS).map(|nth| FIRST + nth % BLOCKS * BLOCK);
            let reserve = |first| Some((TcpListener::bind(("127.0.0.1", first)).ok()?, first));
            let (listener, first) = blocks.find_map(reserve).expect("a block of ports is free");
            listeners.push(listener);
            *port = first;
        }
        *port += 2;
        if is_free(*port) && is_free(*port + 1) {
            return *port;
        }
    }
}
