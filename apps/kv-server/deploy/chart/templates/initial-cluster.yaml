{{- $name := include "coracle.name" . }}
{{- $domain := include "coracle.domain" . }}
{{- $peerScheme := include "coracle.peerScheme" . }}
{{- $founders := list }}
{{- range $i := until (int .Values.replicas) }}
{{- $founders = append $founders (printf "%s-%d=%s://%s-%d.%s:2380" $name $i $peerScheme $name $i $domain) }}
{{- end }}
{{- /* Once the cluster has served, an upgrade disables bootstrapping permanently. A failed install can still be repaired. */}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $previous := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-initial" $name) }}
{{- $wasExisting := eq (dig "data" "ETCD_INITIAL_CLUSTER_STATE" "" $previous) "existing" }}
{{- $grows := and $live (gt (int .Values.replicas) (int (dig "spec" "replicas" 0 $live))) }}
{{- $exists := or $wasExisting $grows (dig "status" "readyReplicas" 0 $live) }}
# These settings apply only to members without data. In the pod template, changing them would restart all members.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-initial
  labels: {{- include "coracle.labels" . | nindent 4 }}
data:
  ETCD_INITIAL_CLUSTER: {{ join "," $founders | quote }}
  ETCD_INITIAL_CLUSTER_STATE: {{ if $exists }}existing{{ else }}{{ .Values.initialClusterState }}{{ end }}
  {{- if include "coracle.autoJoin" . }}
  ETCD_AUTO_JOIN: 'true'
  {{- end }}
