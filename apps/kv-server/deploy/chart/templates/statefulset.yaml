{{- $name := include "coracle.name" . }}
{{- include "coracle.checkScaleDown" . }}
{{- include "coracle.checkRollout" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "coracle.labels" . | nindent 4 }}
  annotations:
    checksum/rollout: {{ include "coracle.rolloutChecksum" . | quote }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-members
  # Readiness needs a quorum, so members must not wait for each other.
  podManagementPolicy: Parallel
  {{- if eq (toString .Values.updateStrategy) "OnDelete" }}
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- else }}
  updateStrategy: { type: RollingUpdate }
  {{- end }}
  selector:
    matchLabels: {{- include "coracle.selector" . | nindent 6 }}
  template: {{- include "coracle.pod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.persistence.size }} } }
