#!/usr/bin/env bash
# Installs what the named suites need and runs them, each even if an earlier one failed. Prints the
# time of each at the end, and "N passed, N failed" as the last line. tests/README.md describes them.
#   tests/run.sh [SUITE…]     without a name, those of `make test`; `ci` and `all` add to them
set -uo pipefail
cd "$(dirname "$0")/.."

usual_suites=(unit server simulation cluster pages python browser)
ci_suites=("${usual_suites[@]}" chart channels addresses harness features)
slow_suites=(seeds faults failover upgrade channel-kills mail-servers partitions full-disk attacks api on-call move sso relay models manuals recipes examples grpcurl packages kube benchmarks)
case "$*" in
  "") suites=("${usual_suites[@]}") ;;
  ci) suites=("${ci_suites[@]}") ;;
  all) suites=("${ci_suites[@]}" "${slow_suites[@]}") ;;
  *) suites=("$@") ;;
esac
for suite in "${suites[@]}"; do
  [[ " ${ci_suites[*]} ${slow_suites[*]} " == *" $suite "* ]] && continue
  echo "unknown suite $suite; choose from: ${ci_suites[*]} ${slow_suites[*]}" >&2
  exit 2
done

reports=$PWD/target/test-reports
rm -rf "$reports"
mkdir -p "$reports"
# Debian puts pgbouncer and ip there.
PATH=$PATH:/usr/sbin

# Runs a command and records its times and its exit code for tests/summary.py.
stage() { # name, command…
  local name=$1 started=$SECONDS code
  shift
  "$@"
  code=$?
  echo "$name $started $SECONDS $code" >>"$reports/stages"
  return $code
}

# The Rust tests of each suite, as filters of nextest.
declare -A filters=(
  [seeds]='test(/routing_beats_taking_turns|^known_bugs::|^same_seed|^faults::(spike_slows|same_seed)/)'
  [faults]='binary(cluster) & test(/^(faults|rolling_restart|shift_change|courier_kills|task_panics|unreliable_surroundings)::/)'
  [upgrade]='binary(cluster) & test(/^upgrade::/)'
  [mail-servers]='binary(single_server) & test(/::(answers_by_email|keys_and_sites|over_imap|own_mailboxes|portal|to_staff|to_visitors)::/) | binary(cluster) & test(/^email_team::/)'
  [addresses]='binary(single_server) & test(/_email::(impostors|limited_agents|readers|shared_addresses|undelivered)::/)'
  [partitions]='binary(cluster) & test(/^network_partitions::/)'
  [grpcurl]='binary(cluster) & test(/^grpcurl::/)'
  [full-disk]='binary(bad_input) & test(/^full_disk::/)'
  [manuals]='binary(single_server) & test(/^websites::real_manuals/)'
  [attacks]='binary(attack)'
  [harness]='binary(load_test)'
  [models]='test(/^real_model_tests::/)'
)
filters[simulation]="(binary(sim) | binary(week) | binary(linearizability)) - ${filters[seeds]}"
filters[unit]="not package(frontdesk-tests) - ${filters[seeds]} - ${filters[models]}"
join_filters() { for name in "$@"; do printf '(%s) | ' "${filters[$name]}"; done && echo 'none()'; }
# These two take what is left, so that no test belongs to no suite.
filters[cluster]="binary(cluster) - ($(join_filters "${!filters[@]}"))"
filters[server]="not ($(join_filters "${!filters[@]}"))"

# Property tests get the same inputs in each run, so that a commit's result can be repeated.
export FUZZ_SEED=${FUZZ_SEED:-1}
export PROPTEST_RNG_SEED=$FUZZ_SEED
# The default generator is slow without optimisation.
export PROPTEST_RNG_ALGORITHM=xs

# As in tests/build.sh, so that nothing is compiled again.
export RUSTC_WORKSPACE_WRAPPER=clippy-driver

