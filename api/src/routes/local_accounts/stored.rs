//! The credentials of a local account, as kept in the personal data store.
//!
//! Password, second factors and invitation are written separately, and the latest write of each wins. All carry a
//! generation that a reset revokes permanently, so writes of a partitioned node cannot revive the old credentials.

use serde::{Deserialize, Serialize};
use vigil_accounts::{Person, PersonId};
use vigil_passkeys::Passkey;
use vigil_signin::recovery_codes::Recovery;
use vigil_signin::totp::Totp;

use crate::http::failure::Failure;
use crate::routes::accounts::Accounts;

pub(super) const PASSWORD: &str = vigil_accounts::PASSWORD_TOPIC;
pub(super) const FACTORS: &str = vigil_accounts::FACTORS_TOPIC;
pub(super) const INVITATION: &str = "secret-invitation";

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Password {
    pub(super) generation: String,
    /// In PHC format.
    pub(super) hash: String,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Factors {
    pub(super) generation: String,
    pub(super) totp: Option<Totp>,
    pub(super) passkeys: Vec<Passkey>,
    pub(super) recovery: Recovery,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Invitation {
    pub(super) generation: String,
    pub(super) hash: String,
    pub(super) expires_ms: i64,
}

/// A local account that can sign in.
pub(super) struct Account {
    pub(super) id: PersonId,
    pub(super) name: String,
    pub(super) password: Password,
    pub(super) factors: Factors,
}

impl Account {
    /// Returns `None` if the user is disabled, has a company account, or has no valid password.
    pub(super) fn load(accounts: &Accounts, id: PersonId) -> Result<Option<Account>, Failure> {
        let Some(name) = accounts.directory().person(&id).filter(|person| person.is_active()).and_then(local_name)
        else {
            return Ok(None);
        };
        let (Some(password), Some(factors)) =
            (accounts.read::<Password>(id, PASSWORD)?, accounts.read::<Factors>(id, FACTORS)?)
        else {
            return Ok(None);
        };
        let is_valid =
            password.generation == factors.generation && !accounts.is_spent(id, &reset_mark(&password.generation));
        Ok(is_valid.then_some(Account { id, name, password, factors }))
    }

    pub(super) fn generation(&self) -> &str {
        &self.password.generation
    }

    pub(super) fn recovery_codes_left(&self, accounts: &Accounts) -> usize {
        self.factors.recovery.marks().filter(|mark| !accounts.is_spent(self.id, mark)).count()
    }

    /// Stores the factors. An account with a second factor needs a sign-in method that works on every node, so recovery
    /// codes are generated if none is left. They are returned only this once.
    pub(super) async fn save_factors(&mut self, accounts: &Accounts) -> Result<Vec<String>, Failure> {
        let mut codes = Vec::new();
        if self.factors.is_empty() {
            self.factors.recovery = Recovery::default();
        } else if self.recovery_codes_left(accounts) == 0 {
            codes = self.factors.recovery.renew()?;
        }
        accounts.write(self.id, FACTORS, &self.factors).await?;
        Ok(codes)
    }
}

impl Factors {
    pub(super) fn is_empty(&self) -> bool {
        self.totp.is_none() && self.passkeys.is_empty()
    }
}

/// Returns the login name if the account is local.
pub(super) fn local_name(person: &Person) -> Option<String> {
    person.profile.as_ref().filter(|profile| profile.external.is_none()).map(|profile| profile.name.clone())
}

/// Returns the mark that records a generation as revoked.
pub(super) fn reset_mark(generation: &str) -> String {
    format!("reset:{generation}")
}
