{{- $survivor := include "coracle.survivor" . }}
{{- if and .Values.stopped (or $survivor .Values.unfence) }}
{{- $action := empty $survivor | ternary "unfence" "fence" }}
{{- range until (int .Values.replicas) }}
{{- $member := printf "%s-%d" (include "coracle.name" $) . }}
{{- if ne $member $survivor }}
---
# Not a hook, because Helm would wait for the pod of a lost volume.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $member }}-{{ $action }}
  {{- include "coracle.recoveryMetadata" (list $ dict) | nindent 2 }}
spec:
  {{- include "coracle.podSettings" $ | nindent 2 }}
  # The command fails until the member has stopped.
  restartPolicy: OnFailure
  containers:
    - name: {{ $action }}
      args: [prepare, --fence={{ empty $survivor | ternary "off" "on" }}]
      {{- include "coracle.member" (list $ $member) | nindent 6 }}
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-{{ $member }} } }
    {{- with include "coracle.memberVolumes" $ }}{{ trim . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
