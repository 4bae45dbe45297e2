//! Starts, reconfigures and stops listeners without disturbing the others.

use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use vigil_ingest::{InputKind, Listen, Source, Sources, Spec, Transport};

use crate::control::{ControlState, Job};
use crate::error::SourceError;
use crate::limits::{FILES_OPEN_MAX, FILES_OPEN_MIN};
use crate::port::{self, Port, PortKey};
use crate::stdin::{self, Pipe};
use crate::tls::SourceTls;
use crate::wef::Bookmarks;
use crate::{Intake, file, forward, tcp, tls, udp};

/// How long listeners removed from the settings may take to submit what they read.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Error starting a source.
#[derive(Debug, thiserror::Error)]
#[error("source `{source_name}`: {why}")]
pub struct StartError {
    /// Name of the source.
    pub source_name: String,
    /// The problem and how to fix it.
    #[source]
    pub why: SourceError,
}

/// A listening socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bound {
    /// Name of its source.
    pub source: String,
    /// The transport protocol.
    pub transport: Transport,
    /// The bound address, with the port that the system chose if the settings give 0.
    pub address: SocketAddr,
}

/// The listeners of a set of sources. They run until [`Running::stop`]; dropping this aborts them.
pub struct Running {
    intake: Arc<dyn Intake>,
    state: PathBuf,
    bookmarks: Arc<Bookmarks>,
    ports: BTreeMap<PortKey, Port>,
    pipe: Option<Pipe>,
    sources: BTreeMap<String, ActiveSource>,
    /// How many files each file source may have open.
    files_per_source: Arc<AtomicUsize>,
}

/// A running source and its listeners.
struct ActiveSource {
    orders: watch::Sender<ControlState>,
    tasks: JoinSet<()>,
    spec: Spec,
}

/// Copies of open TCP sockets, by configured address. With them a port passes from one kind of source to another
/// without being closed, which could not be undone.
pub type SpareSockets = BTreeMap<SocketAddr, std::net::TcpListener>;

/// The certificate that a source presents.
pub struct Presented {
    /// The settings of the source, which name the files.
    pub spec: Spec,
    /// The certificates in DER.
    pub chain: Vec<Vec<u8>>,
}

/// The resources that a set of sources needs, all successfully opened. Dropping it changes nothing.
pub struct Plan {
    sources: Vec<(Arc<Source>, Option<SourceTls>)>,
    ports: BTreeMap<PortKey, Port>,
    pipe: Option<Pipe>,
}

/// Opens all inputs of the sources, or none. `state` is this crate's own directory for file positions and bookmarks, and
/// is created if missing. Must be called within a runtime with IO and time enabled.
pub async fn start(sources: &Sources, intake: Arc<dyn Intake>, state: &Path) -> Result<Running, Vec<StartError>> {
    let mut running = Running {
        intake,
        state: state.to_owned(),
        bookmarks: Arc::new(Bookmarks::new(state)),
        ports: BTreeMap::new(),
        pipe: None,
        sources: BTreeMap::new(),
        files_per_source: Arc::default(),
    };
    running.replace(sources).await?;
    Ok(running)
}

impl Running {
    /// Test hook: returns the listening sockets, ordered by source name, to learn the ports chosen for port 0.
    pub fn bound(&self) -> Vec<Bound> {
        self.sources.values().flat_map(|source| self.bound_of(&source.spec)).collect()
    }

    fn bound_of<'s>(&'s self, spec: &'s Spec) -> impl Iterator<Item = Bound> + 's {
        spec.listen.iter().filter_map(|listen| {
            let address = self.ports.get(&port::key(listen))?.address().ok()?;
            Some(Bound { source: spec.name.clone(), transport: listen.transport, address })
        })
    }

    /// Returns the certificates of the sources that listen by TLS.
    pub fn certificates(&self) -> Vec<Presented> {
        let presented = |source: &ActiveSource| {
            let chain = source.orders.borrow().tls.as_ref()?.chain.iter().map(|der| der.to_vec()).collect();
            Some(Presented { spec: source.spec.clone(), chain })
        };
        self.sources.values().filter_map(presented).collect()
    }

    /// Reads a source's certificate files again, for new connections. After an error, the previous ones stay in use.
    pub fn reload_certificate(&self, name: &str) -> Result<(), SourceError> {
        let Some(source) = self.sources.get(name) else { return Ok(()) };
        let tls = tls::open(&source.spec)?;
        source.orders.send_modify(|order| order.tls = tls);
        Ok(())
    }

