//! Limits of pattern mining.

/// Bytes of a shape. The rest of a longer message counts as one value.
pub const SHAPE_BYTES_MAX: usize = 1024;
/// Shapes that a query learns from. Rarer ones are matched against what it has learned.
pub const LEARNED_SHAPES_MAX: usize = 50_000;
