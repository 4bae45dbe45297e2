//! Compares secrets without leaking their content through timing.

use aws_lc_rs::constant_time::verify_slices_are_equal;

/// Compares two secrets in constant time.
pub fn is_same(one: &str, other: &str) -> bool {
    verify_slices_are_equal(one.as_bytes(), other.as_bytes()).is_ok()
}
