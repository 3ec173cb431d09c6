#!/usr/bin/env bash
# Starts the driver of the Python client with the installed wheel.
set -euo pipefail
cd "$(dirname "$0")/../../../.."

tests/tools/python-client.sh >&2
export PYTHONPATH=$PWD/target/python/site:$PWD/target/tools/python PYTHONUTF8=1
exec python3 tests/server/clients/drivers/python.py
