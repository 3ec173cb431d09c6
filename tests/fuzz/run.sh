#!/usr/bin/env bash
# Fuzzes the decoders with libFuzzer, which searches for inputs that reach new code.
#   tests/fuzz/run.sh [SECONDS_PER_TARGET [TARGET…]]
# An input that breaks a decoder is saved in target/fuzz/broken. It is also printed as a line to
# add to tests/fuzz/corpus/TARGET.txt. Inputs that reach new code are kept in target/fuzz/corpus.
set -uo pipefail
cd "$(dirname "$0")/../.."

seconds=${1:-60}
shift || true

tests/tools/need.sh g++=g++ && tests/tools/install.sh cargo || exit 1
# RUSTC_BOOTSTRAP lets the stable compiler use the address sanitizer. Without optimisation, only a
# fifth of the inputs would run.
(cd tests && RUSTC_WORKSPACE_WRAPPER= RUSTC_BOOTSTRAP=1 CARGO_PROFILE_DEV_OPT_LEVEL=1 CARGO_INCREMENTAL=0 \
  ../target/tools/cargo/bin/cargo-fuzz fuzz build --dev --features libfuzzer \
  --target-dir "$PWD/../target/fuzz" decoders) || exit 1
program=$(echo target/fuzz/*/debug/decoders)

seeds=target/fuzz/seeds
rm -rf "$seeds"
mkdir -p "$seeds" target/fuzz/{corpus,broken,logs}
all_targets=$(FUZZ_SEEDS=$seeds "$program") || exit 1

broken=0
for target in ${*:-$all_targets}; do
  mkdir -p "target/fuzz/corpus/$target"
  log=target/fuzz/logs/$target.log
  if FUZZ_TARGET=$target "$program" "target/fuzz/corpus/$target" "$seeds/$target" \
    "-max_total_time=$seconds" -max_len=8192 -timeout=5 -malloc_limit_mb=64 -rss_limit_mb=1024 \
    -use_value_profile=1 -dict="$seeds/$target.words" -artifact_prefix="target/fuzz/broken/$target-" \
    >"$log" 2>&1; then
    printf 'ok      %-22s %s\n' "$target" "$(grep -E '^#[0-9]+\s+DONE' "$log" | tr -s '\t ' ' ')"
  else
    broken=$((broken + 1))
    echo "BROKEN  $target: see $log"
    grep -vE '^(#|INFO|Running)' "$log" | head -n 20
    input=$(sed -nE 's/.*Test unit written to (.*)$/\1/p' "$log" | tail -n 1)
    if [ -n "$input" ]; then FUZZ_SHOW=$input "$program"; fi
  fi
done
[ $broken -eq 0 ]
