//! Saves the documents of a node that is about to move to another cluster, because they belong to the one it leaves.

use std::io::Write;

use tempfile::NamedTempFile;
use vigil_backend::DocumentKinds;
use vigil_client::{Client, Exit, Failure, segment};

use crate::output::{one_line, print_stderr};

/// Exported documents. The files are deleted unless they are [reported](LeftBehind::report).
pub(crate) struct LeftBehind(Vec<Export>);

struct Export {
    kind: String,
    file: Result<NamedTempFile, Failure>,
}

impl LeftBehind {
    /// Exports every kind that has documents. A node of an earlier release exports none.
    pub(crate) fn export(client: &Client) -> LeftBehind {
        let list = |client: &Client| client.fetch_json::<DocumentKinds>("/v1/documents", &[]);
        // The caller's token may be one of the new cluster, which the node does not know yet.
        let anonymous = client.clone().anonymous();
        let (client, listed) = match list(client) {
            Err(failure) if failure.code == "wrong_token" => (&anonymous, list(&anonymous)),
            listed => (client, listed),
        };
        let mut exports = Vec::new();
        for kind in listed.map(|list| list.kinds).unwrap_or_default() {
            let name = segment(&kind.name);
            let file = match client.fetch(&format!("/v1/export/documents/{name}"), &[]) {
                Ok(yaml) if yaml.is_empty() => continue,
                Ok(yaml) => write_file(&name, &yaml),
                // Only a signed-in user has personal documents.
                Err(_) if kind.personal => continue,
                Err(failure) => Err(failure),
            };
            exports.push(Export { kind: name, file });
        }
        LeftBehind(exports)
    }

    /// Keeps the files and says how to import them, if the node has moved or, for lack of an answer, may have.
    pub(crate) fn report<T>(self, outcome: &Result<T, Failure>, has_moved: impl FnOnce(&T) -> bool) {
        let may_have_moved = match outcome {
            Ok(answer) => has_moved(answer),
            Err(failure) => matches!(failure.exit, Exit::Unreachable | Exit::Partial | Exit::Interrupted),
        };
        if !may_have_moved {
            return;
        }
        for Export { kind, file } in self.0 {
            let path = file.and_then(|file| Ok(file.into_temp_path().keep().map_err(std::io::Error::from)?));
            let remedy = match path {
                Ok(path) => format!("to keep them: vigil documents {kind} import {}", path.display()),
                Err(failure) => format!("they could not be exported: {}", one_line(&failure.message)),
            };
            print_stderr(&format!("warning: the node's {kind} do not move to another cluster; {remedy}"));
        }
    }
}

fn write_file(kind: &str, yaml: &[u8]) -> Result<NamedTempFile, Failure> {
    let mut file = tempfile::Builder::new().prefix(&format!("vigil-{kind}-")).suffix(".yaml").tempfile()?;
    file.write_all(yaml)?;
    Ok(file)
}
