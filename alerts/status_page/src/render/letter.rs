//! The mails to subscribers.

use super::{Escaped, with_breaks};
use crate::mail::Owed;
use crate::time::spelled;
use crate::{Page, Post, State};

/// What a mail says.
#[derive(Clone, Debug)]
pub struct Content {
    pub subject: String,
    pub text: String,
    pub html: String,
    /// The link that ends the subscription; `None` before there is one.
    pub unsubscribe: Option<String>,
}

pub fn letter(page: &Page, mail: &Owed) -> Content {
    let token = &mail.subscription.token;
    let Some(post) = &mail.post else { return confirmation(page, token) };
    let unsubscribe = page.link(&format!("?unsubscribe={token}"));
    let links =
        [("Current status", page.link(&format!("#notice-{}", post.notice))), ("Unsubscribe", unsubscribe.clone())];
    let subject = format!("[{}] {}: {}", page.title, post.stage.label(), post.title);
    let content = compose(subject, &post.title, &[&post.text, &facts(page, post)], &links);
    Content { unsubscribe: Some(unsubscribe), ..content }
}

/// It holds nothing that the requester typed, so the form cannot carry a message to a stranger.
fn confirmation(page: &Page, token: &str) -> Content {
    let asked = format!("Somebody has asked for updates of {} to be sent to this address.", page.title);
    let advice = "If that was you, confirm it within a day. Otherwise ignore this mail, and the address is deleted.";
    let link = ("Confirm the subscription", page.link(&format!("?confirm={token}")));
    compose(format!("[{}] Confirm your subscription", page.title), &page.title, &[&asked, advice], &[link])
}

fn facts(page: &Page, post: &Post) -> String {
    let time = |time| spelled(time, &page.zone);
    let mut facts = vec![format!("Status: {}", post.stage.label())];
    if !post.stage.is_final() {
        facts.extend(post.impact.map(|impact| format!("Impact: {}", State::from(impact).label())));
        facts.extend(
            post.window_at(post.at).map(|window| format!("When: {} to {}", time(window.from), time(window.to))),
        );
        let recurrence = post.recurrence.as_ref().filter(|_| !post.stage.is_final());
        facts.extend(recurrence.map(|recurrence| format!("Repeats: {}", crate::recurrence::rhythm(recurrence.days))));
    }
    if !post.components.is_empty() {
        facts.push(format!("Affects: {}", post.components.join(", ")));
    }
    facts.push(format!("Posted: {}", time(post.at)));
    facts.join("\n")
}

fn compose(subject: String, heading: &str, paragraphs: &[&str], links: &[(&str, String)]) -> Content {
    let mut text = format!("{heading}\n\n");
    let mut html =
        format!("<!DOCTYPE html>\n<html><body style=\"font-family:sans-serif\">\n<h3>{}</h3>\n", Escaped(heading));
    for paragraph in paragraphs {
        text += &format!("{paragraph}\n\n");
        html += &format!("<p>{}</p>\n", with_breaks(paragraph));
    }
    for (label, link) in links {
        text += &format!("{label}: {link}\n");
        html += &format!("<p><a href=\"{}\">{label}</a></p>\n", Escaped(link));
    }
    Content { subject, text, html: html + "</body></html>\n", unsubscribe: None }
}
