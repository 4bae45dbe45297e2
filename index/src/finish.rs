//! Builds the final result from the merged partials: the rows of this page and the cursor for the next.

use std::cell::{Cell, RefCell};

use vigil_model::Record;

use crate::cursor::{LogName, Position, digest_of};
use crate::evaluate::{Gathered, Partial};
use crate::gather::Gatherer;
use crate::groups::Selection;
use crate::limits::{COUNT_UNIQ_EXACT_MAX, QUANTILE_EXACT_MAX, ROWS_BYTES_MAX, ROWS_HELD_MAX};
use crate::order::{Candidate, Content};
use crate::pipes::{is_gathered, is_step};
use crate::plan::{Head, Plan, RowsHead, Window};
use crate::row::Names;
use crate::scratch::Scratch;
use crate::steps::Steps;
use crate::table::{self, PipeContext};
use crate::top_rows::TopRows;
use crate::view::View;
use crate::{Answer, BodySource, Cursor, Cut, Execution, Row};

/// Why a page is partial if its result was computed again by another node, from other events.
const DIFFERENT_HERE: &str = "the result has changed since another member made the earlier pages, so rows may be \
    skipped or repeated; repeat the query without the cursor";

impl Execution {
    /// Builds the result from the merged partial. `bodies` is used only to read neighbours (`context`).
    pub fn finish(&self, partial: Partial, cut: Option<Cut>, bodies: &dyn BodySource) -> Answer {
        let stats = partial.stats;
        let answer = if self.supervisor().is_stopped() { Answer::default() } else { self.answer(partial, cut, bodies) };
        // The stages of a stopped query leave off anywhere, so its rows mean nothing.
        match self.supervisor().check() {
            Ok(()) => answer,
            Err(why) => Answer { partial_reason: Some(why.to_string()), stats, ..Answer::default() },
        }
    }

    fn answer(&self, partial: Partial, cut: Option<Cut>, bodies: &dyn BodySource) -> Answer {
        let reason = cut.as_ref().map(|cut| cut.reason.clone());
        let mut answer = Answer {
            complete: reason.is_none(),
            is_resumable: reason.is_some() && self.evaluator.plan.is_stream(),
            partial_reason: reason,
            local_seq: self.local_seq,
            ..Answer::default()
        };
        answer.stats = partial.stats;
        (answer.stats.partitions, answer.stats.partitions_pruned) = self.partitions;
        partial.problems.put(&mut answer);
        answer.stats.add(self.resolved.stats());
        mark_partial(self.resolved.partial_reason().cloned(), &mut answer);
        mark_partial(partial.scratch.partial_reason(), &mut answer);
        match (partial.gathered, &self.evaluator.plan.head) {
            (Gathered::Rows(kept), Head::Rows(head)) if self.evaluator.plan.is_stream() => {
                let short = kept.is_short();
                self.put_stream(kept.into_rows(self.supervisor()), head, short, cut, &mut answer);
            }
            (Gathered::Rows(kept), Head::Rows(head)) => {
                let rows = self.table_of(kept, head, &mut answer);
                drop(partial.memory);
                self.put_table(rows, false, bodies, &mut answer);
            }
            (Gathered::Made(gatherer), _) => {
                let has_estimates = gatherer.has_estimates();
                let (rows, reason) = match *gatherer {
                    Gatherer::Groups(groups) => groups.into_rows(self.groups_needed()),
                    other => other.into_rows(),
                };
                drop(partial.memory);
                mark_partial(reason, &mut answer);
                self.put_table(rows, has_estimates, bodies, &mut answer);
            }
            (Gathered::Rows(_), Head::Gather(_)) => unreachable!("the partial was made for this plan"),
        }
        answer.is_resumable &= answer.cursor.is_some();
        answer
    }

    /// Returns the groups that the rest of the pipes and this page need.
    fn groups_needed(&self) -> Selection {
        let rest = &self.evaluator.plan.rest;
        if rest.iter().find(|pipe| !is_step(pipe)).is_some_and(is_gathered) {
            return Selection::Unordered;
        }
        // One more row shows whether there is another page.
        let shown = self.passed.saturating_add(self.limit).saturating_add(1);
        Selection::First(table::rows_needed(rest, shown))
    }

