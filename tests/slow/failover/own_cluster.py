"""A cluster for a single test, on the loopback address, with its own PostgreSQL and Redis."""

import contextlib
import json
import urllib.error
import urllib.request

from deployments import Cluster, Stage


@contextlib.contextmanager
def start_own_cluster(stage, name):
    folder = stage.folder / name
    folder.mkdir(mode=0o711)
    with Stage(folder, stage.options) as own_stage:
        yield Cluster(own_stage, gateways=1)


def call_api(cluster, token, path, body=None):
    """Returns the status and the answer. A request with a body is a POST."""
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(f"{cluster.targets[0]}/v1/{path}", data, headers)
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
