//! Mail that is not a notification, such as the updates of a status page, through the server of an `email` channel.

use vigil_model::Timestamp;

use super::delivery::Mail;
use super::mime::{self, Header, Message};
use super::receiver::{Receiver, Receivers};
use super::text::one_line;

/// A message to one address.
#[derive(Clone, Debug)]
pub struct Letter {
    /// Letters, digits and dots. It is the same for every attempt, so that a mailbox can drop duplicates.
    pub id: String,
    /// The name that is shown as the sender.
    pub sender: String,
    pub to: String,
    pub subject: String,
    pub text: String,
    pub html: String,
    /// A link that unsubscribes when it is posted to.
    pub unsubscribe: Option<String>,
}

impl Receivers {
    /// Returns the `email` channel of the receiver with this name.
    pub fn mailer(&self, name: &str) -> Option<&Receiver> {
        let ids = [name.to_owned(), format!("{name}/email")];
        ids.iter().filter_map(|id| self.all.get(id)).map(|it| &**it).find(|it| it.channel.mail_server().is_some())
    }
}

impl Receiver {
    /// Builds the mail. Returns `None` if this is no `email` channel, or if a value cannot stand in its header.
    pub fn letter(&self, letter: &Letter, now: Timestamp) -> Option<Mail> {
        let (relay, from) = self.channel.mail_server()?;
        self.check_address(&letter.to).ok()?;
        let is_id = !letter.id.is_empty() && letter.id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'.');
        let is_link = |link: &String| link.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>".contains(&byte));
        if !is_id || !letter.unsubscribe.iter().all(is_link) {
            return None;
        }
        let (_, domain) = from.rsplit_once('@')?;
        let mut headers = vec![
            Header::new("From", format!("{}\r\n <{from}>", mime::words(&one_line(&letter.sender)).join("\r\n "))),
            Header::new("To", letter.to.clone()),
            Header::text("Subject", &one_line(&letter.subject)),
            Header::date("Date", now),
            Header::new("Message-ID", format!("<{}@{domain}>", letter.id)),
            Header::new("Auto-Submitted", "auto-generated".into()),
        ];
        if let Some(link) = &letter.unsubscribe {
            headers.push(Header::new("List-Unsubscribe", format!("<{link}>")));
            // RFC 8058 allows one click only over HTTPS.
            if link.starts_with("https://") {
                headers.push(Header::new("List-Unsubscribe-Post", "List-Unsubscribe=One-Click".into()));
            }
        }
        let boundary = "part-of-letter".to_owned();
        let bytes = Message { headers, boundary, text: letter.text.clone(), html: letter.html.clone() }.bytes();
        Some(Mail { relay: relay.clone(), from: from.to_owned(), to: vec![letter.to.clone()], bytes })
    }
}
