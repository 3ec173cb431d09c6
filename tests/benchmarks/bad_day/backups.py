"""A backup is made under load and restored elsewhere.

The audit proves that the original has every acknowledged message. A message gets its time before it
is acknowledged. So the copy must have every message of the original that is older than the backup.
"""

import shutil
import time
from datetime import datetime

from deployments import FRONTDESK, Cluster, OneProcess, expect, run, wait_until
from load import Load


def compare_with_original(original, restored, backup_began_at):
    """Returns the number of messages that the copy had to contain."""
    # The copy must also accept the tokens of the original.
    token, count = original.sign_in(original.accounts("administrator")[0]), 0
    is_due = lambda event: datetime.fromisoformat(event["at"]).timestamp() < backup_began_at
    for conversation in original.list_conversations():
        events = original.read_events(token, conversation["conversationId"])
        due = [event for event in events if "message" in event and is_due(event)]
        copied = restored.read_events(token, conversation["conversationId"]) if due else []
        missing = [event["seq"] for event in due if event not in copied]
        expect(not missing, f"the copy of {conversation['conversationId']} lacks the messages {missing}")
        count += len(due)
    expect(count > 0, "no message is older than the backup")
    return count


def play_backup(stage, original, back_up, restore):
    load = Load(stage, original)
    time.sleep(5)
    backup_began_at = time.time()
    back_up()
    measured = load.finish("")
    restore_began_at = time.time()
    restored = restore()
    measured.well_after = time.time() - restore_began_at
    count = compare_with_original(original, restored, backup_began_at)
    restored.accounts_file = original.accounts_file
    Load(stage, restored, name="load-on-copy").finish("")
    measured.seen = f"the copy has all {count:,} earlier messages, and serves new chats"
    return measured


def backup_one_process(stage):
    """one process is backed up, and restored elsewhere"""
    server, backup = OneProcess(stage), stage.folder / "backup"

    def restore():
        run(FRONTDESK, "ctl", "restore", backup, "--data", stage.folder / "restored")
        shutil.copy(server.data / "encryption-key", stage.folder / "restored")
        return OneProcess(stage, "restored")

    return play_backup(stage, server, lambda: run(FRONTDESK, "ctl", "backup", backup, "--data", server.data), restore)


def backup_cluster(stage):
    """a cluster is backed up, and restored elsewhere"""
    cluster, dump = Cluster(stage), stage.folder / "frontdesk.dump"

    def back_up():
        run("pg_dump", "--format=custom", "--exclude-table-data=shards", f"--file={dump}", cluster.settings["postgres"]["url"])

    def restore():
        copy = Cluster(stage, "restored")
        for name in copy.processes:
            copy.stop_process(name)
        for name in copy.processes:
            shutil.rmtree(copy.data / name, ignore_errors=True)
        copy.sql("CREATE DATABASE restored")
        copy.edit_settings('/postgres"', '/restored"')
        copy.edit_settings(*(c.settings["gateway"]["token_keys"][0]["secret"] for c in [copy, cluster]))
        copy.edit_settings(*(c.settings["encryption"]["secret"] for c in [copy, cluster]))
        run("pg_restore", "--no-owner", f"--dbname={copy.settings['postgres']['url']}", dump)
        for name in copy.processes:
            copy.start_process(name)
        wait_until("the restored cluster is healthy", copy.is_healthy)
        return copy

    return play_backup(stage, cluster, back_up, restore)
