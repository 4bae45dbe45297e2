//! Tests of bundles, as checked without a node.

mod faults;
mod laws;
mod made;
mod size;
