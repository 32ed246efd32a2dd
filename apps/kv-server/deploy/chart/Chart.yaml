apiVersion: v2
name: coracle
description: A distributed key-value store compatible with the etcd API
type: application
version: 2.2.0
appVersion: 2.2.0
kubeVersion: '>=1.21.0-0'
