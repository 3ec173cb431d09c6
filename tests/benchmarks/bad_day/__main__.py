"""`make bench WHAT=bad-day`: breaks the surroundings of a real Frontdesk under load, checks what the handbook
promises, and prints the measured times as a Markdown table. The exit status is 1 if a row fails."""

import argparse
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import backups
import clocks
import databases
import disks
import long_run
import rotations
from deployments import Stage, Unexpected

# The first line of a function's documentation is the first cell of its row.
SHORT_ROWS = [
    disks.full_data_folder,
    disks.full_postgres,
    disks.full_follower,
    disks.full_leader,
    disks.lost_voter,
    databases.failover,
    databases.redis_flushed,
    databases.redis_slow,
    clocks.clock_of_each_role,
    clocks.all_clocks,
    clocks.clock_of_one_process,
    rotations.certificates,
    rotations.passwords,
    backups.backup_one_process,
    backups.backup_cluster,
]
LONG_ROWS = [long_run.hour_one_process, long_run.hour_cluster]
HEADER = """| row | what happens | slowest message | longest wait for an agent | all is well after | what you see |
|---|---|---|---|---|---|"""


def row_name(row):
    return row.__name__.replace("_", "-")


def parse_options():
    names = ", ".join(map(row_name, SHORT_ROWS + LONG_ROWS))
    parser = argparse.ArgumentParser(prog="make bench WHAT=bad-day", description=__doc__)
    parser.add_argument("rows", nargs="*", help=f"{names} (default: all that do not take an hour)")
    parser.add_argument("--minutes", type=int, default=60, help="length of the long rows (default: 60)")
    parser.add_argument("--rate", type=int, default=75, help="messages per second (default: 75)")
    parser.add_argument("--keep", action="store_true", help="also keep the logs and results of rows that pass")
    options, known = parser.parse_args(), {row_name(row): row for row in SHORT_ROWS + LONG_ROWS}
    if unknown := set(options.rows) - known.keys():
        parser.error(f"unknown rows: {', '.join(unknown)}; choose from {names}")
    options.rows = [known[name] for name in options.rows] or SHORT_ROWS
    return options


def play_row(row, options):
    """Returns whether the row has passed, and its last four cells."""
    folder = Path(tempfile.mkdtemp(prefix=f"bad-day-{row_name(row)}-"))
    # PostgreSQL may run as another user.
    folder.chmod(0o711)
    print(f"playing {row_name(row)} in {folder}", file=sys.stderr, flush=True)
    try:
        with Stage(folder, options) as stage:
            measured = row(stage)
    except (Unexpected, OSError) as problem:
        return False, ["–", "–", "–", f"FAILED: {' '.join(str(problem).split())} (see {folder})"]
    if not options.keep:
        shutil.rmtree(folder)
    times = [measured.message_pause, measured.agent_wait, measured.well_after]
    return True, ["–" if seconds is None else f"{seconds:.1f} s" for seconds in times] + [measured.seen]


def main():
    options = parse_options()
    if os.geteuid() == 0 and "BAD_DAY_HAS_OWN_MOUNTS" not in os.environ:
        # The small disks then disappear with this process, however it ends.
        os.execvpe("unshare", ["unshare", "--mount", *sys.orig_argv], os.environ | {"BAD_DAY_HAS_OWN_MOUNTS": "1"})
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print(HEADER, flush=True)
    have_all_passed = True
    for row in options.rows:
        has_passed, cells = play_row(row, options)
        have_all_passed &= has_passed
        print("| " + " | ".join([f"`{row_name(row)}`", row.__doc__, *cells]) + " |", flush=True)
    return 0 if have_all_passed else 1


sys.exit(main())
