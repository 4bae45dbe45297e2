//! The `command` channel: runs a local program, for targets without a channel of their own, such as a modem.

use super::Channel;
use super::delivery::{Command, Delivery};
use super::facts::facts;
use super::recipient::AddressForm;
use super::settings::Settings;
use super::{Kind, Outgoing, Pace};

pub(super) const KIND: Kind = Kind { name: "command", main: "run", recipient: None, pace: Pace::UNLIMITED, make };

struct Program {
    arguments: Vec<String>,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let written = settings.options.texts("run");
    let at = written.first().map_or(settings.options.at(), |(at, _)| *at);
    let arguments: Vec<String> = written.into_iter().map(|(_, text)| text.to_owned()).collect();
    let whole = arguments.first().is_some_and(|program| program.starts_with('/'));
    if !whole || arguments.iter().any(|argument| argument.contains('\0')) {
        settings.options.fault(at, "`run` is the whole path of a program, or a list of it and its arguments");
        return None;
    }
    settings.recipients.form = Some(AddressForm::ANY);
    Some(Box::new(Program { arguments }))
}

impl Channel for Program {
    /// Passes no part of the notification as an argument, where a program might take it for an option.
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let notice = outgoing.notice;
        let rendered = &outgoing.rendered;
        let environment = vec![
            ("VIGIL_ID", notice.id.clone()),
            ("VIGIL_THREAD", notice.thread.clone()),
            ("VIGIL_STATUS", notice.status.to_string()),
            ("VIGIL_SEVERITY", notice.severity.to_string()),
            ("VIGIL_TITLE", rendered.title.clone()),
            ("VIGIL_TEXT", rendered.text.clone()),
            ("VIGIL_URL", notice.url.clone().unwrap_or_default()),
            ("VIGIL_RUNBOOK", notice.runbook.clone().unwrap_or_default()),
            ("VIGIL_ACKNOWLEDGE_URL", notice.acknowledge_url.clone().unwrap_or_default()),
            ("VIGIL_ADDRESS", notice.address.clone().unwrap_or_default()),
        ];
        let stdin = format!("{}\n", facts(outgoing)).into_bytes();
        Delivery::Command(Command { arguments: self.arguments.clone(), environment, stdin })
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{hostile, notice, sent};

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            ["/usr/local/bin/page", "--quiet"]
            VIGIL_ID="n1"
            VIGIL_THREAD="t1"
            VIGIL_STATUS="firing"
            VIGIL_SEVERITY="high"
            VIGIL_TITLE="[HIGH] Brute force against ssh"
            VIGIL_TEXT="host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded."
            VIGIL_URL="https://vigil.example.com/incidents/i1?a=1&b=2"
            VIGIL_RUNBOOK=""
            VIGIL_ACKNOWLEDGE_URL=""
            VIGIL_ADDRESS=""
            {"acknowledge_url":null,"acknowledged_by":[],"address":null,"count":12,"description":"Many failed logins from one address.\nSee whether one succeeded.","evidence":["a×52.aaaaaaaaaaaaaaaaaaaaaaaaaa.3.logs.1"],"from":"2026-01-31T10:02:10.5Z","id":"n1","incidents":["aeaqcaibaeaqcaibaeaqcaibae"],"labels":{"host.name":"web-1","source.ip":"203.0.113.7"},"repeat":0,"rule":"ssh-brute-force","runbook":null,"severity":"high","status":"firing","summary":"[HIGH] Brute force against ssh","text":"host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.","thread":"t1","title":"Brute force against ssh","to":"2026-01-31T10:04:00Z","unheard":[],"url":"https://vigil.example.com/incidents/i1?a=1&b=2"}
        "#]].assert_eq(&sent("command", "{run: [/usr/local/bin/page, --quiet]}", &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            ["/usr/local/bin/page"]
            VIGIL_ID="n1"
            VIGIL_THREAD="t1"
            VIGIL_STATUS="firing"
            VIGIL_SEVERITY="high"
            VIGIL_TITLE="[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…"
            VIGIL_TEXT="host.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @channel <@U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…"
            VIGIL_URL=""
            VIGIL_RUNBOOK=""
            VIGIL_ACKNOWLEDGE_URL=""
            VIGIL_ADDRESS=""
            {"acknowledge_url":null,"acknowledged_by":[],"address":null,"count":12,"description":"y×9999…","evidence":["a×52.aaaaaaaaaaaaaaaaaaaaaaaaaa.3.logs.1"],"from":"2026-01-31T10:02:10.5Z","id":"n1","incidents":["aeaqcaibaeaqcaibaeaqcaibae"],"labels":{"host.name":"a\"b Bcc: eve@example.com  ","user.name":"<!channel> @channel <@U1> <script>alert(1)</script>","user.text":"*bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\","x y":"$(reboot) `reboot` {{ 7 * 7 }} txt.exe "},"repeat":0,"rule":"ssh-brute-force","runbook":null,"severity":"high","status":"firing","summary":"[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…","text":"host.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @channel <@U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…","thread":"t1","title":"@channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×300","to":"2026-01-31T10:04:00Z","unheard":[],"url":null}
        "#]].assert_eq(&sent("command", "{run: /usr/local/bin/page}", &hostile()));
    }
}
