//! The Linux host: passes each step of an action to the module for its kind.

mod addresses;
mod command;
mod domains;
mod firewall;
mod processes;
mod quarantine;
mod services;
mod users;

use std::path::Path;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rustix::time::{ClockId, clock_gettime};
use serde::Deserialize;
use vigil_actions::executor::{Change, Clock, Executor, Host, Record, Target};
use vigil_actions::protocol::Protected;
use vigil_actions::settings::Settings;
use vigil_actions::{Action, PasskeyKey, Refusal, RefusalKind, Verb};
use vigil_model::Cause;
use vigil_passkeys::{Ceremony, Credential, Passkey};

use self::quarantine::Vault;
pub(crate) use self::users::group_id;
use crate::journal::JournalFile;

pub(crate) struct Linux {
    boot: String,
    journal: JournalFile,
    vault: Vault,
    running: Vec<(String, JoinHandle<Result<String>>)>,
}

/// A step of a reversible action. Each ends by reading from the host whether the action is in force.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Apply,
    Verify,
    Revert,
}

/// Opens the executor of a state directory. Returns `None` while another process uses it.
pub(crate) fn open(settings: &Settings) -> Result<Option<Executor<Linux>>> {
    let state = Path::new(&settings.state);
    let Some(journal) = JournalFile::lock(state)? else { return Ok(None) };
    let content = journal.read().with_context(|| format!("cannot read the journal in {}", settings.state))?;
    let boot =
        std::fs::read_to_string("/proc/sys/kernel/random/boot_id").context("cannot read the boot id in /proc")?;
    let host = Linux { boot: boot.trim().to_owned(), journal, vault: Vault::open(state)?, running: Vec::new() };

    let new_id = format!("{:016x}{:016x}", getrandom::u64()?, getrandom::u64()?);
    let mut executor = Executor::open(host, settings.clone(), content.records, new_id.clone());
    if content.is_damaged {
        executor.distrust_journal(new_id);
    }
    Ok(Some(executor))
}

/// Checks, without changing anything, that the host has what a kind of action needs.
pub(crate) fn check_ready(verb: Verb, settings: &Settings) -> Result<()> {
    let targets = &settings.targets;
    match verb {
        Verb::Block | Verb::Isolate => addresses::protected(settings).and_then(|_| firewall::has_table()).map(drop),
        Verb::BlockDomain => domains::check_ready(&targets.domain_list),
        Verb::Quarantine => targets.directories.iter().try_for_each(|path| quarantine::open_directory(path).map(drop)),
        Verb::DisableUser => command::tool(&["chage", "--help"]).map(drop),
        Verb::Restart => targets.services.iter().try_for_each(|service| services::inspect(service).map(drop)),
        Verb::Kill => Ok(()),
        Verb::Run => targets.programs.values().try_for_each(|program| command::check_trusted(&program.command)),
    }
}

pub(crate) fn passkey(key: &PasskeyKey) -> Passkey {
    Passkey {
        id: key.id.clone(),
        label: String::new(),
        host: key.host().to_owned(),
        algorithm: key.algorithm,
        public_key: key.public_key.clone(),
    }
}

impl Linux {
    /// Keeps the order, but neighbours that go to the firewall or to the same list of domains take one call.
    fn perform(&self, step: Step, changes: &[Change]) -> Vec<Result<bool, Cause>> {
        let belong_together = |one: &Change, next: &Change| {
            let verb = one.action.verb();
            matches!(verb, Verb::Block | Verb::BlockDomain) && verb == next.action.verb() && one.target == next.target
        };
        let mut results = Vec::with_capacity(changes.len());
        for batch in changes.chunk_by(belong_together) {
            match self.perform_batch(step, batch) {
                Ok(in_force) => results.extend(in_force.into_iter().map(Ok)),
                Err(error) => results.extend(vec![Err(cause(error)); batch.len()]),
            }
        }
        results
    }

    fn perform_batch(&self, step: Step, batch: &[Change]) -> Result<Vec<bool>> {
        let first = &batch[0];
        match (&first.action, &first.target) {
            (Action::Block { .. }, _) => firewall::block(step, batch),
            (_, Target::Isolation(open)) => Ok(vec![firewall::isolate(step, open, first)?]),
            (_, Target::Domain(list)) => domains::perform(step, list, batch),
            (Action::Quarantine { path, sha256: Some(hash) }, Target::File(facts)) => {
                Ok(vec![self.vault.item(path, hash, *facts).perform(step, first.has_failed)?])
            }
            (Action::DisableUser { user }, Target::User { uid, expiry }) => {
                Ok(vec![users::perform(step, user, *uid, expiry)?])
            }
            (action, _) => bail!("`{action}` cannot be reverted"),
        }
    }

