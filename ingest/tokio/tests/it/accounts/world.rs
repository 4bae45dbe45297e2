//! Performs the steps of a history, and records what happens to every line.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::ops::Range;
use std::path::{Path, PathBuf};

use tempfile::TempDir;
use vigil_ingest::{Format, InputKind, Source, Spec};

use super::reader::{Clock, Reader};
use super::rotate::{Action, Compress, Disk, Method, Naming, OldDir, Style, open};

/// A step. Each is possible in any state, so that a history can be shrunk by leaving steps out.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// A writer, chosen among those that exist, writes this many lines.
    Write(usize, usize),
    /// The rotation of a writer's log begins or goes on, for up to this many actions.
    Rotate(usize, usize),
    StartPod,
    DeletePod(usize),
    Poll(usize),
    /// Seconds pass.
    Wait(u64),
    /// Seconds pass in which the reader is held up.
    Stall(u64),
    Start,
    Stop,
    Kill,
    /// The globs change between the name of the log alone and all names that begin with it.
    EditPaths,
    EditLabels,
    /// The source gets the next of three names.
    RenameSource,
}

/// What stays the same throughout a history, or is so at its start.
#[derive(Clone, Debug)]
pub(super) struct Setup {
    pub(super) styles: Vec<Style>,
    pub(super) format: Format,
    pub(super) matches_rotated_names: bool,
    pub(super) route: Route,
}

impl Setup {
    pub(super) fn of(style: Style, format: Format) -> Setup {
        Setup { styles: vec![style], format, matches_rotated_names: false, route: Route::Absolute }
    }
}

/// How the globs lead to the files.
#[derive(Clone, Copy, Debug)]
pub(super) enum Route {
    Absolute,
    /// From `./`.
    Relative,
    /// Through a symbolic link to a directory.
    Linked,
}

impl Route {
    fn to(self, directory: &Path) -> PathBuf {
        match self {
            Route::Absolute => directory.to_owned(),
            Route::Relative => {
                let up: PathBuf = std::env::current_dir().unwrap().iter().skip(1).map(|_| "..").collect();
                up.join(directory.strip_prefix("/").unwrap())
            }
            Route::Linked => {
                std::os::unix::fs::symlink(".", directory.join("link")).unwrap();
                directory.join("link")
            }
        }
    }
}

pub(super) struct Line {
    pub(super) text: String,
    /// Which of its log's files it was written to.
    pub(super) file: usize,
    pub(super) bytes: Range<u64>,
    pub(super) written: u64,
    /// It was written after `copytruncate` had made its copy.
    pub(super) missed_the_copy: bool,
}

/// One content of a log, from one rotation to the next.
#[derive(Default)]
pub(super) struct Generation {
    pub(super) born: u64,
    pub(super) length: u64,
    is_being_copied: bool,
    pub(super) copied: Option<u64>,
    pub(super) rotated: Option<u64>,
    /// When the next file was created. That becomes a generation once the writer opens it.
    pub(super) succeeded: Option<u64>,
    pub(super) deleted: Option<u64>,
}

pub(super) struct Writer {
    pub(super) log: PathBuf,
    pub(super) style: Style,
    file: Option<File>,
    rotation: VecDeque<Action>,
    turns: usize,
    pub(super) lines: Vec<Line>,
    pub(super) generations: Vec<Generation>,
}

pub(super) struct World {
    pub(super) reader: Reader,
    pub(super) clock: Clock,
    pub(super) disk: Disk,
    pub(super) writers: Vec<Writer>,
    /// When the reader was down.
    pub(super) downtimes: Vec<Range<u64>>,
    pub(super) kills: Vec<u64>,
    /// When the reader looked at its files.
    pub(super) polls: Vec<u64>,
    setup: Setup,
    renamings: usize,
    /// The directory, as the globs name it.
    root: PathBuf,
    _directory: TempDir,
}

