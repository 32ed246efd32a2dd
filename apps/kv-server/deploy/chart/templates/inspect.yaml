{{- /* Not during the next step, because a pod keeps its volume attached and prevents its deletion. */}}
{{- if and .Values.inspect .Values.stopped (not (include "coracle.survivor" .)) }}
{{- $hasTmp := false }}
{{- range .Values.extraVolumeMounts }}{{ if eq (clean (toString .mountPath)) "/tmp" }}{{ $hasTmp = true }}{{ end }}{{ end }}
{{- range until (int .Values.replicas) }}
{{- $member := printf "%s-%d" (include "coracle.name" $) . }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $member }}-inspect
  {{- include "coracle.recoveryMetadata" (list $ dict) | nindent 2 }}
spec:
  {{- include "coracle.podSettings" $ | nindent 2 }}
  # The command fails until the member has stopped.
  restartPolicy: OnFailure
  containers:
    - name: inspect
      args: [inspect, $(ETCD_DATA_DIR)]
      {{- include "coracle.member" (list $ $member) | nindent 6 }}
        {{- if not $hasTmp }}
        - { name: scratch, mountPath: /tmp }
        {{- end }}
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-{{ $member }} } }
    {{- if not $hasTmp }}
    - { name: scratch, emptyDir: {} }
    {{- end }}
    {{- with include "coracle.memberVolumes" $ }}{{ trim . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
