//! Prints the published pages, their components, notices and subscribers.

use vigil_backend::status_pages::{StatusPageList, StatusPageOverview, SubscriberList};
use vigil_client::{Exit, Failure};
use vigil_model::Timestamp;
use vigil_status_page::{ComponentView, Moment, State, View};

use super::PAGES;
use crate::Context;
use crate::commands::documents::{print_text, report};
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_stderr};

/// Days of history that fit beside a component in a terminal.
const DAYS_SHOWN: usize = 30;
/// Past notices that are listed.
const PAST_SHOWN: usize = 10;

pub(super) fn overview(context: &Context) -> Result<Exit, Failure> {
    report(context, &context.client()?.fetch(PAGES, &[])?, |list: StatusPageList| {
        if list.pages.is_empty() {
            context.style.note("no status page is published; add one: vigil status-pages save ID FILE --activate");
            return Ok(());
        }
        let mut table = Table::new(["ID", "STATE", "DISRUPTIONS", "SUBSCRIBERS", "URL"]);
        for page in &list.pages {
            table.push(vec![
                Cell::text(&page.id),
                state(page.view.state),
                Cell::number(&page.view.incidents.len().to_string()),
                Cell::number(&page.subscribers.to_string()),
                Cell::text(&page.view.url),
            ]);
        }
        table.print(&context.style)?;
        list.pages.iter().for_each(|page| print_problems(context, page));
        Ok(())
    })
}

pub(super) fn page(context: &Context, id: &str) -> Result<Exit, Failure> {
    let list: StatusPageList = context.client()?.fetch_json(PAGES, &[])?;
    let Some(page) = list.pages.iter().find(|page| page.id == id) else {
        let failure = Failure::new(Exit::No, format!("no status page `{id}` is published"));
        return Err(failure.hint("see the published ones: vigil status-pages"));
    };
    let json = serde_json::to_vec(page).expect("it was read from JSON");
    report(context, &json, |page: StatusPageOverview| {
        let view = &page.view;
        print_text(&(one_line(&format!("{}: {}", view.title, view.headline())) + "\n\n"))?;
        let mut table = Table::new(["COMPONENT", "STATE", "UPTIME", "LAST 30 DAYS"]);
        for component in &view.components {
            let uptime = component.uptime.map_or("-".to_owned(), |percent| format!("{percent:.2}%"));
            let days = Cell::text(&bars(component));
            table.push(vec![Cell::text(&component.name), state(component.state), Cell::number(&uptime), days]);
        }
        table.print(&context.style)?;
        print_notices(context, view)?;
        print_problems(context, &page);
        Ok(())
    })
}

fn print_notices(context: &Context, view: &View) -> Result<(), Failure> {
    let notices: Vec<_> =
        view.incidents.iter().chain(&view.maintenance).chain(view.past.iter().take(PAST_SHOWN)).collect();
    if notices.is_empty() {
        return Ok(());
    }
    let mut table = Table::new(["NOTICE", "STAGE", "FROM", "TITLE"]);
    for notice in notices {
        table.push(vec![
            Cell::text(notice.id.get(..8).unwrap_or(&notice.id)),
            Cell::text(&notice.stage.label().to_lowercase()),
            time(notice.from),
            Cell::text(&notice.title),
        ]);
    }
    print_text("\n")?;
    table.print(&context.style)
}

pub(super) fn subscribers(context: &Context, page: &str) -> Result<Exit, Failure> {
    report(context, &context.client()?.fetch(&super::path(page, "subscribers"), &[])?, |list: SubscriberList| {
        if list.unreadable > 0 {
            print_stderr(&format!("warning: subscriptions that this node cannot read: {}", list.unreadable));
        }
        if list.subscribers.is_empty() {
            context.style.note("the page has no subscribers");
            return Ok(());
        }
        let mut table = Table::new(["ADDRESS", "STATE", "SINCE"]);
        for subscriber in &list.subscribers {
            let state = if subscriber.confirmed { "confirmed" } else { "unconfirmed" };
            table.push(vec![Cell::text(&subscriber.address), Cell::text(state), time(subscriber.since)]);
        }
        table.print(&context.style)
    })
}

fn print_problems(context: &Context, page: &StatusPageOverview) {
    page.problems.iter().for_each(|problem| print_stderr(&one_line(&format!("warning: {}: {problem}", page.id))));
    if page.mails_waiting > 0 {
        context.style.note(&one_line(&format!("{}: mails that are not sent yet: {}", page.id, page.mails_waiting)));
    }
}

fn state(state: State) -> Cell {
    let paint = match state {
        State::Operational | State::Maintenance => Paint::Plain,
        State::NoData => Paint::Dim,
        State::Degraded | State::PartialOutage => Paint::Yellow,
        State::MajorOutage => Paint::Red,
    };
    Cell::text(&state.label().to_lowercase()).paint(paint)
}

/// As on the page, a worse day has a lower bar.
fn bars(component: &ComponentView) -> String {
    let recent = &component.days[component.days.len().saturating_sub(DAYS_SHOWN)..];
    let bar = |state| match state {
        State::Operational => '█',
        State::NoData => '·',
        State::Maintenance => '▒',
        State::Degraded => '▆',
        State::PartialOutage => '▄',
        State::MajorOutage => '▂',
    };
    if recent.is_empty() { "set by hand".to_owned() } else { recent.iter().map(|day| bar(day.state)).collect() }
}

fn time(moment: Moment) -> Cell {
    Cell::text(&Timestamp::from_millis(moment.0.millis() / 1_000 * 1_000).to_string())
}
