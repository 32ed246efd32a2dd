# Node drains may evict only one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "coracle.name" . }}
  labels: {{- include "coracle.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "coracle.selector" . | nindent 6 }}
