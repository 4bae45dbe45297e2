//! A UDP proxy for a node's peer port, which can drop packets or cut the link.

use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

/// Maximum size of a datagram, in bytes.
const DATAGRAM: usize = 65_535;
/// How often a thread checks whether it should exit.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Fault settings and counters, for both directions.
#[derive(Default)]
pub(crate) struct LinkState {
    cut: AtomicBool,
    /// Packets lost per thousand.
    loss: AtomicU32,
    passed: AtomicU64,
    bytes: AtomicU64,
    ended: AtomicBool,
    count: AtomicU64,
}

/// A running proxy, which stops on drop.
pub struct Proxy {
    /// Where it listens.
    pub address: SocketAddr,
    weather: Arc<LinkState>,
}

impl LinkState {
    pub(crate) fn is_cut(&self) -> bool {
        self.cut.load(Ordering::Relaxed)
    }

    /// Whether the next packet, of `length` bytes, passes. Losses are spread evenly and are the same in every run.
    fn passes(&self, length: usize) -> bool {
        let n = self.count.fetch_add(1, Ordering::Relaxed);
        let drawn = (n.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) % 1_000;
        let passes = !self.is_cut() && drawn >= u64::from(self.loss.load(Ordering::Relaxed));
        self.passed.fetch_add(u64::from(passes), Ordering::Relaxed);
        self.bytes.fetch_add(if passes { length as u64 } else { 0 }, Ordering::Relaxed);
        passes
    }
}

impl Proxy {
    /// Starts a proxy that forwards to `target`.
    pub fn start(target: SocketAddr) -> Proxy {
        let front = UdpSocket::bind("127.0.0.1:0").expect("loopback has a free port");
        front.set_read_timeout(Some(POLL_INTERVAL)).expect("a socket can wait");
        let address = front.local_addr().expect("a bound socket has an address");
        let weather = Arc::new(LinkState::default());
        crate::barrier::add_proxy(&weather);
        let shared = weather.clone();
        thread::spawn(move || forward(&front, target, &shared));
        Proxy { address, weather }
    }

    /// Blocks or unblocks all traffic.
    pub fn cut(&self, cut: bool) {
        self.weather.cut.store(cut, Ordering::Relaxed);
    }

    /// Sets the number of packets lost per thousand.
    pub fn lose(&self, of_a_thousand: u32) {
        self.weather.loss.store(of_a_thousand, Ordering::Relaxed);
    }

    /// Packets that passed.
    pub fn passed(&self) -> u64 {
        self.weather.passed.load(Ordering::Relaxed)
    }

    /// Bytes in the packets that passed, in both directions, without UDP and IP headers.
    pub fn bytes(&self) -> u64 {
        self.weather.bytes.load(Ordering::Relaxed)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.weather.ended.store(true, Ordering::Relaxed);
    }
}

/// Forwards packets. Each client gets its own socket to the target, so that responses can be routed back.
fn forward(front: &UdpSocket, target: SocketAddr, weather: &Arc<LinkState>) {
    let mut back: BTreeMap<SocketAddr, Arc<UdpSocket>> = BTreeMap::new();
    let mut buffer = vec![0; DATAGRAM];
    while !weather.ended.load(Ordering::Relaxed) {
        let Ok((length, client)) = front.recv_from(&mut buffer) else { continue };
        let socket = back.entry(client).or_insert_with(|| answering(front, client, target, weather));
        if weather.passes(length) {
            // A packet that cannot be sent counts as lost.
            let _ = socket.send(&buffer[..length]);
        }
    }
}

fn answering(front: &UdpSocket, client: SocketAddr, target: SocketAddr, weather: &Arc<LinkState>) -> Arc<UdpSocket> {
    let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback has a free port");
    socket.connect(target).expect("loopback is there");
    socket.set_read_timeout(Some(POLL_INTERVAL)).expect("a socket can wait");
    let socket = Arc::new(socket);
    let reading = socket.clone();
    let front = front.try_clone().expect("a socket can be shared");
    let weather = weather.clone();
    thread::spawn(move || {
        let mut buffer = vec![0; DATAGRAM];
        while !weather.ended.load(Ordering::Relaxed) {
            let Ok(length) = reading.recv(&mut buffer) else { continue };
            if weather.passes(length) {
                // As above.
                let _ = front.send_to(&buffer[..length], client);
            }
        }
    });
    socket
}
