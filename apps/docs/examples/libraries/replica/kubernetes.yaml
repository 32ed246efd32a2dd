apiVersion: v1
kind: Service
metadata: { name: tickets }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: tickets }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: tickets }
spec:
  serviceName: tickets
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: tickets } }
  template:
    metadata: { labels: { app: tickets } }
    spec:
      terminationGracePeriodSeconds: 30
      containers:
        - name: service
          image: tickets
          command: [node, service.mts]
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: ADDRESS, value: '$(POD).tickets:7000' }
            - { name: LISTEN, value: '0.0.0.0:7000' }
            - name: FOUNDERS
              value: "tickets-0.tickets:7000,tickets-1.tickets:7000,\
                tickets-2.tickets:7000"
            - name: SECRET
              valueFrom: { secretKeyRef: { name: tickets, key: secret } }
            - { name: DATA, value: /data/member }
            - { name: PORT, value: '8080' }
          readinessProbe:
            httpGet: { path: /ready, port: 8080 }
            timeoutSeconds: 3
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 25Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: tickets }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: tickets } }
