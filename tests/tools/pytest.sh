#!/usr/bin/env bash
# Runs Python tests against $FRONTDESK_BIN or the debug build, with the packages in $TOOL_FOLDERS.
# Writes their JUnit report to $REPORT. Arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/../.."

export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
export LOADTEST_BIN=${LOADTEST_BIN:-$(dirname "$FRONTDESK_BIN")/frontdesk-loadtest}
export PYTHONPATH=${PYTHONPATH:+$PYTHONPATH:}$PWD/tests/support/python:$PWD/target/python/site:$TOOL_FOLDERS
exec python3 -m pytest -p no:cacheprovider --junitxml="$REPORT" "$@"
