{{- if .Values.serviceMonitor.enabled }}
{{- if not (or .Values.existingSecret .Values.tokens.metrics) }}
{{- fail "serviceMonitor needs tokens.metrics: operator" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "vigil.name" . }}
  labels: {{ merge (include "vigil.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  # Names the job `vigil`, as the alert rules expect.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "vigil.storeLabels" . | nindent 6 }}
  endpoints:
    - port: http
      authorization:
        credentials: {name: {{ include "vigil.secretName" . }}, key: token-metrics}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
