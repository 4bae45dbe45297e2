//! Public status pages.
//!
//! A [`Page`] is a document that names components and their checks. People add [`Post`]s, which never change and fold
//! into [`Notice`]s in any order. A [`View`] holds everything that the public may know, and [`render`] sees nothing
//! else. [`mail`] derives which mails are owed to [`Subscribers`], and which member sends them.

mod catalog;
mod draft;
mod history;
pub mod limits;
pub mod mail;
mod notice;
mod page;
mod periods;
mod recurrence;
pub mod render;
mod state;
mod subscribers;
mod time;
mod view;

pub use catalog::{Catalog, MaintenanceWindow, Obsolete};
pub use draft::{Draft, InvalidDraft};
pub use history::Day;
pub use notice::{Notice, Post, Stage};
pub use page::{Component, InvalidPage, Page, TextFault};
pub use periods::Period;
pub use recurrence::Recurrence;
pub use state::{Impact, State};
pub use subscribers::{Refusal, Subscribers, Subscription, subscriber_id};
pub use time::Moment;
pub use view::{ComponentView, Measurements, NoticeView, Situation, UpdateView, View};
