#!/usr/bin/env bash
# Starts the driver of the Python client with the installed wheel.
set -euo pipefail
cd "$(dirname "$0")/../../../.."

tests/python/build.sh >&2
export PYTHONPATH=$PWD/target/python/site:$PWD/target/tools/python PYTHONUTF8=1
exec python3 tests/tests/clients/drivers/python.py
