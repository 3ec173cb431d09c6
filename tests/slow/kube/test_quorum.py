"""No upgrade, rollback or restart stops a second voter while one is down.

The release has the shape nodes, in which a lost quorum stops everything. It begins with the chart
of 0.1.0, which has no guard, but runs the current image."""

import json
import os

import pytest
import yaml
from release import (
    HELM,
    HERE,
    KUBECTL,
    UPGRADE,
    chatting,
    pod_ids,
    printed_blocks,
    run,
    uninstall,
    wait_for_rollout,
    wait_until,
)
from test_shapes import CREATE_SECRETS, INSTALL_AND_TEST, NODES, apply_values, run_sql
from voters import (
    count_ready_voters,
    keeping_quorum,
    list_voter_annotations,
    take_voter_down,
    wait_for_controller,
)

REPOSITORY = HERE.parents[2]
FIRST_RELEASE = "d986733e339371c5f166cc9b0b6507f78ac99240"
HANDBOOK = (REPOSITORY / "services/docs/operate/kubernetes/voters.md").read_text()
START_REPAIR, END_REPAIR = printed_blocks("Upgrade while a voter is down", page=HANDBOOK)


def change_voters(text):
    """An upgrade that replaces all voters."""
    return f"{UPGRADE} --set presence.podAnnotations.change={text}"


@pytest.fixture(scope="module", autouse=True)
def first_release():
    run("kubectl -n frontdesk-engines rollout status deploy/postgres")
    run_sql("CREATE DATABASE quorum")
    run(f"POSTGRES_URL={os.environ['POSTGRES_URL'].rsplit('/', 1)[0]}/quorum\n{CREATE_SECRETS}")
    run(
        f"mkdir released; git -C '{REPOSITORY}' archive {FIRST_RELEASE} charts | tar -x -C released"
    )

    version = yaml.safe_load(run("helm show chart charts/frontdesk"))["appVersion"]
    install = INSTALL_AND_TEST.splitlines()[0].replace("charts/", "released/charts/")
    apply_values(NODES | {"image": {"tag": version}}, install)
    yield
    print(run(f"{KUBECTL} get pods; {HELM} history frontdesk"))
    uninstall()
    run(f"{KUBECTL} delete pvc --all; {KUBECTL} delete secrets --all")


@pytest.fixture
def current_chart():
    run(f"{UPGRADE} --wait")


def test_quorum_in_upgrade():
    with chatting("rejected upgrade of the shape `nodes`, with a voter down"), keeping_quorum():
        take_voter_down(0)
        pods = pod_ids()

        assert "Not ready: frontdesk-presence-0." in run(change_voters("upgrade"), fails=True)

        assert pods == pod_ids()
        run(f"{KUBECTL} delete pod frontdesk-presence-0")


def test_quorum_in_repair():
    """With the handbook's commands, only the voter that is down gets the new values at first."""
    with keeping_quorum():
        take_voter_down(0)

        run(
            START_REPAIR.replace("--set ", "--set presence.podAnnotations.change=upgrade --set ", 1)
        )
        assert list_voter_annotations("change") == ["upgrade", None, None]
        assert "Set presence.repair to false" in run(UPGRADE, fails=True)

        run(END_REPAIR)
        assert list_voter_annotations("change") == ["upgrade"] * 3


def test_quorum_in_rollback():
    """It is rejected. Without its hooks it waits for the voter, although its chart has no guard."""
    run(f"{change_voters('upgrade')} --wait")
    revision = json.loads(run(f"{HELM} status frontdesk -o json"))["version"]

    with keeping_quorum():
        take_voter_down(1)
        assert "only 2 of 3 are ready" in run(f"{HELM} rollback frontdesk 1", fails=True)
        # Neither of these restarts a voter, so both pass.
        run(f"{HELM} rollback frontdesk {revision}; {UPGRADE}")

        run(f"{HELM} rollback frontdesk 1 --no-hooks")
        describe = f"{KUBECTL} describe statefulset/frontdesk-presence"
        wait_until("the rollout is held", lambda: "the rollout waits" in run(describe))
        run(f"{KUBECTL} delete pod frontdesk-presence-1")
        wait_for_rollout()
        assert list_voter_annotations("change") == [None] * 3


@pytest.mark.usefixtures("current_chart")
def test_quorum_beside_a_stopping_voter():
    """A node that is evicted stays ready for some seconds, and a rollout must not count on it."""
    with keeping_quorum():
        run(f"{KUBECTL} delete pod frontdesk-presence-0 --wait=false")
        run(f"{KUBECTL} wait pdb/frontdesk-presence --for=jsonpath={{.status.currentHealthy}}=2")
        run(f"{KUBECTL} rollout restart sts/frontdesk-presence")
        wait_for_rollout()


def test_quorum_without_a_budget():
    """No check precedes a restart with kubectl, so it stands for a voter that fails midway."""
    run(f"{UPGRADE} --set presence.podDisruptionBudget.enabled=false --wait")

    with keeping_quorum():
        take_voter_down(0)
        run(f"{KUBECTL} rollout restart sts/frontdesk-presence")
        wait_for_controller()

        run(f"{KUBECTL} delete pod frontdesk-presence-0")
        wait_for_rollout()


@pytest.mark.usefixtures("current_chart")
def test_quorum_after_a_failed_rollout():
    """Wrong values keep the last voter down. The next upgrade begins with it, so it passes."""
    with keeping_quorum():
        run(f"{UPGRADE} --no-hooks --set presence.nodeSelector.disk=none")
        wait_until("the last voter is down", lambda: count_ready_voters() == 2)
        run(f"{UPGRADE} --set presence.nodeSelector.disk=null --wait")
        wait_for_rollout()


def test_quorum_lets_surplus_voters_go():
    """The guard does not hold an upgrade that removes voters and replaces the others."""
    run(f"{UPGRADE} --set presence.replicas=5,postgres.maxConnections=250 --wait")

    run(f"{change_voters('fewer')},presence.replicas=3 --wait")

    wait_for_rollout()
    assert list_voter_annotations("change") == ["fewer"] * 3
