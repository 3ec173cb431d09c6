#!/usr/bin/env bash
# Runs a command with the binaries of the upgrade test in target/upgrade-test. `old` is this build or
# $OLD, `new` has the feature next-format, and the test replaces `frontdesk` with either.
set -euo pipefail
cd "$(dirname "$0")/../../.."

folder=$PWD/target/upgrade-test
tests/tools/build-variant.sh frontdesk-node/next-format "$folder"
mv "$folder/frontdesk" "$folder/new"
cp "${OLD:-target/debug/frontdesk}" "$folder/old"
ln "$folder/old" "$folder/frontdesk"
FRONTDESK_TEST_BINARY=$folder/frontdesk exec "$@"
