#!/usr/bin/env bash
# Lets schemathesis call every route of the OpenAPI document of $FRONTDESK_BIN, or of
# target/debug/frontdesk. Arguments are passed to schemathesis, such as `--seed 1` or
# `--max-time 600`. `--junitxml=FILE` writes a report.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/install.sh api
export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/target/tools/api
exec python3 tests/api/generated_requests.py "$@"
