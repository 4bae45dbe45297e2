//! A model of a host, whose executor can die before or after any write and any change.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use vigil_actions::executor::{Change, Clock, Host, Record, Target};
use vigil_actions::protocol::Protected;
use vigil_actions::settings::Settings;
use vigil_actions::{Action, PasskeyKey, Refusal};
use vigil_model::Cause;

#[derive(Default)]
pub(crate) struct Machine {
    /// The true time in milliseconds, which the executor never sees.
    pub(crate) now: u64,
    pub(crate) clock: Clock,
    pub(crate) disk: Vec<Record>,
    /// The effects in force, each with the time at which the kernel ends it.
    pub(crate) effects: BTreeMap<Action, u64>,
    /// Every change ever made, as `+action` or `-action`.
    pub(crate) changes: Vec<String>,
    pub(crate) started: Vec<String>,
    /// Applying these takes effect, but reports an error.
    pub(crate) failing: BTreeSet<Action>,
    pub(crate) is_disk_full: bool,
    pub(crate) rewrites: usize,
    pub(crate) steps: usize,
    pub(crate) crash_at: Vec<usize>,
    /// Nothing that a dead executor does reaches the host.
    pub(crate) is_dead: bool,
}

pub(crate) struct Process {
    pub(crate) machine: Rc<RefCell<Machine>>,
    pub(crate) running: Vec<String>,
}

impl Machine {
    pub(crate) fn pass(&mut self, millis: u64) {
        self.now += millis;
        self.clock.uptime_ms += millis;
        self.clock.wall_ms += millis as i64;
        self.effects.retain(|_, until| *until > self.now);
    }

    pub(crate) fn reboot(&mut self, down_ms: u64) {
        self.pass(down_ms);
        self.clock.boot.push('+');
        self.clock.uptime_ms = 0;
        self.effects.retain(|action, _| !action.verb().uses_firewall());
    }

    fn step(&mut self, change: impl FnOnce(&mut Machine)) -> Result<(), Cause> {
        self.is_dead |= self.crash_at.contains(&self.steps);
        if self.is_dead {
            self.crash_at.retain(|step| *step != self.steps);
            return Err(Cause::new("dead"));
        }
        self.steps += 1;
        change(self);
        Ok(())
    }

    fn write(&mut self, write: impl FnOnce(&mut Machine)) -> Result<(), Cause> {
        if self.is_disk_full { Err(Cause::new("the disk is full")) } else { self.step(write) }
    }

    fn apply(&mut self, Change { action, remaining_ms, .. }: &Change) -> Result<(), Cause> {
        self.step(|machine| {
            let until = if action.verb().uses_firewall() { machine.now + remaining_ms } else { u64::MAX };
            machine.effects.insert(action.clone(), until);
            machine.changes.push(format!("+{action}"));
        })?;
        if self.failing.contains(action) { Err(Cause::new("half done")) } else { Ok(()) }
    }

    fn revert(&mut self, Change { action, target, .. }: &Change) -> Result<(), Cause> {
        self.step(|machine| {
            if !matches!(target, Target::User { expiry, .. } if expiry == "disabled") {
                machine.effects.remove(action);
            }
            machine.changes.push(format!("-{action}"));
        })
    }
}

impl Host for Process {
    fn name(&self) -> String {
        "web-1".to_owned()
    }

    fn clock(&self) -> Clock {
        self.machine.borrow().clock.clone()
    }

    fn protected(&mut self, _: &Settings) -> Result<Vec<Protected>, Cause> {
        Ok(Vec::new())
    }

    fn passkey_signed(&self, _: &PasskeyKey, _: &str, _: &serde_json::Value) -> bool {
        false
    }

    fn inspect(&mut self, action: &Action, _: &Settings) -> Result<(Action, Target), Refusal> {
        let expiry = if self.machine.borrow().effects.contains_key(action) { "disabled" } else { "" };
        let target = match action {
            Action::DisableUser { .. } => Target::User { uid: 1_000, expiry: expiry.to_owned() },
            _ => Target::Plain,
        };
        Ok((action.clone(), target))
    }

    fn apply(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>> {
        changes.iter().map(|change| self.machine.borrow_mut().apply(change)).collect()
    }

    fn revert(&mut self, changes: &[Change]) -> Vec<Result<(), Cause>> {
        changes.iter().map(|change| self.machine.borrow_mut().revert(change)).collect()
    }

    fn verify(&mut self, changes: &[Change]) -> Vec<Result<bool, Cause>> {
        changes.iter().map(|change| Ok(self.machine.borrow().effects.contains_key(&change.action))).collect()
    }

    fn resolves(&mut self, _: &str) -> bool {
        false
    }

    fn start(&mut self, id: &str, _: Change) {
        let _ = self.machine.borrow_mut().step(|machine| machine.started.push(id.to_owned()));
        self.running.push(id.to_owned());
    }

    fn finished(&mut self) -> Vec<(String, Result<String, Cause>)> {
        self.running.drain(..).map(|id| (id, Ok(String::new()))).collect()
    }

    fn append(&mut self, records: &[Record]) -> Result<(), Cause> {
        self.machine.borrow_mut().write(|machine| machine.disk.extend_from_slice(records))
    }

    fn rewrite(&mut self, records: &[Record]) -> Result<(), Cause> {
        self.machine.borrow_mut().write(|machine| {
            machine.disk = records.to_vec();
            machine.rewrites += 1;
        })
    }
}