    /// Returns the rows that the head passes to the rest of the pipes.
    fn table_of(&self, kept: TopRows, head: &RowsHead, answer: &mut Answer) -> Vec<Row> {
        let mut short = kept.is_short();
        let rows = kept.into_rows(self.supervisor());
        if rows.len() > ROWS_HELD_MAX {
            mark_partial(
                Some(format!("more than {ROWS_HELD_MAX} rows to sort or pass to the next pipe; add a limit")),
                answer,
            );
        }
        let mut wanted = window(rows, head.window);
        if self.evaluator.plan.sorts_oldest_first_later() {
            // That sort is stable, and by then the rows may have lost their ids.
            wanted.sort_by_key(|row| *row.key());
        }
        let (rows, count) = self.to_rows(&wanted, head, answer);
        short |= count < wanted.len();
        if short {
            mark_partial(
                Some("the rows to sort or pass to the next pipe do not fit in memory; add a limit".to_owned()),
                answer,
            );
        }
        rows
    }

    /// Outputs rows newest first. The cursor identifies the last one.
    fn put_stream(
        &self,
        mut rows: Vec<Candidate>,
        head: &RowsHead,
        mut short: bool,
        cut: Option<Cut>,
        answer: &mut Answer,
    ) {
        if let Some(cut) = &cut {
            let kept = rows.len();
            rows.retain(|row| row.key().time > cut.unread);
            // Rows that did not fit come after a row that was removed from this page, so the cut precedes them.
            short &= rows.len() == kept;
        }
        let page = page_end(head.window, self.passed, self.limit);
        let mut more = short || rows.len() as u64 > page - self.passed;
        rows.truncate(usize::try_from(page - self.passed).unwrap_or(usize::MAX));
        let skip = head.window.skip.saturating_sub(self.passed).min(rows.len() as u64) as usize;
        let (made, count) = self.to_rows(&rows[skip..], head, answer);
        if skip + count < rows.len() {
            // The rows that the steps produce may not all fit: shorten the page, leaving no gap.
            rows.truncate(skip + count);
            more = true;
        }
        answer.rows = made;
        let passed = self.passed + rows.len() as u64;
        let position = match (&cut, rows.last()) {
            (_, Some(last)) if more => Some(after(last)),
            // A page that was stopped where it started has no position to continue from.
            (Some(cut), _) if !more && self.evaluator.is_beyond_start(cut.unread) => Some(Position::Upto(cut.unread)),
            _ => None,
        };
        if passed < head.window.end() {
            answer.cursor = position.map(|position| self.cursor(passed, position));
        }
    }

    /// Outputs rows that are recomputed for each page. The cursor counts them.
    fn put_table(&self, rows: Vec<Row>, has_estimates: bool, bodies: &dyn BodySource, answer: &mut Answer) {
        let permission = self.resolved.permitted().permission();
        let tables = self.resolved.tables();
        let time = &self.resolved.permitted().query().time;
        let has_estimates = Cell::new(has_estimates);
        let hints = RefCell::default();
        let around = PipeContext {
            time,
            requested_at: self.requested_at,
            pipes: &self.resolved.permitted().query().pipes,
            bodies,
            permission,
            tables,
            has_estimates: &has_estimates,
            hints: &hints,
            supervisor: self.supervisor(),
            sites: &self.evaluator.sites,
        };
        let (rows, reason) = table::run(rows, &self.evaluator.plan.rest, &around);
        mark_partial(reason, answer);
        answer.hints.extend(has_estimates.get().then(estimates));
        answer.hints.extend(hints.into_inner());
        let end = self.passed.saturating_add(self.limit);
        let has_more = (rows.len() as u64) > end;
        let skip = usize::try_from(self.passed).unwrap_or(usize::MAX).min(rows.len());
        if self.is_moved && self.passed_digest != Some(digest_of(&rows[..skip])) {
            mark_partial(Some(DIFFERENT_HERE.to_owned()), answer);
        }
        answer.rows = rows.into_iter().skip(skip).take(self.limit as usize).collect();
        if has_more {
            let digest = self.passed_digest.map(|passed| passed.wrapping_add(digest_of(&answer.rows)));
            answer.cursor = Some(self.cursor(end, Position::Counted { digest }));
        }
    }

