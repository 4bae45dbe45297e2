//! Switches encryption on for the cluster, and says what it does not cover.

use vigil_backend::{ArchiveEncryption, ClusterFailure, EncryptArchive, FailureKind, fail};
use vigil_crdt::control::Control;
use vigil_encryption::shared_keys::{id_of, public_key};
use vigil_model::Hash;

use super::RecoveryKey;
use crate::crdt::cold_storage::ColdStorage;

impl ColdStorage {
    /// Switches encryption on, or confirms or replaces the recovery key.
    pub(crate) async fn switch_encryption_on(&self, order: &EncryptArchive) -> Result<(), ClusterFailure> {
        let Some(public) = Hash::from_hex(&order.recovery_key).filter(|key| public_key(&key.0).is_some()) else {
            let message = "`recovery_key` is not a public Ed25519 key in hexadecimal";
            return Err(fail(FailureKind::Invalid, "bad_recovery_key", message, "use: vigil archive encrypt"));
        };
        let known = RecoveryKey::of(&self.members.snapshot());
        match &known {
            None => self.rows.check_all_read_encrypted_objects()?,
            Some(known) if known.public != public && !order.replace => {
                let message =
                    format!("cold storage is already encrypted, with the recovery key {}", known.public.to_hex());
                let hint = "to use another one for new objects, add --replace, and keep both";
                return Err(fail(FailureKind::Conflict, "already_encrypted", &message, hint));
            }
            Some(_) => {}
        }
        self.admin.change(RecoveryKey::set(&public, known.as_ref())).await?;
        tracing::info!(recovery_key = public.to_hex(), "new objects in cold storage are encrypted");
        Ok(())
    }

    /// Returns `None` if encryption is off.
    pub(crate) fn encryption_status(&self, control: &Control) -> Option<ArchiveEncryption> {
        Some(ArchiveEncryption {
            recovery_key: RecoveryKey::of(control)?.public.to_hex(),
            key_id: self.current_key(control).map(|key| id_of(&key).to_hex()),
            plain_objects: self.encryption.census.lock().as_ref().map(|census| census.plain),
        })
    }

    /// Names the other recovery keys that the operator must keep.
    pub(crate) fn other_recovery_keys(&self) -> Vec<String> {
        let others = RecoveryKey::of(&self.members.snapshot()).map(|key| key.others).unwrap_or_default();
        others.iter().map(|key| format!("earlier objects may need the recovery key {}", key.to_hex())).collect()
    }

    /// Describes the members through which new objects may be readable although encryption is on.
    pub(crate) fn encryption_warnings(&self) -> Vec<String> {
        let control = self.members.snapshot();
        let Some(recovery_key) = RecoveryKey::of(&control) else { return Vec::new() };
        let mut warnings = Vec::new();
        for member in self.rows.members_without_encrypted_objects() {
            warnings.push(format!(
                "{} runs an earlier release, which cannot read encrypted objects and uploads its own unencrypted; \
                 upgrade or remove it",
                self.members.name(&member)
            ));
        }
        // An intruder on that member may have put in a key of their own.
        if !control.is_full(&recovery_key.set_on) {
            warnings.push(format!(
                "the recovery key was set on {}, which is no longer a full member; confirm that it is yours with: vigil \
                 archive encrypt --recovery-key FILE",
                self.members.name(&recovery_key.set_on)
            ));
        }
        warnings
    }
}
