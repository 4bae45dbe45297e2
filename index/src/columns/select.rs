//! Applies the tests of a filter to columns. A dictionary entry is tested once, however many rows have it.

use vigil_columns::{Column, ColumnError, Columns, Kind, List, Texts};
use vigil_model::colours::may_be_coloured;
use vigil_model::common::Reading;
use vigil_model::{Record, Timestamp, Value, bytes};
use vigil_query::common::{Reference, SITE, Sited};
use vigil_query::list_paths::lists_above;
use vigil_query::stream::STREAM_FIELDS;
use vigil_query::{Batch, RequiredText, RowSet, ValueTest};

use super::field::sources;
use super::{comparisons, rows, templates};
use crate::Supervisor;

/// With more required texts, testing each value is faster than one search for each text.
const SEARCHES_MAX: usize = 8;

/// Columns as the input of a filter. Once the query is stopped, no value is tested any more.
pub(crate) struct ColumnBatch<'a> {
    pub(crate) columns: &'a Columns,
    /// The name of the node whose log holds the rows.
    pub(crate) site: Option<&'a str>,
    pub(crate) supervisor: &'a Supervisor,
}

impl ColumnBatch<'_> {
    /// Tests, in each row, the first of the columns that yields a value. Later columns are read only if rows are left.
    fn first_of<'c>(
        &self,
        columns: impl Iterator<Item = (Column<'c>, Reading)>,
        test: ValueTest<'_>,
        within: &RowSet,
    ) -> Result<RowSet, ColumnError> {
        let mut matched = within.cleared();
        let mut left = within.clone();
        for (column, reading) in columns {
            let decided = rows::yielding(column, reading, &left)?;
            matched.unite(&match reading {
                _ if decided.is_empty() => continue,
                Reading::Any | Reading::NotEmpty => self.search(column, test, &decided)?,
                _ => self.test_readings(column, reading, test, &decided)?,
            });
            left.subtract(&decided);
            if left.is_empty() {
                break;
            }
        }
        if test.holds(None) {
            matched.unite(&left);
        }
        Ok(matched)
    }

    /// Tests what each entry of a column yields, such as the name of a level.
    fn test_readings(
        &self,
        column: Column<'_>,
        reading: Reading,
        test: ValueTest<'_>,
        within: &RowSet,
    ) -> Result<RowSet, ColumnError> {
        let list = column.list()?;
        let holds = |n: usize| !self.supervisor.is_stopped() && test.holds(reading.read(list.get(n)));
        rows::with_entries(column, &RowSet::all(column.entries()).filtered(holds), within)
    }

    /// Returns the rows `within` that have a matching value in one of the columns.
    fn any_of<'c>(
        &self,
        columns: impl Iterator<Item = Column<'c>>,
        test: ValueTest<'_>,
        within: &RowSet,
    ) -> Result<RowSet, ColumnError> {
        let mut left = within.clone();
        for column in columns {
            if left.is_empty() || self.supervisor.is_stopped() {
                break;
            }
            left.subtract(&self.search(column, test, &left)?);
        }
        Ok(within.without(&left))
    }

    /// Returns the rows `within` that have a matching value in the column.
    fn search(&self, column: Column<'_>, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        if test.is_about_presence() {
            let filled = rows::filled(column, within)?;
            return Ok(if test.holds(None) { rows::present(column, within)?.without(&filled) } else { filled });
        }
        let required = test.required();
        let search = Search { column, test, required: required.as_deref(), within, supervisor: self.supervisor };
        rows::with_entries(column, &search.matching_entries()?, within)
    }
}

impl Batch for ColumnBatch<'_> {
    type Error = ColumnError;

    fn named(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        match Reference::of(name) {
            Reference::Stored(SITE) if test.holds(self.site.map(Value::Str)) => Ok(within.clone()),
            Reference::Stored(SITE) => Ok(within.cleared()),
            Reference::Stored(name) if !test.holds(None) => self.any_of(self.columns.named(name), test, within),
            _ => self.first_of(sources(name, self.columns), test, within),
        }
    }

    fn any(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        self.any_of(self.columns.all().filter(|column| column.name() != STREAM_FIELDS), test, within)
    }

    fn time(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        if let Some(mut rows) = comparisons::rows_by_time(self.columns, test)? {
            rows.intersect(within);
            return Ok(rows);
        }
        let times = self.columns.times()?;
        Ok(within.filtered(|row| test.holds(Some(Value::Time(Timestamp(times[row]))))))
    }

    fn may_have_list_above(&self, path: &str) -> bool {
        lists_above(path).flat_map(|name| self.columns.named(name)).any(|column| column.kind() == Kind::Other)
    }

    fn records(&self, test: &dyn Fn(&Sited<'_, Record<'_>>) -> bool, within: &RowSet) -> Result<RowSet, ColumnError> {
        if self.supervisor.is_stopped() {
            return Ok(within.cleared());
        }
        let records = self.columns.records(within.iter())?;
        let mut records = records.iter();
        Ok(within.filtered(|_| {
            records
                .next()
                .flatten()
                .is_some_and(|record| !self.supervisor.is_stopped() && test(&Sited { event: record, site: self.site }))
        }))
    }
}

/// Returns the texts with terminal colours, which may interrupt any text that a test requires.
pub(super) fn coloured(texts: &Texts) -> RowSet {
    if !may_be_coloured(texts.joined().as_bytes()) {
        return RowSet::none(texts.len());
    }
    RowSet::all(texts.len()).filtered(|n| may_be_coloured(texts.get(n).as_bytes()))
}

