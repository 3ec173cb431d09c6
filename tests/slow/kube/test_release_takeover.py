"""A release whose voters have new volumes waits, until it is given the old database."""

import os

import pytest
from release import (
    HERE,
    KUBECTL,
    chatting,
    list_objects,
    printed_blocks,
    run,
    uninstall,
    wait_for_rollout,
    wait_until,
)
from test_shapes import CREATE_SECRETS, INSTALL_AND_TEST, NODES, ROLES, apply_values, run_sql

HANDBOOK = (HERE.parents[2] / "services/docs/operate/kubernetes/maintain.md").read_text()
IN_NODES, IN_ROLES = printed_blocks("Give a database to a new release", page=HANDBOOK)
INSTALL = INSTALL_AND_TEST.splitlines()[0]
ONE_VOTER = {"presence": ROLES["presence"] | {"replicas": 1, "initialVoters": 1}}
SHAPES = {"nodes": (NODES, IN_NODES), "roles": (ROLES | ONE_VOTER, IN_ROLES)}


@pytest.fixture(params=SHAPES)
def shape(request):
    database = f"takeover_{request.param}"
    run("kubectl -n frontdesk-engines rollout status deploy/postgres")
    run_sql(f"CREATE DATABASE {database}")
    run(f"POSTGRES_URL={os.environ['POSTGRES_URL'].rsplit('/', 1)[0]}/{database}\n{CREATE_SECRETS}")
    yield SHAPES[request.param]
    print(run(f"{KUBECTL} get pods"))
    uninstall()
    run(f"{KUBECTL} delete pvc --all; {KUBECTL} delete secrets --all")


def test_takeover(shape):
    values, take_over = shape
    apply_values(values, INSTALL)
    uninstall()
    run(f"{KUBECTL} delete pvc --all")

    apply_values(values, INSTALL.split("--wait")[0])
    desks = "-l frontdesk/runs-desk=true"
    read_log = f"{KUBECTL} logs {desks} --tail=-1 || true"
    wait_until("a desk says why it waits", lambda: "cluster.foreign_database" in run(read_log))
    wait_until(
        "all desks run",
        lambda: all(pod["status"]["phase"] == "Running" for pod in list_objects(f"pods {desks}")),
    )
    assert not any(
        pod["status"]["containerStatuses"][0]["ready"] for pod in list_objects(f"pods {desks}")
    )

    assert "now belongs to this cluster" in run(take_over)

    wait_for_rollout()
    with chatting(f"takeover of the database in the shape `{values['shape']}`"):
        pass
