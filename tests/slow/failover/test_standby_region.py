"""A region is lost under load, and its standby takes over by the steps of the handbook."""

import os
import re
import shlex
import shutil
import signal
import time
from urllib.parse import urlsplit

import pytest
from databases import DelayingProxy, expect_sound_conversations, start_replica
from deployments import FRONTDESK, REPOSITORY, Cluster, has_ended, run, wait_until
from load import Load

PAGE = (REPOSITORY / "services/docs/operate/standby-region.md").read_text()
PROMOTE, TAKE_OVER = re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)
# A reader who starts again sees messages and assignments twice, and the audit counts that too.
EFFECTS_OF_LOSS = {"lost", "undelivered", "wrong-seq", "duplicated", "two-agents"}
COUNT_EVENTS = "SELECT count(*) FROM events"


def prepare_standby(first, replica_url):
    standby = Cluster(first.stage, "standby", gateways=1)
    for name in standby.processes:
        standby.stop_process(name)
        shutil.rmtree(standby.data / name, ignore_errors=True)

    standby.edit_settings(standby.settings["postgres"]["url"], replica_url)
    both = [standby.settings, first.settings]
    standby.edit_settings(*(one["gateway"]["token_keys"][0]["secret"] for one in both))
    standby.edit_settings(*(one["encryption"]["secret"] for one in both))
    standby.ready = first.ready
    return standby


def lose_region(first, primary_url, replica_url, lag_seconds):
    """Only freezes its processes. Returns how many events the replica lacks."""
    wal_sender = int(first.sql("SELECT pid FROM pg_stat_replication", primary_url))
    if lag_seconds:
        os.kill(wal_sender, signal.SIGSTOP)
        time.sleep(lag_seconds)
    for process in first.processes.values():
        os.kill(process["pid"], signal.SIGSTOP)
    first.stop_process("gateway-1")

    def count_missing():
        return int(first.sql(COUNT_EVENTS, primary_url)) - int(first.sql(COUNT_EVENTS, replica_url))

    wait_until("the replica has caught up", lambda: lag_seconds or count_missing() == 0)
    missing = count_missing()
    os.kill(first.postgres_pid, signal.SIGQUIT)
    os.kill(wal_sender, signal.SIGKILL)
    return missing


def take_over(standby, replica_url):
    run("bash", "-ec", PROMOTE, env={"STANDBY_URL": replica_url})
    for name in standby.processes:
        standby.start_process(name)
    wait_until("it waits", lambda: standby.has_logged("cluster.foreign_database", "desk"))

    arguments = shlex.split(TAKE_OVER.replace("cluster.toml", str(standby.settings_file)))
    run(FRONTDESK, *arguments[1:])
    wait_until("the gateway is ready", lambda: standby.is_ready("gateway-1"))


def expect_old_processes_locked_out(first):
    """Their settings list the promoted database too."""
    writers = ["sessions-1", "desk-1", "courier-1"]
    for name, process in first.processes.items():
        if name != "gateway-1":
            os.kill(process["pid"], signal.SIGCONT)

    for name in writers:
        wait_until(f"{name} exits", lambda name=name: has_ended(first.processes[name]["pid"]))
        first.processes[name]["log"] = first.data / f"{name}-restarted.log"
        first.start_process(name)
    for name in writers:
        wait_until(f"{name} waits", lambda name=name: first.has_logged("foreign_database", name))


@pytest.mark.parametrize("lag_seconds", [0, 2])
def test_standby_takes_over_and_loses_only_the_lag(own_cluster, lag_seconds):
    first, stage = own_cluster, own_cluster.stage
    primary_url = first.settings["postgres"]["url"]
    replica_url = start_replica(stage, first)
    first.restart_all()
    standby = prepare_standby(first, replica_url)
    dns_name = DelayingProxy(stage, urlsplit(first.targets[0]).port)
    first.targets = [f"http://127.0.0.1:{dns_name.port}"]
    load = Load(stage, first)

    missing = lose_region(first, primary_url, replica_url, lag_seconds)
    began_at = time.monotonic()
    take_over(standby, replica_url)
    dns_name.server_port = urlsplit(standby.targets[0]).port
    print(f"ready {time.monotonic() - began_at:.1f} s after the first step; {missing} events lost")
    expect_old_processes_locked_out(first)

    load.stop()
    load.expect_service_at_end()
    violations = {
        kind: count for kind, count in load.result["audit"]["violations"].items() if count
    }
    print(f"{load.result['audit']['messages_acknowledged']} messages, violations: {violations}")
    if lag_seconds:
        # The violation `lost` also counts each reader who has noticed the loss.
        audit = load.result["audit"]
        assert 0 < audit["messages_acknowledged"] - audit["messages_read"] <= missing
        assert violations.keys() <= EFFECTS_OF_LOSS
    else:
        assert not violations
    expect_sound_conversations(standby)
