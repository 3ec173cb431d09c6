#!/usr/bin/env bash
# Measures Frontdesk on this machine and prints a table:
#
# - one process: CPU time per delivered message at full load (median of several runs), latency at
#   5,000 messages per second, memory of an idle connection and of a live conversation
# - CPU time per message over the HTTP fallback, beside WebSockets
# - clusters with 1, 2 and 4 owners: CPU time per delivered message, including Redis and PostgreSQL
# - latency while all shards move to other processes
# - reservations of agents' slots by three voters, and rounds of matching
# - a change of shift in a cluster whose Raft leader is killed
#
# It stops everything that it has started.
#
#   RUNS=3         runs of the scenario with full load
#   PORT=0         port of the server; 0 uses a free one
#   PROFILE=dist   cargo profile to measure; use another one only to test this script
#   SHIFT=         agents, conversations, seconds for signing in, and seconds for each chat
#   RESULTS=       folder in which the results (JSON) are kept
set -euo pipefail
cd "$(dirname "$0")/.."

runs=${RUNS:-3}
work=$(mktemp -d)
# When this script runs as root, PostgreSQL runs as another user, who must be able to enter.
chmod 711 "$work"
results=${RESULTS:-$work/results}
mkdir -p "$results"
server=
stop() {
  [ -z "$server" ] || { kill "$server" 2>/dev/null && wait "$server" 2>/dev/null; } || true
  server=
}
trap 'stop; rm -rf "$work"' EXIT

profile=${PROFILE:-dist}
# One command for all packages, because another set of packages would build everything again.
cargo build --profile "$profile" --locked --bins --examples \
  -p frontdesk-node -p frontdesk-loadtest -p frontdesk-presence -p frontdesk-core \
  -p frontdesk-tests
