#!/usr/bin/env bash
# Tests the installed wheel of the Python client, and the examples in Python, Go and Java, against
# $FRONTDESK_BIN or target/debug/frontdesk. Arguments are passed to pytest.
# `tests/python/run.sh --docs` writes the client's reference to target/python/docs.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/python/build.sh
tests/install.sh openapi
tests/need.sh curl=curl jq=jq
export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/target/python/site:$PWD/target/tools/python:$PWD/target/tools/openapi
if [ "${1:-}" = --docs ]; then exec python3 -m pdoc -o target/python/docs frontdesk; fi
exec python3 -m pytest -p no:cacheprovider tests/python "$@"
