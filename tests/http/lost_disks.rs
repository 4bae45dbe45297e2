//! Randomized test of a node's life: events are ingested, moved to cold storage, dropped from the disk, backed up,
//! exported and erased; single copies are damaged and disks are lost. As long as one sound copy of an event exists at
//! all times, it must be found, unless it was erased: then it must not be.
//!
//! Another member holds headers and control records, and is offline when a disk is lost. Each run draws a seed, which
//! is printed on failure; `VIGIL_SEED=7 VIGIL_ROUNDS=500` runs 500 rounds starting at seed 7. With
//! `VIGIL_S3=http://127.0.0.1:5000`, cold storage is a bucket on that server, which must not check signatures:
//! `moto_server` will do.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::json;
use vigil_tests::{Cluster, NodeProcess, eventually, run, unsettled};

use crate::archive::{archived, batch, command, redundancy};
use crate::cold_store::Outside;

/// Number of events ingested at once.
const BATCH: u64 = 300;
const STEPS: u64 = 12;
/// A backup with the key and the members, and no events. Nothing damages it.
const FIRST: &str = "first";
/// The directory of all other backups.
const BACKUPS: &str = "backups";
const KEEP: &str = "30d";
const DROP: &str = "1s";

/// Where the copies of a batch are.
#[derive(Clone, Debug, Default)]
struct Copies {
    disk: bool,
    archive: bool,
    /// Backups and exports, by number.
    files: BTreeSet<usize>,
}

#[derive(Clone, Debug)]
enum File {
    Backup(PathBuf),
    Export(PathBuf),
}

impl File {
    fn is_there(&self) -> bool {
        match self {
            File::Backup(dir) => dir.is_dir(),
            File::Export(file) => file.is_file(),
        }
    }
}

struct Life {
    random: u64,
    place: tempfile::TempDir,
    outside: Outside,
    /// The node, and the other member.
    cluster: Cluster,
    disks: u64,
    batches: Vec<Copies>,
    /// Events whose erasure was requested, by number.
    erased: BTreeSet<u64>,
    files: Vec<File>,
    /// Whether an object is damaged and not yet rewritten.
    is_damaged: bool,
    /// The steps taken, for the failure message.
    story: Vec<String>,
}

fn number(name: &str, usual: u64) -> u64 {
    std::env::var(name).map_or(usual, |text| text.parse().expect("a number"))
}

#[test]
fn events_that_always_had_one_sound_copy_are_found() {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970");
    let first = number("VIGIL_SEED", now.as_secs());
    for seed in first..first + number("VIGIL_ROUNDS", 1) {
        println!("VIGIL_SEED={seed}");
        let mut life = Life::begin(seed);
        (0..STEPS).for_each(|_| life.step());
        life.lose_disk();
        eventually(&life.goal("every erasure is done"), || life.is_erased());
        life.check();
    }
}

#[test]
fn an_object_that_an_erasure_rewrote_stays_when_only_the_old_one_is_listed() {
    let mut life = Life::begin(1);
    life.archive();
    life.cluster.wait_same_headers();
    life.cluster.sites[1].stop();
    let before = life.outside.names();
    life.erase();
    eventually("the object is replaced", || before.iter().any(|object| life.outside.read(object).is_none()));
    life.restore(&life.path(FIRST));
    life.cluster.sites[1].start();
    life.check();
}

/// The object looks unlisted to the restored node, but the member lists it. It used to be removed without being
/// rewritten.
#[test]
fn an_erasure_on_a_restored_node_leaves_the_other_events_in_the_archive() {
    let mut life = Life::begin(1);
    // A backup from before the events moved to cold storage.
    life.cluster.sites[0].stop();
    std::fs::write(life.path("vigil.yaml"), "").expect("writable");
    life.cluster.sites[0].start();
    life.ingest();
    life.back_up(None);
    life.start(KEEP);
    life.archive();
    life.cluster.wait_same_headers();
    life.cluster.sites[1].stop();
    life.restore(&life.path(BACKUPS));
    life.erase_event(BATCH);
    eventually("the erasure has come to the archive", || {
        life.node().printed().contains("may be nowhere else") || life.is_erased()
    });
    life.cluster.sites[1].start();
    eventually("every erasure is done", || life.is_erased());
    life.cluster.wait_same_headers();
    life.restore(&life.path(FIRST));
    life.check();
}

#[test]
fn an_erasure_does_not_wait_for_a_damaged_object_whose_events_are_on_the_disk() {
    let mut life = Life::begin(1);
    life.archive();
    for object in life.outside.names() {
        life.outside.damage(&object);
    }
    life.erase();
    eventually("every erasure is done", || life.is_erased());
    life.run(&["archive", "verify"], &[0]);
    life.cluster.wait_same_headers();
    life.restore(&life.path(FIRST));
    life.check();
}

