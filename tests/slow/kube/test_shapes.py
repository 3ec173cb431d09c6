"""A release grows from one pod to a workload for each role, with the handbook's commands, while people chat.

Each step begins with the shape that the previous one has left. Alone, it installs that shape."""

import json
import os
import re
import time
from pathlib import Path

import pytest
import yaml

from release import (
    HELM, HERE, KUBECTL, OWNER, TABLE_ROWS, chatting, fetch, in_background, list_objects, pod_ids, pod_names,
    printed_blocks, run, uninstall, voter_pods,
)

REPOSITORY = HERE.parents[2]
HANDBOOK = (REPOSITORY / "services/docs/operate/kubernetes/shapes.md").read_text()
MAKE_KUBE, PRINT_LINK, FORWARD_PORT = printed_blocks("Try it")
CREATE_SECRETS, INSTALL_AND_TEST = printed_blocks("Install it for production")
[APPLY_VALUES] = printed_blocks("Apply a step", page=HANDBOOK)
[TO_NODES] = map(yaml.safe_load, printed_blocks("From one pod to three nodes", "yaml", HANDBOOK))
[TO_ROLES] = map(yaml.safe_load, printed_blocks("From nodes to separate Deployments", "yaml", HANDBOOK))

# One node with two cores must hold the nodes and the roles at once.
SMALL = yaml.safe_load((HERE / "my-values.yaml").read_text())
NODE_SIZE = {"nodes": {"resources": SMALL["presence"]["resources"]}}
NODES = TO_NODES | NODE_SIZE | {
    "moveFrom": "",
    "assistant": {"enabled": False},
    "redis": TO_NODES["redis"] | SMALL["redis"],
    "rollout": SMALL["rollout"],
    "presence": {"spread": SMALL["presence"]["spread"]},
    "gateway": {"drain": SMALL["gateway"]["drain"]},
}
ROLES = {key: value for key, value in NODES.items() if key not in NODE_SIZE} | {
    "shape": TO_ROLES["shape"],
    "postgres": TO_ROLES["postgres"],
    "presence": SMALL["presence"],
} | {role: SMALL[role] | {"replicas": 1} for role in ("sessions", "queueing", "routing", "desk", "courier", "gateway")}


def apply_values(values, command=APPLY_VALUES, fails=False):
    Path("shapes.yaml").write_text(yaml.safe_dump(values))
    return run(command.replace("my-values.yaml", "shapes.yaml"), fails=fails)


def run_sql(statement, database="frontdesk"):
    return run(f"kubectl -n frontdesk-engines exec deploy/postgres -- psql -U frontdesk -d {database} -Atc '{statement}'")


def last_pause_seconds():
    return float(TABLE_ROWS[-1].split("|")[4].split()[0])


def list_commands():
    return sorted(command for command, _ in pod_ids())


@pytest.fixture(scope="module", autouse=True)
def own_database():
    """The later steps expect an empty namespace, and an empty database."""
    run("kubectl -n frontdesk-engines rollout status deploy/postgres")
    run_sql("CREATE DATABASE shapes")
    url = os.environ["POSTGRES_URL"].rsplit("/", 1)[0]
    run(f"POSTGRES_URL={url}/shapes\n{CREATE_SECRETS}")
    yield
    print(run(f"{KUBECTL} get pods; {KUBECTL} logs -l app.kubernetes.io/component=move || true"))
    if run(f"{HELM} list --short"):
        uninstall()
    run(f"{KUBECTL} delete pvc --all; {KUBECTL} delete secret frontdesk-postgres frontdesk-redis")


@pytest.fixture(scope="module")
def single():
    """Returns the seconds that the README's command took, and its output."""
    assert f"```sh\n{MAKE_KUBE}```" in (REPOSITORY / "README.md").read_text()
    started_at = time.monotonic()
    output = run(f"cd '{REPOSITORY}'; {MAKE_KUBE}")
    return time.monotonic() - started_at, output


@pytest.fixture(scope="module")
def site(single):
    with in_background(FORWARD_PORT, "Forwarding"):
        form = {"token": run(PRINT_LINK).split("#setup=")[1].strip(), "siteName": "Shop", "origin": "https://shop.example"}
        created = json.loads(fetch("/v1/setup", form | OWNER | {"name": "Kim"}))
        assert "<html" in fetch("/demo/") and created["siteKey"] in fetch("/demo/config.json")


