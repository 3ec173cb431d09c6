#!/usr/bin/env bash
# Checks the dependencies against deny.toml. It says so if it has to skip a check, and `make verify`
# repeats that at its end. With --strict it fails instead, because a release must not skip any.
#   tests/lint/deny.sh [--strict]
set -euo pipefail
cd "$(dirname "$0")/../.."

case "$*" in
  "") strict= ;;
  --strict) strict=yes ;;
  *) echo "usage: $0 [--strict]" >&2 && exit 2 ;;
esac

tests/tools/install.sh cargo
deny=target/tools/cargo/bin/cargo-deny

"$deny" --all-features check --hide-inclusion-graph licenses bans sources
# The database of advisories is a Git repository that not every machine can fetch.
if fetch_output=$("$deny" fetch db 2>&1); then
  "$deny" --all-features check --hide-inclusion-graph advisories
elif [ "$strict" ]; then
  echo "$fetch_output" >&2
  echo "cannot check security advisories, because their database cannot be fetched" >&2
  exit 1
else
  echo "SKIPPED: security advisories, because their database cannot be fetched"
fi
