//! Parses the optional syslog header before `CEF:` or `LEEF:`.

use super::syslog;
use crate::draft::Draft;
use crate::{Refusal, time};

/// Extracts the time and host from the prefix. Anything unrecognized becomes `log.syslog.header`.
pub(super) fn read(front: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let mut rest = front.trim_ascii();
    if rest.is_empty() {
        return Ok(());
    }
    let (priority, after) = syslog::priority(rest);
    syslog::put_priority(priority, draft)?;
    // Skip the RFC 5424 version.
    rest = after.strip_prefix("1 ").unwrap_or(after).trim_ascii_start();
    let Some((found, after)) = time_in_front(rest, draft) else { return put_unrecognized(rest, draft) };
    draft.time = Some(found);
    let after = after.trim_ascii_start();
    match after.split_ascii_whitespace().next() {
        Some(host) if host != "-" && !host.ends_with(':') => {
            draft.text("host.name", host)?;
            put_unrecognized(&after[host.len()..], draft)
        }
        _ => put_unrecognized(after, draft),
    }
}

fn put_unrecognized(text: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let text = text.trim_matches([' ', '-', ':']);
    if text.is_empty() { Ok(()) } else { draft.text("log.syslog.header", text) }
}

/// Splits a leading time from the rest of the text.
fn time_in_front<'t>(text: &'t str, draft: &Draft<'_>) -> Option<(vigil_model::Timestamp, &'t str)> {
    let ends = text.match_indices(' ').map(|(at, _)| at).chain([text.len()]);
    // `Nov  1 2026 10:00:00 ` has the most words.
    ends.take(5).find_map(|end| {
        let (written, after) = text.split_at(end);
        let time = time::year_first::read(written, draft.zone)
            .or_else(|| time::month_first::read(written, draft.now, draft.zone))?;
        Some((time, after))
    })
}
