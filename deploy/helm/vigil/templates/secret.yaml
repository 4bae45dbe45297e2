{{- if not .Values.existingSecret }}
{{- /* Values that already exist are kept, so an upgrade changes no secret. */}}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "vigil.name" .)).data | default dict }}
{{- $secrets := dict }}
{{- range list "join-secret" "admin-password" }}
{{- $_ := set $secrets . (get $old . | b64dec | default (randAlphaNum 48)) }}
{{- end }}
{{- $lines := "" }}
{{- range $name, $role := .Values.tokens }}
{{- $key := printf "token-%s" $name }}
{{- $_ := set $secrets $key (get $old $key | b64dec | default (print "vigil_token_" (randAlphaNum 48))) }}
{{- $lines = printf "%s%s %s %s\n" $lines $name $role (get $secrets $key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "vigil.name" . }}
  labels: {{- include "vigil.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive `helm uninstall`, so their credentials must too.
    helm.sh/resource-policy: keep
data:
  tokens: {{ b64enc $lines | quote }}
  {{- range $key, $secret := $secrets }}
  {{ $key }}: {{ b64enc $secret | quote }}
  {{- end }}
{{- end }}
