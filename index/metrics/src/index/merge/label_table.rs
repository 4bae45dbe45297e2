//! The names and values of the labels in a merged segment, which a listing reads instead of all series.
//!
//! ```text
//! directory: for each name: sized name │ sized members │ extent
//! page:      for each value of a name: sized value │ sized members
//! ```

use std::collections::BTreeMap;

use vigil_model::Reader;
use vigil_model::ranges::{self, Ranges};

use super::{MemberFilter, encode_members};
use crate::SeriesKey;
use crate::format::put_sized;
use crate::index::{Extent, PageError, PageSink, PageSource};

/// The members that have each value of each label.
#[derive(Default)]
pub(super) struct LabelTable(BTreeMap<Vec<u8>, BTreeMap<Vec<u8>, Ranges>>);

impl LabelTable {
    pub(super) fn add(&mut self, key: SeriesKey<'_>, members: &Ranges) {
        for (name, value) in key.raw_labels() {
            match self.0.get_mut(name).and_then(|values| values.get_mut(value)) {
                Some(known) if known == members => {}
                Some(known) => *known = ranges::union(known, members),
                None => drop(self.0.entry(name.to_vec()).or_default().insert(value.to_vec(), members.clone())),
            }
        }
    }

    /// Returns the place of the directory.
    pub(super) fn write<S: PageSink>(self, sink: &mut S) -> Result<Extent, S::Error> {
        let mut directory = Vec::new();
        for (name, values) in self.0 {
            let mut page = Vec::new();
            for (value, members) in &values {
                put_sized(&mut page, value);
                put_sized(&mut page, &encode_members(members));
            }
            put_sized(&mut directory, &name);
            put_sized(&mut directory, &encode_members(&ranges::normalise(values.into_values().flatten().collect())));
            sink.write(&page)?.put(&mut directory);
        }
        sink.write(&directory)
    }
}

/// Visits the values of the label `wanted`, or without one all names.
pub(in crate::index) fn each_label(
    pages: &dyn PageSource,
    directory: Extent,
    wanted: Option<&str>,
    filter: &MemberFilter,
    visit: &mut dyn FnMut(&[u8]),
) -> Result<(), PageError> {
    let directory = pages.page(directory)?;
    let mut names = Reader(&directory);
    while let (Some(name), Some(members), Some(extent)) = (names.sized(), names.sized(), Extent::read(&mut names)) {
        match wanted {
            None if filter.admits(members) => visit(name),
            Some(wanted) if wanted.as_bytes() == name => {
                let page = pages.page(extent)?;
                let mut reader = Reader(&page);
                let values = std::iter::from_fn(|| reader.sized().zip(reader.sized()));
                values.filter(|(_, members)| filter.admits(members)).for_each(|(value, _)| visit(value));
            }
            _ => {}
        }
    }
    Ok(())
}
