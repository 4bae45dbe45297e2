//! The limits of models.

/// Models in a cluster.
pub const MODELS_MAX: usize = 10;
/// Versions that a model keeps. Every full member stores the file of each.
pub const VERSIONS_MAX: usize = 10;
/// Bytes of an ONNX file.
pub const FILE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Features of a version.
pub const FEATURES_MAX: usize = 128;
/// Bytes of a model's name, which is part of the names of its fields.
pub const NAME_BYTES_MAX: usize = 40;
/// Bytes of a model's document.
pub const DOCUMENT_BYTES_MAX: usize = 64 * 1024;
