//! Limits of Windows Event Forwarding.

/// Bytes to which a machine is told to limit a batch, and to which it limits the list of subscriptions.
pub const ENVELOPE_BYTES: usize = 512_000;
/// Bytes of a request, both before and after decompression.
pub const REQUEST_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Events of a batch; several times as many as fit into [`ENVELOPE_BYTES`].
pub const BATCH_EVENTS_MAX: usize = 16 * 1024;
/// Bytes of a bookmark, which has an entry for each channel.
pub const BOOKMARK_BYTES_MAX: usize = 64 * 1024;
/// Subscriptions of a source.
pub const SUBSCRIPTIONS_MAX: usize = 32;
/// Channels of a subscription. Windows refuses more.
pub const CHANNELS_MAX: usize = 256;
/// Bytes of the queries of all subscriptions of a source. With the bookmarks, they must fit into [`ENVELOPE_BYTES`].
pub const QUERIES_BYTES_MAX: usize = 96 * 1024;
/// Terms of one XPath expression. Windows has been seen to refuse 22, and other programs stop at this number.
pub const XPATH_TERMS_MAX: usize = 20;
/// Machines of a source whose subscriptions are watched. Beyond that, the one that has been silent longest is forgotten.
pub const MACHINES_MAX: usize = 16 * 1024;
/// Warnings about the machines of a source. One more counts the rest.
pub const WARNINGS_MAX: usize = 10;
/// Machines that one warning names.
pub const NAMED_MACHINES_MAX: usize = 5;
/// Characters of a machine's reason for ending a subscription that a warning quotes.
pub const REASON_CHARS_MAX: usize = 200;
