//! The `sms` and `voice` channels, for Twilio's API and compatible ones.

mod callback;

use data_encoding::BASE64;
use vigil_net::Secret;

use super::answer::Answer;
use super::callback::{Callback, Receipt, ReplyCode, Service, Verified};
use super::delivery::{Delivery, Request};
use super::facts::host;
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::{CUT, angles, clip, clip_escaped, escaped};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Notice, Outcome, Status};

pub use callback::twiml_response;

pub(super) const SMS: Kind = Kind {
    name: "sms",
    main: "to",
    recipient: Some(NUMBER.key),
    pace: Pace::for_people(15_000),
    make: |settings| make(Medium::Sms, settings),
};

pub(super) const VOICE: Kind = Kind {
    name: "voice",
    main: "to",
    recipient: Some(NUMBER.key),
    // A second call would find the line busy.
    pace: Pace { burst: 1, ..Pace::for_people(60_000) },
    make: |settings| make(Medium::Voice, settings),
};

const NUMBER: AddressForm = AddressForm { key: "to", example: "+15555550100", is_valid: is_number, most: 1 };

/// Maximum characters of a text message.
const MESSAGE_MAX: usize = 1_600;
/// Maximum characters of its title and text. Every 153 are billed as one more message.
const SUMMARY_MAX: usize = 300;
/// Maximum characters that a call reads out.
const SPEECH_MAX: usize = 400;
/// The key that acknowledges during a call.
const ACKNOWLEDGE_KEY: &str = "1";
/// The states of a message or call that has reached a phone. `sent` means only that a carrier has it.
const SUCCESSES: [&str; 4] = ["delivered", "read", "in-progress", "completed"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Medium {
    Sms,
    Voice,
}

struct Twilio {
    medium: Medium,
    api: String,
    account: String,
    token: Secret,
    from: String,
    /// The public address of the route for callbacks, if it is not below `alerts.url`.
    callback: Option<String>,
}

/// Whether it is an international phone number (E.164).
fn is_number(text: &str) -> bool {
    let Some(digits) = text.strip_prefix('+') else { return false };
    (5..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_sid(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}

/// Hides the phone numbers in an error, whose record cannot be erased. Status and error codes have fewer digits.
fn without_numbers(text: &str) -> String {
    const CODE_DIGITS_MAX: usize = 6;
    let has_number = |word: &str| word.bytes().filter(u8::is_ascii_digit).count() > CODE_DIGITS_MAX;
    let words: Vec<&str> = text.split(' ').map(|word| if has_number(word) { "***" } else { word }).collect();
    words.join(" ")
}

fn make(medium: Medium, settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    settings.read_recipients(NUMBER);
    let account = settings.options.required("account");
    let token = settings.required(("token", "token_file"));
    let from = settings.options.required("from").map(|(_, from)| from.to_owned());
    let api = settings.api("https://api.twilio.com/2010-04-01");
    let callback = settings.options.read("callback", |text| {
        let url = links::checked(text).filter(|url| !url.contains(['?', '#']));
        url.ok_or("expected an address such as https://vigil.example.com/v1/callbacks/twilio")
    });
    let (at, account) = account?;
    if !is_sid(account) {
        settings.options.fault(at, "`account` is the account's SID, which has only letters, digits and `-`");
        return None;
    }
    Some(Box::new(Twilio { medium, api: api?, account: account.to_owned(), token: token?, from: from?, callback }))
}

impl Channel for Twilio {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let content = match self.medium {
            Medium::Sms => ("Body", self.message(outgoing)),
            Medium::Voice => ("Twiml", self.call(outgoing)),
        };
        let mut fields = vec![("To", outgoing.recipient().to_owned()), ("From", self.from.clone()), content];
        // Never derived from `alerts.url`: Twilio refuses a message whose status address is not public.
        if let Some(callback) = &self.callback {
            fields.push(("StatusCallback", format!("{callback}?thread={}", outgoing.notice.thread)));
        }
        Delivery::Http(self.signed_in(Request::form(format!("{}.json", self.resource()), &fields)))
    }

    fn inquiry(&self, handle: &str) -> Option<Request> {
        let url = format!("{}/{handle}.json", self.resource());
        is_sid(handle).then(|| self.signed_in(Request { method: "GET", url, headers: Vec::new(), body: Vec::new() }))
    }

    fn receipt(&self, answer: &Answer<'_>) -> Option<Receipt> {
        let resource = answer.json();
        let status = resource["status"].as_str()?;
        if SUCCESSES.contains(&status) {
            return Some(Receipt::Delivered);
        }
        // After `sent`, the carrier has it, and may never say more.
        if matches!(status, "accepted" | "queued" | "sending") {
            return Some(Receipt::Queued(callback::loss(self.medium, resource["sid"].as_str(), status, None)));
        }
        let code = resource["error_code"].as_u64().map(|code| code.to_string());
        callback::report(self.medium, resource["sid"].as_str(), status, code.as_deref()).map(Receipt::Lost)
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        match answer.json()["status"].as_str() {
            Some(status) if callback::FAILURES.contains(&status) => {
                Outcome::Refused(format!("answered with the status `{status}`"))
            }
            _ => answer.outcome_with_handle("sid").map_reason(|why| without_numbers(&why)),
        }
    }

    fn verify(&self, callback: &Callback<'_>) -> Option<Verified> {
        if callback.service != Service::Twilio {
            return None;
        }
        callback::verify(self.medium, &self.token, &self.callback_url(callback.base_url)?, callback)
    }
}

impl Twilio {
    fn resource(&self) -> String {
        let name = if self.medium == Medium::Sms { "Messages" } else { "Calls" };
        format!("{}/Accounts/{}/{name}", self.api, self.account)
    }

    fn signed_in(&self, request: Request) -> Request {
        let login = BASE64.encode(format!("{}:{}", self.account, self.token.reveal()).as_bytes());
        request.with("authorization", format!("Basic {login}"))
    }

    fn callback_url(&self, base_url: Option<&str>) -> Option<String> {
        self.callback.clone().or_else(|| Some(format!("{}/v1/callbacks/twilio", base_url?)))
    }

    /// Returns where an acknowledgement of this notification would arrive, if it can have one.
    fn reply_url(&self, notice: &Notice) -> Option<String> {
        let is_open = notice.status == Status::Firing && !notice.members.is_empty();
        if is_open { self.callback_url(notice.base_url.as_deref()) } else { None }
    }

    fn message(&self, outgoing: &Outgoing<'_>) -> String {
        let notice = outgoing.notice;
        let whole = format!("{}\n{}", outgoing.rendered.title, outgoing.rendered.text.replace("\n\n", "\n"));
        // One character outside the GSM alphabet would more than double the price.
        let mut message = clip(whole.trim_end(), SUMMARY_MAX).replace(CUT, "...");
        if self.reply_url(notice).is_some() {
            message += &format!("\nReply ACK {} to acknowledge.", ReplyCode::of(&notice.thread));
        }
        for line in links::plain(notice).lines() {
            if message.encode_utf16().count() + line.len() < MESSAGE_MAX {
                message += &format!("\n{line}");
            }
        }
        message
    }

    fn call(&self, outgoing: &Outgoing<'_>) -> String {
        let place = host(outgoing).map_or_else(String::new, |host| format!(", on {host}"));
        // XML cannot hold these two characters.
        let speech =
            format!("This is Vigil. {}{place}.", outgoing.rendered.title).replace(['\u{fffe}', '\u{ffff}'], "");
        let speech = clip_escaped(&speech, SPEECH_MAX, angles);
        let Some(url) = self.reply_url(outgoing.notice) else {
            return format!("<Response><Say loop=\"2\">{speech}</Say></Response>");
        };
        let action = escaped(&format!("{url}?thread={}", outgoing.notice.thread));
        format!(
            "<Response><Gather numDigits=\"1\" timeout=\"10\" action=\"{action}\">\
             <Say loop=\"3\">{speech} Press {ACKNOWLEDGE_KEY} to acknowledge.</Say></Gather></Response>"
        )
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::Notice;
    use crate::channel::testing::{exchange, hostile, notice, sent};

    const SETTINGS: &str = "{account: AC1, token: t0ken, from: '+15555550100', to: '+15555550101'}";

    #[test]
    fn messages_and_calls_offer_to_acknowledge() {
        let base_url = Some("https://vigil.example.com".to_owned());
        let notice = Notice { base_url, members: vec![notice()], ..hostile() };
        expect![[r#"
            POST https://api.twilio.com/2010-04-01/Accounts/AC1/Messages.json
            content-type: application/x-www-form-urlencoded
            authorization: Basic QUMxOnQwa2Vu
            {
              "Body": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200...\nhost.name: a\"b Bcc: eve@example.com  \nuser.name:...\nReply ACK 790084 to acknowledge.",
              "From": "+15555550100",
              "To": "+15555550101"
            }
            POST https://api.twilio.com/2010-04-01/Accounts/AC1/Calls.json
            content-type: application/x-www-form-urlencoded
            authorization: Basic QUMxOnQwa2Vu
            {
              "From": "+15555550100",
              "To": "+15555550101",
              "Twiml": "<Response><Gather numDigits=\"1\" timeout=\"10\" action=\"https://vigil.example.com/v1/callbacks/twilio?thread=t1\"><Say loop=\"3\">This is Vigil. [HIGH] @channel &lt;!everyone&gt; &lt;b&gt;\"é\"&lt;/b&gt; X-Evil: 1 語×200…, on a\"b Bcc: eve@example.com  . Press 1 to acknowledge.</Say></Gather></Response>"
            }
        "#]].assert_eq(&(sent("sms", SETTINGS, &notice) + &sent("voice", SETTINGS, &notice)));
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [
            (201, r#"{"sid":"SM1","status":"queued"}"#),
            (201, r#"{"sid":"SM1","status":"failed"}"#),
            (400, r#"{"code":21610,"message":"+15555550101 unsubscribed","status":400}"#),
        ];
        expect![[r#"
            Delivered("SM1")
            Refused("answered with the status `failed`")
            Refused("answered 400 *** unsubscribed")
        "#]]
        .assert_eq(&exchange("sms", SETTINGS, &answers));
    }
}
