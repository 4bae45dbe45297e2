//! The public page: one document without scripts or further files.
//!
//! Its links are bare queries such as `?format=rss`, so it works at whatever address a node or a proxy serves it.

use std::collections::BTreeSet;

use jiff::civil::Date;

use super::Escaped;
use crate::limits::{HISTORY_DAYS, PAST_SHOWN_MAX};
use crate::time::{duration, spelled};
use crate::{ComponentView, Day, Moment, NoticeView, Page, State, View};

/// The only style sheet. The content security policy names its hash.
pub const STYLE: &str = include_str!("page.css");

/// A day that was observed for less than this says so.
const WHOLE_DAY_MINUTES_MIN: u32 = 22 * 60;

/// A short page that answers a form or a link.
#[derive(Clone, Copy, Debug)]
pub struct Message<'a> {
    pub heading: &'a str,
    pub text: &'a str,
    /// The label of a button that posts to the same address.
    pub button: Option<&'a str>,
}

pub fn page(page: &Page, view: &View) -> String {
    let body = [
        header(page),
        "<main>\n".to_owned(),
        banner(page, view),
        section("Current disruptions", &view.incidents, |notice| open_notice(page, notice)),
        section("Maintenance", &view.maintenance, |notice| open_notice(page, notice)),
        components(view),
        past(page, view),
        subscription(page),
        "</main>\n".to_owned(),
        footer(view),
    ];
    let head = "<link rel=\"alternate\" type=\"application/rss+xml\" title=\"Updates\" href=\"?format=rss\">";
    document(&view.title, view.state, head, &body.concat())
}

/// `page` is `None` if it is not published.
pub fn message(page: Option<&Page>, message: Message<'_>) -> String {
    let button =
        message.button.map(|label| format!("<form method=\"post\"><button>{}</button></form>", Escaped(label)));
    let back = page.map(|page| format!("<p><a href=\"?\">Back to {}</a></p>", Escaped(&page.title)));
    let body = format!(
        "<main class=\"card message\"><h1>{}</h1><p>{}</p>{}{}</main>\n",
        Escaped(message.heading),
        Escaped(message.text),
        button.unwrap_or_default(),
        back.unwrap_or_default(),
    );
    document(message.heading, State::NoData, "<meta name=\"robots\" content=\"noindex\">", &body)
}

fn document(title: &str, state: State, head: &str, body: &str) -> String {
    let color = match state {
        State::Operational => "1f9d61",
        State::NoData => "8a94a3",
        State::Maintenance => "3b7ddd",
        State::Degraded | State::PartialOutage => "e07b1a",
        State::MajorOutage => "d93a3a",
    };
    format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>{}</title>\
         <link rel=\"icon\" href=\"data:image/svg+xml,%3Csvg%20xmlns='http://www.w3.org/2000/svg'%20viewBox='0%200%202%202'%3E\
         %3Ccircle%20cx='1'%20cy='1'%20r='.8'%20fill='%23{color}'/%3E%3C/svg%3E\">\
         {head}<style>{STYLE}</style></head>\n<body>\n{body}</body>\n</html>\n",
        Escaped(title)
    )
}

fn class(state: State) -> &'static str {
    match state {
        State::Operational => "up",
        State::NoData => "none",
        State::Maintenance => "work",
        State::Degraded => "slow",
        State::PartialOutage => "part",
        State::MajorOutage => "down",
    }
}

fn icon(state: State) -> String {
    let path = match state {
        State::Operational => "M6 10.5l2.7 2.7L14 7.5",
        State::NoData => "M7.7 7.7a2.3 2.3 0 1 1 2.3 2.5v1M10 14.3v.1",
        State::Maintenance => "M10 5.5V10l3 2",
        State::Degraded => "M6 10h8",
        State::PartialOutage => "M10 5.5v5.5M10 14.3v.1",
        State::MajorOutage => "M7 7l6 6M13 7l-6 6",
    };
    format!(
        "<svg viewBox=\"0 0 20 20\" aria-hidden=\"true\"><circle cx=\"10\" cy=\"10\" r=\"10\"/><path d=\"{path}\"/></svg>"
    )
}

