"""Plays 120 days with a retention of 30 days on SQLite, and prints how the files and each table grow.

The server starts once for every four days, with a later clock. It imports the conversations of those days, each with
a new customer, and runs until retention has nothing left to do.
"""

import argparse
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing
from pathlib import Path

from bench import CHEAP_PASSWORDS, ONE_PROCESS, running_server
from desk_bench import Caller

DAY, STEP_DAYS, RETENTION_DAYS, DELETION_DAYS = 86_400, 4, 30, 7
FILES = ["journal.db", "desk.db", "search.db"]
IMPORTS_PER_CALL = 100
MAX_STEP_SECONDS = 600


def settings_on_day(day):
    library = subprocess.check_output(["faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"], text=True).strip()
    clock = {"LD_PRELOAD": library, "FAKETIME": f"+{day}d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    return clock | CHEAP_PASSWORDS | {"FRONTDESK_DESK__RETENTION_CHECK_SECS": "4"}


def build_conversation(at, agent):
    asked, answered, resolved = (time.strftime("%FT%TZ", time.gmtime(at + later)) for later in (0, 60, 300))
    question = {"at": asked, "text": f"Where is my order {at}?"}
    answer = {"at": answered, "text": "It arrives tomorrow.", "agent": {"email": agent["email"], "name": "Alex"}}
    customer = {"email": f"c{at}@customer.example"}
    return {"externalId": str(at), "customer": customer, "messages": [question, answer], "resolvedAt": resolved}


def import_last_days(server, account, now, count):
    """Spreads them evenly, which gives the most sums."""
    caller = Caller(server, account)
    conversations = [build_conversation(now - 3_600 - n * STEP_DAYS * DAY // count, account) for n in range(count)]
    for first in range(0, count, IMPORTS_PER_CALL):
        records = [{"conversation": one} for one in conversations[first : first + IMPORTS_PER_CALL]]
        answer = caller.call("records:import", records=records)
        assert not any(result.get("problem") for result in answer["results"]), answer


def select(file, query):
    with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True, timeout=60)) as connection:
        return connection.execute(query).fetchall()


def wait_until_caught_up(data, day, now, imported):
    expired = (now - (RETENTION_DAYS + 1) * DAY) * 1_000
    erased = (now - DELETION_DAYS * DAY) * 1_000_000
    # The server's clock runs on, whereas `now` stands still.
    server_ms = f"(strftime('%s', 'now') + 1 + {day * DAY}) * 1000"
    work_left = f"""SELECT
        {imported} - (SELECT count(*) FROM inbox) - (SELECT count(*) FROM deleted_conversations),
        (SELECT count(*) FROM cursors WHERE due_at <= {server_ms}),
        (SELECT count(*) FROM customers WHERE active_at < {expired}),
        count(*) FROM inbox WHERE CASE phase WHEN 'erased' THEN changed_at < {erased} ELSE started_at < {expired} END"""

    deadline = time.monotonic() + MAX_STEP_SECONDS
    while any(left := select(data / "desk.db", work_left)[0]):
        assert time.monotonic() < deadline, f"unlisted, due for the courier, expired customers, expired rows: {left}"
        time.sleep(1)


def measure_tables(data):
    """The rows of each table, and its bytes with its indexes."""
    sizes = "SELECT tbl_name, sum(pgsize) FROM dbstat('main', 1) JOIN sqlite_schema USING (name) GROUP BY 1"
    return {
        table: (select(data / file, f"SELECT count(*) FROM {table}")[0][0], size)
        for file in FILES
        for table, size in select(data / file, sizes)
    }


def play_days(options, folder):
    """Yields the day and its tables in the middle and at the end."""
    data, began, steps = Path(folder, "data"), int(time.time()), options.days // STEP_DAYS
    for step in range(1, steps + 1):
        day = step * STEP_DAYS
        with running_server(options.build, ONE_PROCESS, 0, settings=settings_on_day(day), folder=folder) as server:
            if step == 1:
                # Only the first start names the password.
                account = server.administrator()
                server.apply({"retention": {"resolved": f"{RETENTION_DAYS}d"}})
            import_last_days(server, account, began + day * DAY, options.daily * STEP_DAYS)
            wait_until_caught_up(data, day, began + day * DAY, options.daily * day)

        sizes = ", ".join(f"{file} {(data / file).stat().st_size / 1e6:.1f} MB" for file in FILES)
        print(f"day {day}, after {time.time() - began:.0f} s: {sizes}", flush=True)
        if step in (steps // 2, steps):
            yield day, measure_tables(data)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder with the binary frontdesk")
    parser.add_argument("--daily", type=int, default=1_000, help="conversations a day")
    parser.add_argument("--days", type=int, default=120, help="at least 8")
    with tempfile.TemporaryDirectory() as temporary:
        (middle, early), (end, late) = play_days(parser.parse_args(), temporary)

    print(f"| table | rows on day {middle} | on day {end} | MB | growth, bytes a day |\n|---|---|---|---|---|")
    for table, (rows, size) in sorted(late.items(), key=lambda item: -item[1][1]):
        early_rows, early_size = early[table]
        if rows != early_rows or size > 100_000:
            print(f"| {table} | {early_rows} | {rows} | {size / 1e6:.1f} | {(size - early_size) // (end - middle)} |")
