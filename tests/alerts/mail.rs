//! Tests of a real node that submits mail over TLS with an OAuth token.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;
use vigil_tests::Cluster;

/// Serves connections on a free port for as long as the tests run, and returns its address.
fn serve(session: impl Fn(TcpStream) -> io::Result<()> + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound").to_string();
    // A session that breaks off shows in the node's result.
    std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| drop(session(stream))));
    address
}

fn line(reader: &mut impl BufRead) -> io::Result<String> {
    reader.lines().next().ok_or(io::ErrorKind::UnexpectedEof)?
}

fn issue_token(stream: TcpStream) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let form = io::read_to_string((&mut reader).take(length.unwrap_or(0)))?;
    let (status, body) = match form.as_str() {
        "client_secret=s3cret&client_id=app&grant_type=client_credentials" => (200, r#"{"access_token":"t0ken"}"#),
        _ => (401, r#"{"error":"invalid_client"}"#),
    };
    write!(reader.get_mut(), "HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn take_mail(stream: impl Read + Write) -> io::Result<()> {
    let login = data_encoding::BASE64.encode(b"user=ann\x01auth=Bearer t0ken\x01\x01");
    let mut reader = BufReader::new(stream);
    let mut reply = "220 ready";
    loop {
        write!(reader.get_mut(), "{reply}\r\n")?;
        if reply.starts_with("354") {
            while line(&mut reader)? != "." {}
            reply = "250 queued";
            continue;
        }
        reply = match line(&mut reader)?.split(' ').collect::<Vec<_>>()[..] {
            ["EHLO", ..] => "250-hello\r\n250 AUTH PLAIN XOAUTH2",
            ["AUTH", "XOAUTH2", given] if given == login => "235 welcome",
            ["AUTH", ..] => "334 e30=",
            ["DATA"] => "354 go on",
            _ => "250 ok",
        };
    }
}

#[test]
fn mail_is_submitted_with_an_access_token_and_each_refusal_is_explained() {
    let made = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).expect("a certificate");
    let ca = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&ca, made.cert.pem()).expect("writable");
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let builder = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().expect("the provider has them");
    let tls = builder.with_no_client_auth().with_single_cert(vec![made.cert.der().clone()], key);
    let tls = Arc::new(tls.expect("the key fits"));
    let server = serve(move |stream| {
        let connection = ServerConnection::new(tls.clone()).map_err(io::Error::other)?;
        take_mail(StreamOwned::new(connection, stream))
    });
    let token_url = format!("http://{}/token", serve(issue_token));

    let send = |user: &str, secret: &str| {
        let email = json!({
            "server": server, "tls": "tls", "ca": ca.path(), "from": "vigil@example.com", "to": "bob@example.com",
            "user": user, "token_url": token_url, "client_id": "app", "client_secret": secret,
        });
        let settings = json!({"alerts": {"receivers": {"ops": {"email": email}}}});
        let cluster = Cluster::with_settings(&[("a", &settings.to_string())]);
        cluster.sites[0].post("/v1/receivers/test", "{}").1.to_string()
    };
    for (user, secret, expected) in [
        ("ann", "s3cret", r#""error":null"#),
        ("ann", "wrong", "`token_url` refused the client: invalid_client"),
        ("eve", "s3cret", "refused with 535 the access token was not accepted"),
    ] {
        let result = send(user, secret);
        assert!(result.contains(expected), "{result}");
    }
}