# Most tests of whole processes wait for timers, so more of them run at once than there are cores.
nextest() { # report, arguments…
  # Suites run side by side, so each needs a folder of its own.
  local folder=${1%.xml} code=0
  mkdir -p "$folder"
  sed "s|^dir = .*|dir = \"$folder\"|" tests/nextest.toml >"$folder/nextest.toml"
  POSTGRES_TEMPLATE=$folder/postgres target/tools/cargo/bin/cargo-nextest nextest run --config-file "$folder/nextest.toml" \
    --test-threads $(($(nproc) * 2 + 1)) --locked --bins --tests "${@:2}" || code=$?
  mv "$folder"/*/junit.xml "$1"
  rm -rf "$folder"
  return $code
}

# Runs a function with the CPU time that all other processes leave. Linux first shares the CPU among
# sessions and cgroups, and `nice` only counts within each, so the function gets a session of its own.
in_spare_time() { # function, arguments…
  export -f "${1?}"
  setsid --wait nice -n 19 bash -c '
    echo $$ >"$0"
    [ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup
    "$@"
    code=$?
    rm "$0"
    exit $code' "$reports/session" "$@"
}
# Ctrl-C does not reach that session.
trap '[ ! -e "$reports/session" ] || kill -- "-$(<"$reports/session")"' EXIT

# The files of the suite `browser`. The suite `features` takes all others.
daily_work='/(access|accessibility|assistant|chat|composer|conversation|inbox|reconnect|settings-first-chat|widget-chat|widget-page|workspace)\.'

browser() ( # report, files…
  local report=$1
  shift
  cd tests/browser && FRONTDESK_BIN=$OLDPWD/target/debug/frontdesk node --test \
    --test-concurrency=$(($(nproc) + 1)) --test-timeout=600000 \
    --test-reporter=spec --test-reporter-destination=stdout \
    --test-reporter=junit --test-reporter-destination="$report" "$@"
)

run_suite() {
  local report=$reports/$1.xml
  case $1 in
    pages)
      node_modules/.bin/vitest run --reporter=default --reporter=junit --outputFile="$report" \
        proto/clients/typescript/src services/web/src
      ;;
    # It has no deadlines, so it takes the CPU time that the other light suites leave.
    chart) nice tests/chart/run.sh --junitxml="$report" ;;
    channels | api | failover | packages | kube) "tests/$1/run.sh" --junitxml="$report" ;;
    channel-kills) tests/channels/run.sh --junitxml="$report" -m kills ;;
    python) tests/python/run.sh --junitxml="$report" -k 'not http_example' ;;
    examples) tests/python/run.sh --junitxml="$report" -k http_example ;;
    browser) browser "$report" $(cd tests/browser && ls ./*.test.mjs | grep -E "$daily_work") ;;
    features) browser "$report" $(cd tests/browser && ls ./*.test.mjs | grep -vE "$daily_work") ;;
    on-call) LOCKED_SECONDS=300 browser "$report" push.test.mjs ;;
    move) browser "$report" move-to-cluster.mjs ;;
    sso) browser "$report" keycloak-sign-in.mjs ;;
    relay) browser "$report" call-relay.mjs ;;
    models)
      export -f nextest && tests/models/with-models.sh bash -c 'nextest "$@"' - \
        "$report" -E "${filters[models]}"
      ;;
    recipes) browser "$report" framework-recipes.mjs wordpress-recipe.mjs ;;
    benchmarks)
      CONVERSATIONS=1000 cargo test --locked --workspace --bench journal --bench matching \
        --bench reservations --bench search --bench transports &&
        nextest "$report" --workspace -E 'package(frontdesk-rivals)'
      ;;
    seeds)
      SIM_FIRST_SEED=2 SIM_SEED_COUNT=6 PROPTEST_CASES=256 PROPTEST_RNG_SEED=$RANDOM FUZZ_SEED=2 FUZZ_ROUNDS=1500 \
        in_spare_time nextest "$report" --profile seeds \
        -E 'binary(sim) | binary(week) | package(frontdesk-core) | test(/^seeded_fuzzing::|^tests::(proptests|crashes)::/)'
      ;;
    upgrade)
      tests/upgrade-builds.sh &&
        FRONTDESK_TEST_BINARY=$PWD/target/upgrade-test/frontdesk nextest "$report" -E "${filters[upgrade]}"
      ;;
    grpcurl) PATH=$PATH:$PWD/target/tools/grpcurl nextest "$report" -E "${filters[grpcurl]}" ;;
    rust) nextest "$report" -E "$(join_filters "${rust_suites[@]}")" ;;
    *) nextest "$report" -E "${filters[$1]}" ;;
  esac
}

run_in_turn() { for name in "$@"; do stage "$name" run_suite "$name"; done; }
start_together() { for name in "$@"; do stage "$name" run_suite "$name" &>"$reports/$name.log" & done; }
wait_and_print_logs() { wait && for name in "$@"; do cat "$reports/$name.log"; done; }

rust_suites=() light_suites=() spare_suites=() waiting_suites=() small_suites=() busy_suites=()
for suite in "${suites[@]}"; do
  case $suite in
    # They share one stage, so that simulations use the CPU while clusters wait.
    unit | server | simulation | cluster) rust_suites+=("$suite") ;;
    # Each uses one core at most, so they run side by side.
    pages | chart | python | channels | on-call) light_suites+=("$suite") ;;
    # It has no deadlines, so it takes the CPU time that all later suites leave.
    seeds) spare_suites+=("$suite") ;;
    # It mostly waits, so the small suites run beside it.
    failover) waiting_suites+=("$suite") ;;
    mail-servers | full-disk | api | move | sso | relay | manuals | recipes | examples | grpcurl | packages)
      small_suites+=("$suite")
      ;;
    *) busy_suites+=("$suite") ;;
  esac
done
[ ${#rust_suites[@]} -eq 0 ] || busy_suites=(rust "${busy_suites[@]}")

stage setup tests/setup.sh "${suites[@]}" &
stage build tests/build.sh
built=$?
if wait $! && [ $built -eq 0 ]; then
  start_together "${light_suites[@]}"
  wait_and_print_logs "${light_suites[@]}"

  start_together "${spare_suites[@]}"
  run_in_turn "${busy_suites[@]}"

  start_together "${waiting_suites[@]}"
  run_in_turn "${small_suites[@]}"
  wait_and_print_logs "${waiting_suites[@]}" "${spare_suites[@]}"
fi
skipped=$(printf '%s\n' "${ci_suites[@]}" "${slow_suites[@]}" | grep -vxF "${suites[@]/#/-e}")
[ -z "$skipped" ] || printf '\nskipped suites: %s\n' "${skipped//$'\n'/ }"
python3 tests/summary.py "$reports"
