#!/usr/bin/env bash
# Writes the image as an OCI archive, without a container engine and without root.
# It has the layout of the Dockerfile's last stage: change both together.
#   .ci/release/image.sh FOLDER_OF_BINARIES ARCHIVE
set -euo pipefail
cd "$(dirname "$0")/../.."
source .ci/release/common.sh
require_embedded_pages "$1/frontdesk"
tests/tools/need.sh umoci=umoci strip=binutils /etc/ssl/certs/ca-certificates.crt=ca-certificates

files=$scratch/files
mkdir -p "$files"/{usr/local/bin,usr/share/{frontdesk,doc/frontdesk},etc/{frontdesk,ssl/certs},data,tmp}
for program in frontdesk frontdesk-loadtest; do
  strip -o "$files/usr/local/bin/$program" "$1/$program"
  # The binaries of a release need no library, but those of a debug build do.
  for library in $(ldd "$1/$program" 2>/dev/null | grep -o '/[^ ]*'); do
    install -D "$library" "$files$library"
  done
done
cp -r loadtest/scenarios "$files/usr/share/frontdesk"
cp LICENSE "$files/usr/share/doc/frontdesk"
# The machine's own bundle may include private authorities.
cat /usr/share/ca-certificates/mozilla/*.crt >"$files/etc/ssl/certs/ca-certificates.crt"
echo 'frontdesk:x:65532:65532::/:/sbin/nologin' >"$files/etc/passwd"
echo 'frontdesk:x:65532:' >"$files/etc/group"
echo '# Write your settings here, or set FRONTDESK_… variables.' >"$files/etc/frontdesk/cluster.toml"
pack_tar -f "$scratch/layer.tar" -C "$files" --mode=a+rX --exclude=./{data,tmp} .
tar --append -f "$scratch/layer.tar" -C "$files" --owner=65532 --group=65532 --numeric-owner ./{data,tmp}

image=$scratch/image:$version
label=--config.label=org.opencontainers.image
umoci init --layout "$scratch/image"
umoci new --image "$image"
umoci raw add-layer --image "$image" "$scratch/layer.tar"
umoci config --image "$image" --architecture "$architecture" \
  --config.user 65532:65532 --config.entrypoint frontdesk \
  --config.env PATH=/usr/local/bin --config.env FRONTDESK_CONFIG=/etc/frontdesk/cluster.toml \
  "$label.title=frontdesk" "$label.licenses=Apache-2.0" \
  "$label.version=$version" "$label.revision=$(git rev-parse HEAD || echo unknown)"
umoci gc --layout "$scratch/image"
pack_tar -f "$2" -C "$scratch/image" --mode=a+rX oci-layout index.json blobs
