#!/usr/bin/env bash
# Tests the files of a release in $PACKAGES. Without it, packs and tests a debug build.
# Arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/../../.."

if [ -z "${PACKAGES:-}" ]; then
  PACKAGES=target/debug-packages
  tests/tools/build-variant.sh frontdesk-web/embed target/embedded
  .ci/release/pack.sh target/embedded $PACKAGES
fi
source .ci/release/common.sh

PACKAGES=$(realpath "$PACKAGES")
export PACKAGES VERSION=$version ARCHITECTURE=$architecture
export PYTHONPATH=$PACKAGES/frontdesk-$version-py3-none-any.whl
# The tests and their containers share a network of their own, which has only loopback.
unshare --net sh -c 'ip link set lo up && exec "$@"' - \
  tests/tools/pytest.sh --basetemp "$scratch/tests" --tb=short "$@"
