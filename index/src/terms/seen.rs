//! Sets with which the collector skips what it has seen in the current body.

use vigil_model::bytes;

/// A lossy set of byte strings stored in an arena. It may report a known string as new, but never a new one as known,
/// which would hide a row from the index.
pub(super) struct Seen {
    slots: Vec<Slot>,
    round: u32,
    used: usize,
}

#[derive(Clone, Copy, Default)]
struct Slot {
    round: u32,
    hash: u32,
    start: u32,
    len: u32,
}

const SLOTS_MIN: usize = 1 << 10;
/// Maximum probes per lookup. Crafted collisions only weaken deduplication; they cannot slow it down.
const PROBES_MAX: usize = 16;

impl Seen {
    pub(super) fn new() -> Seen {
        Seen { slots: vec![Slot::default(); SLOTS_MIN], round: 1, used: 0 }
    }

    pub(super) fn forget(&mut self) {
        self.used = 0;
        match self.round.checked_add(1) {
            Some(round) => self.round = round,
            None => *self = Seen::new(),
        }
    }

    /// Whether `piece` is new. If so, it is recorded, and the caller must store it in the arena at `at`.
    #[inline]
    pub(super) fn is_new(&mut self, hash: u64, at: u32, piece: &[u8], arena: &[u8]) -> bool {
        let mask = self.slots.len() - 1;
        let tag = (hash >> 32) as u32;
        for probe in 0..PROBES_MAX {
            let slot = &mut self.slots[(hash as usize + probe) & mask];
            if slot.round != self.round {
                *slot = Slot { round: self.round, hash: tag, start: at, len: piece.len() as u32 };
                self.count();
                return true;
            }
            let same = slot.hash == tag && slot.len as usize == piece.len();
            if same && bytes::equal(&arena[slot.start as usize..][..piece.len()], piece) {
                return false;
            }
        }
        self.grow();
        true
    }

    #[inline]
    fn count(&mut self) {
        self.used += 1;
        if self.used * 2 > self.slots.len() {
            self.grow();
        }
    }

    /// Replaces the table with a larger, empty one. Known strings count as new once more, which is cheap.
    fn grow(&mut self) {
        const SLOTS_MAX: usize = 1 << 16;
        if self.slots.len() < SLOTS_MAX {
            *self = Seen { slots: vec![Slot::default(); self.slots.len() * 2], round: 1, used: 0 };
        }
    }
}

/// A cache of recent [word keys](super::Tokens::keys) or hashes. Like [`Seen`], it never reports a new one as known.
pub(super) struct Recent<T> {
    /// A key, or 0 for none.
    slots: Box<[T; RECENT_KEYS]>,
}

const RECENT_KEYS: usize = 1 << 13;

impl<T: Copy + Default + Eq + Into<u128>> Recent<T> {
    pub(super) fn new() -> Recent<T> {
        Recent { slots: Box::new([T::default(); RECENT_KEYS]) }
    }

    pub(super) fn forget(&mut self) {
        self.slots.fill(T::default());
    }

    /// Whether the key is new. If so, it is recorded.
    #[inline(always)]
    pub(super) fn is_new(&mut self, key: T) -> bool {
        let wide: u128 = key.into();
        let hash = (wide as u64 ^ ((wide >> 64) as u64).rotate_left(5)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let before = std::mem::replace(&mut self.slots[(hash >> (64 - RECENT_KEYS.ilog2())) as usize], key);
        (before != key) | (wide == 0)
    }
}
