//! Tests what the answers of a mail server and the callbacks of Twilio mean for a page.

use data_encoding::BASE64;
use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;
use vigil_model::NoticeId;
use vigil_respond::Outcome;
use vigil_respond::channel::{
    Answer, Author, Callback, Intent, Receivers, RecipientKey, Rejection, Reply, Service, Subject, Verified,
};

const BASE_URL: &str = "https://vigil.example.org";
const PHONE: &str = "+15555550101";
const THREAD: NoticeId = NoticeId([7; 16]);

fn after_rejections(accepted: usize, codes: &[u16]) -> Outcome {
    let rejection = |code: &u16| Rejection { address: format!("{code}@example.org"), code: *code, text: String::new() };
    Answer::Rejected { accepted, rejections: &codes.iter().map(rejection).collect::<Vec<_>>() }.outcome()
}

#[test]
fn mail_is_tried_again_only_for_the_recipients_that_were_deferred() {
    assert!(matches!(after_rejections(0, &[550]), Outcome::Refused(_)));
    assert!(matches!(after_rejections(0, &[550, 450]), Outcome::Failed(..)));
    let Outcome::Partial(shortfall) = after_rejections(1, &[550, 450]) else { panic!("one recipient has it") };
    assert_eq!(shortfall.remaining, [RecipientKey::of("450@example.org")].into());
    assert!(shortfall.has_refusal && shortfall.why.contains("550@example.org"), "{}", shortfall.why);
}

/// Returns what a signed callback about a call means. The fields must be sorted, as Twilio signs them.
fn reply_to_call(fields: &[(&str, &str)]) -> Option<Reply> {
    let (section, mut faults) =
        vigil_yaml::read(&format!("voice: {{account: AC1, token: t0ken, from: '+15555550100', to: '{PHONE}'}}"));
    let receivers = Receivers::read([("duty", &section.expect("a text"))], &|_| unreachable!("no file"), &mut faults);
    assert_eq!(faults, []);

    let query = format!("thread={THREAD}");
    let mut mac = Hmac::<Sha1>::new_from_slice(b"t0ken").expect("a key of any length will do");
    mac.update(format!("{BASE_URL}/v1/callbacks/twilio?{query}").as_bytes());
    fields.iter().for_each(|(name, value)| mac.update(format!("{name}{value}").as_bytes()));
    let callback = Callback {
        service: Service::Twilio,
        base_url: Some(BASE_URL),
        query: &query,
        signature: &BASE64.encode(&mac.finalize().into_bytes()),
        body: &form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish().into_bytes(),
    };
    match receivers.verify(&callback).pop().expect("the signature is valid") {
        (_, Verified::Reply(reply)) => Some(reply),
        (_, Verified::Ignored) => None,
    }
}

#[test]
fn only_the_key_one_acknowledges_a_call() {
    let press =
        |key| reply_to_call(&[("CallSid", "CA1"), ("CallStatus", "in-progress"), ("Digits", key), ("To", PHONE)]);
    let Reply { subject, intent, author, .. } = press("1").expect("a reply");
    assert_eq!((subject, intent), (Subject::Thread(THREAD), Intent::Acknowledge));
    assert_eq!(author, Author::Phone(PHONE.to_owned()));
    assert_eq!(press("2"), None);
}

#[test]
fn a_call_that_reaches_no_one_is_reported() {
    let intent = |status| reply_to_call(&[("CallSid", "CA1"), ("CallStatus", status)]).map(|reply| reply.intent);
    let expected = [None, Some(Intent::ReportNoAnswer), Some(Intent::ReportFailure)];
    assert_eq!(["completed", "no-answer", "failed"].map(intent), expected);
}
