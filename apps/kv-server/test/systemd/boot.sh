#!/usr/bin/env bash
# Boots systemd as PID 1 in new namespaces, and runs scenes.sh against the shipped unit.
# Host files are read-only and host units are hidden. Requires root, cgroup v2 and a built checkout.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)

if [ "$$" != 1 ]; then
  work=$(mktemp -d)
  group=$(findmnt -nf -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/coracle-$$
  mkdir "$group"
  trap 'find "$group" -depth -type d -delete; rm -rf "$work"' EXIT
  (
    echo "$BASHPID" >"$group/cgroup.procs"
    exec timeout --signal=KILL 300 \
      unshare --pid --kill-child --mount --mount-proc --net --ipc --uts --cgroup "$here/boot.sh" "$work"
  ) || echo "systemd has exited with $?"
  cat "$work/output"
  [ -e "$work/passed" ]
  exit
fi

mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/{checkout,work,units,generators,dev}
touch /run/node
mount --bind "$(node -p process.execPath)" /run/node
mount --bind "$here/../../../.." /run/checkout
mount --bind "$1" /run/work

mount -t tmpfs -o mode=755 tmpfs /run/dev
cp -a /dev/{null,zero,full,random,urandom,tty,ptmx} /run/dev
mount --move /run/dev /dev
mount -t sysfs -o ro sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount --bind -o ro /proc/sys /proc/sys
mount -o remount,bind,ro /
for path in /var/{lib,cache,log} /usr/local/bin; do mount -t tmpfs -o mode=755 tmpfs "$path"; done
for path in /tmp /var/tmp; do mount -t tmpfs tmpfs "$path"; done

cd /run/units
server=/run/checkout/apps/kv-server
printf '#!/bin/sh\nexec /run/node %s/dist/main.js "$@"\n' "$server" >/usr/local/bin/coracle
chmod 755 /usr/local/bin/coracle
cp "$server/deploy/coracle.service" /lib/systemd/system/systemd-journald.{service,socket} .
for name in sysinit basic shutdown; do echo '[Unit]' >"$name.target"; done
printf '[Unit]\nWants=systemd-journald.service coracle.service\n' >multi-user.target
printf '[Unit]\nDefaultDependencies=no\nWants=multi-user.target scenes.service\n' >boot.target
cat >scenes.service <<END
[Unit]
SuccessAction=exit-force
FailureAction=exit-force
[Service]
ExecStart=/bin/bash $server/test/systemd/scenes.sh
StandardOutput=file:/run/work/output
END

# The member started at boot waits for a second member.
mkdir coracle.service.d
printf '[Service]\nEnvironmentFile=/run/coracle.env\n' >coracle.service.d/environment.conf
cat >/run/coracle.env <<END
ETCD_NAME=a
ETCD_INITIAL_CLUSTER=a=http://localhost:2380,b=http://localhost:22380
END

exec env -i container=other SYSTEMD_UNIT_PATH=/run/units SYSTEMD_GENERATOR_PATH=/run/generators \
  SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/run/generators /lib/systemd/systemd --unit=boot.target --show-status=no
