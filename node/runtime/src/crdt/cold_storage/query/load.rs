//! Fetches the objects that their indexes do not rule out, several at a time, within the budget of a query.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use vigil_backend::run_blocking;
use vigil_crdt::control::ColdObject;
use vigil_index::Prune;
use vigil_query::TimeRange;
use vigil_settings::ColdStorageSettings;

use super::FetchedData;
use super::missing::LeftOut;
use crate::base::limits::{COLD_OBJECTS_OPEN_MAX, COLD_TRANSFER_PERMITS};
use crate::base::wait::Attempts;
use crate::crdt::cold_storage::ColdStorage;
use crate::crdt::cold_storage::error::ColdStorageError;
use crate::crdt::cold_storage::index::Verdict;

/// How often to check whether the query has given up.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Number of objects that are looked at together.
const AT_ONCE: usize = 32;
/// After this many failures the store is probably unreachable, and a query tries no more objects.
const FAILURES_MAX: usize = 8;
/// Permits for reading an index, and the fewest for an object, whose verification also takes a core.
const INDEX_PERMITS: u32 = 1;
const OBJECT_PERMITS_MIN: u64 = 8;

/// What a query may still take from cold storage. Cached bytes count too, so that the cache changes no answer.
pub(super) struct Budget {
    /// Whether the query has asked for cold storage.
    was_asked: bool,
    limit: u64,
    spent: u64,
    objects: usize,
    /// The time that is left for waiting; `None` if only the query's own timeout applies.
    patience: Option<Duration>,
    failures: usize,
    /// Why no more objects are fetched.
    end: Option<LeftOut>,
}

impl Budget {
    pub(super) fn of(settings: &ColdStorageSettings, was_asked: bool) -> Budget {
        let limit = if was_asked { settings.cache } else { settings.query_budget.min(settings.cache) };
        let patience = (!was_asked).then_some(settings.query_wait);
        Budget { was_asked, limit, spent: 0, objects: 0, patience, failures: 0, end: None }
    }

    /// Charges for an object, unless that ends the budget. The first one may have any size, or it could never be read.
    fn admit(&mut self, object: &ColdObject) -> bool {
        if self.objects > 0 && (self.spent + object.bytes > self.limit || self.objects >= COLD_OBJECTS_OPEN_MAX) {
            self.exhaust();
        }
        if self.end.is_none() {
            self.spent += object.bytes;
            self.objects += 1;
        }
        self.end.is_none()
    }

    fn charge_index(&mut self, bytes: u64) {
        self.spent += bytes;
        if self.spent > self.limit {
            self.exhaust();
        }
    }

    fn exhaust(&mut self) {
        self.end.get_or_insert(LeftOut::OverBudget { bytes: self.limit, was_asked: self.was_asked });
    }
}

/// The outcome of a transfer; `None` if the query has stopped waiting for it.
type Outcome<T> = Option<Result<T, ColdStorageError>>;

impl FetchedData {
    /// Goes through `objects` in order until `most` are fetched, and returns how many it has dealt with. Each of those
    /// is then fetched, ruled out, or noted as left out.
    pub(super) fn load(
        &self,
        objects: &[ColdObject],
        prune: &Prune,
        time: &TimeRange,
        most: usize,
        stop: &AtomicBool,
    ) -> usize {
        let Some(budget) = &self.budget else {
            self.omissions.lock().leave_out(objects, &LeftOut::NotAsked);
            return objects.len();
        };
        let budget = &mut *budget.lock();
        let mut done = 0;
        let mut admitted = 0;
        while done < objects.len() && admitted < most {
            if let Some(why) = &budget.end {
                let unread: Vec<ColdObject> = objects[done..].iter().filter(|it| !self.has(it)).copied().collect();
                self.omissions.lock().leave_out(&unread, why);
                return objects.len();
            }
            let group = &objects[done..objects.len().min(done + AT_ONCE)];
            let mut chosen = Vec::new();
            for (object, verdict) in group.iter().zip(self.ask_indexes(group, prune, time, budget, stop)) {
                if admitted == most {
                    break;
                }
                done += 1;
                if self.is_chosen(object, verdict, budget) {
                    chosen.push(*object);
                    admitted += 1;
                }
            }
            self.fetch_all(chosen, budget, stop);
        }
        done
    }

    fn ask_indexes(
        &self,
        objects: &[ColdObject],
        prune: &Prune,
        time: &TimeRange,
        budget: &mut Budget,
        stop: &AtomicBool,
    ) -> Vec<Outcome<(Verdict, u64)>> {
        let is_asked: Vec<bool> = objects
            .iter()
            .map(|object| !self.has(object) && ColdStorage::is_worth_asking(object, prune, time))
            .collect();
        let asked: Vec<ColdObject> = objects.iter().zip(&is_asked).filter(|(_, is)| **is).map(|(it, _)| *it).collect();
        let question = Arc::new((prune.clone(), *time));
        let ask = move |cold_storage: &ColdStorage, object: &ColdObject| {
            cold_storage.ask_index(object, &question.0, &question.1)
        };
        let mut verdicts = self.transfer(&asked, |_| INDEX_PERMITS, ask, budget, stop).into_iter();
        let verdict = |is_asked| if is_asked { verdicts.next().flatten() } else { Some(Ok((Verdict::MayMatch, 0))) };
        is_asked.into_iter().map(verdict).collect()
    }

