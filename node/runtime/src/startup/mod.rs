//! Starts a node, serves until it is told to stop, and shuts it down.

mod shutdown_watchdog;
mod subsystems;
pub(crate) mod test_barrier;
mod threads;

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;
use vigil_api::{HttpOptions, Rates, Server, Stopper, TlsOptions};
use vigil_backend::Backend;
use vigil_settings::{Layers, Loaded, Settings, Tls};
use vigil_signin::rate_limits::Rate;

use crate::alerts::notifying::explanations;
use crate::api::web;
use crate::base::error::RunError;
use crate::base::os::service_manager;
use crate::base::public_name::PublicName;
use crate::base::started::{Ended, Started};
use crate::base::worker::{Latch, Plan};
use crate::base::{clock, logging, os};
use crate::crdt::open::Opened;
use crate::crdt::{open, rebuild};
use crate::gossip::membership::join::{supervision, unattended};
use crate::gossip::replication;
use crate::ingest::inputs::upkeep::Upkeep;
use crate::ingest::inputs::{Inputs, Opening};
use crate::ingest::{inputs, plugins};
use crate::node::access;

/// How long in-flight requests and inputs may take to finish during shutdown.
const DRAIN: Duration = Duration::from_secs(4);
/// Tokio uses its threads for blocking work in rotation. After a burst, it thus keeps one for each job that arrives
/// within this time, however short the jobs are.
const SPARE_THREAD_LIFETIME: Duration = Duration::from_millis(100);
/// Time allowed for sending the response to the client that made the node join.
const RESPONSE_GRACE: Duration = Duration::from_millis(200);

