#!/usr/bin/env bash
# Exhaustively checks each model in this directory with Spin, then verifies that disabling any
# single rule causes a violation. Requires `spin` and a C compiler.
set -euo pipefail
models=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# search MODEL [-DNAME]: writes Spin's report to the file `report`.
search() {
  cp "$1" model.pml
  spin "${@:2}" -a model.pml >report && cc -O1 -w -DSAFETY -o pan pan.c && ./pan -m1000000 >report
}

fail() { cat report && echo "FAILED: $1" && exit 1; }

for model in "$models"/*.pml; do
  name=$(basename "$model")
  search "$model" && grep -q 'errors: 0' report || fail "$name"
  if grep -qE 'too small|not completed|out of memory' report; then fail "$name: states are left"; fi
  echo "$name holds in $(awk '/states, stored/ { print $1 }' report) states"
  for rule in $(grep -o 'WITHOUT_[A-Z_]*' "$model" | sort -u); do
    search "$model" "-D$rule" && grep -q 'assertion violated' report || fail "$name holds $rule"
    echo "$name is violated $rule"
  done
done
