//! Searches texts that are stored as templates and variables, without rebuilding them where possible.
//!
//! Every variable has a digit, and is a whole run of word bytes. So a text without digits can overlap a variable only
//! with a run at its own start or end, and only if it may match there inside a word. It can also overlap an id with a run that
//! looks like a group of a UUID. Where no variable or id of a template contains such a run, the text occurs in a value exactly
//! where it occurs in the template. A text with digits occurs only where a variable or an id contains them, and only in
//! templates that have its [`Landmark`]. Only the remaining values are rebuilt and tested.

use std::cell::LazyCell;

use memchr::memchr2_iter;
use memchr::memmem::Finder;
use vigil_columns::{
    Column, ColumnError, Landmark, Templates, Texts, Variables, folds_to_ascii, is_word_byte, may_be_word_of_id,
};
use vigil_model::Value;
use vigil_query::{RequiredText, RowSet};

use super::select::{Search, coloured, found_in};

/// With more runs to look for in variables, rebuilding all values is faster.
const RUNS_MAX: usize = 16;
/// A variable of this length is mostly an id, which few columns have.
const RARE_RUN_BYTES_MIN: usize = 12;

/// Returns the matching entries of the column's list, or `None` if its texts must be searched in full.
pub(super) fn search(search: &Search<'_>) -> Result<Option<RowSet>, ColumnError> {
    let Some(templates) = search.column.templates() else { return Ok(None) };
    let Some(required) = search.required else { return Ok(None) };
    if required.iter().all(|text| is_ruled_out(text, search.column, templates))
        || lacks_long_variable(required, templates)
    {
        return Ok(Some(RowSet::none(search.column.entries())));
    }
    let distinct = templates.distinct()?;
    let sieve = Sieve::new(search.column, templates, distinct);
    let conditions: Vec<_> = [required.to_vec()].into_iter().chain(search.test.also_required()).collect();
    // A colour code is partly a variable, so only the rebuilt text tells what it leaves.
    let coloured = coloured(distinct);
    let mut possible = RowSet::all(distinct.len()).without(&coloured);
    // Other texts are searched for in the templates as they are, which is exact and quicker.
    let may_overlap_variables = |texts: &&Vec<_>| !sieve.can_narrow(texts) || !sieve.runs(texts).is_empty();
    conditions.iter().filter(may_overlap_variables).for_each(|texts| possible.intersect(&sieve.with_landmark(texts)));
    if let Some(text) = search.test.exact_text() {
        let template = templates.template_of(text);
        possible = possible.filtered(|n| distinct.get(n).as_bytes() == template);
    }
    let mut sure = possible.cleared();
    let mut unsure;
    if search.test.is_text_search() && required.iter().all(matches_like_in_template) && sieve.can_narrow(required) {
        sure = sieve.with_text(required).without(&coloured).filtered(|n| search.holds(Value::Str(distinct.get(n))));
        unsure = sieve.overlapping_variables(required, &possible.without(&sure))?;
    } else {
        unsure = sieve.fulfilling(&conditions, possible)?;
    }
    unsure.unite(&sieve.entries_of(&coloured)?);
    let mut matching = sieve.entries_of(&sure)?;
    let unsure = search.wanted(unsure)?;
    if !unsure.is_empty() {
        let needs_only_numbers = search.test.is_text_search() && are_whole_numbers(required) && coloured.is_empty();
        let mut builder = match needs_only_numbers {
            true => templates.builder_of_numbers(unsure.iter())?,
            false => templates.builder_for(unsure.iter())?,
        };
        matching.unite(&search.test_rebuilt(&unsure, |n, text| builder.append(n, text)));
    }
    Ok(Some(matching))
}

/// Whether the text could occur only in a template, and their filter shows that it does not.
fn is_ruled_out(text: &RequiredText<'_>, column: Column<'_>, templates: Templates<'_>) -> bool {
    // The filter ignores case only in ASCII.
    let mut parts = text.text().split(|c: char| text.is_folded() && !c.is_ascii());
    let may_be_in_variables = runs_in_variables(text).iter().any(|run| column.variables_may_contain(run));
    !may_be_in_variables && parts.any(|part| templates.may_contain(part) == Ok(false))
}