impl World {
    /// Creates the logs with one line each, and starts the reader.
    pub(super) fn new(setup: &Setup) -> World {
        let root = super::directory();
        let clock = Clock::default();
        let mut world = World {
            reader: Reader::new(&root.path().join("state"), &clock),
            disk: Disk::new(root.path(), &clock),
            clock,
            writers: Vec::new(),
            downtimes: Vec::new(),
            kills: Vec::new(),
            polls: Vec::new(),
            setup: setup.clone(),
            renamings: 0,
            root: setup.route.to(root.path()),
            _directory: root,
        };
        fs::create_dir(world.root.join("pods")).unwrap();
        for (number, style) in setup.styles.iter().enumerate() {
            world.add_writer(&format!("logs/{number}/files/app.log"), *style);
            world.write(number, 1);
        }
        world.reader.start(world.source());
        // Until the positions are first saved, a kill makes the next start the first one.
        world.wait(2);
        world
    }

    fn source(&self) -> Source {
        let star = if self.setup.matches_rotated_names { "*" } else { "" };
        let root = Path::new(".").join(&self.root).display().to_string();
        let mut paths: Vec<String> =
            (0..self.setup.styles.len()).map(|number| format!("{root}/logs/{number}/files/app.log{star}")).collect();
        paths.push(format!("{root}/logs/*/files/old/*"));
        paths.push(format!("{root}/pods/*/*/*.log"));
        let kubernetes = Some(vigil_ingest::Kubernetes { labels: false, api: None, service_account: String::new() });
        let name = ["it", "shop", "app"][self.renamings % 3].to_owned();
        let mut source =
            crate::source(Spec { name, paths, kubernetes, ..crate::spec(InputKind::File, None) }, self.setup.format);
        source.decoder_config.labels.push(("edited".to_owned(), self.clock.now().to_string()));
        source
    }

    fn add_writer(&mut self, path: &str, style: Style) {
        let log = self.root.join(path);
        let file = Some(self.disk.create(&log));
        let generations = vec![Generation { born: self.clock.now(), ..Generation::default() }];
        self.writers.push(Writer {
            log,
            style,
            file,
            rotation: VecDeque::new(),
            turns: 0,
            lines: Vec::new(),
            generations,
        });
    }

    pub(super) fn perform(&mut self, step: Step) {
        self.clock.advance(1);
        self.disk.reuses_inodes = !self.reader.is_running();
        match step {
            Step::Write(writer, lines) => self.write(writer % self.writers.len(), lines),
            Step::Rotate(writer, actions) => self.rotate(writer % self.writers.len(), actions),
            Step::StartPod => self.start_pod(),
            Step::DeletePod(writer) => self.delete_pod(writer % self.writers.len()),
            Step::Poll(times) => (0..times).for_each(|_| self.poll()),
            Step::Wait(seconds) => self.wait(seconds),
            Step::Stall(seconds) => self.stall(seconds),
            Step::Start => self.start(),
            Step::Stop => self.end(Reader::stop),
            Step::Kill if self.reader.is_running() => {
                self.kills.push(self.clock.now());
                self.end(Reader::kill);
            }
            Step::Kill => {}
            Step::EditPaths => {
                self.setup.matches_rotated_names ^= true;
                self.end(Reader::stop);
                self.start();
            }
            Step::RenameSource => {
                self.renamings += 1;
                self.end(Reader::stop);
                self.start();
            }
            Step::EditLabels => self.reader.reload(self.source()),
        }
    }

    /// Completes all rotations, and gives the reader time to catch up.
    pub(super) fn calm_down(&mut self) {
        self.perform(Step::Start);
        for number in 0..self.writers.len() {
            if !self.writers[number].rotation.is_empty() {
                self.perform(Step::Rotate(number, usize::MAX));
            }
        }
        self.wait(25);
        // A restart must find nothing new.
        for step in [Step::Stop, Step::Start, Step::Wait(10), Step::Stop] {
            self.perform(step);
        }
    }

