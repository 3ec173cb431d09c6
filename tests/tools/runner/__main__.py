"""Installs, builds and runs what tests/suites.toml declares. `make test` calls it."""

import argparse
import fcntl
import importlib.util
import os
import shutil
import signal
import subprocess
import sys

from plan import build_install_command, plan_stages
from readme import README, with_current_table
from selection import select_only, select_whole_suite
from stages import REPORTS, run_stages
from summary import print_end_of_stage, print_summary
from table import REPOSITORY, Table, UsageError, is_inside


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/tools/runner", description=__doc__)
    parser.add_argument("suites", nargs="*", help="such as unit, server/pytest, ci or all")
    parser.add_argument("--only", help="a part of a test's name, or the path of a file or folder")
    parser.add_argument("--install", nargs="+", metavar="NEED", help="only install these needs")
    parser.add_argument("--write-readme", action="store_true", help="only update tests/README.md")
    return parser.parse_args()


def select_runs(table, arguments):
    suites = table.select(arguments.suites)
    if not arguments.only:
        return [select_whole_suite(table, suite) for suite in suites]

    runs = select_only(table, arguments.only)
    usual_runs = [run for run in runs if run.suite in suites]
    if arguments.suites and not usual_runs:
        names = ", ".join(run.suite.name for run in runs)
        raise UsageError(f"the matching tests are in {names}, which SUITES does not name")
    # A short word also matches some slow tests. They run only if nothing else matches.
    return usual_runs or runs


def is_skipped_without_root(suite, arguments):
    """A suite that needs root is left out of a group, but fails if somebody insists on it."""
    if "root" not in suite.needs or os.geteuid() == 0:
        return False
    if any(name in ("ci", "all") or is_inside(name, suite.name) for name in arguments.suites):
        raise UsageError(f"the suite {suite.name} needs root")
    return True


def set_environment():
    # Property tests get the same inputs in each run, so that a commit's result can be repeated.
    os.environ["PROPTEST_RNG_SEED"] = os.environ.setdefault("FUZZ_SEED", "1")
    # The default generator is slow without optimisation.
    os.environ["PROPTEST_RNG_ALGORITHM"] = "xs"
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    # Debian puts pgbouncer and ip there.
    os.environ["PATH"] += ":/usr/sbin"


def claim_report_folder():
    """Empties the folder. The lock keeps other runs out of it until this process ends."""
    REPORTS.parent.mkdir(exist_ok=True)
    try:
        fcntl.flock(os.open(REPORTS.parent, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
        if REPORTS.exists():
            shutil.rmtree(REPORTS)
        REPORTS.mkdir()
    except BlockingIOError:
        raise UsageError("tests are running in this checkout already; wait for them") from None
    except PermissionError as error:
        advice = "After a run as root, give the checkout back with `sudo chown -R $USER .`"
        raise UsageError(f"cannot write {error.filename}. {advice}") from None


def prepare_for_all_stages():
    # Several stages install tools with pip, and apt cannot install it for two of them at once.
    if not importlib.util.find_spec("pip"):
        subprocess.run(["tests/tools/need.sh", "pip3=python3-pip"], cwd=REPOSITORY, check=True)
    # The first call of Cargo would begin an empty build folder instead.
    subprocess.run(["tests/tools/cargo-build.sh", "--restore", "dev"], cwd=REPOSITORY, check=True)


def run_suites(table, arguments):
    selected = select_runs(table, arguments)
    skipped = [run for run in selected if is_skipped_without_root(run.suite, arguments)]
    runs = [run for run in selected if run not in skipped]
    if not runs:
        raise UsageError(f"the suite {skipped[0].suite.name} needs root")

    claim_report_folder()
    set_environment()
    prepare_for_all_stages()

    stages = plan_stages(table, runs, is_partial=bool(arguments.only))
    outcomes = run_stages(stages, print_end_of_stage)

    ended = [outcome.stage for outcome in outcomes]
    notes = [f"{run.suite.name}, because it needs root" for run in skipped]
    if blocked := [stage.name for stage in stages if stage not in ended]:
        notes.append(f"{', '.join(blocked)}, because an earlier stage failed")
    return print_summary(outcomes, notes)


def main():
    arguments = parse_arguments()
    table = Table.read()
    if arguments.write_readme:
        README.write_text(with_current_table(table, README.read_text()))
        return 0
    if arguments.install:
        command = build_install_command(table, table.expand_needs(arguments.install))
        return subprocess.run(["bash", "-c", command], cwd=REPOSITORY).returncode
    return 0 if run_suites(table, arguments) else 1


# Both signals must stop the stages too, as Ctrl-C does.
for stop_signal in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(stop_signal, lambda number, _: sys.exit(128 + number))
try:
    sys.exit(main())
except UsageError as error:
    print(f"error: {error}", file=sys.stderr)
    sys.exit(2)
except subprocess.CalledProcessError as error:
    # The command has printed its own reason.
    sys.exit(error.returncode)
except KeyboardInterrupt:
    sys.exit(128 + signal.SIGINT)
