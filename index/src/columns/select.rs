//! Applies the tests of a filter to columns. A dictionary entry is tested once, however many rows have it.

use vigil_columns::{Column, ColumnError, Columns, Kind, List, Texts};
use vigil_model::colours::may_be_coloured;
use vigil_model::common::{CommonField, Reading};
use vigil_model::{Record, Timestamp, Value};
use vigil_query::common::{Reference, SITE, Sited};
use vigil_query::stream::STREAM_FIELDS;
use vigil_query::{Batch, RequiredText, RowSet, ValueTest};

use super::field::Field;
use super::templates;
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
    fn stored(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        let mut matched = any_of(self.columns.named(name), test, within, self.supervisor)?;
        if test.holds(None) {
            let mut present = within.cleared();
            for column in self.columns.named(name) {
                column.rows()?.iter().for_each(|row| present.insert_if(usize::from(*row), true));
            }
            let mut missing = within.clone();
            missing.subtract(&present);
            matched.unite(&missing);
        }
        Ok(matched)
    }

    /// Searches each candidate of a common field for a text, so that templates need not be rebuilt. The worst comes
    /// first, and each better one overrules it in the rows for which it has a value.
    fn search_candidates(
        &self,
        field: CommonField,
        test: ValueTest<'_>,
        within: &RowSet,
    ) -> Result<RowSet, ColumnError> {
        let mut matched = within.cleared();
        for candidate in field.candidates().iter().rev().filter(|candidate| candidate.reading == Reading::NotEmpty) {
            for column in self.columns.named(candidate.name) {
                let hits = any_of([column].into_iter(), test, within, self.supervisor)?;
                matched.subtract(&hits);
                matched.subtract(&rows_with_value(column, &matched)?);
                matched.unite(&hits);
            }
        }
        Ok(matched)
    }

    /// Tests each distinct value of a field once.
    fn test_values(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        let field = Field::read(name, self)?;
        let holds = |n: usize| !self.supervisor.is_stopped() && test.holds(field.values[n]);
        let mut matched = RowSet::all(field.values.len()).filtered(holds).look_up(&field.codes);
        matched.intersect(within);
        Ok(matched)
    }

    /// Whether the columns have a common field under another name than its own.
    fn has_other_names(&self, field: CommonField) -> bool {
        let mut others = field.candidates().iter().filter(|candidate| candidate.name != field.name());
        others.any(|candidate| self.columns.named(candidate.name).next().is_some())
    }
}

impl Batch for ColumnBatch<'_> {
    type Error = ColumnError;

    fn named(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        match Reference::of(name) {
            Reference::Stored(SITE) | Reference::Common(CommonField::Level) => self.test_values(name, test, within),
            Reference::Stored(name) => self.stored(name, test, within),
            Reference::Common(field) if !self.has_other_names(field) => self.stored(field.name(), test, within),
            Reference::Common(field) if test.required().is_some() => self.search_candidates(field, test, within),
            Reference::Common(_) => self.test_values(name, test, within),
        }
    }

    fn any(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        any_of(self.columns.all().filter(|column| column.name() != STREAM_FIELDS), test, within, self.supervisor)
    }

    fn time(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
        let times = self.columns.times()?;
        Ok(within.filtered(|row| test.holds(Some(Value::Time(Timestamp(times[row]))))))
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

/// Returns the rows `within` whose value in the column is not empty.
fn rows_with_value(column: Column<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
    let mut found = within.cleared();
    if within.is_empty() {
        return Ok(found);
    }
    for (n, row) in column.rows()?.iter().enumerate().filter(|(_, row)| within.contains(usize::from(**row))) {
        let value = column.list()?.get(usize::from(column.codes()?[n]));
        found.insert_if(usize::from(*row), Reading::NotEmpty.read(value).is_some());
    }
    Ok(found)
}

/// Returns the texts with terminal colours, which may interrupt any text that a test requires.
pub(super) fn coloured(texts: &Texts) -> RowSet {
    if !may_be_coloured(texts.joined().as_bytes()) {
        return RowSet::none(texts.len());
    }
    RowSet::all(texts.len()).filtered(|n| may_be_coloured(texts.get(n).as_bytes()))
}

/// Returns the rows `within` that have a matching value in one of the columns.
fn any_of<'a>(
    columns: impl Iterator<Item = Column<'a>>,
    test: ValueTest<'_>,
    within: &RowSet,
    supervisor: &Supervisor,
) -> Result<RowSet, ColumnError> {
    let required = test.required();
    let mut matched = within.cleared();
    for column in columns.take_while(|_| !supervisor.is_stopped()) {
        let search = Search { column, test, required: required.as_deref(), within, supervisor };
        let Some(entries) = search.matching_entries()?.filter(|entries| !entries.is_empty()) else { continue };
        let values = if column.has_dictionary() { entries.look_up(column.codes()?) } else { entries };
        if column.is_in_every_row() {
            matched.unite(&values);
        } else {
            let rows = column.rows()?;
            values.iter().for_each(|n| matched.insert_if(usize::from(rows[n]), true));
        }
    }
    matched.intersect(within);
    Ok(matched)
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
    /// Returns the entries of the column's list that match, at least as far as the rows `within` have them. Returns
    /// `None` if the encoding alone rules out a match.
    fn matching_entries(&self) -> Result<Option<RowSet>, ColumnError> {
        let may_occur = |text: &RequiredText<'_>| match self.column.kind() {
            Kind::Text => self.column.may_contain(text.text()),
            Kind::Integer | Kind::Float | Kind::Time => text.is_beyond_text(),
            Kind::Other => true,
        };
        if self.required.is_some_and(|required| !required.iter().any(may_occur)) {
            return Ok(None);
        }
        if let Some(matching) = templates::search(self)? {
            return Ok(Some(matching));
        }
        let list = self.column.list()?;
        let candidates = match list {
            List::Texts(texts) => self.candidates(texts),
            _ => RowSet::all(self.column.entries()),
        };
        Ok(Some(self.wanted(candidates)?.filtered(|n| self.holds(list.get(n)))))
    }

    /// Tests one value. A regular expression can take long over a whole column, so the query may stop in between.
    #[inline]
    pub(super) fn holds(&self, value: Value<'_>) -> bool {
        !self.supervisor.is_stopped() && self.test.holds(Some(value))
    }

    /// Returns the texts that may contain a required text.
    pub(super) fn candidates(&self, texts: &Texts) -> RowSet {
        let Some(required) = self.required.filter(|required| required.len() <= SEARCHES_MAX) else {
            return RowSet::all(texts.len());
        };
        let joined = texts.joined().as_bytes();
        let mut candidates = coloured(texts);
        for text in required {
            let mut from = 0;
            while let Some(at) = text.first_candidate(&joined[from..]) {
                let n = texts.index_at(from + at);
                candidates.insert_if(n, true);
                from = texts.span(n).end;
            }
        }
        candidates
    }

    /// Leaves out entries that belong to no row `within`, where each row has its own.
    pub(super) fn wanted(&self, entries: RowSet) -> Result<RowSet, ColumnError> {
        if self.column.has_dictionary() || entries.is_empty() {
            return Ok(entries);
        }
        let rows = self.column.rows()?;
        Ok(entries.filtered(|n| self.within.contains(usize::from(rows[n]))))
    }
}
