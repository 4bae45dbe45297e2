//! Moves actions through their states, and the host with them.
//!
//! ```text
//! Applying ─► Active ─► Reverting ─► Reverted        Applying ─► Done, Failed or Interrupted
//!     └───────────────► Reverting ─► Failed          (irreversible actions)
//! ```
//!
//! `Applying` and `Reverting` are saved before the host changes. Several actions may hold one target, which is released
//! when the last of them ends.

use std::cmp::Reverse;

use super::{Change, Entry, Executor, Host, Target, guards};
use crate::protocol::{Context, EndCause, State};
use crate::{Action, Verb};

/// The block stays, since the list may serve other machines, or a cache may be about to expire.
const STILL_RESOLVES: &str = "not effective here: this host's resolver still answers for the domain";
const NOT_ASKED: &str = "not verified yet: this host's resolver has not been asked";
/// Domains that are looked up at a time. Each can take a second, and all others wait.
const LOOKUPS_MAX: usize = 4;

/// Which active actions a review applies again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Restore {
    /// Those that the kernel has lost, through a reboot or a reload of the firewall.
    Missing,
    /// Also an isolation, whose exceptions depend on the settings.
    MissingAndIsolation,
}

impl<H: Host> Executor<H> {
    /// Saves the intents of accepted actions, and only then acts.
    pub(super) fn launch(&mut self, ids: Vec<String>) {
        if ids.is_empty() {
            return;
        }
        let (reversible, irreversible): (Vec<_>, Vec<_>) = ids.into_iter().partition(|id| self.is_reversible(id));
        if let Err(error) = self.journal.save(&mut self.host) {
            for id in reversible.iter().chain(&irreversible) {
                self.journal.set(id, State::Failed, format!("nothing was done: {error}"));
            }
            self.running -= irreversible.len();
            return;
        }
        self.apply(&reversible);
        for (id, change) in irreversible.iter().zip(self.changes(&irreversible)) {
            self.host.start(id, change);
        }
    }

    fn apply(&mut self, ids: &[String]) {
        if ids.is_empty() {
            return;
        }
        let changes = self.changes(ids);
        let mut failed = Vec::new();
        for (id, result) in ids.iter().zip(self.host.apply(&changes)) {
            match result {
                Ok(()) => self.journal.set(id, State::Active, String::new()),
                Err(error) => {
                    self.journal.set(id, State::Reverting(EndCause::Failure), error.to_string());
                    failed.push(id.clone());
                }
            }
        }
        self.ask_resolver(ids);
        self.save_or_retry_later();
        self.release(failed);
    }

    /// Notes for the first blocked domains whether the resolver follows the list. Later reviews ask for the others.
    fn ask_resolver(&mut self, ids: &[String]) {
        let active = ids.iter().map(|id| self.journal.entry(id)).filter(|entry| entry.state == State::Active);
        let blocks = active.map(|entry| &entry.request).filter(|request| request.action.verb() == Verb::BlockDomain);
        let domains: Vec<_> = blocks.map(|request| (request.id.clone(), request.action.target())).collect();
        for (id, domain) in domains.iter().take(LOOKUPS_MAX) {
            let detail = if self.host.resolves(domain) { STILL_RESOLVES } else { "" };
            self.journal.set(id, State::Active, detail.to_owned());
        }
        for (id, _) in domains.iter().skip(LOOKUPS_MAX) {
            if self.journal.entry(id).detail.is_empty() {
                self.journal.set(id, State::Active, NOT_ASKED.to_owned());
            }
        }
    }

    pub(super) fn collect_finished(&mut self) {
        for (id, result) in self.host.finished() {
            self.running -= 1;
            match result {
                Ok(output) => self.journal.set(&id, State::Done, output),
                Err(error) => self.journal.set(&id, State::Failed, error.to_string()),
            }
            self.save_or_retry_later();
        }
    }

    /// Ends the actions whose time is over, unless the kernel does that. It depends on no setting.
    pub fn end_overdue(&mut self) {
        let now = self.now();
        let is_overdue = |entry: &Entry| entry.ends_tick() <= now && !entry.request.action.verb().uses_firewall();
        self.end(self.journal.open_ids(is_overdue), EndCause::Expired);
    }

