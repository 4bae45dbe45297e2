//! Answers the request of a borrower from an index.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::LogNumber;
use vigil_model::ranges::Ranges;
use vigil_promql::{METRIC_NAME, Selection, StorageError};

use super::request::{Definitions, Item, LentItem, LoanRequest, Want};
use crate::format::{Row, RowValue, exemplar};
use crate::index::buffer::SeriesBuffer;
use crate::index::join::{self, Sample};
use crate::index::listing::Texts;
use crate::index::row_list::RowList;
use crate::index::search::{Candidate, Search};
use crate::index::selected::Sources;
use crate::index::{IndexReader, NumberingId, descriptions};
use crate::key::put_label;
use crate::{SeriesKey, SeriesReader};

/// The blocks of one log that a borrower asks for.
pub struct AskedLog {
    /// The log's number in the borrower's store.
    pub alias: LogNumber,
    pub seqs: Ranges,
}

type Sink<'a> = &'a mut dyn FnMut(LentItem) -> Result<(), StorageError>;

impl IndexReader {
    /// Passes to `sink` what the request selects in the numberings that have any of the asked blocks.
    pub fn lend(
        &self,
        request: &LoanRequest,
        logs: &BTreeMap<LogNumber, AskedLog>,
        sink: Sink<'_>,
    ) -> Result<(), StorageError> {
        let matchers = request.matchers()?;
        let alias = |id: NumberingId| NumberingId { log: logs[&id.log()].alias.0, ..id };
        let asked = logs.iter().map(|(log, asked)| (*log, asked.seqs.clone())).collect();
        // The borrower warns of missing definitions itself, if no other node has them.
        let mut reader = IndexReader { author_if_absent: Arc::new(|_, _| None), only: Some(asked), ..self.clone() };

        let mut search = Search::new(&reader, &matchers, request.numbering_times());
        let is_for_splits = !request.splits.is_empty();
        let with_samples = search.with_samples(search.times);
        let has_samples: BTreeSet<NumberingId> = with_samples.iter().map(|candidate| candidate.id).collect();
        let mut candidates = if is_for_splits { search.all_candidates() } else { with_samples };
        // A merged segment has forgotten the numbers of its members, but has all of their rows.
        candidates.retain(|it| !is_for_splits || it.id.is_merged() || request.splits.contains_key(&alias(it.id)));
        let mut split = BTreeSet::new();
        for candidate in candidates {
            let id = alias(candidate.id);
            let lacks_definitions = self.lacks_definitions(candidate.id, search.times);
            let lends_rows = is_for_splits || !request.is_listing();
            if lends_rows || lacks_definitions {
                let Candidate { seqs_end, sample_times, .. } = candidate;
                let seqs_end = seqs_end.max(id.first_seq);
                let definitions = match lacks_definitions {
                    true => Definitions::Lacking,
                    false if has_samples.contains(&candidate.id) => Definitions::All,
                    false => Definitions::Unneeded,
                };
                sink(LentItem(Item::Part { id, seqs_end, sample_times, definitions }))?;
            }
            if lends_rows {
                lend_numbering(&mut search, request, &candidate, id, sink)?;
            } else if lacks_definitions {
                split.insert(candidate.id);
            }
        }
        let mut warnings = search.finish();

        if request.is_listing() && !is_for_splits {
            let selection = Selection::new(&matchers, request.times.first, request.times.last);
            if request.want == Want::Metadata {
                warnings.extend(lend_descriptions(&reader, &selection, sink)?);
            }
            reader.except = split;
            warnings.extend(lend_listing(&reader, &request.want, &selection, sink)?);
        }
        warnings.into_iter().try_for_each(|warning| sink(LentItem(Item::Warning(warning))))
    }
}

