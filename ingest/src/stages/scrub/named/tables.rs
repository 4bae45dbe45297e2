//! Finds the cells of a text table that are in a column with a secret heading.

use super::{Name, cut};
use crate::stages::scrub::bytes::{byte_at, byte_before, run_end, run_start};
use crate::stages::scrub::finding::Cut;
use crate::stages::scrub::judge::{ValueContext, is_secret};
use crate::stages::scrub::names::{NameClass, Names};
use crate::stages::scrub::values::{is_name_byte, line_end};

const HEADER_MAX: usize = 512;

/// Scans the table that has `name` in its header, if there is one. Returns the offset reached.
pub(super) fn find(text: &[u8], name: Name, names: &Names, cuts: &mut Vec<Cut>) -> usize {
    let padding = |byte: u8| matches!(byte, b' ' | b'"');
    let beside = [
        byte_at(text, run_end(text, name.end, 32, padding)),
        byte_before(text, run_start(text, name.start, 32, padding)),
    ];
    let Some(separator) = beside.into_iter().find(|byte| b",;|\t".contains(byte)) else { return name.end };
    let mut end = run_end(text, name.end, HEADER_MAX, |byte| is_name_byte(byte) || padding(byte) || byte == separator);
    if !matches!(text.get(end), Some(b'\n' | b'\r'))
        || !beside.iter().all(|byte| [separator, b'\n', b'\r'].contains(byte))
    {
        return end;
    }
    let header = &text[run_start(text, name.start, HEADER_MAX, |byte| byte != b'\n')..end];
    // Windows aligns `label: value` with tabs.
    if separator == b'\t' && header.contains(&b':') {
        return end;
    }
    let columns: Vec<NameClass> = cells(header, separator).map(|cell| names.classify(cell)).collect();
    loop {
        let mut at = run_end(text, end, 2, |byte| matches!(byte, b'\n' | b'\r'));
        let row = &text[at..line_end(text, at)];
        let ruler = row.iter().all(|byte| b"-+=|: ".contains(byte));
        if row.is_empty() || (!ruler && cells(row, separator).count() != columns.len()) {
            return end;
        }
        end = at + row.len();
        let columns_of_row = if ruler { &[] } else { &columns[..] };
        for (cell, name_class) in cells(row, separator).zip(columns_of_row) {
            let start = run_end(text, at, cell.len(), padding);
            at += cell.len();
            let span = start..run_start(text, at, at - start, padding);
            if name_class.may_be_secret() && is_secret(*name_class, &text[span.clone()], ValueContext::Field) {
                cuts.push(cut(span, "column"));
            }
            at += 1;
        }
    }
}

fn cells(row: &[u8], separator: u8) -> impl Iterator<Item = &[u8]> {
    let mut quoted = false;
    row.split(move |byte| {
        quoted ^= *byte == b'"';
        *byte == separator && !quoted
    })
}
