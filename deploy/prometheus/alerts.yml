# Alerts about Vigil itself. They still work when no node is left to send its own notifications.
groups:
  - name: vigil
    rules:
      - alert: VigilDown
        expr: up{job="vigil"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: Check the service, the network and Prometheus's token.

      - alert: VigilNotScraped
        expr: absent(up{job="vigil"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus scrapes no Vigil node.
          description: Name the scrape job vigil, or change the job in these rules.

      - alert: VigilRestarting
        expr: resets(vigil_up_seconds[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted three times in half an hour."
          description: Read the node's log, and check whether it runs out of memory.

      - alert: VigilNotAccepting
        expr: vigil_accepting == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses all events."
          description: vigil status gives the reason, usually a full disk.

      - alert: VigilNotServing
        expr: vigil_serving == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses queries and sign-ins."
          description: The node cannot store its peers' control records. Free disk space.

      - alert: VigilFenced
        expr: vigil_fenced == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is fenced."
          description: Two copies of its data directory are running. Stop one.

      - alert: VigilStoreDamaged
        expr: vigil_audit_damage_open > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damage that it could not repair."
          description: Run vigil doctor on the node.

      - alert: VigilAuditEventsLost
        expr: increase(vigil_audit_lost_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not write audit events."
          description: Free disk space, or raise storage.reserve.

      - alert: VigilRefusingEvents
        expr: rate(vigil_ingest_refused_events_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing some events."
          description: Its queue or disk is full. Senders that do not retry lose these events.

      - alert: VigilSourceOverloaded
        expr: rate(vigil_source_turned_away_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} turns away senders of {{ $labels.source }}."
          description: Refused datagrams are lost. Use TCP, or raise the source's connections.

      - alert: VigilPeerOffline
        expr: vigil_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $labels.peer }}."
          description: Answers are incomplete until the member returns or is removed. Check both UDP ports.

      - alert: VigilReplicationBehind
        expr: vigil_peer_missing_blocks > 1000 and deriv(vigil_peer_missing_blocks[10m]) >= 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not catching up with {{ $labels.peer }}."
          description: vigil peers lag NAME --explain gives the cause.

      - alert: VigilIndexBehind
        expr: vigil_index_lag_bytes > 64 * 1024 * 1024
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} indexes more slowly than events arrive."
          description: Queries and replication slow down. Check the node's CPU and disk.

      - alert: VigilNodeProblem
        expr: vigil_node_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.rule }}."
          description: vigil doctor on the node shows the reason and the fix.

      - alert: VigilErasureStuck
        expr: vigil_erasures_pending > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot finish an erasure."
          description: See vigil privacy status and the node's log.

      - alert: VigilServerErrors
        expr: |
          sum without (route, status) (rate(vigil_http_requests_total{status=~"5.."}[5m]))
            / sum without (route, status) (rate(vigil_http_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails more than 5% of its requests."
          description: The dashboard shows the routes, and the node's log the errors.

      - alert: VigilOpenFiles
        expr: process_open_fds{job="vigil"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80% of its open files."
          description: Raise the limit, or lower limits.connections.