/// The disk died between writing the new object and removing the old one, and the backup lists the old one.
#[test]
fn of_two_sound_objects_the_one_without_erased_events_stays() {
    let mut life = Life::begin(1);
    life.archive();
    life.back_up(None);
    life.cluster.wait_same_headers();
    life.cluster.sites[1].stop();
    let read = |object: String| (life.outside.read(&object).expect("it is there"), object);
    let before: Vec<_> = life.outside.names().into_iter().map(read).collect();
    life.erase();
    eventually("every erasure is done", || life.is_erased());
    let after = life.outside.names();
    before.iter().for_each(|(bytes, object)| life.outside.write(object, bytes));
    life.restore(&life.path(BACKUPS));
    life.cluster.sites[1].start();
    eventually("one of the two is removed", || life.outside.names().len() == after.len());
    assert_eq!(life.outside.names(), after);
}

impl Life {
    fn begin(seed: u64) -> Life {
        let place = tempfile::tempdir().expect("a place for tests");
        std::fs::write(place.path().join("other.yaml"), "peers: {classes: none}\n").expect("writable");
        let mut cluster = Cluster::apart(0, &[]);
        for (name, config) in [("site-a", "vigil.yaml"), ("site-b", "other.yaml")] {
            cluster.add(name, &["--config", &place.path().join(config).to_string_lossy()]);
        }
        let mut life = Life {
            random: seed,
            outside: Outside::new(place.path()),
            place,
            cluster,
            disks: 0,
            batches: Vec::new(),
            erased: BTreeSet::new(),
            files: Vec::new(),
            is_damaged: false,
            story: vec![format!("seed {seed}")],
        };
        life.cluster.sites[0].dir = life.disk();
        Outside::CREDENTIALS.iter().for_each(|(name, value)| life.cluster.sites[0].set(name, value));
        life.start(KEEP);
        life.cluster.sites[1].start();
        let ticket = life.cluster.sites[0].invite();
        life.cluster.sites[1].join_by(&ticket);
        life.run(&["backup", &life.path(FIRST).to_string_lossy(), "--with-identity"], &[0]);
        life.ingest();
        life
    }

    fn step(&mut self) {
        match self.draw(11) {
            0 | 1 => self.ingest(),
            2 => self.archive(),
            3 => self.drop_local(),
            4 => self.back_up(None),
            5 => self.export(),
            6 => self.damage(),
            7 => self.erase(),
            8 => {
                let keep = 1 + self.draw(2);
                self.back_up(Some(keep));
            }
            9 => self.back_up_without_archive(),
            _ => self.lose_disk(),
        }
    }

