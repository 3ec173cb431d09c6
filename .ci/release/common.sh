# Gives the scripts of a release their version, architecture and a temporary folder.
# They source this file in the root of the repository.

version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
architecture=$(dpkg --print-architecture)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
umask 022
export PATH=$PWD/target/tools/release/bin:$PATH

pack_tar() { tar --create --sort=name --owner=0 --group=0 --numeric-owner "$@"; }

write_checksums() (cd "$1" && sha256sum frontdesk* >SHA256SUMS)

# A debug build reads its pages from the checkout, so a package of it would have none. The name of
# the workspace's script has a hash of its contents, so this also finds a binary with outdated pages.
require_embedded_pages() { # binary
  local script
  script=$(grep -oE 'assets/index-[^"]+\.js' services/web/dist/index.html)
  grep -qF "$script" "$1" && return
  echo "$1 does not contain the current pages. Build it with make build or make dist." >&2
  exit 1
}
