//! Tests of rollouts, on a model of a cluster.

mod model;
mod properties;
mod scenarios;