    /// SplitMix64.
    fn draw(&mut self, below: usize) -> usize {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % below as u64) as usize
    }

    fn record_step(&mut self, what: String) {
        self.story.push(what);
    }

    /// Says what is awaited after which steps, for the failure message.
    fn goal(&self, what: &str) -> String {
        format!("{what}, after {:?}", self.story)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.place.path().join(name)
    }

    fn disk(&self) -> PathBuf {
        self.path(&format!("disk-{}", self.disks))
    }

    fn node(&self) -> &NodeProcess {
        self.cluster.sites[0].node()
    }

    fn start(&mut self, keep_local: &str) {
        if self.cluster.sites[0].runs() {
            assert_eq!(self.cluster.sites[0].stop().code, Some(0));
        }
        let store = self.outside.settings();
        let settings = format!("archive: {{{store}, after: 1s, keep_local: {keep_local}, object_size: 64KiB}}\n");
        std::fs::write(self.path("vigil.yaml"), settings).expect("writable");
        self.cluster.sites[0].start();
    }

    fn run(&self, arguments: &[&str], codes: &[i32]) {
        let output = command(self.node(), arguments);
        assert!(
            output.status.code().is_some_and(|code| codes.contains(&code)),
            "{:?}: {arguments:?}: {output:?}",
            self.story
        );
    }

    fn ingest(&mut self) {
        let first = self.batches.len() as u64 * BATCH;
        self.node().client().ingest(&batch(first, BATCH, "old", 3 * 86_400));
        self.batches.push(Copies { disk: true, ..Copies::default() });
        self.record_step(format!("{} batches came in", self.batches.len()));
    }

    fn archive(&mut self) {
        self.record_step("all is archived".to_owned());
        let all = self.left();
        eventually(&self.goal("all is archived"), || redundancy(self.node())["archive"].as_u64() >= Some(all));
        // A damaged object is still listed, and is rewritten before its events leave the disk.
        if !self.is_damaged {
            self.batches.iter_mut().for_each(|copies| copies.archive = true);
        }
    }

    fn drop_local(&mut self) {
        self.record_step("all leaves the disk for the archive".to_owned());
        self.start(DROP);
        eventually(&self.goal("all leaves the disk"), || self.node().client().count("case:old") == 0);
        for copies in &mut self.batches {
            copies.disk = false;
            copies.archive = true;
        }
        self.is_damaged = false;
        self.start(KEEP);
    }

    /// Returns the number of events that should be found.
    fn left(&self) -> u64 {
        self.batches.len() as u64 * BATCH - self.erased.len() as u64
    }

    /// Requests the erasure of an event that is on the disk.
    fn erase(&mut self) {
        let batch = self.draw(self.batches.len());
        let event = batch as u64 * BATCH + self.draw(BATCH as usize) as u64;
        if self.batches[batch].disk && !self.erased.contains(&event) {
            self.erase_event(event);
        }
    }

    fn erase_event(&mut self, event: u64) {
        self.erased.insert(event);
        self.record_step(format!("event {event} is erased"));
        let wanted = json!({ "where": format!("n:={event}"), "reason": "a test", "no_late": true });
        let (status, answer) = self.cluster.sites[0].post("/v1/privacy/erase", &wanted.to_string());
        assert_eq!((status, answer["events"].as_u64()), (200, Some(1)), "{:?}: {answer}", self.story);
    }

    /// Whether the node has written its receipt for every erasure.
    fn is_erased(&self) -> bool {
        let answer = self.node().client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
        let requests = answer["erasures"].as_array().expect("a list");
        let members = requests.iter().flat_map(|request| request["members"].as_array().expect("a list"));
        members.filter(|member| member["node"] == "site-a" && member["state"] == "done").count() == self.erased.len()
    }

    fn back_up(&mut self, keep: Option<usize>) {
        let number = self.files.len();
        self.record_step(format!("backup {number}, keep {keep:?}"));
        let dir = self.path(BACKUPS);
        let keep = keep.map(|keep| format!("--keep={keep}"));
        let text = dir.to_string_lossy();
        let arguments: Vec<&str> = ["backup", &text, "--with-identity"].into_iter().chain(keep.as_deref()).collect();
        let made = command(self.node(), &arguments);
        let has_spared = String::from_utf8_lossy(&made.stderr).contains("was not removed");
        assert_eq!(made.status.code(), Some(if has_spared { 7 } else { 0 }), "{:?}: {made:?}", self.story);
        let all = std::fs::read_dir(dir).expect("readable").flatten().map(|entry| entry.path());
        self.keep(File::Backup(all.filter(|path| path.is_dir()).max().expect("a backup")));
        for copies in &mut self.batches {
            copies.files.retain(|number| self.files[*number].is_there());
        }
    }

    /// While every object is damaged, `--keep 1` must not remove a backup of events that have left the disk. Then the
    /// operator puts sound copies of the objects back.
    fn back_up_without_archive(&mut self) {
        if self.is_damaged {
            return;
        }
        // An erasure would write sound objects meanwhile.
        eventually(&self.goal("every erasure is done"), || self.is_erased());
        self.record_step("every object is damaged for a while".to_owned());
        let damage = |object: String| Some((self.outside.damage(&object)?, object));
        let sound: Vec<_> = self.outside.names().into_iter().filter_map(damage).collect();
        let before = self.backed_up();
        self.back_up(Some(1));
        for batch in before.difference(&self.backed_up()) {
            let here = self.node().client().count(&format!("n:>={} n:<{}", batch * BATCH, (batch + 1) * BATCH));
            assert!(here > 0, "the last backup of batch {batch} was removed: {:?}", self.story);
        }
        sound.iter().for_each(|(bytes, object)| self.outside.write(object, bytes));
        eventually(&self.goal("the archive is sound"), || {
            command(self.node(), &["archive", "verify"]).status.success()
        });
    }

    /// The batches that are in a sound backup.
    fn backed_up(&self) -> BTreeSet<u64> {
        let is_backup = |number: &usize| matches!(self.files[*number], File::Backup(_));
        (0..)
            .zip(&self.batches)
            .filter(|(_, copies)| copies.files.iter().any(is_backup))
            .map(|(batch, _)| batch)
            .collect()
    }

    fn export(&mut self) {
        let number = self.files.len();
        self.record_step(format!("export {number}"));
        let file = self.path(&format!("{number}.vigil"));
        // Bodies that have left the disk are omitted.
        self.run(&["export", "--file", &file.to_string_lossy()], &[0, 6]);
        self.keep(File::Export(file));
    }

    fn keep(&mut self, file: File) {
        let number = self.files.len();
        self.files.push(file);
        for copies in self.batches.iter_mut().filter(|copies| copies.disk) {
            copies.files.insert(number);
        }
    }

    /// Damages a file or an object, unless it holds the only copy of some event.
    fn damage(&mut self) {
        let number = self.draw(self.files.len() + 1);
        let Some(file) = self.files.get(number).cloned() else { return self.damage_object() };
        let elsewhere = |copies: &Copies| copies.disk || copies.archive || copies.files.iter().any(|it| *it != number);
        if !file.is_there() || !self.batches.iter().all(elsewhere) {
            return;
        }
        self.record_step(format!("file {number} is damaged"));
        match file {
            File::Backup(dir) => flip(&largest(&dir)),
            File::Export(file) => flip(&file),
        }
        for copies in &mut self.batches {
            copies.files.remove(&number);
        }
    }

    fn damage_object(&mut self) {
        let found = self.outside.names();
        if found.is_empty() || !self.batches.iter().all(|copies| copies.disk) {
            return;
        }
        self.record_step("an object is damaged".to_owned());
        let object = &found[self.draw(found.len())];
        self.outside.damage(object);
        self.batches.iter_mut().for_each(|copies| copies.archive = false);
        self.is_damaged = true;
    }

    /// Loses the disk if every event has another copy, and recovers as an operator would.
    fn lose_disk(&mut self) {
        if !self.batches.iter().all(|copies| copies.archive || !copies.files.is_empty()) {
            self.drop_local();
        }
        let mut backups = self.files.iter().enumerate().filter_map(|(number, file)| match file {
            File::Backup(dir) => Some((number, dir.clone())),
            File::Export(_) => None,
        });
        let is_sound = |number: usize| self.batches.iter().any(|copies| copies.files.contains(&number));
        let backup = backups.rfind(|(number, _)| is_sound(*number));
        self.record_step(format!(
            "the disk is lost; left are {:?}",
            backup.as_ref().map_or("a backup without events", |_| "a backup")
        ));
        // Make sure that the other member knows of the erasures.
        self.cluster.wait_same_headers();
        self.cluster.sites[1].stop();
        self.restore(&backup.as_ref().map_or_else(|| self.path(FIRST), |(_, dir)| dir.clone()));
        let number = backup.map(|(number, _)| number);
        self.batches.iter_mut().for_each(|copies| copies.disk = number.is_some_and(|it| copies.files.contains(&it)));
        self.erase();
        self.cluster.sites[1].start();
        self.cluster.wait_same_headers();
        self.bring_back();
        self.check();
    }

    /// Loses the disk, and starts the node from a backup.
    fn restore(&mut self, backup: &Path) {
        self.cluster.sites[0].kill();
        std::fs::remove_dir_all(self.disk()).expect("it is there");
        self.disks += 1;
        self.cluster.sites[0].dir = self.disk();
        let restored = run(&["restore", &backup.to_string_lossy(), "--data-dir", &self.disk().to_string_lossy()]);
        assert_eq!(restored.status.code(), Some(0), "{:?}: {restored:?}", self.story);
        let _unsettled = unsettled("erasures come before the node has looked at its cold storage");
        self.start(KEEP);
    }

    /// Imports and restores the events that are neither in cold storage nor in the backup.
    fn bring_back(&mut self) {
        while let Some(lost) = self.batches.iter().find(|copies| !copies.disk && !copies.archive) {
            let number = *lost.files.last().expect("a sound copy is left");
            self.record_step(format!("file {number} is taken in"));
            match &self.files[number] {
                File::Export(file) => self.run(&["import", &file.to_string_lossy()], &[0]),
                File::Backup(_) => panic!("the newest sound backup was restored"),
            }
            let brought = self.batches.iter_mut().filter(|copies| copies.files.contains(&number) && !copies.archive);
            brought.for_each(|copies| copies.disk = true);
        }
    }

    fn check(&self) {
        let all = self.left();
        eventually(&self.goal("every event is found"), || archived(&self.node().client()).0 == all);
        eventually(&self.goal("every listed object is there"), || {
            let status = self.node().client().get("/v1/archive", &[("objects", "true")]).expect("reachable").json();
            let there = self.outside.names();
            status["list"]
                .as_array()
                .into_iter()
                .flatten()
                .all(|listed| there.iter().any(|name| listed["name"] == **name))
        });
    }
}

/// Changes a byte of a file without affecting its other hard links.
pub(crate) fn flip(file: &Path) {
    let mut bytes = std::fs::read(file).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    let fresh = file.with_extension("fresh");
    std::fs::write(&fresh, bytes).expect("writable");
    std::fs::rename(fresh, file).expect("writable");
}

/// Returns the largest SST file of a backup.
fn largest(backup: &Path) -> PathBuf {
    let files = std::fs::read_dir(backup.join("log")).expect("a backup has a log").flatten();
    let sorted = files.filter(|file| file.path().extension().is_some_and(|ending| ending == "sst"));
    sorted.max_by_key(|file| file.metadata().expect("readable").len()).expect("at least one").path()
}
