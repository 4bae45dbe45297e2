//! Runs a local model file through llama.cpp.

use std::process::Command;
use std::time::Instant;

use vigil_assistant::limits::{LINE_CHARS, RESPONSE_BYTES_MAX};
use vigil_assistant::provider::local;
use vigil_assistant::{Completion, ModelError, ModelSettings, Outgoing};

use crate::base::os::program::{self, Finished};
use crate::base::shared::Shared;

/// The beginnings of the variables that the program inherits. The others may hold the node's secrets.
const INHERITED: [&str; 5] = ["PATH", "LD_LIBRARY_PATH", "LLAMA_", "GGML_", "CUDA_"];

pub(super) fn run(
    request: &Outgoing,
    settings: &ModelSettings,
    shared: &Shared,
    deadline: Instant,
) -> Result<Completion, ModelError> {
    let inherited =
        std::env::vars_os().filter(|(name, _)| INHERITED.iter().any(|start| name.to_string_lossy().starts_with(start)));
    // The other half of the cores stays with ingest and queries.
    let threads = std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(2));
    let mut command = Command::new(&settings.program);
    command.args(local::arguments(request, settings));
    command.env_clear().env("LLAMA_ARG_THREADS", threads.to_string()).envs(inherited);

    let is_overdue = || Instant::now() >= deadline;
    let must_end = || is_overdue() || shared.is_stopping();
    let Finished { code, stdout, stderr } = program::run(command, request.body().into(), RESPONSE_BYTES_MAX, must_end)
        .map_err(|source| ModelError::Io { action: "start assistant.program", source })?;
    match code {
        Some(0) => local::response(&String::from_utf8_lossy(&stdout)),
        None if is_overdue() => Err(ModelError::Timeout(settings.timeout)),
        None if shared.is_stopping() => Err(ModelError::Stopping),
        None => Err(ModelError::Program("it was killed, perhaps for lack of memory".to_owned())),
        Some(code) => {
            let stderr = String::from_utf8_lossy(&stderr);
            let reason = stderr.lines().find(|line| line.contains("error")).or(stderr.trim_end().lines().next_back());
            Err(ModelError::Program(format!("exit code {code}: {:.LINE_CHARS$}", reason.unwrap_or("no message"))))
        }
    }
}
