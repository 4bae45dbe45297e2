//! Tests of documents, steps and runs, the last in a simulated cluster.

mod again;
mod documents;
mod obstacles;
mod once;
mod outside;
mod steps;
mod trackers;
mod world;
