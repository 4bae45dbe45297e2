//! Verifies that episodes are independent of the arrival order of findings and agree with a naive implementation.

mod chains;
mod fixtures;
mod limits;
mod naive;
mod orders;
mod revisions;
mod vectors;