    /// Returns copies of the TCP sockets that `sources` no longer needs here.
    pub fn spare_sockets(&self, sources: &Sources) -> SpareSockets {
        let needed: Vec<PortKey> = own(sources).flat_map(|source| &source.spec.listen).map(port::key).collect();
        let mut spare = SpareSockets::new();
        for (key @ (_, address), port) in &self.ports {
            if let Port::Streams(listener) = port
                && !needed.contains(key)
                && let Ok(copy) = listener.as_fd().try_clone_to_owned()
            {
                spare.insert(*address, copy.into());
            }
        }
        spare
    }

    /// Applies new settings. On error nothing changes.
    pub async fn replace(&mut self, sources: &Sources) -> Result<(), Vec<StartError>> {
        let plan = self.plan(sources, SpareSockets::new())?;
        self.apply(plan).await;
        Ok(())
    }

    /// Switches to the planned sources. One whose only change is in decoding keeps its connections, and a socket in both
    /// the old and new settings stays open.
    pub async fn apply(&mut self, plan: Plan) {
        let wanted: BTreeMap<&str, &Spec> =
            plan.sources.iter().map(|(source, _)| (source.spec.name.as_str(), &source.spec)).collect();
        let leaving: Vec<String> = self
            .sources
            .iter()
            .filter(|(name, source)| wanted.get(name.as_str()) != Some(&&source.spec))
            .map(|(name, _)| name.clone())
            .collect();
        self.leave(leaving).await;
        self.pass_on_positions(&plan);
        self.ports = plan.ports;
        self.pipe = plan.pipe;
        let file_sources = plan.sources.iter().filter(|(source, _)| source.spec.input_kind == InputKind::File).count();
        let share = self.intake.affordable_files() / file_sources.max(1);
        self.files_per_source.store(share.clamp(FILES_OPEN_MIN, FILES_OPEN_MAX), Ordering::Relaxed);
        for (source, tls) in plan.sources {
            let order = ControlState { source, tls, stopping: false };
            match self.sources.get(&order.source.spec.name) {
                Some(at_work) => drop(at_work.orders.send_replace(order)),
                None => self.begin(order),
            }
        }
    }

    /// Lets the file sources that are about to begin take over positions, before any of them changes its own.
    fn pass_on_positions(&self, plan: &Plan) {
        let files =
            plan.sources.iter().map(|(source, _)| source).filter(|source| source.spec.input_kind == InputKind::File);
        let new = files.clone().filter(|source| !self.sources.contains_key(&source.spec.name));
        let all: Vec<&Spec> = files.map(|source| &source.spec).collect();
        let heirs: Vec<&Spec> = new.clone().map(|source| &source.spec).collect();
        let note = |error: &dyn std::error::Error| {
            let problem = format!("cannot take over the positions of another source: {error}");
            new.clone().for_each(|source| source.counts().note(&problem, "", self.intake.now()));
        };
        if !heirs.is_empty()
            && let Err(error) = file::pass_on(&self.state, &heirs, &all, note)
        {
            note(&*error);
        }
    }

    /// Stops reading, submits what was read and shuts down. Events not stored within `time_limit` are abandoned.
    pub async fn stop(mut self, time_limit: Duration) {
        // The listeners now own their sockets and close them at once, so that no sender reconnects in vain.
        self.ports.clear();
        let all = std::mem::take(&mut self.sources);
        end(all.into_values().collect(), time_limit).await;
    }

    /// Acquires everything that the sources need, reusing what is already open.
    pub fn plan(&self, sources: &Sources, mut spare: SpareSockets) -> Result<Plan, Vec<StartError>> {
        let mut plan = Plan { sources: Vec::new(), ports: BTreeMap::new(), pipe: None };
        let mut errors = Vec::new();
        for source in own(sources) {
            if let Err(why) = self.add(source, &mut plan, &mut spare) {
                errors.push(StartError { source_name: source.spec.name.clone(), why });
            }
        }
        if errors.is_empty() { Ok(plan) } else { Err(errors) }
    }

    fn add(&self, source: &Arc<Source>, plan: &mut Plan, spare: &mut SpareSockets) -> Result<(), SourceError> {
        let spec = &source.spec;
        let tls = tls::open(spec)?;
        for listen in &spec.listen {
            self.open(listen, plan, spare)?;
        }
        match spec.input_kind {
            InputKind::File => file::check(spec, &self.state)?,
            InputKind::Stdin if plan.pipe.is_some() => {
                return Err(SourceError::DuplicateStdin);
            }
            InputKind::Stdin => {
                let open = || stdin::open(io::stdin()).map_err(SourceError::Stdin);
                plan.pipe = Some(self.pipe.clone().map_or_else(open, Ok)?);
            }
            _ => {}
        }
        plan.sources.push((Arc::clone(source), tls));
        Ok(())
    }