    fn cursor(&self, passed: u64, position: Position) -> Cursor {
        Cursor {
            node: self.node,
            requested_at: self.requested_at,
            local_seq: self.local_seq,
            complete_as_of: None,
            has_asked_members: false,
            is_moved: false,
            plan: self.plan,
            passed,
            position,
        }
    }

    /// Converts candidates to rows until memory runs out, but at least one. Also returns the number of candidates
    /// consumed.
    fn to_rows(&self, candidates: &[Candidate], head: &RowsHead, answer: &mut Answer) -> (Vec<Row>, usize) {
        let plan = &self.evaluator.plan;
        let shape = Steps::of(&head.shape);
        let whole = Steps::of(&[&plan.steps[..], &head.shape].concat());
        let mut scratch = Scratch::supervised(self.supervisor()).with_sites(&self.evaluator.sites);
        let mut names = Names::default();
        let mut memory = self.supervisor().reserve(0);
        let mut rows = Vec::new();
        let mut count = 0;
        for candidate in candidates {
            if memory.bytes() > ROWS_BYTES_MAX || memory.is_stopped() {
                break;
            }
            count += 1;
            let mut put = |view: View<'_>| {
                let row = view.to_row(&mut names);
                memory.grow(row.size());
                rows.push(row);
            };
            match &candidate.content {
                Content::Row(row) => shape.run(View::row(&scratch, row), &mut put),
                Content::Record(bytes) => {
                    let record = Record::view(bytes).expect("only records are kept");
                    let id = candidate.key().id(self.evaluator.class);
                    whole.run(View::event(&scratch, id, record), &mut put);
                }
            }
            scratch.reset();
        }
        mark_partial(scratch.partial_reason(), answer);
        (rows, count)
    }
}

/// Returns the number of rows that the head must produce: one more than is shown, to detect further pages.
pub(crate) fn wanted(plan: &Plan, passed: u64, limit: u64) -> usize {
    let Head::Rows(head) = &plan.head else { return 0 };
    let end = head.window.end();
    // Recomputed results start at the first row; a stream starts after the rows already returned.
    let (passed, last) = if plan.is_stream() {
        (passed, page_end(head.window, passed, limit))
    } else if plan.rest.is_empty() {
        (0, end.min(head.window.skip.saturating_add(passed).saturating_add(limit)))
    } else {
        (0, end)
    };
    let rows = (last - passed).min(ROWS_HELD_MAX as u64);
    // No extra row is needed at the end of the window, so reading may stop there.
    rows.saturating_add(u64::from(last < end || last - passed > rows)) as usize
}

/// Returns the position of a page's last row among all rows, including those before the window.
fn page_end(window: Window, passed: u64, limit: u64) -> u64 {
    let held = (ROWS_HELD_MAX as u64).saturating_add(passed);
    passed.max(window.skip).saturating_add(limit).min(window.end()).min(held).max(passed)
}

fn window(mut rows: Vec<Candidate>, window: Window) -> Vec<Candidate> {
    rows.truncate(usize::try_from(window.end()).unwrap_or(usize::MAX).min(ROWS_HELD_MAX));
    let skip = usize::try_from(window.skip).unwrap_or(usize::MAX).min(rows.len());
    rows.split_off(skip)
}

fn after(row: &Candidate) -> Position {
    let key = row.key();
    Position::After { time: key.time, log: LogName::Id(key.log), seq: key.seq, offset: key.offset }
}

fn estimates() -> String {
    format!(
        "some numbers are estimates: beyond {COUNT_UNIQ_EXACT_MAX} different values `count_uniq` is off by about 1 %, beyond \
         {QUANTILE_EXACT_MAX} numbers a quantile by at most 0.4 %"
    )
}

fn mark_partial(reason: Option<String>, answer: &mut Answer) {
    if let Some(reason) = reason {
        answer.mark_partial(reason);
    }
}
