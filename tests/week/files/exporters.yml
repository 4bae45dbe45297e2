groups:
  - name: exporters
    rules:
      - alert: ExporterDown
        expr: up == 0
        for: 2m
        labels: {severity: high}