    /// Reverts those of the actions that are active, and tries again for those that are being reverted.
    pub(super) fn end(&mut self, mut ids: Vec<String>, cause: EndCause) {
        let is_in_force = |entry: &Entry| !entry.state.has_ended() && entry.request.action.verb().is_reversible();
        ids.retain(|id| self.journal.get(id).is_some_and(is_in_force));
        for id in &ids {
            if !matches!(self.journal.entry(id).state, State::Reverting(_)) {
                self.journal.set(id, State::Reverting(cause), String::new());
            }
        }
        self.release(ids);
    }

    /// Undoes actions in the state `Reverting`, the last applied first.
    fn release(&mut self, mut ids: Vec<String>) {
        if ids.is_empty() {
            return;
        }
        self.save_or_retry_later();
        ids.sort_by_key(|id| Reverse(self.journal.entry(id).order));
        ids.dedup();

        let mut unheld = Vec::new();
        let mut shortened = Vec::new();
        for (id, change) in ids.iter().zip(self.changes(&ids)) {
            if change.remaining_ms == 0 {
                unheld.push((id, change));
            } else if change.action.verb().uses_firewall() {
                shortened.push((id, change));
            } else {
                self.released(id, Ok(()));
            }
        }
        let (ids, changes): (Vec<_>, Vec<_>) = unheld.into_iter().unzip();
        for (id, result) in ids.into_iter().zip(self.host.revert(&changes)) {
            self.released(id, result);
        }
        let (ids, changes): (Vec<_>, Vec<_>) = shortened.into_iter().unzip();
        for (id, result) in ids.into_iter().zip(self.host.apply(&changes)) {
            self.released(id, result);
        }
        self.save_or_retry_later();
    }

    fn released(&mut self, id: &str, result: Result<(), vigil_model::Cause>) {
        let entry = self.journal.entry(id);
        let State::Reverting(cause) = entry.state else { return };
        let holder = self.journal.holder(&entry.request.action);
        let (state, detail) = match (result, cause, holder) {
            // The error that made the action fail says more than the one that follows from it.
            (Err(_), EndCause::Failure, _) => return,
            (Ok(()), EndCause::Failure, _) => (State::Failed, entry.detail.clone()),
            (Err(error), ..) => (entry.state, error.to_string()),
            (Ok(()), _, Some(other)) => {
                (State::Reverted(cause), format!("still in force through the action {}", other.request.id))
            }
            (Ok(()), EndCause::Protected, None) => (State::Reverted(cause), entry.detail.clone()),
            (Ok(()), ..) => (State::Reverted(cause), String::new()),
        };
        self.journal.set(id, state, detail);
    }

    /// Settles the actions that the last process left half done: completes those that took effect, and undoes the rest.
    pub(super) fn recover(&mut self) {
        let unfinished = self.journal.open_ids(|entry| entry.state == State::Applying);
        let (reversible, irreversible): (Vec<_>, Vec<_>) =
            unfinished.into_iter().partition(|id| self.is_reversible(id));
        for id in irreversible {
            self.journal.set(&id, State::Interrupted, "the executor ended meanwhile; check the host".to_owned());
        }
        let changes = self.changes(&reversible);
        let mut effective = Vec::new();
        for (id, found) in reversible.into_iter().zip(self.host.verify(&changes)) {
            if matches!(found, Ok(true)) && self.journal.entry(&id).ends_tick() > self.journal.head.tick {
                effective.push(id);
            } else {
                let detail = "the executor ended before the action was complete".to_owned();
                self.journal.set(&id, State::Reverting(EndCause::Failure), detail);
            }
        }
        self.apply(&effective);
    }

    /// Compares the active actions with the guard rails and the host, and retries failed reverts.
    pub(super) fn review(&mut self, restore: Restore) {
        self.reviewed_tick = self.now();
        self.end(self.journal.expired(), EndCause::Expired);
        self.mark_protected();
        self.release(self.journal.open_ids(|entry| matches!(entry.state, State::Reverting(_))));
        let revision = self.journal.head.revision;
        self.restore(restore);
        self.ask_resolver(&self.journal.open_ids(awaits_resolver));
        self.journal.forget();
        if self.journal.wants_checkpoint() || self.journal.head.revision != revision {
            self.save_or_retry_later();
        }
    }

