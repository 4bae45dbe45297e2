//! Answers every request with 503 while a rebuild keeps the node from serving.

use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use vigil_settings::Settings;

use crate::base::wait;

/// How long one client may take. Clients are answered one after another.
const TIME_LIMIT: Duration = Duration::from_millis(500);
/// Backoff when the system is out of sockets.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Takes the connections of the HTTP port once it is closed, and until it is dropped.
pub(crate) struct ClosedDoor<'a> {
    listener: &'a TcpListener,
    runtime: &'a Handle,
    response_body: Arc<Mutex<String>>,
    answering: Mutex<Option<JoinHandle<()>>>,
}

impl<'a> ClosedDoor<'a> {
    pub(crate) fn new(listener: &'a TcpListener, runtime: &'a Handle) -> ClosedDoor<'a> {
        ClosedDoor { listener, runtime, response_body: Arc::default(), answering: Mutex::new(None) }
    }

    /// Refuses requests with this error from now on.
    pub(crate) fn close(&self, code: &str, message: &str) {
        let error = json!({"error": {"code": code, "message": message, "hint": "use another member meanwhile"}});
        *self.response_body.lock() = error.to_string();
        let mut answering = self.answering.lock();
        // Without a copy of the socket, clients wait instead.
        if answering.is_none()
            && let Ok(socket) = self.listener.as_fd().try_clone_to_owned()
        {
            *answering = Some(self.runtime.spawn(refuse_all(socket.into(), self.response_body.clone())));
        }
    }
}

impl Drop for ClosedDoor<'_> {
    fn drop(&mut self) {
        self.answering.lock().take().inspect(|task| task.abort());
    }
}

async fn refuse_all(socket: std::net::TcpListener, body: Arc<Mutex<String>>) {
    let Ok(listener) = TcpListener::from_std(socket) else { return };
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            wait::before_retry(ACCEPT_PAUSE).await;
            continue;
        };
        let body = body.lock().clone();
        // A client that is gone or slow needs no answer.
        let _ = tokio::time::timeout(TIME_LIMIT, refuse(stream, &body)).await;
    }
}

async fn refuse(mut stream: TcpStream, body: &str) -> std::io::Result<()> {
    let head =
        "HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/json\r\nretry-after: 1\r\nconnection: close";
    if stream.read(&mut [0; 1_024]).await? == 0 {
        return Ok(());
    }
    stream.write_all(format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes()).await?;
    stream.shutdown().await?;
    // Closing with unread bytes would reset the connection before the client has read the response.
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
}

/// Returns the settings without everything that deletes or copies events, which needs all holds and erasures.
pub(crate) fn settings_while_recovering(mut settings: Settings) -> Settings {
    settings.retention = Default::default();
    settings.fleet.enabled = false;
    settings.cold_storage.location.to.clear();
    settings.lake.location.to.clear();
    settings.storage.when_full = vigil_settings::WhenFull::Refuse;
    settings.backup = None;
    settings
}
