#!/usr/bin/env bash
# Records what the debug build stores, in tests/stored/VERSION. Never name a released version.
#   tests/stored/record.sh VERSION
set -euo pipefail
cd "$(dirname "$0")/../.."

folder=$PWD/tests/stored/${1:?name the version: make record WHAT=samples ARGS=0.2}
mkdir -p "$folder/values"
node_modules/.bin/buf build proto --exclude-source-info -o "$folder/schema.binpb.gz"
FRONTDESK_BIN=$PWD/target/debug/frontdesk PYTHONPATH=target/python/site:target/tools/python \
  python3 -B tests/server/python/stored_folder.py "$folder/folder.tar.xz"
NEW_STORED_SAMPLES=$folder tests/tools/nextest.sh --bins --tests -E 'test(stored_samples)'
