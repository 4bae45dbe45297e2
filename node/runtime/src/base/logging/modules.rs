//! Maps the modules that an administrator names to `tracing` targets, which are prefixes of Rust module paths.
//!
//! No module includes a third-party crate: what those write at `debug` is not checked for secrets.

use vigil_backend::LogModule;

/// Returns the targets of a module.
pub(super) fn targets(module: LogModule) -> &'static [&'static str] {
    match module {
        // The underscore leaves out `vigil::dry_run`, which shows the content of events.
        LogModule::All => &["vigil_"],
        LogModule::Replication => &[
            "vigil_runtime::gossip::replication",
            "vigil_runtime::gossip::membership",
            "vigil_runtime::node::briefing",
            "vigil_runtime::crdt::placement",
            "vigil_runtime::base::cluster",
            "vigil_runtime::base::writing::admin",
            "vigil_runtime::alerts::briefing",
            "vigil_gossip_libp2p",
        ],
        LogModule::Ingest => &[
            "vigil_runtime::ingest::inputs",
            "vigil_runtime::ingest::fleet",
            "vigil_runtime::export::forwarding",
            "vigil_runtime::ingest::models",
            "vigil_runtime::ingest::retries",
            "vigil_runtime::index::scraping",
            "vigil_runtime::alerts::uptime",
            "vigil_ingest_tokio",
            "vigil_plugins",
            "vigil_api::inputs",
            "vigil_api::routes::ingest",
        ],
        LogModule::Queries => &[
            "vigil_runtime::index::search",
            "vigil_runtime::base::calls",
            "vigil_runtime::index::reader",
            "vigil_runtime::index::remote",
            "vigil_runtime::alerts::language_model",
            "vigil_runtime::index::promql",
            "vigil_runtime::export::subscriptions",
            "vigil_runtime::index::traces",
            "vigil_api::routes::query",
            "vigil_api::routes::tail",
            "vigil_api::trace_search",
            "vigil_api::explain",
        ],
        LogModule::Notification => &["vigil_runtime::alerts"],
        LogModule::Retention => &["vigil_runtime::crdt::retention", "vigil_runtime::engine::disk_space"],
        LogModule::Erasure => &["vigil_runtime::erasure", "vigil_runtime::crdt::erased"],
        LogModule::Storage => &[
            "vigil_runtime::engine",
            "vigil_runtime::base::writing",
            "vigil_runtime::index::indexing",
            "vigil_runtime::index::series",
            "vigil_runtime::crdt::integrity",
            "vigil_runtime::crdt::compaction",
            "vigil_runtime::crdt::pruning",
            "vigil_runtime::crdt::cold_storage",
            "vigil_runtime::export::lake",
            "vigil_lake_parquet",
            "vigil_runtime::crdt::backup",
            "vigil_runtime::crdt::rebuild",
            "vigil_backup",
            "vigil_crdt_rocksdb",
            "vigil_index_tantivy",
        ],
        LogModule::Http => &["vigil_api::server", "vigil_api::middleware"],
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// A module that was renamed would silently drop out of its level.
    #[test]
    fn every_target_names_a_rust_module() {
        let repository = Path::new("../..");
        for target in LogModule::ALL[1..].iter().flat_map(|module| targets(*module)) {
            let (package, module) = target.split_once("::").unwrap_or((target, "lib"));
            let folder = match package {
                "vigil_runtime" => "node/runtime".to_owned(),
                "vigil_backup" => "crdt/backup".to_owned(),
                "vigil_plugins" => "ingest/plugins".to_owned(),
                "vigil_lake_parquet" => "export/lake/parquet".to_owned(),
                other => other.trim_start_matches("vigil_").replace('_', "/"),
            };
            let path = repository.join(folder).join("src").join(module.replace("::", "/"));
            assert!(path.is_dir() || path.with_extension("rs").is_file(), "{target}");
        }
    }
}
