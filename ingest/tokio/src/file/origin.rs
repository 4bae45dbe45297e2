//! The fields that say where a file's events come from: its path and, on Kubernetes, its pod.

use vigil_ingest::DecoderConfig;

use crate::control::Job;
use crate::kubernetes::{Container, Fields, Pod};

/// Field that holds the path of an event's file.
pub(super) const PATH: &str = "log.file.path";

/// Where a file's events come from.
pub(super) struct Origin {
    path: String,
    container: Option<Container>,
    /// The pod's fields from the API server.
    pub(super) pod_details: Fields,
}

impl Origin {
    /// Describes the file at `path`, which was written under the name `log`.
    pub(super) fn new(path: &str, log: &str, job: &Job) -> Origin {
        let is_kubernetes = job.source().spec.kubernetes.is_some();
        let container = is_kubernetes.then(|| Container::of_log(log)).flatten();
        if is_kubernetes && container.is_none() {
            job.note(&format!("{log} gets no pod fields: its path does not end in NAMESPACE_POD_UID/CONTAINER/FILE"));
        }
        Origin { path: path.to_owned(), container, pod_details: Fields::default() }
    }

    pub(super) fn pod(&self) -> Option<&Pod> {
        self.container.as_ref().map(|container| &container.pod)
    }

    /// Returns the source's decoder config with these fields.
    pub(super) fn decoder_config(&self, job: &Job) -> DecoderConfig {
        let decoder_config = job.decoder_config(Some((PATH, self.path.clone())));
        let Some(container) = &self.container else { return decoder_config };
        let outer_fields = container.fields(&self.pod_details);
        DecoderConfig { outer_fields, reserved_prefixes: &crate::kubernetes::API_FIELD_PREFIXES, ..decoder_config }
    }
}
