//! `vigil encryption`: generates and rotates keys for encryption at rest.

use std::io::Write;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure};
use vigil_encryption::{EncryptionError, KeyRing, MasterKey};

use crate::Context;
use crate::args::template;
use crate::output::stdout;

/// Arguments of `vigil encryption`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil encryption key > /etc/vigil/disk.key\n  \
        vigil encryption rotate --data-dir /var/lib/vigil --key /etc/vigil/disk.key --new-key /etc/vigil/new.key\n  \
        vigil encryption renew --data-dir /var/lib/vigil --key /etc/vigil/disk.key\n",
    help_template = template()
)]
pub(crate) struct EncryptionArgs {
    #[command(subcommand)]
    action: EncryptionCommand,
}

#[derive(Debug, Subcommand)]
enum EncryptionCommand {
    /// Print a new random key
    Key,
    /// Replace the master key of a data directory; fast, because only the data keys are rewritten
    Rotate {
        #[command(flatten)]
        ring: Ring,
        /// File with the new master key
        #[arg(long, value_name = "FILE")]
        new_key: PathBuf,
    },
    /// Generate new data keys; data written from the next start on is encrypted with them
    Renew {
        #[command(flatten)]
        ring: Ring,
    },
}

/// A data directory and its master key.
#[derive(Debug, Args)]
struct Ring {
    /// The data directory
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// File with the current master key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
}

impl Ring {
    fn open(&self) -> Result<(KeyRing, MasterKey), Failure> {
        let key = read(&self.key)?;
        let ring = KeyRing::load(&self.data_dir, &key).map_err(|error| failure(&error))?;
        Ok((ring, key))
    }

    fn save(&self, ring: &KeyRing, key: &MasterKey) -> Result<(), Failure> {
        ring.save(&self.data_dir, key).map_err(|error| failure(&error))
    }
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: &EncryptionArgs) -> Result<Exit, Failure> {
    match &args.action {
        EncryptionCommand::Key => {
            let key = MasterKey::fresh().map_err(|error| failure(&error))?;
            let mut out = stdout();
            writeln!(out, "{}", key.to_hex())?;
            out.flush()?;
        }
        EncryptionCommand::Rotate { ring: args, new_key } => {
            let new = read(new_key)?;
            args.save(&args.open()?.0, &new)?;
            let note = format!("key {} opens {} from now on", new.fingerprint(), args.data_dir.display());
            context.style.note(&format!("{note}; give it to the node before its next start"));
        }
        EncryptionCommand::Renew { ring: args } => {
            let (mut ring, key) = args.open()?;
            let number = ring.renew().map_err(|error| failure(&error))?;
            args.save(&ring, &key)?;
            context.style.note(&format!("from the next start on, data keys {number} are used for new data"));
        }
    }
    Ok(Exit::Ok)
}

fn read(path: &Path) -> Result<MasterKey, Failure> {
    MasterKey::read(path).map_err(|error| failure(&error))
}

fn failure(error: &EncryptionError) -> Failure {
    Failure::new(Exit::Config, error.to_string())
}
