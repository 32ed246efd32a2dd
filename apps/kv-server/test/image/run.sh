#!/usr/bin/env bash
# Builds the image and runs the Compose file's commands in it, without a container engine. Requires
# root, Node 24, buildah, debootstrap and docker-compose. Covers neither the real base image nor an engine.
set -euo pipefail
here=$(dirname "$0")
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
unshare --mount "$here/build.sh" "$work"
unshare --net --pid --kill-child --mount-proc node "$here/main.ts" "$work"
