//! Judges the output of each command while `run.sh` waits, and decides whether the command is repeated.
//!
//! A reader takes seconds between two commands, in which a node replicates, detects and notifies. Instead of pausing, a
//! command that changes nothing is repeated until it prints what the page shows.

use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use regex::RegexSet;
use vigil_tests::eventually;

use crate::output;
use crate::pages::{Block, Kind, Page};
use crate::requests::Requests;
use crate::sandbox::Sandbox;

/// The commands that may be repeated.
const READING: [&str; 4] = [
    r"^vigil (query|fields|promql|cardinality|traces?|services|targets|status|doctor)( |$)",
    r"^vigil (act|alerts|assets|checks|fleet|forwarders|peers|placement|subscriptions)( --|$)",
    r"^vigil [a-z -]+ (list|show|status|why|health|compare|preview|dry-run)( |$)",
    r"^curl -s?G ",
];

/// The commands that run, but whose output cannot be compared: the page, and how the command begins.
const NOT_COMPARED: [(&str, &str); 3] = [
    // The scores come from trained models, for which the scene has a stand-in.
    ("models.md", "vigil query 'model.bots.score"),
    ("models.md", "vigil models compare"),
    // The counts are those of a Windows machine.
    ("windows.md", "vigil query 'source:=windows"),
];

/// Returns for how long a command is repeated. Only a wrong page waits that long.
fn patience() -> Duration {
    let seconds = std::env::var("VIGIL_DOCS_PATIENCE").map_or(90, |text| text.parse().expect("a number of seconds"));
    Duration::from_secs(seconds)
}

pub(crate) fn is_compared(page: &Page, block: &Block) -> bool {
    let is_exempt = NOT_COMPARED.iter().any(|(name, start)| page.name == *name && block.text.starts_with(start));
    !block.output.trim().is_empty() && !is_exempt
}

/// Answers the shell until it ends. Returns the differences.
pub(crate) fn serve(page: &Page, sandbox: &mut Sandbox, socket: &UnixStream) -> Vec<String> {
    let reading = RegexSet::new(READING).expect("the patterns are valid");
    let mut shell = Requests::new(socket);
    let mut complaints = Vec::new();
    while let Some(line) = shell.next_to_judge() {
        let block = page.blocks_of(Kind::Shell).find(|block| block.line == line).expect("a command");
        let command = block.text.trim_end();
        let mut diff = difference(block, sandbox);
        if diff.is_some() && reading.is_match(command) {
            diff = difference_after_repeating(block, sandbox, &mut shell);
        }
        complaints.extend(diff.map(|diff| format!("{}:{line}: - shown, + printed\n$ {command}\n{diff}", page.name)));
        shell.reply("continue");
    }
    complaints
}

/// A difference that stays is returned instead of failing the page, so that one run shows all of them.
fn difference_after_repeating(block: &Block, sandbox: &mut Sandbox, shell: &mut Requests) -> Option<String> {
    let begun = Instant::now();
    eventually("the command prints what the page shows", || {
        shell.reply("repeat");
        let has_ended = shell.next_to_judge().is_none();
        match difference(block, sandbox) {
            // no deadline: this only decides when the difference is shown, which an author can shorten
            Some(diff) if !has_ended && begun.elapsed() < patience() => Err(diff),
            last => Ok(last),
        }
    })
}

fn difference(block: &Block, sandbox: &mut Sandbox) -> Option<String> {
    let printed = std::fs::read(sandbox.root().join(format!("printed/{}", block.line))).expect("readable");
    // This gives the hosts in the output the same addresses as those in the commands.
    let shown = sandbox.confine(&block.output);
    let printed = sandbox.restore(&String::from_utf8_lossy(&printed));
    let diff = output::difference(&sandbox.restore(&shown), &printed)?;
    // An omission can hide the line that was printed instead of a missing one.
    let omits_lines = shown.lines().any(|line| line.trim() == output::OMISSION);
    Some(if omits_lines { format!("{diff}The whole output:\n{printed}") } else { diff })
}