bin=target/${profile/#dev/debug}

# The load generator is one client that sends as much as hundreds of clients.
# The limits are raised and not lifted, so that the results include the time to count.
for limit in $("$bin/frontdesk" config | sed -n '/^\[gateway.limits]/,/^$/s/ = .*//p'); do
  export "FRONTDESK_GATEWAY__LIMITS__${limit^^}=1000000000000"
done
export FRONTDESK_LOG__LEVEL=error

start() { # command and arguments of frontdesk
  rm -rf "$work/data" "$work/ready"
  "$bin/frontdesk" "$@" --data "$work/data" --output json --extra-agents 10 >"$work/ready" &
  server=$!
  for _ in $(seq 600); do
    [ -s "$work/ready" ] && return
    sleep 0.1
  done
  echo "the server did not start" >&2
  exit 1
}

# Runs a scenario against a new server. The table shows verdicts other than "passed". The script
# ends only when a run could not take place.
run() { # scenario, name of the result, command of frontdesk and its arguments
  local scenario=$1 result=$2 code=0 targets
  shift 2
  start "$@"
  # A cluster prints all its gateways, a single process prints its address.
  targets=$(sed -n '1s/.*"gateways":\[\([^]]*\)\].*/\1/p' "$work/ready" | tr -d '"' | tr , ' ')
  targets=${targets:-$(sed -n '1s/.*"listen":"\([^"]*\)".*/\1/p' "$work/ready")}
  # shellcheck disable=SC2086 # one argument for each target
  "$bin/frontdesk-loadtest" run "loadtest/scenarios/$scenario.toml" \
    ${targets:+$(printf -- '--target %s ' $targets)} --accounts "$work/ready" \
    --server-pid "$server" --json "$results/$result.json" || code=$?
  [ "$code" -ne 1 ] || exit 1
  stop
}

fsync() { # microseconds for one 4 KiB write with fdatasync, mean of 200
  local from to
  from=$(date +%s%N)
  dd if=/dev/zero of="$work/fsync" bs=4096 count=200 oflag=dsync status=none
  to=$(date +%s%N)
  echo $(((to - from) / 200 / 1000))
}

dev=(dev --listen "127.0.0.1:${PORT:-0}")
machine="$(nproc) cores, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1),"
machine+=" Linux $(uname -r), synced 4 KiB write $(fsync) µs"
for n in $(seq "$runs"); do
  printf '\n-- saturate, run %s of %s\n' "$n" "$runs"
  run saturate "saturate-$n" "${dev[@]}"
done
printf '\n-- open-5k\n'
run open-5k open-5k "${dev[@]}"
printf '\n-- idle-connections\n'
run idle-connections idle-connections "${dev[@]}"
printf '\n-- live-conversations\n'
run live-conversations live-conversations "${dev[@]}"
for owners in 1 2 4; do
  printf '\n-- cluster, owners: %s\n' "$owners"
  run saturate "cluster-$owners" cluster up --base-port 0 --sessions "$owners"
done
printf '\n-- all shards move to other processes\n'
export LOADTEST_SIGNAL="$bin/frontdesk cluster signal --data $work/data"
run hand-off hand-off cluster up --base-port 0
printf '\n-- HTTP fallback\n'
FRONTDESK_TEST_BINARY="$PWD/$bin/frontdesk" "$bin/examples/transport_cost" "$runs" | tee "$work/fallback"
printf '\n-- reservations of three voters\n'
"$bin/examples/reservations"
printf '\n-- matching\n'
"$bin/examples/matching"
printf '\n-- change of shift, while the Raft leader is killed\n'
shifted=0
# shellcheck disable=SC2086 # one argument for each number
FRONTDESK_TEST_BINARY="$PWD/$bin/frontdesk" "$bin/examples/shift" ${SHIFT:-500 5000 20 5} || shifted=1

printf '\nmachine: %s\n' "$machine"
cat "$work/fallback"
python3 - "$results" "$runs" <<'PY'
import json, statistics, sys

folder, runs = sys.argv[1], int(sys.argv[2])
read = lambda name: json.load(open(f"{folder}/{name}.json"))
saturated = [read(f"saturate-{n}") for n in range(1, runs + 1)]
clusters = {n: read(f"cluster-{n}") for n in (1, 2, 4)}
open5k, idle, live = read("open-5k"), read("idle-connections"), read("live-conversations")
handoff = read("hand-off")

def median_and_range(values, unit=""):
    if None in values:
        return "not measured"
    median, low, high = statistics.median(values), min(values), max(values)
    return f"{median:,.1f} ({low:,.1f}–{high:,.1f}){unit}"

def seconds(report):
    period = report["measured_period"]
    return period["to_s"] - period["from_s"]

def server(report, key):
    return report["server"] and report["server"][key]

def latency(report, key):
    values = report["latencies"][key]
    return " / ".join(f"{values[p] / 1e3:.2f}" for p in ("p50_us", "p99_us", "p999_us")) + " ms"

def kib(value):
    return "not measured" if value is None else f"{value / 1024:.2f} KiB"

rows = [
    (f"full load, median of {runs} runs (lowest–highest)", ""),
    ("  server CPU per delivered message", median_and_range([server(r, "cpu_us_per_message") for r in saturated], " µs")),
    ("  delivered messages per second", median_and_range([r["counters"]["delivered"] / seconds(r) for r in saturated])),
    ("  CPUs used by the server", median_and_range([(server(r, "cpu_s") or 0) / seconds(r) for r in saturated])),
    ("  CPUs used by the load generator", median_and_range([r["generator"]["cores"] for r in saturated])),
    ("  CPU time given to other machines by the host", median_and_range([r["generator"]["stolen_cpu_share"] * 100 for r in saturated], " %")),
    ("latency at 5,000 messages per second, from the planned time, p50 / p99 / p99.9", ""),
    ("  until the acknowledgement", latency(open5k, "ack")),
    ("  until the arrival at the other person", latency(open5k, "receipt")),
    ("  delay of the load generator, included above", latency(open5k, "send_delay")),
    ("memory of an idle connection", kib(server(idle, "bytes_per_connection"))),
    ("memory of a live conversation with its connection", kib(server(live, "bytes_per_connection"))),
    ("cluster, CPU time of all its processes per delivered message", ""),
] + [
    (f"  with {n} owner{'s'[:n > 1]}", median_and_range([server(clusters[n], "cpu_us_per_message")], " µs"))
    for n in clusters
] + [("latency of the acknowledgement at 500 messages per second, p50 / p99 / p99.9", "")] + [
    (f"  {label}", latency(phase, "ack"))
    for label, phase in zip(("before", "while all shards move to other processes"), handoff["phases"])
]
width = max(len(name) for name, value in rows if value)
for name, value in rows:
    print(f"{name:<{width}}  {value}".rstrip())
reports = saturated + [open5k, idle, live] + list(clusters.values()) + [handoff]
for report in reports:
    if report["verdict"] != "passed":
        reasons = "; ".join(reason["text"] for reason in report["reasons"])
        print(f"{report['scenario']['name']}: {report['verdict']}: {reasons}")
sys.exit(0 if all(report["verdict"] == "passed" for report in reports) else 1)
PY
exit "$shifted"
