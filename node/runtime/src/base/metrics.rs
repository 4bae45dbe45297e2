//! The metrics that are read from the node's status: storage, ingest, resources, sources, peers, certificates and backups.

use std::collections::BTreeSet;
use std::time::Duration;

use vigil_backend::{
    BackupSchedule, CertificateStatus, Metrics, ModeCode, PeerState, PeerStatus, ResourceStatus, SourceStatus, Status,
};
use vigil_model::Timestamp;

/// Adds the metrics of `status`.
pub(crate) fn collect_status(metrics: &mut Metrics, status: &Status) {
    metrics.gauge("vigil_up_seconds", "Seconds since the process started.", status.uptime_s);
    metrics.gauge("vigil_accepting", "1 while events are accepted.", status.mode_code == ModeCode::Ok);
    metrics.gauge("vigil_warnings", "Warnings that `vigil status` shows.", status.warnings.len());

    let ingest = &status.ingest;
    metrics.counter("vigil_ingest_events_total", "Events acknowledged since the process started.", ingest.accepted);
    metrics.counter("vigil_ingest_refused_events_total", "Events refused: queue or disk full.", ingest.refused);
    metrics.gauge("vigil_ingest_pending_events", "Events accepted and not yet durable.", ingest.pending);
    metrics.gauge("vigil_ingest_pending_bytes", "Bytes accepted and not yet durable.", ingest.pending_bytes);
    for source in &ingest.sources {
        collect_source(metrics, source);
    }

    let storage = &status.storage;
    metrics.gauge("vigil_log_events", "Events held, of class logs.", storage.events);
    metrics.gauge("vigil_log_blocks", "Blocks held.", storage.blocks);
    metrics.gauge("vigil_log_arrival", "Last local sequence number.", storage.local_seq);
    metrics.gauge("vigil_disk_bytes", "Bytes on disk, log and index.", storage.disk_bytes);

    let index = &status.index;
    metrics.gauge("vigil_index_arrival", "Local sequence number up to which everything is indexed.", index.local_seq);
    metrics.gauge("vigil_index_lag_bytes", "Durable bytes that are not in the index yet.", index.lag_bytes);
    metrics.gauge("vigil_index_shelves", "Index partitions.", index.partitions);
    let help = "Rebuilds of the index or of some of its partitions since the process started.";
    metrics.counter("vigil_index_rebuilds_total", help, index.rebuilds);

    collect_resources(metrics, &status.resources);
}

fn collect_resources(metrics: &mut Metrics, used: &ResourceStatus) {
    metrics.gauge("vigil_log_files", "Files of the log store.", used.store_files);
    metrics.gauge("vigil_log_bytes", "Size of the log store, without the index.", used.store_bytes);
    metrics.gauge(
        "vigil_log_unmerged_blocks",
        "Blocks that have not been merged into packs yet.",
        used.unmerged_blocks,
    );
    metrics.gauge(
        "vigil_control_records",
        "Control records held; compaction removes the obsolete ones.",
        used.control_records,
    );
    metrics.gauge("vigil_erasures_pending", "Erasure requests that are unfinished here.", used.pending_erasures);
    metrics.gauge("vigil_rules_window_bytes", "Memory for the counts of window rules.", used.window_bytes);
    let help = "Memory limit for the counts of window rules (rules.memory).";
    metrics.gauge("vigil_rules_window_max_bytes", help, used.window_bytes_limit);
    metrics.gauge("vigil_findings_in_memory", "Findings in memory.", used.findings);
    metrics.gauge("vigil_incidents_in_memory", "Incidents in memory.", used.incidents);
    metrics.counter("vigil_disk_written_bytes_total", "Bytes written to disk.", used.written_bytes);
    metrics.gauge("process_resident_memory_bytes", "Resident memory.", used.memory_bytes);
    metrics.gauge("process_open_fds", "Open files and sockets.", used.open_files);
    metrics.gauge("process_max_fds", "Limit of open files and sockets.", used.open_files_limit);
    metrics.counter("process_cpu_seconds_total", "CPU time.", Duration::from_millis(used.cpu_ms));
}