    fn stall(&mut self, seconds: u64) {
        // A short copy that lies beside its log for five minutes counts as a file of its own.
        for number in 0..self.writers.len() {
            if seconds >= 300 && self.writers[number].generations.last().unwrap().is_being_copied {
                self.rotate(number, usize::MAX);
            }
        }
        self.clock.advance(seconds * 1_000);
    }

    fn start(&mut self) {
        if !self.reader.is_running() {
            self.downtimes.last_mut().unwrap().end = self.clock.now();
            self.reader.start(self.source());
        }
    }

    fn end(&mut self, how: fn(&mut Reader)) {
        if self.reader.is_running() {
            self.downtimes.push(self.clock.now()..u64::MAX);
            how(&mut self.reader);
        }
    }

    fn poll(&mut self) {
        self.reader.poll();
        if self.reader.is_running() {
            self.polls.push(self.clock.now());
        }
    }

    fn wait(&mut self, seconds: u64) {
        let end = self.clock.now() + seconds * 1_000;
        while self.clock.now() < end {
            self.poll();
        }
    }

    fn write(&mut self, number: usize, count: usize) {
        let writer = &mut self.writers[number];
        let Some(file) = &writer.file else { return };
        let is_wrapped = writer.style.method == Method::Kubelet && self.setup.format == Format::Detect;
        let wrapper = if is_wrapped { "2026-08-01T12:00:00Z stdout F " } else { "" };
        let current = writer.generations.len() - 1;
        let generation = &mut writer.generations[current];
        let mut bytes = String::new();
        for _ in 0..count {
            let serial = writer.lines.len();
            let text = format!("writer {number} says line {serial} and {}then ends", "more ".repeat(serial % 7));
            let line = format!("{wrapper}2026-08-01T12:00:00Z INFO {text}\n");
            let start = generation.length;
            generation.length += line.len() as u64;
            bytes.push_str(&line);
            writer.lines.push(Line {
                text,
                file: current,
                bytes: start..generation.length,
                written: self.clock.now(),
                missed_the_copy: generation.copied.is_some(),
            });
        }
        self.disk.append(file, bytes.as_bytes());
    }

    fn rotate(&mut self, number: usize, actions: usize) {
        let writer = &mut self.writers[number];
        if writer.file.is_none() {
            return;
        }
        if writer.rotation.is_empty() {
            writer.rotation = writer.style.actions(&writer.log, writer.turns).into();
            writer.turns += 1;
        }
        for action in writer.rotation.drain(..actions.min(writer.rotation.len())) {
            self.disk.perform(&action);
            let now = self.clock.now();
            let current = writer.generations.last_mut().unwrap();
            match action {
                Action::CopyHalf(from, _) if from == writer.log => current.is_being_copied = true,
                Action::CopyRest(from, _) if from == writer.log => current.copied = Some(now),
                Action::Rename(from, _) if from == writer.log => current.rotated = Some(now),
                Action::Create(_) => current.succeeded = Some(now),
                Action::Truncate(_) | Action::Reopen => {
                    current.rotated.get_or_insert(now);
                    writer.file = Some(open(&writer.log));
                    writer.generations.push(Generation { born: now, ..Generation::default() });
                }
                Action::Expire(_, turn) => writer.generations[turn].deleted = Some(now),
                _ => {}
            }
        }
    }

    fn start_pod(&mut self) {
        let number = self.writers.len();
        let style = Style {
            method: Method::Kubelet,
            compress: Compress::Delayed,
            olddir: OldDir::None,
            naming: Naming::Date,
            keep: 4,
        };
        self.add_writer(&format!("pods/shop_job-{number}_uid/main/0.log"), style);
        self.write(number, 1);
    }

    fn delete_pod(&mut self, number: usize) {
        let writer = &mut self.writers[number];
        if writer.style.method != Method::Kubelet || writer.file.take().is_none() {
            return;
        }
        writer.rotation.clear();
        fs::remove_dir_all(writer.log.ancestors().nth(2).unwrap()).unwrap();
        for generation in &mut writer.generations {
            generation.deleted.get_or_insert(self.clock.now());
        }
    }
}
