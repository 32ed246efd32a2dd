{{- /* The lookup omits the hook under `helm template`, whose output may be applied as it is. */}}
{{- if and (include "coracle.mountsSnapshot" .) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace .Values.initialSnapshot.claim) }}
# The members of this revision cannot be scheduled without the snapshot's claim. Neither can this pod, so a rollback
# to this revision waits before it replaces any member. The volume is not mounted, because a member may be using it.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "coracle.name" . }}-needs-pvc
  {{- $hook := dict "helm.sh/hook" "pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
  {{- include "coracle.recoveryMetadata" (list . $hook) | nindent 2 }}
spec:
  {{- include "coracle.podSettings" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: check
      args: [--version]
      {{- include "coracle.containerSettings" . | nindent 6 }}
      {{- with .Values.resources }}
      resources: {{- toYaml . | nindent 8 }}
      {{- end }}
  volumes:
    - { name: snapshot, persistentVolumeClaim: { claimName: {{ quote .Values.initialSnapshot.claim }}, readOnly: true } }
{{- end }}
