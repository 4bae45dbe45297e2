//! User profiles. They are personal data, so they are kept in the erasable store.

use serde::{Deserialize, Serialize};

use crate::PersonId;

/// The store topic of a profile. A user exists from its first record on.
pub const PROFILE_TOPIC: &str = "profile";
/// The store topic of the ways in which a user is paged.
pub const CONTACTS_TOPIC: &str = "contacts";
/// The store topic of a local account's password hash.
pub const PASSWORD_TOPIC: &str = "secret-password";
/// The store topic of its second factors.
pub const FACTORS_TOPIC: &str = "secret-factors";

/// Maximum length of a name or e-mail address.
const CHARS_MAX: usize = 254;

/// A user's names and e-mail address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Profile {
    /// The login name.
    pub name: String,
    /// May be empty.
    pub full_name: String,
    /// May be empty.
    pub email: String,
    /// `None` for a local account.
    pub external: Option<External>,
}

/// A user's identity at an external identity provider.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct External {
    pub provider: String,
    /// The provider's stable identifier for the user.
    pub subject: String,
}

impl Profile {
    /// Validates a local profile. The error quotes none of its content.
    pub fn check(&self) -> Result<(), &'static str> {
        // ASCII only, so that no two login names look alike.
        let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.@+".contains(&byte);
        let begins_well = self.name.starts_with(|first: char| first.is_ascii_alphanumeric());
        if !begins_well || self.name.len() > CHARS_MAX || !self.name.bytes().all(fits) {
            return Err(
                "a login name has 1 to 254 ASCII letters, digits or `-_.@+`, and begins with a letter or digit",
            );
        }
        if self.name.parse::<PersonId>().is_ok() {
            return Err("a login name must not look like the id of a user");
        }
        if clean(&self.full_name) != self.full_name {
            return Err("a full name has at most 254 characters, and no control characters");
        }
        let is_address = self.email.split_once('@').is_some_and(|(user, host)| !user.is_empty() && !host.is_empty());
        if !self.email.is_empty() && (!is_address || self.email.contains(' ') || clean(&self.email) != self.email) {
            return Err("an e-mail address has the form name@host, and at most 254 characters");
        }
        Ok(())
    }

    /// Sanitizes a profile from a provider, which cannot be asked to correct it.
    #[must_use]
    pub fn cleaned(self) -> Profile {
        // A name that looks like an id could make a command act on the user with that id.
        let name = Some(clean(&self.name)).filter(|name| name.parse::<PersonId>().is_err()).unwrap_or_default();
        Profile { name, full_name: clean(&self.full_name), email: clean(&self.email), ..self }
    }
}

fn clean(text: &str) -> String {
    let changes_direction = |letter: char| matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.chars().filter(|letter| !letter.is_control() && !changes_direction(*letter)).take(CHARS_MAX).collect()
}
