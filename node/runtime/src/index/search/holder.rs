//! Runs a part of another member's query on the bodies that this node holds.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_backend::{QueryRequest, Sensitivity};
use vigil_index::wire::{Question, WireError};
use vigil_index::{BodySource, Execution, Posting};
use vigil_model::ranges;
use vigil_query::TimeRange;

use super::input::Input;
use super::queries::Queries;
use super::snapshot::Snapshot;
use super::watched::READ_ATTEMPTS;
use crate::base::calls::{CallRefusal, Kind};
use crate::base::clock;
use crate::base::os::cpu;
use crate::index::remote::{Answered, Asked, Inventory, Share, failed};
use crate::index::traces::{Copies, SentCopies};

/// The question is a [`Context`], followed by that of [`vigil_index::wire`]. The result is a byte that says whether
/// samples lack their definitions, followed by the reply of the same module.
pub(super) const KIND: Kind = "query/1";

/// What a holder must know besides the query.
#[derive(Serialize, Deserialize)]
pub(super) struct Context {
    /// See [`Sensitivity::AboutPerson`].
    pub(super) is_about_person: bool,
    /// The spans to hide.
    pub(super) copies: SentCopies,
}

/// Returns the question of a call.
pub(super) fn question(of_index: &[u8], context: &Context) -> Vec<u8> {
    [&postcard::to_vec(context).expect("a vector takes everything"), of_index].concat()
}

/// Returns the refusal of a question that cannot be decoded.
pub(super) fn refusal(error: WireError) -> CallRefusal {
    match error {
        WireError::OtherRelease => CallRefusal::UnknownKind,
        other => failed(format!("it was sent {other}")),
    }
}

/// Answers a call of [`KIND`].
pub(super) fn answer(queries: &Queries, asked: &Asked) -> Result<Answered, CallRefusal> {
    let (context, bytes): (Context, _) =
        postcard::take_from_bytes(&asked.question).map_err(|_| refusal(WireError::Undecodable))?;
    let question = Question::decode(bytes).map_err(refusal)?;
    let permitted = question.permitted();
    asked.require(permitted.class())?;
    let supervisor = &asked.supervisor;
    let copies = Copies::received(context.copies, &*queries.store);
    let request = QueryRequest {
        permitted: permitted.clone(),
        limit: 0,
        reference_time: clock::now(),
        cursor: None,
        sensitivity: if context.is_about_person { Sensitivity::AboutPerson } else { Sensitivity::Unlogged },
        cold_storage: false,
        hints: false,
    };
    let nothing_fetched = Arc::new(queries.nothing_fetched(asked.class));
    let mut inventory = queries.remote.inventory(asked.class, None).map_err(failed)?;
    queries.on_snapshot_of(copies.hidden_in(queries.source()), &request, &nothing_fetched, supervisor, |snapshot| {
        for attempt in 1..=READ_ATTEMPTS {
            let is_last = attempt == READ_ATTEMPTS;
            if let Some(answered) = read(queries, snapshot, &question, asked, &mut inventory, is_last)? {
                return Ok(answered);
            }
        }
        Err(failed("it deleted events while it read them"))
    })
}

/// Returns `None` if a body was dropped or is damaged. The next attempt leaves it to another holder. The last one
/// reports further damage in its result, so that the sound bodies still count.
fn read(
    queries: &Queries,
    snapshot: &Snapshot<'_>,
    question: &Question,
    asked: &Asked,
    inventory: &mut Inventory,
    is_last: bool,
) -> Result<Option<Answered>, CallRefusal> {
    let begun = cpu::of_this_thread();
    let input = Input::of(queries, snapshot, question.permitted()).map_err(failed)?;
    let mut covered = Share::default();
    let mut select = |postings: &mut Vec<Posting>, time: &TimeRange| {
        queries.remote.add_dropped(inventory);
        covered = queries.remote.coverable(inventory, &asked.share, &input.record_times(time));
        let source = snapshot.source;
        let by_number: BTreeMap<_, _> =
            covered.iter().filter_map(|(log, seqs)| Some((source.log_number(*log)?, seqs))).collect();
        postings.retain(|posting| {
            let block = posting.at.block;
            by_number.get(&block.log).is_some_and(|seqs| ranges::containing(seqs, block.seq).is_some())
        });
    };
    let execution = Execution::of_question(question, snapshot.options.bytes_max, input.sources(snapshot), &mut select);
    let execution = Arc::new(execution.map_err(failed)?.supervised(snapshot.supervisor));
    let read = snapshot.pool.read(&execution, input.bodies()).map_err(failed)?;
    // A stopped query leaves off anywhere.
    snapshot.supervisor.check().map_err(failed)?;
    let unreadable = input.watched.unreadable(inventory);
    if input.watched.has_lost_any(inventory) || !(unreadable.is_empty() || is_last) {
        inventory.add_absent(&unreadable);
        return Ok(None);
    }
    let cpu = read.cpu + cpu::of_this_thread().saturating_sub(begun);
    // The index was searched for all logs, so the time would hint at matches in withheld ones.
    let cpu_us = if asked.is_restricted { 0 } else { cpu.as_micros() as u64 };
    let mut result = read.partial.into_reply(read.cut, cpu_us);
    result.insert(0, u8::from(input.lacks_definitions()));
    Ok(Some(Answered { covered, result }))
}