@pytest.fixture
def nodes():
    if not pod_names():
        apply_values(NODES, INSTALL_AND_TEST.splitlines()[0])
    elif pod_names("single"):
        apply_values(NODES | {"moveFrom": "single"})
        apply_values(NODES)


def test_one_pod(single, site, capsys):
    seconds, notes = single
    assert run(PRINT_LINK) == run(re.search(r"kubectl .* get secret .*\n.*", notes)[0]), "the notes print the same link"
    assert list_commands() == ["single"]
    assert not re.search('"level":"(WARN|ERROR)"', run(f"{KUBECTL} logs frontdesk-single-0"))

    with chatting("one pod"):
        metrics = run("kubectl get --raw /api/v1/namespaces/frontdesk/pods/frontdesk-single-0:9090/proxy/metrics")

    mebibytes = float(re.search(r"(?m)^process_resident_memory_bytes\S* (\S+)", metrics)[1]) / 2**20
    with capsys.disabled():
        print(f"\nOne pod was ready after {seconds:.0f} s, and uses {mebibytes:.0f} MiB.")
    # On a cluster of the user's, the command also builds the image.
    assert (seconds < 60 or os.environ.get("KUBE_CONTEXT")) and mebibytes <= 256


def test_move_to_nodes(site):
    server, move = pod_ids(), NODES | {"moveFrom": TO_NODES["moveFrom"]}
    assert "moveFrom: single" in apply_values(NODES, fails=True)
    assert "need the keys" in apply_values(move | {"encryption": {"existingSecret": {"name": "other"}}}, fails=True)
    run_sql("CREATE TABLE orders ()", "shapes")
    assert "is not empty" in apply_values(move, fails=True) + run(f"{KUBECTL} logs job/frontdesk-move-check")
    run_sql("DROP TABLE orders", "shapes")
    assert server == pod_ids()

    # Nobody can sign in during the copy. Live chats then return to their queue, so their agents' messages are rejected.
    with chatting("move from `single` to `nodes`", allowed_failures=("sign-ins failed", "rejected.count", "receipt.max")):
        started_at = time.monotonic()
        apply_values(move)
        move_seconds = time.monotonic() - started_at
        assert "The move is complete" in apply_values({"shape": "single"}, fails=True)
        apply_values(NODES)

    # This move stops the desk on purpose, so the minute that a message may take in the other steps begins after it.
    assert last_pause_seconds() < move_seconds + 60, TABLE_ROWS[-1]
    assert list_commands() == ["node"] * 3 and len(voter_pods()) == 3
    revision = json.loads(run(f"{HELM} status frontdesk -o json"))["version"]
    assert "does not read" in run(f"{HELM} rollback frontdesk 1", fails=True)
    run(f"{HELM} rollback frontdesk {revision}")
    with in_background(FORWARD_PORT, "Forwarding"):
        assert "token" in fetch("/v1/auth:signIn", OWNER)


def test_move_to_roles(nodes):
    run(INSTALL_AND_TEST.splitlines()[1])
    move = ROLES | NODE_SIZE | {"moveFrom": TO_ROLES["moveFrom"]}
    assert "moveFrom: nodes" in apply_values(ROLES, fails=True)

    with chatting("move from `nodes` to `roles`"):
        # The gateway finds no host, so the nodes must keep its role.
        apply_values(move | {"gateway": move["gateway"] | {"nodeSelector": {"disk": "none"}}}, APPLY_VALUES.split("--wait")[0] + "--no-hooks")
        assert "is available yet" in apply_values(ROLES, fails=True)
        apply_values(move)
        apply_values(ROLES)

    assert list_commands() == ["courier", "desk", "gateway", *["presence"] * 3, "queueing", "routing", "sessions"]
    assert len(voter_pods()) == 3 and len(list_objects("statefulsets")) == 1
    # Clients reconnect and shards move, as in any upgrade. A pod that was missed would take far longer.
    assert last_pause_seconds() < 5, TABLE_ROWS[-1]