    fn mark_protected(&mut self) {
        let active = self.journal.open_ids(|entry| entry.state == State::Active);
        if active.is_empty() {
            return;
        }
        // Without the host's addresses, the allowlist still applies.
        let known =
            Context { protected: self.host.protected(&self.settings).unwrap_or_default(), ..Context::default() };
        for id in active {
            let action = &self.journal.entry(&id).request.action;
            if let Err(refusal) = guards::check_protection(action, &self.settings, &known) {
                self.journal.set(&id, State::Reverting(EndCause::Protected), refusal.message);
            }
        }
    }

    fn restore(&mut self, restore: Restore) {
        let active = self.journal.open_ids(|entry| entry.state == State::Active);
        let changes = self.changes(&active);
        let found = self.host.verify(&changes);
        let mut missing = Vec::new();
        for ((id, change), found) in active.into_iter().zip(changes).zip(found) {
            let is_outdated = restore == Restore::MissingAndIsolation && change.action == Action::Isolate;
            // Files and accounts do not return by accident, so whoever brought them back is not overruled.
            let is_left_alone = matches!(change.action, Action::Quarantine { .. } | Action::DisableUser { .. });
            match found {
                Ok(true) if awaits_resolver(self.journal.entry(&id)) => {}
                Ok(true) if !is_outdated => self.journal.set(&id, State::Active, String::new()),
                Ok(_) if is_left_alone => {
                    self.journal.set(&id, State::Active, "not in force: it was undone on the host".to_owned());
                }
                Err(error) if is_left_alone => self.journal.set(&id, State::Active, format!("not verified: {error}")),
                _ => missing.push(id),
            }
        }
        let now = self.now();
        missing.retain(|id| self.journal.entry(id).ends_tick() > now);
        let changes = self.changes(&missing);
        for (id, result) in missing.iter().zip(self.host.apply(&changes)) {
            let detail = result.err().map(|error| format!("not in force: {error}"));
            self.journal.set(id, State::Active, detail.unwrap_or_default());
        }
    }

    /// What the host needs to know about each action. No time remains only if nothing holds its target.
    fn changes(&self, ids: &[String]) -> Vec<Change> {
        let now = self.journal.head.tick;
        let isolation = self.isolation();
        let change = |entry: &Entry| {
            let action = &entry.request.action;
            let target = match (action, &isolation) {
                (Action::Isolate, Some(isolation)) => isolation,
                _ => &entry.target,
            };
            let holder = self.journal.holder(action);
            Change {
                action: action.clone(),
                target: target.clone(),
                remaining_ms: holder.map_or(0, |holder| holder.ends_tick().saturating_sub(now).max(1)),
                has_failed: entry.state == State::Reverting(EndCause::Failure),
            }
        };
        ids.iter().map(|id| change(self.journal.entry(id))).collect()
    }

    /// A host has one isolation, whose exceptions are those of the latest action and the current allowlist.
    fn isolation(&self) -> Option<Target> {
        let holders =
            self.journal.open_for(&Action::Isolate).filter(|entry| !matches!(entry.state, State::Reverting(_)));
        let mut target = holders.max_by_key(|entry| entry.order)?.target.clone();
        if let Target::Isolation(open) = &mut target {
            open.protected.extend(guards::allowlist(&self.settings));
        }
        Some(target)
    }

    fn is_reversible(&self, id: &str) -> bool {
        self.journal.entry(id).request.action.verb().is_reversible()
    }

    /// A full disk must not keep a block in place. Receipts say what is not saved, and every review tries again.
    pub(super) fn save_or_retry_later(&mut self) {
        let _ = self.journal.save(&mut self.host);
    }
}

fn awaits_resolver(entry: &Entry) -> bool {
    [STILL_RESOLVES, NOT_ASKED].contains(&entry.detail.as_str())
}
