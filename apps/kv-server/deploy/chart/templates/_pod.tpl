{{/* The pod template of the members. Any change restarts them, so it must not depend on `replicas`. */}}
{{- define "coracle.pod" -}}
metadata:
  labels: {{- include "coracle.podLabels" (list . (include "coracle.labels" .)) | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "coracle.podSettings" . | nindent 2 }}
  terminationGracePeriodSeconds: 30
  {{- if include "coracle.mountsSnapshot" . }}
  initContainers:
    # Restores only in pod 0, and only after all other pods report that no cluster exists.
    - name: snapshot
      args:
        - prepare
        - {{ printf "--snapshot=/snapshot/%s" (.Values.initialSnapshot.path | default "snapshot.db") | quote }}
        {{- if not (kindIs "invalid" .Values.initialSnapshot.bumpRevision) }}
        - --bump-revision={{ int64 .Values.initialSnapshot.bumpRevision }}
        {{- end }}
      {{- include "coracle.member" (list . "") | nindent 6 }}
        - { name: snapshot, mountPath: /snapshot, readOnly: true }
  {{- else if include "coracle.survivor" . }}
  initContainers:
    # Fails on a volume of the old cluster, whose members could otherwise regain a quorum.
    - name: survivor
      args: [prepare, --survivor={{ include "coracle.survivor" . }}]
      {{- include "coracle.member" (list . "") | nindent 6 }}
  {{- end }}
  containers:
    - name: coracle
      {{- include "coracle.member" (list . "") | nindent 6 }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # Allows five minutes for loading a large snapshot.
      {{- /* With a root password, it allows an hour, because a joining member may have to catch up before it listens. */}}
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 5
        failureThreshold: {{ if include "coracle.rootPasswordSecret" . }}720{{ else }}60{{ end }}
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        timeoutSeconds: 15
        failureThreshold: 8
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 15
  {{- with include "coracle.memberVolumes" . }}
  volumes: {{- trim . | nindent 4 }}
  {{- end }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "coracle.selector" . | nindent 16 }}
    {{- end }}
{{- end }}

{{/*
A container with a member's configuration. Takes the root context, the member name (default: the pod name), and
optionally a Secret with more variables. Ends with `volumeMounts`, so that callers can add to the list.
*/}}
{{- define "coracle.member" -}}
{{- $member := index . 1 }}
{{- $secrets := slice . 2 | compact }}
{{- with first . }}
{{- include "coracle.containerSettings" . }}
envFrom:
  - configMapRef: { name: {{ include "coracle.name" . }}-initial }
  {{- range $secrets }}
  - secretRef: { name: {{ . }} }
  {{- end }}
env:
  {{- $env := .Values.env | default dict }}
  {{- if kindIs "invalid" $env.ETCD_NAME }}
  - name: ETCD_NAME
    {{- if $member }}
    value: {{ $member }}
    {{- else }}
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
    {{- end }}
  {{- else }}
  {{- /* First, because other variables refer to it. */}}
  - { name: ETCD_NAME, value: {{ quote $env.ETCD_NAME }} }
  {{- end }}
  {{- range $variable, $value := include "coracle.variables" . | fromYaml }}
  {{- if kindIs "invalid" (index $env $variable) }}
  - { name: {{ $variable }}, value: {{ quote $value }} }
  {{- end }}
  {{- end }}
  {{- range $variable, $value := omit $env "ETCD_NAME" }}
  {{- if not (kindIs "invalid" $value) }}
  {{- /* Helm parses numbers as float64, which `toString` would print as 8.6e+09. */}}
  - { name: {{ $variable }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
  {{- end }}
  {{- end }}
{{- with .Values.resources }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
volumeMounts:
  - { name: data, mountPath: /var/lib/etcd }
  {{- if .Values.tls.clientSecret }}
  - { name: client-tls, mountPath: /etc/coracle/client, readOnly: true }
  {{- end }}
  {{- if .Values.tls.peerSecret }}
  - { name: peer-tls, mountPath: /etc/coracle/peer, readOnly: true }
  {{- end }}
  {{- if include "coracle.rootPasswordSecret" . }}
  - { name: root-password, mountPath: /etc/coracle/root, readOnly: true }
  {{- end }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
{{- end }}

{{/* The variables that `env` can override. */}}
{{- define "coracle.variables" -}}
{{- $host := printf "$(ETCD_NAME).%s" (include "coracle.domain" .) }}
# Use a subdirectory, because the volume's root may belong to another user.
ETCD_DATA_DIR: /var/lib/etcd/data
ETCD_INITIAL_CLUSTER_TOKEN: {{ include "coracle.name" . }}.{{ .Release.Namespace }}
ETCD_LISTEN_PEER_URLS: {{ include "coracle.peerScheme" . }}://0.0.0.0:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS: {{ include "coracle.peerScheme" . }}://{{ $host }}:2380
ETCD_LISTEN_CLIENT_URLS: {{ include "coracle.clientScheme" . }}://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS: {{ include "coracle.clientScheme" . }}://{{ $host }}:2379
# Serves probes and metrics without requiring credentials.
ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
{{- if .Values.tls.clientSecret }}
ETCD_CERT_FILE: /etc/coracle/client/tls.crt
ETCD_KEY_FILE: /etc/coracle/client/tls.key
ETCD_TRUSTED_CA_FILE: /etc/coracle/client/ca.crt
ETCD_CLIENT_CERT_AUTH: true
{{- end }}
{{- if .Values.tls.peerSecret }}
ETCD_PEER_CERT_FILE: /etc/coracle/peer/tls.crt
ETCD_PEER_KEY_FILE: /etc/coracle/peer/tls.key
ETCD_PEER_TRUSTED_CA_FILE: /etc/coracle/peer/ca.crt
ETCD_PEER_CLIENT_CERT_AUTH: true
{{- end }}
{{- if include "coracle.rootPasswordSecret" . }}
ETCD_INITIAL_ROOT_PASSWORD_FILE: /etc/coracle/root/password
ETCD_STRICT_ROOT_PASSWORD: true
{{- end }}
{{- end }}

{{- define "coracle.memberVolumes" -}}
{{- with .Values.tls.clientSecret }}
- { name: client-tls, secret: { secretName: {{ . }} } }
{{- end }}
{{- with .Values.tls.peerSecret }}
- { name: peer-tls, secret: { secretName: {{ . }} } }
{{- end }}
{{- if include "coracle.rootPasswordSecret" . }}
{{ include "coracle.rootPasswordVolume" . }}
{{- end }}
{{- if include "coracle.mountsSnapshot" . }}
- { name: snapshot, persistentVolumeClaim: { claimName: {{ quote .Values.initialSnapshot.claim }}, readOnly: true } }
{{- end }}
{{- with .Values.extraVolumes }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}
