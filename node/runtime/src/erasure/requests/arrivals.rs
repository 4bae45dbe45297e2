//! Tells which bodies of metrics may share a numbering with those that a search is about, without reading any.

use vigil_fate::NUMBERING_TIME_MAX;
use vigil_index::SourceError;
use vigil_model::{BlockRef, Timestamp};
use vigil_query::{Filter, TimeRange};

use crate::base::error::source_error;
use crate::index::search::snapshot::Snapshot;
use crate::index::search::source::Source;

/// The bodies of metrics that have records of certain times.
pub(super) struct Arrivals<'a> {
    source: &'a Source,
    /// Sorted.
    bodies: Vec<BlockRef>,
}

impl<'a> Arrivals<'a> {
    pub(super) fn within(snapshot: &Snapshot<'a>, times: &TimeRange) -> Result<Arrivals<'a>, SourceError> {
        let postings = if times.from < times.to { snapshot.metric_postings(&Filter::All, times)? } else { Vec::new() };
        Ok(Arrivals { source: snapshot.source, bodies: postings.iter().map(|posting| posting.at.block).collect() })
    }

    /// Returns the first of them from `block` on, if it was sealed soon enough to be of the same numbering.
    pub(super) fn first_near(&self, block: BlockRef) -> Result<Option<BlockRef>, SourceError> {
        let next = self.bodies.get(self.bodies.partition_point(|body| *body < block));
        let Some(&next) = next.filter(|next| next.log == block.log) else { return Ok(None) };
        Ok(may_share_numbering(self.source, block, next)?.then_some(next))
    }
}

/// Whether two blocks of a log were sealed close enough together to be of the same numbering.
pub(super) fn may_share_numbering(source: &Source, earlier: BlockRef, later: BlockRef) -> Result<bool, SourceError> {
    Ok(match (sealed(source, earlier)?, sealed(source, later)?) {
        (Some(earlier), Some(later)) => later <= earlier.plus(NUMBERING_TIME_MAX),
        _ => true,
    })
}

fn sealed(source: &Source, block: BlockRef) -> Result<Option<Timestamp>, SourceError> {
    let signed = source.store.header(block).map_err(source_error)?;
    Ok(signed.map(|signed| signed.header.sealed.time()))
}
