//! Pages: the values in which the inventory is stored.
//!
//! A page is a byte with the version of the format, followed by [`Item`]s in the encoding of `postcard`.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::entry::{Digest, Entry, Stamped};
use crate::limits::{CHANGE_PAGES_MAX, PAGE_BYTES_LARGE, PAGE_BYTES_USUAL};

const VERSION: u8 = 1;

/// Some assets and erasures. A page never changes; it is replaced.
#[derive(Debug)]
pub struct Page {
    pub(crate) entries: Vec<Arc<Entry>>,
    pub(crate) erasures: Vec<Stamped<Digest>>,
    pub(crate) bytes: usize,
}

/// `E` is an entry, or a reference to one.
#[derive(Serialize, Deserialize)]
pub(crate) enum Item<E> {
    Asset(E),
    /// A name of an erased person.
    Erasure(Stamped<Digest>),
}

/// Why bytes are not a page.
#[derive(Debug, thiserror::Error)]
pub enum PageError {
    #[error("a newer release has written it")]
    Version,
    #[error("it is malformed: {0}")]
    Malformed(postcard::DeserializerError<postcard::UnexpectedEnd, std::convert::Infallible>),
}

impl Page {
    pub fn decode(bytes: &[u8]) -> Result<Page, PageError> {
        let mut rest = bytes.strip_prefix(&[VERSION]).ok_or(PageError::Version)?;
        let mut page = Page { entries: Vec::new(), erasures: Vec::new(), bytes: bytes.len() };
        while !rest.is_empty() {
            let (item, after) = postcard::take_from_bytes::<Item<Entry>>(rest).map_err(PageError::Malformed)?;
            match item {
                Item::Asset(entry) => page.entries.push(Arc::new(entry)),
                Item::Erasure(erasure) => page.erasures.push(erasure),
            }
            rest = after;
        }
        Ok(page)
    }
}

/// Encodes items as pages. These are small, unless that would make more than one change may write.
pub(crate) fn encode<'e>(items: impl Iterator<Item = Item<&'e Entry>>) -> Vec<Vec<u8>> {
    let encoded: Vec<Vec<u8>> =
        items.map(|item| postcard::to_vec(&item).expect("texts and numbers can be encoded")).collect();
    let bytes: usize = encoded.iter().map(Vec::len).sum();
    let full = (bytes / CHANGE_PAGES_MAX + 1).clamp(PAGE_BYTES_USUAL, PAGE_BYTES_LARGE);
    let mut pages: Vec<Vec<u8>> = Vec::new();
    for item in encoded {
        match pages.last_mut().filter(|page| page.len() <= full) {
            Some(page) => page.extend(item),
            None => pages.push([&[VERSION], item.as_slice()].concat()),
        }
    }
    pages
}
