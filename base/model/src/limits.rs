//! Limits of the record and block format, and the few that crates share which do not depend on each other.
//!
//! Every crate rebuilds when this file changes, so any other limit belongs in the `limits` module of the lowest crate
//! that needs it. Dependencies between limits are asserted at compile time, each with its reason.

/// Bytes of one record, encoded. The longest values of a larger event are cut.
pub const RECORD_BYTES_MAX: usize = 256 * 1024;
/// Fields in one record. Real events stay below 400; more indicates a broken producer.
pub const RECORD_FIELDS_MAX: usize = 2_000;
/// Bytes of one field name.
pub const FIELD_NAME_BYTES_MAX: usize = 512;
/// Nesting depth of objects and lists in one event; deeper events are rejected.
pub const NESTING_MAX: usize = 32;

/// Records in one block, across all classes. A block is sealed when it reaches this.
pub const BLOCK_RECORDS_MAX: usize = 1_024;
/// Bytes of one body, unencoded. A block is sealed when it reaches this.
pub const BODY_BYTES_MAX: usize = 256 * 1024;

/// Records in one frame, the run of consecutive records that the row layout of a body compresses as a unit.
pub const FRAME_RECORDS_MAX: usize = 64;
/// Bytes of one frame, unencoded; a single larger record has a frame to itself.
pub const FRAME_BYTES_MAX: usize = 64 * 1024;
/// Consecutive blocks whose bodies can be merged into one pack.
pub const PACK_BLOCKS_MAX: u64 = 256;
/// Records in one piece of a pack.
pub const PACK_RECORDS_MAX: usize = 16_384;
/// Bytes of one pack, unencoded. Only packs of class `logs` are larger; they are divided into pieces.
pub const PACK_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Bytes of header extensions.
pub const HEADER_EXTENSION_BYTES_MAX: usize = 4 * 1024;
/// Bytes of one signed header: its fixed part, six classes, extensions.
pub const HEADER_BYTES_MAX: usize = HEADER_EXTENSION_BYTES_MAX + 1024;

/// Bytes of one body as stored and transferred. Incompressible data grows slightly, and more so if records were erased
/// and the salts are stored individually.
pub const ENCODED_BODY_BYTES_MAX: usize = BODY_BYTES_MAX + 48 * 1024;
/// Bytes of one frame on a stream between two nodes; a block with its header is one frame.
pub const WIRE_FRAME_BYTES_MAX: usize = 1024 * 1024;

/// Records in one submission to the state machine; a request is split into submissions.
pub const SUBMISSION_RECORDS_MAX: usize = BLOCK_RECORDS_MAX;

/// Bytes of one address: a name of 253, a colon, a port; rounded up.
pub const ADDRESS_BYTES_MAX: usize = 264;
/// Addresses in one ticket.
pub const TICKET_ADDRESSES_MAX: usize = 4;

/// How far ahead another clock may be before it no longer advances ours.
pub const CLOCK_AHEAD_MAX_MS: u64 = 10 * 60 * 1000;
/// Events that an episode lists as evidence; all are counted.
pub const EPISODE_EVIDENCE_MAX: usize = 100;

/// Bytes of one change of a document, such as a rule with its text; a larger one is refused.
pub const DOCUMENT_BYTES_MAX: usize = 128 * 1024;

const _: () = assert!(RECORD_BYTES_MAX <= BODY_BYTES_MAX, "a record must fit in a body");
const _: () = assert!(
    HEADER_BYTES_MAX + 3 * ENCODED_BODY_BYTES_MAX <= WIRE_FRAME_BYTES_MAX,
    "a block of full bodies of three classes fits a frame; a node seals when all classes together are one body long"
);
const _: () = assert!(FRAME_RECORDS_MAX <= BLOCK_RECORDS_MAX, "a frame is a part of a body");
const _: () = assert!(
    BLOCK_RECORDS_MAX <= u16::MAX as usize,
    "a frame number of a block fits 16 bits even at one record a frame"
);
const _: () = assert!(PACK_RECORDS_MAX < u16::MAX as usize, "16 bits name every value of a pack, and the missing one");
const _: () = assert!(BODY_BYTES_MAX * 3 <= WIRE_FRAME_BYTES_MAX, "a full body of each class of data fits one frame");
