//! Limits of logs, control records and archives.

use vigil_model::limits::{DOCUMENT_BYTES_MAX, RECORD_BYTES_MAX};

/// Ranges of missing bodies per class and log. At the limit, a body that would split a range is not accepted before
/// those that precede it.
pub const MISSING_RANGES_MAX: usize = 1_024;

/// Bytes of a pack of class `logs`, unencoded. Merging or splitting one holds them in memory.
pub const LOGS_PACK_BYTES_MAX: usize = 32 << 20;
/// Consecutive blocks whose bodies of class `logs` can share a pack. A quiet node has only a few events in each.
pub const LOGS_PACK_BLOCKS_MAX: u64 = 4_096;
/// Bytes of one piece of a pack, unencoded. Larger ones compress better, but take longer to read a single event from.
pub const PIECE_BYTES_MAX: usize = 6 << 20;

/// Bytes of the records of a group of blocks on the wire, unencoded.
pub const GROUP_BYTES_MAX: usize = 512 << 10;
/// Blocks in such a group.
pub const GROUP_FRAMES_MAX: usize = 256;

/// Damaged items that a verification reports in detail; the rest are only counted.
pub const AUDIT_DAMAGES_MAX: usize = 1_000;
/// Blocks that a verification checks in one step; it can be stopped and resumed between steps.
pub const AUDIT_CLAIMS_MAX: usize = 64;

/// Bytes of a token's scope filter, which is stored in the control log of every node.
pub const TOKEN_FILTER_BYTES_MAX: usize = 4 * 1024;

/// Logs in a control record's list of seen heads, which omits implied ones. Further ones are left out; that makes the
/// record look older than it is, but no right depends on it.
pub const CONTROL_SEEN_MAX: usize = 1_024;
/// Logs listed by one removal. Every process start creates a log; beyond this, those with the most blocks are listed
/// and the others do not count.
pub const CONTROL_POSITIONS_MAX: usize = 6_144;
/// Earlier logs that one admission adopts.
pub const CONTROL_ADOPTED_MAX: usize = 1_024;
/// Members that the grants of one restricted member name.
pub const GRANTED_SITES_MAX: usize = 1_024;
/// Users that the grants of one restricted member name.
pub const GRANTED_USERS_MAX: usize = 1_024;
/// Events in one erasure control record; a larger request takes several records.
pub const ERASE_IDS_MAX: usize = 4_096;
/// Maximum number of places in one statement about what an erasure leaves.
pub const ERASURE_PLACES_MAX: usize = 64;
/// Bodies that contain the events of one erasure control record.
pub const ERASE_BODIES_MAX: usize = 2_048;
/// Bytes of a legal hold's filter, which is stored in the control log of every node.
pub const HOLD_FILTER_BYTES_MAX: usize = 4 * 1024;
/// Positions of one retention mark: a log and a class each.
pub const RETIRE_POSITIONS_MAX: usize = 2_048;
/// Ranges of blocks in one record about expired bodies.
pub const EXPIRE_RANGES_MAX: usize = 2_048;
/// Separate ranges of deleted bodies per log and class, between bodies that stay.
pub const DROPPED_RANGES_MAX: usize = 65_536;
/// Copies that a placement rule may ask for.
pub const COPIES_MAX: u8 = 16;
/// Cold storage objects that one control record lists.
pub const COLD_OBJECTS_PER_RECORD_MAX: usize = 512;
/// Bytes of one cold storage object: four times the configurable maximum.
pub const COLD_OBJECT_BYTES_MAX: u64 = 1 << 30;
/// Logs of one checkpoint; a node with more writes several.
pub const CHECKPOINT_POSITIONS_MAX: usize = 2_048;
/// Addresses of one member.
pub const CONTROL_ADDRESSES_MAX: usize = 8;
/// Characters in the name of a member or a token: one DNS label.
pub const NAME_BYTES_MAX: usize = 63;
/// Bytes of the reason of a removal.
pub const CONTROL_REASON_BYTES_MAX: usize = 1_024;
/// Members that restate a removal in their own logs, so that it outlives the log in which it was written.
pub const REMOVAL_WITNESSES: usize = 16;

/// Logs of one archive.
pub const ARCHIVE_LOGS_MAX: usize = 64 * 1024;
/// Bytes of an archive's manifest: the maximum number of logs with a few dozen hashes each.
pub const ARCHIVE_MANIFEST_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Upper bound for the seqs in an archive; practically unreachable.
pub const ARCHIVE_SEQ_MAX: u64 = 1 << 56;

/// Summaries of pruned headers in one log, of about 1 KiB each in memory. Beyond it, only existing ones grow.
pub const SUMMARIES_MAX: usize = 16_384;
/// Fewer consecutive headers are not worth a summary.
pub const PRUNE_RUN_MIN: u64 = 16;
/// The same for a waiver. It is lower, because a quiet node writes few blocks between two checkpoints.
pub const WAIVER_RUN_MIN: u64 = 4;
/// Upper bound for the seqs in a waiver; practically unreachable.
pub const WAIVER_SEQ_MAX: u64 = 1 << 40;
/// Waivers in one control record.
pub const WAIVERS_PER_RECORD_MAX: usize = 512;
/// The newest headers of a log are never pruned.
pub const PRUNE_NEWEST_KEPT: u64 = 8;
/// Rows that pruning reads while other writes wait.
pub const PRUNE_STEP_ROWS: usize = 2_048;

/// Bytes of all changes in one control record.
pub const DOCUMENTS_BYTES_MAX: usize = DOCUMENT_BYTES_MAX;
/// Documents in one control record.
pub const DOCUMENTS_MAX: usize = 256;
/// Bytes of a document's name.
pub const DOCUMENT_NAME_BYTES_MAX: usize = 128;

const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CONTROL_POSITIONS_MAX * 26 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a removal with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CONTROL_ADOPTED_MAX * 90 + 16 * 1024 <= RECORD_BYTES_MAX,
    "an admission with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + ERASE_BODIES_MAX * 64 + ERASE_IDS_MAX * 5 + 16 * 1024 <= RECORD_BYTES_MAX,
    "an erasure with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + RETIRE_POSITIONS_MAX * 59 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a retention mark with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + COLD_OBJECTS_PER_RECORD_MAX * 152 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a list of cold storage objects with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CHECKPOINT_POSITIONS_MAX * 90 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a checkpoint with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + DOCUMENTS_BYTES_MAX + DOCUMENTS_MAX * (DOCUMENT_NAME_BYTES_MAX + 8) + 16 * 1024
        <= RECORD_BYTES_MAX,
    "changes with all lists full are one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + WAIVERS_PER_RECORD_MAX * crate::Waiver::BYTES + 16 * 1024 <= RECORD_BYTES_MAX,
    "waivers with both lists full are one record"
);
