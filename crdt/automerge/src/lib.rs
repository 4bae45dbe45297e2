//! Collaboratively edited documents, computed from their Automerge changes.
//!
//! A document is a text with its history. An edit is an Automerge change based on the versions that its editor saw. Two
//! concurrent edits of one version produce two versions, which coexist until a third is based on both.
//! [`Document::merge`] computes its text.
//!
//! There is no randomness: an edit's actor is a hash of its content. So the same edit of the same version, made on two
//! nodes, is one change.
//!
//! Changes are stored in control records, and `change.rs` specifies their bytes. A version is named by the hash of its
//! change, which covers its history. Versions without a successor are the latest. An empty text marks the document as
//! deleted, and a later edit restores it.

mod change;
mod document;
mod edit;
mod merge;

pub use document::{Document, Version};
pub use edit::{Edit, EditError};
pub use merge::{Merge, Structure};
