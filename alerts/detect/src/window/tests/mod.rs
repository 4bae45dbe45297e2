//! Verifies that window rules hold when they should, identically on every node and for any arrival order.

mod absence;
mod anomalies;
mod examples;
mod faults;
mod given;
mod limits;
mod orders;
mod records;
mod restarts;
mod rules;
mod sliding;
mod trial;
