# The server image. Build it from the root of the repository:
#   docker build -f apps/kv-server/deploy/Dockerfile -t coracle .
FROM node:24-slim AS build
WORKDIR /coracle
COPY . .
RUN npx -y pnpm@12 install --frozen-lockfile --filter=@coracle/server...
RUN node apps/kv-server/build.js
RUN npx -y pnpm@12 --config.node-linker=hoisted --filter=@coracle/server deploy --prod /server

FROM node:24-slim
COPY --from=build /server /usr/local/lib/coracle
COPY apps/kv-server/deploy/image /usr/local/bin
# Existing etcd manifests, including kubeadm's, run `etcd`. Health checks and jobs run its tools.
RUN ln -sf /usr/local/lib/coracle/dist/main.js /usr/local/bin/coracle && \
    for name in etcd etcdctl etcdutl; do ln -sf coracle /usr/local/bin/$name; done && \
    install -d -o node -g node -m 700 /var/lib/etcd /usr/local/lib/coracle/compile-cache

# Flags override these defaults. The server listens only on localhost, unless ETCD_LISTEN_CLIENT_URLS is set.
ENV NODE_ENV=production \
    NODE_OPTIONS=--max-semi-space-size=8 \
    ETCD_DATA_DIR=/var/lib/etcd \
    ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2379 \
    ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381
# The `node` user. Kubernetes can enforce runAsNonRoot only for a numeric ID.
USER 1000:1000
# Fills the compile cache, so that containers start faster.
RUN coracle --version
WORKDIR /var/lib/etcd
VOLUME /var/lib/etcd
EXPOSE 2379 2380
STOPSIGNAL SIGTERM
HEALTHCHECK --start-period=1m CMD ["coracle-health"]
ENTRYPOINT ["coracle-entrypoint"]
CMD ["coracle"]
