//! `vigil version`: prints the program's version.

use std::io::Write;

use vigil_client::{Exit, Failure};

use crate::Context;
use crate::output::stdout;

pub(crate) fn run(context: &Context) -> Result<Exit, Failure> {
    let version = env!("CARGO_PKG_VERSION");
    let mut out = stdout();
    if context.style.json {
        let os = std::env::consts::OS;
        let arch = std::env::consts::ARCH;
        writeln!(out, "{}", serde_json::json!({"name": "vigil", "version": version, "os": os, "arch": arch}))?;
    } else {
        writeln!(out, "vigil {version}")?;
    }
    out.flush()?;
    Ok(Exit::Ok)
}
