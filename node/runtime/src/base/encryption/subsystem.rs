//! The encryption subsystem: encrypts what was written before there was a key, and reports how far it is.

use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::Status;

use super::BodyEncryptor;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};

/// The text for `vigil status`.
pub(super) struct EncryptionProgress(Mutex<String>);

impl EncryptionProgress {
    pub(super) fn set(&self, text: impl Into<String>) {
        *self.0.lock() = text.into();
    }
}

pub(crate) struct Encryption {
    /// Set while there are plaintext bodies, until its worker takes it.
    encryptor: Option<BodyEncryptor>,
    progress: Arc<EncryptionProgress>,
}

impl Encryption {
    pub(crate) fn new(is_on: bool, encryptor: Option<BodyEncryptor>) -> Encryption {
        let text = match (is_on, &encryptor) {
            (false, _) => "off",
            (true, Some(_)) => "on, 0 % of what was there before",
            (true, None) => "on",
        };
        Encryption { encryptor, progress: Arc::new(EncryptionProgress(Mutex::new(text.to_owned()))) }
    }
}

impl Subsystem for Encryption {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let Some(encryptor) = self.encryptor.take() else { return Ok(()) };
        encryptor.start(self.progress.clone(), tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.storage.encryption.clone_from(&self.progress.0.lock());
    }
}
