//! Segments without files.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use super::Segment;
use super::head::Head;
use super::pages::{Extent, PageError, PageSink, PageSource};

/// The pages of a segment that has no file.
#[derive(Default)]
pub(super) struct MemoryPages(BTreeMap<u64, Arc<[u8]>>);

impl PageSink for MemoryPages {
    type Error = Infallible;

    fn write(&mut self, page: &[u8]) -> Result<Extent, Infallible> {
        let offset = self.0.len() as u64;
        self.0.insert(offset, page.into());
        Ok(Extent { offset, length: page.len() as u32 })
    }
}

impl PageSource for MemoryPages {
    fn page(&self, extent: Extent) -> Result<Arc<[u8]>, PageError> {
        self.0.get(&extent.offset).cloned().ok_or(PageError::Malformed)
    }
}

impl Head {
    pub(super) fn to_memory_segment(&self) -> Segment {
        let mut pages = MemoryPages::default();
        let Ok(layout) = self.write(&mut pages);
        Segment { file: 0, layout, pages: Arc::new(pages) }
    }
}

#[cfg(test)]
impl super::Index {
    /// Replaces all heads with segments in memory.
    pub(super) fn pack_heads(&mut self) {
        for id in self.heads() {
            if let Some(segment) = self.numberings[&id].head.as_deref().map(Head::to_memory_segment) {
                self.replace_head(id, segment);
            }
        }
    }
}
