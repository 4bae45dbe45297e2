//! Limits of gRPC messages.

/// Bytes of a request message, as sent and again after decompression.
pub const REQUEST_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of a request for health or reflection, which anyone may send. It holds one name.
pub(crate) const PUBLIC_REQUEST_BYTES_MAX: usize = 4 * 1024;
/// Bytes of events in a message of a stream, unless one event is larger. By default, clients refuse more than 4 MiB.
pub(crate) const STREAM_MESSAGE_BYTES_MAX: usize = 1024 * 1024;
