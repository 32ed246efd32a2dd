apiVersion: v2
name: coracle
description: A distributed key-value store that speaks etcd's API
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: '>=1.21.0-0'
