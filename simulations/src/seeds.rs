//! Runs seeds in each world on several threads, and reports progress and failures.

use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::error::SimError;
use crate::{Outcome, Sums, Tracing, Violation, World, print_line, run};

/// Regression seeds, each with the reason why it once failed. They always run first.
const REGRESSIONS: &str = include_str!("../regressions.txt");
/// Upper bound of a random first seed, so that seeds are quick to type.
const START_MAX: u64 = 1_000_000_000;
/// Unless it is asked for, the worlds `combined`, `fate` and `paging` run only one in this many seeds, which keeps the suite short.
const SLOW_WORLDS_ONE_IN: u64 = 5;
/// Interval between progress reports.
const PROGRESS: Duration = Duration::from_secs(10);

/// Which seeds to run in addition to the regression seeds.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// Number of seeds per world.
    pub count: u64,
    /// The first seed; random by default.
    pub from: Option<u64>,
    /// The only world to run; all by default.
    pub world: Option<String>,
    /// Number of threads; one per processor by default.
    pub jobs: Option<usize>,
    /// Whether to continue after a failure.
    pub keep_going: bool,
}

/// Runs the regression seeds and then new ones. Returns whether all pass.
pub fn run_all(request: &Request) -> Result<bool, SimError> {
    let worlds = worlds(request.world.as_deref())?;
    let from = request.from.unwrap_or_else(|| RandomState::new().hash_one(0) % START_MAX);
    let mut jobs: Vec<(World, u64)> = regressions(REGRESSIONS).filter(|(world, _)| worlds.contains(world)).collect();
    let count = request.count;
    let kept = jobs.len();
    let new = (from..from.saturating_add(count)).flat_map(|seed| worlds.iter().map(move |world| (*world, seed)));
    let is_thinned =
        |world: World| matches!(world, World::Combined | World::Fate | World::Paging) && request.world.is_none();
    jobs.extend(new.filter(|(world, seed)| !is_thinned(*world) || seed.is_multiple_of(SLOW_WORLDS_ONE_IN)));
    print_line(&format!(
        "{kept} kept seeds, and {count} new ones from {from} on (again: --from {from} --seeds {count})"
    ));
    let processors = || std::thread::available_parallelism().map_or(1, usize::from);
    let threads = request.jobs.unwrap_or_else(processors).max(1);
    let progress = Mutex::new(Progress::new(jobs.len(), request.keep_going));
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(|| work(&jobs, &progress)))));
    let progress = progress.into_inner().map_err(|_| SimError::Panicked)?;
    progress.conclude();
    Ok(progress.failed.is_empty())
}

/// Replays one seed. With `verbose`, prints its whole trace.
pub fn replay(seed: u64, world: Option<&str>, verbose: bool) -> Result<bool, SimError> {
    let tracing = if verbose { Tracing::Printed } else { Tracing::Recorded };
    let mut passed = true;
    for world in worlds(world)? {
        let outcome = run(world, seed, tracing);
        match &outcome.result {
            Ok(stats) => {
                let hash = outcome.trace_hash;
                let lines = outcome.trace_lines;
                print_line(&format!(
                    "seed {seed} passes in the world {world}; trace {hash:016x}, {lines} lines\n{stats}"
                ));
            }
            Err(violation) => {
                report(&outcome, violation);
                passed = false;
            }
        }
    }
    Ok(passed)
}

fn worlds(name: Option<&str>) -> Result<Vec<World>, SimError> {
    let Some(name) = name else { return Ok(World::ALL.to_vec()) };
    let world = World::ALL.into_iter().find(|world| world.name() == name);
    Ok(vec![world.ok_or_else(|| {
        SimError::invalid(format!(
            "there is no world `{name}`; the worlds are {}",
            World::ALL.map(World::name).join(", ")
        ))
    })?])
}

/// State shared by the threads.
struct Progress {
    begun: Instant,
    reported_at: Instant,
    jobs: usize,
    next: usize,
    done: usize,
    keep_going: bool,
    failed: Vec<(World, u64, &'static str)>,
    sums: Sums,
}

impl Progress {
    fn new(jobs: usize, keep_going: bool) -> Progress {
        let now = Instant::now();
        let sums = Sums::default();
        Progress { begun: now, reported_at: now, jobs, next: 0, done: 0, keep_going, failed: Vec::new(), sums }
    }