    fn change(&self, step: Step, changes: &[Change]) -> Vec<Result<(), Cause>> {
        let confirm = |in_force| match (step, in_force) {
            (Step::Apply, false) => Err(Cause::new("the change was made, but is not in force")),
            (Step::Revert, true) => Err(Cause::new("the change was undone, but is still in force")),
            _ => Ok(()),
        };
        self.perform(step, changes).into_iter().map(|result| result.and_then(confirm)).collect()
    }
}

impl Host for Linux {
    fn name(&self) -> String {
        rustix::system::uname().nodename().to_string_lossy().into_owned()
    }

    fn clock(&self) -> Clock {
        let millis = |clock| {
            let time = clock_gettime(clock);
            time.tv_sec * 1_000 + time.tv_nsec / 1_000_000
        };
        Clock {
            wall_ms: millis(ClockId::Realtime),
            boot: self.boot.clone(),
            uptime_ms: millis(ClockId::Boottime).unsigned_abs(),
        }
    }

    fn protected(&mut self, settings: &Settings) -> Result<Vec<Protected>, Cause> {
        addresses::protected(settings).map_err(cause)
    }

    fn passkey_signed(&self, key: &PasskeyKey, challenge: &str, credential: &serde_json::Value) -> bool {
        let ceremony = Ceremony { origin: &key.origin, host: key.host(), challenge };
        Credential::deserialize(credential)
            .is_ok_and(|credential| ceremony.verify(&credential, &[passkey(key)]).is_some())
    }

    fn inspect(&mut self, action: &Action, settings: &Settings) -> Result<(Action, Target), Refusal> {
        inspect(action, settings)
            .map_err(|error| error.downcast().unwrap_or_else(|error| RefusalKind::Unavailable.because(cause(error))))
    }

    fn apply(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>> {
        self.change(Step::Apply, changes)
    }

    fn revert(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>> {
        self.change(Step::Revert, changes)
    }

    fn verify(&mut self, changes: &[Change]) -> Vec<Result<bool, Cause>> {
        self.perform(Step::Verify, changes)
    }

    fn resolves(&mut self, domain: &str) -> bool {
        domains::resolves(domain)
    }

    fn start(&mut self, id: &str, change: Change) {
        self.running.push((id.to_owned(), thread::spawn(move || run_once(&change))));
    }

    fn finished(&mut self) -> Vec<(String, Result<String, Cause>)> {
        let finished = self.running.extract_if(.., |(_, thread)| thread.is_finished());
        finished.map(|(id, thread)| (id, thread.join().expect("a panic ends the process").map_err(cause))).collect()
    }

    fn append(&mut self, records: &[Record]) -> Result<(), Cause> {
        for record in records {
            if let Record::Entry(entry) = record {
                let request = &entry.request;
                tracing::info!(
                    id = request.id,
                    requester = request.requester,
                    approved_by = ?entry.approved_by,
                    detail = entry.detail,
                    "{}: {}", request.action, entry.state
                );
            }
        }
        self.journal.append(records).map_err(journal_error)
    }

    fn rewrite(&mut self, records: &[Record]) -> Result<(), Cause> {
        self.journal.rewrite(records).map_err(journal_error)
    }
}

/// An error that is a [`Refusal`] is final. Any other may pass.
fn inspect(action: &Action, settings: &Settings) -> Result<(Action, Target)> {
    let target = match action {
        Action::Quarantine { path, .. } => return quarantine::inspect(path),
        Action::Kill { pid, .. } => return processes::inspect(*pid, &settings.targets.never_kill),
        Action::Block { .. } | Action::Isolate => Target::Plain,
        Action::BlockDomain { domain } => domains::inspect(domain, &settings.targets.domain_list)?,
        Action::DisableUser { user } => users::inspect(user)?,
        Action::Restart { service } => services::inspect(service)?,
        Action::Run { program, arguments } => {
            let program = settings.targets.programs.get(program).context("the program is not listed")?;
            command::check_trusted(&program.command).map_err(|error| RefusalKind::NotAllowed.because(cause(error)))?;
            let command = [program.command.as_slice(), arguments].concat();
            Target::Program { command, timeout_seconds: program.timeout.as_secs() }
        }
    };
    Ok((action.clone(), target))
}

fn run_once(change: &Change) -> Result<String> {
    match (&change.action, &change.target) {
        (Action::Kill { pid, .. }, _) => processes::kill(*pid, &change.action).map(|()| String::new()),
        (Action::Restart { service }, _) => services::restart(service).map(|()| String::new()),
        (_, Target::Program { command, timeout_seconds }) => {
            command::program(command, Duration::from_secs(*timeout_seconds))
        }
        (action, _) => bail!("`{action}` does not run in the background"),
    }
}

fn journal_error(error: std::io::Error) -> Cause {
    tracing::error!(%error, "cannot write the journal");
    Cause::new(format!("cannot write the journal: {error}"))
}

/// Only the message reaches the journal and the node, so it includes every cause.
fn cause(error: anyhow::Error) -> Cause {
    Cause::new(format!("{error:#}"))
}
