# Restores a backup archive into the first volume of the Helm release `coracle` in the namespace `default`.
# Stop the cluster and delete its volume claims first. Adapt the image, the archive, the Secret, the volume and the
# user IDs. With tls.peerSecret, change both peer URLs to https.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-coracle-0
  labels: { app.kubernetes.io/name: coracle, app.kubernetes.io/instance: coracle }
  # Prevents the chart from bootstrapping an empty cluster alongside the restored one.
  annotations: { coracle/restored: 'true' }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 8Gi } }
---
apiVersion: v1
kind: Pod
metadata:
  name: coracle-restore
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: restore
      image: REGISTRY/coracle:VERSION
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      args:
        - backup
        - restore
        - --from=s3://bucket/prod
        - --data-dir=/var/lib/etcd/data
        - --name=coracle-0
        # List only the first member. The others start empty and join it.
        - --initial-cluster=coracle-0=http://coracle-0.coracle-members.default.svc:2380
        - --initial-advertise-peer-urls=http://coracle-0.coracle-members.default.svc:2380
      envFrom:
        # The Secret that backup.envSecret names.
        - secretRef: { name: coracle-backup }
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcd }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-coracle-0 } }
