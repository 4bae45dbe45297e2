//! Gets the bodies that are not on this disk from their holders or from cold storage, or finds out why it cannot.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::{Absence, Obstacle};
use vigil_crdt::StoreError;
use vigil_crdt::body::Salts;
use vigil_index::QueryError;
use vigil_index::wire::encode_query;
use vigil_model::ranges;
use vigil_model::{BlockRef, BodyRef, Class, LogId, NodeId, Records};
use vigil_query::TimeRange;

use super::reading::{Body, Reading, Want};
use super::{LogReader, signed_call};
use crate::base::calls::CallError;
use crate::base::error::source_error;
use crate::crdt::signed_bodies::{BlockId, ColdReads};
use crate::index::remote::{Gathered, Inventory, Lacking, Share};
use crate::index::search::records_call::{self, Wanted};

/// Where the bodies of one class are that this node lacks.
pub(crate) struct Whereabouts {
    inventory: Inventory,
    lacking: Lacking,
    expired: Share,
}

/// Where to look for one body.
#[derive(Clone, PartialEq)]
enum Lead {
    Holders,
    ColdStorage,
    /// Nowhere, because its header is pruned and nothing says that it had a body.
    NoBody,
    Nowhere(Absence),
}

/// The progress of one fetch.
#[derive(Default)]
struct Search {
    found: BTreeMap<BlockId, Body>,
    /// The blocks that are still looked for, each with the best explanation so far.
    open: BTreeMap<BlockId, Obstacle>,
}

impl Search {
    fn settle(&mut self, block: BlockId, body: Body) {
        if self.open.remove(&block).is_some() {
            self.found.insert(block, body);
        }
    }

    /// Notes why a block was not found. A failure says more than an absence, and the first one is nearest to home.
    fn explain(&mut self, block: BlockId, obstacle: Obstacle) {
        if let Some(known) = self.open.get_mut(&block).filter(|known| !matches!(known, Obstacle::Failed(_))) {
            *known = obstacle;
        }
    }

    fn open_among(&self, blocks: &Share) -> Share {
        blocks.blocks().filter(|block| self.open.contains_key(block)).collect()
    }
}

impl LogReader {
    pub(crate) fn whereabouts(&self, class: Class) -> Result<Whereabouts, StoreError> {
        let inventory = self.remote.inventory(class, None)?;
        let lacking = self.remote.lacking(&inventory, &TimeRange::ALL);
        let fates = self.retention.gaps.fates(&*self.store, &self.members, class, &TimeRange::ALL);
        let expired = fates.needless().collect();
        Ok(Whereabouts { inventory, lacking, expired })
    }
}

impl Whereabouts {
    /// Returns the seqs of a log whose bodies have expired or are lost.
    pub(crate) fn deleted(&self, log: &LogId) -> ranges::Ranges {
        let elsewhere = ranges::union(self.lacking.required.of(log), self.lacking.archived.of(log));
        let existing = ranges::subtract(&elsewhere, self.expired.of(log));
        ranges::subtract(self.inventory.absent.of(log), &existing)
    }
}

