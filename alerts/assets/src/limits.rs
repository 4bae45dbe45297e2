//! Limits of the inventory.

/// Assets in the inventory.
pub const ASSETS_MAX: usize = 250_000;
/// Bytes of a name, an alias, an owner or a tag.
pub const TEXT_BYTES_MAX: usize = 256;
/// Bytes of all aliases of an asset, and of all its tags.
pub const LIST_BYTES_MAX: usize = 8 * 1024;
/// Removed aliases or tags that an asset remembers; a member that was cut off meanwhile can bring earlier ones back.
pub const REMOVALS_MAX: usize = 256;
/// Days for which a deletion is remembered; a member that was cut off for longer can bring the asset back.
pub const DELETION_DAYS_MAX: i64 = 366;
/// Assets that an incident lists; the most critical ones are kept.
pub const AFFECTED_MAX: usize = 16;
/// Errors of a file that are listed; all are counted.
pub const FILE_ERRORS_MAX: usize = 100;
/// Bytes of one row of a file. Each cell of a row takes memory, even an empty one.
pub const ROW_BYTES_MAX: usize = 256 * 1024;
/// Lines of a file that may precede its header.
pub const TITLE_LINES_MAX: usize = 20;

/// Bytes at which a page is full. A change of one asset rewrites about this much.
pub const PAGE_BYTES_USUAL: usize = 16 * 1024;
/// The same in a large change. With one more asset, a page still fits in a value of the erasable store.
pub const PAGE_BYTES_LARGE: usize = 144 * 1024;
/// Pages that one change writes. One control record names them all, so they take effect together.
pub const CHANGE_PAGES_MAX: usize = 250;
