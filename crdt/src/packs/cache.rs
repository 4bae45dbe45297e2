//! Caches decoded members of packs for readers that take one body after another, such as replication and index rebuilds.
//!
//! A member has records in most pieces, so decoding it alone costs a good part of decoding them all. But the cache
//! cannot hold a whole pack for each log. It holds *windows* of consecutive members instead.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use vigil_model::BodyRef;
use vigil_model::limits::PACK_BYTES_MAX;

use super::{PlainBody, StoredPack};

/// The most recently used windows, up to a total size, but at least one.
pub(crate) struct PackCache {
    /// The most recently used last.
    windows: VecDeque<Window>,
    bytes_max: usize,
    /// How often the cache was cleared.
    generation: u64,
}

struct Window {
    /// The first body of its pack.
    pack: BodyRef,
    bodies: Arc<[PlainBody]>,
    bytes: usize,
    /// Whether it was read since the last [`PackCache::release_unused`].
    is_in_use: bool,
}

/// A body that is not cached.
pub(crate) struct Miss {
    pack: BodyRef,
    seq: u64,
    /// How much to decode.
    window_bytes: usize,
    generation: u64,
}

impl Miss {
    /// Returns the numbers of the members to decode, or `None` if the body is no member.
    pub(crate) fn window(&self, pack: &StoredPack) -> Option<Range<usize>> {
        let count = pack.members.len();
        let number = pack.members.iter().position(|member| member.seq == self.seq)?;
        let windows = (pack.raw_len as usize).div_ceil(self.window_bytes).max(1);
        let len = count.div_ceil(windows);
        let start = number - number % len;
        Some(start..count.min(start + len))
    }
}

impl PackCache {
    pub(crate) fn new(bytes_max: usize) -> PackCache {
        PackCache { windows: VecDeque::new(), bytes_max, generation: 0 }
    }

    /// Returns a window with the member `seq` of a pack.
    pub(crate) fn get(&mut self, pack: BodyRef, seq: u64) -> Result<Arc<[PlainBody]>, Miss> {
        let has_body =
            |window: &Window| window.pack == pack && window.bodies.binary_search_by_key(&seq, |body| body.seq).is_ok();
        let position = self.windows.iter().rposition(has_body);
        let Some(mut window) = position.and_then(|position| self.windows.remove(position)) else {
            return Err(Miss { pack, seq, window_bytes: self.window_bytes(pack), generation: self.generation });
        };
        window.is_in_use = true;
        let bodies = window.bodies.clone();
        self.windows.push_back(window);
        Ok(bodies)
    }

    /// The first window of a pack is small. A reader that comes back for more gets its log's share of the cache.
    fn window_bytes(&self, pack: BodyRef) -> usize {
        let packs = || self.windows.iter().map(|window| window.pack);
        let logs: BTreeSet<_> = packs().chain([pack]).map(|pack| (pack.block.log, pack.class)).collect();
        // Windows that have been read stay for a while, so each log needs room for two.
        let share = self.bytes_max.max(2 * PACK_BYTES_MAX) / (2 * logs.len());
        if packs().any(|cached| cached == pack) { share } else { share.min(PACK_BYTES_MAX) }
    }

    /// Adds a window, unless the cache was cleared while it was read: it may then hold erased records.
    pub(crate) fn insert(&mut self, miss: &Miss, bodies: Arc<[PlainBody]>) {
        if miss.generation != self.generation {
            return;
        }
        let size =
            |body: &PlainBody| size_of::<PlainBody>() + body.records.bytes().len() + size_of_val(body.records.ends());
        self.windows.push_back(Window {
            pack: miss.pack,
            bytes: bodies.iter().map(size).sum(),
            bodies,
            is_in_use: true,
        });
        let mut bytes = 0;
        let fitting = self.windows.iter().rev().take_while(|window| {
            bytes += window.bytes;
            bytes <= self.bytes_max
        });
        let kept = fitting.count().max(1);
        self.windows.drain(..self.windows.len() - kept);
    }

    /// Drops the windows that nobody has read since the last call.
    pub(crate) fn release_unused(&mut self) {
        self.windows.retain_mut(|window| std::mem::take(&mut window.is_in_use));
    }

    pub(crate) fn clear(&mut self) {
        self.windows.clear();
        self.generation += 1;
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{BlockRef, Class, LogNumber, Records, SaltSeed};

    use super::*;

    #[test]
    fn a_window_is_released_once_it_has_not_been_read_for_a_whole_round() {
        let pack = |seq| BodyRef { block: BlockRef { log: LogNumber(0), seq }, class: Class::Logs };
        let mut cache = PackCache::new(1 << 20);
        for seq in [1, 2] {
            let Err(miss) = cache.get(pack(seq), seq) else { panic!("it is not cached yet") };
            cache.insert(
                &miss,
                [PlainBody { seq, seed: SaltSeed(Default::default()), records: Records::default() }].into(),
            );
        }
        cache.release_unused();
        assert!(cache.get(pack(1), 1).is_ok());
        cache.release_unused();
        assert!(cache.get(pack(1), 1).is_ok());
        assert!(cache.get(pack(2), 2).is_err());
    }
}
