//! Cluster invariants, checked during the run and after it has settled.

mod complete;
mod converged;
mod done;
mod dropped;
mod durable;
mod erased;
mod forwarded;
mod membership;
mod placed;
mod responded;
mod retired;
mod stolen;

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::ranges::Ranges;
use vigil_model::{Class, Hash, LogId, RequestId};

use crate::cluster::fate::Sealed;
use crate::cluster::searching::OpenedSearch;
pub(crate) use converged::body;
use durable::Acknowledged;
pub(crate) use erased::{live, targets};
pub(crate) use retired::held_seqs;

/// The guarantees given so far, which the checks verify.
#[derive(Debug, Default)]
pub(crate) struct Promises {
    acknowledged: Vec<Acknowledged>,
    /// The hash of each block that honest nodes signed and made durable, by log and seq.
    signed: BTreeMap<(LogId, u64), Hash>,
    /// The seqs that the age rule of any node has deleted, by log and class.
    expired: BTreeMap<(LogId, Class), Ranges>,
    /// In the world `fate`.
    pub(crate) sealed: Sealed,
    pub(crate) searches: Vec<OpenedSearch>,
    /// The searches that each site has called done.
    done: BTreeSet<(RequestId, usize)>,
    /// Events whose erasure was requested, whether or not they were erased.
    requested: erased::Requested,
}
