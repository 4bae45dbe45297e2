//! Node-local references to blocks and their parts.
//!
//! A log number abbreviates a [`crate::LogId`] within one data directory and never leaves it.

/// A log's short id in this node's store, assigned when the log is first seen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LogNumber(pub u32);

/// One block of one log, on this node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct BlockRef {
    pub log: LogNumber,
    pub seq: u64,
}

/// One body of a block, on this node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct BodyRef {
    pub block: BlockRef,
    pub class: crate::Class,
}
