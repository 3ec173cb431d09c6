"""Runs the operator's commands beside one machine or a cluster, and kills its processes."""

import json
import os
import signal
import subprocess

import pytest
from harness import CLUSTER, ENVIRONMENT, wait_until

on_both_databases = pytest.mark.parametrize(
    "command", [("dev", "--empty"), CLUSTER], ids=["sqlite", "postgresql"]
)


def build_command(server, *words):
    settings = server.ready.get("settings")
    place = ["--config", settings] if settings else ["--data", server.folder / "data"]
    return [os.environ["FRONTDESK_BIN"], *words, *place]


def operate(server, *words, typed="", fails=False):
    command = build_command(server, *words)
    done = subprocess.run(command, env=ENVIRONMENT, input=typed, capture_output=True, text=True)
    assert bool(done.returncode) == fails, done.stdout + done.stderr
    return done.stderr if fails else done.stdout


def restart_role(server, role):
    if "settings" not in server.ready:
        server.restart()
        return

    def find_process():
        processes = json.loads((server.folder / "data/processes.json").read_text())
        return next(process for process in processes if process["kind"] == role)

    def is_ready():
        probe = ["curl", "--fail", "--silent", f"{find_process()['health']}/readyz"]
        return subprocess.run(probe, capture_output=True).returncode == 0

    pid = find_process()["pid"]
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: find_process()["pid"] not in (pid, None, 0) and is_ready())
