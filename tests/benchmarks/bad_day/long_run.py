"""An hour of work in which chats start and end, and clients reconnect. Nothing may pile up."""

import json
import os
import re
import statistics
import sys
import time
from pathlib import Path

from deployments import Cluster, OneProcess, expect
from load import Load

MESSAGES_PER_CHAT = 40
SAMPLE_COUNT = 60
# An agent has 100 slots, and a busy slot carries about two messages a second.
MESSAGES_PER_SECOND_AND_AGENT = 100
# This much text fills the caches of the database in the first half, and 2 GB of disk in an hour.
TEXT_BYTES_PER_SECOND = 500_000
# For each resource: the allowed growth as a factor, and on top of it as an amount for each process.
ALLOWED_GROWTH = {"MiB": (1.15, 4), "file handles": (1.15, 10), "tasks": (1.15, 20)}

SCENARIO = """
name = "long-run"
purpose = "function"
seed = 1
thresholds = ["rejected.share < 1%"]
[[phases]]
kind = "churn"
seconds = {seconds}
connection_seconds = 30
conversations_per_second = {chats_per_second}
idle_connections = 100
[agents]
count = {agents}
[supervisors]
count = 1
watched_share = 0.05
[conversation]
messages = {messages}
think_seconds = 0.3
message_bytes = {message_bytes}
typing_share = 0.2
read_receipt_share = 0.2
attachment_share = 0.002
transfer_share = 0.05
rating_share = 0.3
resolved_by_visitor_share = 0
[transports]
visitors = {{ ws-json = 8, ws-proto = 1, grpc = 1 }}
"""


def sample_process(deployment, name):
    tasks = json.loads(deployment.read_page(name, "debug/tasks"))
    process = Path(f"/proc/{deployment.processes[name]['pid']}")
    return {
        # Without the pages of the program file, which the kernel loads and drops as it likes.
        "MiB": int(re.search(r"RssAnon:\s*(\d+) kB", (process / "status").read_text())[1]) // 1024,
        "file handles": len(os.listdir(process / "fd")),
        "tasks": sum(group["alive"] for group in tasks),
    }


def count_agents(stage):
    return max(4, stage.options.rate // MESSAGES_PER_SECOND_AND_AGENT)


def play_long_run(stage, deployment):
    seconds, rate = stage.options.minutes * 60, stage.options.rate
    scenario = SCENARIO.format(
        seconds=seconds,
        chats_per_second=rate / MESSAGES_PER_CHAT,
        agents=count_agents(stage),
        messages=MESSAGES_PER_CHAT,
        message_bytes=max(128, min(2_000, TEXT_BYTES_PER_SECOND // rate)),
    )
    load, started_at, samples = Load(stage, deployment, scenario), time.monotonic(), []
    for number in range(1, SAMPLE_COUNT + 1):
        time.sleep(max(0, started_at + number * seconds / SAMPLE_COUNT - time.monotonic()))
        expect(load.is_running(), f"the load has ended early: {load.output()}")
        samples.append({name: sample_process(deployment, name) for name in deployment.processes})
        print(f"sample {number}: {json.dumps(samples[-1])}", file=sys.stderr, flush=True)
    load.wait_for_result()
    load.expect_clean_audit()
    counters = load.result["counters"]
    work = f"{counters['acknowledged']:,} messages, {counters['started']:,} chats, {counters['reconnects']:,} reconnects"
    return load.measure(f"{work}; {compare_samples(samples)}")


def compare_samples(samples):
    """Compares the last sixth of the run with the fourth one. Caches fill in the first half."""
    sixth, changes = len(samples) // 6, []
    for resource, (factor, amount) in ALLOWED_GROWTH.items():
        total_early = total_late = 0
        for name in samples[0]:
            median = lambda part: statistics.median(sample[name][resource] for sample in part)
            early, late = median(samples[3 * sixth : 4 * sixth]), median(samples[-sixth:])
            expect(late <= early * factor + amount, f"{name} grew from {early:.0f} to {late:.0f} {resource}")
            total_early, total_late = total_early + early, total_late + late
        changes.append(f"{total_early:.0f} → {total_late:.0f} {resource}")
    return ", ".join(changes)


def hour_one_process(stage):
    """an hour of work, one process"""
    return play_long_run(stage, OneProcess(stage, agents=count_agents(stage)))


def hour_cluster(stage):
    """an hour of work, cluster"""
    return play_long_run(stage, Cluster(stage, agents=count_agents(stage)))
