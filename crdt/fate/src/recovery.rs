//! Finds the bodies of an imported archive that retention has deleted, although the present rules would keep them.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::body::{self, Salts};
use vigil_crdt::control::{Control, ExpiredRange};
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{BlockError, LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyDigest, Class, LogId, Records, SignedHeader, Timestamp};

use crate::bodies::BodyInfo;
use crate::retention::Guards;
use crate::rules::{ClassRule, Rules};

/// What an import looks for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ImportScope {
    /// The bodies in the archive that have expired. What was dropped to make room is not worth asking the members for.
    Expired,
    /// All deleted bodies in the archive, and the expired ones of which it has only the headers.
    Deleted,
}

/// A body that retention has deleted here.
pub struct DeletedBody {
    pub log: LogId,
    pub seq: u64,
    /// Ends with `seq`, and includes the blocks before it that have no body of the class. Neighbours thus form one range.
    pub span: Range<u64>,
    pub digest: BodyDigest,
    /// `None` if the archive lacks it too.
    pub body: Option<WireBody>,
    /// Its events without the erased ones.
    pub events: u64,
}

impl DeletedBody {
    /// Returns its verified records; none if the archive lacks it.
    pub fn records(&self, store: &dyn LogStore) -> Result<Records, BlockError> {
        let (salts, records) = match &self.body {
            Some(WireBody::Encoded(bytes)) => store.decode(self.digest.class, bytes)?,
            Some(WireBody::Plain { seed, records }) => (Salts::Seed(*seed), records.clone()),
            None => return Ok(Records::new()),
        };
        body::verify(&self.digest, &records, &salts)?;
        Ok(records)
    }
}

/// The deleted bodies of some blocks, and the numbers of events in those that need no recovery.
#[derive(Default)]
pub struct Deletions {
    /// Sorted by log and seq.
    pub bodies: Vec<DeletedBody>,
    /// The present rules would delete them too.
    pub too_old: u64,
    pub recovered: u64,
    /// They were recovered, and their copies were deleted too. Which of those had been erased is no longer known.
    pub deleted_again: u64,
    /// The blocks with copies that only other members can have, each with the events of its original.
    pub copies_elsewhere: Vec<((LogId, u64), u64)>,
}

/// What has become of the copy of a recovered body.
enum CopyPlace {
    /// It is on this node or in cold storage.
    Kept,
    NotHere(u64),
    Gone,
}

/// The latest blocks of each log that had no body of a class. An import keeps it from one window to the next.
#[derive(Default)]
pub struct EmptyBlocks(BTreeMap<(LogId, Class), Range<u64>>);

impl EmptyBlocks {
    /// Takes in the next block of a log. Returns it together with the empty ones before it.
    fn extend(&mut self, signed: &SignedHeader, class: Class) -> Range<u64> {
        let seq = signed.header.seq;
        let empty = self.0.entry((signed.header.log, class)).or_default();
        let span = if empty.end == seq { empty.start..seq + 1 } else { seq..seq + 1 };
        *empty = if signed.header.body(class).is_some() { span.end..span.end } else { span.clone() };
        span
    }
}

/// What a node knows when it imports some blocks.
pub struct ImportView<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    /// The configured ones, since a rule that is still in its grace period will delete the events again.
    pub rules: &'a Rules,
    pub guards: &'a Guards,
    pub scope: ImportScope,
}

/// The seqs of one log whose bodies are neither here nor in cold storage.
#[derive(Default)]
struct Gone {
    expired: Ranges,
    /// Includes those that went to make room.
    deleted: Ranges,
}

