#!/usr/bin/env bash
# Pushes the image and the chart to $REGISTRY, and attaches all files to a release on GitHub.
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

for platform in amd64 arm64; do
  mkdir "$scratch/$platform"
  tar -xf "$packages/frontdesk-$version-linux-$platform.oci.tar" -C "$scratch/$platform"
  crane push "$scratch/$platform" "$image-$platform"
done
crane index append --tag "$image" --manifest="$image"-{amd64,arm64}
helm push "$packages/frontdesk-$version.tgz" "oci://$REGISTRY/charts"
write_checksums "$packages"
gh release create "$tag" --verify-tag --title "Frontdesk $version" --notes-file "$scratch/notes.md" "$packages"/*
