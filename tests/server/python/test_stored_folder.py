"""The server works on the data folder and the backup of every released version."""

import json
import os
import shutil
import sqlite3
import subprocess
import time
from contextlib import closing

import pytest
from servers import BINARY, ENVIRONMENT, REPOSITORY, Frontdesk
from stored_folder import call, sign_in, start_chat

ARCHIVES = sorted(REPOSITORY.glob("tests/stored/*/folder.tar.xz"))
assert ARCHIVES


def run(data, *arguments):
    command = [BINARY, *arguments, "--data", data]
    return subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, timeout=60)


def execute_sql(file, script):
    with closing(sqlite3.connect(file)) as database:
        database.executescript(script)


def assert_soon(read, expected):
    deadline = time.monotonic() + 30
    while (found := without_new_fields(read(), expected)) != expected:
        if time.monotonic() > deadline:
            break
        time.sleep(0.2)
    assert found == expected


def without_new_fields(new, old):
    if isinstance(new, dict) and isinstance(old, dict):
        return {name: without_new_fields(new.get(name), old[name]) for name in old}
    if isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        return list(map(without_new_fields, new, old))
    return new


def clock_variables(start):
    """Sets the clock back, because tokens and conversations would expire."""
    library = subprocess.check_output(["faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"])
    return {
        "LD_PRELOAD": library.decode().strip(),
        "FAKETIME": f"{start + 1 - time.time():+.0f}",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


@pytest.mark.parametrize("source", ["data", "backup"])
@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda archive: archive.parent.name)
async def test_released_data_gives_the_same_answers(tmp_path, archive, source):
    shutil.unpack_archive(archive, tmp_path)
    recording, data = json.loads((tmp_path / "recording.json").read_text()), tmp_path / "data"
    if source == "backup":
        old = data.rename(tmp_path / "old")
        run(data, "ctl", "restore", tmp_path / "backup").check_returncode()
        shutil.copy(old / "encryption-key", data)
    server = Frontdesk(tmp_path)
    server.passwords = recording["passwords"]
    server.start(**clock_variables(recording["time"]))
    try:
        for request, answer in recording["answers"]:
            assert_soon(lambda request=request: call(server, *request), answer)
        assert call(server, sign_in(server), f"conversations/{await start_chat(server)}/events")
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

    shutil.unpack_archive(ARCHIVES[0], tmp_path)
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
    assert_soon(lambda: list(backups.iterdir()), [half_migrated])
