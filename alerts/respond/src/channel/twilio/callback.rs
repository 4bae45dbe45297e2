//! Checks and reads Twilio's callbacks: text replies, key presses and delivery reports.

use std::collections::BTreeSet;

use data_encoding::BASE64;
use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;
use vigil_model::NoticeId;
use vigil_net::Secret;

use super::{ACKNOWLEDGE_KEY, Medium};
use crate::channel::callback::{Author, Callback, Intent, Reply, ReplyCode, Subject, Verified};
use crate::channel::text::{clip, one_line};

/// The final states of a message or call that reached no one.
pub(super) const FAILURES: [&str; 5] = ["failed", "undelivered", "busy", "no-answer", "canceled"];

/// The fields of a form, in the order in which they are signed.
struct Form(BTreeSet<(String, String)>);

impl Form {
    fn parse(bytes: &[u8]) -> Form {
        Form(form_urlencoded::parse(bytes).into_owned().collect())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }
}

/// Returns `None` unless the callback is signed with `token` for `url`.
pub(super) fn verify(medium: Medium, token: &Secret, url: &str, callback: &Callback<'_>) -> Option<Verified> {
    let signature = BASE64.decode(callback.signature.as_bytes()).ok()?;
    let form = Form::parse(callback.body);
    let url = if callback.query.is_empty() { url.to_owned() } else { format!("{url}?{}", callback.query) };
    let is_signed_for = |url: &str| {
        let mut mac = Hmac::<Sha1>::new_from_slice(token.reveal().as_bytes()).expect("a key of any length will do");
        mac.update(url.as_bytes());
        for (name, value) in &form.0 {
            mac.update(name.as_bytes());
            mac.update(value.as_bytes());
        }
        mac.verify_slice(&signature).is_ok()
    };
    if !is_signed_for(&url) && !is_signed_for(&with_port_toggled(&url)?) {
        return None;
    }
    let thread = Form::parse(callback.query.as_bytes()).get("thread").and_then(NoticeId::parse);
    let reply = match thread {
        Some(thread) => progress(medium, thread, &form),
        None if medium == Medium::Sms => text_reply(&form),
        None => None,
    };
    Some(reply.map_or(Verified::Ignored, Verified::Reply))
}

/// Removes the port, or adds the default one. Twilio signs some callbacks with the port and others without.
fn with_port_toggled(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    Some(match authority.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => format!("{scheme}://{host}{path}"),
        _ => format!("{scheme}://{authority}:{}{path}", if scheme == "https" { 443 } else { 80 }),
    })
}

/// Reads a key press or a delivery report.
fn progress(medium: Medium, thread: NoticeId, form: &Form) -> Option<Reply> {
    let (status, id) = match medium {
        Medium::Sms => (form.get("MessageStatus"), form.get("MessageSid")),
        Medium::Voice => (form.get("CallStatus"), form.get("CallSid")),
    };
    if medium == Medium::Voice && form.get("Digits") == Some(ACKNOWLEDGE_KEY) {
        let author = Author::Phone(form.get("To")?.to_owned());
        return Some(Reply {
            subject: Subject::Thread(thread),
            intent: Intent::Acknowledge,
            author,
            note: format!("by key press in call {}", shown(id)),
            made_at: None,
        });
    }
    report(medium, id, status?, form.get("ErrorCode"))
}

/// Returns `None` unless the status says that a message or call has reached no one.
pub(super) fn report(medium: Medium, id: Option<&str>, status: &str, code: Option<&str>) -> Option<Reply> {
    if !FAILURES.contains(&status) {
        return None;
    }
    Some(loss(medium, id, status, code))
}

/// Returns the report that a message or call with this status has reached no one.
pub(super) fn loss(medium: Medium, id: Option<&str>, status: &str, code: Option<&str>) -> Reply {
    let noun = if medium == Medium::Sms { "message" } else { "call" };
    let id = shown(id);
    let error = code.map_or_else(String::new, |code| format!(", error {}", shown(Some(code))));
    let note = format!("{noun} {id} reached no one ({status}{error})");
    let intent = if matches!(status, "busy" | "no-answer" | "canceled") {
        Intent::ReportNoAnswer
    } else {
        Intent::ReportFailure
    };
    Reply { subject: Subject::Handle(id), intent, author: Author::Service, note, made_at: None }
}

fn text_reply(form: &Form) -> Option<Reply> {
    Some(Reply {
        subject: acknowledged(form.get("Body")?)?,
        intent: Intent::Acknowledge,
        author: Author::Phone(form.get("From")?.to_owned()),
        note: format!("by text message {}", shown(form.get("MessageSid"))),
        made_at: None,
    })
}

/// Reads `ACK 123456`, `123456` or `ACK`. Any other text, such as an automatic reply, acknowledges nothing.
fn acknowledged(text: &str) -> Option<Subject> {
    let text = text.trim().trim_end_matches(['.', '!']).to_ascii_lowercase();
    match text.strip_prefix("acknowledge").or_else(|| text.strip_prefix("ack")) {
        Some("") => Some(Subject::Latest),
        rest => Some(Subject::Code(ReplyCode(rest.unwrap_or(&text).trim().parse().ok()?))),
    }
}

fn shown(id: Option<&str>) -> String {
    clip(&one_line(id.unwrap_or_default()), 64)
}

/// Returns the TwiML that answers a callback. `changed` is the number of incidents that it changed, or `None` if it was
/// not a reply to a known notification.
pub fn twiml_response(body: &[u8], changed: Option<usize>) -> String {
    let form = Form::parse(body);
    let sentence = match changed {
        None => "Nothing was acknowledged.".to_owned(),
        Some(0) => "Nothing was acknowledged, because no open incident matches.".to_owned(),
        Some(1) => "Acknowledged.".to_owned(),
        Some(count) => format!("Acknowledged {count} incidents."),
    };
    if form.get("Digits").is_some() {
        return format!("<Response><Say>{sentence}</Say></Response>");
    }
    // Strangers and automatic replies get no answer, which would cost money and might never end.
    if form.get("Body").is_some() && changed.is_some() {
        return format!("<Response><Message>{sentence}</Message></Response>");
    }
    "<Response/>".to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::channel::Service;

    #[test]
    fn only_an_explicit_reply_acknowledges() {
        for text in ["ACK 123456", " ack123456.", "123456"] {
            assert_eq!(acknowledged(text), Some(Subject::Code(ReplyCode(123_456))), "{text}");
        }
        assert_eq!(acknowledged("Ack\n"), Some(Subject::Latest));
        for text in ["", "I am driving", "ack later", "cannot ack 123456"] {
            assert_eq!(acknowledged(text), None, "{text}");
        }
    }

    /// The signature was computed by `RequestValidator` of Twilio's Python library.
    #[test]
    fn the_signature_covers_token_address_and_fields() {
        let is_valid = |token: &str, url: &str, body: &str| {
            let signature = "a9X6mUxQbJYcvqj9y/ZGj4Vw7K4=";
            let callback =
                Callback { service: Service::Twilio, base_url: None, query: "", signature, body: body.as_bytes() };
            verify(Medium::Sms, &Secret::new(token), url, &callback).is_some()
        };
        let body = "From=%2B15555550101&Body=ack+%C3%A9";
        assert!(is_valid("t0ken", "https://a.example/x", body));
        assert!(is_valid("t0ken", "https://a.example:8443/x", body));
        assert!(!is_valid("other", "https://a.example/x", body));
        assert!(!is_valid("t0ken", "https://b.example/x", body));
        assert!(!is_valid("t0ken", "https://a.example/x", &body.replace("0101", "0102")));
    }
}
