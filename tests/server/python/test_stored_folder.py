"""The server works on what every released version has stored. See tests/stored/README.md."""

import json
import os
import re
import shutil
import sqlite3
import subprocess
import time
from contextlib import ExitStack, closing
from functools import partial

import pytest
from launcher import BINARY, ENVIRONMENT
from servers import REPOSITORY, Frontdesk
from stored_answers import ADMINISTRATOR, Caller, ask, describe_differences, find_changed_answers
from stored_installations import (
    Cluster,
    OneMachine,
    clock_variables,
    load_sample,
    open_sample,
    run_databases,
    set_up_site,
    wait_until,
)
from stored_rows import find_empty_tables, find_lost_rows

VERSIONS = sorted(file.parent for file in REPOSITORY.glob("tests/stored/*/schema.binpb.gz"))
assert VERSIONS
# Version 0.1 also has a folder of `dev`, which has stopped in order.
DEV_ARCHIVE = REPOSITORY / "tests/stored/0.1/folder.tar.xz"
each_version = pytest.mark.parametrize("version", VERSIONS, ids=lambda version: version.name)


def unpack_sample(version, name, folder):
    archive = "cluster.tar.xz" if name.startswith("cluster") else "machine.tar.xz"
    command = ["tar", "-xf", version / archive, "--no-same-owner", "-C", folder, f"./{name}"]
    subprocess.run(command, check=True)
    return folder / name


def run(data, *arguments):
    command = [BINARY, *arguments, "--data", data]
    return subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, timeout=60)


def execute_sql(file, script):
    with closing(sqlite3.connect(file)) as database:
        database.executescript(script)


@each_version
@pytest.mark.parametrize("name", ["machine", "cluster"])
def test_every_released_table_has_a_sample_row(tmp_path, version, name):
    with load_sample(unpack_sample(version, name, tmp_path)) as (_, tables):
        assert {"sites", "conversations", "snapshot"} <= {table for _, table in tables}
        assert find_empty_tables(tables) == []


@each_version
@pytest.mark.parametrize("name", ["machine", "backup", "cluster", "cluster-backup"])
def test_released_sample_keeps_its_answers_and_rows(tmp_path, version, name):
    sample = unpack_sample(version, name, tmp_path)
    recording = json.loads((sample / "recording.json").read_text())

    with open_sample(sample, recording["time"]) as (server, rows):
        damage = find_changed_answers(partial(ask, server.url), recording["answers"])
        damage += find_lost_rows(rows, server.read_tables(), "backup" in name)
        assert not damage, "\n".join(damage)

        # Each old conversation goes on after its last event.
        admin = Caller(server.url).sign_in("shop", ADMINISTRATOR)
        for listed in admin.get("conversations")["conversations"]:
            note = admin.post(f"conversations/{listed['conversationId']}/notes", text="Upgraded")
            assert note["seq"] > listed["headSeq"]


def read_export(folder):
    lines = (folder / "records.jsonl").read_text().splitlines()
    files = {file.name: file.read_bytes() for file in (folder / "files").iterdir()}
    return {"records": list(map(json.loads, lines)), "files": files}


@each_version
@pytest.mark.parametrize("database", ["sqlite", "postgres"])
def test_released_export_imports_without_loss(tmp_path, version, database):
    export = unpack_sample(version, "export", tmp_path)
    with ExitStack() as stack:
        if database == "sqlite":
            server = stack.enter_context(OneMachine(tmp_path))
        else:
            keys = unpack_sample(version, "cluster/keys", tmp_path)
            server = stack.enter_context(Cluster(keys.parent, stack.enter_context(run_databases())))
            server.databases.create("frontdesk")
        # The import rejects times in the future.
        server.configure(export.joinpath("records.jsonl").stat().st_mtime)
        server.start()
        set_up_site(server)

        server.run_as_administrator("apply", "-f", export / "site.yaml")
        server.run_as_administrator("import", "-f", export)
        server.run_as_administrator("export", tmp_path / "again")

    assert not describe_differences(read_export(tmp_path / "again"), read_export(export), "export")


def test_recorder_leaves_a_recorded_version_alone():
    files = [file for version in VERSIONS for file in version.rglob("*") if file.is_file()]
    before = [file.stat().st_mtime_ns for file in files]

    for version in VERSIONS:
        command = [REPOSITORY / "tests/stored/record.sh", version.name]
        rejection = subprocess.run(command, capture_output=True, text=True, timeout=60)
        assert rejection.returncode == 2
        assert "is already recorded" in rejection.stderr
    assert [file.stat().st_mtime_ns for file in files] == before


async def start_chat(server):
    async with server.visitor() as visitor:
        chat = await visitor.start("Grüße, 你好!")
        await chat.send("Where is my parcel?")
        return chat.id


