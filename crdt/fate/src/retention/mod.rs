//! Chooses the bodies that the rules of `retention` delete.
//!
//! A block stays while a hold or a keep rule protects one of its events; the blocks around it go regardless. When bodies
//! of its own logs expire by age, a node writes a retention mark, and all nodes delete them. `size` and `free_disk` affect
//! only the local copy.

mod guards;
mod outlook;
mod pass;
mod plan;
mod survey;
mod volumes;

pub use guards::Guards;
pub use outlook::{Outlook, Protector};
pub(crate) use pass::data_classes;
pub use pass::{ClusterView, Decision, RetentionPass, Retirement};
pub use survey::{Amount, Survey};
pub use volumes::Volumes;
