//! The oracle of followed files: writers number their lines, under random rotations, pods, stops, kills and edits.
//!
//! Each line is stored once or lies in a reported gap, nothing else is stored, and no gap is reported where the reader
//! can know that nothing was lost. Not verified: events of several lines, refusals by the node, a shortage of file
//! descriptors, and changes of files in the middle of a scan.
//!
//! `VIGIL_SEED` is the first seed and `VIGIL_ROUNDS` their number. `TMPDIR` chooses another file system.

mod examples;
mod judge;
mod logrotate;
mod reader;
mod rotate;
mod scenes;
mod world;

use std::path::Path;

use tempfile::TempDir;
use vigil_ingest::Format;

use rotate::{Compress, Method, Naming, OldDir, Style};
use world::{Route, Setup, Step, World};

/// Histories that reach a rare state of the reader. They keep their meaning only while the dice stay the same.
const RARE_SEEDS: [u64; 18] = [
    5035, 5046, 5545, 5737, 7376, 7495, 11057, 11095, 11187, 22026, 22125, 24197, 26247, 27030, 28015, 28156, 28207,
    33113,
];
/// Likewise, with the styles and steps that the histories above are older than.
const RARE_VARIED_SEEDS: [u64; 9] = [72282, 72595, 72691, 73104, 74232, 75255, 75267, 75466, 81169];

/// Creates a directory, in memory if possible: there, inodes do not depend on what other programs do.
fn directory() -> TempDir {
    let memory = Path::new("/dev/shm");
    let in_memory = std::env::var_os("TMPDIR").is_none().then(|| tempfile::tempdir_in(memory).ok()).flatten();
    in_memory.unwrap_or_else(|| tempfile::tempdir().unwrap())
}

struct Dice(blake3::OutputReader);

impl Dice {
    fn below(&mut self, end: usize) -> usize {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_le_bytes(bytes) as usize % end
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn style(&mut self) -> Style {
        Style {
            method: self.pick(&[Method::Create, Method::CopyTruncate]),
            compress: self.pick(&[Compress::Never, Compress::AtOnce, Compress::Delayed]),
            olddir: self.pick(&[OldDir::None, OldDir::None, OldDir::Listed, OldDir::Unlisted]),
            naming: self.pick(&[Naming::Number, Naming::Date]),
            keep: self.pick(&[2, 4, 30]),
        }
    }

    /// Turns some styles into less common ones.
    fn vary(&mut self, style: &mut Style) {
        if self.below(3) == 0 {
            style.method = Method::RenameCopy;
            // A plain copy of a log that was last seen empty is a possible gap, which the judge allows only where files
            // are compressed. A delay still leaves the newest copy plain.
            style.compress = self.pick(&[Compress::AtOnce, Compress::Delayed, Compress::Delayed]);
        }
        if self.below(3) == 0 {
            style.naming = Naming::NumberWithin(self.pick(&['.', '-']));
            // Such names are not trusted before a known file has got one, so that file must not expire unseen.
            style.keep = 30;
        }
    }

    fn step(&mut self) -> Step {
        let writer = self.below(60);
        match self.below(100) {
            0..32 => Step::Write(writer, self.pick(&[1, 1, 2, 8, 60])),
            32..52 => Step::Rotate(writer, self.pick(&[1, 2, 99, 99])),
            52..68 => Step::Poll(self.pick(&[1, 1, 2, 5])),
            68..77 => Step::Wait(self.pick(&[1, 3, 3, 12])),
            77..79 => Step::Stall(self.pick(&[3, 400])),
            79..88 => Step::Start,
            88..91 => Step::Stop,
            91 => Step::Kill,
            92 => Step::EditPaths,
            93 => Step::EditLabels,
            94..96 => Step::StartPod,
            _ => Step::DeletePod(writer),
        }
    }
}

fn history(seed: u64) -> (Setup, Vec<Step>) {
    let mut dice = Dice(blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof());
    let mut styles: Vec<Style> = (0..=dice.below(2)).map(|_| dice.style()).collect();
    let format = dice.pick(&[Format::Lines, Format::Detect]);
    let matches_rotated_names = dice.pick(&[false, true]);
    let mut steps: Vec<Step> = (0..80).map(|_| dice.step()).collect();
    let route = dice.pick(&[Route::Absolute, Route::Relative, Route::Linked]);
    if !RARE_SEEDS.contains(&seed) {
        styles.iter_mut().for_each(|style| dice.vary(style));
        for _ in 0..dice.pick(&[0, 0, 1, 4]) {
            steps.insert(dice.below(steps.len()), Step::RenameSource);
        }
    }
    (Setup { styles, format, matches_rotated_names, route }, steps)
}

fn play(setup: &Setup, steps: &[Step]) -> World {
    let mut world = World::new(setup);
    steps.iter().for_each(|step| world.perform(*step));
    world.calm_down();
    world
}

/// Leaves out ever smaller runs of steps, for as long as the history still breaks the same promise.
fn shrink(setup: &Setup, mut steps: Vec<Step>, fault: &str) -> Vec<Step> {
    let (promise, _) = fault.split_once(':').unwrap();
    for length in [16, 8, 4, 2, 1, 1] {
        let mut end = steps.len();
        while end > 0 {
            let start = end.saturating_sub(length);
            let fewer = [&steps[..start], &steps[end..]].concat();
            if judge::verdict(&play(setup, &fewer)).is_err_and(|fault| fault.starts_with(promise)) {
                steps = fewer;
            }
            end = start;
        }
    }
    steps
}

#[test]
fn every_line_is_stored_once_or_lies_in_a_reported_gap() {
    /// Shrinking costs as much as dozens of seeds.
    const SHRUNK_MAX: usize = 5;
    let number = |name, usual| std::env::var(name).map_or(usual, |text| text.parse::<u64>().unwrap());
    let first = number("VIGIL_SEED", 0);
    let mut failures = 0;
    for seed in (first..first + number("VIGIL_ROUNDS", 40)).chain(RARE_SEEDS).chain(RARE_VARIED_SEEDS) {
        let (setup, steps) = history(seed);
        let Err(fault) = judge::verdict(&play(&setup, &steps)) else { continue };
        println!("VIGIL_SEED={seed}: {fault:.200}");
        failures += 1;
        if failures <= SHRUNK_MAX {
            let steps = shrink(&setup, steps, &fault);
            println!("  {setup:?}\n  {steps:?}\n  {:?}", judge::verdict(&play(&setup, &steps)));
        }
    }
    assert_eq!(failures, 0);
}
