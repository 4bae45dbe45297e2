//! How the log shows that audit events hold the encrypted data of users.

use vigil_crdt::control::Control;
use vigil_encryption::shared_keys::SharedKeys;

/// The field of the audit event that holds the encrypted value, in Base64.
pub(crate) const CIPHERTEXT: &str = "personal.ciphertext";

/// The keys with which that data is encrypted.
pub(crate) const KEYS: SharedKeys = SharedKeys { kind: "personal-key" };

/// Returns whether audit events may hold user data: the key is written before the first such event.
pub(crate) fn is_in_use(control: &Control) -> bool {
    !control.documents().of_kind(KEYS.kind).is_empty()
}
