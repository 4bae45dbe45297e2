//! How the log shows that audit events hold the encrypted data of users.

use vigil_crdt::control::Control;

/// The field of the audit event that holds the encrypted value, in Base64.
pub(crate) const CIPHERTEXT: &str = "personal.ciphertext";

/// The kind of the documents that hold keys. Each is named `KEY-ID.NODE`.
pub(crate) const KEY_KIND: &str = "personal-key";

/// Returns whether audit events may hold user data: the key is written before the first such event.
pub(crate) fn is_in_use(control: &Control) -> bool {
    !control.documents().of_kind(KEY_KIND).is_empty()
}
