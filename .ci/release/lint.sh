#!/usr/bin/env bash
# Checks the workflows and the scripts of a release.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/tools/install.sh release
PATH=$PWD/target/tools/release/bin:$PATH
actionlint
shellcheck -x .ci/release/{build,image,lint,pack,pin,publish}.sh .ci/release/debian/p* charts/install-locally.sh
