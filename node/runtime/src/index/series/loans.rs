//! Borrows the samples that this node lacks from members and from cold storage, and lends its own to members.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_fate::NUMBERING_TIME_MAX;
use vigil_index::Supervisor;
use vigil_metrics::index::loan::{AskedLog, Lender, LentItem, Loan, LoanRequest};
use vigil_metrics::index::{DecodedBody, IndexReader, SharedIndex, TooLarge};
use vigil_metrics::rows::numbering_of_body;
use vigil_model::ranges::Ranges;
use vigil_model::{Class, LogId, LogNumber, NodeId};
use vigil_promql::StorageError;
use vigil_query::TimeRange;

use super::SeriesStore;
use crate::base::calls::{CallRefusal, Kind};
use crate::base::limits::REMOTE_RESULT_BYTES_MAX;
use crate::index::remote::{Answered, Asked, Elsewhere, Share, failed};
use crate::index::search::queries::Queries;

/// The question is a [`Question`], and the result a list of [`LentItem`].
const KIND: Kind = "series/1";

#[derive(Serialize, Deserialize)]
struct Question {
    request: LoanRequest,
    /// The numbers by which the request and the result name logs.
    aliases: BTreeMap<LogId, u32>,
    /// The asking node's `query.memory`. It could not hold a larger result.
    bytes_max: u64,
}

/// The lender of one read.
pub(crate) struct Lenders<'a> {
    pub(crate) queries: &'a Queries,
    pub(crate) elsewhere: &'a Elsewhere,
    pub(crate) supervisor: &'a Supervisor,
    /// If set, only the samples that came through this member are borrowed.
    pub(crate) author: Option<NodeId>,
}

impl Lender for Lenders<'_> {
    fn has_nothing(&self) -> bool {
        self.elsewhere.is_empty()
    }

    fn lend(&self, request: &LoanRequest, loan: &mut Loan) -> Result<(), StorageError> {
        let with_id = |(number, seqs): (LogNumber, Ranges)| Some((self.log_id(number)?, seqs));
        let named: Option<Share> = request.blocks().map(|blocks| blocks.into_iter().filter_map(with_id).collect());
        self.borrow_from_members(request, named.as_ref(), loan)?;
        self.borrow_from_cold_storage(request, named.as_ref(), loan)
    }
}

impl Lenders<'_> {
    fn is_wanted(&self, log: &LogId) -> bool {
        self.author.is_none_or(|author| author == log.node)
    }

    fn borrow_from_members(
        &self,
        request: &LoanRequest,
        named: Option<&Share>,
        loan: &mut Loan,
    ) -> Result<(), StorageError> {
        let lacking = self.elsewhere.lacking(&times_of(request));
        let blocks = named.cloned().unwrap_or_else(|| lacking.all());
        let blocks = blocks.clipped(|log| if self.is_wanted(log) { 0..u64::MAX } else { 0..0 });
        let number_of = |log: &LogId| self.queries.store.log_number(log);
        let question = Question {
            request: request.clone(),
            aliases: blocks.iter().filter_map(|(log, _)| Some((*log, number_of(log)?.0))).collect(),
            bytes_max: self.queries.memory.limit(),
        };
        let lacking = lacking.within(&blocks);
        let answers = self.elsewhere.ask::<Vec<LentItem>>(KIND, lacking, &request.selected_times(), &question)?;
        for (member, covered, items) in answers.parts {
            for item in items {
                loan.add(item.lent_by(&member)).map_err(|error| format!("{member} sent a faulty answer: {error}"))?;
            }
            loan.check()?;
            if named.is_some() {
                let numbered = covered.iter().filter_map(|(log, seqs)| Some((number_of(log)?, seqs)));
                numbered.for_each(|(log, seqs)| loan.note_defining(log, seqs));
            }
        }
        for missing in answers.missing {
            loan.warn(format!("{} ({})", missing.node, missing.reason));
        }
        Ok(())
    }

    /// Indexes the archived bodies one numbering at a time, and borrows from each such index as from a member.
    fn borrow_from_cold_storage(
        &self,
        request: &LoanRequest,
        named: Option<&Share>,
        loan: &mut Loan,
    ) -> Result<(), StorageError> {
        let times = times_of(request);
        // The definitions of the first samples are usually in the bodies just before them.
        let times = TimeRange { from: times.from.minus(NUMBERING_TIME_MAX), ..times };
        let Some(cold) = self.elsewhere.fetch_archived(&times, named) else { return Ok(()) };
        let mut current: Option<(LogNumber, u64)> = None;
        let mut index = SharedIndex::default();
        let mut memory = self.supervisor.reserve(0);
        for posting in cold.postings(Class::Metrics, &times) {
            let block = posting.at.block;
            let is_asked = |log: LogId| self.is_wanted(&log) && named.is_none_or(|it| it.contains(&log, block.seq));
            if !self.log_id(block.log).is_some_and(is_asked) {
                continue;
            }
            self.supervisor.check()?;
            let Some(records) = cold.records(posting.at)? else { continue };
            let Some(numbering) = numbering_of_body(&records) else { continue };
            if let Some((log, _)) = current.replace((block.log, numbering)).filter(|it| *it != (block.log, numbering)) {
                borrow_from_index(std::mem::take(&mut index), log, request, loan)?;
            }
            index.write().add(&DecodedBody::new(block, &records, None));
            memory.set(index.read().head_bytes());
        }
        if let Some((log, _)) = current {
            borrow_from_index(index, log, request, loan)?;
        }
        for log in request.blocks().into_iter().flat_map(BTreeMap::into_keys) {
            loan.note_defining(log, &cold.seqs(log));
        }
        Ok(())
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.queries.store.log_id(number).or_else(|| self.elsewhere.unheld_log(number))
    }
}

