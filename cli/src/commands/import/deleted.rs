//! Says what an import has made of the events that retention has deleted.

use vigil_backend::Imported;
use vigil_client::Exit;
use vigil_model::units::{count_text, events_text};

const ABSENT: &str = "deleted by retention, but missing here too, as events in cold storage or on other members are; \
    import an earlier backup, another member's, or a copy of their objects";
const DELETED_AGAIN: &str = "left out, because they were recovered before, but no member has the copies; import a backup \
    from after that recovery, or restore this one to a spare directory, move them with vigil export and vigil ingest, \
    and repeat the erasures since";

/// An import is incomplete while the cluster lacks events of it that its rules would keep.
pub(super) fn exit(done: &Imported, recovers: bool) -> Exit {
    let lacking =
        [done.deleted_events, done.undecided_events, done.oversize_events, done.absent_events, done.deleted_again];
    let lacks_events = lacking.iter().any(|events| *events > 0);
    let is_rule_still_wrong = done.expired_events > 0 && done.recovered_events + done.recovered_before == 0;
    let has_failed_to_recover = recovers && (is_rule_still_wrong || done.deleted_metric_blocks > 0);
    if lacks_events || has_failed_to_recover { Exit::Partial } else { Exit::Ok }
}

pub(super) fn notes(done: &Imported, recovers: bool) -> Vec<String> {
    let of_events = [
        (done.recovered_events, "deleted by retention and now stored again"),
        (done.deleted_events, "deleted by retention, and not imported; --recover stores them again"),
        (done.recovered_before, "left out, because an earlier import has recovered them"),
        (done.events_elsewhere, "left out, because another member still holds them; queries read them there"),
        (done.undecided_events, "left out, because a member that cannot be asked may still hold them; try again later"),
        (done.expired_events, "left out as too old for the retention rules; if those are wrong, correct them first"),
        (done.oversize_events, "left out, because the `size` in retention has no room for them; raise it first"),
        (done.absent_events, ABSENT),
        (done.deleted_again, DELETED_AGAIN),
    ];
    let counted = of_events.iter().filter(|(count, _)| *count > 0);
    let mut notes = Vec::from_iter(counted.map(|(count, fate)| format!("{}: {fate}", events_text(*count))));
    if done.deleted_metric_blocks > 0 {
        let blocks = count_text(done.deleted_metric_blocks);
        notes.push(format!("{blocks} blocks of metrics: deleted by retention; samples cannot be recovered"));
    }
    if recovers && done.recovered_events > 0 {
        let advice =
            "erased events stay erased, but an erasure that came while these were deleted did not find them: repeat it";
        notes.push(advice.to_owned());
    }
    notes
}
