//! Test helpers for channels: settings from text, a harmless and a hostile notification, and rendering of deliveries.

use std::collections::BTreeMap;

use vigil_model::tree::Node;
use vigil_model::{Cause, Class, EventId, IncidentId, LogId, Severity, Timestamp};

use super::answer::Answer;
use super::delivery::{Command, Delivery, Mail, Request};
use super::{AddressError, Receiver, Receivers};
use crate::{Notice, Status};

/// The time at which notifications are sent: 2026-01-31T10:04:00Z.
pub(crate) const NOW: Timestamp = Timestamp(1_769_853_840_000_000_000);

/// Parses settings from YAML text.
pub(crate) fn tree(text: &str) -> Node {
    let (node, faults) = vigil_yaml::read(text);
    assert_eq!(faults, [], "{text}");
    node.expect("a tree")
}

/// Twelve failed logins on one host.
pub(crate) fn notice() -> Notice {
    Notice {
        id: "n1".into(),
        thread: "t1".into(),
        incidents: vec![IncidentId([1; 16])],
        status: Status::Firing,
        severity: Severity::High,
        title: "Brute force against ssh".into(),
        rule: "ssh-brute-force".into(),
        description: "Many failed logins from one address.\nSee whether one succeeded.".into(),
        labels: [("host.name".to_owned(), "web-1".to_owned()), ("source.ip".to_owned(), "203.0.113.7".to_owned())]
            .into(),
        machines: BTreeMap::new(),
        from: Timestamp(NOW.0 - 109_500_000_000),
        to: NOW,
        count: 12,
        evidence: vec![EventId { log: LogId::default(), seq: 3, class: Class::Logs, offset: 1 }],
        acknowledged_by: Vec::new(),
        unheard: Vec::new(),
        url: Some("https://vigil.example.com/incidents/i1?a=1&b=2".into()),
        ..Notice::default()
    }
}

/// A notification with content that an attacker could inject through a log.
pub(crate) fn hostile() -> Notice {
    let marks = "*bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\";
    let labels = [
        ("host.name", "a\"b\r\nBcc: eve@example.com\r\n\r\n"),
        ("user.name", "<!channel> @channel <@U1> <script>alert(1)</script>"),
        ("user.text", marks),
        ("x\ny", "$(reboot) `reboot` {{ 7 * 7 }} \u{202e}txt.exe\0"),
    ];
    Notice {
        title: format!("@channel <!everyone> <b>\"é\"</b>\r\nX-Evil: 1\n{}", "語".repeat(300)),
        description: "y".repeat(20_000),
        labels: labels.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        url: None,
        ..notice()
    }
}

/// Creates a receiver with these settings.
pub(crate) fn receiver(kind: &str, settings: &str) -> Receiver {
    let mut faults = Vec::new();
    let files = |path: &str| Err(Cause::new(format!("cannot open {path}")));
    let node = tree(&format!("{{{kind}: {settings}}}"));
    let mut receivers = Receivers::read([("test", &node)], &files, &mut faults);
    assert_eq!(faults, []);
    receivers.all.remove("test").and_then(std::sync::Arc::into_inner).expect("one receiver")
}

/// Renders everything that would be sent for a notification.
pub(crate) fn sent(kind: &str, settings: &str, notice: &Notice) -> String {
    shown(&receiver(kind, settings).send(notice, NOW, None))
}

/// Renders a delivery, abbreviating long runs of one character.
pub(crate) fn shown(delivery: &Result<Delivery, AddressError>) -> String {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("text");
    shortened(&match delivery.as_ref().expect("it has a recipient") {
        Delivery::Http(Request { method, url, headers, body }) => {
            let headers: String = headers.iter().map(|(name, value)| format!("{name}: {value}\n")).collect();
            let body: serde_json::Value = if headers.contains("urlencoded") {
                form_urlencoded::parse(body).collect()
            } else {
                serde_json::from_slice(body).expect("JSON")
            };
            format!("{method} {url}\n{headers}{body:#}\n")
        }
        Delivery::Mail(Mail { relay, from, to, bytes }) => {
            format!("{relay:?}\n{from} -> {to:?}\n{}", text(bytes).replace("\r\n", "\n"))
        }
        Delivery::Command(Command { arguments, environment, stdin }) => {
            let environment = environment.iter().map(|(name, value)| format!("{name}={value:?}\n"));
            format!("{arguments:?}\n{}{}", environment.collect::<String>(), text(stdin))
        }
    })
}

/// Renders the outcome of each HTTP response.
pub(crate) fn exchange(kind: &str, settings: &str, answers: &[(u16, &str)]) -> String {
    let receiver = receiver(kind, settings);
    let outcome = |(status, body): &(u16, &str)| {
        let answer = Answer::Http { status: *status, retry_after: None, body: body.as_bytes() };
        format!("{:?}\n", receiver.outcome(&answer))
    };
    answers.iter().map(outcome).collect()
}

fn shortened(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let run = rest.len() - rest.trim_start_matches(first).len();
        let letters = run / first.len_utf8();
        match letters {
            30.. if first != ' ' => out += &format!("{first}×{letters}"),
            _ => out += &rest[..run],
        }
        rest = &rest[run..];
    }
    out
}
