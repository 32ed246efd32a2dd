#!/usr/bin/env bash
# build.sh DIRECTORY: builds the Dockerfile with buildah as localhost/coracle, in a store in DIRECTORY.
# It contacts no image registry: the base is a stand-in for node:24-slim, made of a minimal Debian
# and the Node and npm on the PATH. Requires root and a mount namespace of its own.
set -euo pipefail
work=$1
repository=$(cd "$(dirname "$0")/../../../.." && pwd)
dockerfile=$repository/apps/kv-server/deploy/Dockerfile
export TMPDIR=$work
buildah() { command buildah --root="$work/store" --runroot="$work/run" --storage-driver=vfs "$@"; }

buildah from --name=base scratch
root=$(buildah mount base)
debootstrap --variant=minbase --include=libstdc++6 bookworm "$root" | tail -n 1
rm -r "$root"/var/cache/apt "$root"/var/lib/apt/lists
useradd --root "$root" --uid 1000 --create-home node
cp "$(node -p process.execPath)" "$root/usr/local/bin"
cp -r "$(dirname "$(readlink -f "$(command -v npx)")")/.." "$root/usr/local/lib/npm"
ln -s ../lib/npm/bin/npx-cli.js "$root/usr/local/bin/npx"
buildah config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin base
# The build downloads packages, possibly through a mirror with its own CA.
if [ -n "${NODE_EXTRA_CA_CERTS:-}" ]; then
  cp "$NODE_EXTRA_CA_CERTS" "$root/etc/extra-ca.crt"
  buildah config --env NODE_EXTRA_CA_CERTS=/etc/extra-ca.crt base
fi
buildah commit --quiet --rm --disable-compression --format=docker base localhost/node:24-slim

buildah build --isolation=chroot --pull-never --format=docker --tag=localhost/coracle \
  --file="$dockerfile" --ignorefile="$dockerfile.dockerignore" "$repository"
