{{/* Facts about the live release. `lookup` returns nothing under `helm template`. */}}

{{/* Non-empty if the pod is ready. */}}
{{- define "coracle.isReady" -}}
{{- if not (dig "metadata" "deletionTimestamp" "" .) }}
{{- range dig "status" "conditions" list . }}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Non-empty if a pod has a volume claim that is not being deleted. Takes the root context and the ordinal. */}}
{{- define "coracle.hasVolume" -}}
{{- $root := first . }}
{{- $name := printf "data-%s-%d" (include "coracle.name" $root) (last .) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $root.Release.Namespace $name }}
{{- if and $claim (not (dig "metadata" "deletionTimestamp" "" $claim)) }}true{{ end }}
{{- end }}

{{/* The current number of members, even while they are stopped. 0 before the installation. */}}
{{- define "coracle.liveReplicas" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "coracle.name" .) }}
{{- dig "spec" "replicas" 0 $live | default (dig "metadata" "annotations" "coracle/replicas" 0 $live) }}
{{- end }}

{{/*
Non-empty if the cluster has served or was restored. An upgrade then disables bootstrapping permanently. A failed
install can still be repaired.
*/}}
{{- define "coracle.exists" -}}
{{- $name := include "coracle.name" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $previous := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-initial" $name) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
{{- $wasExisting := eq (dig "data" "ETCD_INITIAL_CLUSTER_STATE" "" $previous) "existing" }}
{{- $grows := and $live (gt (int .Values.replicas) (int (dig "spec" "replicas" 0 $live))) }}
{{- $isRestored := dig "metadata" "annotations" "coracle/restored" "" $claim }}
{{- if or $wasExisting $grows $isRestored (dig "status" "readyReplicas" 0 $live) }}true{{ end }}
{{- end }}

{{- define "coracle.clusterState" -}}
{{ if or .Values.stopped (include "coracle.survivor" .) (include "coracle.exists" .) }}existing{{ else }}{{ .Values.initialClusterState }}{{ end }}
{{- end }}

{{/* Non-empty if the pods mount the snapshot. Once the cluster exists, they no longer depend on its volume. */}}
{{- define "coracle.mountsSnapshot" -}}
{{ if and (include "coracle.snapshot" .) (eq (include "coracle.clusterState" .) "new") }}true{{ end }}
{{- end }}

{{/* The survivor of the last recovery or restore, until the cluster has started without it. */}}
{{- define "coracle.liveSurvivor" -}}
{{ dig "metadata" "annotations" "coracle/survivor" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "coracle.name" .)) }}
{{- end }}

{{/*
Non-empty if the chart's NetworkPolicy must not open a port to all sources. `lookup` misses the policies that a parent
chart creates in the same step, so a dependency would get other rules at its next upgrade.
*/}}
{{- define "coracle.isRestricted" -}}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if and $policy.clientsFrom $policy.metricsFrom }}true
{{- else if kindIs "bool" $policy.allowExternal }}{{ if not $policy.allowExternal }}true{{ end }}
{{- else if include "coracle.hasOtherPolicy" . }}true
{{- else if contains "/charts/" .Template.BasePath }}
{{- fail (printf "as a dependency, this chart cannot see the NetworkPolicies of its parent. Set %s.networkPolicy.allowExternal to false if a policy restricts the members, or to true to admit every client. To create no policy, set %[1]s.networkPolicy.enabled=false" .Chart.Name) }}
{{- end }}
{{- end }}

{{/* Whether a NetworkPolicy other than the chart's restricts connections to the members. */}}
{{- define "coracle.hasOtherPolicy" -}}
{{- $labels := include "coracle.podLabels" (list . (include "coracle.labels" .)) | fromYaml }}
{{- range dig "items" list (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "") }}
{{- $selects := and (ne .metadata.name (include "coracle.name" $)) (has "Ingress" .spec.policyTypes) }}
{{- range $label, $value := dig "podSelector" "matchLabels" dict .spec }}
{{- $selects = and $selects (eq (get $labels $label) $value) }}
{{- end }}
{{- range dig "podSelector" "matchExpressions" list .spec }}
{{- $matches := and (hasKey $labels .key) (or (not .values) (has (get $labels .key) .values)) }}
{{- $selects = and $selects (eq $matches (has .operator (list "In" "Exists"))) }}
{{- end }}
{{- if $selects }}true{{ end }}
{{- end }}
{{- end }}
