//! Encodes descriptions: the type u8, and the sized family, help and unit. In a page, the sized members follow.

use vigil_model::Reader;

use crate::format::put_sized;
use crate::{Metadata, MetricType};

pub(super) fn put(page: &mut Vec<u8>, metadata: &Metadata) {
    page.push(metadata.metric_type as u8);
    for text in [&metadata.family, &metadata.help, &metadata.unit] {
        put_sized(page, text.as_bytes());
    }
}

pub(super) fn read(reader: &mut Reader<'_>) -> Option<Metadata> {
    let metric_type = *MetricType::ALL.get(usize::from(reader.u8()?))?;
    let mut text = || String::from_utf8(reader.sized()?.to_vec()).ok();
    Some(Metadata { metric_type, family: text()?, help: text()?, unit: text()? })
}

pub(super) fn put_in_page(page: &mut Vec<u8>, metadata: &Metadata, members: &[u8]) {
    put(page, metadata);
    put_sized(page, members);
}

pub(super) fn read_page(page: &[u8]) -> impl Iterator<Item = (Metadata, &[u8])> {
    let mut reader = Reader(page);
    std::iter::from_fn(move || Some((read(&mut reader)?, reader.sized()?)))
}
