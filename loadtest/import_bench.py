"""Imports from a stand-in of another desk, beside live chats. Usage: import_bench.py BUILD [CONVERSATIONS [DESK]]"""

import json
import re
import statistics
import subprocess
import sys
import time
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

from bench import CHEAP_PASSWORDS, ONE_PROCESS, run_scenario, running_server
from desk_bench import Caller

# Ten minutes for 100,000 conversations.
TARGET_SECONDS_EACH, TARGET_MIB, TARGET_SLOWDOWN = 0.006, 300, 2
STAND_INS = Path(__file__).resolve().parents[1] / "tests/browser/support/import-sources/index.mjs"


@contextmanager
def running_import_source(kind, conversations):
    options = {"conversations": conversations, "messages": 10, "customers": conversations // 5, "filesEvery": 100}
    script = f"""const {{ startImportSource }} = await import("{STAND_INS.as_uri()}");
        console.log(JSON.stringify((await startImportSource("{kind}", {json.dumps(options)})).login));"""
    # A real desk takes no CPU time from the chats.
    with subprocess.Popen(["nice", "node", "--input-type=module", "-e", script], stdout=subprocess.PIPE) as process:
        try:
            yield json.loads(process.stdout.readline())
        finally:
            process.terminate()


def measure_chats(server):
    generator = server.binary.with_name("frontdesk-loadtest")
    return run_scenario(server, generator, "quiet-desk")["acknowledgement p99, ms"]


def read_peak_mib(server):
    return int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{server.pid}/status").read_text())[1]) / 1024


def count_conversations(job):
    return next(count.get("imported", 0) for count in job["counts"] if count["kind"] == "conversations")


def main(build, conversations="100000", kind="zendesk"):
    total, beside = int(conversations), []
    # The agents sign in again for each round, and a real password check takes 19 MiB.
    frontdesk = running_server(Path(build), ONE_PROCESS, settings=CHEAP_PASSWORDS)
    with frontdesk as server, running_import_source(kind, total) as login:
        api = Caller(server, server.administrator())
        alone = statistics.median(measure_chats(server) for _ in range(3))

        job, started = api.call("imports", login=login), time.monotonic()
        while job["state"] == "IMPORT_JOB_STATE_RUNNING":
            beside.append(measure_chats(server))
            job = api.call("imports")["imports"][0]
            print(f"{time.monotonic() - started:.0f} s: {count_conversations(job)} imported, p99 {beside[-1]:.1f} ms")
        mib = read_peak_mib(server)

    if job["state"] != "IMPORT_JOB_STATE_FINISHED" or count_conversations(job) != total:
        return f"the import is incomplete: {job}"
    seconds = (datetime.fromisoformat(job["endedAt"]) - datetime.fromisoformat(job["startedAt"])).total_seconds()
    # The import has ended during the last round.
    p99 = statistics.median(beside[:-1] or beside)
    print(f"{total} conversations in {seconds:.0f} s, with at most {mib:.0f} MiB")
    print(f"p99 of live chats, median of the rounds: {alone:.1f} ms alone, {p99:.1f} ms beside the import")
    is_met = seconds < total * TARGET_SECONDS_EACH and mib < TARGET_MIB and p99 < alone * TARGET_SLOWDOWN
    return None if is_met else "a target was missed"


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
