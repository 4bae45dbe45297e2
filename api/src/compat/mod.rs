//! Query and alert APIs compatible with other products. Their ingest endpoints are in `inputs`.

pub(crate) mod alertmanager;
mod gaps;
mod gzip;
pub(crate) mod loki;
pub(crate) mod prometheus;
pub(crate) mod stream_labels;
pub(crate) mod victoria;
