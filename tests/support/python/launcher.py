"""Starts the real Frontdesk for the tests in Python. It needs only the standard library."""

import json
import os
import subprocess
import threading
from contextlib import contextmanager, nullcontext

BINARY = os.environ.get("FRONTDESK_BIN")
# The binary would read other variables named FRONTDESK_… as settings.
ENVIRONMENT = {name: text for name, text in os.environ.items() if not name.startswith("FRONTDESK_")}
# All clients of a test come from one address, and hashing their passwords would slow it down.
FAST_ENVIRONMENT = ENVIRONMENT | {
    "FRONTDESK_GATEWAY__UNLIMITED_NETWORKS": '["127.0.0.1"]',
    "FRONTDESK_DESK__PASSWORD_COST__MEMORY_KIB": "64",
}
# Only a start that hangs reaches this limit.
START_SECONDS = 180


def start_frontdesk(arguments, environment, log=None, binary=BINARY, **options):
    """Runs `dev`, `serve` or `cluster up`, and returns the process and its ready message."""
    command = [binary, *map(str, arguments), "--output", "json"]
    with open(log, "ab") if log else nullcontext() as stderr:
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": stderr}
        process = subprocess.Popen(command, env=environment, **streams, **options)

    deadline = threading.Timer(START_SECONDS, process.terminate)
    deadline.start()
    try:
        for line in process.stdout:
            if b'"ready"' in line:
                return process, json.loads(line)
        raise ChildProcessError(f"{command} did not get ready\n{log.read_text() if log else ''}")
    except BaseException:
        stop_frontdesk(process)
        raise
    finally:
        deadline.cancel()


def stop_frontdesk(process):
    process.terminate()
    process.communicate()


@contextmanager
def run_frontdesk(arguments, environment, **options):
    """Yields the ready message."""
    process, ready = start_frontdesk(arguments, environment, **options)
    try:
        yield ready
    finally:
        stop_frontdesk(process)
