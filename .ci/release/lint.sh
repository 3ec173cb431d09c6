#!/usr/bin/env bash
# Checks the workflows. `make verify` checks the scripts.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/tools/install.sh release
PATH=$PWD/target/tools/release/bin:$PATH
actionlint
