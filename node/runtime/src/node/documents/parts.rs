//! Stores a text that is too long for one control record, as a rule can be.
//!
//! The text is split into parts, each a separate document named by its hash. The version holds the list of these names
//! instead of the text. A node of an earlier release replicates all of it and shows the rule as broken.

use vigil_crdt::control::{Change, DocumentHistory};
use vigil_model::Hash;
use vigil_model::limits::DOCUMENT_BYTES_MAX;

const DOMAIN: &str = "vigil rule part v1";
const HEADER: &str = "# This rule is stored in parts, which this release of Vigil cannot read.\nparts:\n";

/// A text in parts.
pub(super) struct Split {
    /// What replaces the text.
    pub(super) list: String,
    /// They must be written before the list.
    pub(super) parts: Vec<Change>,
}

fn name_of(part: &[u8]) -> String {
    Hash::of(DOMAIN, part).to_hex()
}

pub(super) fn split(text: &str) -> Split {
    let part = |bytes: &[u8]| Change { document: name_of(bytes), bytes: bytes.into() };
    let parts: Vec<Change> = text.as_bytes().chunks(DOCUMENT_BYTES_MAX).map(part).collect();
    let list = parts.iter().fold(HEADER.to_owned(), |list, part| list + "- " + &part.document + "\n");
    Split { list, parts }
}

/// Reassembles the text from a list; `None` if `list` is any other text or a part is missing.
pub(super) fn join(list: &str, mut read: impl FnMut(&str) -> Option<DocumentHistory>) -> Option<String> {
    let mut text = Vec::new();
    for line in list.strip_prefix(HEADER)?.lines() {
        if text.len() >= vigil_detect::RULE_TEXT_BYTES_MAX {
            return None;
        }
        let name = line.strip_prefix("- ")?;
        let written = read(name)?;
        let (_, part) = written.changes().find(|(_, part)| name_of(part) == name)?;
        text.extend_from_slice(part);
    }
    String::from_utf8(text).ok()
}
