#!/usr/bin/env bash
# Pushes the image and the chart to $REGISTRY, and attaches all files to a release on GitHub.
# It signs them with the workflow's identity through Sigstore, so there is no key to keep or to lose.
# The folder has the files of both architectures. Sign in to the registry and to `gh` first.
#   .ci/release/publish.sh TAG FOLDER_OF_PACKAGES
set -euo pipefail
cd "$(dirname "$0")/../.."
source .ci/release/common.sh

tag=$1
packages=$2
image=${REGISTRY:?name the registry, such as images.example/shop}/frontdesk:$version
[ "$tag" = "v$version" ] || { echo "the tag is $tag, but Cargo.toml has the version $version" >&2; exit 1; }
sed -n "/^## $version ([0-9]/,/^## /{/^## /!p}" CHANGELOG.md >"$scratch/notes.md"
[ -s "$scratch/notes.md" ] || { echo "CHANGELOG.md needs the heading '## $version (DATE)'" >&2; exit 1; }
# `make verify` passes without the database of security advisories, but a release must not.
tests/lint/deny.sh --strict
tests/tools/install.sh release
tests/tools/install.sh cosign
PATH=$PWD/target/tools/cosign/bin:$PATH

# This comes first, so that a run which cannot sign publishes nothing.
write_checksums "$packages"
cosign sign-blob --yes --bundle "$packages/SHA256SUMS.sigstore.json" "$packages/SHA256SUMS"

# Somebody could move a tag after the push, so each later step names the digest that was pushed.
manifests=()
for platform in amd64 arm64; do
  mkdir "$scratch/$platform"
  tar -xf "$packages/frontdesk-$version-linux-$platform.oci.tar" -C "$scratch/$platform"
  pushed=$(crane push "$scratch/$platform" "$image-$platform")
  manifests+=("--manifest=$pushed")
done
index=$(crane index append --tag "$image" "${manifests[@]}")
cosign sign --yes --recursive "$index"

helm push "$packages/frontdesk-$version.tgz" "oci://$REGISTRY/charts" 2>&1 | tee "$scratch/chart.txt"
chart_digest=$(sed -n 's/^Digest: //p' "$scratch/chart.txt")
cosign sign --yes "$REGISTRY/charts/frontdesk@${chart_digest:?helm has printed no digest}"

gh release create "$tag" --verify-tag --title "Frontdesk $version" --notes-file "$scratch/notes.md" "$packages"/*
