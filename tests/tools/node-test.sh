#!/usr/bin/env bash
# Runs files of browser tests against $FRONTDESK_BIN or the debug build, and writes their JUnit
# report to $REPORT.
set -euo pipefail
cd "$(dirname "$0")/../.."

export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
exec node --test --test-concurrency=$(($(getconf _NPROCESSORS_ONLN) + 1)) --test-timeout=600000 \
  --test-reporter=spec --test-reporter-destination=stdout \
  --test-reporter=junit --test-reporter-destination="$REPORT" "$@"
