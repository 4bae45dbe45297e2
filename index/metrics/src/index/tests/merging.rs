//! Merged segments against an index that has merged nothing.

use super::loans::listings;
use super::*;
use crate::index::memory_pages::MemoryPages;

fn carry_out(index: &SharedIndex, merge: &Merge) -> bool {
    let mut pages = MemoryPages::default();
    let (id, layout) = merge.write(&mut pages, &|| false).unwrap();
    index.write().finish_merge(merge, id, Segment { file: 0, layout, pages: Arc::new(pages) })
}

fn next_merge(index: &SharedIndex, is_finished: &dyn Fn(&NumberingBlocks) -> bool) -> Option<Merge> {
    index.write().pack_heads();
    index.read().next_merge(&MergePolicy { is_finished, bytes_max: u64::MAX, has_hours: true })
}

pub(super) fn merge_where(index: &SharedIndex, is_finished: &dyn Fn(&NumberingBlocks) -> bool) {
    while let Some(merge) = next_merge(index, is_finished) {
        assert!(carry_out(index, &merge));
    }
}

fn hours_of_their_own_metric(hours: i64) -> Logs {
    let mut logs = Logs::default();
    (0..hours)
        .for_each(|hour| logs.write(0, hour * HOUR_MS, &stream(&format!("m{hour}"), "", [(hour * HOUR_MS, 1.0)])));
    logs
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(44), cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn merging_changes_no_answer_whatever_is_erased_or_repeated_afterwards(
        writes in prop::collection::vec(any_samples(), 8..60),
        changes in prop::collection::vec(any::<(prop::sample::Index, Option<prop::sample::Index>, bool)>(), 1..4),
        start in -2 * HOUR_MS..HOUR_MS,
    ) {
        let mut logs = Logs::default();
        for (n, mut samples) in (0..).zip(writes) {
            samples.metadata.push(Metadata { family: "m".into(), help: n.to_string(), ..Metadata::default() });
            logs.write(0, n * 3 / 4 * HOUR_MS, &samples);
        }
        let index = logs.index();
        merge_where(&index, &|_| true);
        prop_assert!(index.read().segments().any(|(id, _)| id.is_merged()));
        for (body, erased, merges_again) in changes {
            let (block, records) = body.get_mut(&mut logs.bodies);
            if let Some(offset) = erased {
                *records = records.erase(&[offset.index(records.len()) as u32]);
                index.write().forget(block.log, std::slice::from_ref(&(block.seq..block.seq + 1)));
            } else {
                index.write().add(&DecodedBody::new(*block, records, None));
            }
            logs.replay(&mut index.write());
            if merges_again {
                merge_where(&index, &|_| true);
            }
            for selection in [ALL, Selection::new(&[], start, start + HOUR_MS)] {
                let expected = Listed { items: logs.scan(&selection), warnings: Vec::new() };
                prop_assert_eq!(select(&reader(&index), &selection), expected);
            }
            prop_assert_eq!(listings(&reader(&index), &ALL), listings(&reader(&logs.index()), &ALL));
        }
    }
}

#[test]
fn a_merged_segment_lists_only_the_selected_hours_that_still_count() {
    let index = hours_of_their_own_metric(36).index();
    merge_where(&index, &|_| true);
    assert_eq!(index.read().segments().count(), 1);
    index.write().forget(LogNumber(0), std::slice::from_ref(&(0..11)));
    let selection = Selection::new(&[], 9 * HOUR_MS, 12 * HOUR_MS);
    assert_eq!(reader(&index).label_values("__name__", &selection).unwrap().items, ["m11", "m12"]);
    assert_eq!(reader(&index).series(&selection, 9).unwrap().items.len(), 2);
    assert_eq!(index.read().rows(), 25);
}

#[test]
fn a_merge_is_discarded_if_an_erasure_comes_in_between() {
    let index = hours_of_their_own_metric(6).index();
    let merge = next_merge(&index, &|_| true).unwrap();
    index.write().forget(LogNumber(0), std::slice::from_ref(&(2..3)));
    assert!(!carry_out(&index, &merge));
}

#[test]
fn a_query_loses_nothing_to_a_merge_that_ends_while_it_runs() {
    let logs = hours_of_their_own_metric(36);
    let index = logs.index();
    let merged = index.clone();
    let merge_meanwhile = move |_| {
        merge_where(&merged, &|_| true);
        Ok(())
    };
    let reader = reader(&index).with_meter(Arc::default(), Arc::new(merge_meanwhile));
    assert_eq!(select(&reader, &ALL), Listed { items: logs.scan(&ALL), warnings: Vec::new() });
}
