//! Delivers a notification by e-mail.

use lettre::address::{Address, AddressError, Envelope};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{SmtpTransport, Transport};
use vigil_respond::channel::{Mail, Relay, Security};

use super::{DeliveryResponse, TIME_LIMIT};

/// Why a message cannot be submitted at all.
#[derive(Debug, thiserror::Error)]
enum Unsendable {
    #[error("`{text}` is not a valid address: {source}")]
    Address { text: String, source: AddressError },
    #[error(transparent)]
    Envelope(#[from] lettre::error::Error),
    #[error(transparent)]
    Tls(#[from] lettre::transport::smtp::Error),
}

/// Submits a message to its mail server.
pub(super) fn send(mail: &Mail) -> DeliveryResponse {
    submit(mail).unwrap_or_else(|error| DeliveryResponse::Nothing(error.to_string()))
}

fn submit(mail: &Mail) -> Result<DeliveryResponse, Unsendable> {
    let envelope = envelope(mail)?;
    Ok(match transport(&mail.relay)?.send_raw(&envelope, &mail.bytes) {
        Ok(response) => DeliveryResponse::Smtp { code: code(response.code()), text: response.message().collect() },
        Err(error) => match error.status() {
            Some(status) => DeliveryResponse::Smtp { code: code(status), text: error.to_string() },
            None => DeliveryResponse::Nothing(error.to_string()),
        },
    })
}

fn code(code: lettre::transport::smtp::response::Code) -> u16 {
    u16::from(code)
}

fn envelope(mail: &Mail) -> Result<Envelope, Unsendable> {
    let address = |text: &String| text.parse().map_err(|source| Unsendable::Address { text: text.clone(), source });
    let from = address(&mail.from)?;
    let to = mail.to.iter().map(address).collect::<Result<Vec<Address>, _>>()?;
    Ok(Envelope::new(Some(from), to)?)
}

fn transport(relay: &Relay) -> Result<SmtpTransport, Unsendable> {
    // They use the system's trust roots.
    let parameters = || TlsParameters::new(relay.host.clone());
    let tls = match relay.security {
        Security::Tls => Tls::Wrapper(parameters()?),
        Security::StartTls => Tls::Required(parameters()?),
        Security::Plain => Tls::None,
    };
    let mut builder = SmtpTransport::builder_dangerous(&relay.host)
        .port(relay.port)
        .tls(tls)
        .timeout(Some(TIME_LIMIT))
        .hello_name(ClientId::Domain(relay.hello.clone()))
        // A rejected recipient is logged and does not prevent delivery to the others.
        .allow_partial_recipients(true);
    if let Some((user, password)) = &relay.login {
        builder = builder.credentials(Credentials::new(user.clone(), password.reveal().to_owned()));
    }
    Ok(builder.build())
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
        let relay = Relay { host, port, hello, security: Security::Plain, login: None };
        let to = vec!["bob@example.com".to_owned(), "ann@example.com".to_owned()];
        let mail = Mail { relay, from: "vigil@example.com".to_owned(), to, bytes: b"Subject: x\r\n\r\ny\r\n".to_vec() };
        assert!(matches!(send(&mail), DeliveryResponse::Smtp { code: 250, .. }));
        let received = server.join().expect("no panic");
        assert_eq!(received[0], "EHLO logs.example.com");
        assert!(received.iter().any(|line| line == "DATA"), "{received:?}");
    }
}
