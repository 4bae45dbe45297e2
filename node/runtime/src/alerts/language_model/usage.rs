//! Keeps the day's token count in a file, so that a restart does not renew the budget.

use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use vigil_assistant::{DailyUsage, ModelError};
use vigil_data_dir::{ASSISTANT_USAGE_FILE, write_private};

pub(super) struct Usage {
    file: PathBuf,
    budget: u64,
    current: Mutex<DailyUsage>,
}

impl Usage {
    pub(super) fn load(data_dir: &Path, budget: u64) -> Usage {
        let file = data_dir.join(ASSISTANT_USAGE_FILE);
        let stored = std::fs::read(&file).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        let current = stored.unwrap_or_else(|error| {
            if error.kind() != io::ErrorKind::NotFound {
                tracing::warn!(%error, "cannot read {ASSISTANT_USAGE_FILE}; today's tokens are counted from zero");
            }
            DailyUsage::default()
        });
        Usage { file, budget, current: Mutex::new(current) }
    }

    pub(super) fn on(&self, day: i64) -> u64 {
        self.current.lock().on(day)
    }

    pub(super) fn reserve(&self, day: i64, tokens: u64) -> Result<(), ModelError> {
        let mut current = self.current.lock();
        let raised = current.reserving(day, tokens, self.budget)?;
        self.save(raised).map_err(|source| ModelError::Io { action: "record the use of tokens", source })?;
        *current = raised;
        Ok(())
    }

    pub(super) fn settle(&self, day: i64, reserved: u64, used: u64) {
        let mut current = self.current.lock();
        current.settle(day, reserved, used);
        if let Err(error) = self.save(*current) {
            tracing::warn!(%error, "cannot record the use of tokens; after a restart, the reservation counts instead");
        }
    }

    fn save(&self, usage: DailyUsage) -> io::Result<()> {
        write_private(&self.file, &serde_json::to_string(&usage)?).map_err(io::Error::other)
    }
}
