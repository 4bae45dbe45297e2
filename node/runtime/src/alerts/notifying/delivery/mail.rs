//! Delivers a notification by e-mail.

use lettre::address::AddressError;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{Certificate, CertificateStore, SmtpConnection, TlsParameters};
use lettre::transport::smtp::commands;
use lettre::transport::smtp::extension::ClientId;
use serde_json::Value;
use vigil_client::Outbound;
use vigil_respond::channel::{Login, Mail, Rejection, Relay, Request, Security};

use super::{DeliveryResponse, TIME_LIMIT, http};

/// The reply codes for a go-ahead to `DATA`, for failed authentication, and for a malformed address.
const SEND_DATA: u16 = 354;
const NOT_AUTHENTICATED: u16 = 535;
const BAD_ADDRESS: u16 = 553;

/// Why a message has reached no one.
#[derive(Debug, thiserror::Error)]
enum Unsent {
    #[error("`from` is not a valid address: {0}")]
    Sender(#[from] AddressError),
    #[error("cannot read `outbound.ca`: {0}")]
    Authorities(#[from] std::io::Error),
    #[error("`token_url` gave no access token ({0})")]
    NoToken(String),
    #[error("`token_url` refused the client: {0}")]
    TokenRefused(String),
    #[error("the access token was not accepted; check `user` and `scope`, and that the server offers XOAUTH2")]
    TokenRejected,
    #[error("the mail server answered DATA with {0}")]
    OutOfStep(u16),
    #[error(transparent)]
    Smtp(#[from] lettre::transport::smtp::Error),
}

/// Submits a message to its mail server.
pub(super) fn send(mail: &Mail, outbound: &Outbound) -> DeliveryResponse {
    let submitted = connect(&mail.relay, outbound).and_then(|mut connection| {
        let submitted = submit(&mut connection, mail);
        // This says `QUIT` first.
        connection.abort();
        submitted
    });
    submitted.unwrap_or_else(|error| {
        let code = match &error {
            Unsent::Smtp(error) => error.status().map(u16::from),
            Unsent::TokenRefused(_) | Unsent::TokenRejected => Some(NOT_AUTHENTICATED),
            _ => None,
        };
        match code {
            Some(code) => DeliveryResponse::Smtp { code, text: error.to_string() },
            None => DeliveryResponse::Nothing(error.to_string()),
        }
    })
}

/// Gives the commands one by one, because the transport of `lettre` does not say which recipients were rejected.
fn submit(connection: &mut SmtpConnection, mail: &Mail) -> Result<DeliveryResponse, Unsent> {
    connection.command(commands::Mail::new(Some(mail.from.parse()?), Vec::new()))?;
    let mut rejections = Vec::new();
    for address in &mail.to {
        rejections.extend(add_recipient(connection, address)?);
    }
    let accepted = mail.to.len() - rejections.len();
    if accepted == 0 {
        return Ok(DeliveryResponse::Rejected { accepted, rejections });
    }
    let go_ahead = u16::from(connection.command(commands::Data)?.code());
    if go_ahead != SEND_DATA {
        return Err(Unsent::OutOfStep(go_ahead));
    }
    let response = connection.message(&mail.bytes)?;
    let code = u16::from(response.code());
    if rejections.is_empty() || code >= 300 {
        return Ok(DeliveryResponse::Smtp { code, text: response.message().collect() });
    }
    Ok(DeliveryResponse::Rejected { accepted, rejections })
}

fn add_recipient(connection: &mut SmtpConnection, address: &str) -> Result<Option<Rejection>, Unsent> {
    let rejection = |code, text| Ok(Some(Rejection { address: address.to_owned(), code, text }));
    let Ok(parsed) = address.parse() else { return rejection(BAD_ADDRESS, "not a valid address".to_owned()) };
    let Err(error) = connection.command(commands::Rcpt::new(parsed, Vec::new())) else { return Ok(None) };
    match error.status() {
        Some(code) => {
            rejection(code.into(), std::error::Error::source(&error).map(ToString::to_string).unwrap_or_default())
        }
        None => Err(error.into()),
    }
}

/// Opens a session that is encrypted and authenticated as the settings say.
fn connect(relay: &Relay, outbound: &Outbound) -> Result<SmtpConnection, Unsent> {
    let hello = ClientId::Domain(relay.hello.clone());
    let wrapper = if relay.security == Security::Tls { Some(tls(relay, outbound)?) } else { None };
    let server = (relay.host.as_str(), relay.port);
    let mut connection = SmtpConnection::connect(server, Some(TIME_LIMIT), &hello, wrapper.as_ref(), None)?;
    if relay.security == Security::StartTls {
        connection.starttls(&tls(relay, outbound)?, &hello)?;
    }
    if let Some((user, login)) = &relay.login {
        let (mechanisms, secret) = match login {
            Login::Password(password) => (DEFAULT_MECHANISMS, password.reveal().to_owned()),
            Login::OAuth(request) => (&[Mechanism::Xoauth2][..], access_token(request, outbound)?),
        };
        connection.auth(mechanisms, &Credentials::new(user.clone(), secret)).map_err(|error| match login {
            // Gmail rejects a token with a challenge, which `lettre` reports without a reply code.
            Login::OAuth(_) if error.is_client() => Unsent::TokenRejected,
            _ => Unsent::Smtp(error),
        })?;
    }
    Ok(connection)
}

fn tls(relay: &Relay, outbound: &Outbound) -> Result<TlsParameters, Unsent> {
    let mut builder = TlsParameters::builder(relay.host.clone());
    if let Some(pem) = &relay.ca {
        builder = builder.certificate_store(CertificateStore::None);
        builder = builder.add_root_certificate(Certificate::from_pem(pem.as_bytes())?);
    } else if let Some(file) = &outbound.ca {
        builder = builder.add_root_certificate(Certificate::from_pem(&std::fs::read(file)?)?);
    }
    Ok(builder.build()?)
}

/// Obtains a token for each mail, so that none is ever expired or revoked.
fn access_token(request: &Request, outbound: &Outbound) -> Result<String, Unsent> {
    let response = http::send(request, outbound);
    if let DeliveryResponse::Http { status, body, .. } = &response {
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        if let Some(token) = body["access_token"].as_str() {
            return Ok(token.to_owned());
        }
        if let (400 | 401 | 403, Some(why)) = (status, body["error_description"].as_str().or(body["error"].as_str())) {
            return Err(Unsent::TokenRefused(why.to_owned()));
        }
    }
    Err(Unsent::NoToken(response.summary()))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use super::*;

    /// A mail server that rejects bob and returns the lines that it received.
    fn server(listener: &TcpListener) -> Vec<String> {
        let (stream, _) = listener.accept().expect("the client comes");
        let mut writer = stream.try_clone().expect("a socket can be shared");
        let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
        let mut received = Vec::new();
        writer.write_all(b"220 ready\r\n").expect("it reads");
        while let Some(line) = lines.next() {
            let reply = match line.split([' ', ':']).next().unwrap_or_default() {
                "RCPT" if line.contains("bob") => "550 no such user",
                "DATA" => "354 go on",
                "QUIT" => "221 bye",
                _ => "250 ok",
            };
            writer.write_all(format!("{reply}\r\n").as_bytes()).expect("it reads");
            if line == "DATA" {
                lines.by_ref().find(|line| line == ".").expect("a message ends");
                writer.write_all(b"250 queued\r\n").expect("it reads");
            }
            received.push(line);
        }
        received
    }

    #[test]
    fn a_refused_recipient_does_not_keep_the_message_from_the_others() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("bound").port();
        let server = std::thread::spawn(move || server(&listener));
        let host = "127.0.0.1".to_owned();
        let hello = "logs.example.com".to_owned();
        let relay = Relay { host, port, hello, security: Security::Plain, login: None, ca: None };
        let to = vec!["bob@example.com".to_owned(), "ann@example.com".to_owned()];
        let mail = Mail { relay, from: "vigil@example.com".to_owned(), to, bytes: b"Subject: x\r\n\r\ny\r\n".to_vec() };
        let DeliveryResponse::Rejected { accepted: 1, rejections } = send(&mail, &Outbound::default()) else {
            panic!("one of two has it")
        };
        assert_eq!((rejections[0].address.as_str(), rejections[0].code), ("bob@example.com", 550));
        let received = server.join().expect("no panic");
        assert_eq!(received[0], "EHLO logs.example.com");
        assert!(received.iter().any(|line| line == "DATA"), "{received:?}");
    }
}
