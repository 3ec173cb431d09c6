#!/usr/bin/env bash
# make bench WHAT=NAME [ARGS="…"] measures one of these. loadtest/README.md explains them.
#
#   sweep        every method and command at two sizes of a site, with the worst first
#   load         CPU time, latency and memory; ARGS="--only saturate", BASELINE=../old/target/release
#   team         a large team, idle sites, a traffic spike and scale-out; ARGS="--only cluster:1000"
#   many-sites   10,000 idle sites against one, and how fast they are created; ARGS="--sites 1000"
#   limit        whether find-limit agrees with itself, against servers with a CPU quota; needs root
#   packages     each client package against the raw protocol; ARGS="--only go"
#   lists        lists and reports of 1,000,000 conversations; ARGS="--conversations 100000"
#   micro        single parts, with criterion; ARGS="--bench search"
#   clicks       first loads and clicks, with 10,000 open and 1,000,000 resolved conversations
#   shift        2,000 agents sign in while 20,000 conversations wait and the Raft leader dies
#   relay        the memory of a Go back end that relays 10,000 chats; ARGS="-chats 1000"
#   import       100,000 conversations are imported beside live chats; ARGS="20000 intercom"
#   tables       10,000 and 100,000 customers are imported from CSV, to compare their CPU time
#   email        usual emails on their way in and out, and the CPU time and memory of one of 36 MB
#   inbox        opening a customer's inbox of 1,000 conversations, and the delay of a message in it
#   help-centre  the search and the pages of a help centre with 10,000 articles
#   channel      500 Telegram messages a second for 30 s; ARGS="500 30 cluster"
#   indexing     live chats while 5,000 sections are embedded; ARGS=MODEL_FOLDER
#   retention    SQLite's files after 120 days, with a retention of 30 days
#   move         100,000 conversations and 20,000 files move to a cluster; needs root
#   assistant    how often the assistant is right; DATA=FOLDER adds further questions
#   rivals       Frontdesk beside Socket.IO, Centrifugo, NATS JetStream and a minimal relay
#
# With ARGS=--record, those that frontdesk-bench runs store their figures in loadtest/results.toml.
#
#   documents    writes the tables and plots of loadtest/README.md from that file
#
# These search for bugs, for as long as you like:
#
#   attack       attacks on a local server, a minute each; ARGS="--seconds 10 --cluster bombs"
#   bad-day      full disks, failovers and moved clocks, all under load; ARGS=failover
#   soak         simulated clusters, and weeks at the desk; SEEDS=200 FIRST_SEED=1
#   fuzz         the decoders, under libFuzzer; ARGS="60 token voter-request" gives each 60 s
set -euo pipefail
cd "$(dirname "$0")/../.."

name=$1
shift
binaries=$(realpath -m "${BINARIES:-target/release}")
export FRONTDESK_TEST_BINARY=${FRONTDESK_TEST_BINARY:-$binaries/frontdesk}
export LOADTEST_TEST_BINARY=${LOADTEST_TEST_BINARY:-$binaries/frontdesk-loadtest}

install() { python3 -B tests/tools/runner --install "$@"; }
build() { if [ -z "${BINARIES:-}" ]; then make --no-print-directory build; fi; }
# Each chat has its own connection.
allow_many_files() { ulimit -n "$(ulimit -Hn)"; }

build_bench() {
  [ -n "${BENCH_BIN:-}" ] || cargo build --release --locked -p frontdesk-bench
  export BENCH_BIN=${BENCH_BIN:-$PWD/target/release/frontdesk-bench}
}

# The path stays relative, because a recorded result names its command.
run_bench() {
  build
  build_bench
  "$BENCH_BIN" "$name" "$@" --build "${BINARIES:-target/release}"
}

measure_assistant() {
  MODEL=${MODEL-$(tests/models/fetch-encoder.sh ibm-granite/granite-embedding-107m-multilingual)}
  read -ra sets <<<"${SETS:-}"
  MODEL=$MODEL cargo run --release --locked -p frontdesk-assistant --example assistant_bench -- "${DATA:-}" "${sets[@]}"
  [ -z "${SETS:-}" ] || return 0

  build
  install node-packages
  [ -z "${DATA:-}" ] || FRONTDESK_BIN=$binaries/frontdesk node tests/benchmarks/assistant/bench.mjs "$DATA"
  FRONTDESK_BIN=$binaries/frontdesk MODEL=$MODEL node tests/benchmarks/assistant/wordings.mjs
}

compare_with_rivals() {
  install databases rivals
  make --no-print-directory pages
  (cd loadtest/rivals/node && npm ci --no-audit --no-fund)
  cargo build --profile dist --locked -p frontdesk-node -p frontdesk-rivals
  target/dist/frontdesk-rivals --centrifugo target/tools/rivals/centrifugo \
    --nats-server target/tools/rivals/nats-server ${RESULTS:+--results "$RESULTS"} "$@"
}

case $name in
  limit | import | tables | email | inbox | help-centre | indexing) run_bench "$@" ;;
  load | team) run_bench "$@" ${BASELINE:+--build "$BASELINE"} ;;
  sweep | lists | channel | retention)
    install databases
    run_bench "$@"
    ;;
  packages)
    install python-client go-client maven
    make --no-print-directory pages
    tests/tools/go-client.sh --benchmark
    tests/tools/kotlin-client.sh --test-programs
    run_bench "$@"
    ;;
  documents) cargo run --locked -p frontdesk-bench -- documents ;;
  micro)
    build
    cargo bench --locked -p frontdesk-microbench "$@"
    ;;
  clicks)
    build
    build_bench
    install chromium
    allow_many_files
    FRONTDESK_BIN=${FRONTDESK_BIN:-$binaries/frontdesk} node --experimental-websocket tests/benchmarks/clicks/main.mjs "$@"
    ;;
  shift | attack)
    build
    allow_many_files
    cargo run --release --locked -p frontdesk-tests --example "$name" -- "$@"
    ;;
  relay)
    build
    install go-client
    tests/tools/go-client.sh go run ../../../tests/benchmarks/relay.go -server "$binaries/frontdesk" "$@"
    ;;
  move)
    build
    build_bench
    install chromium databases s3 mail-servers
    export CONVERSATIONS=${CONVERSATIONS:-100000} MESSAGES_EACH=${MESSAGES_EACH:-10}
    FRONTDESK_BIN=$binaries/frontdesk node tests/slow/move/move-to-cluster.test.mjs
    ;;
  assistant) measure_assistant ;;
  rivals) compare_with_rivals "$@" ;;
  bad-day)
    build
    install databases
    PYTHONPATH=tests/support/python python3 -B tests/benchmarks/bad_day "$@"
    ;;
  many-sites)
    build
    install databases
    PYTHONPATH=tests/support/python:tests/benchmarks/bad_day python3 -B tests/benchmarks/many_sites.py "$@"
    ;;
  soak)
    SIM_SEED_COUNT=${SEEDS:-200} SIM_FIRST_SEED=${FIRST_SEED:-$(date +%s)} cargo test --locked --test simulation
    ;;
  fuzz) tests/fuzz/run.sh "$@" ;;
  *)
    sed -nE '2,/^set/s/^# ?//p' "$0"
    [ "$name" = --help ] || exit 2
    ;;
esac
