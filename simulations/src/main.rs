//! Command line for running seeds, stories, mutants and scale scenarios, and reporting the results.

use std::process::ExitCode;

use vigil_simulations::{SimError, mutants, number, print_line, scale, seeds, stories};

/// The system allocator would take a quarter of a seed's run time.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

const USAGE: &str = "\
vigil-simulations [seeds] [--seeds N] [--from S] [--world alone|cluster|placement|combined|fate|paging] [--jobs N] [--keep-going]
vigil-simulations replay SEED [--world alone|cluster|placement|combined|fate|paging] [--verbose]
vigil-simulations stories [--bless] [NAME…]
vigil-simulations mutants [--seeds N] [NAME…]
vigil-simulations scale [--bless] [NAME…]";

fn main() -> ExitCode {
    std::panic::set_hook(Box::new(|_| {}));
    match run(std::env::args().skip(1).collect()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(why) => {
            print_line(&format!("{why}\nusage:\n{USAGE}"));
            ExitCode::from(2)
        }
    }
}

fn run(mut words: Vec<String>) -> Result<bool, SimError> {
    let verb = match words.first() {
        Some(word) if !word.starts_with('-') => words.remove(0),
        _ => "seeds".to_owned(),
    };
    let options = Options::parse(words)?;
    match verb.as_str() {
        "seeds" => seeds::run_all(&seeds::Request { count: options.seeds.unwrap_or(300), ..options.request }),
        "replay" => seeds::replay(options.seed()?, options.request.world.as_deref(), options.verbose),
        "stories" => stories::run_all(&options.words, options.bless),
        "mutants" => mutants::run_all(options.seeds.unwrap_or(400), &options.words),
        "scale" => scale::run_all(&options.words, options.bless),
        other => Err(SimError::invalid(format!("unknown command `{other}`"))),
    }
}

#[derive(Default)]
struct Options {
    seeds: Option<u64>,
    request: seeds::Request,
    verbose: bool,
    bless: bool,
    words: Vec<String>,
}

impl Options {
    fn parse(words: Vec<String>) -> Result<Options, SimError> {
        let mut options = Options::default();
        let mut words = words.into_iter();
        while let Some(word) = words.next() {
            let mut value = || words.next().ok_or_else(|| SimError::invalid(format!("{word} needs a value")));
            match word.as_str() {
                "--seeds" => options.seeds = Some(number(&value()?)?),
                "--from" => options.request.from = Some(number(&value()?)?),
                "--world" => options.request.world = Some(value()?),
                "--jobs" => options.request.jobs = Some(number(&value()?)? as usize),
                "--keep-going" => options.request.keep_going = true,
                "--verbose" => options.verbose = true,
                "--bless" => options.bless = true,
                _ if word.starts_with('-') => return Err(SimError::invalid(format!("unknown option `{word}`"))),
                _ => options.words.push(word),
            }
        }
        Ok(options)
    }

    fn seed(&self) -> Result<u64, SimError> {
        number(self.words.first().ok_or_else(|| SimError::invalid("missing seed"))?)
    }
}