impl ImportView<'_> {
    /// Judges the bodies of one class in the next blocks of an archive.
    pub fn deletions(&self, frames: &[BlockFrame], class: Class, empty: &mut EmptyBlocks) -> Deletions {
        let mut gone_by_log: BTreeMap<LogId, Gone> = BTreeMap::new();
        let mut deletions = Deletions::default();
        for frame @ &BlockFrame { log, seq, .. } in frames {
            let Some(signed) = &frame.header else { continue };
            let span = empty.extend(signed, class);
            let Some((digest, info)) = signed.header.body(class).zip(BodyInfo::of(&signed.header, class)) else {
                continue;
            };
            let body = frame.bodies.iter().find(|(of, _)| *of == class).map(|(_, body)| body);
            let gone = gone_by_log.entry(log).or_insert_with(|| self.gone(&log, class));
            let wanted = match (self.scope, body) {
                (ImportScope::Deleted, Some(_)) => &gone.deleted,
                (ImportScope::Deleted, None) | (ImportScope::Expired, Some(_)) => &gone.expired,
                (ImportScope::Expired, None) => continue,
            };
            let Some(wanted) = ranges::containing(wanted, seq).filter(|_| self.is_genuine(signed)) else { continue };
            // The headers of the empty blocks are not verified, so they must not make live bodies count as recovered.
            let span = span.start.max(wanted.start)..span.end;
            let erased = self.control.erasures().offsets(&log, seq, class).len() as u64;
            let events = info.records.saturating_sub(erased);
            let deleted = DeletedBody { log, seq, span, digest: *digest, body: body.cloned(), events };
            self.add(deleted, &info, &mut deletions);
        }
        deletions.bodies.sort_by_key(|body| (body.log, body.seq));
        deletions
    }

    fn add(&self, deleted: DeletedBody, info: &BodyInfo, deletions: &mut Deletions) {
        let events = if deleted.body.is_some() { deleted.events } else { 0 };
        if !self.would_keep(&deleted, info) {
            deletions.too_old += events;
            return;
        }
        let Some(copies) = self.control.copies_of(&deleted.log, deleted.digest.class, deleted.seq) else {
            deletions.bodies.push(deleted);
            return;
        };
        match self.find_copy(&deleted, info, &copies) {
            CopyPlace::Kept => deletions.recovered += events,
            CopyPlace::NotHere(seq) => deletions.copies_elsewhere.push(((copies.log, seq), events)),
            CopyPlace::Gone => deletions.deleted_again += events,
        }
    }

    fn rule(&self, class: Class) -> ClassRule {
        self.rules.classes.get(&class).copied().unwrap_or_default()
    }

    fn would_keep(&self, deleted: &DeletedBody, info: &BodyInfo) -> bool {
        let class = deleted.digest.class;
        if info.aged_from() >= self.rule(class).age.map_or(Timestamp::MIN, |age| self.guards.now().minus(age)) {
            return true;
        }
        if class == Class::Metrics || self.guards.may_protect(class, info).is_none() {
            return false;
        }
        // A damaged body fails the import when it is to be stored.
        deleted.records(self.store).map_or(true, |records| self.guards.protect(class, info, &records).is_some())
    }

    fn gone(&self, log: &LogId, class: Class) -> Gone {
        let Some(head) = self.store.log_head(log) else { return Gone::default() };
        let dropped = head.dropped.get(&class).cloned().unwrap_or_default();
        let everywhere = self.expired_everywhere(&head, class);
        let by_age = if self.rule(class).size.is_none() { dropped.by_rule() } else { Ranges::new() };
        // The blocks after a fork or the removal of their author do not count, whoever has them.
        let end = self.control.bound(log).into_iter().chain(self.control.fork(log).map(|fork| fork.seq())).min();
        // Those of a former cluster count on this node.
        let end = end.filter(|_| self.control.member(&log.node).is_some());
        let archived = self.control.archived(log, class);
        let gone = |here: Ranges| {
            ranges::clip(&ranges::subtract(&ranges::union(&here, &everywhere), &archived), 0..end.unwrap_or(u64::MAX))
        };
        Gone { expired: gone(by_age), deleted: gone(dropped.ranges()) }
    }

    fn expired_everywhere(&self, head: &LogHead, class: Class) -> Ranges {
        ranges::union(&self.control.expired(&head.log, class), &self.store.pruned(head.number).waived())
    }

    /// No record says which of the blocks has the copy of a body, so any with its times counts.
    fn find_copy(&self, original: &DeletedBody, info: &BodyInfo, copies: &ExpiredRange) -> CopyPlace {
        let &ExpiredRange { log, class, ref seqs } = copies;
        let Some(head) = self.store.log_head(&log).filter(|_| original.events > 0) else { return CopyPlace::Kept };
        // A copy that was deleted may have been recovered in its turn.
        let preserved = ranges::union(self.control.recovered(&log, class), &self.control.archived(&log, class));
        let expired = ranges::subtract(&self.expired_everywhere(&head, class), self.control.recovered(&log, class));
        let absent = ranges::union(&ranges::subtract(&head.absent_seqs(class), &preserved), &expired);
        if !ranges::touches(&absent, seqs) {
            return CopyPlace::Kept;
        }
        let may_be_copy = |copy: &BodyInfo| match original.events == info.records {
            true => copy.first <= info.first && info.last <= copy.last && copy.records >= info.records,
            false => copy.first <= info.last && info.first <= copy.last,
        };
        let unexpired = ranges::clip(&ranges::subtract(std::slice::from_ref(seqs), &expired), 0..head.seq + 1);
        let bodies = unexpired.into_iter().flatten().filter_map(|seq| BodyInfo::read(self.store, &head, class, seq));
        let is_stored = |copy: &BodyInfo| ranges::containing(&absent, copy.seq).is_none();
        match bodies.filter(may_be_copy).max_by_key(is_stored) {
            Some(copy) if is_stored(&copy) => CopyPlace::Kept,
            Some(copy) => CopyPlace::NotHere(copy.seq),
            None => CopyPlace::Gone,
        }
    }

    /// Whether a header is the one that this node has, or is signed by its author if this node has pruned it.
    fn is_genuine(&self, signed: &SignedHeader) -> bool {
        let Some(log) = self.store.log_number(&signed.header.log) else { return false };
        match self.store.header(BlockRef { log, seq: signed.header.seq }) {
            Ok(Some(stored)) => stored.hash == signed.hash,
            Ok(None) | Err(_) => signed.verify().is_ok(),
        }
    }
}