@pytest.mark.parametrize("source", ["data", "backup"])
async def test_released_data_gives_the_same_answers(tmp_path, source):
    shutil.unpack_archive(DEV_ARCHIVE, tmp_path)
    recording, data = json.loads((tmp_path / "recording.json").read_text()), tmp_path / "data"
    if source == "backup":
        old = data.rename(tmp_path / "old")
        run(data, "ctl", "restore", tmp_path / "backup").check_returncode()
        shutil.copy(old / "encryption-key", data)
    server = Frontdesk(tmp_path)
    server.passwords = recording["passwords"]
    server.start(**clock_variables(recording["time"]))

    def call(token, path, body=None):
        """A GET, or with a body a POST."""
        answer = Caller(server.url, token).call(
            "GET" if body is None else "POST", f"/v1/{path}", body
        )
        # The port changes with each start.
        port = server.url.rpartition(":")[2]
        return json.loads(
            re.sub(rf"\b(localhost|127.0.0.1):{port}\b", "server", json.dumps(answer))
        )

    try:
        assert not find_changed_answers(call, recording["answers"])
        password = server.passwords["administrator"]
        admin = Caller(server.url).sign_in("demo", "supervisor@demo.example", password)
        assert admin.get(f"conversations/{await start_chat(server)}/events")
    finally:
        server.kill()


@pytest.mark.parametrize(
    "change", ["PRAGMA user_version = 99", "INSERT INTO migrations VALUES ('journal', 99, '', 99)"]
)
def test_too_old_binary_touches_nothing(tmp_path, change):
    def read_files():
        # Even a reader of SQLite makes an empty log and its index.
        files = (file for file in data.rglob("*") if file.is_file() and file.stat().st_size)
        return {file: file.read_bytes() for file in files if file.suffix != ".db-shm"}

    shutil.unpack_archive(DEV_ARCHIVE, tmp_path)
    data = tmp_path / "data"
    execute_sql(data / "journal.db", change)
    # The desk opens before the journal, and would stamp its file.
    execute_sql(data / "desk.db", "PRAGMA user_version = 0")
    before = read_files()
    listen = ["--listen", "127.0.0.1:0"]
    serve = ["serve", "--domain", "shop.example", "--behind-proxy", *listen]
    # After code 2, systemd does not start the server again.
    for command, code in ((serve, 2), (["dev", *listen], 1), (["recover", "secrets"], 1)):
        rejection = run(data, *command)
        assert rejection.returncode == code
        assert "has format 99, but this binary supports up to" in rejection.stderr
        assert "--data" not in rejection.stderr
    assert read_files() == before


def stop_in_order(frontdesk):
    frontdesk.process.terminate()
    assert frontdesk.process.wait(timeout=60) == 0
    return frontdesk.folder / "data"


@pytest.mark.parametrize("name", ["journal.db", "desk.db"])
@pytest.mark.parametrize(
    ("damage", "reason"),
    [
        (os.unlink, "is missing or empty"),
        (lambda file: os.truncate(file, 0), "is missing or empty"),
        (lambda file: os.truncate(file, file.stat().st_size - 100), "is cut off"),
    ],
    ids=["removed", "emptied", "cut"],
)
def test_folder_that_lost_data_is_rejected(frontdesk, name, damage, reason):
    data = stop_in_order(frontdesk)
    damage(data / name)
    before = {file: file.read_bytes() for file in data.glob("*.db")}

    for command in (["doctor"], ["dev", "--listen", "127.0.0.1:0"]):
        rejection = run(data, *command)
        assert rejection.returncode == 1
        assert f"{name} {reason}" in rejection.stdout + rejection.stderr
    assert {file: file.read_bytes() for file in data.glob("*.db")} == before


def test_stopped_server_leaves_nothing_in_the_logs(frontdesk):
    data = stop_in_order(frontdesk)

    assert (data / "journal.db-wal").stat().st_size == 0
    assert (data / "desk.db-wal").stat().st_size == 0


def test_migration_comes_after_a_backup_that_expires(frontdesk):
    frontdesk.kill()
    data = frontdesk.folder / "data"
    backups = data / "upgrade-backups"
    assert not backups.exists()
    # Two migrations are missing. The second fails, because its table exists.
    forget = "DELETE FROM migrations WHERE schema_name = 'frontdesk-desk/{}';".format
    execute_sql(data / "desk.db", f"{forget('blocks')} DROP TABLE visitor_blocks")
    execute_sql(data / "desk.db", forget("seen_origins"))
    assert "start the server" in run(data, "recover", "secrets").stderr
    backups.touch()
    assert "cannot make the backup" in run(data, "dev", "--listen", "127.0.0.1:0").stderr
    backups.unlink()
    for _ in range(3):
        assert "seen_origins failed" in run(data, "dev", "--listen", "127.0.0.1:0").stderr
    original, half_migrated = sorted(backups.iterdir())
    run(frontdesk.folder / "restored", "ctl", "restore", original).check_returncode()
    with pytest.raises(sqlite3.OperationalError, match="no such table"):
        execute_sql(frontdesk.folder / "restored/desk.db", "SELECT * FROM visitor_blocks")

    execute_sql(data / "desk.db", "DROP TABLE seen_origins")
    os.utime(original, (0, time.time() - 8 * 24 * 3600))
    frontdesk.start()
    wait_until(lambda: list(backups.iterdir()) == [half_migrated], "the older backup to expire")
