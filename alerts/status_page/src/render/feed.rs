//! The RSS 2.0 feed, with one item for each update.

use std::cmp::Reverse;

use vigil_model::zone::Zone;

use super::{Escaped, with_breaks};
use crate::limits::FEED_ITEMS_MAX;
use crate::time::{spelled, zoned};
use crate::{NoticeView, Page, UpdateView, View};

pub fn feed(page: &Page, view: &View) -> String {
    let notices = view.incidents.iter().chain(&view.maintenance).chain(&view.past);
    let mut updates: Vec<_> = notices.flat_map(|notice| notice.updates.iter().map(move |it| (notice, it))).collect();
    updates.sort_by_key(|(_, update)| Reverse(update.at));
    let items: String =
        updates.iter().take(FEED_ITEMS_MAX).map(|(notice, update)| item(page, notice, update)).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <rss version=\"2.0\" xmlns:atom=\"http://www.w3.org/2005/Atom\">\n<channel>\n\
         <title>{title}</title>\n<link>{link}</link>\n<description>Incidents and maintenance</description>\n\
         <atom:link href=\"{own}\" rel=\"self\" type=\"application/rss+xml\"/>\n{items}</channel>\n</rss>\n",
        title = Escaped(&view.title),
        link = Escaped(&page.link("")),
        own = Escaped(&page.link("?format=rss")),
    )
}

fn item(page: &Page, notice: &NoticeView, update: &UpdateView) -> String {
    let mut text = update.text.clone();
    if let Some(until) = notice.until.filter(|_| notice.stage.is_of_maintenance()) {
        text += &format!("\n\nFrom {} to {}", spelled(notice.from.0, &page.zone), spelled(until.0, &page.zone));
    }
    format!(
        "<item><title>{stage}: {title}</title><link>{link}</link><guid isPermaLink=\"false\">{id}</guid>\
         <pubDate>{date}</pubDate><description>{description}</description></item>\n",
        stage = update.stage.label(),
        title = Escaped(&notice.title),
        link = Escaped(&page.link(&format!("#notice-{}", notice.id))),
        id = Escaped(&update.id),
        date = zoned(update.at.0, &Zone::utc()).strftime("%a, %d %b %Y %H:%M:%S GMT"),
        // Readers take a description as HTML, so it is escaped twice.
        description = Escaped(&with_breaks(&text)),
    )
}