impl Reading<'_> {
    /// Looks for bodies that are not here. Each comes with the damage of this node's copy, if it has one.
    pub(super) fn fetch(
        &mut self,
        blocks: BTreeMap<BlockId, Option<String>>,
    ) -> Result<BTreeMap<BlockId, Body>, QueryError> {
        let whereabouts = self.whereabouts_of(blocks.keys())?;
        let mut search = Search::default();
        let mut held = Vec::new();
        let mut archived = Vec::new();
        for (block, damage) in blocks {
            let obstacle = match self.lead(&whereabouts, block, damage.is_some()) {
                Lead::Holders => {
                    held.push(block);
                    self.obstacle_before_asking(block)
                }
                Lead::ColdStorage => {
                    archived.push(block);
                    Obstacle::ColdStorageNotRead
                }
                Lead::NoBody => {
                    search.found.insert(block, Body::None);
                    continue;
                }
                Lead::Nowhere(absence) => {
                    search.found.insert(block, Body::Absent(absence));
                    continue;
                }
            };
            search.open.insert(block, damage.map_or(obstacle, Obstacle::Failed));
        }

        let lacking = Lacking { required: held.into_iter().collect(), archived: archived.into_iter().collect() };
        self.ask_holders(&lacking, &mut search)?;
        if self.reads_cold_storage() {
            self.read_cold_storage(&search.open_among(&lacking.archived), &mut search);
            self.ask_for_cold_storage(search.open_among(&lacking.archived), &mut search)?;
        }
        let absent = |(block, obstacle)| (block, Body::Absent(self.absence(block, obstacle)));
        search.found.extend(search.open.into_iter().map(absent));
        Ok(search.found)
    }

    /// Says why a body was found nowhere. After an accepted loss, nobody needs to wait for its holders.
    fn absence(&self, (log, seq): BlockId, obstacle: Obstacle) -> Absence {
        let control = self.reader.members.snapshot();
        let is_accepted_loss = ranges::containing(control.lost(&log, self.class), seq).is_some();
        let may_exist = matches!(obstacle, Obstacle::Failed(_));
        if is_accepted_loss && !may_exist { Absence::Lost } else { Absence::Unreachable(obstacle) }
    }

    /// Returns whereabouts that are no older than the moment at which these bodies left the disk.
    fn whereabouts_of<'b>(
        &mut self,
        mut blocks: impl Iterator<Item = &'b BlockId>,
    ) -> Result<Arc<Whereabouts>, QueryError> {
        if let Some(known) = &self.whereabouts
            && blocks.all(|(log, seq)| known.inventory.absent.contains(log, *seq))
        {
            return Ok(known.clone());
        }
        let whereabouts = Arc::new(self.reader.whereabouts(self.class).map_err(source_error)?);
        self.whereabouts = Some(whereabouts.clone());
        // It knows only the objects that existed when it was opened.
        self.cold = None;
        Ok(whereabouts)
    }

    fn lead(&self, whereabouts: &Whereabouts, block: BlockId, is_damaged: bool) -> Lead {
        let Whereabouts { inventory, lacking, expired } = whereabouts;
        let (log, seq) = (&block.0, block.1);
        let control = self.reader.members.snapshot();
        let has_header = inventory.counted(log).contains(&seq);
        let has_object = || ranges::containing(&control.archived(log, self.class), seq).is_some();
        if !control.readable(&self.reader.members.me(), &log.node).has(self.class) {
            Lead::Nowhere(Absence::Unknown)
        } else if expired.contains(log, seq) {
            Lead::Nowhere(Absence::Expired)
        } else if lacking.required.contains(log, seq) {
            Lead::Holders
        } else if lacking.archived.contains(log, seq) {
            Lead::ColdStorage
        } else if inventory.absent.contains(log, seq) {
            Lead::Nowhere(Absence::Lost)
        } else if (is_damaged || !has_header) && has_object() {
            Lead::ColdStorage
        } else if !has_header {
            Lead::Nowhere(Absence::Unknown)
        } else if is_damaged || self.listed_records(block).is_some() {
            // An undamaged one has arrived since it was looked for.
            Lead::Holders
        } else if self.place(block).is_some_and(|at| self.reader.store.pruned(at.log).transferable(seq).is_some()) {
            // Only its summary has reached this node.
            Lead::Nowhere(Absence::Expired)
        } else {
            Lead::NoBody
        }
    }

    /// Says why a body is missing if no holder sends it.
    fn obstacle_before_asking(&self, (log, seq): BlockId) -> Obstacle {
        let LogReader { remote, rows, members, store, .. } = self.reader;
        if remote.is_on() {
            return Obstacle::NoHolder;
        }
        // Replication brings the missing bodies of a class that this node follows.
        let is_followed = rows.interest.follows(&members.me(), &log.node).has(self.class);
        let is_dropped = |head: vigil_crdt::LogHead| head.dropped.get(&self.class).is_some_and(|it| it.contains(seq));
        let is_awaited = is_followed && !store.log_head(&log).is_some_and(is_dropped);
        if is_awaited { Obstacle::NoHolder } else { Obstacle::MembersNotAsked }
    }

    fn reads_cold_storage(&self) -> bool {
        match self.cold_reads {
            ColdReads::Never => false,
            ColdReads::LikeQueries => self.reader.cold_storage.is_in_every_query(),
            ColdReads::Always => true,
        }
    }

    fn ask_holders(&self, lacking: &Lacking, search: &mut Search) -> Result<(), QueryError> {
        let remote = &self.reader.remote;
        if lacking.is_empty() || !remote.is_on() {
            return Ok(());
        }
        let asked = lacking.all();
        let wanted = match self.want {
            Want::Signed => return self.ask_for_signed(lacking.clone(), ColdReads::Never, search),
            Want::All => Wanted::All,
            Want::Events(ids) => Wanted::Events(ids.iter().copied().collect()),
            Want::Matching(permitted) => {
                let is_author = |node: &NodeId| asked.iter().any(|(log, _)| log.node == *node);
                Wanted::Matching(encode_query(permitted, &is_author))
            }
        };
        let request = records_call::request(self.class, lacking.clone(), &wanted, self.supervisor);
        let mut gathered = remote.start(request).wait()?;
        for body in std::mem::take(&mut gathered.parts).into_iter().flat_map(|(_, bodies)| bodies) {
            search.settle((body.log, body.seq), Body::Records(body.records));
        }
        self.note_unsent(lacking, &gathered, search);
        Ok(())
    }

    /// Members may use different stores, so another one can have an object that this node's lacks.
    fn ask_for_cold_storage(&self, blocks: Share, search: &mut Search) -> Result<(), QueryError> {
        if blocks.is_empty() || !self.reader.remote.is_on() {
            return Ok(());
        }
        blocks.blocks().for_each(|block| search.explain(block, Obstacle::NoColdStorage));
        self.ask_for_signed(Lacking { required: blocks, archived: Share::default() }, ColdReads::Always, search)
    }

    fn ask_for_signed(&self, lacking: Lacking, cold: ColdReads, search: &mut Search) -> Result<(), QueryError> {
        let store = self.reader.store.clone();
        let request = signed_call::request(store, self.class, lacking.clone(), cold, self.supervisor);
        let mut gathered = self.reader.remote.start(request).wait()?;
        for (block, salts, records) in std::mem::take(&mut gathered.parts).into_iter().flat_map(|(_, bodies)| bodies) {
            search.settle(block, self.body_of(salts, records));
        }
        self.note_unsent(&lacking, &gathered, search);
        Ok(())
    }

    /// Deals with the asked blocks for which no body has come.
    fn note_unsent<T>(&self, asked: &Lacking, gathered: &Gathered<T>, search: &mut Search) {
        // A holder also answers for the bodies that have expired there.
        for block in asked.all().without(&gathered.unanswered).blocks() {
            search.settle(block, self.unlisted_or(block, Absence::Expired));
        }
        let failure = gathered.failures.iter().find(|(_, error)| **error != CallError::Unreachable);
        let Some((holder, error)) = failure else { return };
        let holder = self.reader.members.name(holder);
        for block in asked.required.common(&gathered.unanswered).blocks() {
            let obstacle = match error {
                // Every member is asked in the end, so this one need not be a holder.
                CallError::Unsupported if !matches!(self.want, Want::Signed) => continue,
                _ => Obstacle::Failed(format!("{holder}, which may hold the event, {error}")),
            };
            search.explain(block, obstacle);
        }
    }

    /// Reads those of the blocks that this node's own cold storage has.
    fn read_cold_storage(&mut self, blocks: &Share, search: &mut Search) {
        for block in blocks.blocks() {
            match self.archived(block) {
                Ok(Some(body)) => search.settle(block, body),
                Ok(None) => {}
                Err(why) => search.explain(block, Obstacle::Failed(why)),
            }
        }
    }

    /// Returns a body from this node's cold storage; `None` if it has none.
    pub(super) fn archived(&mut self, block: BlockId) -> Result<Option<Body>, String> {
        if self.cold.is_none() {
            self.cold = self.reader.cold_storage.open_for_lookup();
        }
        let Some(cold) = &self.cold else { return Ok(None) };
        let (log, seq) = block;
        let Some(number) = self.reader.store.log_number(&log).or_else(|| cold.log_number(&log)) else {
            return Ok(None);
        };
        let at = BodyRef { block: BlockRef { log: number, seq }, class: self.class };
        Ok(Some(match cold.body(at).map_err(|error| error.to_string())? {
            Some((salts, records)) => self.body_of(salts, records),
            // The object was read, or not needed.
            None => self.unlisted_or(block, Absence::Expired),
        }))
    }

    fn body_of(&self, salts: Salts, records: Records) -> Body {
        match self.want {
            Want::Signed => Body::Signed(salts, Arc::new(records)),
            _ => Body::Records(Arc::new(records)),
        }
    }

    /// Without its header, a block that nobody has a body for may never have had one.
    fn unlisted_or(&self, block: BlockId, absence: Absence) -> Body {
        if self.listed_records(block).is_some() { Body::Absent(absence) } else { Body::None }
    }
}