/// Runs a node until it receives a shutdown signal or joins a cluster. Calls `on_ready` once all inputs are open.
pub fn run(loaded: &Loaded, layers: Layers, on_ready: impl FnOnce(&Started)) -> Result<Ended, RunError> {
    let settings = loaded.settings();
    check_exposure(&settings)?;
    open::ownership::check(&settings.data_dir)?;
    os::addresses::wait_if_supervised(settings.http.ip());
    os::addresses::wait_if_supervised(settings.listen.ip());
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("vigil-http")
        .thread_keep_alive(SPARE_THREAD_LIFETIME)
        .build()
        .map_err(RunError::Threads)?;
    let reload_requests = os::signals::listen_for_reload(&runtime)?;
    let listener = runtime.block_on(bind(&settings))?;
    let slow_start = service_manager::SlowStart::begin();
    service_manager::status("opening the store");
    let door = rebuild::ClosedDoor::new(&listener, runtime.handle());
    rebuild::perform_requested(&settings, &door)?;
    if rebuild::is_recovering(&settings.data_dir)? {
        return recover(settings, &runtime, &door);
    }
    drop(door);
    let opened = open::open(&settings)?;
    drop(slow_start);
    let is_closed = access::bootstrap::is_closed(&settings, opened.recovered.local_seq == 0)?;
    let tls = tls(&settings, &opened, &loaded.sso)?;
    let signals = os::signals::Signals::listen()?;
    let start = unattended::Start {
        settings: &settings,
        variables: &layers.variables,
        runtime: &runtime,
        listener: &listener,
        tls: tls.clone(),
        signals: &signals,
    };
    let opened = match start.join(opened) {
        Ok(ControlFlow::Continue(opened)) => opened,
        Ok(ControlFlow::Break(ended)) => {
            // Requests to other nodes may still be waiting for their timeouts.
            runtime.shutdown_background();
            return Ok(ended);
        }
        Err(error) => return Err(error),
    };
    let network = replication::network::start(&opened, &settings, runtime.handle())?;
    let http = listener.local_addr().unwrap_or(settings.http);
    let mut started = opened.started(&settings, http, network.listen, tls.as_ref());
    let begun = clock::Instant::now();
    let mut options = HttpOptions {
        clock: vigil_api::Clock::new(move || begun.elapsed()),
        name: started.name.clone(),
        assets: web::assets(),
        loopback: settings.http.ip().is_loopback(),
        // Whoever configures credentials expects them to be required, also where they could not be created.
        open: settings.insecure_http && !is_closed && !access::bootstrap::is_asked_for(&settings.bootstrap),
        connections: os::open_files::connections(settings.connections),
        rates: Rates {
            token: Rate::per_second(settings.requests_per_token),
            address: Rate::per_second(settings.requests_per_address),
            ..Rates::default()
        },
        tls: tls.clone(),
        sso: loaded.sso.clone(),
        public: settings.public_url.clone(),
        proxies: settings.trusted_proxies.clone(),
        second_factor_required: settings.second_factor_required,
        audited_queries: settings.audit.queries,
        logging: logging::control(),
        ..HttpOptions::default()
    };
    crate::node::documents::crash_guard::open(&settings.data_dir);
    let node = threads::start(opened, settings.clone(), network)?;
    node.alert_state.own_url.get_or_init(|| started.link_base());
    let backend: Arc<dyn Backend> = node.live.clone();
    let served = runtime.block_on(async {
        access::bootstrap::apply(&node.foundation, &node.live.access, &node.live.membership, &backend).await?;
        if unattended::is_asked_for(&settings, &layers.variables) {
            supervision::start(&node.live.membership, &settings, &node.tasks)?;
        }
        started.needs_credentials = backend.token_store().has_tokens();
        if options.open && settings.bootstrap.closed && !started.needs_credentials {
            tracing::warn!(
                "everyone who reaches this node is an administrator, because its data directory is older than \
                 bootstrap.closed; create a token or an account"
            );
        }
        started.setup_code = web::setup_code(&settings, options.open, started.needs_credentials);
        options.setup_code.clone_from(&started.setup_code);
        let (stop, server) = server(&node, options);
        let data_dir = settings.data_dir.clone();
        let plugin_storage = plugins::storage(&settings, node.foundation.members.clone());
        let opening = Opening {
            loaded,
            layers,
            settings,
            shared: &node.foundation.shared,
            plugin_storage,
            state: node.input_state.clone(),
            alert_state: node.alert_state.clone(),
            retention: node.retention.clone(),
            fleet: node.live.fleet.clone(),
            scraping: node.live.scraping.clone(),
            forwarding: node.live.forwarding.clone(),
            host: inputs::HostInput::new(&node.foundation, node.live.series.clone(), &backend, &node.input_state),
            stored_lines: inputs::StoredLines::start(&node.foundation, &node.tasks, node.input_state.clone()),
            backend: &backend,
            server: &server,
            tls,
            reload_requests,
        };
        let inputs = Inputs::open(opening).await?;
        on_ready(&started);
        let serving = format!("serving on {http} as {}", started.name);
        supervision::once_ready(&node.live.membership, move || service_manager::ready(&serving));
        explanations::start(server.clone(), node.live.incident_service.clone(), &node.tasks);
        access::recovery::start(server.clone(), data_dir, &node.tasks);
        access::leaked_secrets::start(backend.clone(), node.live.access.leaks.clone(), &node.tasks);
        test_barrier::start(&node.foundation, &node.tasks)?;
        serve(listener, &node, &server, stop, (inputs, signals.stop_requested.clone())).await;
        Ok(())
    });
    drop(backend);
    let moved = node.foundation.shared.moved.load(Ordering::Acquire);
    node.stop();
    runtime.shutdown_timeout(Duration::from_secs(1));
    // Checked last: a node that was signalled while changing clusters does not restart.
    served.map(|()| if moved && signals.prepare_restart() { Ended::Moved } else { Ended::Stopped })
}

