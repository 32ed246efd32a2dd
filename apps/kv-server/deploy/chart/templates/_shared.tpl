{{/* Settings that the member, backup and recovery pods share. */}}

{{/* A pod's labels. Takes the root context and the chart's own labels, which `podLabels` cannot replace. */}}
{{- define "coracle.podLabels" -}}
{{ last . }}
{{- range $label, $value := (first .).Values.podLabels }}
{{- if not (hasKey (fromYaml (last $)) $label) }}
{{ $label | quote }}: {{ $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The labels and annotations of a recovery pod. Takes the root context and the chart's own annotations. */}}
{{- define "coracle.recoveryMetadata" -}}
{{- $root := first . -}}
labels: {{- include "coracle.podLabels" (list $root (include "coracle.recoverySelector" $root)) | nindent 2 }}
{{- with merge (last .) ($root.Values.podAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "coracle.podSettings" -}}
{{- /* The reused values of older charts lack `podSecurityContext.enabled`, but their volumes belong to these IDs. */}}
{{- $context := dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 }}
{{- if hasKey (.Values.podSecurityContext | default dict) "enabled" }}{{ $context = dict }}{{ end }}
{{- $_ := merge $context (dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault")) }}
{{- range $field, $value := .Values.podSecurityContext }}
{{- $_ := set $context $field $value }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $context $field }}{{ end }}
{{- end }}
{{- /* A switch is needed because Helm 4 ignores a null in a parent chart's values.yaml. */}}
{{- if eq (toString $context.enabled) "false" }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end -}}
automountServiceAccountToken: false
securityContext: {{- toYaml (omit $context "enabled") | nindent 2 }}
{{- $pullSecrets := list }}
{{- range concat (.Values.image.pullSecrets | default list) ((.Values.global | default dict).imagePullSecrets | default list) }}
{{- $pullSecrets = append $pullSecrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end }}
{{- with uniq $pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
A repository that names a registry keeps it, because a parent chart may set the global one for its other images. As in
Docker, the first component is a registry if it looks like a host.
*/}}
{{- define "coracle.repository" -}}
{{- $registry := (.Values.global | default dict).imageRegistry }}
{{- if and $registry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" .Values.image.repository)) -}}
{{ trimSuffix "/" $registry }}/
{{- end -}}
{{ .Values.image.repository }}
{{- end }}

{{- define "coracle.containerSettings" -}}
{{- with .Values.image -}}
image: {{ printf "%s%s" (include "coracle.repository" $) (empty .digest | ternary (print ":" (.tag | default $.Chart.AppVersion)) (print "@" .digest)) | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "coracle.rootPasswordVolume" -}}
- name: root-password
  secret:
    secretName: {{ .Values.auth.rootPasswordSecret | quote }}
    items: [{ key: {{ .Values.auth.rootPasswordKey | default "password" | quote }}, path: password }]
{{- end }}

{{/* The spec of a member's volume claim. */}}
{{- define "coracle.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClass }}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end }}
resources: { requests: { storage: {{ .Values.persistence.size }} } }
{{- end }}
