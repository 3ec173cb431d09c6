#!/usr/bin/env bash
# Runs a command with the binaries of the upgrade tests in target/upgrade-test. `released` is the last
# release, `current` is this build, and `next` also has the feature next-format. A test replaces
# `frontdesk` with any of them.
set -euo pipefail
cd "$(dirname "$0")/../../.."

folder=$PWD/target/upgrade-test
tests/tools/build-variant.sh frontdesk-node/next-format "$folder"
mv "$folder/frontdesk" "$folder/next"
cp target/debug/frontdesk "$folder/current"
cp target/tools/previous/frontdesk "$folder/released"
ln "$folder/current" "$folder/frontdesk"
FRONTDESK_TEST_BINARY=$folder/frontdesk exec "$@"
