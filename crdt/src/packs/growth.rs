//! Chooses the small packs of logs that a new pack absorbs, so that a quiet node ends with few, large ones.
//!
//! The choice depends only on the rows before the new bodies, so it needs no state of its own.

use vigil_model::{BodyRef, Class, Reader};

use super::merge::{Candidate, Found};
use super::{StoredPack, at_seq, blocks_max, is_head, pack_seq, read_row};
use crate::engine::{Engine, Table};
use crate::rows;
use crate::stored::{self, Front};
use crate::table_store::KeyedStore;

/// A pack is absorbed only into this many times its size. That bounds how often an event is written again.
const GROWTH: usize = 4;
/// The most packs that are absorbed at once.
const ABSORBED_MAX: usize = 64;

/// A pack, or a single body.
struct Neighbour {
    first: BodyRef,
    last_seq: u64,
    /// Size of its records.
    bytes: usize,
}

impl<E: Engine> KeyedStore<E> {
    /// Returns the bodies that join the new ones from `first` to `last_seq`, which have `bytes` of records. They are whole
    /// packs, in ascending order. Returns `None` if one of them is damaged or has just changed.
    pub(super) fn absorbed(
        &self,
        first: BodyRef,
        last_seq: u64,
        mut bytes: usize,
        bytes_max: usize,
    ) -> Option<Vec<Candidate>> {
        if first.class != Class::Logs {
            return Some(Vec::new());
        }
        let earliest = last_seq.saturating_sub(blocks_max(first.class) - 1);
        let mut neighbours: Vec<Neighbour> = Vec::new();
        let mut largest = 0;
        let mut chosen = 0;
        while neighbours.len() < ABSORBED_MAX
            && let Some(neighbour) = self.neighbour_before(neighbours.last().map_or(first, |last| last.first), earliest)
            && bytes + neighbour.bytes <= bytes_max
        {
            bytes += neighbour.bytes;
            largest = largest.max(neighbour.bytes);
            neighbours.push(neighbour);
            if bytes >= GROWTH * largest {
                chosen = neighbours.len();
            }
        }
        let mut candidates = Vec::new();
        for neighbour in neighbours[..chosen].iter().rev() {
            candidates.extend(self.members_of(neighbour)?);
        }
        Some(candidates)
    }

    /// Returns what is stored right before a body, unless it begins before `earliest` or no pack may hold both.
    fn neighbour_before(&self, at: BodyRef, earliest: u64) -> Option<Neighbour> {
        let (key, row) = self.engine.last(Table::Body(at.class), Some(&rows::block_key(at.block))).ok()??;
        let last_seq = rows::parse_block_key(&key).filter(|last| last.log == at.block.log)?.seq;
        let first = at_seq(at, pack_seq(last_seq, &row).unwrap_or(last_seq));
        let is_absent = |seq| self.state.read().is_absent(at_seq(at, seq).block, at.class);
        if first.block.seq < earliest || stored::erased(&row) > 0 || (first.block.seq..at.block.seq).any(is_absent) {
            return None;
        }
        let front = read_row(self.engine(), first, |row| Front::parse(&mut Reader(row))).ok()??.ok()?;
        Some(Neighbour { first, last_seq, bytes: front.raw_len as usize })
    }

    /// Decodes the bodies from the very rows that it returns with them.
    fn members_of(&self, neighbour: &Neighbour) -> Option<Vec<Candidate>> {
        let first = neighbour.first;
        let read = |seq| read_row(self.engine(), at_seq(first, seq), <[u8]>::to_vec).ok().flatten();
        let head = read(first.block.seq)?;
        if !is_head(&head) {
            let Ok(Found::Candidate(single)) = self.find_candidate(first) else { return None };
            return (first.block.seq == neighbour.last_seq).then(|| vec![single]);
        }
        let pack = StoredPack::parse(first, &head, self.codec).ok()?;
        if pack.members.last()?.seq != neighbour.last_seq {
            return None;
        }
        let stubs = pack.members[1..].iter().map(|member| read(member.seq));
        let rows: Vec<Vec<u8>> = [Some(head)].into_iter().chain(stubs).collect::<Option<_>>()?;
        let bodies = pack.decode(pack.fragments_in(&rows), &pack.members).ok()?;
        Some(bodies.into_iter().zip(rows).map(|(body, row)| Candidate { body, row }).collect())
    }
}
