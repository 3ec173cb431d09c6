#!/usr/bin/env bash
# Tests the chart on a real Kubernetes. tests/README.md lists the variables. Arguments go to pytest.
set -euo pipefail
cd "$(dirname "$0")/../../.."

# A named cluster is tested with the user's own programs.
if [ -z "${KUBE_CONTEXT:-}" ] || ! hash kubectl helm 2>/dev/null; then tests/tools/install.sh kube; fi
tests/tools/install.sh go
export PATH=$PATH:$PWD/target/tools/kube/bin
# The harness starts its Jobs from this machine. The variant below also builds it.
if [ "${BINARIES:-}" ]; then
  LOADTEST_BIN=$(realpath "$BINARIES/frontdesk-loadtest")
  export LOADTEST_BIN
elif [ "${KUBE_CONTEXT:-}${PACKAGES:-}" ]; then
  tests/tools/cargo-build.sh dev --bin frontdesk-loadtest --test tidy
fi
target/tools/go/bin/go -C tests/slow/kube/ingress-nginx build -o "$PWD/target/ingress-nginx-check"
steps=${STEPS:-test}
tests=(tests/tools/pytest.sh --exitfirst --verbose --tb=short -k "${steps// / or }" "$@")
if [ -z "${KUBE_CONTEXT:-}" ]; then
  python3 tests/tools/runner --install kubernetes-node
  if [ "${PACKAGES:-}" ]; then
    cp "$PACKAGES"/*-"$(dpkg --print-architecture)".oci.tar target/image.oci.tar
  else
    [ "${BINARIES:-}" ] || tests/tools/build-variant.sh frontdesk-web/embed target/embedded
    .ci/release/image.sh "${BINARIES:-target/embedded}" target/image.oci.tar
  fi
  exec tests/slow/kube/node/isolate.sh "${tests[@]}"
fi

# The printed commands name no context, so they get a file with only this one.
config=$(mktemp)
trap 'rm "$config"' EXIT
kubectl config view --minify --flatten --context "$KUBE_CONTEXT" >"$config"
KUBECONFIG=$config "${tests[@]}"
