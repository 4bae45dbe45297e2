//! Limits of the files that commands read.

use vigil_ingest::limits::{KEYED_REQUEST_BYTES_MAX, LINE_BYTES_MAX};

/// Bytes of a file of environment variables.
pub(crate) const ENV_FILE_BYTES_MAX: usize = 1024 * 1024;

/// Bytes of one batch that the CLI sends; small enough for a request with an idempotency key.
pub(crate) const CLIENT_BATCH_BYTES_MAX: usize = KEYED_REQUEST_BYTES_MAX / 2;

const _: () = assert!(
    CLIENT_BATCH_BYTES_MAX + LINE_BYTES_MAX <= KEYED_REQUEST_BYTES_MAX,
    "a batch and the line that fills it fit one keyed request"
);
/// Size of the schema in a Parquet file that is imported; enough for tens of thousands of columns.
pub(crate) const PARQUET_SCHEMA_BYTES_MAX: usize = 1 << 20;
