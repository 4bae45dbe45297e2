//! One run of a target: it prepares the seeds, and keeps the inputs that panic.

use std::cell::Cell;
use std::io::Write;
use std::path::PathBuf;
use std::{env, fs, io, panic, process};

use crate::{TARGETS, Target, seeds};

/// The latest panic, as the hook saw it.
#[derive(Default)]
struct Panic {
    place: String,
    report: String,
}

thread_local! {
    static LATEST: Cell<Panic> = Cell::default();
}

/// A target, and the folder for its findings.
pub struct Campaign {
    target: &'static Target,
    findings: PathBuf,
}

impl Campaign {
    /// Prepares the folder in `VIGIL_FUZZ_FOLDER`, which is named after a target. Without the variable, it lists the
    /// targets and exits. The command line belongs to libFuzzer.
    pub fn from_environment() -> Campaign {
        let Some(folder) = env::var_os("VIGIL_FUZZ_FOLDER").map(PathBuf::from) else {
            for target in TARGETS {
                writeln!(io::stdout(), "{}", target.name).expect("the output is open");
            }
            process::exit(0);
        };
        let target = TARGETS.iter().find(|target| folder.ends_with(target.name)).expect("the folder names a target");
        seeds::write(target, &folder).expect("the seeds can be written");
        env::set_current_dir(&folder).expect("the folder is there");
        panic::set_hook(Box::new(|info| {
            let place = info.location().map(ToString::to_string).unwrap_or_default();
            LATEST.set(Panic { place, report: info.to_string() });
        }));
        Campaign { target, findings: folder.join("findings") }
    }

    /// Tries an input. The run goes on after a panic, so that a shallow fault does not hide deeper ones.
    pub fn run(&self, input: &[u8]) {
        if panic::catch_unwind(|| self.target.run(input)).is_err() {
            self.keep(input, &LATEST.take()).expect("the finding can be written");
        }
    }

    /// Keeps the shortest input for each place that panics.
    fn keep(&self, input: &[u8], panic: &Panic) -> io::Result<()> {
        let name = panic.place.replace(|character: char| !character.is_ascii_alphanumeric(), "-");
        let path = self.findings.join(format!("panic-{name}"));
        if fs::metadata(&path).is_ok_and(|known| known.len() <= input.len() as u64) {
            return Ok(());
        }
        fs::write(path.with_extension("txt"), &panic.report)?;
        fs::write(path, input)
    }
}
