#!/usr/bin/env bash
# Installs what the tests need and runs all tests. Each stage runs even if an earlier one failed.
# Prints the time of each stage at the end, and "N passed, N failed" as the last line.
set -uo pipefail
cd "$(dirname "$0")/.."

reports=$PWD/target/test-reports
rm -rf "$reports"
mkdir -p "$reports"

# Runs a command and records its times and its exit code for tests/summary.py.
stage() { # name, command…
  local name=$1 started=$SECONDS code
  shift
  "$@"
  code=$?
  echo "$name $started $SECONDS $code" >>"$reports/stages"
  return $code
}

rust() {
  # As in tests/build.sh, so that nothing is compiled again.
  RUSTC_WORKSPACE_WRAPPER=clippy-driver target/tools/cargo/bin/cargo-nextest nextest run \
    --config-file tests/nextest.toml --test-threads $(($(nproc) + 1)) --locked --workspace --bins --tests
}

# Both packages of the npm workspace are tested in one run.
pages() {
  node_modules/.bin/vitest run --reporter=default --reporter=junit --outputFile="$reports/pages.xml" \
    proto/clients/typescript/src services/web/src
}

chart() { tests/chart/run.sh -q --junitxml="$reports/chart.xml"; }

python() { tests/python/run.sh -q --junitxml="$reports/python.xml"; }

browser() (
  cd tests/browser && FRONTDESK_BIN=$OLDPWD/target/debug/frontdesk node --test --test-concurrency=1 \
    --test-timeout=600000 --test-reporter=spec --test-reporter-destination=stdout \
    --test-reporter=junit --test-reporter-destination="$reports/browser.xml" ./*.test.mjs
)

stage setup tests/setup.sh &
stage build tests/build.sh
built=$?
if wait $! && [ $built -eq 0 ]; then
  stage rust rust
  stage pages pages
  stage chart chart
  stage python python
  stage browser browser
fi
python3 tests/summary.py "$reports"
