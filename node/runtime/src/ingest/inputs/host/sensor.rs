//! Reads the messages of `vigil-sensor`, and connects again whenever it is gone. The node writes nothing to it.

use std::io;
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::UnixStream;
use tokio::sync::mpsc::Sender;
use tokio::time::timeout;
use vigil_host::Message;
use vigil_host::limits::MESSAGE_BYTES_MAX;

use super::Job;
use super::events::Incoming;
use crate::base::{clock, wait};

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// After this silence, which is several reports long, the node polls until the sensor speaks again.
const PATIENCE: Duration = Duration::from_secs(10);

pub(super) async fn run(job: Job, socket: String, out: Sender<Incoming>) {
    loop {
        let ended = match UnixStream::connect(&socket).await {
            Ok(stream) => read(&job, stream, &out).await,
            Err(error) => Err(error),
        };
        let why = ended.map_or_else(|error| error.to_string(), |()| "it has closed the connection".to_owned());
        let _ = out.send(Incoming::NoSensor(why)).await;
        tokio::select! {
            biased;
            () = job.stopping() => return,
            () = wait::before_retry(RETRY_INTERVAL) => {}
        }
    }
}

async fn read(job: &Job, stream: UnixStream, out: &Sender<Incoming>) -> io::Result<()> {
    let handle = std::os::unix::net::UnixStream::from(stream.as_fd().try_clone_to_owned()?);
    let mut reader = BufReader::new(stream);
    let mut line = Vec::new();
    let mut is_draining = false;
    loop {
        let mut limited = (&mut reader).take((MESSAGE_BYTES_MAX - line.len()) as u64);
        tokio::select! {
            biased;
            () = job.stopping(), if !is_draining => {
                // What the sensor has written can still be read. Its further writes fail, so it keeps those.
                handle.shutdown(Shutdown::Read)?;
                is_draining = true;
            }
            read = timeout(PATIENCE, limited.read_until(b'\n', &mut line)) => {
                let Ok(read) = read else {
                    let why = "it does not answer, or serves another node".to_owned();
                    let _ = out.send(Incoming::NoSensor(why)).await;
                    continue;
                };
                read?;
                if !line.ends_with(b"\n") {
                    return if line.len() < MESSAGE_BYTES_MAX { Ok(()) } else { Err(io::Error::other("a message is too long")) };
                }
                pass_on(job, &line, out).await;
                line.clear();
            }
        }
    }
}

async fn pass_on(job: &Job, line: &[u8], out: &Sender<Incoming>) {
    match serde_json::from_slice::<Message>(line) {
        Ok(message) => drop(out.send(Incoming::Message(message)).await),
        Err(_) => {
            let why = "a message of vigil-sensor is not understood; is it of this release?";
            job.source().counts().turn_away(1, why, clock::now());
        }
    }
}
