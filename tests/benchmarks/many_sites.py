"""Measures what idle sites cost a cluster on PostgreSQL, and how fast the API creates them."""

import argparse
import json
import os
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from deployments import Cluster, Stage, wait_until

OPERATOR_KEY = "fdo_" + os.urandom(24).hex()
SETTINGS = {"FRONTDESK_DESK__OPERATOR_KEY": OPERATOR_KEY}
TEMPLATE = "{ queues: [{ name: orders, messaging: true }], default_queue: orders }"
PARALLEL_CALLS = 8
# The work of a start has ended by then.
SETTLING_SECONDS = 30
COUNTERS = {
    "statements a second": "frontdesk_sql_statements_total",
    "cores of Frontdesk": "process_cpu_seconds_total",
}


def create_site(cluster: Cluster, number: int) -> None:
    body = {"site": f"shop-{number}", "ownerEmail": "kim@seller.example", "template": TEMPLATE}
    headers = {"Authorization": f"Bearer {OPERATOR_KEY}", "Content-Type": "application/json"}
    url = f"{cluster.targets[0]}/v1/operator/sites"
    request = urllib.request.Request(url, json.dumps(body).encode(), headers)
    urllib.request.urlopen(request, timeout=60).close()


def measure_idle(cluster: Cluster, seconds: int) -> dict[str, float]:
    for name in cluster.processes:
        cluster.stop_process(name)
    began_at = time.monotonic()
    for name in cluster.processes:
        cluster.start_process(name, SETTINGS)
    wait_until("all are ready", lambda: all(map(cluster.is_ready, cluster.processes)))
    figures = {"seconds until ready": time.monotonic() - began_at}

    time.sleep(SETTLING_SECONDS)
    before = {name: cluster.sum_metric(series) for name, series in COUNTERS.items()}
    time.sleep(seconds)
    for name, series in COUNTERS.items():
        figures[name] = (cluster.sum_metric(series) - before[name]) / seconds
    return figures | {"MiB": cluster.sum_metric("process_resident_memory_bytes") / 2**20}


def compare(cluster: Cluster, sites: int, seconds: int) -> None:
    with_one = measure_idle(cluster, seconds)
    began_at = time.monotonic()
    with ThreadPoolExecutor(PARALLEL_CALLS) as pool:
        list(pool.map(lambda number: create_site(cluster, number), range(sites)))
    print(f"created {sites / (time.monotonic() - began_at):.1f} sites a second", flush=True)
    with_all = measure_idle(cluster, seconds)

    for name, alone in with_one.items():
        ratio = with_all[name] / alone
        print(
            f"{name}: {alone:.3f} with one site, {with_all[name]:.3f} with all ({ratio:.2f} times)"
        )
    print(f"KiB for an idle site: {(with_all['MiB'] - with_one['MiB']) * 1024 / sites:.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sites", type=int, default=10_000)
    parser.add_argument("--seconds", type=int, default=120, help="the length of each idle period")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="many-sites-") as folder:
        # As root, PostgreSQL runs as another user, who must be able to enter.
        Path(folder).chmod(0o711)
        with Stage(Path(folder), options) as stage:
            compare(Cluster(stage, gateways=1), options.sites, options.seconds)


if __name__ == "__main__":
    main()
