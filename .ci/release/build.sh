#!/usr/bin/env bash
# Builds the static binaries of a release for this machine's processor, into target/static.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Unlike glibc, musl resolves host names without loading a library.
target=$(uname -m)-unknown-linux-musl
tests/tools/need.sh musl-gcc=musl-tools
rustup target add "$target"
# cargo-auditable writes the list of crates into each binary, for the SBOM and for scanners.
export PATH=$PWD/target/tools/auditable/bin:$PATH
tests/tools/install.sh auditable

# Without mimalloc/override, SQLite would use the allocator of musl, which has one lock for all threads.
TARGET_CC=musl-gcc cargo auditable build --profile dist --locked \
  --target "$target" -p frontdesk-node -p frontdesk-loadtest --features mimalloc/override
mkdir -p target/static
cp "target/$target/dist/"{frontdesk,frontdesk-loadtest} target/static
if [[ $(readelf --dynamic target/static/*) == *NEEDED* ]]; then
  echo "the binaries in target/static need a shared library, but must be static" >&2
  exit 1
fi
