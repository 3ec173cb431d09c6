#!/usr/bin/env bash
# Checks the dependencies against deny.toml. Leaves a note for the summary of `make verify` if it
# skips a check.
set -euo pipefail
cd "$(dirname "$0")/.."

tests/install.sh cargo
deny=target/tools/cargo/bin/cargo-deny
note=target/skipped-checks.txt
rm -f "$note"

"$deny" --all-features check --hide-inclusion-graph licenses bans sources
# The database of advisories is a Git repository that not every machine can fetch.
if "$deny" fetch db >/dev/null 2>&1; then
  "$deny" --all-features check --hide-inclusion-graph advisories
else
  echo "SKIPPED: security advisories, because their database cannot be fetched" | tee "$note"
fi
