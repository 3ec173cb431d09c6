"""Breaks a real cluster in three ways. Each time, an alert must fire and lead to the cause.

There is only one visitor and one agent, because an outage is hardest to see on a quiet day.
"""

import asyncio
import contextlib
import json
import os
import shutil
import signal
import tempfile
import urllib.error
from pathlib import Path

import pytest
from deployments import Cluster, Stage, http_get
from prometheus import Prometheus

from frontdesk import Agent, Visitor
from frontdesk.schema import AgentStatus

#: Longer than the SLO allows, and shorter than the timeout of a statement.
STALL_SECONDS = 1.5
#: Limits each conversation, because the clients wait for a broken server without end.
TEST_SECONDS = 180


@pytest.fixture
def stage(request):
    folder = Path(tempfile.mkdtemp(prefix="alerts-"))
    # PostgreSQL runs as another user.
    folder.chmod(0o711)
    earlier_failures = request.session.testsfailed

    with Stage(folder, None) as stage:
        yield stage
    if request.session.testsfailed > earlier_failures:
        print(f"the logs are in {folder}")
    else:
        shutil.rmtree(folder)


@pytest.fixture
def cluster(stage):
    return Cluster(stage, gateways=1, agents=0)


def create_visitor(cluster):
    return Visitor(cluster.targets[0], site_key=cluster.ready["siteKey"])


def create_agent(cluster):
    account = cluster.accounts("agent")[0]
    login = {"email": account["email"], "password": account["password"]}
    return Agent(cluster.targets[0], site=cluster.ready["site"], **login)


def find_log_lines(cluster, event):
    processes = json.loads((cluster.data / "processes.json").read_text())
    return [
        line
        for process in processes
        for line in Path(process["log"]).read_text().splitlines()
        if event in line
    ]


def test_broken_table(stage, cluster):
    token = cluster.sign_in(cluster.accounts("administrator")[0])
    prometheus = Prometheus(stage, cluster)
    assert not prometheus.list_firing_alerts()

    cluster.sql("ALTER TABLE customers RENAME TO lost_customers")
    for _ in range(5):
        with pytest.raises(urllib.error.HTTPError, match="503"):
            http_get(f"{cluster.targets[0]}/v1/customers", token)

    prometheus.wait_for_alert("FrontdeskOperationFails", operation="ListCustomers")
    alert = prometheus.wait_for_alert("FrontdeskApiFails", severity="critical")
    words, series = prometheus.follow_runbook(alert)
    assert words.startswith("An SQL statement fails")
    assert "select_customers" in [labels["operation"] for labels in series]
    assert any(
        "customers" in line and "does not exist" in line
        for line in find_log_lines(cluster, "desk.statement_failed")
    )
    assert prometheus.list_paging_slos() == {"api"}


def test_stopped_routing(stage, cluster):
    prometheus = Prometheus(stage, cluster)

    async def wait_in_vain():
        async with create_agent(cluster) as agent, create_visitor(cluster) as visitor:
            await agent.set_status(AgentStatus.ONLINE)
            await visitor.start("Is anybody there?")
            wait = prometheus.wait_for_alert
            return await asyncio.to_thread(wait, "FrontdeskOffersFail", severity="critical")

    cluster.stop_process("routing-1", signal.SIGKILL)
    alert = asyncio.run(asyncio.wait_for(wait_in_vain(), TEST_SECONDS))

    words, series = prometheus.follow_runbook(alert)
    assert "have no running owner" in words
    assert series == [{"shard_role": "routing"}]
    assert prometheus.list_paging_slos() == {"offers"}


@contextlib.contextmanager
def stall_postgres(cluster):
    """Freezes all processes of the server, as a stalling disk or a CPU limit would."""
    pids = [cluster.postgres_pid, *cluster.sql("SELECT pid FROM pg_stat_activity").split()]

    def send_to_all(signal_number):
        for pid in pids:
            # The connection that has listed them is gone.
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal_number)

    send_to_all(signal.SIGSTOP)
    try:
        yield
    finally:
        send_to_all(signal.SIGCONT)


def test_slow_postgres(stage, cluster):
    prometheus = Prometheus(stage, cluster)

    async def write_while_postgres_is_slow():
        async with create_visitor(cluster) as visitor:
            chat = await visitor.start("This one is fast.")
            for number in range(8):
                with stall_postgres(cluster):
                    acknowledgement = chat.send(f"This is slow message {number}.")
                    await asyncio.sleep(STALL_SECONDS)
                await acknowledgement

    asyncio.run(asyncio.wait_for(write_while_postgres_is_slow(), TEST_SECONDS))

    alert = prometheus.wait_for_alert("FrontdeskMessagesFail", severity="critical")
    words, _ = prometheus.follow_runbook(alert)
    assert words.startswith("The database is slow")
    assert prometheus.list_paging_slos() == {"messages"}
