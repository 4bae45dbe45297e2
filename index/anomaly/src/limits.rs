//! Limits of what the detectors remember.

/// Values that a detector learns before it judges any.
pub const LEARNING: usize = 20;
/// Values that a new one is compared with: two weeks of five-minute buckets.
pub const HISTORY: usize = 4_032;
/// Members that it takes to form a peer group.
pub const PEERS_MIN: usize = 3;
/// Peer groups that are told apart.
pub const PEER_GROUPS_MAX: usize = 256;
/// Events that a member needs in a period for its mix to be judged.
pub const MIX_EVENTS_MIN: u64 = 10;
