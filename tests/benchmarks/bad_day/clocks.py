"""Clocks that jump by an hour. libfaketime gives each process a clock of its own."""

import time

from deployments import Cluster, OneProcess, expect, replace_file, run, wait_until
from load import Load

ROLES = ["gateway", "sessions", "queueing", "routing", "desk", "courier"]
OFFSET_METRIC = "frontdesk_clock_offset_seconds"


class FakeClocks:
    def __init__(self, stage):
        self.folder = stage.folder
        self.library = run("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD").stdout.strip()

    def environment_of(self, name):
        self.set_error([name], 0)
        return {
            "LD_PRELOAD": self.library,
            "FAKETIME_TIMESTAMP_FILE": str(self.folder / f"{name}.clock"),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "NO_FAKE_STAT": "1",
        }

    def set_error(self, names, hours):
        for name in names:
            replace_file(self.folder / f"{name}.clock", f"{hours:+}h\n")


def wait_for_offset(deployment, name, hours):
    """Waits until the process finds its machine's clock this far from the time that it uses."""
    has_offset = lambda: abs(deployment.sum_metric(OFFSET_METRIC, name) - hours * 3600) < 60
    wait_until(f"{name} reports a clock offset of {hours} h", has_offset)


def clock_of_each_role(stage):
    """the clock of each role in turn jumps 1 h forwards, then 1 h behind"""
    clocks, cluster = FakeClocks(stage), Cluster(stage)
    cluster.restart_all(clocks.environment_of)
    load = Load(stage, cluster)
    for name in [cluster.find_leader()[0], *(f"{role}-1" for role in ROLES)]:
        for hours in [1, -1]:
            clocks.set_error([name], hours)
            wait_for_offset(cluster, name, hours)
            time.sleep(3)
        clocks.set_error([name], 0)
        expect(cluster.has_logged("clock.system_time_ignored", name), f"{name} did not log its wrong clock")
    load.wait_for_recovery()
    expect(not cluster.has_logged("clock.jumped"), "the cluster followed a single wrong clock")
    return load.finish("the process ignores its clock and logs `clock.system_time_ignored`; offers go on")


def play_lasting_jumps(stage, deployment, clocks):
    load = Load(stage, deployment)
    for hours, jump in [(1, 1), (0, -1)]:
        clocks.set_error(deployment.processes, hours)
        for offset in [jump, 0]:
            for name in deployment.processes:
                wait_for_offset(deployment, name, offset)
        if jump > 0:
            time.sleep(10)
    load.wait_for_recovery()
    expect(deployment.has_logged("clock.jumped"), "no process logged the jump")
    return load.finish("Frontdesk follows each jump after 30 s and logs `clock.jumped`; offers go on")


def all_clocks(stage):
    """all clocks of a cluster jump 1 h forwards, and later back"""
    clocks, cluster = FakeClocks(stage), Cluster(stage)
    cluster.restart_all(clocks.environment_of)
    return play_lasting_jumps(stage, cluster, clocks)


def clock_of_one_process(stage):
    """the clock of a single machine jumps 1 h forwards, and later back"""
    clocks = FakeClocks(stage)
    return play_lasting_jumps(stage, OneProcess(stage, env=clocks.environment_of("server")), clocks)
