//! `cargo xtask sim`: runs the deterministic simulations, which check invariants under seeded faults.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::Command;

use crate::args::Args;
use crate::cargo;
use crate::error::Error;
use crate::out::print_line;
use crate::tracked;
use crate::workspace::Workspace;

pub(crate) const HELP: &str = "\
Runs nodes under a virtual clock, with failing disks and a failing network.

Usage: cargo xtask sim [--seeds N] [--from S] [--world W] [--jobs N] [--keep-going]
       cargo xtask sim --replay SEED [--world W] [--verbose]
       cargo xtask sim --suite
       cargo xtask sim stories [--bless] [NAME...]
       cargo xtask sim mutants [--seeds N] [NAME...]
       cargo xtask sim scale [--bless] [NAME...]

  --seeds N      number of seeds (300); for mutants, the most seeds that each may survive
  --from S       the first seed (a random one, which is printed)
  --world W      `alone`: one node; `cluster`: several; `placement`: several with changing placement;
                 `combined`: also alerts, workflows and forwarding; `fate`: retention, holds and cold storage;
                 `paging`: incidents through weeks of edits.
                 By default all, and every fifth seed of the last three
  --jobs N       number of parallel runs (one per processor)
  --keep-going   continues after a failure, and lists all failures at the end
  --replay SEED  runs only this seed
  --verbose      prints every step of a replay
  --suite        runs the seeds of `cargo xtask test`, which change with the simulated code
  stories        runs simulations/scripts and compares the output with the recorded one
  mutants        injects bugs into the shell, each of which must be caught
  scale          clusters of 50, 300 and 1,000 replication state machines against the baseline
  --bless        writes the current results into the stories or the baseline
";

/// The simulator, a binary of the crate with the same name.
pub(crate) const PROGRAM: &str = "vigil-simulations";

/// Number of new seeds per world that must pass before a change is shared, in addition to those in regressions.txt.
const SEEDS: u64 = 300;
/// Keeps seeds short enough to type.
const FIRST_SEED_MAX: u64 = 1_000_000_000;

/// The arguments for the simulator.
pub(crate) struct Plan(Vec<String>);

impl Plan {
    /// The seeds of the test suite. They follow from the simulated code, so each change of it meets new ones, and a run
    /// in CI repeats the developer's.
    pub(crate) fn for_suite(workspace: &Workspace) -> Result<Plan, Error> {
        let simulator = workspace.find(PROGRAM)?;
        let simulated = workspace.members.iter().filter(|member| simulator.imports.contains(&member.name));
        let folders: Vec<String> = simulated.chain([simulator]).map(|it| format!("{}/src/", it.folder)).collect();
        let mut hasher = DefaultHasher::new();
        for file in tracked::text_files()? {
            if folders.iter().any(|folder| file.path.starts_with(folder)) {
                file.text.hash(&mut hasher);
            }
        }
        let from = hasher.finish() % FIRST_SEED_MAX;
        Ok(Plan(["seeds", "--seeds", &SEEDS.to_string(), "--from", &from.to_string()].map(str::to_owned).into()))
    }

    /// The arguments, separated by spaces.
    pub(crate) fn line(&self) -> String {
        self.0.join(" ")
    }
}

/// Runs what the command line asks for.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let plan = if args.flag("--suite") {
        args.finish()?;
        Plan::for_suite(&Workspace::read()?)?
    } else {
        parse(args)?
    };
    let passed = cargo::succeeds(Command::new(cargo::build_binary(PROGRAM)?).args(&plan.0))?;
    if !passed {
        print_line("a simulation failed; its output above shows how to replay it");
    }
    Ok(passed)
}

fn parse(mut args: Args) -> Result<Plan, Error> {
    let count: Option<u64> = args.number("--seeds")?;
    let from: Option<u64> = args.number("--from")?;
    let replay: Option<u64> = args.number("--replay")?;
    let world = args.value("--world")?;
    let jobs: Option<u64> = args.number("--jobs")?;
    let flags = ["--verbose", "--bless", "--keep-going"].map(|name| args.flag(name).then_some(name));
    let names = args.words()?;
    if replay.is_some() && (count.is_some() || from.is_some() || !names.is_empty()) {
        return Err(args.usage("--replay stands alone".to_owned()));
    }
    let verb = names.first().cloned().unwrap_or_else(|| "seeds".to_owned());
    if !["seeds", "stories", "mutants", "scale"].contains(&verb.as_str()) {
        return Err(args.usage(format!("`{verb}` is not expected here")));
    }
    let mut words = match replay {
        Some(seed) => vec!["replay".to_owned(), seed.to_string()],
        None => vec![verb.to_owned()],
    };
    words.extend(names.into_iter().skip(1));
    let count = count.or((replay.is_none() && verb == "seeds").then_some(SEEDS));
    let numbers = [("--seeds", count), ("--from", from), ("--jobs", jobs)];
    let numbers = numbers.map(|(name, number)| (name, number.map(|number| number.to_string())));
    for (name, value) in numbers.into_iter().chain([("--world", world)]) {
        words.extend(value.into_iter().flat_map(|value| [name.to_owned(), value]));
    }
    words.extend(flags.into_iter().flatten().map(str::to_owned));
    Ok(Plan(words))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Result<String, Error> {
        let args = Args::new("sim", line.split_whitespace().map(str::to_owned).collect());
        parse(args).map(|plan| plan.line())
    }

    #[test]
    fn seeds_have_defaults_and_a_replay_stands_alone() {
        assert_eq!(words("").expect("fine"), "seeds --seeds 300");
        assert_eq!(words("--from 7 --seeds=3").expect("fine"), "seeds --seeds 3 --from 7");
        assert_eq!(
            words("--keep-going --jobs 2 --world alone").expect("fine"),
            "seeds --seeds 300 --jobs 2 --world alone --keep-going"
        );
        assert_eq!(words("--replay 41").expect("fine"), "replay 41");
        assert_eq!(
            words("--verbose --replay 41 --world cluster").expect("fine"),
            "replay 41 --world cluster --verbose"
        );
        assert!(words("--replay 41 --seeds 2").is_err());
        assert!(words("41").is_err());
    }

    #[test]
    fn stories_mutants_and_scenarios_are_named() {
        assert_eq!(words("stories --bless crash").expect("fine"), "stories crash --bless");
        assert_eq!(words("mutants").expect("fine"), "mutants");
        assert_eq!(words("scale fifty").expect("fine"), "scale fifty");
    }
}
