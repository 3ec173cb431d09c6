#!/usr/bin/env bash
# Runs Rust tests with nextest, and writes their JUnit report to $REPORT. Arguments go to nextest.
set -euo pipefail
cd "$(dirname "$0")/../.."
tests/tools/install.sh cargo

# Suites run side by side, so each needs a folder of its own.
folder=$(mktemp -d)
trap 'mv "$folder"/*/junit.xml "${REPORT:-$folder}" 2>/dev/null || true; rm -rf "$folder"' EXIT
sed "s|^dir = .*|dir = \"$folder\"|" tests/tools/nextest.toml >"$folder/nextest.toml"
export POSTGRES_TEMPLATE=$folder/postgres

# Most tests of whole processes wait for timers, so more of them run at once than there are cores.
export NEXTEST_TEST_THREADS=${NEXTEST_TEST_THREADS:-$(($(getconf _NPROCESSORS_ONLN) * 2 + 1))}
target/tools/cargo/bin/cargo-nextest nextest run --config-file "$folder/nextest.toml" --locked "$@"
