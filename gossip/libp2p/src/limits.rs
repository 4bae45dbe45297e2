//! Limits of the transport: connections, streams and announcements.

/// Bytes of frames queued on one link. Beyond this the link is closed, because queued data could no longer be
/// distinguished from lost data. The replication state machine stays far below it.
pub const TRANSPORT_QUEUE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Transport events queued for the shell; beyond this, links and streams are not read.
pub const TRANSPORT_EVENTS_MAX: usize = 64;
/// Open pull responses per link; further ones are closed immediately.
pub const SERVINGS_PER_LINK_MAX: usize = 32;
/// Open calls to one member; further ones wait.
pub const CALLS_PER_LINK_MAX: usize = 32;
/// Streams to one member that stay open between calls; further ones are closed.
pub const CALL_STREAMS_IDLE_MAX: usize = 2;
/// Calls of one member that are being answered; further ones are refused. It is above the caller's own limit, because
/// a cancellation takes time to arrive.
pub const CALLS_SERVED_PER_LINK_MAX: usize = 48;
/// Calls of all members that are being answered; further ones are refused.
pub const CALLS_SERVED_MAX: usize = 256;
/// Bytes of the request of a call.
pub const CALL_REQUEST_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes of one reply to a call.
pub const CALL_REPLY_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of a request or reply in one frame. With its tag, that is the longest frame that is compressed.
pub const CALL_PART_BYTES: usize = 32 * 1024 - 1;
/// Parts of replies that are sent before the caller has read them. All calls of a link then fill at most half of the
/// connection's receive window.
pub const CALL_PARTS_UNREAD_MAX: usize = 16;
/// Open connections from non-members; further ones are closed.
pub const STRANGERS_MAX: usize = 32;
/// Open connections from non-members per IP address.
pub const STRANGERS_PER_ADDRESS_MAX: usize = 8;
/// Seconds that a non-member may stay connected.
pub const STRANGER_SECONDS: u64 = 10;
/// Bytes of a request or response at the join endpoint.
pub const JOIN_REQUEST_BYTES_MAX: usize = 64 * 1024;
/// Open connections per member, allowing for simultaneous dials and a relayed connection.
pub const CONNECTIONS_PER_MEMBER_MAX: u32 = 6;
/// Incoming connections that have not finished the handshake; further ones are dropped.
pub const HANDSHAKES_MAX: u32 = 256;
/// Bytes of one announcement that spreads by gossip; a larger one goes on the sync streams only.
pub const ANNOUNCEMENT_BYTES_MAX: usize = 2 * 1024;
/// Announcements queued for one peer; further ones are dropped, since they are only hints.
pub const ANNOUNCEMENTS_PER_PEER_MAX: usize = 512;
/// Addresses remembered and dialled for one member.
pub const MEMBER_ADDRESSES_MAX: usize = 16;

const _: () = assert!(STRANGERS_PER_ADDRESS_MAX < STRANGERS_MAX, "one address cannot close the join endpoint to all");
