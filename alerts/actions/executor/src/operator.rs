//! The commands of an operator on the host. They need no node, and not even a running executor.

use std::io::{BufRead, BufReader, Read};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use vigil_actions::executor::{Caller, Executor};
use vigil_actions::limits::{BATCH_MAX, REPLY_BYTES_MAX};
use vigil_actions::protocol::{Call, EndCause, Outcome, Receipt, Reply, Status};
use vigil_actions::{Action, Request};
use vigil_model::units::span_round;

use crate::host::{self, Linux};
use crate::server::{self, LOCK_PATIENCE, TICK};
use crate::{print_line, settings};

const UNEXPECTED: &str = "the executor's reply does not fit the call";

pub(crate) enum Operator {
    Connected(UnixStream),
    /// No executor is running, so this process holds the journal.
    Alone(Box<Executor<Linux>>),
}

impl Operator {
    pub(crate) fn connect(config: &Path) -> Result<Operator> {
        let settings = settings::load_leniently(config)?;
        let started = Instant::now();
        loop {
            let error = match UnixStream::connect(server::operator_socket(&settings)) {
                Ok(stream) => return Ok(Operator::Connected(stream)),
                Err(error) => error,
            };
            if let Some(executor) = host::open(&settings)? {
                return Ok(Operator::Alone(Box::new(executor)));
            }
            ensure!(
                started.elapsed() < LOCK_PATIENCE,
                "cannot reach the executor that uses {}: {error}",
                settings.state
            );
            std::thread::sleep(TICK);
        }
    }

    pub(crate) fn list(&mut self, all: bool, json: bool) -> Result<()> {
        let mut receipts = self.receipts()?;
        receipts.retain(|receipt| all || !receipt.state.has_ended());
        if json {
            for receipt in &receipts {
                print_line(serde_json::to_string(receipt)?);
            }
            return Ok(());
        }
        print_table(&receipts);
        if let Some(notice) = stop_notice(&self.status(Call::Status)?) {
            print_line(notice);
        }
        if matches!(self, Operator::Alone(_)) {
            print_line("The executor is not running. Until it starts, only address blocks and isolation expire.");
        }
        Ok(())
    }

    pub(crate) fn revert(&mut self, names: &[String], all: bool) -> Result<()> {
        let receipts = self.receipts()?;
        for name in names {
            let is_known = receipts.iter().any(|receipt| is_named(receipt, name));
            ensure!(
                is_known,
                "{name:?} is not the id of an action or the target of an active one; see `vigil-executor list`"
            );
        }
        let is_chosen =
            |receipt: &&Receipt| (all && is_revertible(receipt)) || names.iter().any(|name| is_named(receipt, name));
        let ids: Vec<String> =
            receipts.iter().rev().filter(is_chosen).map(|receipt| receipt.request.id.clone()).collect();

        let mut results = Vec::new();
        let mut problems = Vec::new();
        for ids in ids.chunks(BATCH_MAX) {
            let Reply::Outcomes(outcomes) = self.call(Call::Revert { ids: ids.to_vec(), cause: EndCause::Manual })?
            else {
                bail!(UNEXPECTED);
            };
            for outcome in outcomes {
                match outcome {
                    Outcome::Recorded(receipt) => results.push(*receipt),
                    Outcome::Refused(refusal) => problems.push(refusal.message),
                    _ => bail!(UNEXPECTED),
                }
            }
        }
        if !results.is_empty() || problems.is_empty() {
            print_table(&results);
        }
        let stuck = results.iter().filter(|receipt| !receipt.state.has_ended());
        problems.extend(stuck.map(|receipt| format!("`{}` is not reverted yet", receipt.request.action)));
        ensure!(problems.is_empty(), problems.join("; "));
        Ok(())
    }

    /// Stops or resumes.
    pub(crate) fn switch(&mut self, call: Call) -> Result<()> {
        print_line(stop_notice(&self.status(call)?).unwrap_or("New actions are allowed again."));
        Ok(())
    }

    fn status(&mut self, call: Call) -> Result<Status> {
        let Reply::Status(status) = self.call(call)? else { bail!(UNEXPECTED) };
        Ok(status)
    }

    fn receipts(&mut self) -> Result<Vec<Receipt>> {
        let Reply::Receipts(receipts) = self.call(Call::List { after: 0 })? else { bail!(UNEXPECTED) };
        Ok(receipts)
    }

    fn call(&mut self, call: Call) -> Result<Reply> {
        let reply = match self {
            Operator::Alone(executor) => executor.call(Caller::Operator, call),
            Operator::Connected(stream) => {
                server::send(stream, &call)?;
                let mut line = String::new();
                BufReader::new(stream.take(REPLY_BYTES_MAX)).read_line(&mut line)?;
                serde_json::from_str(&line).context("the executor did not reply; try again")?
            }
        };
        match reply {
            Reply::Refused(refusal) => Err(refusal.into()),
            reply => Ok(reply),
        }
    }
}

fn is_revertible(receipt: &Receipt) -> bool {
    !receipt.state.has_ended() && receipt.request.action.verb().is_reversible()
}

fn is_named(receipt: &Receipt, name: &str) -> bool {
    let Request { id, action, .. } = &receipt.request;
    let is_target = match action {
        Action::Isolate => name == "isolate",
        _ => Action::parse(action.verb(), name).is_ok_and(|named| named.target() == action.target()),
    };
    id == name || (is_target && is_revertible(receipt))
}

fn stop_notice(status: &Status) -> Option<&'static str> {
    if status.stopped_by_operator {
        return Some(
            "New actions are stopped until `vigil-executor resume`. Active ones last until they expire or are reverted.",
        );
    }
    status.stopped_by_node.then_some("New actions are stopped until `vigil act resume`.")
}

fn print_table(receipts: &[Receipt]) {
    let Some(width) = receipts.iter().map(|receipt| receipt.request.id.len().max(2)).max() else {
        return print_line("No active actions.");
    };
    print_line(format!("{:width$}  {:11}  {:9}  ACTION", "ID", "STATE", "LEFT"));
    for Receipt { request, state, remaining_ms, approved_by, detail, .. } in receipts {
        let left = remaining_ms.map_or_else(|| "-".to_owned(), |left| span_round(Duration::from_millis(left)));
        let mut line = format!("{:width$}  {state:11}  {left:9}  {}", request.id, request.action);
        if !approved_by.is_empty() {
            line = format!("{line}, approved by {}", approved_by.join(", "));
        }
        if !detail.is_empty() {
            line = format!("{line}: {}", detail.replace(char::is_control, " "));
        }
        print_line(line);
    }
}
