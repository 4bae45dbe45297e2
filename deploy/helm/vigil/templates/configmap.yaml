apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "vigil.name" . }}
  labels: {{- include "vigil.labels" . | nindent 4 }}
data:
  vigil.yaml: | {{- include "vigil.settings" . | nindent 4 }}
