"""Starts a real cluster that gets no traffic but one sign-in, and reads its series as the ServiceMonitor would."""

import contextlib
import json
import os
import tempfile
import urllib.request
from pathlib import Path

import chart
from launcher import run_frontdesk

SIZES = ["--sessions=1", "--gateways=1", "--queueing=1", "--routing=1"]


@contextlib.contextmanager
def start_cluster():
    """Yields its folder."""
    with tempfile.TemporaryDirectory() as folder:
        command = ["cluster", "up", "--base-port=0", "--data", folder, *SIZES]
        with run_frontdesk(command, {"PATH": os.environ["PATH"]}) as ready:
            sign_in(ready)
            yield Path(folder)


def sign_in(cluster):
    """A method has series only after its first call, because most of them are never used on a given day."""
    account = cluster["agents"][0]
    login = {"site": cluster["site"], "email": account["email"], "password": account["password"]}
    request = urllib.request.Request(
        f"{cluster['gateways'][0]}/v1/auth:signIn", json.dumps(login).encode(), {"content-type": "application/json"}
    )
    urllib.request.urlopen(request, timeout=30).close()


def scrape_cluster(folder):
    """The value of each series."""
    series = {}
    for process in json.loads((folder / "processes.json").read_text()):
        if process["kind"] not in chart.ROLES:
            continue

        target = f'namespace="{chart.NAMESPACE}",job="fd-frontdesk",role="{process["kind"]}",pod="{process["name"]}"'
        page = urllib.request.urlopen(f"http://{process['health']}/metrics", timeout=30).read().decode()
        for line in ["up 1", *page.splitlines()]:
            if line and not line.startswith("#"):
                selector, value = line.rsplit(" ", 1)
                name, _, labels = selector.rstrip("}").partition("{")
                series[f"{name}{{{labels}{',' if labels else ''}{target}}}"] = float(value)
    return series
