//! A web server on loopback that tests stop and start again.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use crate::{ReceivedRequest, free_port};

/// Answers `/to/URL` with a redirect to that URL, `/error` with 500, `/flaky` so two times in three, `/hang`
/// never, and all else with `all is well`.
pub struct WebServer {
    pub address: SocketAddr,
    got: Arc<Mutex<Vec<ReceivedRequest>>>,
    running: Option<(Arc<AtomicBool>, JoinHandle<()>)>,
}

impl WebServer {
    /// Listens on a free port of a loopback address, such as `127.0.0.1`.
    pub fn start(host: &str) -> WebServer {
        let address = SocketAddr::new(host.parse().expect("an address"), free_port());
        let mut server = WebServer { address, got: Arc::default(), running: None };
        server.resume();
        server
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    pub fn got(&self) -> Vec<ReceivedRequest> {
        self.got.lock().expect("the lock is not poisoned").clone()
    }

    /// Closes the port.
    pub fn stop(&mut self) {
        let Some((is_stopping, thread)) = self.running.take() else { return };
        is_stopping.store(true, Ordering::SeqCst);
        // Wakes the thread.
        let _ = TcpStream::connect(self.address);
        let _ = thread.join();
    }

    pub fn resume(&mut self) {
        let listener = TcpListener::bind(self.address).expect("the port is free");
        let is_stopping = Arc::new(AtomicBool::new(false));
        let must_stop = is_stopping.clone();
        let got = self.got.clone();
        let thread = std::thread::spawn(move || {
            for stream in listener.incoming().flatten().take_while(|_| !must_stop.load(Ordering::SeqCst)) {
                let got = got.clone();
                std::thread::spawn(move || answer(stream, &got));
            }
        });
        self.running = Some((is_stopping, thread));
    }
}

impl Drop for WebServer {
    fn drop(&mut self) {
        self.stop();
    }
}

fn answer(mut stream: TcpStream, got: &Mutex<Vec<ReceivedRequest>>) -> Option<()> {
    let request = ReceivedRequest::read(&stream)?;
    let path = request.head.split(' ').nth(1)?.to_owned();
    let mut got = got.lock().expect("the lock is not poisoned");
    got.push(request);
    let is_third = got.len().is_multiple_of(3);
    drop(got);
    let status = match path.strip_prefix("/to/") {
        Some(url) => format!("302 Found\r\nlocation: {url}"),
        None if path == "/error" || path == "/flaky" && !is_third => "500 Oops".to_owned(),
        None if path == "/hang" => {
            // This returns when the client hangs up.
            stream.read_to_end(&mut Vec::new()).ok()?;
            return None;
        }
        None => "200 OK".to_owned(),
    };
    let response = format!("HTTP/1.1 {status}\r\ncontent-length: 11\r\nconnection: close\r\n\r\nall is well");
    stream.write_all(response.as_bytes()).ok()
}