/// Returns the times of the bodies that may serve a request.
fn times_of(request: &LoanRequest) -> TimeRange {
    if request.blocks().is_some() { TimeRange::ALL } else { request.record_times() }
}

fn borrow_from_index(
    index: SharedIndex,
    log: LogNumber,
    request: &LoanRequest,
    loan: &mut Loan,
) -> Result<(), StorageError> {
    // Any definition that it lacks may be in another body.
    let reader = IndexReader::new(index, Arc::new(|_, _| Some(String::new())), Vec::new());
    let all_blocks = AskedLog { alias: log, seqs: std::iter::once(0..u64::MAX).collect() };
    reader.lend(request, &BTreeMap::from([(log, all_blocks)]), &mut |item| Ok(loan.add(item)?))?;
    loan.check()
}

impl SeriesStore {
    /// Answers from now on the members that lack samples.
    pub(crate) fn serve_members(&self, queries: &Arc<Queries>) {
        let (store, for_calls) = (self.clone(), queries.clone());
        queries.remote.serve(KIND, move |asked| store.lend(&for_calls, asked));
    }

    fn lend(&self, queries: &Queries, asked: &Asked) -> Result<Answered, CallRefusal> {
        asked.require(Class::Metrics)?;
        let Question { request, aliases, bytes_max } = postcard::from_bytes(&asked.question).map_err(failed)?;
        let mut inventory = queries.remote.inventory(Class::Metrics, None).map_err(failed)?;
        let reader = super::metered(self.caught_up_reader(), asked.supervisor.clone());
        let times = times_of(&request);
        let held = queries.remote.coverable(&inventory, &asked.share, &times);
        let asked_log = |(log, seqs): (&LogId, &[std::ops::Range<u64>])| {
            let asked = AskedLog { alias: LogNumber(*aliases.get(log)?), seqs: seqs.to_vec() };
            Some((queries.store.log_number(log)?, asked))
        };
        let logs = held.iter().filter_map(asked_log).collect();

        let bytes_max = usize::try_from(bytes_max).unwrap_or(usize::MAX).min(REMOTE_RESULT_BYTES_MAX);
        let mut memory = asked.supervisor.reserve(0);
        let mut items = Vec::new();
        let mut keep = |item: LentItem| -> Result<(), StorageError> {
            memory.grow(item.bytes());
            items.push(item);
            if memory.bytes() > bytes_max { Err(TooLarge.into()) } else { Ok(asked.supervisor.check()?) }
        };
        reader.lend(&request, &logs, &mut keep).map_err(failed)?;

        // What is damaged or was dropped meanwhile is asked of the next holder. A sample that comes twice counts once.
        let damaged = self.follower.progress.lock().unreadable.clone();
        inventory.add_absent(&damaged.iter().filter_map(|it| Some((queries.store.log_id(it.log)?, it.seq))).collect());
        queries.remote.add_dropped(&mut inventory);
        let covered = queries.remote.coverable(&inventory, &held, &times);
        Ok(Answered { covered, result: postcard::to_vec(&items).map_err(failed)? })
    }
}
