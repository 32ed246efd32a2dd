# Shared by .ci/run and .ci/nightly: installs test dependencies and runs steps.
#
# A step that fails does not stop the later ones, so that one run reports every failure. Call
# `finish` last: it repeats the end of each failed step's output, prints the time of each step, and
# fails if any step has failed.

cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec </dev/null

export CI=true TURBO_TELEMETRY_DISABLED=1
# No step may query the metadata service of the machine that runs it.
export AWS_EC2_METADATA_DISABLED=true
unset AWS_CONTAINER_CREDENTIALS_RELATIVE_URI AWS_CONTAINER_CREDENTIALS_FULL_URI
# A test that is skipped because a program is missing counts as failed.
export CORACLE_ALL_TESTS=true

scratch=$(mktemp -d)
# The process group of the steps in the background, while they run.
background=
trap 'for group in $(jobs -pr); do kill -- "-$group" 2>/dev/null || true; done; rm -rf "$scratch"' EXIT
PATH="$PATH:$scratch/usr/bin:$scratch/usr/sbin:$scratch/helm/bin:$scratch/weed/bin:$scratch/go/bin"
# The project in which the tests of storage-level find the optional RocksDB binding.
export CORACLE_ROCKSDB=$scratch/rocksdb

pnpm() { npx -y pnpm@12 "$@"; }

# Not `pnpm sim`, which builds first: other steps are reading the built files meanwhile.
simulate() { node apps/sim/dist/main.js "$@"; }

# step NAME COMMAND...: runs the command, and records its outcome and its time.
step() {
  local name=${step_prefix:-}$1 outcome=ok began=$SECONDS
  local output="$scratch/output of $name"
  shift
  printf '\n=== %s\n' "$name"
  if ! "$@" 2>&1 | tee "$output"; then
    outcome=FAILED
    { printf '\n=== failed: %s\n' "$name" && tail -n 60 "$output"; } >>"$scratch/failures"
  fi
  printf '%6d s  %-6s  %s\n' $((SECONDS - began)) "$outcome" "$name" | tee -a "$scratch/steps"
}

# in_background FUNCTION: runs the steps of the function concurrently with later steps. They have a low
# priority, so they use the time in which the others wait. `finish` prints their output.
in_background() {
  set -m
  (
    lower_priority
    "$1"
  ) >"$scratch/background" 2>&1 &
  background=$!
  set +m
}

stop_if_failed() { [ ! -f "$scratch/failures" ] || { finish; exit 1; }; }

# Prints the long test files that only the nightly runs.
slow_tests() { grep -v '^#' .ci/slow-tests.txt; }

lower_priority() { renice -n 15 -p "$BASHPID" >/dev/null || echo 'these steps run at the usual priority'; }

finish() {
  if [ -n "$background" ]; then
    wait "$background" || echo 'the steps in the background were interrupted' >>"$scratch/failures"
    background=
    cat "$scratch/background"
  fi
  if [ -f "$scratch/failures" ]; then cat "$scratch/failures"; fi
  printf '\n=== all steps, in %d min %d s\n' $((SECONDS / 60)) $((SECONDS % 60))
  cat "$scratch/steps"
  [ ! -f "$scratch/failures" ]
}

# The tests compare Coracle with these programs, or have them check its files. A program that is
# already on the PATH is used as it is, so any version of etcd can be put there.
install_programs() {
  as_root apt-get update -qq
  has etcd || unpack etcd-server
  has etcdctl || unpack etcd-client
  has nginx || unpack nginx
  has promtool || unpack promtool || unpack prometheus
  has chromium || install chromium
  has ip || install iproute2
  has cc || { install gcc && install libc6-dev; }
  has strace || install strace
  has systemd-analyze || install systemd
  has helm || micromamba create -q -y -p "$scratch/helm" -c conda-forge kubernetes-helm=4.2
  # The S3 server. Each test that needs it starts its own.
  has weed || micromamba create -q -y -p "$scratch/weed" -c conda-forge seaweedfs=4.18
}

install_go() { has go || micromamba create -q -y -p "$scratch/go" -c conda-forge go-nocgo=1.26; }

# On Node 20, npm would skip the prebuilt binary, although the tests pass with it.
install_rocksdb() {
  on_node 24 npm install --prefix "$CORACLE_ROCKSDB" --ignore-scripts @harperfast/rocksdb-js@2.15.0
}

has() { command -v "$1" >/dev/null; }

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo -n "$@"; fi; }

# Concurrent jobs take turns, because apt-get fails if another instance is running.
install() { as_root flock "$scratch" apt-get install -qq -y --no-install-recommends "$1" >/dev/null; }

# A server is only unpacked, because installing it would start it as a service.
unpack() { (cd "$scratch" && apt-get download -qq "$1" && dpkg --extract "$1"_*.deb .); }

# on_node VERSION COMMAND...: runs the command on this major or minor version of Node, which npx fetches.
on_node() {
  local version=$1 package node
  shift
  package="node-$(node -p 'process.platform + "-" + process.arch')@$version"
  node=$(npx -y -p "$package" node -p process.execPath) || return
  "$node" --version | grep "^v$version\." && PATH="$(dirname "$node"):$PATH" "$@"
}

# on_other_node COMMAND...: Coracle supports Node 20 and later, and its image and archives contain
# Node 24. This runs the command on the one of the two that the machine does not have.
on_other_node() {
  local major=24
  if [ "$(node -p 'parseInt(process.versions.node)')" -ge 24 ]; then major=20; fi
  on_node "$major" "$@"
}

# copy_sources DIRECTORY: creates what a ZIP download contains.
copy_sources() {
  mkdir -p "$1" &&
    git ls-files -coz --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$1"
}

prepare() {
  step 'install the programs that tests need' install_programs
  step 'install the RocksDB binding' install_rocksdb
  step 'install packages' pnpm install --frozen-lockfile --reporter=append-only
}
