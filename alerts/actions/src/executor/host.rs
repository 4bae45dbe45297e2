//! What the executor needs from a host. The program implements it for Linux, and the simulation for a faulty model.

use serde::{Deserialize, Serialize};
use vigil_model::Cause;

use super::Record;
use crate::protocol::{Context, Protected};
use crate::settings::{DomainList, Settings};
use crate::{Action, PasskeyKey, Refusal};

pub trait Host {
    fn name(&self) -> String;

    fn clock(&self) -> Clock;

    /// The host's own addresses, gateways and DNS servers, and where administrators are logged in from.
    fn protected(&mut self, settings: &Settings) -> Result<Vec<Protected>, Cause>;

    /// Whether the credential is this passkey's response to the challenge.
    fn passkey_signed(&self, key: &PasskeyKey, challenge: &str, credential: &serde_json::Value) -> bool;

    /// The precheck, which changes nothing. Returns the action with the identity that its target has now.
    fn inspect(&mut self, action: &Action, settings: &Settings) -> Result<(Action, Target), Refusal>;

    /// Applies reversible changes, or corrects their timeouts, and reads each back. Repeating this is harmless.
    fn apply(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>>;

    /// Undoes changes in the given order, however far they were applied, and reads each back.
    fn revert(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>>;

    /// Whether each reversible change is in force.
    fn verify(&mut self, changes: &[Change]) -> Vec<Result<bool, Cause>>;

    /// Whether the host's resolver gives a domain a real address. No answer in time counts as none.
    fn resolves(&mut self, domain: &str) -> bool;

    /// Starts an irreversible change in the background, so that it delays neither an expiry nor a stop.
    fn start(&mut self, id: &str, change: Change);

    /// Takes the ids and verified results of the changes that have finished. A success holds a program's output.
    fn finished(&mut self) -> Vec<(String, Result<String, Cause>)>;

    /// Adds records to the journal, and syncs it. After a crash it has all of them or none.
    fn append(&mut self, records: &[Record]) -> Result<(), Cause>;

    /// Replaces the journal atomically, and syncs it.
    fn rewrite(&mut self, records: &[Record]) -> Result<(), Cause>;
}

/// One reading of the host's clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clock {
    /// Milliseconds since 1970. They may jump in either direction.
    pub wall_ms: i64,
    /// Differs after every reboot.
    pub boot: String,
    pub uptime_ms: u64,
}

/// What applying or reverting an action takes. It is journalled, so that reverting depends on no setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Target {
    /// The action says it all.
    Plain,
    Domain(DomainList),
    File(FileFacts),
    /// `expiry` is the account's field in `/etc/shadow` before the action.
    User {
        uid: u32,
        expiry: String,
    },
    Process {
        program: String,
        uid: u32,
    },
    Program {
        command: Vec<String>,
        timeout_seconds: u64,
    },
    /// What stays reachable.
    Isolation(Context),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileFacts {
    pub bytes: u64,
    pub mode: u32,
    pub uid: u32,
    pub gid: u32,
    /// Seconds since 1970.
    pub modified: i64,
}

#[derive(Clone, Debug)]
pub struct Change {
    pub action: Action,
    pub target: Target,
    /// The timeout for the kernel: until the last action with this target ends.
    pub remaining_ms: u64,
    /// The action was never verified, so there may be nothing to undo.
    pub has_failed: bool,
}
