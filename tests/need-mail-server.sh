#!/usr/bin/env bash
# Installs Postfix and Dovecot, if they are missing, without starting them as services of the
# system. Each test starts its own (tests/src/mail_server).
set -euo pipefail
cd "$(dirname "$0")/.."

needs=(/usr/lib/postfix/sbin/master=postfix /usr/lib/dovecot/imap=dovecot-imapd)
[ -x "${needs[0]%=*}" ] && [ -x "${needs[1]%=*}" ] && exit
services=()
if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
  [ -x "${needs[0]%=*}" ] || services+=(postfix)
  [ -x /usr/sbin/dovecot ] || services+=(dovecot)
  echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections
  # Debian starts no service while this program answers 101.
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod +x $policy
    trap 'rm $policy' EXIT
  fi
fi
tests/need.sh "${needs[@]}"
for service in "${services[@]}"; do
  update-rc.d "$service" disable >/dev/null 2>&1 || true
done
