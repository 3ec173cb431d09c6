#!/usr/bin/env bash
# Records what the debug build stores, in tests/stored/VERSION. It records each version only once.
#   tests/stored/record.sh VERSION
set -euo pipefail
cd "$(dirname "$0")/../.."

version=${1:-}
if [[ ! $version =~ ^[0-9]+\.[0-9]+$ ]]; then
  echo "name the version with two numbers: make record WHAT=samples ARGS=0.2" >&2
  exit 2
fi

# The schema is written last, so its file tells a finished recording from a failed one. The history
# also counts, because deleting the file must not open a released version to a second recording.
folder=tests/stored/$version
schema=$folder/schema.binpb.gz
if [ -e "$schema" ] || git cat-file -e "HEAD:$schema" 2>/dev/null; then
  echo "version $version is already recorded, and its samples must stay as they are" >&2
  exit 2
fi

mkdir -p "$folder/values"
rm -f "$folder"/{machine,cluster}.tar.xz
FRONTDESK_BIN=$PWD/target/debug/frontdesk \
  PYTHONPATH=tests/support/python:target/python/site:target/tools/python:target/tools/channels \
  python3 -B tests/server/python/stored_folder.py "$folder"
PYTHONPATH=tests/support/python:target/python/site:target/tools/python \
  python3 -B tests/cluster/interface/record.py "$folder/interface.txt" target/debug/frontdesk .
NEW_STORED_SAMPLES=$PWD/$folder tests/tools/nextest.sh --bins --tests -E 'test(stored_samples)'
node_modules/.bin/buf build proto --exclude-source-info -o "$schema"
