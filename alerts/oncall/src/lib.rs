//! On-call schedules: who is on call when.
//!
//! A [`Schedule`] is read from the content of a document. Its layers and events each say who covers which times at
//! which level. The highest level wins, and overrides are applied last. Turns and repetitions are counted on the wall
//! clock, and only then converted to instants, so a clock change opens no gap.

mod error;
mod event;
pub mod feed;
mod form;
pub mod import;
mod layer;
pub mod limits;
mod overrides;
mod recurrence;
mod restriction;
mod schedule;
mod shifts;
mod swap;
mod time;

pub use error::{Invalid, ScheduleError};
pub use form::same_person;
pub use overrides::{Effect, Override};
pub use schedule::Schedule;
pub use shifts::Shift;
pub use swap::{SwapError, SwapSide};
pub use time::plus_days;
