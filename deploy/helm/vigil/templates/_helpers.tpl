{{/* Short enough for the suffixes of pods and of their revision labels. */}}
{{- define "vigil.name" -}}
{{- $name := contains "vigil" .Release.Name | ternary .Release.Name (printf "%s-vigil" .Release.Name) -}}
{{- if gt (len $name) 52 }}{{ fail "the release name is too long: use at most 46 characters" }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "vigil.secretName" -}}
{{ .Values.existingSecret | default (include "vigil.name" .) }}
{{- end }}

{{/*
The Secret that admits edge nodes as restricted members. It is one of its own, because a kubelet can read all keys of a
Secret that its pods mount. Empty without restricted edge nodes, and for a release whose own Secret is the only one.
*/}}
{{- define "vigil.edgeSecretName" -}}
{{- if and .Values.edge.enabled (ne (toString .Values.edge.restricted) "false") (or .Values.edge.existingSecret (not .Values.existingSecret)) -}}
{{ .Values.edge.existingSecret | default (printf "%s-edge" (include "vigil.name" .)) }}
{{- end -}}
{{- end }}

{{/* Selects all pods of the release, including edge nodes. */}}
{{- define "vigil.labels" -}}
app.kubernetes.io/name: vigil
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "vigil.storeLabels" -}}
{{ include "vigil.labels" . }}
app.kubernetes.io/component: store
{{- end }}

{{- define "vigil.edgeLabels" -}}
{{ include "vigil.labels" . }}
app.kubernetes.io/component: edge
{{- end }}

{{/* A pod of the StatefulSet keeps its name below this domain when its address changes. */}}
{{- define "vigil.peerDomain" -}}
{{ include "vigil.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* At most three pods are named, so that further scaling restarts nothing. */}}
{{- define "vigil.joinUrls" -}}
{{- $urls := list -}}
{{- range until (min .Values.replicas 3 | int) -}}
{{- $urls = append $urls (printf "http://%s-%d.%s:8080" (include "vigil.name" $) . (include "vigil.peerDomain" $)) -}}
{{- end -}}
{{ join "," $urls }}
{{- end }}

{{- define "vigil.settings" -}}
{{- $defaults := dict -}}
{{- with .Values.ingress }}{{ if .enabled -}}
{{- $defaults = dict "web" (dict "public_url" (printf "https://%s%s" .host (trimSuffix "/" .path))) -}}
{{- end }}{{ end -}}
{{ mergeOverwrite $defaults .Values.settings | toYaml }}
{{- end }}

{{/* What the containers of stores and of edge nodes have in common. */}}
{{- define "vigil.container" -}}
name: vigil
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
args: [up, --config, /etc/vigil/vigil.yaml]
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
