//! One read of the bodies of one class: what is on this disk, and what to fetch together with a body that is not.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::Absence;
use vigil_crdt::body::{self, Salts};
use vigil_index::{BodySource, QueryError, SourceError, Supervisor};
use vigil_model::{BlockRef, BodyRef, Class, EventId, Records};
use vigil_query::PermittedQuery;

use super::fetch::Whereabouts;
use super::{LogReader, Lookup, unerased};
use crate::base::error::source_error;
use crate::crdt::cold_storage::FetchedData;
use crate::crdt::signed_bodies::{BlockId, ColdReads};
use crate::index::remote::Share;
use crate::index::search::source::{FoundEvent, Source};

/// With a body that is not here, this many blocks are fetched, or fewer with about this many bytes.
const AHEAD_BLOCKS: usize = 256;
const AHEAD_BYTES: u64 = 256 * 1024;
/// The size that is assumed for a body whose header is pruned.
const UNKNOWN_BYTES: u64 = AHEAD_BYTES / 16;

/// Which records the caller needs. Holders send the others as holes, like erased ones.
#[derive(Clone, Copy)]
pub(crate) enum Want<'a> {
    All,
    Events(&'a [EventId]),
    /// Those of which a query makes a row.
    Matching(&'a PermittedQuery),
    /// All, with their salts.
    Signed,
}

/// What a block has of one class.
#[derive(Clone)]
pub(crate) enum Body {
    /// The block has no body of the class.
    None,
    Records(Arc<Records>),
    /// Only for [`Want::Signed`].
    Signed(Salts, Arc<Records>),
    Absent(Absence),
}

impl Body {
    pub(super) fn event(&self, offset: u32) -> Lookup {
        match self {
            Body::None => Err(Absence::Unknown),
            Body::Records(records) | Body::Signed(_, records) => {
                FoundEvent::in_records(records, offset).ok_or(Absence::Unknown).and_then(unerased)
            }
            Body::Absent(absence) => Err(absence.clone()),
        }
    }
}

/// A short read. It must not be kept, because its events may be erased afterwards.
pub(crate) struct Reading<'a> {
    pub(super) reader: &'a LogReader,
    pub(super) class: Class,
    pub(super) want: Want<'a>,
    pub(super) cold_reads: ColdReads,
    pub(super) supervisor: &'a Supervisor,
    local: Source,
    /// Worked out when the first body is not here, and again when another one has left since.
    pub(super) whereabouts: Option<Arc<Whereabouts>>,
    /// Opened when the first body is needed from there, and again with new whereabouts.
    pub(super) cold: Option<Arc<FetchedData>>,
    /// The last answer of [`Reading::bodies`] to [`Reading::body`].
    fetched: BTreeMap<BlockId, Body>,
}

impl<'a> Reading<'a> {
    pub(crate) fn new(
        reader: &'a LogReader,
        class: Class,
        want: Want<'a>,
        cold_reads: ColdReads,
        supervisor: &'a Supervisor,
    ) -> Reading<'a> {
        let local = reader.source();
        let fetched = BTreeMap::new();
        Reading { reader, class, want, cold_reads, supervisor, local, whereabouts: None, cold: None, fetched }
    }

    /// The erased events that this read hides.
    pub(crate) fn hidden(&self) -> &Arc<vigil_node::HiddenEvents> {
        &self.local.hidden
    }

    /// Returns the body of a block. If it is not here, some of the `following` ones are fetched with it.
    pub(crate) fn body(
        &mut self,
        block: BlockId,
        following: impl Iterator<Item = BlockId>,
    ) -> Result<Body, QueryError> {
        if !self.has_fetched(block) {
            if let Ok(Some(body)) = self.stored(block) {
                return Ok(body);
            }
            let mut bytes = 0;
            let fitting = std::iter::once(block).chain(following).take(AHEAD_BLOCKS).take_while(|block| {
                let has_room = bytes < AHEAD_BYTES;
                bytes += self.size(*block);
                has_room
            });
            let blocks: Share = fitting.collect();
            self.fetched = self.bodies(&blocks)?;
        }
        Ok(self.fetched.get(&block).cloned().unwrap_or(Body::Absent(Absence::Unknown)))
    }

    /// Whether [`Reading::body`] has this block from its last request.
    pub(crate) fn has_fetched(&self, block: BlockId) -> bool {
        self.fetched.contains_key(&block)
    }

    /// Returns the body of each block. They must fit into one request to a holder.
    pub(crate) fn bodies(&mut self, blocks: &Share) -> Result<BTreeMap<BlockId, Body>, QueryError> {
        let mut bodies = BTreeMap::new();
        let mut elsewhere = BTreeMap::new();
        for block in blocks.blocks() {
            match self.stored(block) {
                Ok(Some(body)) => drop(bodies.insert(block, body)),
                Ok(None) => drop(elsewhere.insert(block, None)),
                Err(damage) => drop(elsewhere.insert(block, Some(damage.to_string()))),
            }
        }
        if !elsewhere.is_empty() {
            bodies.extend(self.fetch(elsewhere)?);
        }
        Ok(bodies)
    }

    /// Returns the number of records that the header lists; `None` if it lists none, or is not here.
    pub(crate) fn listed_records(&self, block: BlockId) -> Option<u32> {
        let signed = self.reader.store.header(self.place(block)?).ok()??;
        Some(signed.header.body(self.class)?.count)
    }

    /// Returns a body from this disk; `None` if it is not here.
    ///
    /// The header decides whether a block has a body, so one that vanishes during a read is never taken for none.
    #[expect(clippy::disallowed_methods, reason = "this is the reader")]
    pub(super) fn stored(&self, id: BlockId) -> Result<Option<Body>, SourceError> {
        let Some(block) = self.place(id) else { return Ok(None) };
        let store = &self.reader.store;
        let header = store.header(block).map_err(source_error)?;
        if header.is_some_and(|signed| signed.header.body(self.class).is_none()) {
            return Ok(Some(Body::None));
        }
        if !matches!(self.want, Want::Signed) {
            if self.reader.is_uncounted(id, self.supervisor.requester()) {
                return Ok(Some(Body::Absent(Absence::Lost)));
            }
            let records = self.local.records(BodyRef { block, class: self.class })?;
            return Ok(records.filter(|records| !records.is_empty()).map(Body::Records));
        }
        let Some((salts, records)) = store.body(block, self.class).map_err(source_error)? else { return Ok(None) };
        let hidden: Vec<u32> =
            self.local.hidden.of(block, self.class).into_iter().flat_map(|it| it.offsets()).collect();
        let (records, salts) = body::erase(&records, &salts, &hidden);
        Ok(Some(Body::Signed(salts, Arc::new(records))))
    }

    pub(super) fn place(&self, (log, seq): BlockId) -> Option<BlockRef> {
        Some(BlockRef { log: self.reader.store.log_number(&log)?, seq })
    }

    fn size(&self, block: BlockId) -> u64 {
        match self.place(block).map(|block| self.reader.store.header(block)) {
            Some(Ok(Some(signed))) => signed.header.body(self.class).map_or(0, |body| u64::from(body.raw_len)),
            _ => UNKNOWN_BYTES,
        }
    }
}
