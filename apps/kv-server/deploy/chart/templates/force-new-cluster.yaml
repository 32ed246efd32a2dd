{{- if and .Values.forceNewCluster .Values.stopped }}
{{- include "coracle.checkForceNewCluster" . }}
# Runs while all members are stopped, so no member ever starts with --force-new-cluster. It is an upgrade hook, so
# that a rollback to this revision does not run it again.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "coracle.name" . }}-recovery
  {{- $hook := dict "helm.sh/hook" "post-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- include "coracle.recoveryMetadata" (list . $hook) | nindent 2 }}
spec:
  {{- include "coracle.podSettings" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: recovery
      args: [prepare, --force-new-cluster]
      {{- include "coracle.member" (list . .Values.forceNewCluster) | nindent 6 }}
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-{{ .Values.forceNewCluster }} } }
    {{- with include "coracle.memberVolumes" . }}{{ trim . | nindent 4 }}{{ end }}
{{- end }}
