{{/* Checks against the live release. `lookup` returns nothing under `helm template`, which skips them. */}}

{{/* Non-empty if the pod is ready. */}}
{{- define "coracle.isReady" -}}
{{- if not (dig "metadata" "deletionTimestamp" "" .) }}
{{- range dig "status" "conditions" list . }}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A member whose pod is deleted still counts towards the quorum, so it must be removed first. */}}
{{- define "coracle.checkScaleDown" -}}
{{- $name := include "coracle.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $live := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $remaining := list }}
{{- range untilStep (int .Values.replicas) (int (dig "spec" "replicas" 0 $live)) 1 }}
{{- $pod := printf "%s-%d" $name . }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s" $pod) }}
{{- $hasVolume := and $claim (not (dig "metadata" "deletionTimestamp" "" $claim)) }}
{{- if or $hasVolume (include "coracle.isReady" (lookup "v1" "Pod" $namespace $pod)) }}
{{- $remaining = prepend $remaining $pod }}
{{- end }}
{{- end }}
{{- if $remaining }}
{{- fail (printf "cannot scale down before these members are removed: %s. Nothing was changed. For each, run `coracle member remove ID` (`coracle member list` shows the IDs), and then `kubectl -n %s delete pvc data-POD --wait=false`. Then retry the upgrade" (join ", " $remaining) $namespace) }}
{{- end }}
{{- end }}

{{/* A rolling update starts at the highest ordinal, and ignores unavailable pods with lower ordinals. */}}
{{- define "coracle.checkRollout" -}}
{{- $name := include "coracle.name" . }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $isChanged := ne (dig "metadata" "annotations" "checksum/rollout" "" $live) (include "coracle.rolloutChecksum" .) }}
{{- if and $live $isChanged (ne (toString .Values.updateStrategy) "OnDelete") }}
{{- $members := min $live.spec.replicas .Values.replicas }}
{{- $down := list }}
{{- $ignored := list }}
{{- range until (int $members) }}
{{- $pod := printf "%s-%d" $name . }}
{{- if include "coracle.isReady" (lookup "v1" "Pod" $.Release.Namespace $pod) }}
{{- $ignored = $down }}
{{- else }}
{{- $down = append $down $pod }}
{{- end }}
{{- end }}
{{- if and $ignored (le (sub $members (add1 (len $ignored))) (div $members 2)) }}
{{- fail (printf "a rolling update would lose quorum, because these pods are not ready: %s. Nothing was changed. Repair them first. If this upgrade is the repair, add `--set updateStrategy=OnDelete` (with Helm 4, also `--server-side=false`), delete those pods, and upgrade with `--set updateStrategy=RollingUpdate` once they are ready" (join ", " $ignored)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "coracle.rolloutChecksum" -}}
{{ print (include "coracle.pod" .) (.Values.updateStrategy | default "RollingUpdate") | sha256sum }}
{{- end }}