/// Returns the texts in which `find` finds something. It gets the rest of `joined`, which has the texts in some case, and returns
/// the position of its first match.
pub(super) fn found_in(texts: &Texts, joined: &[u8], find: impl Fn(&[u8]) -> Option<usize>) -> RowSet {
    let mut found = RowSet::none(texts.len());
    let mut from = 0;
    while let Some(at) = find(&joined[from..]) {
        let n = texts.index_at(from + at);
        found.insert_if(n, true);
        from = texts.span(n).end;
    }
    found
}

/// One test on one column.
pub(super) struct Search<'a> {
    pub(super) column: Column<'a>,
    pub(super) test: ValueTest<'a>,
    /// See [`ValueTest::required`].
    pub(super) required: Option<&'a [RequiredText<'a>]>,
    within: &'a RowSet,
    supervisor: &'a Supervisor,
}

impl Search<'_> {
    /// Returns the entries of the column's list that match, at least as far as the rows `within` have them.
    fn matching_entries(&self) -> Result<RowSet, ColumnError> {
        let entries = self.column.entries();
        let may_occur = |text: &RequiredText<'_>| match self.column.kind() {
            Kind::Text => self.column.may_contain(text.text()),
            Kind::Integer => text.text().bytes().all(|byte| byte.is_ascii_digit() || byte == b'-'),
            Kind::Float | Kind::Time => text.is_beyond_text(),
            Kind::Other => true,
        };
        if self.required.is_some_and(|required| !required.iter().any(may_occur)) {
            return Ok(RowSet::none(entries));
        }
        if let Some(matching) = comparisons::entries(self.column, self.test)? {
            return Ok(matching);
        }
        if let Some(matching) = self.matching_hex_texts()? {
            return Ok(matching);
        }
        if let Some(matching) = templates::search(self)? {
            return Ok(matching);
        }
        let list = self.column.list()?;
        let candidates = match list {
            List::Texts(texts) => self.candidates(texts),
            _ => RowSet::all(entries),
        };
        Ok(self.wanted(candidates)?.filtered(|n| self.holds(list.get(n))))
    }

    /// Tests only the wanted ids. Returns `None` for other columns, and if one search through all ids is faster.
    fn matching_hex_texts(&self) -> Result<Option<RowSet>, ColumnError> {
        let exact = self.test.exact_text();
        if !self.column.is_hex() || exact.is_none() && !self.wants_few() {
            return Ok(None);
        }
        let wanted = self.wanted(RowSet::all(self.column.entries()))?;
        let Some(texts) = self.column.hex_texts(wanted.iter())? else { return Ok(None) };
        let Some(text) = exact.filter(|_| !may_be_coloured(texts.pattern())) else {
            return Ok(Some(self.test_rebuilt(&wanted, |n, text| texts.append(n, text))));
        };
        Ok(Some(match texts.pack(text.as_bytes()) {
            Some(digits) => wanted.filtered(|n| bytes::equal(texts.digits(n), &digits)),
            None => wanted.cleared(),
        }))
    }

    /// Tests one value. A regular expression can take long over a whole column, so the query may stop in between.
    #[inline]
    pub(super) fn holds(&self, value: Value<'_>) -> bool {
        !self.supervisor.is_stopped() && self.test.holds(Some(value))
    }

    /// Returns those of the entries whose text matches. `append` rebuilds a text, and is called in ascending order.
    pub(super) fn test_rebuilt(&self, entries: &RowSet, mut append: impl FnMut(usize, &mut Vec<u8>)) -> RowSet {
        let mut text = Vec::new();
        entries.filtered(|n| {
            text.clear();
            append(n, &mut text);
            simdutf8::basic::from_utf8(&text).is_ok_and(|text| self.holds(Value::Str(text)))
        })
    }

    /// Whether the rows `within` can have only a small share of the entries.
    fn wants_few(&self) -> bool {
        2 * self.within.len() < self.column.entries()
    }

    /// Returns the texts that may contain a required text.
    fn candidates(&self, texts: &Texts) -> RowSet {
        if let Some(mut candidates) = self.test.whole_candidates(texts.bytes(), texts.joined().as_bytes()) {
            candidates.unite(&coloured(texts));
            return candidates;
        }
        let Some(required) = self.required.filter(|required| required.len() <= SEARCHES_MAX) else {
            return RowSet::all(texts.len());
        };
        let mut candidates = coloured(texts);
        let joined = texts.joined().as_bytes();
        required
            .iter()
            .for_each(|text| candidates.unite(&found_in(texts, joined, |bytes| text.first_candidate(bytes))));
        candidates
    }

    /// Leaves out entries that belong to no row `within`, where that is worth finding out.
    pub(super) fn wanted(&self, mut entries: RowSet) -> Result<RowSet, ColumnError> {
        let wants_all = self.within.is_all(self.column.table().rows());
        if entries.is_empty() || wants_all || self.column.has_dictionary() && !self.wants_few() {
            return Ok(entries);
        }
        if self.column.has_dictionary() {
            let counts = rows::count_entries(self.column, self.within)?;
            return Ok(entries.filtered(|n| counts[n] > 0));
        }
        if self.column.is_in_every_row() {
            entries.intersect(self.within);
            return Ok(entries);
        }
        let rows = self.column.rows()?;
        if entries.len() < self.within.len() {
            return Ok(entries.filtered(|n| self.within.contains(usize::from(rows[n]))));
        }
        entries.intersect(&rows::positions_within(rows, self.within));
        Ok(entries)
    }
}
