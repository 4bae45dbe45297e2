//! The page with the descriptions of a segment: for each, its type u8 and its sized family, help and unit.

use vigil_model::Reader;

use crate::format::put_sized;
use crate::{Metadata, MetricType};

pub(super) fn put(page: &mut Vec<u8>, metadata: &Metadata) {
    page.push(metadata.metric_type as u8);
    for text in [&metadata.family, &metadata.help, &metadata.unit] {
        put_sized(page, text.as_bytes());
    }
}

pub(super) fn read_all(page: &[u8]) -> impl Iterator<Item = Metadata> {
    let mut reader = Reader(page);
    std::iter::from_fn(move || {
        let metric_type = *MetricType::ALL.get(usize::from(reader.u8()?))?;
        let mut text = || String::from_utf8(reader.sized()?.to_vec()).ok();
        Some(Metadata { metric_type, family: text()?, help: text()?, unit: text()? })
    })
}
