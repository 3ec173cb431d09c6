"""Each fsync of the voters takes 500 ms. Chats must still get an agent, and elections must end."""

import signal
import time

import pytest
from deployments import run, wait_until
from load import Load

LOAD_SECONDS = 40
SLOW_FSYNC = """
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int file) { usleep(500000); return syscall(SYS_fsync, file); }
int fdatasync(int file) { usleep(500000); return syscall(SYS_fdatasync, file); }
"""


def read_term(cluster):
    return wait_until("the group answers", lambda: cluster.ctl("raft", "status", check=False))[
        "term"
    ]


def expect_assignments_and_clean_audit(load):
    """More visitors wait than usual, so the usual check of the end does not apply."""
    load.stop()
    load.expect_clean_audit()
    end = load.result["measured_period"]["to_s"]
    assert any(count for at, count in load.series("assigned_per_s") if end - 10 < at <= end)
    waits = load.result["latencies"]["assignment"]
    print(f"waits for an agent: median {waits['p50_us']} us, longest {waits['max_us']} us")


@pytest.fixture
def slow_disk(own_cluster):
    """Restarts the cluster, so its first election is a slow one. Returns the voters' variables."""
    library = own_cluster.stage.folder / "slow_fsync.so"
    run("cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-", input=SLOW_FSYNC)
    variables = {"LD_PRELOAD": str(library)}
    own_cluster.restart_all(lambda name: variables if name.startswith("presence") else None)
    return variables


def test_chats_are_assigned(own_cluster, slow_disk):
    cluster = own_cluster
    load = Load(cluster.stage, cluster)
    term = read_term(cluster)
    time.sleep(LOAD_SECONDS)

    write_seconds = cluster.sum_metric("frontdesk_raft_disk_commit_seconds_sum", "presence")
    writes = cluster.sum_metric("frontdesk_raft_disk_commit_seconds_count", "presence")
    assert write_seconds / writes >= 0.45, "the disks are not slow"
    assert read_term(cluster) == term
    expect_assignments_and_clean_audit(load)
    assert cluster.sum_metric("frontdesk_raft_proposals_failed_total", "presence") == 0


def test_one_election_replaces_the_leader(own_cluster, slow_disk):
    cluster = own_cluster
    load = Load(cluster.stage, cluster)
    first_term = read_term(cluster)

    stop_signals = 2 * [signal.SIGKILL, signal.SIGTERM]
    for stop_signal in stop_signals:
        leader, _ = cluster.find_leader()
        began_at = time.monotonic()
        cluster.stop_process(leader, stop_signal)
        cluster.start_process(leader, slow_disk)
        wait_until("the cluster is healthy", cluster.is_healthy)
        print(f"{stop_signal.name}: healthy after {time.monotonic() - began_at:.1f} s")

    elections = read_term(cluster) - first_term
    print(f"{elections} elections for {len(stop_signals)} stops")
    # Two voters may stand at the same moment.
    assert elections <= 2 * len(stop_signals)
    expect_assignments_and_clean_audit(load)
