//! Searches the tables of the lake for an erasure, and describes its progress in them.

use vigil_backend::{MemberErasure, MemberErasureState};
use vigil_crdt::LogHead;
use vigil_crdt::control::{Control, Op, Search, Table, TableProgress, TableStep};
use vigil_model::{ClassSet, RequestId, Timestamp};
use vigil_query::TimeRange;

use super::Privacy;
use super::error::SearchError;
use super::progress::{SEARCH_PATIENCE_MS, done_or_held};
use crate::base::task::blocking;
use crate::crdt::erased::search_filter::SearchFilter;

/// Whether the cluster has a table of one of these classes. It may have events that no member holds any more.
pub(super) fn exist(control: &Control, classes: ClassSet) -> bool {
    control.tables().any(|(_, table)| classes.has(table.class()))
}

/// Returns a row for each table that may have events of a request, which was made at `since`.
pub(super) fn rows(control: &Control, request: &RequestId, since: Timestamp, now: Timestamp) -> Vec<MemberErasure> {
    let row = |(id, table): (&str, &Table)| {
        let row = MemberErasure {
            node: format!("lake/{}", table.class()),
            table: Some(id.to_owned()),
            state: MemberErasureState::Waiting,
            since: since.to_string(),
            ..MemberErasure::default()
        };
        if let TableProgress::Cleaned { held } = control.table_progress(request, table)? {
            return Some(MemberErasure { state: done_or_held(held), held, ..row });
        }
        let has_writer = table.writers().any(|(node, _)| control.active(node));
        if has_writer && now < since.plus_millis(SEARCH_PATIENCE_MS) {
            return Some(row);
        }
        let (_, to) = table.writers().next()?;
        let advice = format!(
            "only a member whose lake.to is {to} erases from this table; if it was deleted, run: vigil lake forget {id}"
        );
        Some(MemberErasure { unreached: vec![advice], ..row })
    };
    control.tables().filter_map(row).collect()
}

impl Privacy {
    /// Adds the matching rows of this node's tables to a request, and reports that. Returns what could not be searched.
    ///
    /// `heads` are those of the logs before this disk was searched.
    pub(super) async fn search_tables(
        &self,
        request: &RequestId,
        search: &Search,
        filter: &SearchFilter,
        time: TimeRange,
        heads: Vec<LogHead>,
    ) -> Result<Vec<String>, SearchError> {
        let classes = search.classes;
        let matching = super::search::for_single_records(&filter.filter, classes);
        let lake = self.lake.clone();
        let searching = blocking(move || lake.search(matching.as_ref(), classes, &time, &heads));
        let mut matches = searching.await.map_err(SearchError::Interrupted)?;
        let control = self.members.snapshot();
        matches.ids.retain(|id| self.is_wanted(&control, request, filter, id));
        self.add(request, matches.ids, filter).await?;
        for (id, table) in control.tables() {
            if matches.searched.iter().any(|searched| searched == id) && control.is_table_unsearched(request, table) {
                let report = Op::Table { table: id.to_owned(), step: TableStep::Searched { request: *request } };
                self.admin.change(report).await.map_err(SearchError::NotRecorded)?;
            }
        }
        Ok(matches.obstacles)
    }
}
