groups:
  - name: hosts
    interval: 15s
    rules:
      - record: instance:cpus:count
        expr: count by (instance) (node_cpu_seconds_total{mode="idle"})
      - alert: HostIsBusy
        expr: sum by (instance) (rate(node_cpu_seconds_total{mode=~"user|system"}[1m])) > 1.4
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps {{ printf "%.1f" $value }} of its 2 CPUs busy.'
          description: The shop retries failed payments. In the demo, this recurs every 25 minutes.
