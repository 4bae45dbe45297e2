//! The e-mail channel. Message ids keep a thread together and identify duplicates.

use super::delivery::{Delivery, Login, Mail, Relay, Request, Security};
use super::mime::{Header, Message};
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::{escaped, paragraphs};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::limits::RECIPIENTS_MAX;

pub(super) const KIND: Kind = Kind { name: "email", main: "to", recipient: Some(TO.key), pace: Pace::CHAT, make };

const TO: AddressForm =
    AddressForm { key: "to", example: "ann@example.com", is_valid: is_address, most: RECIPIENTS_MAX };

struct Email {
    relay: Relay,
    from: String,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let relay = relay(settings);
    let from = sender(settings);
    let hello = hello(settings);
    settings.read_recipients(TO);
    let relay = relay?;
    let from = from?;
    let hello = hello?.unwrap_or_else(|| domain(&from).to_owned());
    Some(Box::new(Email { relay: Relay { hello, ..relay }, from }))
}

/// Parses the optional `EHLO` name. Returns `None` after an error.
fn hello(settings: &mut Settings<'_, '_>) -> Option<Option<String>> {
    let Some((at, name)) = settings.options.text("hello") else { return Some(None) };
    let good = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte));
    if !good {
        settings.options.fault(at, "`hello` is the name of this machine, such as logs.example.com");
    }
    good.then(|| Some(name.to_owned()))
}

fn domain(address: &str) -> &str {
    address.rsplit_once('@').map_or("vigil", |(_, domain)| domain)
}

fn relay(settings: &mut Settings<'_, '_>) -> Option<Relay> {
    let server = settings.options.required("server");
    let security = settings.options.read("tls", |text| match text {
        "tls" => Ok(Security::Tls),
        "starttls" => Ok(Security::StartTls),
        "none" => Ok(Security::Plain),
        _ => Err(format!("`{text}` is not tls, starttls or none")),
    });
    let user = settings.options.text("user").map(|(_, user)| user.to_owned());
    let login = login(settings);
    let ca = authorities(settings);
    let (at, server) = server?;
    let Some((host, port)) = host_and_port(server) else {
        settings.options.fault(at, "`server` is a name and a port, such as smtp.example.com:587");
        return None;
    };
    let security = security.unwrap_or(if port == 465 { Security::Tls } else { Security::StartTls });
    if user.is_some() != login.is_some() {
        settings.options.fault(at, "`user` must be set together with `password` or `client_secret`");
        return None;
    }
    if login.is_some() && security == Security::Plain {
        settings.options.fault(at, "a password or token is never sent without TLS; write `tls: starttls`");
        return None;
    }
    // The brackets keep the port apart from an IPv6 address.
    settings.urls.push(vigil_net::Secret::new(format!("smtp://[{host}]:{port}")));
    Some(Relay { host: host.to_owned(), port, hello: String::new(), security, login: user.zip(login), ca })
}

fn host_and_port(server: &str) -> Option<(&str, u16)> {
    let (host, port) = server.rsplit_once(':').unwrap_or((server, "587"));
    let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    let named = !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || b".-_:%".contains(&b));
    Some((host, port.parse().ok().filter(|port| named && *port > 0)?))
}

fn login(settings: &mut Settings<'_, '_>) -> Option<Login> {
    let password = settings.secret(("password", "password_file"));
    let Some((at, client_secret)) = settings.secret_at(("client_secret", "client_secret_file")) else {
        return password.map(Login::Password);
    };
    if password.is_some() {
        settings.options.fault(at, "`password` and `client_secret` are alternatives; set only one");
    }
    let url = settings.required_endpoint("token_url");
    let mut fields = vec![("client_secret", client_secret.reveal().to_owned())];
    fields.extend(settings.options.required("client_id").map(|(_, id)| ("client_id", id.to_owned())));
    fields.extend(settings.options.text("scope").map(|(_, scope)| ("scope", scope.to_owned())));
    let refresh_token = settings.secret(("refresh_token", "refresh_token_file"));
    let grant = if refresh_token.is_some() { "refresh_token" } else { "client_credentials" };
    fields.push(("grant_type", grant.to_owned()));
    fields.extend(refresh_token.map(|token| ("refresh_token", token.reveal().to_owned())));
    Some(Login::OAuth(Box::new(Request::form(url?, &fields))))
}

/// Reads the file that `ca` names.
fn authorities(settings: &mut Settings<'_, '_>) -> Option<String> {
    let (at, path) = settings.options.text("ca")?;
    match (settings.files)(path) {
        Ok(pem) if pem.contains("-----BEGIN CERTIFICATE-----") => return Some(pem),
        Ok(_) => settings.options.fault(at, format_args!("`ca`: {path} holds no PEM certificate")),
        Err(why) => settings.options.fault(at, format_args!("`ca`: {why}")),
    }
    None
}

