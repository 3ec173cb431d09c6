#!/usr/bin/env bash
# Runs all recipes of proto/clients/recipes in a browser, and installs what WordPress needs.
set -euo pipefail
cd "$(dirname "$0")/.."

needs=(php=php-cli mariadb-install-db=mariadb-server)
# These packages contain no program that tests/need.sh could look for.
php -m 2>/dev/null | grep mysqli >/dev/null || needs+=(php-mysql=php-mysql)
[ -d /usr/share/wordpress ] || needs+=(wordpress=wordpress)
theme=twentytwentythree
[ -d /var/lib/wordpress/wp-content/themes/$theme ] || needs+=("$theme=wordpress-theme-$theme")
tests/need.sh "${needs[@]}"
tests/setup.sh
[ -n "${FRONTDESK_BIN:-}" ] || tests/build.sh

export FRONTDESK_BIN=${FRONTDESK_BIN:-$PWD/target/debug/frontdesk}
cd tests/browser
exec node --test --test-concurrency=1 recipes.test.mjs wordpress-recipe.mjs
