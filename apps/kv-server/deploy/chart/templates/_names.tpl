{{/*
At most 52 characters: Kubernetes appends 11 for a label of the pods, which may have 63. The hash keeps
shortened names apart.
*/}}
{{- define "coracle.name" -}}
{{- $name := contains "coracle" .Release.Name | ternary .Release.Name (printf "%s-coracle" .Release.Name) }}
{{- if le (len $name) 52 }}{{ $name }}{{ else }}{{ trunc 43 $name }}-{{ sha256sum $name | trunc 8 }}{{ end }}
{{- end }}

{{- define "coracle.selector" -}}
app.kubernetes.io/name: coracle
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Another name, or the services would send clients to the pods of the backup. */}}
{{- define "coracle.backupSelector" -}}
app.kubernetes.io/name: coracle-backup
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "coracle.labels" -}}
{{ include "coracle.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "coracle.clientScheme" -}}
{{ if .Values.tls.clientSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "coracle.peerScheme" -}}
{{ if .Values.tls.peerSecret }}https{{ else }}http{{ end }}
{{- end }}

{{/* The domain below which each pod has a DNS name. */}}
{{- define "coracle.domain" -}}
{{ include "coracle.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}
