#!/usr/bin/env bash
# Installs the Debian packages of missing programs or files. This is the only place that uses sudo.
# Without apt, it prints which packages to install.
#   tests/tools/need.sh [PROGRAM=PACKAGE | /PATH/WITH/*=PACKAGE]…
set -euo pipefail

missing=()
for need in "$@"; do
  command -v "${need%=*}" >/dev/null || compgen -G "${need%=*}" | grep -q ^/ || missing+=("${need#*=}")
done
[ ${#missing[@]} -eq 0 ] && exit
if ! command -v apt-get >/dev/null || { [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; }; then
  echo "install these packages and run again: ${missing[*]}" >&2
  exit 1
fi
[ "$(id -u)" -eq 0 ] || exec sudo "$0" "$@"
echo "installing ${missing[*]}"

# Each test starts its own servers. Debian starts none while this program answers 101.
policy=/usr/sbin/policy-rc.d
if [ ! -e $policy ]; then
  printf '#!/bin/sh\nexit 101\n' >$policy
  chmod +x $policy
  trap 'rm $policy' EXIT
fi
if [[ " ${missing[*]} " == *" postfix "* ]]; then
  echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections
fi
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
# These servers must not start with the machine either.
for package in "${missing[@]}"; do
  case $package in postfix | dovecot-* | opendmarc | prometheus) update-rc.d "${package%-*}" disable >/dev/null 2>&1 || true ;; esac
  [ "$package" != clamav-daemon ] || systemctl disable clamav-daemon.service clamav-daemon.socket clamav-freshclam >/dev/null 2>&1 || true
done