fn sender(settings: &mut Settings<'_, '_>) -> Option<String> {
    let (at, from) = settings.options.required("from")?;
    if !is_address(from) {
        settings.options.fault(at, "`from` has an address that is not like ann@example.com");
        return None;
    }
    Some(from.to_owned())
}

/// Whether it is a bare address without a display name: no characters that need quoting or could end a header.
fn is_address(text: &str) -> bool {
    let plain = |part: &str, signs: &[u8]| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || signs.contains(&byte))
    };
    text.len() <= 254
        && text
            .split_once('@')
            .is_some_and(|(local, domain)| plain(local, b".!#$%&'*+-/=?^_`{|}~") && plain(domain, b".-"))
}

impl Channel for Email {
    fn mail_server(&self) -> Option<(&Relay, &str)> {
        Some((&self.relay, &self.from))
    }

    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let bytes = self.message(outgoing).bytes();
        let to = outgoing.to.iter().map(|address| (*address).to_owned()).collect();
        Delivery::Mail(Mail { relay: self.relay.clone(), from: self.from.clone(), to, bytes })
    }
}

impl Email {
    /// The first message of a thread has the thread's id; later ones reference it as their parent.
    fn message(&self, outgoing: &Outgoing<'_>) -> Message {
        let id = |id: &str| format!("<{id}@{}>", domain(&self.from));
        let root = id(&outgoing.notice.thread);
        let mut headers = vec![
            Header::new("From", format!("Vigil <{}>", self.from)),
            Header::new("To", outgoing.to.join(",\r\n ")),
            Header::text("Subject", &outgoing.rendered.title),
            Header::date("Date", outgoing.now),
            Header::new("Message-ID", id(&outgoing.notice.id)),
            Header::new("Auto-Submitted", "auto-generated".into()),
        ];
        if outgoing.notice.id != outgoing.notice.thread {
            headers.extend([Header::new("In-Reply-To", root.clone()), Header::new("References", root)]);
        }
        Message {
            headers,
            boundary: format!("part-{}", outgoing.notice.id),
            text: text(outgoing),
            html: page(outgoing),
        }
    }
}

fn text(outgoing: &Outgoing<'_>) -> String {
    paragraphs(&[&outgoing.rendered.title, &outgoing.rendered.text, &links::plain(outgoing.notice)]) + "\n"
}

