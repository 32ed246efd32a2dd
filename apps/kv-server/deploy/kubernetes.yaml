# Rendered by helm from the chart in this directory, whose files have the SHA-256
# 12bf7221b3b2bfc7c4d24c8d087ac1d34e39e5a45c639f944f2db674c7925581
---
# Source: coracle/templates/disruption-budget.yaml
# Node drains may evict only one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coracle
  labels:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
    app.kubernetes.io/version: "2.2.0"
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: coracle
      app.kubernetes.io/instance: coracle

---
# Source: coracle/templates/initial-cluster.yaml
# These settings apply only to members without data. In the pod template, changing them would restart all members.
apiVersion: v1
kind: ConfigMap
metadata:
  name: coracle-initial
  labels:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
    app.kubernetes.io/version: "2.2.0"
    app.kubernetes.io/managed-by: Helm
data:
  ETCD_INITIAL_CLUSTER: "coracle-0=http://coracle-0.coracle-members.default.svc:2380,coracle-1=http://coracle-1.coracle-members.default.svc:2380,coracle-2=http://coracle-2.coracle-members.default.svc:2380"
  ETCD_INITIAL_CLUSTER_STATE: new
  ETCD_AUTO_JOIN: 'true'

---
# Source: coracle/templates/services.yaml
# Load-balances clients over the ready members.
apiVersion: v1
kind: Service
metadata:
  name: coracle
  labels:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
    app.kubernetes.io/version: "2.2.0"
    app.kubernetes.io/managed-by: Helm
spec:
  selector:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# Source: coracle/templates/services.yaml
# Gives each member a DNS name. Names must resolve before the pods are ready, because readiness needs a quorum.
apiVersion: v1
kind: Service
metadata:
  name: coracle-members
  labels:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
    app.kubernetes.io/version: "2.2.0"
    app.kubernetes.io/managed-by: Helm
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
    - { name: metrics, port: 2381, targetPort: metrics }

---
# Source: coracle/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coracle
  labels:
    app.kubernetes.io/name: coracle
    app.kubernetes.io/instance: coracle
    app.kubernetes.io/version: "2.2.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    checksum/rollout: "287f3ec77a978810835901de70912cb4a4346f8d012e46567b9553662e5b476a"
    # Read by the checks of the next upgrade.
    coracle/chart: "coracle"
    coracle/replicas: "3"
spec:
  replicas: 3
  serviceName: coracle-members
  # Readiness needs a quorum, so members must not wait for each other.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels:
      app.kubernetes.io/name: coracle
      app.kubernetes.io/instance: coracle
  template:
    metadata:
      labels:
        app.kubernetes.io/name: coracle
        app.kubernetes.io/instance: coracle
        app.kubernetes.io/version: "2.2.0"
        app.kubernetes.io/managed-by: Helm
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      containers:
        - name: coracle
          image: "coracle:2.2.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          envFrom:
            - configMapRef: { name: coracle-initial }
          env:
            - name: ETCD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(ETCD_NAME).coracle-members.default.svc:2379" }
            - { name: ETCD_DATA_DIR, value: "/var/lib/etcd/data" }
            - { name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).coracle-members.default.svc:2380" }
            - { name: ETCD_INITIAL_CLUSTER_TOKEN, value: "coracle.default" }
            - { name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379" }
            - { name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            - { name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380" }
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: coracle
                    app.kubernetes.io/instance: coracle
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 8Gi } }
