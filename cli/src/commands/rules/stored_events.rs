//! Fetches stored events as records, for rules that are evaluated locally rather than on the node.

use vigil_client::row::Row;
use vigil_client::{Client, Exit, Failure};
use vigil_model::Record;
use vigil_query::Filter;
use vigil_runtime::backtest::record_of;

use crate::args::query::QuerySelection;
use crate::commands::query::Pages;
use crate::output::missing_data::MissingData;

/// Calls `take` for up to `limit` events that match the filter, newest first. Returns whether every page was complete.
pub(super) fn each(
    client: &Client,
    filter: &Filter,
    from: Option<&str>,
    limit: usize,
    take: &mut dyn FnMut(Record<'_>, Row),
) -> Result<bool, Failure> {
    ask_any_release(filter, |filter| read_pages(client, filter, from, limit, &mut MissingData::default(), take))
}

/// Sends a filter, and again with plain names if the node cannot parse it. Release `d8d5714` lacks `literal(…)`, but
/// all its names are literal.
pub(super) fn ask_any_release<T>(
    filter: &Filter,
    mut ask: impl FnMut(&Filter) -> Result<T, Failure>,
) -> Result<T, Failure> {
    match ask(filter) {
        Err(failure) if failure.exit == Exit::Usage => ask(&filter.on_stored_fields()),
        answer => answer,
    }
}

/// Like [`each`], with the filter as it is. What the pages lack is added to `missing`.
pub(super) fn read_pages(
    client: &Client,
    filter: &Filter,
    from: Option<&str>,
    limit: usize,
    missing: &mut MissingData,
    take: &mut dyn FnMut(Record<'_>, Row),
) -> Result<bool, Failure> {
    let question =
        QuerySelection { query: vec![filter.to_string()], from: from.map(str::to_owned), ..QuerySelection::default() };
    let mut pages = Pages::new(client, &question, limit, None);
    let mut complete = true;
    while let Some(page) = pages.next()? {
        complete &= page.complete;
        missing.add(&page.missing);
        for row in page.rows {
            let unreadable =
                |why| Failure::new(Exit::Partial, format!("an event in the response is unreadable: {why}"));
            if let Some(record) = record_of(row.clone()).map_err(unreadable)?.get(0) {
                take(record, row);
            }
        }
    }
    Ok(complete)
}