fn badge(state: State, label: &str) -> String {
    format!("<span class=\"state {}\">{}{label}</span>", class(state), icon(state))
}

fn time(page: &Page, moment: Moment) -> String {
    format!("<time datetime=\"{}\">{}</time>", moment.0, spelled(moment.0, &page.zone))
}

fn muted(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("<p class=\"muted text\">{}</p>", Escaped(text)) }
}

fn header(page: &Page) -> String {
    let target = if page.mail.is_some() { "#subscribe" } else { "?format=rss" };
    format!(
        "<header><div><h1>{}</h1>{}</div><a class=\"button\" href=\"{target}\">Get updates</a></header>\n",
        Escaped(&page.title),
        muted(&page.description)
    )
}

fn banner(page: &Page, view: &View) -> String {
    let mut html = format!(
        "<div class=\"banner {}\">{}<div><h2>{}</h2><p class=\"muted\">As of {}</p></div></div>\n",
        class(view.state),
        icon(view.state),
        view.headline(),
        time(page, view.as_of)
    );
    if view.lacks_measurements {
        html += "<p class=\"caveat\">This server has no current measurements of some components. It may be out of touch \
                 with the locations that test them.</p>\n";
    }
    if view.may_lack_updates {
        html += "<p class=\"caveat\">This server is out of touch with other locations, so recent updates may be \
                 missing.</p>\n";
    }
    html
}

fn section(heading: &str, notices: &[NoticeView], show: impl Fn(&NoticeView) -> String) -> String {
    if notices.is_empty() {
        return String::new();
    }
    format!("<section><h2>{heading}</h2>\n{}</section>\n", notices.iter().map(show).collect::<String>())
}

fn open_notice(page: &Page, notice: &NoticeView) -> String {
    let label = if notice.stage.is_of_maintenance() { notice.stage.label() } else { notice.state.label() };
    format!(
        "<article class=\"card notice {}\" id=\"notice-{}\"><div class=\"row\"><h3>{}</h3>{}</div>{}{}</article>\n",
        class(notice.state),
        Escaped(&notice.id),
        Escaped(&notice.title),
        badge(notice.state, label),
        extent(page, notice),
        updates(page, notice)
    )
}

fn extent(page: &Page, notice: &NoticeView) -> String {
    let mut text = match notice.until {
        Some(until) => format!("{} to {}", time(page, notice.from), time(page, until)),
        None => format!("Since {}", time(page, notice.from)),
    };
    if let Some(days) = notice.every_days {
        text += &format!(", {}", crate::recurrence::rhythm(days));
    }
    if !notice.components.is_empty() {
        text += &format!(" · Affects {}", Escaped(&notice.components.join(", ")));
    }
    format!("<p class=\"muted\">{text}</p>")
}

fn updates(page: &Page, notice: &NoticeView) -> String {
    let items = notice.updates.iter().map(|update| {
        format!(
            "<li><strong>{}</strong> <span class=\"muted\">{}</span><p class=\"text\">{}</p></li>",
            update.stage.label(),
            time(page, update.at),
            Escaped(&update.text)
        )
    });
    format!("<ol class=\"updates\">{}</ol>", items.collect::<String>())
}

fn past(page: &Page, view: &View) -> String {
    let heading = "Past disruptions and maintenance";
    if view.past.is_empty() {
        let text = format!("Nothing was reported in the last {HISTORY_DAYS} days.");
        return format!("<section><h2>{heading}</h2><div class=\"card\">{}</div></section>\n", muted(&text));
    }
    section(heading, &view.past[..view.past.len().min(PAST_SHOWN_MAX)], |notice| {
        format!(
            "<article class=\"card\" id=\"notice-{}\"><div class=\"row\"><h3>{}</h3><span class=\"muted\">{} · {}</span></div>\
             {}<details><summary>Updates</summary>{}</details></article>\n",
            Escaped(&notice.id),
            Escaped(&notice.title),
            notice.state.label(),
            notice.stage.label(),
            extent(page, notice),
            updates(page, notice)
        )
    })
}

