#!/usr/bin/env bash
# Tests the chart on a real Kubernetes. tests/README.md lists the variables. Arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests/kube/tools.sh
export PATH=$PATH:$PWD/target/tools/kube/bin
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$PWD/target/tools/chart
steps=${STEPS:-test}
tests=(python3 -m pytest -p no:cacheprovider --exitfirst --verbose --tb=short tests/kube -k "${steps// / or }" "$@")
[ "${KUBE_CONTEXT:-}" ] || exec tests/kube/node/isolate.sh "${tests[@]}"

# The printed commands name no context, so they get a file with only this one.
config=$(mktemp)
trap 'rm "$config"' EXIT
kubectl config view --minify --flatten --context "$KUBE_CONTEXT" >"$config"
KUBECONFIG=$config "${tests[@]}"
