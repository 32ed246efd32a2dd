{{- $name := include "coracle.name" . }}
{{- $domain := include "coracle.domain" . }}
{{- $peerScheme := include "coracle.peerScheme" . }}
{{- $founders := list }}
{{- range $i := until (int .Values.replicas) }}
{{- $founders = append $founders (printf "%s-%d=%s://%s-%d.%s:2380" $name $i $peerScheme $name $i $domain) }}
{{- end }}
# These settings apply only to members without data. In the pod template, changing them would restart all members.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-initial
  labels: {{- include "coracle.labels" . | nindent 4 }}
data:
  ETCD_INITIAL_CLUSTER: {{ join "," $founders | quote }}
  ETCD_INITIAL_CLUSTER_STATE: {{ include "coracle.clusterState" . }}
  {{- if include "coracle.autoJoin" . }}
  ETCD_AUTO_JOIN: 'true'
  {{- end }}
