{{- $policy := .Values.networkPolicy | default dict }}
{{- if ne (toString $policy.enabled) "false" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "coracle.name" . }}
  labels: {{- include "coracle.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "coracle.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }]
      from:
        - podSelector:
            matchLabels: {{- include "coracle.selector" . | nindent 14 }}
    - ports: [{ port: 2379 }]
      {{- with $policy.clientsFrom }}
      from:
        - podSelector:
            matchLabels: {{- include "coracle.backupSelector" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{ port: 2381 }]
      {{- with $policy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
