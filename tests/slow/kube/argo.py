"""Syncs the chart by the rules of Argo CD. It renders without a cluster, and knows no install or upgrade."""

import json
import time

import yaml

from release import HELM, KUBECTL, run, wait_for_rollout, wait_until

RENDER = f"{HELM} template frontdesk charts/frontdesk -f my-values.yaml -f gitops.yaml"
PRE_SYNC = {"pre-install", "pre-upgrade"}
POST_SYNC = {"post-install", "post-upgrade"}


def read_annotation(resource, name):
    return resource["metadata"].get("annotations", {}).get(f"helm.sh/{name}", "")


def read_wave(resource):
    return int(resource["metadata"].get("annotations", {}).get("argocd.argoproj.io/sync-wave", 0))


def run_hook(hook):
    job = f"job/{hook['metadata']['name']}"
    read_conditions = f"{KUBECTL} get {job} -o jsonpath={{.status.conditions[*].type}}"

    run(f"{KUBECTL} delete {job} --ignore-not-found; {KUBECTL} create -f -", json.dumps(hook))
    wait_until(f"{job} ends", lambda: {"Complete", "Failed"} & set(run(read_conditions).split()))
    assert "Complete" in run(read_conditions), run(f"{KUBECTL} logs {job}")
    run(f"{KUBECTL} delete {job}")


def run_phase(objects, events):
    hooks = [resource for resource in objects if events & set(read_annotation(resource, "hook").split(","))]
    for hook in sorted(hooks, key=lambda hook: int(read_annotation(hook, "hook-weight"))):
        run_hook(hook)


def start_sync(options=""):
    """Runs the phases PreSync and Sync. Returns all objects."""
    objects = list(filter(None, yaml.safe_load_all(run(f"{RENDER} {options}"))))
    run_phase(objects, PRE_SYNC)

    resources = [resource for resource in objects if not read_annotation(resource, "hook")]
    for index, wave in enumerate(sorted(set(map(read_wave, resources)))):
        # Argo CD pauses between two waves.
        time.sleep(2 if index else 0)
        items = [resource for resource in resources if read_wave(resource) == wave]
        run(f"{KUBECTL} apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    return objects


def sync(options=""):
    objects = start_sync(options)
    wait_for_rollout()
    run_phase(objects, POST_SYNC)