fn page(outgoing: &Outgoing<'_>) -> String {
    let color = outgoing.color();
    format!(
        "<!DOCTYPE html>\n<html><body style=\"font-family:sans-serif\">\n\
         <h3 style=\"border-left:4px solid #{color:06x};padding-left:8px\">{}</h3>\n<p>{}</p>\n<p>{}</p>\n</body></html>\n",
        escaped(&outgoing.rendered.title),
        escaped(&outgoing.rendered.text).replace('\n', "<br>\n"),
        links::html(outgoing.notice),
    )
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::Notice;
    use crate::channel::testing::{NOW, hostile, notice, receiver, sent};

    const SETTINGS: &str = "{server: 'smtp.example.com:465', from: vigil@example.com, to: [ann@example.com, bob@example.com], user: u, password: s3cret}";

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            Relay { host: "smtp.example.com", port: 465, hello: "example.com", security: Tls, login: Some(("u", Password(***))), ca: None }
            vigil@example.com -> ["ann@example.com", "bob@example.com"]
            From: Vigil <vigil@example.com>
            To: ann@example.com,
             bob@example.com
            Subject: [HIGH] Brute force against ssh
            Date: Sat, 31 Jan 2026 10:04:00 +0000
            Message-ID: <n1@example.com>
            Auto-Submitted: auto-generated
            In-Reply-To: <t1@example.com>
            References: <t1@example.com>
            MIME-Version: 1.0
            Content-Type: multipart/alternative;
             boundary="part-n1"

            --part-n1
            Content-Type: text/plain; charset=utf-8
            Content-Transfer-Encoding: quoted-printable

            [HIGH] Brute force against ssh

            host.name: web-1
            source.ip: 203.0.113.7

            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC

            Many failed logins from one address.
            See whether one succeeded.

            Open in Vigil: https://vigil.example.com/incidents/i1?a=3D1&b=3D2
            --part-n1
            Content-Type: text/html; charset=utf-8
            Content-Transfer-Encoding: quoted-printable

            <!DOCTYPE html>
            <html><body style=3D"font-family:sans-serif">
            <h3 style=3D"border-left:4px solid #c62828;padding-left:8px">[HIGH] Brute f=
            orce against ssh</h3>
            <p>host.name: web-1<br>
            source.ip: 203.0.113.7<br>
            <br>
            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC<br>
            <br>
            Many failed logins from one address.<br>
            See whether one succeeded.</p>
            <p><a href=3D"https://vigil.example.com/incidents/i1?a=3D1&amp;b=3D2">Open =
            in Vigil</a></p>
            </body></html>
            --part-n1--
        "#]]
        .assert_eq(&sent("email", SETTINGS, &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            Relay { host: "smtp.example.com", port: 465, hello: "example.com", security: Tls, login: Some(("u", Password(***))), ca: None }
            vigil@example.com -> ["ann@example.com", "bob@example.com"]
            From: Vigil <vigil@example.com>
            To: ann@example.com,
             bob@example.com
            Subject: =?UTF-8?B?W0hJR0hdIEBjaGFubmVsIDwhZXZlcnlvbmU+IDxiPiLDqSI8L2I+?=
             =?UTF-8?B?IFgtRXZpbDogMSDoqp7oqp7oqp7oqp7oqp7oqp7oqp7oqp7oqp4=?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe?=
             =?UTF-8?B?6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe6Kqe4oCm?=
            Date: Sat, 31 Jan 2026 10:04:00 +0000
            Message-ID: <n1@example.com>
            Auto-Submitted: auto-generated
            In-Reply-To: <t1@example.com>
            References: <t1@example.com>
            MIME-Version: 1.0
            Content-Type: multipart/alternative;
             boundary="part-n1"

            --part-n1
            Content-Type: text/plain; charset=utf-8
            Content-Transfer-Encoding: quoted-printable

            [HIGH] @channel <!everyone> <b>"=C3=A9"</b> X-Evil: 1 =E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E2=80=A6

            host.name: a"b Bcc: eve@example.com =20
            user.name: <!channel> @channel <@U1> <script>alert(1)</script>
            user.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> =
            &amp; :tada: \
            x y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe=20

            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC

            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×74=
            =E2=80=A6
            --part-n1
            Content-Type: text/html; charset=utf-8
            Content-Transfer-Encoding: quoted-printable

            <!DOCTYPE html>
            <html><body style=3D"font-family:sans-serif">
            <h3 style=3D"border-left:4px solid #c62828;padding-left:8px">[HIGH] @channe=
            l &lt;!everyone&gt; &lt;b&gt;&quot;=C3=A9&quot;&lt;/b&gt; X-Evil: 1 =E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=
            =9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=
            =E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=
            =AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E8=AA=9E=E2=80=
            =A6</h3>
            <p>host.name: a&quot;b Bcc: eve@example.com  <br>
            user.name: &lt;!channel&gt; @channel &lt;@U1&gt; &lt;script&gt;alert(1)&lt;=
            /script&gt;<br>
            user.text: *bold* _i_ `c` [x](http://evil.example) &lt;http://evil.example|=
            x&gt; &amp;amp; :tada: \<br>
            x y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe <br>
            <br>
            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC<br>
            <br>
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×75=
            y×74=
            =E2=80=A6</p>
            <p></p>
            </body></html>
            --part-n1--
        "#]]
        .assert_eq(&sent("email", SETTINGS, &hostile()));
    }

    #[test]
    fn no_value_begins_a_header_or_a_part() {
        let evil = "x\r\nBcc: eve@example.com\r\n\r\n--part-n1--\r\n.\r\n";
        let notice = Notice { title: evil.into(), description: evil.repeat(20), ..notice() };
        let Ok(Delivery::Mail(mail)) = receiver("email", SETTINGS).send(&notice, NOW, None) else { panic!("a mail") };
        let bytes = String::from_utf8(mail.bytes).expect("ASCII");
        let (headers, body) = bytes.split_once("\r\n\r\n").expect("headers end");
        assert!(!headers.contains("\r\nBcc"), "{headers}");
        assert_eq!(body.matches("\r\n--part-n1").count() + usize::from(body.starts_with("--part-n1")), 3, "{body}");
        assert!(bytes.is_ascii() && bytes.split("\r\n").all(|line| line.len() <= 78 && !line.contains(['\r', '\n'])));
    }

    #[test]
    fn the_first_message_of_a_thread_has_no_parent() {
        let first = Notice { id: "t1".into(), thread: "t1".into(), ..notice() };
        let sent = sent("email", SETTINGS, &first);
        assert!(sent.contains("Message-ID: <t1@example.com>"), "{sent}");
        assert!(!sent.contains("In-Reply-To") && !sent.contains("References"), "{sent}");
    }

    #[test]
    fn the_name_of_this_machine_can_be_set() {
        let settings = SETTINGS.replace("{server", "{hello: logs.example.org, server");
        assert!(sent("email", &settings, &notice()).contains(r#"hello: "logs.example.org""#));
    }

    #[test]
    fn servers() {
        assert_eq!(host_and_port("[::1]:25"), Some(("::1", 25)));
        assert_eq!(host_and_port("smtp.example.com"), Some(("smtp.example.com", 587)));
        assert_eq!(["a:b", ":25", "a b:25", "a:0"].map(host_and_port), [None; 4]);
    }
}
