#!/usr/bin/env bash
# Fails if the compiler or Clippy has a warning. Every debug build runs Clippy (see .cargo), and
# Cargo repeats the warnings of what it has compiled already, so this costs no second pass.
set -euo pipefail
cd "$(dirname "$0")/../.."

output=$(cargo build --locked --bins --tests --examples 2>&1) || { echo "$output" && exit 1; }
echo "$output"
! grep -q '^warning' <<<"$output"