    /// Returns the index of the next seed, or `None` if none is left or a failure ends the run.
    fn take(&mut self) -> Option<usize> {
        let ends = !self.keep_going && !self.failed.is_empty();
        let next = Some(self.next).filter(|next| *next < self.jobs && !ends)?;
        self.next += 1;
        Some(next)
    }

    fn note(&mut self, outcome: &Outcome) {
        self.done += 1;
        match &outcome.result {
            Ok(stats) => self.sums.add(stats),
            Err(violation) => {
                report(outcome, violation);
                self.failed.push((outcome.world, outcome.seed, violation.invariant));
            }
        }
        if self.reported_at.elapsed() >= PROGRESS {
            self.reported_at = Instant::now();
            let left = self.begun.elapsed().as_secs_f64() / self.done as f64 * (self.jobs - self.done) as f64;
            let failed = self.failed.len();
            print_line(&format!("{} of {} seeds run, {failed} failed, about {left:.0} s left", self.done, self.jobs));
        }
    }

    fn conclude(&self) {
        self.sums.report();
        let seconds = self.begun.elapsed().as_secs_f64();
        match self.failed.len() {
            0 => print_line(&format!("all {} seeds pass ({seconds:.1} s)", self.done)),
            failed => print_line(&format!("{failed} of {} seeds failed ({seconds:.1} s):", self.done)),
        }
        for (world, seed, invariant) in &self.failed {
            print_line(&format!("  {}  # {invariant}", command(*world, *seed)));
        }
    }
}

/// Runs seeds until none is left.
fn work(jobs: &[(World, u64)], progress: &Mutex<Progress>) {
    let take = || progress.lock().ok()?.take();
    while let Some((world, seed)) = take().map(|next| jobs[next]) {
        let mut outcome = run(world, seed, Tracing::Off);
        if outcome.result.is_err() {
            outcome = traced(outcome);
        }
        let Ok(mut progress) = progress.lock() else { break };
        progress.note(&outcome);
    }
}

/// Reruns a failed seed with tracing.
fn traced(failure: Outcome) -> Outcome {
    let mut again = run(failure.world, failure.seed, Tracing::Recorded);
    if again.result != failure.result {
        let what = format!("first {:?}, then {:?}", failure.result, again.result);
        again.result = Err(Violation { invariant: "a seed runs the same way each time", what });
    }
    again
}

fn command(world: World, seed: u64) -> String {
    format!("cargo xtask sim --replay {seed} --world {world}")
}

fn report(outcome: &Outcome, violation: &Violation) {
    let seed = outcome.seed;
    let world = outcome.world;
    outcome.last.iter().for_each(|line| print_line(line));
    print_line(&format!("seed {seed} violates an invariant in the world {world}: {}", violation.invariant));
    print_line(&format!("  {}", violation.what));
    print_line(&format!("replay: {}", command(world, seed)));
}

/// Parses lines of `world seed why`. A seed without a world is for the single-node world.
fn regressions(text: &str) -> impl Iterator<Item = (World, u64)> {
    let lines = text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#'));
    lines.map(|line| {
        let mut words = line.split_whitespace();
        let first = words.next().unwrap_or_default();
        let named = World::ALL.into_iter().find(|world| world.name() == first);
        let seed = if named.is_some() { words.next().unwrap_or_default() } else { first };
        let seed = seed.parse().expect("a line of regressions.txt names a seed");
        (named.unwrap_or(World::Alone), seed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(seed: u64) -> Outcome {
        let result = Err(Violation { invariant: "a test", what: String::new() });
        Outcome { world: World::Alone, seed, result, trace_hash: 0, trace_lines: 0, last: Vec::new() }
    }

    #[test]
    fn a_failure_ends_the_run_unless_it_keeps_going() {
        for keep_going in [false, true] {
            let mut progress = Progress::new(3, keep_going);
            assert_eq!(progress.take(), Some(0));
            progress.note(&failure(9));
            assert_eq!(progress.take(), keep_going.then_some(1));
            progress.note(&failure(10));
            assert_eq!(progress.failed.iter().map(|(_, seed, _)| *seed).collect::<Vec<_>>(), [9, 10]);
            assert_eq!([progress.take(), progress.take()], [keep_going.then_some(2), None]);
        }
    }

    #[test]
    fn regression_seeds_name_their_world() {
        let kept: Vec<_> = regressions("# why\n269 torn\ncluster 15 lost\n\n").collect();
        assert_eq!(kept, [(World::Alone, 269), (World::Cluster, 15)]);
        assert!(worlds(Some("moon")).is_err() && worlds(None).is_ok_and(|worlds| worlds == World::ALL));
    }
}
