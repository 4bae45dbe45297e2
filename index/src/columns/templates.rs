//! Searches texts that are stored as templates and variables, without rebuilding them where possible.
//!
//! Every variable has a digit, and is a whole run of word bytes. So a text without digits can overlap a variable only
//! with a run at its own start or end, and only if it may match there inside a word. Where no variable of a template
//! contains such a run, the text occurs in a value exactly where it occurs in the template. A text with digits occurs
//! only where a variable contains them. Only the values of the remaining templates are rebuilt and tested.

use memchr::memchr2_iter;
use memchr::memmem::Finder;
use vigil_columns::{ColumnError, Templates, Variables, is_word_byte};
use vigil_model::Value;
use vigil_query::{RequiredText, RowSet};

use super::select::{Search, coloured};

/// Letters that fold to ASCII letters, though variables end at them.
const FOLD_TO_ASCII: [char; 2] = ['İ', '\u{212a}'];
/// With more runs to look for in variables, rebuilding all values is faster.
const RUNS_MAX: usize = 16;

/// Returns the matching entries of the column's list, or `None` if its texts must be searched in full.
pub(super) fn search(search: &Search<'_>) -> Result<Option<RowSet>, ColumnError> {
    let Some(templates) = search.column.templates() else { return Ok(None) };
    let Some(required) = search.required else { return Ok(None) };
    let Some(mut unsure) = overlapping_variables(templates, required)? else { return Ok(None) };
    let distinct = templates.distinct()?;
    let mut sure = unsure.cleared();
    if !required.iter().all(|text| has_digit(text.text().as_bytes())) {
        let candidates = search.candidates(distinct);
        if search.test.is_text_search() && required.iter().all(matches_like_in_template) {
            sure = candidates.filtered(|n| search.holds(Value::Str(distinct.get(n))));
            unsure.subtract(&sure);
        } else {
            unsure.unite(&candidates);
        }
    }
    // A colour code is partly a variable, so only the rebuilt text tells what it leaves.
    let coloured = coloured(distinct);
    sure.subtract(&coloured);
    unsure.unite(&coloured);
    let entries_of = |which: &RowSet| match which.is_empty() {
        true => Ok(RowSet::none(search.column.entries())),
        false => templates.codes().map(|codes| which.look_up(codes)),
    };
    let mut matching = entries_of(&sure)?;
    let unsure = search.wanted(entries_of(&unsure)?)?;
    if !unsure.is_empty() {
        let mut builder = templates.builder()?;
        let mut text = Vec::new();
        matching.unite(&unsure.filtered(|n| {
            text.clear();
            builder.append(n, &mut text);
            str::from_utf8(&text).is_ok_and(|text| search.holds(Value::Str(text)))
        }));
    }
    Ok(Some(matching))
}

/// Whether a match of the text in a template is a match in all its values. Placeholders can make a template look like a
/// number that its value is not, but a text with a letter matches in neither.
fn matches_like_in_template(text: &RequiredText<'_>) -> bool {
    text.text().chars().any(char::is_alphabetic) && !has_digit(text.text().as_bytes())
}

/// Returns the templates in which a required text may overlap a variable, or `None` if that cannot be narrowed down.
fn overlapping_variables(
    templates: Templates<'_>,
    required: &[RequiredText<'_>],
) -> Result<Option<RowSet>, ColumnError> {
    let distinct = templates.distinct()?;
    let runs: Vec<&[u8]> = required.iter().flat_map(runs_in_variables).collect();
    let folds_to_ascii = || !distinct.joined().is_ascii() && distinct.joined().contains(FOLD_TO_ASCII);
    if runs.len() > RUNS_MAX || !runs.is_empty() && folds_to_ascii() {
        return Ok(None);
    }
    let mut overlapping = RowSet::none(distinct.len());
    for run in runs {
        let found = if run.iter().all(u8::is_ascii_digit) {
            let finder = Finder::new(run);
            let with = |kind| templates.with_variable(kind, |variables| finder.find(variables));
            [with(Variables::Numeric)?, with(Variables::Mixed)?].concat()
        } else {
            templates.with_variable(Variables::Mixed, |variables| find_ignoring_case(variables, run))?
        };
        found.into_iter().for_each(|n| overlapping.insert_if(n, true));
    }
    Ok(Some(overlapping))
}

/// Returns runs of word bytes, of which a variable contains one if the text overlaps it.
fn runs_in_variables<'a>(text: &RequiredText<'a>) -> Vec<&'a [u8]> {
    let runs = || text.text().as_bytes().split(|byte| !is_word_byte(*byte));
    if let Some(variable) = runs().filter(|run| has_digit(run)).max_by_key(|run| run.len()) {
        return vec![variable];
    }
    let (starts_word, ends_word) = text.word_boundaries();
    let open_start = if starts_word { None } else { runs().next() };
    let open_end = if ends_word { None } else { runs().next_back() };
    let ends = [open_start, open_end];
    let mut open: Vec<_> = ends.into_iter().flatten().filter(|run| !run.is_empty()).collect();
    open.dedup();
    open
}

fn has_digit(bytes: &[u8]) -> bool {
    bytes.iter().any(u8::is_ascii_digit)
}

/// Returns the position of the non-empty `run` in `bytes`, ignoring ASCII case.
fn find_ignoring_case(bytes: &[u8], run: &[u8]) -> Option<usize> {
    // Variables are mostly hexadecimal, so any other byte is rare in them.
    let anchor = run.iter().position(|byte| !byte.is_ascii_hexdigit()).unwrap_or(0);
    let anchors = memchr2_iter(run[anchor].to_ascii_lowercase(), run[anchor].to_ascii_uppercase(), bytes);
    let is_at =
        |start: &usize| bytes.get(*start..start + run.len()).is_some_and(|there| there.eq_ignore_ascii_case(run));
    anchors.filter_map(|at| at.checked_sub(anchor)).find(is_at)
}
