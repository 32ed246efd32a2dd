# A three-member cluster on one host. Start it from the root of the repository:
#   docker compose -f apps/kv-server/deploy/compose.yaml up --wait
# It has no TLS or authentication, so its ports are published only on the loopback address.
# For authentication, add ETCD_ROOT_PASSWORD to x-cluster before the first start, and
# ETCDCTL_USER=root:PASSWORD for the health check.
name: coracle

x-member: &member
  build:
    context: ../../..
    dockerfile: apps/kv-server/deploy/Dockerfile
  read_only: true
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 10s
    start_period: 1m

x-cluster: &cluster
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  # A member whose volume was deleted replaces itself.
  ETCD_AUTO_JOIN: 'true'

services:
  etcd1:
    <<: *member
    environment:
      <<: *cluster
      ETCD_NAME: etcd1
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
    ports: ['127.0.0.1:2379:2379']
    volumes: ['etcd1:/var/lib/etcd']
  etcd2:
    <<: *member
    environment:
      <<: *cluster
      ETCD_NAME: etcd2
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
    ports: ['127.0.0.1:22379:2379']
    volumes: ['etcd2:/var/lib/etcd']
  etcd3:
    <<: *member
    environment:
      <<: *cluster
      ETCD_NAME: etcd3
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
    ports: ['127.0.0.1:32379:2379']
    volumes: ['etcd3:/var/lib/etcd']

volumes:
  etcd1:
  etcd2:
  etcd3:
