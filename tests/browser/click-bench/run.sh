#!/usr/bin/env bash
# Runs the click benchmark with FRONTDESK_BIN, or with a release build that it makes first.
set -euo pipefail
cd "$(dirname "$0")/../../.."

if [ -z "${FRONTDESK_BIN:-}" ]; then
  cargo build --release --locked -p frontdesk-node
  export FRONTDESK_BIN=$PWD/target/release/frontdesk
fi
[ -d tests/browser/node_modules ] || (cd tests/browser && npm ci --no-audit --no-fund)
# Each chat has its own connection.
ulimit -n "$(ulimit -Hn)"
exec node --experimental-websocket tests/browser/click-bench/main.mjs "$@"
