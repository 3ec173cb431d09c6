"""Disks that are full or lost."""

import contextlib
import itertools
import os
import shutil
import time
import urllib.error

from deployments import Cluster, OneProcess, Unexpected, expect, run, wait_until
from load import Load

FULL_SECONDS = 10


def mount_small_disk(stage, path, size):
    expect(os.geteuid() == 0, "this row mounts a small disk, so it needs root")
    folder = stage.folder / path
    folder.mkdir(parents=True)
    run("mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "tmpfs", folder)
    stage.callback(run, "umount", "--lazy", folder)


@contextlib.contextmanager
def full_disk(folder):
    filler = folder / "filler"
    with open(filler, "wb", buffering=0) as file, contextlib.suppress(OSError):
        while True:
            file.write(bytes(2**20))
    try:
        yield
    finally:
        filler.unlink()


def expect_agent_can_read(deployment, tokens, chats):
    """A supervisor could not read the chats, because that needs an entry in the audit log."""
    statuses = set()
    for chat, token in itertools.product(chats, tokens):
        try:
            return expect(deployment.read_events(token, chat), f"{chat} has no events")
        except urllib.error.HTTPError as rejection:
            statuses.add(rejection.code)
    raise Unexpected(f"no agent can read a chat while the disk is full: statuses {statuses}")


def play_full_store(stage, deployment, folder, logged_error):
    tokens = [deployment.sign_in(account) for account in deployment.accounts("agent")]
    load = Load(stage, deployment)
    chats = [listed["conversationId"] for listed in wait_until("a chat is listed", deployment.list_conversations)]
    with full_disk(folder):
        wait_until(f"the log contains {logged_error!r}", lambda: deployment.has_logged(logged_error), 40)
        time.sleep(FULL_SECONDS / 2)
        expect_agent_can_read(deployment, tokens, sorted(chats, reverse=True))
        time.sleep(FULL_SECONDS / 2)
    load.wait_for_recovery()
    return load.finish("`journal.commit_failed` names the cause; people can read their chats; clients repeat their messages")


def full_data_folder(stage):
    """the data folder is full for 10 s"""
    mount_small_disk(stage, "server", "64m")
    server = OneProcess(stage)
    return play_full_store(stage, server, server.data, "disk is full")


def full_postgres(stage):
    """PostgreSQL's disk is full for 10 s"""
    mount_small_disk(stage, "cluster/postgres", "160m")
    cluster = Cluster(stage)
    return play_full_store(stage, cluster, cluster.data / "postgres", "No space left on device")


def have_voters_caught_up(cluster):
    status = cluster.ctl("raft", "status", check=False)
    # Under load, a voter often lacks the newest entries.
    is_current = lambda voter: voter["lagEntries"] is not None and voter["lagEntries"] < 10
    return status and len(status["voters"]) == 3 and all(map(is_current, status["voters"]))


def play_full_voter(stage, choose_voter):
    for number in [1, 2, 3]:
        mount_small_disk(stage, f"cluster/presence-{number}", "160m")
    cluster = Cluster(stage)
    load = Load(stage, cluster)
    name = choose_voter(cluster.find_leader()[0])
    with full_disk(cluster.data / name):
        wait_until(f"{name} logs its full disk", lambda: cluster.has_logged("presence.log_write_failed", name))
        time.sleep(2 * FULL_SECONDS)
    load.wait_for_recovery(lambda: have_voters_caught_up(cluster))
    measured = load.finish("the voter logs `presence.log_write_failed`; the other two go on; it catches up")
    expect(measured.agent_wait < 1.5 * FULL_SECONDS, f"a visitor waited {measured.agent_wait:.0f} s for an agent")
    return measured


def full_follower(stage):
    """a voter's disk is full for 20 s"""
    return play_full_voter(stage, lambda leader: "presence-2" if leader == "presence-1" else "presence-1")


def full_leader(stage):
    """the Raft leader's disk is full for 20 s"""
    return play_full_voter(stage, lambda leader: leader)


def lost_voter(stage):
    """the Raft leader's disk is lost, and the voter is replaced"""
    cluster = Cluster(stage)
    load = Load(stage, cluster)
    name, old_id = cluster.find_leader()
    cluster.stop_process(name)
    shutil.rmtree(cluster.data / name)

    def replace_voter():
        cluster.start_process(name)
        wait_until(f"{name} logs its loss", lambda: cluster.has_logged("presence.voter_data_lost", name))
        wait_until("a new leader", lambda: cluster.find_leader()[1] != old_id)
        cluster.ctl("raft", "remove", old_id)
        new_id = cluster.ctl("raft", "add", cluster.processes[name]["internal"])["voter"]
        wait_until("the new voter has the log", lambda: have_voters_caught_up(cluster))
        cluster.ctl("raft", "promote", new_id)

    load.wait_for_recovery(repair=replace_voter)
    voters = cluster.ctl("raft", "status")["voters"]
    expect(sum(voter["canVote"] for voter in voters) == 3, f"the group does not have three voters: {voters}")
    return load.finish("`raft remove`, `add` and `promote` work without a stop")
