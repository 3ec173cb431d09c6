#!/usr/bin/env bash
# Tests each channel against a fake of its platform, with $FRONTDESK_BIN or target/debug/frontdesk.
# Arguments are passed to pytest. Only `-m kills` runs the slow test that kills couriers.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/install.sh channels
# Shopify publishes the schema of its Admin API in this package.
export SHOPIFY_SCHEMA=$PWD/target/tools/channels/admin_2026-10.json.gz
[ -f "$SHOPIFY_SCHEMA" ] || (
  cd target/tools/channels
  archive=$(npm pack --silent --pack-destination "$PWD" @shopify/dev-mcp@1.16.0)
  tar xzf "$archive" --strip-components 3 "package/dist/data/${SHOPIFY_SCHEMA##*/}"
)
export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/target/tools/channels
exec python3 -m pytest -p no:cacheprovider tests/channels "$@"
