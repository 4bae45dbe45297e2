//! Bounds the memory of a listing, which may cover all series of all times.

use vigil_promql::StorageError;

use super::selected::TooLarge;
use crate::limits::LISTING_BYTES_MAX;

/// The memory of an item in a listing, besides its text.
const ITEM_OVERHEAD_BYTES: usize = 64;

#[derive(Default)]
pub(super) struct ListingBudget {
    used_bytes: usize,
}

impl ListingBudget {
    /// Accounts for an item, and returns whether it may be kept.
    pub(super) fn admits(&mut self, text_bytes: usize) -> bool {
        self.used_bytes = self.used_bytes.saturating_add(text_bytes + ITEM_OVERHEAD_BYTES);
        self.used_bytes <= LISTING_BYTES_MAX
    }

    /// Fails if any item was not admitted.
    pub(super) fn check(&self) -> Result<(), StorageError> {
        if self.used_bytes <= LISTING_BYTES_MAX { Ok(()) } else { Err(TooLarge.into()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listing_that_lacks_an_item_fails_as_too_large() {
        let mut budget = ListingBudget::default();
        assert!(budget.admits(LISTING_BYTES_MAX / 2) && budget.check().is_ok());
        assert!(!budget.admits(LISTING_BYTES_MAX / 2) && !budget.admits(0));
        assert!(budget.check().unwrap_err().is::<TooLarge>());
    }
}
