//! Compares the annotations of an answer with the expected ones, by level and by kind.

use vigil_promql::{Annotation, Level, Notice};

use super::script::Expected;
use super::{Mismatch, Result};

/// For each kind, words by which a script's message is recognised.
const KEYWORDS: [(&str, Notice); 14] = [
    ("quantile value", Notice::QuantileOutOfRange),
    ("ratio value", Notice::RatioOutOfRange),
    ("bucket label", Notice::InvalidBucketLabel),
    ("and floats", Notice::FloatsAndHistograms),
    ("classic", Notice::ClassicAndNative),
    ("exponential", Notice::ExponentialAndCustom),
    ("not a counter", Notice::NotCounterHistogram),
    ("not a gauge", Notice::NotGaugeHistogram),
    ("resets", Notice::ContradictingResets),
    ("start time", Notice::OverlappingStartTimes),
    ("sort", Notice::SortInRangeQuery),
    ("monotonicity", Notice::BucketsNotCumulative),
    ("reconciled", Notice::CustomBucketsMerged),
    ("NaN observations", Notice::NanObservations),
];

/// Every expectation needs an annotation. If a level has expectations, each of its annotations needs one too.
pub(super) fn check(annotations: &[Annotation], expected: &Expected) -> Result<()> {
    let notices: Vec<Notice> = annotations.iter().map(|annotation| annotation.notice).collect();
    for (level, message) in &expected.annotations {
        if !notices.iter().any(|notice| fulfils(*notice, *level, message)) {
            return Err(Mismatch(format!("expected {level:?} {message}, got {notices:?}")));
        }
    }
    for notice in &notices {
        let is_restricted = expected.absent_levels.contains(&notice.level())
            || expected.annotations.iter().any(|(level, _)| *level == notice.level());
        if is_restricted && !expected.annotations.iter().any(|(level, message)| fulfils(*notice, *level, message)) {
            return Err(Mismatch(format!("did not expect {notice:?}")));
        }
    }
    Ok(())
}

fn fulfils(notice: Notice, level: Level, message: &str) -> bool {
    let is_described = KEYWORDS.iter().any(|(words, kind)| *kind == notice && message.contains(words));
    notice.level() == level && (message.is_empty() || is_described)
}