/// Groups appear in the order of their first components.
fn components(view: &View) -> String {
    let mut groups: Vec<(&str, String)> = Vec::new();
    for each in &view.components {
        match groups.iter_mut().find(|(name, _)| *name == each.group) {
            Some((_, html)) => *html += &component(each),
            None => groups.push((&each.group, component(each))),
        }
    }
    let ungrouped = if groups.len() > 1 { "Other components" } else { "Components" };
    let sections = groups.iter().map(|(name, html)| {
        let heading = Escaped(if name.is_empty() { ungrouped } else { name });
        format!("<section><h2>{heading}</h2><div class=\"card list\">\n{html}</div></section>\n")
    });
    sections.collect::<String>() + &legend(view)
}

fn component(component: &ComponentView) -> String {
    format!(
        "<div><div class=\"row\"><h3>{}</h3>{}</div>{}{}</div>\n",
        Escaped(&component.name),
        badge(component.state, component.state.label()),
        muted(&component.description),
        history(component)
    )
}

/// The bars are a picture. A keyboard, a finger and a screen reader get the same facts from the list below them.
fn history(component: &ComponentView) -> String {
    let days = &component.days;
    if days.is_empty() {
        return String::new();
    }
    let bars: String =
        days.iter().map(|day| format!("<i class=\"{}\" title=\"{}\"></i>", class(day.state), describe(day))).collect();
    let uptime = component.uptime.map_or("No data yet".to_owned(), |percent| format!("{percent:.2}% uptime"));
    let count = |state| days.iter().filter(|day| day.state == state).count();
    let good = count(State::Operational);
    let unknown = count(State::NoData);
    let mut html = format!(
        "<div class=\"bars\" role=\"img\" aria-label=\"Of the last {HISTORY_DAYS} days, {good} were operational and \
         {unknown} have no data.\">{bars}</div>\
         <div class=\"axis muted\"><span><span class=\"wide\">{HISTORY_DAYS}</span><span class=\"narrow\">30</span> days ago</span>\
         <span>{uptime}<span class=\"narrow\"> in {HISTORY_DAYS} days</span></span><span>Today</span></div>"
    );
    let notable = days.iter().rev().filter(|day| day.state > State::NoData);
    let items: String = notable.map(|day| format!("<li>{}</li>", describe(day))).collect();
    if !items.is_empty() {
        html += &format!("<details><summary>Days with disruptions</summary><ul>{items}</ul></details>");
    }
    html
}

fn describe(day: &Day) -> String {
    let date = day.date.parse::<Date>().map(|date| date.strftime("%-d %b %Y").to_string()).unwrap_or_default();
    let mut text = format!("{date}: {}", day.state.label());
    if day.down_minutes > 0 {
        text += &format!(", down for {}", duration(day.down_minutes));
    }
    if day.state == State::Operational && day.observed_minutes < WHOLE_DAY_MINUTES_MIN {
        text += &format!(" in the {} observed", duration(day.observed_minutes));
    }
    text
}

/// Explains the kinds of bar that the page has.
fn legend(view: &View) -> String {
    let states: BTreeSet<State> =
        view.components.iter().flat_map(|component| &component.days).map(|day| day.state).collect();
    let keys = states.iter().map(|state| format!("<span><i class=\"{}\"></i>{}</span>", class(*state), state.label()));
    format!("<p class=\"legend muted\" aria-hidden=\"true\">{}</p>\n", keys.collect::<String>())
}

fn subscription(page: &Page) -> String {
    if page.mail.is_none() {
        return String::new();
    }
    "<section id=\"subscribe\"><h2>Get updates</h2><form class=\"card\" method=\"post\" action=\"?\">\
     <label for=\"email\">E-mail address</label><div class=\"row\">\
     <input id=\"email\" name=\"email\" type=\"email\" autocomplete=\"email\" maxlength=\"254\" required>\
     <button>Subscribe</button></div>\
     <p class=\"muted\">You get a mail to confirm, and then one for each update. Each has a link that deletes your \
     address.</p></form></section>\n"
        .to_owned()
}

fn footer(view: &View) -> String {
    format!(
        "<footer class=\"muted\"><span>Days and times are in {}.</span>\
         <span><a href=\"?format=rss\">RSS</a> <a href=\"?format=json\">JSON</a></span></footer>\n",
        Escaped(&view.timezone)
    )
}
