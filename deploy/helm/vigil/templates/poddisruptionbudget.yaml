apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "vigil.name" . }}
  labels: {{- include "vigil.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "vigil.storeLabels" . | nindent 6 }}
