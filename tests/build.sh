#!/usr/bin/env bash
# Compiles the workspace once, for the lints and for the tests: clippy-driver compiles like rustc
# and also reports Clippy's warnings. With --deny-warnings it fails if there are any.
#   tests/build.sh [--deny-warnings] [TARGETS…]     (arguments of cargo build, such as --examples)
set -euo pipefail
cd "$(dirname "$0")/.."

deny=
if [ "${1:-}" = --deny-warnings ]; then deny=yes && shift; fi

output=$(mktemp)
trap 'rm -f "$output"' EXIT
export RUSTC_WORKSPACE_WRAPPER=clippy-driver
cargo build --locked --bins --tests "$@" 2>&1 | tee "$output"
if [ "$deny" ] && grep -q '^warning' "$output"; then
  echo "tests/build.sh: the warnings above must be fixed" >&2
  exit 1
fi