/// Runs a rebuilt node without inputs and requests, until peers have returned its control records.
fn recover(
    settings: Settings,
    runtime: &tokio::runtime::Runtime,
    door: &rebuild::ClosedDoor<'_>,
) -> Result<Ended, RunError> {
    let reason = "the node lost records of members and access, and serves nothing until a peer has returned them; if \
        no peer has them, stop it and restore a backup, or run `vigil rebuild --accept-loss --data-dir DIR`";
    tracing::warn!("{reason}");
    door.close("recovering", reason);
    service_manager::status(reason);
    let settings = rebuild::settings_while_recovering(settings);
    let opened = open::open(&settings)?;
    let network = replication::network::start(&opened, &settings, runtime.handle())?;
    let signals = os::signals::Signals::listen()?;
    let node = threads::start(opened, settings, network)?;
    let mut stop_requested = signals.stop_requested.clone();
    runtime.block_on(async {
        tokio::select! {
            _ = stop_requested.changed() => service_manager::stopping(),
            () = node.foundation.shared.restart.notified() => {}
        }
    });
    node.foundation.shared.stopping.open();
    let is_recovered = node.foundation.shared.moved.load(Ordering::Acquire);
    node.stop();
    Ok(if is_recovered && signals.prepare_restart() { Ended::Moved } else { Ended::Stopped })
}

/// Refuses settings that would send secrets off this host in plain text.
fn check_exposure(settings: &Settings) -> Result<(), RunError> {
    if settings.http.ip().is_loopback() || settings.insecure_http || settings.tls != Tls::Off {
        return Ok(());
    }
    Err(RunError::Exposed(settings.http))
}

/// Loads or generates the TLS certificate.
fn tls(settings: &Settings, opened: &Opened, sso: &vigil_signin::sso::Sso) -> Result<Option<vigil_api::Tls>, RunError> {
    let options = match &settings.tls {
        Tls::Off => return Ok(None),
        Tls::Generated => {
            let mut names = vec![opened.identity.name.clone(), settings.http.ip().to_string()];
            names.extend(PublicName::of(settings).map(|name| name.host));
            TlsOptions::Generated { directory: settings.data_dir.clone(), names }
        }
        Tls::Files { cert, key } => TlsOptions::Files { cert: cert.clone(), key: key.clone() },
    };
    Ok(Some(vigil_api::Tls::open_for(&options, sso)?))
}

async fn bind(settings: &Settings) -> Result<TcpListener, RunError> {
    TcpListener::bind(settings.http).await.map_err(|error| RunError::Bind(settings.http, error))
}

/// Creates the HTTP server and the handle that stops it.
fn server(node: &threads::Running, options: HttpOptions) -> (Stopper, Server) {
    let (stopper, stop) = vigil_api::Stop::pair();
    (stopper, Server::new(node.live.clone(), HttpOptions { stop, ..options }))
}

/// Serves until shutdown, then drains in-flight requests.
async fn serve(
    listener: TcpListener,
    node: &threads::Running,
    server: &Server,
    stopper: Stopper,
    (inputs, mut stop_requested): (Inputs, watch::Receiver<bool>),
) {
    let shared = &node.foundation.shared;
    // Not `stopping`, which a join opens before it has answered.
    let closing = Latch::default();
    let following = node.tasks.worker(Plan::new("inputs").stop_when(&closing), Upkeep::new(inputs));
    let close_inputs = async {
        tokio::select! {
            _ = stop_requested.changed() => service_manager::stopping(),
            () = shared.restart.notified() => {
                service_manager::reloading("restarting");
                clock::timer(RESPONSE_GRACE).await;
            }
        }
        shutdown_watchdog::start_watchdog();
        shared.stopping.open();
        closing.open();
        stopper.stop();
        if tokio::time::timeout(DRAIN, following).await.is_err() {
            tracing::warn!("timed out storing the last events from sockets and files");
        }
    };
    let (is_drained, ()) = tokio::join!(server.serve(listener, DRAIN), close_inputs);
    if !is_drained {
        tracing::warn!("some requests were still in flight and were aborted");
    }
}
