#!/usr/bin/env bash
# Installs everything that the tests need and that is missing.
set -euo pipefail
cd "$(dirname "$0")/.."

# Debian puts pgbouncer there.
PATH=$PATH:/usr/sbin
needs=(chromium=chromium faketime=faketime redis-server=redis-server pgbouncer=pgbouncer python3=python3 pip3=python3-pip)
needs+=(go=golang-go javac=default-jdk-headless)
# Debian does not put PostgreSQL's server programs on the PATH.
compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || needs+=(postgres=postgresql)
# The handbook has an example in PHP.
needs+=(php=php-cli)
tests/need.sh "${needs[@]}"
tests/need-mail-server.sh

tests/install.sh cargo chart corpus python s3
tests/python/build.sh
# Go compiles its standard library at the first use. Here, that overlaps with the Rust build.
go build -o /dev/null proto/clients/go/chat.go
cd tests/browser
if ! cmp -s package-lock.json node_modules/.installed; then
  npm ci --no-audit --no-fund
  cp package-lock.json node_modules/.installed
fi
