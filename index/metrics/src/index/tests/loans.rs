//! A reader that borrows against one that has everything, with the bodies spread over nodes in any way.

use vigil_model::ranges::Ranges;
use vigil_promql::{StorageError, Whole};

use super::*;
use crate::index::loan::{AskedLog, BorrowingReader, Lender, Loan, LoanRequest};

/// Node 0 borrows from the others.
struct Spread {
    readers: Vec<IndexReader>,
    /// The blocks of each node.
    held: Vec<BTreeMap<LogNumber, Ranges>>,
}

impl Spread {
    /// Bit `n` of a body's entry in `holders` says whether node `n` has it.
    fn new(logs: &Logs, holders: &[u8]) -> Spread {
        let mut spread = Spread { readers: Vec::new(), held: Vec::new() };
        for node in 0..3 {
            let index = SharedIndex::default();
            let mut held: BTreeMap<LogNumber, Ranges> = BTreeMap::new();
            let mut absent = Vec::new();
            for ((block, records), holders) in logs.bodies.iter().zip(holders.iter().cycle()) {
                if holders & 1 << node == 0 {
                    absent.push(*block);
                    continue;
                }
                index.write().add(&DecodedBody::new(*block, records, None));
                held.entry(block.log).or_default().push(block.seq..block.seq + 1);
            }
            // The last node merges the logs that it has whole.
            if node == 2 {
                merging::merge_where(&index, &|blocks| absent.iter().all(|block| block.log != blocks.log));
            }
            let author_if_absent = move |log, seqs: Range<u64>| {
                absent.iter().any(|block| block.log == log && seqs.contains(&block.seq)).then(|| "site-b".to_owned())
            };
            spread.readers.push(IndexReader::new(index, Arc::new(author_if_absent), Vec::new()));
            spread.held.push(held);
        }
        spread
    }

    fn borrower(&self) -> BorrowingReader<'_> {
        BorrowingReader { own: self.readers[0].clone(), lender: self }
    }
}

impl Lender for Spread {
    fn has_nothing(&self) -> bool {
        false
    }

    fn lend(&self, request: &LoanRequest, loan: &mut Loan) -> Result<(), StorageError> {
        let named = request.blocks();
        let mut assigned = self.held[0].clone();
        for (reader, held) in self.readers.iter().zip(&self.held).skip(1) {
            let mut asked = BTreeMap::new();
            for (log, seqs) in held {
                let assigned = assigned.entry(*log).or_default();
                let mut seqs = ranges::subtract(seqs, assigned);
                *assigned = ranges::union(assigned, &seqs);
                if let Some(named) = &named {
                    let others = ranges::subtract(&seqs, named.get(log).map_or(&[][..], Vec::as_slice));
                    seqs = ranges::subtract(&seqs, &others);
                    loan.note_defining(*log, &seqs);
                }
                asked.insert(*log, AskedLog { alias: *log, seqs });
            }
            reader.lend(request, &asked, &mut |item| Ok(loan.add(item)?))?;
        }
        loan.check()
    }
}

/// Describes the answer of every method that shows samples exactly.
fn answers(reader: &dyn SeriesReader, selection: &Selection<'_>) -> String {
    format!("{:?}", (select(reader, selection), reader.exemplars(selection).unwrap()))
}

pub(super) fn listings(reader: &dyn SeriesReader, selection: &Selection<'_>) -> String {
    let series = (reader.series(selection, 3).unwrap(), reader.cardinality(selection, 9).unwrap());
    let values = ["cpu", "__name__"].map(|name| reader.label_values(name, selection).unwrap());
    format!("{:?}", (series, values, reader.label_names(selection).unwrap(), reader.metadata(selection).unwrap()))
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(43), cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn any_spread_of_bodies_gives_the_answers_of_a_full_replica(
        writes in prop::collection::vec((0..2_u32, 0..2_i64, any_samples()), 1..10),
        holders in prop::collection::vec(1..8_u8, 1..12),
        start in -2 * HOUR_MS..HOUR_MS,
        length in prop::sample::select(vec![60_000, 2 * HOUR_MS]),
        cpu in prop::sample::select(vec![".*", r"\d", "|10"]),
    ) {
        let mut logs = Logs::default();
        for (log, hour, mut samples) in writes {
            let metadata = Metadata { family: "m".to_owned(), help: format!("of {log}"), ..Metadata::default() };
            samples.metadata.push(metadata);
            let exemplar = Exemplar { labels: [("by".to_owned(), log.to_string())].into(), time: start, value: 1.0 };
            let series = samples.add_series(&mut [("__name__", "m"), ("cpu", "1")]).unwrap();
            samples.exemplars.push((series, exemplar));
            logs.write(log, hour * HOUR_MS, &samples);
        }
        let spread = Spread::new(&logs, &holders);
        let full = reader(&logs.index());
        let matchers = [matcher("cpu", TextTest::Matches(Whole::with_ascii_classes(cpu).unwrap()))];
        let selection = Selection::new(&matchers, start, start + length);
        prop_assert_eq!(answers(&spread.borrower(), &selection), answers(&full, &selection));
        // At the edges of its times, a listing may include more series.
        let selection = Selection { matchers: &matchers, ..ALL };
        prop_assert_eq!(listings(&spread.borrower(), &selection), listings(&full, &selection));
    }
}

#[test]
fn samples_whose_definitions_nobody_has_are_reported() {
    let mut logs = Logs::default();
    logs.write(0, 0, &stream("m", "", [(1, 1.0)]));
    logs.write(0, 0, &stream("m", "", [(2, 2.0)]));
    let mut holders = vec![0; logs.bodies.len()];
    *holders.last_mut().unwrap() = 0b010;
    let found = select(&Spread::new(&logs, &holders).borrower(), &ALL);
    assert!(found.items.is_empty() && found.warnings.concat().contains("samples of site-b"), "{found:?}");
}

#[test]
fn a_merged_segment_is_lent_to_a_node_that_has_rows_without_definitions() {
    let mut logs = Logs::default();
    for n in 0..14 {
        logs.write(0, n / 2 * HOUR_MS, &stream(["m", "m2"][n as usize / 2 % 2], "", [(n * 1_000, n as f64)]));
    }
    let spread = Spread::new(&logs, &[0b100, 0b101]);
    assert_eq!(spread.readers[2].index.read().segments().count(), 2);
    assert_eq!(answers(&spread.borrower(), &ALL), answers(&reader(&logs.index()), &ALL));
    assert_eq!(listings(&spread.borrower(), &ALL), listings(&reader(&logs.index()), &ALL));
}