/// Takes those bodies out that no longer fit into `room` bytes. Storing them would make a size limit delete other events,
/// or the copies.
pub fn take_oversize(bodies: &mut Vec<DeletedBody>, mut room: u64) -> Vec<DeletedBody> {
    let is_oversize = |body: &mut DeletedBody| {
        let left = room.checked_sub(u64::from(body.digest.raw_len));
        room = left.unwrap_or(room);
        left.is_none()
    };
    bodies.extract_if(.., is_oversize).collect()
}

/// Returns the blocks of sorted bodies as a control record lists them.
pub fn spans<'b>(bodies: impl IntoIterator<Item = &'b DeletedBody>) -> Vec<ExpiredRange> {
    let mut spans: Vec<ExpiredRange> = Vec::new();
    for body in bodies {
        match spans.last_mut() {
            Some(last) if last.log == body.log && last.seqs.end == body.span.start => last.seqs.end = body.span.end,
            _ => spans.push(ExpiredRange { log: body.log, class: body.digest.class, seqs: body.span.clone() }),
        }
    }
    spans
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vigil_crdt::testing::{Author, records};

    use super::*;

    proptest! {
        /// Each block has a body of logs or not, and some of those are recovered.
        #[test]
        fn a_record_names_exactly_the_recovered_bodies_in_the_fewest_ranges(
            blocks in prop::collection::vec(prop::option::of(any::<bool>()), 1..24),
        ) {
            let mut author = Author::new(1, 1);
            let mut empty = EmptyBlocks::default();
            let mut recovered = Vec::new();
            for block in &blocks {
                let class = if block.is_some() { Class::Logs } else { Class::Audit };
                let signed = author.seal_all(vec![(class, records(0..1))]).header;
                let span = empty.extend(&signed, Class::Logs);
                if *block == Some(true) {
                    let digest = *signed.header.body(class).unwrap();
                    let seq = signed.header.seq;
                    recovered.push(DeletedBody { log: author.log(), seq, span, digest, body: None, events: 1 });
                }
            }
            let named: Ranges = spans(&recovered).into_iter().map(|range| range.seqs).collect();
            let bodies = Vec::from_iter((0..).zip(&blocks).filter_map(|(seq, block)| Some((seq, (*block)?))));
            for (seq, is_recovered) in &bodies {
                prop_assert_eq!(ranges::containing(&named, *seq).is_some(), *is_recovered);
            }
            prop_assert_eq!(named.len(), bodies.chunk_by(|a, b| a.1 == b.1).filter(|run| run[0].1).count());
        }
    }
}