fn collect_source(metrics: &mut Metrics, source: &SourceStatus) {
    let source_label = ("source", source.name.as_str());
    let kind_label = ("door", source.input_kind.as_str());
    let labels = &[source_label, kind_label];
    metrics.labelled_counter("vigil_source_events_total", "Events kept.", labels, source.events);
    metrics.labelled_counter("vigil_source_bytes_total", "Bytes received, after decompression.", labels, source.bytes);
    let help = "Pieces of input that became no event.";
    metrics.labelled_counter("vigil_source_rejected_total", help, labels, source.rejected);
    let help = "Events kept as plain text.";
    metrics.labelled_counter("vigil_source_parse_errors_total", help, labels, source.parse_errors);
    let help = "Datagrams and connections that could not be accepted.";
    metrics.labelled_counter("vigil_source_turned_away_total", help, labels, source.turned_away);
    let help = "Milliseconds by which the last event was late.";
    metrics.labelled_gauge("vigil_source_lag_ms", help, labels, source.lag_ms);
    for (stage, dropped) in &source.dropped {
        let labels = &[source_label, kind_label, ("stage", stage.as_str())];
        metrics.labelled_counter("vigil_source_dropped_total", "Events that a stage dropped.", labels, *dropped);
    }
}

/// Adds the metrics of every other member.
pub(crate) fn collect_peers(metrics: &mut Metrics, peers: &[PeerStatus]) {
    for peer in peers {
        if matches!(peer.state, PeerState::ThisNode | PeerState::Removed | PeerState::Pending) {
            continue;
        }
        let labels = &[("peer", peer.name.as_str())];
        let is_connected = peer.state != PeerState::Offline;
        metrics.labelled_gauge("vigil_peer_connected", "1 while the peer is connected.", labels, is_connected);
        if let Some(blocks) = peer.behind_blocks {
            let help = "Blocks that the peer has and this node lacks.";
            metrics.labelled_gauge("vigil_peer_missing_blocks", help, labels, blocks);
        }
        if let Some(blocks) = peer.ahead_blocks {
            let help = "Blocks that this node has and the peer lacks.";
            metrics.labelled_gauge("vigil_peer_lacks_blocks", help, labels, blocks);
        }
        if let Some(silent_ms) = peer.last_heard_ms {
            let help = "Milliseconds since the last message from the peer.";
            metrics.labelled_gauge("vigil_peer_silent_ms", help, labels, silent_ms);
        }
    }
}

/// Adds a series for each member and built-in rule with an open incident.
pub(crate) fn collect_member_problems(metrics: &mut Metrics, member_problems: &BTreeSet<(String, &str)>) {
    let help = "1 while a built-in incident about the member is open.";
    for (member, rule) in member_problems {
        metrics.labelled_gauge("vigil_member_incident", help, &[("member", member), ("rule", rule)], true);
    }
}

/// Adds the expiry of each certificate.
pub(crate) fn collect_certificates(metrics: &mut Metrics, certificates: &[CertificateStatus]) {
    let help = "Unix time at which a listener's certificate expires.";
    for CertificateStatus { listener, expires_s, .. } in certificates {
        metrics.labelled_gauge("vigil_certificate_expiry_seconds", help, &[("listener", listener)], *expires_s);
    }
}

/// Adds the metrics of scheduled backups.
pub(crate) fn collect_backups(metrics: &mut Metrics, schedule: &BackupSchedule) {
    let last = schedule.last.as_ref().and_then(|last| last.parse::<Timestamp>().ok());
    let last_s = last.map_or(0, |last| last.millis() / 1_000);
    metrics.gauge("vigil_backup_last_seconds", "Unix time of the newest backup in backup.to; 0 if none.", last_s);
    metrics.counter("vigil_backup_failures_total", "Scheduled backups that failed.", schedule.failures);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_has_a_series_for_each_stage_that_dropped_events() {
        let mut status = Status::default();
        let source = SourceStatus { name: "firewall".into(), input_kind: "syslog".into(), ..SourceStatus::default() };
        status.ingest.sources.push(SourceStatus { dropped: [("drop".to_owned(), 7)].into(), ..source });
        let mut metrics = Metrics::default();
        collect_status(&mut metrics, &status);
        let text = metrics.into_text();
        let dropped = "\nvigil_source_dropped_total{source=\"firewall\",door=\"syslog\",stage=\"drop\"} 7\n";
        assert!(text.contains(dropped), "{text}");
    }

    #[test]
    fn each_other_member_has_a_series() {
        let peer = |name: &str, state: &str, behind_blocks| PeerStatus {
            name: name.into(),
            state: state.into(),
            behind_blocks,
            ..PeerStatus::default()
        };
        let peers = [peer("a", "this node", None), peer("b", "offline", None), peer("c", "in step", Some(3))];
        let mut metrics = Metrics::default();
        collect_peers(&mut metrics, &peers);
        let text = metrics.into_text();
        let values: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
        let wanted = [
            "vigil_peer_connected{peer=\"b\"} 0",
            "vigil_peer_connected{peer=\"c\"} 1",
            "vigil_peer_missing_blocks{peer=\"c\"} 3",
        ];
        assert_eq!(values, wanted);
    }
}
