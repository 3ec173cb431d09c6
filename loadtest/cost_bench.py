"""Measures what Frontdesk costs below full load, and prints a table with a column for each build.

A build is a folder such as target/release, with `frontdesk` and `examples/reservations`. The builds
take turns, so that a busy moment of the machine does not favour one. The load generator comes from
the last build.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

SCENARIOS = Path(__file__).parent / "scenarios"
ONE_PROCESS = ["dev", "--listen", "127.0.0.1:0"]
CLUSTER = ["cluster", "up", "--base-port", "0"]
# The server returns freed memory every 5 s.
IDLE_SECONDS = 8
MAX_RESERVATION_P99_MS = 10
EXIT_INVALID = 5


def raised_limits(binary):
    """The limits are raised and not lifted, so that the results include the time to count."""
    settings = subprocess.check_output([binary, "config"], text=True)
    names = re.findall(r"^(\w+) =", settings.split("[gateway.limits]")[1].split("\n\n")[0], re.MULTILINE)
    return {f"FRONTDESK_GATEWAY__LIMITS__{name.upper()}": str(10**12) for name in names}


@contextmanager
def running_server(build, command, extra_agents):
    """Yields the process, and the file with its addresses and accounts."""
    binary = build / "frontdesk"
    environment = os.environ | raised_limits(binary) | {"FRONTDESK_LOG__LEVEL": "error"}
    with tempfile.TemporaryDirectory() as folder:
        # As root, PostgreSQL runs as another user, who must be able to enter.
        os.chmod(folder, 0o711)
        arguments = ["--data", f"{folder}/data", "--output", "json", "--extra-agents", str(extra_agents)]
        with subprocess.Popen([binary, *command, *arguments], stdout=subprocess.PIPE, env=environment) as server:
            try:
                announcement = Path(folder, "accounts.json")
                if not announcement.write_bytes(server.stdout.readline()):
                    raise SystemExit(f"{binary} did not start")
                yield server, announcement
            finally:
                server.terminate()


def run_scenario(build, generator, command, scenario):
    with running_server(build, command, extra_agents=10) as (server, announcement):
        addresses, result = json.loads(announcement.read_text()), announcement.with_name("result.json")
        targets = [f"--target={target}" for target in addresses.get("gateways") or [addresses["listen"]]]
        options = [f"--accounts={announcement}", f"--server-pid={server.pid}", f"--json={result}"]
        run = [generator, "run", SCENARIOS / f"{scenario}.toml", *targets, *options]
        finished = subprocess.run(run, capture_output=True, text=True, check=False)
        if finished.returncode == EXIT_INVALID:
            print("the machine was too busy for the load generator, so these latencies are too high")
        elif finished.returncode != 0:
            raise SystemExit(f"{scenario} did not pass with {build}:\n{finished.stdout}{finished.stderr}")
        return json.loads(result.read_text())


def measure_scenario(label, command, scenario):
    def measure(build, generator):
        report = run_scenario(build, generator, command, scenario)
        acknowledgement = report["latencies"]["ack"]
        return {
            f"{label}: CPU per message, µs": report["server"]["cpu_us_per_message"],
            f"{label}: acknowledgement p50, ms": acknowledgement["p50_us"] / 1000,
            f"{label}: acknowledgement p99, ms": acknowledgement["p99_us"] / 1000,
        }

    return measure


def measure_idle_memory(build, _generator):
    with running_server(build, ONE_PROCESS, extra_agents=0) as (server, _):
        time.sleep(IDLE_SECONDS)
        status = Path(f"/proc/{server.pid}/status").read_text()
    mib = {name: int(kib) / 1024 for name, kib in re.findall(r"^(\w+):\s+(\d+) kB", status, re.MULTILINE)}
    return {"idle dev: resident memory, MiB": mib["VmRSS"], "idle dev: the same without code, MiB": mib["RssAnon"]}


def measure_reservations(build, _generator):
    lines = subprocess.check_output([build / "examples/reservations"], text=True).splitlines()[1:]
    print("\n".join(lines))
    rows = [[float(number) for number in line.split()] for line in lines]
    rates = [rate for _callers, rate, _p50, p99 in rows if p99 <= MAX_RESERVATION_P99_MS]
    return {f"reservations/s with a p99 of at most {MAX_RESERVATION_P99_MS} ms": max(rates, default=0)}


MEASUREMENTS = {
    "many-chats": measure_scenario("cluster, 2,000 messages/s", CLUSTER, "many-chats"),
    "quiet-desk": measure_scenario("one process, 40 messages/s", ONE_PROCESS, "quiet-desk"),
    "open-5k": measure_scenario("one process, 5,000 messages/s", ONE_PROCESS, "open-5k"),
    "idle": measure_idle_memory,
    "reservations": measure_reservations,
}


def format_values(values):
    digits = 0 if max(values) >= 100 else 1 if max(values) >= 10 else 2
    median = f"{statistics.median(values):,.{digits}f}"
    return f"{median} ({min(values):,.{digits}f}–{max(values):,.{digits}f})" if len(values) > 1 else median


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", nargs="+", type=Path, metavar="BUILD")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", action="append", choices=MEASUREMENTS, help="may be repeated")
    arguments = parser.parse_args()
    generator = arguments.builds[-1] / "frontdesk-loadtest"
    table = {}
    for round_number in range(1, arguments.rounds + 1):
        for name in arguments.only or MEASUREMENTS:
            for build in arguments.builds:
                print(f"round {round_number}: {name} with {build}", flush=True)
                for row, value in MEASUREMENTS[name](build, generator).items():
                    print(f"  {row}: {format_values([value])}", flush=True)
                    table.setdefault(row, {}).setdefault(build, []).append(value)
    print("\n| measured |", " | ".join(map(str, arguments.builds)), "|")
    print("|---" * (len(arguments.builds) + 1) + "|")
    for row, cells in table.items():
        print(f"| {row} |", " | ".join(map(format_values, cells.values())), "|")


if __name__ == "__main__":
    main()
