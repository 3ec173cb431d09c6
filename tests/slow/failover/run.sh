#!/usr/bin/env bash
# Tests a cluster on PostgreSQL under Patroni. Needs root. Arguments are passed to pytest.
#   ROUNDS=10                the number of failovers of each kind
#   BINARIES=target/debug    the folder with frontdesk and frontdesk-loadtest
set -euo pipefail
cd "$(dirname "$0")/../../.."

binaries=$(realpath "${BINARIES:-target/debug}")
export FRONTDESK_TEST_BINARY=$binaries/frontdesk LOADTEST_TEST_BINARY=$binaries/frontdesk-loadtest
export PYTHONPATH=$PWD/tests/benchmarks/bad_day

# All processes, addresses and mounts end with the namespaces. The shell stays to reap orphans.
exec unshare --net --ipc --pid --kill-child --mount-proc bash -ec '
  mkdir -p /run/netns
  mount -t tmpfs none /run/netns
  mount -t tmpfs none /dev/shm
  ip link set lo up
  tests/tools/pytest.sh -rP --tb=short "$@"
  exit' - "$@"
