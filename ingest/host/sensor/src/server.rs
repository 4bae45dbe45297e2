//! The command `run`: starts the watchers, and writes what they find to one node at a time.

use std::fs::{self, Permissions};
use std::io::{self, Write};
use std::net::Shutdown;
use std::os::unix::fs::{FileTypeExt, PermissionsExt, lchown};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use vigil_host::limits::SENSOR_QUEUE_BYTES_MAX;
use vigil_host::{Message, REPORT_INTERVAL, Report, SensorSettings, Users};
use vigil_host_linux::{ProcessSource, Watchers};

use crate::queue::{Queue, line_of};

/// The group of a packaged node. Where it does not exist, only the sensor's own user can connect by default.
const NODE_GROUP: &str = "vigil";

pub(crate) fn run(settings: SensorSettings) -> Result<()> {
    let SensorSettings { scope, socket, socket_group, state } = settings;
    // Every program that waits for its hash is an open file.
    let files = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files })?;
    let group = group_id(socket_group.as_deref())?;
    let listener = bind(Path::new(&socket), group).with_context(|| format!("cannot listen on {socket}"))?;
    let queue = Arc::new(Queue::new(SENSOR_QUEUE_BYTES_MAX));
    let watchers = Watchers::start(scope, state.into(), ProcessSource::Kernel, queue.clone());
    tracing::info!(socket, "the sensor is ready");
    loop {
        let (stream, _) = listener.accept().context("cannot accept a connection")?;
        tracing::info!("a node has connected");
        let Err(error) = serve(stream, &watchers, &queue);
        tracing::info!(%error, "the node has left; events wait for its return");
    }
}

fn group_id(configured: Option<&str>) -> Result<Option<u32>> {
    let groups = Users::parse(&fs::read_to_string("/etc/group").unwrap_or_default());
    let Some(name) = configured else { return Ok(groups.id_of(NODE_GROUP)) };
    let id = groups.id_of(name).or_else(|| name.parse().ok());
    id.map(Some).with_context(|| format!("`socket_group`: there is no group `{name}`"))
}

/// The process's umask keeps the socket private until its group is set.
fn bind(path: &Path, group: Option<u32>) -> Result<UnixListener> {
    let directory = path.parent().unwrap_or(path);
    if !directory.try_exists()? {
        fs::create_dir_all(directory)?;
        fs::set_permissions(directory, Permissions::from_mode(0o755))?;
    }
    if let Ok(old) = fs::symlink_metadata(path) {
        ensure!(old.file_type().is_socket(), "a file is in the way");
        ensure!(UnixStream::connect(path).is_err(), "another program is listening there");
        fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    if group.is_some() {
        lchown(path, None, group)?;
        fs::set_permissions(path, Permissions::from_mode(0o660))?;
    }
    Ok(listener)
}

fn serve(mut stream: UnixStream, watchers: &Watchers, queue: &Queue) -> io::Result<std::convert::Infallible> {
    stream.shutdown(Shutdown::Read)?;
    let scope = watchers.scope();
    loop {
        let report = Report { subjects: scope.collect.clone(), watch: scope.watch.clone(), gaps: watchers.gaps() };
        stream.write_all(&line_of(&Message::Report(report)))?;
        let next_report = Instant::now() + REPORT_INTERVAL;
        while Instant::now() < next_report
            && let Some(line) = queue.take(next_report)
        {
            if let Err(error) = stream.write_all(&line) {
                queue.put_back(line);
                return Err(error);
            }
        }
    }
}