/// Lends the matching definitions of a numbering, their rows, and the rows of the numbers that the request names.
fn lend_numbering(
    search: &mut Search<'_>,
    request: &LoanRequest,
    candidate: &Candidate,
    id: NumberingId,
    sink: Sink<'_>,
) -> Result<(), StorageError> {
    let mut numbers = request.splits.get(&id).map(|split| split.numbers.clone()).unwrap_or_default();
    // Gathered first, because the index is locked during the search and the sink may have to wait.
    let mut definitions = Vec::new();
    search.definitions(candidate.id, &mut |defined| {
        let origin = String::from_utf8_lossy(defined.origin).into_owned();
        definitions.push(LentItem(Item::Definition { id, number: defined.number, key: defined.key.to_vec(), origin }));
        numbers.push(defined.number);
    })?;
    (search.reader().meter)(definitions.iter().map(LentItem::bytes).sum())?;
    definitions.into_iter().try_for_each(&mut *sink)?;
    numbers.sort_unstable();
    numbers.dedup();

    let sources = Sources::of_numbers(search, candidate, &numbers);
    let exemplars = (request.want == Want::Exemplars).then(Vec::new);
    let mut buffer = SeriesBuffer { exemplars, ..SeriesBuffer::default() };
    for number in numbers {
        sources.read_number(search, number, request.row_times(), &mut buffer)?;
        let mut rows = exemplars_of(&buffer, request);
        let (raw, mut downsampled): (Vec<Sample>, Vec<Sample>) =
            wanted_samples(&mut buffer, request).into_iter().partition(|sample| sample.rollup.is_none());
        raw.iter().for_each(|sample| rows.push(&sample.row()));
        let mut items = Vec::new();
        if !rows.bytes().is_empty() {
            items.push(Item::Rows { id, number, rows: rows.bytes().to_vec() });
        }
        downsampled.sort_by_key(|sample| sample.time);
        join::encode(&downsampled, &mut |_, chunk| {
            items.push(Item::Chunk { id, number, times: chunk.times.to_vec(), values: chunk.values.to_vec() });
        });
        items.into_iter().try_for_each(|item| sink(LentItem(item)))?;
    }
    Ok(())
}

fn exemplars_of(buffer: &SeriesBuffer, request: &LoanRequest) -> RowList {
    let mut list = RowList::default();
    for found in buffer.exemplars.iter().flatten().filter(|found| request.row_times().contains(found.time)) {
        let mut bytes = Vec::new();
        let labels = found.labels.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        exemplar::put(&mut bytes, found.value, labels);
        list.push(&Row { number: 0, time: found.time, start_time: 0, value: RowValue::Exemplar(&bytes) });
    }
    list
}

fn wanted_samples(buffer: &mut SeriesBuffer, request: &LoanRequest) -> Vec<Sample> {
    if request.want == Want::Exemplars {
        return Vec::new();
    }
    let mut samples = buffer.take_samples(request.row_times());
    // One sample shows that a series belongs in a listing.
    if request.is_listing() {
        samples.truncate(1);
    }
    samples
}

/// Lends all descriptions of the times, since the series that they describe may be on another node.
fn lend_descriptions(
    reader: &IndexReader,
    selection: &Selection<'_>,
    sink: Sink<'_>,
) -> Result<Vec<String>, StorageError> {
    let listing = reader.descriptions(selection)?;
    for metadata in &listing.items {
        let mut bytes = Vec::new();
        descriptions::put(&mut bytes, metadata);
        sink(LentItem(Item::Description(bytes)))?;
    }
    Ok(listing.warnings)
}

/// Lends the items of a listing as keys, so that the borrower can list them like its own series.
fn lend_listing(
    reader: &IndexReader,
    want: &Want,
    selection: &Selection<'_>,
    sink: Sink<'_>,
) -> Result<Vec<String>, StorageError> {
    let values = |name: &str| -> Result<_, StorageError> {
        let listing = reader.label_values(name, selection)?;
        Ok((listing.items.iter().map(|value| key_of([(name, value.as_str())])).collect(), listing.warnings))
    };
    let (keys, warnings): (Vec<Vec<u8>>, _) = match want {
        Want::LabelValues(name) => values(name)?,
        Want::Metadata => values(METRIC_NAME)?,
        Want::LabelNames => {
            let listing = reader.label_names(selection)?;
            (listing.items.iter().map(|name| key_of([(name.as_str(), "")])).collect(), listing.warnings)
        }
        Want::Series { limit } => {
            let listing = reader.series(selection, usize::try_from(*limit).unwrap_or(usize::MAX))?;
            let keys = listing.items.iter().map(|labels| key_of(labels.iter().map(|(a, b)| (a.as_str(), b.as_str()))));
            (keys.collect(), listing.warnings)
        }
        Want::Keys | Want::Samples | Want::DecidingSamples | Want::Exemplars => {
            let mut keys = Texts::default();
            let warnings = reader.each_key(selection, |key: SeriesKey<'_>| keys.add(key.as_bytes()))?;
            (keys.into_bytes()?.into_iter().collect(), warnings)
        }
    };
    keys.into_iter().try_for_each(|key| sink(LentItem(Item::Listed(key))))?;
    Ok(warnings)
}

fn key_of<'a>(labels: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<u8> {
    let mut key = Vec::new();
    labels.into_iter().for_each(|label| put_label(label, &mut key));
    key
}
