//! Recipients: the addresses in a channel's settings, or the address of the one person that a notification is for.

use vigil_model::Hash;

use crate::Notice;

/// Maximum bytes of any address.
const ADDRESS_BYTES_MAX: usize = 255;

/// What the addresses of a kind of channel look like.
#[derive(Clone, Copy)]
pub(super) struct AddressForm {
    /// The setting that holds them.
    pub(super) key: &'static str,
    pub(super) example: &'static str,
    pub(super) is_valid: fn(&str) -> bool,
    /// How many the setting may hold.
    pub(super) most: usize,
}

impl AddressForm {
    /// For channels that hand a person's address to a program as it is.
    pub(super) const ANY: AddressForm = AddressForm { key: "address", example: "ann", is_valid: |_| true, most: 0 };

    pub(super) fn accepts(&self, address: &str) -> bool {
        let is_one_line = !address.chars().any(char::is_control);
        (1..=ADDRESS_BYTES_MAX).contains(&address.len()) && is_one_line && (self.is_valid)(address)
    }
}

/// Why a notification cannot be addressed. It never quotes the address, which is personal data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("this channel has a fixed destination, and cannot be addressed to a person")]
    Fixed,
    #[error("the address is not like {0}")]
    Malformed(&'static str),
    #[error("`{0}` is not set, so this channel only serves people's contact methods")]
    Missing(&'static str),
    #[error("the remaining recipients are no longer in the settings")]
    Removed,
}

/// Names a recipient in records, independently of the order of the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecipientKey(pub [u8; 4]);

impl RecipientKey {
    /// Returns the key of an address.
    pub fn of(address: &str) -> RecipientKey {
        let hash = Hash::of("vigil recipient v1", address.as_bytes());
        RecipientKey(std::array::from_fn(|at| hash.0[at]))
    }
}

/// Whom a channel can be addressed to.
#[derive(Default)]
pub(super) struct Recipients {
    /// `None` if its destination is fixed.
    pub(super) form: Option<AddressForm>,
    /// The addresses in its settings.
    pub(super) own: Vec<String>,
}

impl Recipients {
    pub(super) fn check(&self, address: &str) -> Result<(), AddressError> {
        let form = self.form.ok_or(AddressError::Fixed)?;
        if form.accepts(address) { Ok(()) } else { Err(AddressError::Malformed(form.example)) }
    }

    /// Returns the addresses that get this notification.
    pub(super) fn of<'a>(&'a self, notice: &'a Notice) -> Result<Vec<&'a str>, AddressError> {
        if let Some(address) = &notice.address {
            self.check(address)?;
            return Ok(vec![address]);
        }
        let mut addresses: Vec<&str> = self.own.iter().map(String::as_str).collect();
        if let Some(remaining) = &notice.remaining {
            addresses.retain(|address| remaining.contains(&RecipientKey::of(address)));
            if addresses.is_empty() {
                return Err(AddressError::Removed);
            }
        }
        Ok(addresses)
    }
}
