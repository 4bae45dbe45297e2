//! `vigil man`: writes a manual page for every command, from the same definitions as the help.

use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, Command, CommandFactory};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};
use vigil_client::{Exit, Failure};

use crate::Context;
use crate::args::{Cli, template};

/// Arguments of `vigil man`.
#[derive(Debug, Args)]
#[command(before_help = "Examples:\n  vigil man --output ~/.local/share/man/man1\n", help_template = template())]
pub(crate) struct ManArgs {
    /// Directory for the pages; it is created if needed
    #[arg(short, long, value_name = "DIR")]
    output: PathBuf,
}

/// Writes `vigil.1`, `vigil-up.1` and so on.
pub(crate) fn run(context: &Context, args: &ManArgs) -> Result<Exit, Failure> {
    let directory = args.output.display();
    let mut program = Cli::command();
    program.build();
    let written = std::fs::create_dir_all(&args.output).and_then(|()| write_pages(&program, None, &args.output));
    let pages = written.map_err(|error| Failure::new(Exit::No, format!("cannot write to {directory}: {error}")))?;
    context.style.note(&format!("wrote {pages} pages to {directory}"));
    Ok(Exit::Ok)
}

/// Writes the pages of a command and its subcommands, and returns their number.
fn write_pages(command: &Command, parent: Option<&Command>, directory: &Path) -> io::Result<usize> {
    std::fs::write(directory.join(format!("{}.1", page_name(command))), page(command, parent)?)?;
    let mut pages = 1;
    for subcommand in command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set()) {
        pages += write_pages(subcommand, Some(command), directory)?;
    }
    Ok(pages)
}

fn page_name(command: &Command) -> &str {
    command.get_display_name().unwrap_or_else(|| command.get_name())
}

fn page(command: &Command, parent: Option<&Command>) -> io::Result<Vec<u8>> {
    let man = Man::new(command.clone())
        .title(page_name(command).to_uppercase())
        .source(concat!("Vigil ", env!("CARGO_PKG_VERSION")))
        .manual("Vigil Manual")
        // An empty argument would shift the others.
        .date("\\&");
    let mut page = Vec::new();
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    man.render_options_section(&mut page)?;
    if command.has_subcommands() {
        man.render_subcommands_section(&mut page)?;
    }
    closing_sections(command, parent).to_writer(&mut page)?;
    Ok(page)
}

/// Returns the sections that `clap_mangen` has no counterpart for.
fn closing_sections(command: &Command, parent: Option<&Command>) -> Roff {
    let mut roff = Roff::new();
    if let Some(help) = command.get_before_help().map(ToString::to_string) {
        verbatim_section(&mut roff, "EXAMPLES", help.trim_start_matches("Examples:\n"));
    }
    if let Some(notes) = command.get_after_help() {
        verbatim_section(&mut roff, "NOTES", &notes.to_string());
    }
    match parent {
        Some(parent) => {
            roff.control("SH", ["SEE ALSO"]).text([bold(page_name(parent)), roman("(1)")]);
        }
        None => {
            roff.control("SH", ["EXIT STATUS"]);
            for exit in Exit::ALL {
                roff.control("TP", []).text([bold(exit.code().to_string())]).text([roman(exit.meaning())]);
            }
        }
    }
    roff
}

fn verbatim_section(roff: &mut Roff, heading: &str, text: &str) {
    roff.control("SH", [heading]).control("nf", []);
    for line in text.lines() {
        roff.text([roman(line.strip_prefix("  ").unwrap_or(line))]);
    }
    roff.control("fi", []);
}
