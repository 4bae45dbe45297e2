//! A reader that borrows, for each selector, what its own index lacks.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_promql::{LabelSet, Run, Selection, Storage, StorageError};

use super::Loan;
use super::request::{LoanRequest, Split, Want};
use crate::index::search::Search;
use crate::index::selected::Selected;
use crate::index::{IndexReader, NumberingId, deltas};
use crate::{Cardinality, Listing, Metadata, SeriesExemplars, SeriesReader};

/// Finds what this node lacks elsewhere.
pub trait Lender: Send + Sync {
    /// Whether this node holds every body, so that there is nothing to borrow.
    fn has_nothing(&self) -> bool;

    /// Has each body that this node lacks for the request [lent](IndexReader::lend) into `loan`. It warns of those
    /// that nobody has. If the request names blocks, it notes those that were lent with
    /// [`Loan::note_defining`].
    fn lend(&self, request: &LoanRequest, loan: &mut Loan) -> Result<(), StorageError>;
}

/// Answers as a full replica does, as far as its lender can find the bodies.
pub struct BorrowingReader<'a> {
    pub own: IndexReader,
    pub lender: &'a dyn Lender,
}

impl BorrowingReader<'_> {
    /// Returns a reader that has all that this selection needs.
    fn reader(&self, selection: &Selection<'_>, want: Want) -> Result<IndexReader, StorageError> {
        if self.lender.has_nothing() {
            return Ok(self.own.clone());
        }
        let mut request = LoanRequest::new(selection, want);
        let mut loan = Loan::new(self.own.meter.clone());
        self.lender.lend(&request, &mut loan)?;

        // The first round gathers the definitions, and the second the rows of the series that only others define.
        for _ in 0..2 {
            let splits = self.splits(selection, &request, &loan)?;
            if splits.is_empty() || splits == request.splits {
                break;
            }
            request.splits = splits;
            self.lender.lend(&request, &mut loan)?;
        }

        let borrowed = loan.finish();
        let mut reader = self.own.clone();
        let own_meter = reader.meter;
        let borrowed_bytes = borrowed.bytes;
        reader.meter = Arc::new(move |bytes| own_meter(borrowed_bytes + bytes));
        reader.warnings.extend(borrowed.warnings.iter().cloned());
        reader.borrowed = Arc::new(borrowed);
        Ok(reader)
    }

    /// Returns the numberings of which this node or a lender has rows without definitions.
    fn splits(
        &self,
        selection: &Selection<'_>,
        request: &LoanRequest,
        loan: &Loan,
    ) -> Result<BTreeMap<NumberingId, Split>, StorageError> {
        let mut splits: BTreeMap<NumberingId, Split> = BTreeMap::new();
        let mut search = Search::new(&self.own, selection.matchers, request.numbering_times());
        for own in search.with_samples(search.times) {
            if self.own.lacks_definitions(own.id, search.times) && !loan.defines(own.id, own.seqs_end) {
                splits.insert(own.id, Split { seqs_end: own.seqs_end, numbers: Vec::new() });
            }
        }
        for (id, lent) in loan.numberings.iter().filter(|(_, lent)| lent.is_split) {
            let mut numbers = lent.numbers.clone();
            search.definitions(*id, &mut |defined| numbers.extend([defined.number]))?;
            let split = splits.entry(*id).or_default();
            split.seqs_end = split.seqs_end.max(lent.seqs_end);
            split.numbers = numbers.into_iter().collect();
        }
        Ok(splits)
    }
}

impl Storage for BorrowingReader<'_> {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        let reader = self.reader(selection, Want::Samples)?;
        if self.lender.has_nothing() {
            return reader.select(selection, visit);
        }
        // Few series need samples beyond the selected times, so those are borrowed only then.
        let selected = Selected::with_deciding_samples(&mut reader.search(selection))?;
        let wider = match selected.has_deltas() {
            true => Some(deltas::needed(selection)),
            false => (selected.has_several_origins() && !reader.borrowed.segments.is_empty()).then_some(*selection),
        };
        drop(selected);
        let Some(wider) = wider else { return reader.select(selection, visit) };
        drop(reader);
        self.reader(&wider, Want::DecidingSamples)?.select(selection, visit)
    }
}

impl SeriesReader for BorrowingReader<'_> {
    fn series(&self, selection: &Selection<'_>, limit: usize) -> Result<Listing<LabelSet>, StorageError> {
        self.reader(selection, Want::Series { limit: limit as u64 })?.series(selection, limit)
    }

    fn label_names(&self, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        self.reader(selection, Want::LabelNames)?.label_names(selection)
    }

    fn label_values(&self, name: &str, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        self.reader(selection, Want::LabelValues(name.to_owned()))?.label_values(name, selection)
    }

    fn metadata(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError> {
        self.reader(selection, Want::Metadata)?.metadata(selection)
    }

    fn exemplars(&self, selection: &Selection<'_>) -> Result<Listing<SeriesExemplars>, StorageError> {
        self.reader(selection, Want::Exemplars)?.exemplars(selection)
    }

    fn cardinality(&self, selection: &Selection<'_>, top: usize) -> Result<Cardinality, StorageError> {
        self.reader(selection, Want::Keys)?.cardinality(selection, top)
    }
}
