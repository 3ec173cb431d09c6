"""Records one machine and a cluster in which every table has rows, their backups, and an export.

tests/stored/record.sh runs this program, and test_stored_folder.py reads the result. The server
writes every row itself. The answers come from the same binary, when it opens the finished sample
as the test will.
"""

import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path

from servers import REPOSITORY
from stored_answers import Caller, ask, derive_requests, keep_agreement
from stored_installations import (
    VOTERS,
    WAIT_SECONDS,
    Cluster,
    OneMachine,
    open_sample,
    run_databases,
    set_up_site,
)
from stored_rows import find_empty_tables, find_lost_rows, open_copy
from stored_stand_ins import StandIns
from stored_story import Story, import_conversation, send_file

LAST_WEEK = time.time() - 9 * 24 * 3_600
RECORDING_SETTINGS = {
    "COURIER__CHECK_SECS": "1",
    "COURIER__HEALTH_CHECK_SECS": "2",
    "COURIER__SECURITY_NOTICE_SECS": "864000",
    "DESK__RETENTION_CHECK_SECS": "5",
    "GATEWAY__LIMITS__PERSON_CHANNEL_MESSAGES_PER_HOUR": "5",
    "GATEWAY__LIMITS__PERSON_CONNECTIONS": "100",
    "SESSIONS__SNAPSHOT_EVENTS": "2",
}
# Only the interrupted work at the end fills these.
LAST_TABLES = {"calls", "pending_erasures", "pending_removals", "recent_0", "recent_1"}


def count_rows(file, table):
    """Zero if the server has written while the file was copied."""
    with suppress(sqlite3.DatabaseError), open_copy(file) as database:
        return database.execute(f"SELECT count(*) FROM {table}").fetchone()[0]
    return 0


def wait_for_rows(server, later=frozenset()):
    deadline = time.monotonic() + WAIT_SECONDS
    while empty := [one for one in find_empty_tables(server.read_tables()) if one[1] not in later]:
        assert time.monotonic() < deadline, f"stored_story.py fills no row of {empty}"
        time.sleep(3)


def tell_story(server, site_key):
    """Returns the story, and the administrator of the site with unfinished work."""
    stand_ins = StandIns()
    settings = RECORDING_SETTINGS | stand_ins.settings()
    server.configure(LAST_WEEK + 600, **settings)
    server.start()
    story = Story(server, stand_ins, site_key)
    story.write_last_week()
    time.sleep(5)
    server.stop()

    server.configure(**settings)
    server.start()
    story.write_today()
    story.delete_a_site()
    owner = story.leave_work_unfinished()
    wait_for_rows(server, LAST_TABLES | {"snapshot"})
    voters = list(server.folder.rglob("raft.sqlite"))
    story.fill_raft_log(lambda: all(count_rows(file, "snapshot") for file in voters))
    return story, owner


def set_up_machine(server):
    server.configure(LAST_WEEK)
    server.start()
    site_key = set_up_site(server)
    server.stop()
    return site_key


def prepare_erasures(owner):
    """Returns two files, and the paths that remove a message and a conversation with them."""
    message_file, message = send_file(owner, import_conversation(owner, "Removed", 2))
    chat = import_conversation(owner, "Erased", 2)
    return [message_file, send_file(owner, chat)[0]], [f"/v1/{message}", f"/v1/{chat}"]


@contextmanager
def undeletable(files):
    """Puts folders in the place of the files for a while."""
    contents = {file: file.read_bytes() for file in files}
    for file in files:
        file.unlink()
        file.mkdir()
    yield
    for file in files:
        file.rmdir()
        file.write_bytes(contents[file])


def kill_during_compaction(server, owner):
    """Both `recent` tables have rows only while one is emptied, which a removal makes happen."""
    process = server.processes["server"]
    file = server.folder / "data/journal.db"
    journal = sqlite3.connect(f"file:{file}?mode=ro", uri=True, timeout=0)

    def are_both_filled():
        with suppress(sqlite3.OperationalError):
            return journal.execute("SELECT 1 FROM recent_0, recent_1 LIMIT 1").fetchall()
        return False

    def write_notes(chat, removal):
        while not removal.done():
            owner.send("POST", f"/v1/{chat}/notes", {"text": "Meanwhile"})

    for attempt in range(20):
        for number in range(6):
            import_conversation(owner, f"Moved {attempt}-{number}", 200)
        chat = import_conversation(owner, f"Busy {attempt}", 1)
        note = owner.post(f"{chat}/notes", text="A mistake")
        other_chats = [import_conversation(owner, f"Writing {number}", 1) for number in range(4)]

        with ThreadPoolExecutor(5) as pool:
            removal = pool.submit(owner.send, "DELETE", f"/v1/{chat}/messages/{note['seq']}")
            for other in other_chats:
                pool.submit(write_notes, other, removal)
            while not removal.done():
                if are_both_filled():
                    process.send_signal(signal.SIGSTOP)
                    os.waitpid(process.pid, os.WUNTRACED)
                    # The file may already have a commit that readers do not see yet.
                    if count_rows(file, "recent_0") and count_rows(file, "recent_1"):
                        journal.close()
                        server.stop(signal.SIGKILL)
                        return
                    process.send_signal(signal.SIGCONT)
                time.sleep(0.002)
    raise AssertionError("no removal has left both tables filled")


def copy_parts(source, target, *names):
    target.mkdir(parents=True, exist_ok=True)
    for name in names:
        copy = shutil.copytree if (source / name).is_dir() else shutil.copy
        copy(source / name, target / name)
    # The 50,000 deleted entries of a Raft log would remain in its free pages.
    for file in target.rglob("raft.sqlite"):
        with closing(sqlite3.connect(file)) as database:
            database.execute("VACUUM")