    /// Returns whether an object is to be fetched. Otherwise notes why not.
    fn is_chosen(&self, object: &ColdObject, verdict: Outcome<(Verdict, u64)>, budget: &mut Budget) -> bool {
        if self.has(object) {
            return false;
        }
        let Some((verdict, index_bytes)) = self.succeeded(object, verdict, budget) else { return false };
        budget.charge_index(index_bytes);
        let mut omissions = self.omissions.lock();
        if verdict == Verdict::RuledOut {
            self.cold_storage.tracker.ruled_out.fetch_add(1, Ordering::Relaxed);
            omissions.has_ruled_out = true;
            return false;
        }
        omissions.has_unindexed |= verdict == Verdict::Unindexed;
        let is_admitted = budget.admit(object);
        if let Some(why) = &budget.end {
            omissions.leave_out(&[*object], why);
        }
        is_admitted
    }

    fn fetch_all(&self, mut objects: Vec<ColdObject>, budget: &mut Budget, stop: &AtomicBool) {
        objects.retain(|object| self.cold_storage.cached(object).map(|fetched| self.add(object, &fetched)).is_none());
        // One permit for each MiB bounds the memory of all downloads.
        let permits = |it: &ColdObject| (it.bytes >> 20).clamp(OBJECT_PERMITS_MIN, COLD_TRANSFER_PERMITS.into()) as u32;
        let outcomes = self.transfer(&objects, permits, ColdStorage::fetch_cached, budget, stop);
        for (object, outcome) in objects.iter().zip(outcomes) {
            if matches!(&outcome, Some(Err(error)) if error.is_frozen()) {
                // Nothing was read.
                budget.spent -= object.bytes;
                budget.objects -= 1;
            }
            if let Some(fetched) = self.succeeded(object, outcome, budget) {
                self.add(object, &fetched);
            }
        }
    }

    /// Returns the result of a transfer, or notes that its object is left out.
    fn succeeded<T>(&self, object: &ColdObject, outcome: Outcome<T>, budget: &mut Budget) -> Option<T> {
        let why = match outcome {
            Some(Ok(result)) => return Some(result),
            // The other objects may well be readable.
            Some(Err(error)) if error.is_frozen() => LeftOut::Frozen,
            Some(Err(error)) => {
                self.cold_storage.tracker.failures.fetch_add(1, Ordering::Relaxed);
                budget.failures += 1;
                if budget.failures >= FAILURES_MAX {
                    budget.end.get_or_insert(LeftOut::Failed(error.to_string()));
                }
                LeftOut::Failed(error.to_string())
            }
            None => {
                budget.end.get_or_insert(LeftOut::Slow);
                LeftOut::Slow
            }
        };
        self.omissions.lock().leave_out(&[*object], &why);
        None
    }

    /// Does `work` for each object on other threads. Work that has begun goes on when the query stops waiting, and its
    /// result is cached, so a repeated query gets further.
    fn transfer<T: Send + 'static>(
        &self,
        objects: &[ColdObject],
        permits: impl Fn(&ColdObject) -> u32,
        work: impl Fn(&ColdStorage, &ColdObject) -> Result<T, ColdStorageError> + Clone + Send + 'static,
        budget: &mut Budget,
        stop: &AtomicBool,
    ) -> Vec<Outcome<T>> {
        let begun = Instant::now();
        let patience = budget.patience;
        let has_given_up = || stop.load(Ordering::Relaxed) || patience.is_some_and(|most| begun.elapsed() >= most);
        let giving_up = || async {
            Attempts::every(POLL_INTERVAL).until(has_given_up).await;
        };
        let one = |object: ColdObject| {
            let cold_storage = self.cold_storage.clone();
            let work = work.clone();
            let permit = cold_storage.transfers.clone().acquire_many_owned(permits(&object));
            let finished = async move {
                let permit = permit.await;
                let job = run_blocking(move || {
                    let _permit = permit;
                    work(&cold_storage, &object)
                });
                job.await.unwrap_or(Err(ColdStorageError::Panicked))
            };
            let given_up = giving_up();
            async move {
                tokio::select! {
                    biased;
                    () = given_up => None,
                    result = finished => Some(result),
                }
            }
        };
        let outcomes = self.cold_storage.runtime.block_on(futures::future::join_all(objects.iter().copied().map(one)));
        budget.patience = patience.map(|most| most.saturating_sub(begun.elapsed()));
        outcomes
    }
}