    fn open(&self, listen: &Listen, plan: &mut Plan, spare: &mut SpareSockets) -> Result<(), SourceError> {
        let key = port::key(listen);
        if plan.ports.contains_key(&key) {
            return Err(SourceError::DuplicateAddress(listen.address));
        }
        let port = match self.ports.get(&key) {
            Some(port) => port.clone(),
            None => Port::take_or_open(listen, spare)
                .map_err(|source| SourceError::Listen { address: listen.address, source })?,
        };
        plan.ports.insert(key, port);
        Ok(())
    }

    fn begin(&mut self, order: ControlState) {
        let spec = order.source.spec.clone();
        let (orders, receiver) = watch::channel(order);
        let job = Job::new(Arc::clone(&self.intake), Arc::clone(&self.bookmarks), receiver);
        let mut tasks = JoinSet::new();
        for listen in &spec.listen {
            match self.ports.get(&port::key(listen)).expect("the plan opened every socket") {
                Port::Datagrams(socket) => drop(tasks.spawn(udp::listen(Arc::clone(socket), job.clone()))),
                Port::Streams(listener) => {
                    drop(tasks.spawn(tcp::listen(Arc::clone(listener), listen.transport, job.clone())));
                    if let Some(beats) = heartbeats(&spec, listen, &self.ports, &job) {
                        drop(tasks.spawn(beats));
                    }
                }
            }
        }
        match (spec.input_kind, &self.pipe) {
            (InputKind::Stdin, Some(pipe)) => drop(tasks.spawn(stdin::listen(Arc::clone(pipe), job))),
            (InputKind::File, _) => {
                let state = self.state.clone();
                let open_max = Arc::clone(&self.files_per_source);
                drop(tasks.spawn_blocking(move || file::listen(&state, open_max, job)));
            }
            _ => {}
        }
        self.sources.insert(spec.name.clone(), ActiveSource { orders, tasks, spec });
    }

    /// Stops sources. Waits for file and stdin sources, so that two readers never overlap.
    async fn leave(&mut self, names: Vec<String>) {
        let leaving: Vec<ActiveSource> = names.iter().filter_map(|name| self.sources.remove(name)).collect();
        let (files, others): (Vec<_>, Vec<_>) = leaving
            .into_iter()
            .partition(|source| matches!(source.spec.input_kind, InputKind::File | InputKind::Stdin));
        others.iter().for_each(ActiveSource::halt);
        end(files, TIME_LIMIT).await;
        tokio::spawn(end(others, TIME_LIMIT));
    }
}

impl ActiveSource {
    fn halt(&self) {
        self.orders.send_modify(|order| order.stopping = true);
    }
}

/// Returns the enabled sources that this crate serves.
fn own(sources: &Sources) -> impl Iterator<Item = &Arc<Source>> {
    let is_own =
        |kind: InputKind| !kind.is_http() && !matches!(kind, InputKind::Host | InputKind::Nats | InputKind::Plugin);
    sources.all().filter(move |source| source.spec.enabled && is_own(source.spec.input_kind))
}

/// Stops sources concurrently and aborts them after `time_limit`.
async fn end(mut sources: Vec<ActiveSource>, time_limit: Duration) {
    sources.iter().for_each(ActiveSource::halt);
    let ended = async {
        for source in &mut sources {
            while source.tasks.join_next().await.is_some() {}
        }
    };
    if timeout(time_limit, ended).await.is_err() {
        tracing::warn!(
            "the inputs could not store all that they received in time; unacknowledged streams lose the rest"
        );
        // Dropping the control senders makes the listeners abandon unstored events.
        let tasks: Vec<JoinSet<()>> = sources.into_iter().map(|source| source.tasks).collect();
        for mut tasks in tasks {
            while tasks.join_next().await.is_some() {}
        }
    }
}

/// Responds to heartbeats on the UDP port matching a plain TCP forward listener, if that port is free.
fn heartbeats(
    spec: &Spec,
    listen: &Listen,
    ports: &BTreeMap<PortKey, Port>,
    job: &Job,
) -> Option<impl Future<Output = ()> + use<>> {
    if spec.input_kind != InputKind::Forward || listen.transport != Transport::Tcp {
        return None;
    }
    let address = ports.get(&port::key(listen))?.address().ok()?;
    match Port::open(&Listen { transport: Transport::Udp, address }) {
        Ok(Port::Datagrams(socket)) => Some(forward::heartbeats(socket, job.clone())),
        _ => {
            job.note(&format!("heartbeats are not answered: udp {address} is in use"));
            None
        }
    }
}
