//! Calls Prometheus's API on a node, and reports its errors and warnings.

use serde::Deserialize;
use vigil_client::{Exit, Failure, Reply};

use crate::Context;
use crate::output::{OutputStyle, Paint, print_stderr};

/// The beginning of every warning about samples that the node may lack.
const MISSING_DATA: &str = "missing data: ";

/// A successful response.
#[derive(Deserialize)]
pub(crate) struct Response<T> {
    pub(crate) data: T,
    #[serde(default)]
    warnings: Vec<String>,
    #[serde(default)]
    infos: Vec<String>,
}

#[derive(Deserialize)]
struct ErrorResponse {
    error: String,
    code: String,
}

impl<T> Response<T> {
    /// Prints the warnings and infos to stderr, and returns whether the result is complete as an exit code.
    pub(crate) fn report_notes(&self, style: &OutputStyle) -> Exit {
        for warning in &self.warnings {
            print_stderr(&style.paint_error(Paint::Yellow, &format!("warning: {warning}")));
        }
        for info in &self.infos {
            style.note(&style.paint_error(Paint::Dim, info));
        }
        if self.warnings.iter().any(|warning| warning.starts_with(MISSING_DATA)) { Exit::Partial } else { Exit::Ok }
    }
}

/// Returns the body of a successful response.
pub(crate) fn fetch(context: &Context, path: &str, parameters: &[(&str, String)]) -> Result<Vec<u8>, Failure> {
    let client = context.client()?;
    let reply = client.get(path, parameters).map_err(|why| client.failure(&why))?;
    if reply.status == 200 { Ok(reply.body) } else { Err(failure(&reply)) }
}

fn failure(reply: &Reply) -> Failure {
    match serde_json::from_slice(&reply.body) {
        Ok(ErrorResponse { error, code }) => {
            let exit = if reply.status == 400 { Exit::Usage } else { Exit::of_status(reply.status) };
            Failure { exit, code, message: error, hint: None }
        }
        Err(_) if reply.status == 404 => reply.refused().hint("a node of an earlier release has no metrics; update it"),
        Err(_) => reply.refused(),
    }
}
