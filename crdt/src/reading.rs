//! Reads bodies, whether they are stored singly or in packs.

use std::sync::Arc;

use vigil_columns::BodyData;
use vigil_model::{BodyRef, Records};

use crate::body::Salts;
use crate::engine::{Engine, Table};
use crate::error::BlockError;
use crate::packs::{self, PackError, PlainBody, StoredPack};
use crate::rows;
use crate::store::{EncodedBody, LogStore, StoreError};
use crate::stored::{self, Layout, StoredBody};
use crate::table_store::KeyedStore;

/// The result of reading the row of a body.
enum Found<T> {
    Single(T),
    /// The body is in the pack at this seq.
    InPack(u64),
}

impl<E: Engine> KeyedStore<E> {
    pub(crate) fn read_records(&self, at: BodyRef) -> Result<Option<(Salts, Records)>, StoreError> {
        let single = |body: &StoredBody<'_>| Ok((body.salts.clone(), body.records(self.codec)?));
        self.read_body(at, single, |first| self.member(at, first, |body| (body.seed.into(), body.records.clone())))
    }

    pub(crate) fn read_encoded(&self, at: BodyRef, layout: Layout) -> Result<Option<EncodedBody>, StoreError> {
        let encode = |body: &PlainBody| stored::encode(at.class, &body.records, &body.seed.into(), layout, self.codec);
        self.read_body(at, |body| body.to_layout(layout, self.codec), |first| self.member(at, first, encode))
    }

    pub(crate) fn read_erased(&self, at: BodyRef) -> Result<Option<Vec<u32>>, StoreError> {
        self.read_body(at, |body| Ok(body.erased()), |_| Ok(Vec::new()))
    }

    pub(crate) fn read_data(&self, at: BodyRef) -> Result<Option<BodyData>, StoreError> {
        let single = |body: &StoredBody<'_>| {
            if !body.is_columnar {
                return Ok(BodyData::Rows(Arc::new(body.records(self.codec)?)));
            }
            Ok(BodyData::Columns(Box::new(body.body_columns(at.block.seq, self.codec))))
        };
        let packed = |first| {
            let columns = self.read_head(at, first)?.columns(self.engine.clone());
            columns.member(at.block.seq).ok_or_else(|| self.corrupt_body(at, NOT_A_MEMBER))?;
            Ok(BodyData::Columns(Box::new(columns)))
        };
        self.read_body(at, single, packed)
    }

    /// Calls `single` with a body that has its own row, or `packed` with the first body of its pack.
    fn read_body<T>(
        &self,
        at: BodyRef,
        single: impl Fn(&StoredBody<'_>) -> Result<T, BlockError>,
        packed: impl Fn(BodyRef) -> Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        // A body looks damaged if its pack changes between two reads, or while it is being dropped. Only the second
        // attempt takes the lock, so that queries do not wait for the merger.
        let read = self.try_read_body(at, &single, &packed).or_else(|_| {
            let _bodies_stay = self.moving.read();
            self.try_read_body(at, &single, &packed)
        });
        read.or_else(|error| if self.is_dropped_on_disk(at) { Ok(None) } else { Err(error) })
    }

    fn try_read_body<T>(
        &self,
        at: BodyRef,
        single: impl FnOnce(&StoredBody<'_>) -> Result<T, BlockError>,
        packed: impl FnOnce(BodyRef) -> Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let parse = |row: &[u8]| {
            if let Some(first) = packs::pack_seq(at.block.seq, row) {
                return Ok(Found::InPack(first));
            }
            let body = StoredBody::parse(row)?;
            if body.class != at.class {
                return Err(BlockError::damaged(format!("it is a body of class {}", body.class)));
            }
            single(&body).map(Found::Single)
        };
        if self.state.read().is_absent(at.block, at.class) {
            return Ok(None);
        }
        let read = match self.read_row(at, at, parse) {
            Ok(Some(Found::Single(read))) => Ok(read),
            Ok(Some(Found::InPack(first))) => packed(packs::at_seq(at, first)),
            Ok(None) if !self.is_listed(at)? => return Ok(None),
            Ok(None) => Err(self.corrupt_body(at, "it is missing")),
            Err(error) => Err(error),
        };
        if read.is_err() {
            // Otherwise a cached pack would hide the damage from the check that precedes a repair.
            self.pack_cache.lock().clear();
        }
        read.map(Some)
    }

    /// Reads the row of the body `row_of`. Errors are attributed to `at`.
    fn read_row<T>(
        &self,
        at: BodyRef,
        row_of: BodyRef,
        read: impl FnOnce(&[u8]) -> Result<T, BlockError>,
    ) -> Result<Option<T>, StoreError> {
        let read = self.engine.read(Table::Body(at.class), &rows::block_key(row_of.block), read);
        let read = read.map_err(|error| self.engine_error(at.class.name(), at.block, error))?;
        read.transpose().map_err(|error| self.corrupt_body(at, error))
    }

    fn read_head(&self, at: BodyRef, first: BodyRef) -> Result<StoredPack, StoreError> {
        let read = self.read_row(at, first, |row| StoredPack::parse(first, row, self.codec))?;
        read.ok_or_else(|| self.corrupt_body(at, "its pack is missing"))
    }

    /// Reads one member of a decoded pack.
    fn member<T>(&self, at: BodyRef, first: BodyRef, read: impl FnOnce(&PlainBody) -> T) -> Result<T, StoreError> {
        let cached = self.pack_cache.lock().get(first, at.block.seq);
        let bodies = match cached {
            Ok(bodies) => bodies,
            Err(miss) => {
                let pack = self.read_head(at, first)?;
                let window = miss.window(&pack).ok_or_else(|| self.corrupt_body(at, NOT_A_MEMBER))?;
                let bodies: Arc<[PlainBody]> = match pack.bodies(self.engine(), window) {
                    Ok(bodies) => bodies.into(),
                    Err(PackError::Engine(error)) => return Err(self.engine_error(at.class.name(), at.block, error)),
                    Err(PackError::Damaged(error)) => return Err(self.corrupt_body(at, error)),
                };
                self.pack_cache.lock().insert(&miss, bodies.clone());
                bodies
            }
        };
        let found = bodies.binary_search_by_key(&at.block.seq, |body| body.seq);
        found.map(|number| read(&bodies[number])).map_err(|_| self.corrupt_body(at, NOT_A_MEMBER))
    }

    /// Whether the header lists the body.
    fn is_listed(&self, at: BodyRef) -> Result<bool, StoreError> {
        Ok(self.header(at.block)?.is_some_and(|signed| signed.header.body(at.class).is_some()))
    }

    /// A drop that failed may have stored its row and removed the bodies, without updating the in-memory state.
    fn is_dropped_on_disk(&self, at: BodyRef) -> bool {
        let key = rows::dropped_key(at.block.log, at.class);
        let stored = self.engine.read(Table::Meta, &key, |value| rows::get_dropped(&key, value));
        matches!(stored, Ok(Some(Some(dropped))) if dropped.contains(at.block.seq))
    }

    fn corrupt_body(&self, at: BodyRef, why: impl ToString) -> StoreError {
        self.corrupt(at.class.name(), at.block, why)
    }
}

const NOT_A_MEMBER: &str = "it is not in the pack that its row names";
