{{- if include "coracle.isRestoring" . }}
{{- $name := include "coracle.name" . }}
{{- $backup := .Values.backup | default dict }}
{{- $from := .Values.restore.from | default $backup.to | required "set restore.from or backup.to to the archive URL" }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  labels: {{- include "coracle.selector" . | nindent 4 }}
  annotations:
    # Prevents the chart from bootstrapping an empty cluster alongside the restored one.
    coracle/restored: 'true'
    # The claim belongs to pod 0, so it must remain when it is no longer in the manifests.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
spec: {{- include "coracle.claimSpec" . | nindent 2 }}
{{- if .Values.stopped }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-restore
  {{- include "coracle.recoveryMetadata" (list . dict) | nindent 2 }}
spec:
  {{- include "coracle.podSettings" . | nindent 2 }}
  {{- with $backup.serviceAccountName }}
  serviceAccountName: {{ . | quote }}
  {{- end }}
  restartPolicy: Never
  containers:
    - name: restore
      args:
        - backup
        - restore
        - {{ printf "--from=%s" $from | quote }}
        - --data-dir=$(ETCD_DATA_DIR)
        - --name=$(ETCD_NAME)
        # The other members start empty, and join this one.
        - --initial-advertise-peer-urls=$(ETCD_INITIAL_ADVERTISE_PEER_URLS)
        {{- if $backup.keySecret }}
        - --encryption-key-file=/etc/coracle/backup/key
        {{- end }}
        {{- with .Values.restore.args }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- include "coracle.member" (list . (printf "%s-0" $name) $backup.envSecret) | nindent 6 }}
        {{- if $backup.keySecret }}
        - { name: key, mountPath: /etc/coracle/backup, readOnly: true }
        {{- end }}
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-{{ $name }}-0 } }
    {{- with $backup.keySecret }}
    - { name: key, secret: { secretName: {{ . }} } }
    {{- end }}
    {{- with include "coracle.memberVolumes" . }}{{ trim . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
