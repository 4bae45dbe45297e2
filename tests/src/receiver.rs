//! A webhook receiver for tests: an HTTP server that records requests and responds with a configurable status.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::Cluster;

/// The server. It runs until the process exits.
pub struct Receiver {
    /// Its address.
    pub url: String,
    got: Arc<Mutex<Vec<(Instant, Value)>>>,
    status: Arc<AtomicU16>,
}

impl Receiver {
    /// Listens on a free port and accepts every request.
    pub fn start() -> Receiver {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let url = format!("http://{}/hook", listener.local_addr().expect("it is bound"));
        let got = Arc::<Mutex<Vec<(Instant, Value)>>>::default();
        let status = Arc::new(AtomicU16::new(200));
        let keep = got.clone();
        let answer = status.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let status = answer.load(Ordering::SeqCst);
                let Some(request) = ReceivedRequest::read(&stream) else { continue };
                // Before the response, so that the request is listed once the node calls it delivered.
                if let (200, Ok(body)) = (status, serde_json::from_str(&request.body)) {
                    keep.lock().expect("the lock is not poisoned").push((Instant::now(), body));
                }
                // The node may have hung up.
                let _ = respond(stream, &request, status);
            }
        });
        Receiver { url, got, status }
    }

    /// Responds with this status from now on. Only requests answered with 200 are recorded.
    pub fn answer(&self, status: u16) {
        self.status.store(status, Ordering::SeqCst);
    }

    /// Returns the notifications received so far.
    pub fn got(&self) -> Vec<Value> {
        self.got_at().into_iter().map(|(_, body)| body).collect()
    }

    /// Like `got`, with the time of each.
    pub fn got_at(&self) -> Vec<(Instant, Value)> {
        self.got.lock().expect("the lock is not poisoned").clone()
    }

    /// Returns settings for a node to notify this receiver of each incident separately and at once.
    pub fn settings(&self) -> Value {
        json!({ "alerts": {
            "receivers": { "ops": { "webhook": self.url } },
            "route": { "receiver": "ops", "group_by": "incident", "group_wait": "0s" },
        } })
    }
}

impl Receiver {
    /// Starts `count` sites that notify this receiver, with these rules in force on all. Their settings are in the
    /// returned directory.
    pub fn watched(&self, count: usize, rules: &[&str]) -> (TempDir, Cluster) {
        let place = tempfile::tempdir().expect("a place for tests");
        let config = place.path().join("vigil.yaml");
        // JSON is YAML.
        std::fs::write(&config, self.settings().to_string()).expect("writable");
        let cluster = Cluster::start_with(count, &["--config", config.to_str().expect("places for tests are UTF-8")]);
        let rules: Vec<Value> = rules.iter().map(|text| json!({ "text": text })).collect();
        let (status, answer) =
            cluster.sites[0].post("/v1/rules", &json!({ "rules": rules, "activate": true }).to_string());
        assert_eq!(status, 200, "{answer}");
        let set = cluster.sites[0].rule_set();
        cluster.sites.iter().for_each(|site| site.wait("the rules are in force", |site| site.rule_set() == set));
        (place, cluster)
    }
}

fn respond(mut stream: TcpStream, request: &ReceivedRequest, status: u16) -> std::io::Result<()> {
    // A forwarder to Splunk's collector needs a confirmation.
    let body = if request.head.contains("/services/collector") { r#"{"code":0}"# } else { "" };
    write!(stream, "HTTP/1.1 {status} x\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len())
}

/// An HTTP request that a mock server got.
#[derive(Clone, Debug)]
pub struct ReceivedRequest {
    /// The request line and the headers.
    pub head: String,
    pub body: String,
}

impl ReceivedRequest {
    /// Reads one request.
    pub fn read(stream: &TcpStream) -> Option<ReceivedRequest> {
        let mut reader = BufReader::new(stream);
        let mut head = String::new();
        let mut length = 0;
        loop {
            let mut line = String::new();
            reader.read_line(&mut line).ok()?;
            if line.trim().is_empty() {
                break;
            }
            head += &line;
            if let Some((name, value)) = line.split_once(':')
                && name.eq_ignore_ascii_case("content-length")
            {
                length = value.trim().parse().ok()?;
            }
        }
        let mut body = vec![0; length];
        reader.read_exact(&mut body).ok()?;
        Some(ReceivedRequest { head, body: String::from_utf8_lossy(&body).into_owned() })
    }
}

/// Reads an HTTP request, and returns its body.
pub fn read_body(stream: &TcpStream) -> Option<Vec<u8>> {
    ReceivedRequest::read(stream).map(|request| request.body.into_bytes())
}
