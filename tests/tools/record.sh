#!/usr/bin/env bash
# make record WHAT=NAME makes committed files again:
#
#   pictures      the pictures of the README and the handbook, and the app's icons
#   samples       what a version stores, with ARGS=VERSION (tests/stored/README.md)
set -euo pipefail
cd "$(dirname "$0")/../.."

prepare() { # needs…
  python3 -B tests/tools/runner --install "$@"
  make --no-print-directory pages
  tests/tools/cargo-build.sh dev --bins --tests
}

case $1 in
  pictures)
    prepare pictures
    FRONTDESK_BIN=$PWD/target/debug/frontdesk node tests/browser/pictures/main.mjs
    pngquant --force --nofs --ext .png services/docs/pictures/*.png
    ;;
  samples)
    prepare databases s3 python-client messengers xz
    tests/stored/record.sh "${2:?name the version: make record WHAT=samples ARGS=0.2}"
    ;;
  *)
    sed -nE '2,/^set/s/^# ?//p' "$0"
    [ "$1" = --help ] || exit 2
    ;;
esac
