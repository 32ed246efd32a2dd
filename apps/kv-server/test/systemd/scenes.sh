# Operational scenarios for the shipped unit. Run by boot.sh under systemd.
set -Eeuo pipefail
trap 'echo "FAILED in line $LINENO"; journalctl -n 40 --no-pager' ERR

# Usage: eventually DESCRIPTION COMMAND...
eventually() {
  local sentence=$1
  shift
  for _ in $(seq 300); do
    if "$@" >/run/last 2>&1; then echo "ok: $sentence" && return; fi
    sleep 0.2
  done
  echo "not so: $sentence" && cat /run/last && false
}
is() { [ "$(systemctl show coracle --value -p "$1")" = "$2" ]; }
logged() { journalctl -u coracle -o cat -p "$1" | grep "$2"; }
lacks() { ! "$@"; }
holds() { [ "$(coracle get "$1" --print-value-only)" = "$2" ]; }

eventually 'the boot ends without a quorum' systemctl is-active multi-user.target
eventually 'a warning has its priority' logged warning 'peer unreachable'
eventually 'the start is logged' logged info 'started member'
eventually 'that line has a lower priority' lacks logged warning 'started member'
eventually 'the member is not ready without a quorum' is ActiveState activating

b=http://localhost:22380
coracle --name b --data-dir /var/lib/b --initial-cluster "a=http://localhost:2380,b=$b" --log-level fatal \
  --listen-peer-urls $b --initial-advertise-peer-urls $b \
  --listen-client-urls http://localhost:22379 --advertise-client-urls http://localhost:22379 &
eventually 'it is ready with a quorum' is ActiveState active
eventually 'it takes a write' coracle put greeting hello
coracle snapshot save /run/backup.db >/run/last 2>&1

systemctl kill --signal=KILL coracle
eventually 'it is started again after a kill' is NRestarts 1
eventually 'it has kept its data' holds greeting hello

id=$(coracle member list | awk -F ', ' '$3 == "a" { print $1 }')
eventually 'it can be removed' coracle --endpoints localhost:22379 member remove "$id"
eventually 'a removed member stops' is ActiveState inactive
systemctl start coracle
eventually 'it stays stopped at the next start' is ActiveState inactive

echo ETCD_AUDIT_LOG_PATH=/var/log/coracle/audit.log >/run/coracle.env
find /var/lib/coracle/ -mindepth 1 -delete
coracle snapshot restore /run/backup.db --data-dir /var/lib/coracle >/run/last 2>&1
systemctl start coracle
eventually 'it serves what root has restored' holds greeting hello
coracle del greeting >/run/last
eventually 'it keeps an audit log' grep DeleteRange /var/log/coracle/audit.log

mkdir -m 777 /var/lib/etcd
echo ETCD_DATA_DIR=/var/lib/etcd >/run/coracle.env
systemctl restart --no-block coracle
eventually 'a directory outside the sandbox is named as read-only' logged crit ReadWritePaths

touch /run/work/passed
