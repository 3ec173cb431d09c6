#!/usr/bin/env bash
# Runs a command beside a one-node Kubernetes, in network, mount, pid, ipc, uts and cgroup namespaces
# of its own. With their process 1 go all processes, mounts, links and rules.
#   tests/slow/kube/node/isolate.sh COMMAND…     (such as bash, to look around)
set -euo pipefail
cd "$(dirname "$0")/../../../.."

if [ "$(id -u)" -ne 0 ] || [ ! -e /sys/fs/cgroup/cpu/cpu.shares ]; then
  echo "the built-in cluster needs root and cgroups v1: name another one, such as KUBE_CONTEXT=kind-kind" >&2
  exit 1
fi
rm -rf target/kube-logs
mkdir -p target/kube-logs
state=$(mktemp -d "$PWD/target/kube-XXXXXX")
groups=()

clean_up() {
  jobs -pr | xargs -r kill -KILL
  for group in "${groups[@]}"; do
    for _ in {1..120}; do
      find "$group" -depth -type d -exec rmdir {} + 2>/dev/null && continue 2
      sleep 1
    done
    echo "cannot remove $group" >&2
    exit 1
  done
  rm -rf --one-file-system "$state"
}
trap clean_up EXIT

# Our cgroup lies below the caller's in each hierarchy, so the caller's limits still hold.
while IFS=: read -r _ controller path; do
  hierarchy=${controller#name=}
  group=/sys/fs/cgroup/${hierarchy:-unified}${path%/}/frontdesk-kube-$$
  mkdir "$group"
  groups+=("$group")
  case $controller in
    cpuset) for file in cpuset.cpus cpuset.mems; do cat "$group/../$file" >"$group/$file"; done ;;
    cpu) echo "${CPU_SHARES:-1024}" >"$group/cpu.shares" ;;
  esac
done </proc/self/cgroup

(
  for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
  exec unshare --net --mount --pid --ipc --uts --cgroup --fork --kill-child --mount-proc \
    tests/slow/kube/node/start.sh "$state" "$@"
) <&0 &
wait $!
