//! Brings erasures to the tables: searches the rows that are not on this disk, removes the named ones, and reports both.

use std::collections::BTreeSet;
use std::ops::Range;

use vigil_crdt::LogHead;
use vigil_crdt::control::{Control, TableProgress, TableStep};
use vigil_lake::DataFile;
use vigil_lake_parquet::{Outcome, Sweep, TableError};
use vigil_model::{Class, ClassSet, EventId, LogId, RequestId, ranges};
use vigil_query::{Permission, TimeRange};

use super::error::LakeError;
use super::{Lake, OpenTable};

/// The result of searching the tables.
#[derive(Default)]
pub(crate) struct LakeMatches {
    pub(crate) ids: Vec<EventId>,
    /// The ids of the tables that were searched completely.
    pub(crate) searched: Vec<String>,
    /// Why others were not.
    pub(crate) obstacles: Vec<String>,
}

impl Lake {
    /// Removes the events of these requests from all files of this node's tables. Its receipts wait for this.
    pub(crate) fn erase(&self, requests: &[RequestId]) -> Result<(), LakeError> {
        let control = self.members.snapshot();
        for class in self.served_classes().iter() {
            let mut known = requests.iter().filter_map(|id| control.erasures().request(id));
            if !known.any(|request| request.bodies().any(|(_, _, of, _)| of == class)) {
                continue;
            }
            match self.with_table(class, |open| self.settle(open, requests)) {
                // This node has not written a row, so a wrong setting need not hold up its receipt.
                Err(_) if self.declared(&self.members.snapshot(), class).is_none() => {}
                outcome => outcome?,
            }
        }
        Ok(())
    }

    /// Whether a request waits for a table that this node could clean now.
    pub(super) fn owes_cleaning(&self, control: &Control, class: Class) -> bool {
        let Some((_, table)) = self.declared(control, class) else { return false };
        self.carried_out(control).any(|id| control.table_progress(&id, table) == Some(TableProgress::Uncleaned))
    }

    /// Cleans a table, and reports the requests for which that is news.
    pub(super) fn settle(&self, open: &mut OpenTable<'_>, purging: &[RequestId]) -> Result<(), LakeError> {
        let removed = self.bar_removed_writers(open)?;
        let cleaning = self.clean(open, purging)?;
        let control = &cleaning.duties.control;
        let Some((id, table)) = self.declared(control, open.class) else { return cleaning.unreadable.into_result() };
        let mut reports = Vec::new();
        for request in cleaning.duties.requests.iter().filter(|request| !cleaning.is_blocked(open, request)) {
            let held = open.held(request);
            let is_news = match control.table_progress(request, table) {
                Some(TableProgress::Uncleaned) => true,
                Some(TableProgress::Cleaned { held: reported }) => held < reported,
                Some(TableProgress::Unsearched) | None => false,
            };
            if let Some(known) = control.erasures().request(request).filter(|_| is_news) {
                reports.push(TableStep::Cleaned { request: *request, events: known.events(), removed, held });
            }
        }
        if !(reports.is_empty() && purging.is_empty()) {
            // Files that were replaced or never committed may have the events too.
            open.table.sweep(Sweep::Thorough)?;
            if !self.settings.old_versions_expire && self.connection.keeps_versions()? {
                return Err(LakeError::KeepsVersions);
            }
        }
        reports.into_iter().try_for_each(|report| self.record(id, report))?;
        // A receipt waits only for the files that may have its events.
        let is_unaffected = !purging.is_empty() && !purging.iter().any(|request| cleaning.is_blocked(open, request));
        if is_unaffected { Ok(()) } else { cleaning.unreadable.into_result() }
    }

    /// Keeps removed members from adding events whose erasure they never learn of. Returns their number.
    fn bar_removed_writers(&self, open: &mut OpenTable<'_>) -> Result<u64, LakeError> {
        let control = self.members.snapshot();
        let Some((_, table)) = self.declared(&control, open.class) else { return Ok(0) };
        let mut change = open.table.begin();
        change.barred.extend(control.removed_writers(table).filter(|node| !open.table.snapshot().bars(node)));
        if !change.barred.is_empty() && open.table.commit(&change)? != Outcome::Committed {
            return Err(TableError::Contended.into());
        }
        Ok(control.removed_writers(table).count() as u64)
    }

    /// Whether the search of a request waits for one of this node's tables.
    pub(crate) fn owes_search(&self, control: &Control, request: &RequestId) -> bool {
        let mut tables = Class::ALL.into_iter().filter_map(|class| self.declared(control, class));
        tables.any(|(_, table)| control.is_table_unsearched(request, table))
    }

    /// Searches the files with rows that a search of this disk may have missed. `heads` are from before that search.
    /// `filter` is `None` if it cannot be applied to single events.
    pub(crate) fn search(
        &self,
        filter: Option<&Permission>,
        classes: ClassSet,
        time: &TimeRange,
        heads: &[LogHead],
    ) -> LakeMatches {
        let control = self.members.snapshot();
        let mut matches = LakeMatches::default();
        for class in classes.iter() {
            let Some((id, _)) = self.declared(&control, class) else { continue };
            match self.with_table(class, |open| self.search_table(open, filter, time, heads)) {
                Ok(ids) => {
                    matches.ids.extend(ids);
                    matches.searched.push(id.to_owned());
                }
                Err(error) => matches.obstacles.push(format!("the lake's table of {class}: {error}")),
            }
        }
        matches
    }

    fn search_table(
        &self,
        open: &mut OpenTable<'_>,
        filter: Option<&Permission>,
        time: &TimeRange,
        heads_before: &[LogHead],
    ) -> Result<Vec<EventId>, LakeError> {
        let class = open.class;
        let heads = self.store.log_heads();
        let was_searched_on_disk = |(log, seqs): (&LogId, &Range<u64>)| {
            has_bodies(heads_before, class, log, seqs) && has_bodies(&heads, class, log, seqs)
        };
        // A file may still have rows that another request has hidden or destroyed on the disk.
        let requests: Vec<RequestId> = self.members.snapshot().erasures().requests().map(|(id, _)| *id).collect();
        let duties = self.duties(class, &requests)?;
        let mut ids = Vec::new();
        let mut searched = BTreeSet::new();
        // Another node may merge files meanwhile, so this goes on until the newest known version has no other.
        loop {
            let is_due = |file: &&DataFile| {
                let contents = &file.contents;
                time.overlaps(contents.first, contents.last) && !searched.contains(&file.path)
            };
            let due: Vec<DataFile> = open.table.snapshot().files().filter(is_due).cloned().collect();
            if due.is_empty() {
                ids.sort_unstable();
                ids.dedup();
                return Ok(ids);
            }
            for file in due {
                searched.insert(file.path.clone());
                if file.contents.blocks.iter().all(was_searched_on_disk) && open.is_clean(&file, &duties) {
                    continue;
                }
                let filter = filter.ok_or(LakeError::Subquery)?;
                for row in open.table.read(&file)?.into_iter().flatten() {
                    self.waiter.check()?;
                    let row = row?;
                    if row.satisfies(|record| filter.admits(class, record))? {
                        ids.push(row.id);
                    }
                }
            }
        }
    }
}

/// Whether the bodies of these blocks were on the disk that had these heads.
fn has_bodies(heads: &[LogHead], class: Class, log: &LogId, seqs: &Range<u64>) -> bool {
    let Some(head) = heads.iter().find(|head| head.log == *log) else { return false };
    seqs.end <= head.seq + 1 && ranges::overlapping(&head.absent_seqs(class), seqs).is_empty()
}
