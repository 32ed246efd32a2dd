{{/* The pod template of the members. Any change restarts them, so it must not depend on `replicas`. */}}
{{- define "coracle.pod" -}}
{{- $name := include "coracle.name" . }}
{{- $domain := include "coracle.domain" . }}
{{- $peerScheme := include "coracle.peerScheme" . -}}
metadata:
  labels: {{- include "coracle.labels" . | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 30
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    # The image's `node` user.
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: coracle
      image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      envFrom:
        - configMapRef: { name: {{ $name }}-initial }
      env:
        - name: ETCD_NAME
          valueFrom: { fieldRef: { fieldPath: metadata.name } }
        # Use a subdirectory, because the volume's root may belong to another user.
        - { name: ETCD_DATA_DIR, value: /var/lib/etcd/data }
        - { name: ETCD_INITIAL_CLUSTER_TOKEN, value: {{ printf "%s.%s" $name .Release.Namespace }} }
        - { name: ETCD_LISTEN_PEER_URLS, value: '{{ $peerScheme }}://0.0.0.0:2380' }
        - { name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: '{{ $peerScheme }}://$(ETCD_NAME).{{ $domain }}:2380' }
        - { name: ETCD_LISTEN_CLIENT_URLS, value: '{{ include "coracle.clientScheme" . }}://0.0.0.0:2379' }
        - { name: ETCD_ADVERTISE_CLIENT_URLS, value: '{{ include "coracle.clientScheme" . }}://$(ETCD_NAME).{{ $domain }}:2379' }
        # Serves probes and metrics without requiring a client certificate.
        - { name: ETCD_LISTEN_METRICS_URLS, value: 'http://0.0.0.0:2381' }
        {{- if .Values.tls.clientSecret }}
        - { name: ETCD_CERT_FILE, value: /etc/coracle/client/tls.crt }
        - { name: ETCD_KEY_FILE, value: /etc/coracle/client/tls.key }
        - { name: ETCD_TRUSTED_CA_FILE, value: /etc/coracle/client/ca.crt }
        - { name: ETCD_CLIENT_CERT_AUTH, value: 'true' }
        {{- end }}
        {{- if .Values.tls.peerSecret }}
        - { name: ETCD_PEER_CERT_FILE, value: /etc/coracle/peer/tls.crt }
        - { name: ETCD_PEER_KEY_FILE, value: /etc/coracle/peer/tls.key }
        - { name: ETCD_PEER_TRUSTED_CA_FILE, value: /etc/coracle/peer/ca.crt }
        - { name: ETCD_PEER_CLIENT_CERT_AUTH, value: 'true' }
        {{- end }}
        {{- range $variable, $value := .Values.env }}
        {{- /* Helm parses numbers as float64, which would print 8.6e+09. */}}
        - { name: {{ $variable }}, value: {{ kindIs "float64" $value | ternary (int64 $value) $value | toString | quote }} }
        {{- end }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # Allows five minutes for loading a large snapshot.
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 5
        failureThreshold: 60
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        timeoutSeconds: 15
        failureThreshold: 8
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 15
      {{- with .Values.resources }}
      resources: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcd }
        {{- if .Values.tls.clientSecret }}
        - { name: client-tls, mountPath: /etc/coracle/client, readOnly: true }
        {{- end }}
        {{- if .Values.tls.peerSecret }}
        - { name: peer-tls, mountPath: /etc/coracle/peer, readOnly: true }
        {{- end }}
  {{- if or .Values.tls.clientSecret .Values.tls.peerSecret }}
  volumes:
    {{- with .Values.tls.clientSecret }}
    - { name: client-tls, secret: { secretName: {{ . }} } }
    {{- end }}
    {{- with .Values.tls.peerSecret }}
    - { name: peer-tls, secret: { secretName: {{ . }} } }
    {{- end }}
  {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "coracle.selector" . | nindent 16 }}
    {{- end }}
{{- end }}