/// Whether the only text has a long variable, and no value has that. This is quicker to find out than to load the templates.
fn lacks_long_variable(texts: &[RequiredText<'_>], templates: Templates<'_>) -> bool {
    let [text] = texts else { return false };
    let [run] = runs_in_variables(text)[..] else { return false };
    let is_rare = run.len() >= RARE_RUN_BYTES_MIN && has_digit(run);
    let finder = Finder::new(run);
    let find = |bytes: &[u8]| if text.is_folded() { find_ignoring_case(bytes, run) } else { finder.find(bytes) };
    is_rare && templates.may_have_variable(find) == Ok(false)
}

/// Whether a match of the text in a template is a match in all its values. Placeholders can make a template look like a
/// number that its value is not, but a text with a letter matches in neither.
fn matches_like_in_template(text: &RequiredText<'_>) -> bool {
    text.text().chars().any(char::is_alphabetic) && !has_digit(text.text().as_bytes())
}

/// Whether the texts consist of whole numbers and punctuation, like `10.4.7.1`, and so overlap no mixed variable.
fn are_whole_numbers(texts: &[RequiredText<'_>]) -> bool {
    let fits = |byte: u8| byte.is_ascii_digit() || byte.is_ascii() && !is_word_byte(byte);
    texts.iter().all(|text| text.word_boundaries() == (true, true) && text.text().bytes().all(fits))
}

/// Finds the templates and the values that may contain one of some texts, unless colours interrupt it.
struct Sieve<'a> {
    column: Column<'a>,
    templates: Templates<'a>,
    distinct: &'a Texts,
    folds_to_ascii: bool,
}

impl<'a> Sieve<'a> {
    fn new(column: Column<'a>, templates: Templates<'a>, distinct: &'a Texts) -> Sieve<'a> {
        Sieve { column, templates, distinct, folds_to_ascii: folds_to_ascii(distinct.joined().as_bytes()) }
    }

    /// Returns the templates that have the [`Landmark`] of one of the texts.
    fn with_landmark(&self, texts: &[RequiredText<'_>]) -> RowSet {
        let joined = self.distinct.joined().as_bytes();
        let lower_case = LazyCell::new(|| joined.to_ascii_lowercase());
        let mut found = RowSet::none(self.distinct.len());
        for text in texts {
            let is_comparable = !text.is_folded() || text.text().is_ascii() && !self.folds_to_ascii;
            let Some(landmark) = Landmark::longest_within(text.text()).filter(|_| is_comparable) else {
                return RowSet::all(self.distinct.len());
            };
            let searched = if text.is_folded() { &lower_case[..] } else { joined };
            found.unite(&found_in(self.distinct, searched, |bytes| Some(landmark.find(bytes, 0)?.start)));
        }
        found
    }

    /// Returns the templates that may have one of the texts outside their variables.
    fn with_text(&self, texts: &[RequiredText<'_>]) -> RowSet {
        let mut found = RowSet::none(self.distinct.len());
        for text in texts.iter().filter(|text| !has_digit(text.text().as_bytes())) {
            found.unite(&found_in(self.distinct, self.distinct.joined().as_bytes(), |bytes| {
                text.first_candidate(bytes)
            }));
        }
        found
    }

    /// Whether [`Sieve::overlapping_variables`] is correct and worthwhile for these texts.
    fn can_narrow(&self, texts: &[RequiredText<'_>]) -> bool {
        let runs = texts.iter().flat_map(runs_in_variables).count();
        runs == 0 || runs <= RUNS_MAX && !self.folds_to_ascii
    }

    /// Returns the entries with the `possible` templates that may contain one text of each condition.
    fn fulfilling(&self, conditions: &[Vec<RequiredText<'_>>], mut possible: RowSet) -> Result<RowSet, ColumnError> {
        let usable = conditions.iter().filter(|texts| self.can_narrow(texts));
        let (in_templates, others): (Vec<_>, Vec<_>) = usable.partition(|texts| self.runs(texts).is_empty());
        in_templates.into_iter().for_each(|texts| possible.intersect(&self.with_text(texts)));
        let mut entries = self.entries_of(&possible)?;
        for texts in others {
            // Nearly every value has a given digit somewhere.
            if entries.is_empty() || self.runs(texts).iter().any(|run| matches!(run, [b'0'..=b'9'])) {
                continue;
            }
            let with_text = self.with_text(texts);
            let mut found = self.overlapping_variables(texts, &possible.without(&with_text))?;
            found.unite(&self.entries_of(&with_text)?);
            entries.intersect(&found);
        }
        Ok(entries)
    }

    /// Returns the entries with the `wanted` templates in which one of the texts may overlap a variable.
    fn overlapping_variables(&self, texts: &[RequiredText<'_>], wanted: &RowSet) -> Result<RowSet, ColumnError> {
        let mut overlapping = RowSet::none(self.column.entries());
        if wanted.is_empty() {
            return Ok(overlapping);
        }
        let is_wanted = |template| wanted.contains(template);
        for run in self.runs(texts) {
            let found = if run.iter().all(u8::is_ascii_digit) {
                let finder = Finder::new(run);
                let with = |kind| self.templates.with_variable(kind, is_wanted, |variables| finder.find(variables));
                let in_mixed = if are_whole_numbers(texts) { Vec::new() } else { with(Variables::Mixed)? };
                [with(Variables::Numeric)?, in_mixed].concat()
            } else {
                self.templates
                    .with_variable(Variables::Mixed, is_wanted, |variables| find_ignoring_case(variables, run))?
            };
            let may_be_in_id = may_be_word_of_id(run) || !are_whole_numbers(texts);
            let in_ids = if may_be_in_id { self.templates.with_id(is_wanted, run)? } else { Vec::new() };
            found.into_iter().chain(in_ids).for_each(|n| overlapping.insert_if(n, true));
        }
        Ok(overlapping)
    }

    /// Returns the [`runs_in_variables`] of the texts that the summary does not rule out.
    fn runs<'t>(&self, texts: &[RequiredText<'t>]) -> Vec<&'t [u8]> {
        texts.iter().flat_map(runs_in_variables).filter(|run| self.column.variables_may_contain(run)).collect()
    }

    fn entries_of(&self, templates: &RowSet) -> Result<RowSet, ColumnError> {
        if templates.is_empty() {
            return Ok(RowSet::none(self.column.entries()));
        }
        Ok(templates.look_up(self.templates.codes()?))
    }
}

/// Returns runs of word bytes, of which a variable or an id contains one if the text overlaps it.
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
    open.extend(runs().filter(|run| may_be_word_of_id(run)));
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
