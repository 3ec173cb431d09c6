#!/usr/bin/env bash
# Tests each channel against a fake of its platform, with $FRONTDESK_BIN or target/debug/frontdesk.
# Arguments are passed to pytest. Only `-m kills` runs the slow test that kills couriers.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/install.sh channels
export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/target/tools/channels
exec python3 -m pytest -p no:cacheprovider tests/channels "$@"
