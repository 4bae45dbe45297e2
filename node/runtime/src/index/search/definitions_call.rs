//! The call that fetches definitions of series, for a node that holds later samples of an hour but not its beginning.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::{QueryRequest, Sensitivity};
use vigil_index::wire::{decode_query, encode_query};
use vigil_index::{BodySource, Supervisor};
use vigil_model::{BlockRef, BodyRef, Class, Records};
use vigil_query::{PermittedQuery, Query, TimeRange};

use super::holder::refusal;
use super::queries::Queries;
use super::records_call::{self, SentBody};
use super::samples::label_filter;
use crate::base::calls::{CallRefusal, Kind};
use crate::base::clock;
use crate::index::remote::{Answered, Asked, Request, Share, failed};

/// The question is a byte that says whether the query is about a person, followed by the query. The result is that of
/// [`records_call`].
pub(super) const KIND: Kind = "definitions/1";

/// The definitions that members have sent.
#[derive(Default)]
pub(super) struct BorrowedDefinitions {
    /// The bodies with matching definitions, without their other records.
    pub(super) bodies: BTreeMap<BlockRef, Arc<Records>>,
    /// The blocks for which a member has answered.
    pub(super) covered: Share,
}

/// Asks for the definitions in `blocks` that a query may need.
pub(super) fn fetch(
    queries: &Queries,
    blocks: &Share,
    permitted: &PermittedQuery,
    is_about_person: bool,
    supervisor: &Supervisor,
) -> Result<BorrowedDefinitions, vigil_index::QueryError> {
    let inventory = queries.remote.inventory(Class::Metrics, None).map_err(crate::base::error::source_error)?;
    let lacking = queries.remote.lacking(&inventory, &TimeRange::ALL).within(blocks);
    let asked = lacking.all();
    let filter_only = permitted.nested(Query { pipes: Vec::new(), ..permitted.query().clone() });
    let question = [vec![u8::from(is_about_person)], encode_query(&filter_only, &|_| false)].concat();
    let decode = Box::new(records_call::decode);
    let request =
        Request { kind: KIND, class: Class::Metrics, lacking, question, decode, supervisor: supervisor.clone() };
    let gathered = queries.remote.start(request).wait()?;
    let bodies =
        gathered.parts.into_iter().flat_map(|(_, bodies)| bodies).filter_map(|body| {
            Some((BlockRef { log: queries.store.log_number(&body.log)?, seq: body.seq }, body.records))
        });
    Ok(BorrowedDefinitions { bodies: bodies.collect(), covered: asked.without(&gathered.unanswered) })
}

/// Answers a call of [`KIND`].
pub(super) fn answer(queries: &Queries, asked: &Asked) -> Result<Answered, CallRefusal> {
    asked.require(Class::Metrics)?;
    let (is_about_person, query) = asked.question.split_first().ok_or_else(|| failed("a malformed request"))?;
    let (permitted, _) = decode_query(query).map_err(refusal)?;
    let labels = label_filter(&permitted.query().filter, *is_about_person != 0);
    let request = QueryRequest {
        permitted,
        limit: 0,
        reference_time: clock::now(),
        cursor: None,
        sensitivity: Sensitivity::AboutPerson,
        cold_storage: false,
        hints: false,
    };
    let mut inventory = queries.remote.inventory(Class::Metrics, None).map_err(failed)?;
    let nothing_fetched = Arc::new(queries.nothing_fetched(Class::Metrics));
    let mut memory = asked.supervisor.reserve(0);
    let mut bodies = Vec::new();
    queries.on_snapshot(&request, &nothing_fetched, &asked.supervisor, |snapshot| {
        let mut defining = snapshot.metric_postings(&labels.for_definitions(), &TimeRange::ALL).map_err(failed)?;
        defining.dedup_by_key(|posting| posting.at);
        for at @ BodyRef { block, .. } in defining.into_iter().map(|posting| posting.at) {
            let log = snapshot.source.log_id(block.log).filter(|log| asked.share.contains(log, block.seq));
            let Some(log) = log else { continue };
            asked.supervisor.check().map_err(failed)?;
            let Some(records) = snapshot.source.records(at).map_err(failed)? else { continue };
            memory.grow(records.bytes().len());
            bodies.push((log, block.seq, SentBody::of(log, block.seq, &records, |_, it| labels.admits_definition(it))));
        }
        asked.supervisor.check().map_err(failed)
    })?;
    queries.remote.add_dropped(&mut inventory);
    let covered = queries.remote.coverable(&inventory, &asked.share, &TimeRange::ALL);
    let bodies = bodies.into_iter().filter(|(log, seq, _)| covered.contains(log, *seq)).map(|(_, _, body)| body);
    let result = postcard::to_vec(&bodies.collect::<Vec<_>>()).map_err(failed)?;
    Ok(Answered { covered, result })
}
