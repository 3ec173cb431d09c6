#!/usr/bin/env bash
# Puts debug builds of both binaries, with one more Cargo feature, into a folder.
#   tests/tools/build-variant.sh PACKAGE/FEATURE FOLDER
#
# The variant replaces target/debug/frontdesk for a moment, so no other suite may run meanwhile.
set -euo pipefail
cd "$(dirname "$0")/../.."

# With a test among its targets, Cargo chooses the features of the tests, and so compiles no
# dependency again.
build() { tests/tools/cargo-build.sh dev --bin frontdesk --bin frontdesk-loadtest --test tidy "$@"; }

rm -rf "$2"
mkdir -p "$2"
build --features "$1"
cp target/debug/{frontdesk,frontdesk-loadtest} "$2"
# Cargo still has the normal binary, and only puts it back.
build
