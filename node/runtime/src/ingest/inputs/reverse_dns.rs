//! Reverse DNS lookups in the background, so that an event never waits for DNS.
//!
//! Dedicated threads query the system's resolver, which blocks. Results are cached, including negative ones. Beyond the
//! limits no more lookups are made, and the event gets no name.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::thread::Builder;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use parking_lot::Mutex;
use vigil_ingest::Resolver;

use crate::base::clock::Instant;
use crate::base::limits::{NAME_LOOKUPS_QUEUED_MAX, NAMES_KEPT_MAX};

/// How long a name is cached.
const KNOWN_FOR: Duration = Duration::from_secs(3_600);
/// How long a negative result is cached.
const UNKNOWN_FOR: Duration = Duration::from_secs(300);
/// Number of resolver threads.
const THREADS: usize = 2;

/// A cache in front of the system's resolver.
#[derive(Default)]
pub(crate) struct Names {
    cache: Arc<Mutex<NameCache>>,
    /// Set by the first lookup, which most nodes never make.
    requests: OnceLock<Sender<IpAddr>>,
}

#[derive(Default)]
struct NameCache {
    known: HashMap<IpAddr, Known>,
    /// Addresses in insertion order, for evicting the oldest.
    order: VecDeque<IpAddr>,
}

struct Known {
    /// `None` while the lookup is pending, or if the address has no name.
    name: Option<Arc<str>>,
    until: Instant,
}

impl Names {
    /// Starts the resolver threads, which exit when this value is dropped.
    fn start_threads(&self) -> Sender<IpAddr> {
        let (requests, queue) = bounded(NAME_LOOKUPS_QUEUED_MAX);
        for _ in 0..THREADS {
            let queue = queue.clone();
            let cache = Arc::clone(&self.cache);
            let spawned = Builder::new().name("vigil-names".to_owned()).spawn(move || resolve_all(&queue, &cache));
            if let Err(error) = spawned {
                tracing::warn!(%error, "names of addresses are not looked up");
            }
        }
        requests
    }
}

impl Resolver for Names {
    fn name(&self, address: IpAddr) -> Option<Arc<str>> {
        let mut cache = self.cache.lock();
        let now = Instant::now();
        if let Some(known) = cache.known.get(&address).filter(|known| known.until > now) {
            return known.name.clone();
        }
        // The queue size is the lookup budget; this event gets no name either way.
        if self.requests.get_or_init(|| self.start_threads()).try_send(address).is_ok() {
            cache.put(address, None, now + UNKNOWN_FOR);
        }
        None
    }
}

impl NameCache {
    fn put(&mut self, address: IpAddr, name: Option<Arc<str>>, until: Instant) {
        if self.known.insert(address, Known { name, until }).is_none() {
            self.order.push_back(address);
        }
        if self.order.len() > NAMES_KEPT_MAX {
            self.order.pop_front().and_then(|oldest| self.known.remove(&oldest));
        }
    }
}

fn resolve_all(queue: &Receiver<IpAddr>, cache: &Mutex<NameCache>) {
    for address in queue {
        let name = dns_lookup::lookup_addr(&address).ok().filter(|name| name.parse::<IpAddr>().is_err());
        let name = name.map(|name| Arc::from(name.trim_end_matches('.')));
        let span = if name.is_some() { KNOWN_FOR } else { UNKNOWN_FOR };
        cache.lock().put(address, name, Instant::now() + span);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_is_bounded_and_evicts_the_oldest_entry() {
        let mut cache = NameCache::default();
        let address = |n: u32| IpAddr::from(n.to_be_bytes());
        let until = Instant::now() + KNOWN_FOR;
        for n in 0..=NAMES_KEPT_MAX as u32 {
            cache.put(address(n), Some("host.example".into()), until);
        }
        assert_eq!((cache.known.len(), cache.order.len()), (NAMES_KEPT_MAX, NAMES_KEPT_MAX));
        assert!(!cache.known.contains_key(&address(0)) && cache.known.contains_key(&address(1)));
    }

    #[test]
    fn a_name_is_known_once_it_was_found() {
        let names = Names::default();
        names.cache.lock().put([192, 0, 2, 1].into(), Some("gate.example".into()), Instant::now() + KNOWN_FOR);
        assert_eq!(names.name([192, 0, 2, 1].into()).as_deref(), Some("gate.example"));
    }
}
