//! Runs a file source in lockstep with a test: it moves only when the test lets it, and time is the test's.

use std::collections::BTreeSet;
use std::fs;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use tokio::runtime::Runtime;
use vigil_ingest::{Counts, Source, Sources};
use vigil_ingest_tokio::{Intake, Running, Submitted, start};
use vigil_model::{Class, Records, Timestamp, Value};

/// Milliseconds since the test began.
#[derive(Clone, Default)]
pub(super) struct Clock(Arc<AtomicU64>);

impl Clock {
    pub(super) fn now(&self) -> u64 {
        self.0.load(Ordering::SeqCst)
    }

    pub(super) fn advance(&self, milliseconds: u64) {
        self.0.fetch_add(milliseconds, Ordering::SeqCst);
    }

    pub(super) fn date(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(1_785_585_600) + Duration::from_millis(self.now())
    }
}

/// An event that reports a gap.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Gap {
    pub(super) path: String,
    pub(super) offset: u64,
    /// How many bytes are certainly missing.
    pub(super) bytes: u64,
    pub(super) reported: u64,
}

/// What the node has stored.
#[derive(Default)]
pub(super) struct Store {
    /// Each message, and when it was stored.
    pub(super) messages: Vec<(String, u64)>,
    pub(super) gaps: Vec<Gap>,
    /// Namespace, name, uid and container of all events.
    pub(super) pods: BTreeSet<String>,
}

impl Store {
    fn add(&mut self, records: &Records, now: u64) {
        for record in records.iter().flatten() {
            let text = |name| if let Some(Value::Str(text)) = record.get(name) { text } else { "" };
            let number = |name| if let Some(Value::Int(number)) = record.get(name) { number as u64 } else { 0 };
            if text("event.dataset") == "file.problem" {
                let path = text("log.file.path").to_owned();
                assert_eq!(record.get("file.lost").is_some(), text("event.action") == "gap");
                self.gaps.push(Gap { path, offset: number("log.offset"), bytes: number("file.lost"), reported: now });
            } else {
                self.messages.push((text("message").to_owned(), now));
                let pod = ["k8s.namespace.name", "k8s.pod.name", "k8s.pod.uid", "k8s.container.name"];
                self.pods.insert(pod.map(text).join("/"));
            }
        }
    }
}

/// The node as one run of the source sees it.
struct Node {
    clock: Clock,
    began: Instant,
    store: Arc<Mutex<Store>>,
    is_killed: AtomicBool,
    affordable_files: usize,
    turns: Arc<Turns>,
}

struct Turns {
    waits: SyncSender<Duration>,
    go: Mutex<Receiver<()>>,
}

impl Turns {
    /// Blocks the source until the test lets it go on, or has ended the lockstep.
    fn wait(&self, time: Duration) {
        if self.waits.send(time).is_ok() {
            let _ = self.go.lock().unwrap().recv();
        }
    }
}

impl Intake for Node {
    fn submit(&self, _: Class, records: Records) -> Submitted {
        if !self.is_killed.load(Ordering::SeqCst) {
            self.store.lock().unwrap().add(&records, self.clock.now());
        }
        // Files also change between a read and the note of its position.
        let turns = Arc::clone(&self.turns);
        Box::pin(async move {
            turns.wait(Duration::from_millis(5));
            Ok(())
        })
    }

    fn pause(&self, time: Duration) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let turns = Arc::clone(&self.turns);
        Box::pin(async move { turns.wait(time) })
    }

    fn sync(&self) -> Submitted {
        Box::pin(async { Ok(()) })
    }

    fn now(&self) -> Timestamp {
        Timestamp(self.clock.date().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_nanos() as i64)
    }

    fn affordable_files(&self) -> usize {
        self.affordable_files
    }

    fn instant(&self) -> Instant {
        self.began + Duration::from_millis(self.clock.now())
    }
}

/// One run of the source. The fields are dropped in this order, so that a failed test releases its thread.
struct Run {
    go: SyncSender<()>,
    waits: Receiver<Duration>,
    running: Running,
    node: Arc<Node>,
    positions: PathBuf,
    /// How long the source wants to wait.
    pause: Duration,
}

/// A file source that can be started, stepped, stopped and killed.
pub(super) struct Reader {
    run: Option<Run>,
    runtime: Runtime,
    clock: Clock,
    state: PathBuf,
    pub(super) store: Arc<Mutex<Store>>,
    pub(super) counts: Arc<Counts>,
    pub(super) affordable_files: usize,
}

impl Reader {
    pub(super) fn new(state: &Path, clock: &Clock) -> Reader {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let state = state.to_owned();
        Reader {
            run: None,
            runtime,
            clock: clock.clone(),
            state,
            store: Arc::default(),
            counts: Arc::default(),
            affordable_files: usize::MAX,
        }
    }

    pub(super) fn is_running(&self) -> bool {
        self.run.is_some()
    }

    pub(super) fn start(&mut self, source: Source) {
        let (wait_sender, waits) = sync_channel(0);
        let (go, go_receiver) = sync_channel(0);
        let node = Arc::new(Node {
            clock: self.clock.clone(),
            began: Instant::now(),
            store: Arc::clone(&self.store),
            is_killed: AtomicBool::new(false),
            affordable_files: self.affordable_files,
            turns: Arc::new(Turns { waits: wait_sender, go: Mutex::new(go_receiver) }),
        });
        self.counts = Arc::clone(source.counts());
        let positions = self.state.join(format!("{}.json", source.spec.name));
        let running = self.runtime.block_on(start(&Sources::of(vec![source]), node.clone(), &self.state)).unwrap();
        let pause = next_wait(&waits);
        self.run = Some(Run { go, waits, running, node, positions, pause });
    }

    /// Applies settings that differ only in how lines are parsed, which needs no restart.
    pub(super) fn reload(&mut self, source: Source) {
        let Some(run) = &mut self.run else { return };
        self.counts = Arc::clone(source.counts());
        self.runtime.block_on(run.running.replace(&Sources::of(vec![source]))).unwrap();
    }

    /// Lets the source work until it waits again.
    pub(super) fn poll(&mut self) {
        let Some(run) = &mut self.run else { return self.clock.advance(150) };
        self.clock.advance(run.pause.as_millis() as u64);
        run.go.send(()).unwrap();
        run.pause = next_wait(&run.waits);
    }

    pub(super) fn run_for(&mut self, seconds: u64) {
        let end = self.clock.now() + seconds * 1_000;
        while self.clock.now() < end {
            self.poll();
        }
    }

    pub(super) fn stop(&mut self) {
        let Some(Run { go, waits, running, .. }) = self.run.take() else { return };
        // The source learns of the stop before it is released.
        let release = async { drop((go, waits)) };
        self.runtime.block_on(futures::future::join(running.stop(Duration::from_secs(60)), release));
    }

    /// Ends the source so that nothing which it does from now on has an effect.
    pub(super) fn kill(&mut self) {
        let Some(run) = &self.run else { return };
        run.node.is_killed.store(true, Ordering::SeqCst);
        let path = run.positions.clone();
        let positions = path.try_exists().unwrap().then(|| fs::read(&path).unwrap());
        self.stop();
        match positions {
            Some(positions) => fs::write(&path, positions).unwrap(),
            None => fs::remove_dir_all(&self.state).unwrap(),
        }
    }
}

fn next_wait(waits: &Receiver<Duration>) -> Duration {
    waits.recv_timeout(Duration::from_secs(120)).expect("the source neither panics nor spins")
}
