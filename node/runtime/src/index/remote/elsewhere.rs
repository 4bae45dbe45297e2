//! The bodies that a read of series or of span statistics lacks here: on other members, and in cold storage.
//!
//! Such a read asks many questions, each for its own times, and these share one budget for cold storage. A body in
//! cold storage is either fetched from there or asked of a member, never both.

use std::sync::Arc;

use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use vigil_backend::Missing;
use vigil_crdt::control::ColdObject;
use vigil_index::{QueryError, Supervisor};
use vigil_model::{Class, LogId, LogNumber, ranges};
use vigil_query::TimeRange;

use super::{Inventory, Lacking, Request, Share};
use crate::base::calls::Kind;
use crate::base::error::source_error;
use crate::crdt::cold_storage::FetchedData;
use crate::index::search::queries::Queries;

/// What one read knows about the bodies of one class that are not here.
pub(crate) struct Elsewhere {
    queries: Arc<Queries>,
    class: Class,
    supervisor: Supervisor,
    /// `None` if no member is asked.
    inventory: Option<Inventory>,
    cold: Arc<FetchedData>,
    reads_cold_storage: bool,
    /// The blocks for which a member has answered any question.
    answered: Mutex<Share>,
}

/// What members have answered to one question.
pub(crate) struct Answers<T> {
    /// Each with the member's name and the blocks that it covers.
    pub(crate) parts: Vec<(String, Share, T)>,
    /// The authors of the blocks for which nobody has answered.
    pub(crate) missing: Vec<Missing>,
}

impl Elsewhere {
    /// Call it before anything is read here, so that a body that arrives meanwhile is asked for.
    pub(crate) fn new(queries: &Arc<Queries>, class: Class, supervisor: &Supervisor) -> Result<Elsewhere, QueryError> {
        let inventory = queries.remote.is_on().then(|| queries.remote.inventory(class, None));
        Ok(Elsewhere {
            queries: queries.clone(),
            class,
            supervisor: supervisor.clone(),
            inventory: inventory.transpose().map_err(source_error)?,
            cold: Arc::new(queries.cold_storage.open_for_statistics(class).seen_up_to(queries.buffer.local_seq())),
            reads_cold_storage: queries.cold_storage.is_in_every_query(),
            answered: Mutex::default(),
        })
    }

    /// Leaves cold storage out, even if it is part of every query.
    pub(crate) fn without_cold_storage(self) -> Elsewhere {
        Elsewhere { reads_cold_storage: false, ..self }
    }

    /// Whether there is nothing to ask for or to fetch.
    pub(crate) fn is_empty(&self) -> bool {
        !self.reads_cold_storage && self.inventory.as_ref().is_none_or(|inventory| inventory.absent.is_empty())
    }

    /// Returns the blocks to ask members for. Call it after the local bodies are listed, and leave these out of them.
    pub(crate) fn lacking(&self, time: &TimeRange) -> Lacking {
        let Some(mut inventory) = self.inventory.clone() else { return Lacking::default() };
        self.queries.remote.add_dropped(&mut inventory);
        if inventory.absent.is_empty() {
            return Lacking::default();
        }
        let lacking = self.queries.remote.lacking(&inventory, time);
        if self.reads_cold_storage { Lacking { archived: Share::default(), ..lacking } } else { lacking }
    }

    /// Asks the holders, and blocks until they have answered or the query is stopped. Blocks that nobody covers count
    /// as missing if they may have records of `time`.
    pub(crate) fn ask<T: DeserializeOwned + Send + 'static>(
        &self,
        kind: Kind,
        lacking: Lacking,
        time: &TimeRange,
        question: &impl Serialize,
    ) -> Result<Answers<T>, QueryError> {
        if lacking.is_empty() {
            return Ok(Answers { parts: Vec::new(), missing: Vec::new() });
        }
        let Queries { remote, members, .. } = &*self.queries;
        let decode = |bytes: &[u8], covered: &Share| match postcard::from_bytes::<T>(bytes) {
            Ok(result) => Ok((covered.clone(), result)),
            Err(error) => Err(error.to_string()),
        };
        let required = lacking.required.clone();
        let request = Request {
            kind,
            class: self.class,
            lacking,
            question: postcard::to_vec(question).expect("a vector takes everything"),
            decode: Box::new(decode),
            supervisor: self.supervisor.clone(),
        };
        let gathered = remote.start(request).wait()?;
        let missing = remote.missing(self.class, time, &gathered.unanswered.common(&required), &gathered.failures);
        let mut parts = Vec::new();
        for (member, (covered, result)) in gathered.parts {
            self.answered.lock().add_all(&covered);
            parts.push((members.name(&member), covered, result));
        }
        Ok(Answers { parts, missing })
    }

    /// Returns the bodies from cold storage, if it is part of every query. Those of `time` are fetched first, as far as
    /// they are among `blocks` and the budget allows.
    pub(crate) fn fetch_archived(&self, time: &TimeRange, blocks: Option<&Share>) -> Option<&Arc<FetchedData>> {
        self.reads_cold_storage.then(|| {
            let is_wanted = |object: &ColdObject| {
                blocks.is_none_or(|blocks| ranges::touches(blocks.of(&object.log), &(object.from..object.until)))
            };
            self.cold.fetch_more(time, is_wanted, &self.supervisor.stop_flag());
            &self.cold
        })
    }

    /// Returns a log that exists only in cold storage.
    pub(crate) fn unheld_log(&self, number: LogNumber) -> Option<LogId> {
        self.cold.log_id(number)
    }

    pub(crate) fn reads_cold_storage(&self) -> bool {
        self.reads_cold_storage
    }

    /// Returns what retention and cold storage have kept from the read. Call it last, so that it also names the bodies
    /// that left the disk meanwhile.
    pub(crate) fn gaps(&self, time: &TimeRange) -> Vec<Missing> {
        let mut missing = self.gaps_of_this_cluster(time);
        missing.extend(self.queries.former_cluster.missing(self.class, time));
        missing
    }

    fn gaps_of_this_cluster(&self, time: &TimeRange) -> Vec<Missing> {
        let Queries { retention, store, members, cold_storage, remote, .. } = &*self.queries;
        let Some(inventory) = &self.inventory else {
            let mut missing = remote.never_arrived(self.class, time);
            missing.extend(retention.gaps.missing(&**store, members, self.class, time));
            missing.extend(cold_storage.missing(&self.cold, time));
            return missing;
        };
        let mut missing = Vec::from_iter(retention.gaps.lost(&**store, members, self.class, time));
        let lacking = self.lacking(time);
        let answered = self.answered.lock();
        let vanished = lacking.required.without(&inventory.absent).without(&answered);
        missing.extend(remote.missing(self.class, time, &vanished, &Default::default()));
        let members_had_archived = !lacking.archived.is_empty() && lacking.archived.without(&answered).is_empty();
        if !members_had_archived || remote.has_objects_beyond_logs(inventory, time) {
            missing.extend(cold_storage.missing(&self.cold, time));
        }
        missing
    }
}