def note_time(sample):
    (sample / "recording.json").write_text(json.dumps({"time": time.time()}))


def record_machine(work, samples):
    with OneMachine(work) as server:
        story, owner = tell_story(server, set_up_machine(server))
        samples.mkdir()
        server.run_as_administrator("export", samples / "export")

        files, removals = prepare_erasures(owner)
        story.end_the_day(owner)
        copy_parts(work / "data", samples / "backup", "encryption-key", "erasures")
        server.run("ctl", "backup", samples / "backup/backup", *server.location)
        note_time(samples / "backup")

        with undeletable([next(work.rglob(file)) for file in files]):
            for path in removals:
                owner.send("DELETE", path)
            kill_during_compaction(server, owner)
    copy_parts(work, samples / "machine", "data")
    note_time(samples / "machine")
    return story


def record_cluster(work, samples):
    with run_databases() as databases, Cluster(work, databases) as server:
        # Only a cluster that began as one machine has the table `data_move`.
        with OneMachine(work / "first") as first:
            first.folder.mkdir()
            site_key = set_up_machine(first)
            databases.create("frontdesk")
            (work / "target.toml").write_text(f'postgres.url = "{databases.url("frontdesk")}"')
            target = ["--to", work / "target.toml", "--keys", work / "keys"]
            first.run("move-to-cluster", *first.location, *target)
        shutil.rmtree(first.folder)

        story, owner = tell_story(server, site_key)
        files, removals = prepare_erasures(owner)
        story.end_the_day(owner)
        with ExitStack() as stack:
            # The server cannot delete a file while another session has locked its row.
            psql = databases.psql_command("frontdesk")
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
            pool = stack.enter_context(ThreadPoolExecutor())
            session = stack.enter_context(subprocess.Popen(psql, **pipes))
            lock = f"SELECT 1 FROM attachment_files WHERE id IN {tuple(files)} FOR UPDATE"
            print(f"BEGIN; {lock};", file=session.stdin, flush=True)
            session.stdout.readline()
            list(pool.map(lambda path: owner.send("DELETE", path), removals))
            server.stop()
            copy_parts(work, samples / "cluster", "keys", "erasures", *VOTERS)
            databases.dump("frontdesk", samples / "cluster/frontdesk.dump")
            note_time(samples / "cluster")

        record_cluster_backup(server, samples / "cluster-backup")
    return story


def record_cluster_backup(server, sample):
    """Gives the desk its own database and dumps both, as the handbook says."""
    databases = server.databases
    databases.create("desk")
    page = (REPOSITORY / "services/docs/operate/storage.md").read_text()
    script = textwrap.dedent(re.search(r"```sh\n( +journal=.*?)```", page, re.DOTALL)[1])
    variables = {"URL": databases.url("frontdesk"), "DESK_URL": databases.url("desk")}
    variables["PATH"] = f"{databases.programs}:{os.environ['PATH']}"
    variables["PGOPTIONS"] = "-c client_min_messages=warning"
    subprocess.check_output(["sh", "-ec", script], env=variables, cwd=server.folder)

    server.has_separate_desk = True
    server.configure()
    server.start()
    server.stop()
    copy_parts(server.folder, sample, "keys", "erasures")
    for database in ("desk", "frontdesk"):
        databases.dump(database, sample / f"{database}.dump", "--exclude-table-data=shards")
    note_time(sample)


def record_answers(sample, story):
    """Reads two copies, and keeps what they agree on. The second runs longer, and later."""
    now = json.loads((sample / "recording.json").read_text())["time"]
    requests = None
    readings = []
    for clock, pause in ((now, 15), (now + 150, 75)):
        with tempfile.TemporaryDirectory() as folder:
            copy = shutil.copytree(sample, Path(folder, sample.name))
            with open_sample(copy, clock) as (server, rows):
                admin = Caller(server.url, story.admin.token)
                # The first search starts the rebuild of a missing index.
                admin.post("conversations:search", text="parcel")
                time.sleep(pause)
                requests = requests or derive_requests(admin, now) + story.requests
                readings.append([ask(server.url, *request) for request in requests])
                losses = find_lost_rows(rows, server.read_tables(), "backup" in sample.name)
                assert not losses, "\n".join(losses)
                assert "backup" in sample.name or not find_empty_tables(rows)

    answers = [
        (request, keep_agreement(first, second, request[1], print))
        for request, first, second in zip(requests, *readings, strict=True)
    ]
    recording = {"time": now, "answers": [pair for pair in answers if pair[1] is not None]}
    (sample / "recording.json").write_text(json.dumps(recording, indent=1))


def pack(samples, archive):
    options = ["--sort=name", "--owner=0", "--group=0", "--exclude=*-shm", "-I", "xz -9e"]
    with open(archive, "xb") as file:
        subprocess.run(["tar", "-c", *options, "-C", samples, "."], stdout=file, check=True)


def record(work, folder):
    for name in ("machine", "cluster"):
        (work / name).mkdir()

    samples = work / "machine-samples"
    story = record_machine(work / "machine", samples)
    for name in ("machine", "backup"):
        record_answers(samples / name, story)
    pack(samples, folder / "machine.tar.xz")

    samples = work / "cluster-samples"
    story = record_cluster(work / "cluster", samples)
    for name in ("cluster", "cluster-backup"):
        record_answers(samples / name, story)
    pack(samples, folder / "cluster.tar.xz")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        record(Path(temporary), Path(sys.argv[1]))
