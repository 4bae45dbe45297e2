//! The inventory of assets: hosts, users and services with an owner, a criticality and tags.
//!
//! The inventory is stored as [`Page`]s, each a value in the erasable store. An [`Inventory`] is the merge of all
//! current pages, so members with the same pages agree. Every change is a [`Rewrite`]: new pages that replace those
//! with the affected assets. If both sides of a partition rewrite a page, both results stay and are merged.

mod asset;
mod entry;
mod erasure;
mod inventory;
pub mod limits;
mod matching;
mod page;
mod plan;
pub mod table;
#[cfg(test)]
mod tests;

pub use asset::{Asset, AssetError, Criticality, Edit, Kind};
pub use erasure::Traces;
pub use inventory::{Filter, Inventory};
pub use matching::Affected;
pub use page::{Page, PageError};
pub use plan::{Outcome, Plan, PlanError, Rewrite};
