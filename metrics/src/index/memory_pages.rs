//! Segments without files, for tests.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use super::pages::{Extent, PageError, PageSink, PageSource};
use super::{Index, Segment};

/// The pages of a segment that has no file.
#[derive(Default)]
struct MemoryPages(BTreeMap<u64, Arc<[u8]>>);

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

impl Index {
    /// Replaces all heads with segments in memory.
    pub(super) fn pack_heads(&mut self) {
        for id in self.heads() {
            let mut pages = MemoryPages::default();
            if let Ok(Some(layout)) = self.write_head(id, &mut pages) {
                self.replace_head(id, Segment { file: 0, layout, pages: Arc::new(pages) });
            }
        }
    }
}
