# promtool test rules alerts.test.yml
# In each test, the instance `bad` must fire and `good` must not. Samples are a minute apart.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="vigil",instance="bad"}', values: 0x60}
      - {series: 'up{job="vigil",instance="good"}', values: 1 0 1x58}
    alert_rule_test:
      - alertname: VigilDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad does not answer Prometheus.
              description: Check the service, the network and Prometheus's token.

  - interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 1x60}
    alert_rule_test:
      - alertname: VigilNotScraped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil}
            exp_annotations:
              summary: Prometheus scrapes no Vigil node.
              description: Name the scrape job vigil, or change the job in these rules.

  - interval: 1m
    input_series:
      - {series: 'vigil_up_seconds{job="vigil",instance="bad"}', values: 9 1 9 1 9 1+60x55}
      - {series: 'vigil_up_seconds{job="vigil",instance="good"}', values: 900 1+60x59}
    alert_rule_test:
      - alertname: VigilRestarting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad has restarted three times in half an hour.
              description: Read the node's log, and check whether it runs out of memory.

  - interval: 1m
    input_series:
      - {series: 'vigil_accepting{job="vigil",instance="bad"}', values: 0x60}
      - {series: 'vigil_accepting{job="vigil",instance="good"}', values: 1x60}
    alert_rule_test:
      - alertname: VigilNotAccepting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad refuses all events.
              description: vigil status gives the reason, usually a full disk.

  - interval: 1m
    input_series:
      - {series: 'vigil_serving{job="vigil",instance="bad"}', values: 0x60}
      - {series: 'vigil_serving{job="vigil",instance="good"}', values: 1x60}
    alert_rule_test:
      - alertname: VigilNotServing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad refuses queries and sign-ins.
              description: The node cannot store its peers' control records. Free disk space.

  - interval: 1m
    input_series:
      - {series: 'vigil_fenced{job="vigil",instance="bad"}', values: 1x60}
      - {series: 'vigil_fenced{job="vigil",instance="good"}', values: 0x60}
    alert_rule_test:
      - alertname: VigilFenced
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad is fenced.
              description: Two copies of its data directory are running. Stop one.

  - interval: 1m
    input_series:
      - {series: 'vigil_audit_damage_open{job="vigil",instance="bad"}', values: 2x60}
      - {series: 'vigil_audit_damage_open{job="vigil",instance="good"}', values: 0x15 2x3 0x40}
    alert_rule_test:
      - alertname: VigilStoreDamaged
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad has damage that it could not repair.
              description: Run vigil doctor on the node.

  - interval: 1m
    input_series:
      - {series: 'vigil_audit_lost_total{job="vigil",instance="bad"}', values: 0 0 3x58}
      - {series: 'vigil_audit_lost_total{job="vigil",instance="good"}', values: 3x60}
    alert_rule_test:
      - alertname: VigilAuditEventsLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: vigil, instance: bad}
            exp_annotations:
              summary: bad could not write audit events.
              description: Free disk space, or raise storage.reserve.

  - interval: 1m
    input_series:
      - {series: 'vigil_ingest_refused_events_total{job="vigil",instance="bad"}', values: 0+50x60}
      - {series: 'vigil_ingest_refused_events_total{job="vigil",instance="good"}', values: 0x15 50x44}
    alert_rule_test:
      - alertname: VigilRefusingEvents
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad keeps refusing some events.
              description: Its queue or disk is full. Senders that do not retry lose these events.

  - interval: 1m
    input_series:
      - {series: 'vigil_source_turned_away_total{job="vigil",instance="bad",source="firewall"}', values: 0+5x60}
      - {series: 'vigil_source_turned_away_total{job="vigil",instance="good",source="firewall"}', values: 5x60}
    alert_rule_test:
      - alertname: VigilSourceOverloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad, source: firewall}
            exp_annotations:
              summary: bad turns away senders of firewall.
              description: Refused datagrams are lost. Use TCP, or raise the source's connections.

  - interval: 1m
    input_series:
      - {series: 'vigil_peer_connected{job="vigil",instance="bad",peer="site-b"}', values: 0x60}
      - {series: 'vigil_peer_connected{job="vigil",instance="good",peer="site-b"}', values: 1x17 0x2 1x40}
    alert_rule_test:
      - alertname: VigilPeerOffline
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad, peer: site-b}
            exp_annotations:
              summary: bad cannot reach site-b.
              description: Answers are incomplete until the member returns or is removed. Check both UDP ports.

  - interval: 1m
    input_series:
      - {series: 'vigil_peer_missing_blocks{job="vigil",instance="bad",peer="site-b"}', values: 2000+100x60}
      - {series: 'vigil_peer_missing_blocks{job="vigil",instance="good",peer="site-b"}', values: 90000-1000x60}
    alert_rule_test:
      - alertname: VigilReplicationBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad, peer: site-b}
            exp_annotations:
              summary: bad is not catching up with site-b.
              description: vigil peers lag NAME --explain gives the cause.

  - interval: 1m
    input_series:
      - {series: 'vigil_index_lag_bytes{job="vigil",instance="bad"}', values: 90000000x60}
      - {series: 'vigil_index_lag_bytes{job="vigil",instance="good"}', values: 1000000x60}
    alert_rule_test:
      - alertname: VigilIndexBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad indexes more slowly than events arrive.
              description: Queries and replication slow down. Check the node's CPU and disk.

  - interval: 1m
    input_series:
      - {series: 'vigil_node_problems{job="vigil",instance="bad",rule="vigil.member.backup"}', values: 1x60}
      - {series: 'vigil_node_problems{job="vigil",instance="good",rule="vigil.member.backup"}', values: 0x60}
    alert_rule_test:
      - alertname: VigilNodeProblem
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad, rule: vigil.member.backup}
            exp_annotations:
              summary: bad reports vigil.member.backup.
              description: vigil doctor on the node shows the reason and the fix.

  - interval: 1m
    input_series:
      - {series: 'vigil_erasures_pending{job="vigil",instance="bad"}', values: 1x70}
      - {series: 'vigil_erasures_pending{job="vigil",instance="good"}', values: 0x30 1x40}
    alert_rule_test:
      - alertname: VigilErasureStuck
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad cannot finish an erasure.
              description: See vigil privacy status and the node's log.

  - interval: 1m
    input_series:
      - {series: 'vigil_http_requests_total{job="vigil",instance="bad",status="500"}', values: 0+10x60}
      - {series: 'vigil_http_requests_total{job="vigil",instance="good",status="500"}', values: 0+1x60}
      - {series: 'vigil_http_requests_total{job="vigil",instance="bad",status="200"}', values: 0+90x60}
      - {series: 'vigil_http_requests_total{job="vigil",instance="good",status="200"}', values: 0+99x60}
    alert_rule_test:
      - alertname: VigilServerErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad fails more than 5% of its requests.
              description: The dashboard shows the routes, and the node's log the errors.

  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="vigil",instance="bad"}', values: 900x60}
      - {series: 'process_open_fds{job="vigil",instance="good"}', values: 100x60}
      - {series: 'process_max_fds{job="vigil",instance="bad"}', values: 1024x60}
      - {series: 'process_max_fds{job="vigil",instance="good"}', values: 1024x60}
    alert_rule_test:
      - alertname: VigilOpenFiles
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: vigil, instance: bad}
            exp_annotations:
              summary: bad uses over 80% of its open files.
              description: Raise the limit, or lower limits.connections.
