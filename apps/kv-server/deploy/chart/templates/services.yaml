# Load-balances clients over the ready members.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "coracle.name" . }}
  labels: {{- include "coracle.labels" . | nindent 4 }}
spec:
  selector: {{- include "coracle.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# Gives each member a DNS name. Names must resolve before the pods are ready, because readiness needs a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "coracle.name" . }}-members
  labels: {{- include "coracle.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "coracle.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
    - { name: metrics, port: 2381, targetPort: metrics }
