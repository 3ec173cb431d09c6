"""Measures what a large team costs, and prints a table with a column for each build.

A measurement is `cluster:AGENTS`, `nodes:AGENTS`, `one-process:AGENTS`, `idle-sites:COUNT`, `conversation`, `overload`
or `scale-out`. The first three run the scenario large-team, with a process for each role, on three nodes with all roles,
or on SQLite. Its agents chat without workspaces at first, so that one run shows what the workspaces add. In a cluster,
a gateway is killed at the end. `scale-out` needs root, and runs only on request.
"""

import argparse
import json
import math
import operator
import os
import re
import signal
import statistics
import subprocess
import tempfile
import time
from collections import Counter
from contextlib import suppress
from functools import partial
from pathlib import Path

import bench
from bench import CHEAP_PASSWORDS, CLUSTER, ONE_PROCESS, p99_ms, phase_rate, running_server
from cpu_quota import limited_machines, move_to_machine
from desk_bench import DAY_MS, NOW_MS, Caller, Postgres, Sqlite

ALL = ["cluster:250", "cluster:1000", "cluster:5000", "nodes:1000", "one-process:1000", "idle-sites:1000", "conversation", "overload"]
# Two gateways must hold all connections with 20,000 open files each.
# Each shape has its command, its database, and the gateway that is killed.
SHAPES = {
    "cluster": ((*CLUSTER, "--gateways", "3"), Postgres, "gateway-2"),
    "nodes": ((*CLUSTER, "--nodes", "3"), Postgres, "node-2"),
    "one-process": (ONE_PROCESS, Sqlite, None),
}
# The voters remember their ports.
RESTARTABLE_CLUSTER = ("cluster", "up", "--base-port", "27000")
OFFICE_IP = "127.1.0.1"
SETTINGS = CHEAP_PASSWORDS | {
    # Visitors stand for many networks. The office is outside this range, and has the default limits.
    "FRONTDESK_GATEWAY__UNLIMITED_NETWORKS": '["127.0.0.0/16"]',
    "FRONTDESK_COURIER__PRIVATE_ENDPOINTS": '[{host="127.0.0.1",port=0,purposes=["webhooks"]}]',
}
SETTLE_SECONDS = 10
# The courier first sets up the subscriptions of each new site.
NEW_SITES_SECONDS = 180
# All workspaces open within the first time. The second time after that, or after a kill, the thresholds must hold again.
OPENING_SECONDS, RECOVERY_SECONDS = 25, 30
# The last measured messages must have reached the search.
SECONDS_BEFORE_KILL = 15
COMPARISONS = {"<": operator.lt, ">": operator.gt, "==": operator.eq}
MACHINE_COUNTS = (1, 2, 4)
SHARD_COUNT = 256
SPREAD_SECONDS = 300
# With less, the machines compete with each other and with the databases for the cores of the host.
MIN_IDLE_SHARE = 0.1
CORES, CORES_WITHOUT = "server cores", "server cores without workspaces"


def copy_rows(database, table, count, changes):
    """Copies all rows of a table `count` times. `changes` has SQL for the columns that differ in copy `n`."""
    if isinstance(database, Sqlite):
        columns = database.run(f"SELECT name FROM pragma_table_info('{table}') -- {table}")
    else:
        columns = database.run(f"SELECT column_name FROM information_schema.columns WHERE table_name = '{table}'")
    values = ", ".join(changes.get(column, column) for column in columns)
    database.run(f"""WITH RECURSIVE copies (n) AS (SELECT CAST(1 AS bigint) UNION ALL SELECT n + 1 FROM copies WHERE n < {count})
        INSERT INTO {table} ({", ".join(columns)}) SELECT {values} FROM {table} CROSS JOIN copies""")


def fill_history(server, database, count):
    """Copies one resolved conversation over a year. The copies stand in lists, but not in reports or the search."""
    caller = Caller(server, server.administrator())
    created = caller.call("conversations", customer={"externalId": "1"}, kind="FIRST_MESSAGE_KIND_FORM", text="My order?")
    real_id = created["conversationId"]
    caller.call(f"conversations/{real_id}:resolve", seenSeq=0)
    deadline = time.monotonic() + 30
    while not database.run("SELECT 1 FROM resolved_by_term"):
        assert time.monotonic() < deadline, "the resolved conversation is not listed"
        time.sleep(0.2)

    # SQLite can make bytes only from text, so each byte of an id is a decimal digit.
    is_sqlite = isinstance(database, Sqlite)
    digits = "CAST(1000000000000000 + n AS text)"
    id_text = f"hex({digits})" if is_sqlite else f"encode(CAST({digits} AS bytea), 'hex')"
    new_id = f"CAST({digits} AS blob)" if is_sqlite else f"CAST({id_text} AS uuid)"
    at = f"({NOW_MS - 366 * DAY_MS} + n * {365 * DAY_MS // count})"
    changes = dict.fromkeys(["id", "conversation", "visitor"], new_id)
    changes |= {"started_at": at, "active_at": at, "changed_at": f"{at} * 1000"}
    # The journal lists them as resolved long ago, so that no role looks for their events.
    changes |= {"updated_at": "0", "padding": "x''"}
    # A later value of a Protobuf field wins, so the id is appended: field 1, with 32 bytes.
    if is_sqlite:
        changes["summary"] = f"CAST(summary || x'0a20' || {id_text} AS blob)"
    else:
        changes["summary"] = f"summary || decode('0a20', 'hex') || convert_to({id_text}, 'UTF8')"
    for table in ("conversations", "inbox", "resolved_by_term"):
        copy_rows(database, table, count, changes)
        database.run(f"PRAGMA wal_checkpoint(TRUNCATE) -- {table}" if is_sqlite else f"VACUUM ANALYZE {table}")
    if not is_sqlite:
        database.run("CHECKPOINT")


def plan_team_scenario(agents, killed_gateway, options):
    """Only the phases `steady` and `after-kill` are measured."""
    scenario = bench.read_scenario("large-team")
    arrive, steady = scenario["phases"]
    scale = agents / scenario["agents"]["count"]
    scenario["new_connections_per_second"] = options.arrivals
    warm_up = {
        "arrive": math.ceil(arrive["conversations"] * scale / options.arrivals * 1.1) + SETTLE_SECONDS,
        "without": options.seconds // 2,
        "opening": OPENING_SECONDS + RECOVERY_SECONDS,
    }
    phases = [arrive | {"name": name, "seconds": seconds} for name, seconds in warm_up.items()]
    scenario["phases"] = [*phases, steady | {"seconds": options.seconds}]

    opening_at = warm_up["arrive"] + warm_up["without"]
    opening = {"from": opening_at, "to": opening_at + OPENING_SECONDS}
    scenario["agents"] |= {"workspace_after_seconds": opening}
    if killed_gateway:
        kill_at = sum(warm_up.values()) + options.seconds + SECONDS_BEFORE_KILL
        scenario["faults"] = [{"name": "kill", "at_seconds": kill_at, "command": f"$LOADTEST_SIGNAL kill {killed_gateway}"}]
        scenario["phases"] += [
            arrive | {"name": "kill", "seconds": SECONDS_BEFORE_KILL + RECOVERY_SECONDS},
            steady | {"name": "after-kill", "seconds": options.seconds},
        ]
    return scenario, scale


def growth_ms(report, phase, latency):
    """As in the generator: the rise of the median from the first half of the phase to the second."""
    medians = report["series"]["columns"].get(f"{latency}_p50_ms", [])[int(phase["from_s"]) : int(phase["to_s"])]
    early, late = (list(filter(None, half)) for half in (medians[: len(medians) // 2], medians[len(medians) // 2 :]))
    return max(0, statistics.mean(late) - statistics.mean(early)) if early and late else math.inf


def meets_threshold(report, phase, threshold):
    """The generator judges all measured phases together, so one could hide the other."""
    name, statistic, comparison, limit, unit = re.fullmatch(r"(\w+)\.(\w+) (\S+) ([\d.]+)(\S*)", threshold).groups()
    measured = {
        "count": lambda: phase["counters"][name],
        "share": lambda: 100 * phase["counters"][name] / max(1, phase["counters"]["sent"]),
        "p99": lambda: p99_ms(phase, name),
        "growth": lambda: growth_ms(report, phase, name),
    }[statistic]()
    holds = COMPARISONS[comparison](measured, float(limit) * (1000 if unit == "s" else 1))
    if not holds:
        print(f"  {phase['name']} missed {threshold}: {measured:,.0f} {'ms' if unit.endswith('s') else unit}")
    return holds


def judge_recovery(event, report, during, after):
    missed = [one for one in report["thresholds"] if not meets_threshold(report, after, one["threshold"])]
    return {
        f"{event}: nobody is turned away": during["counters"]["turned_away"] + after["counters"]["turned_away"] == 0,
        f"{event}: the thresholds hold {RECOVERY_SECONDS} s later": not missed,
    }


def team_figures(report, phases, staff):
    steady, without = phases["steady"], phases["without"]

    def mean_of(column, phase=steady):
        return statistics.mean(filter(None, report["series"]["columns"][column][int(phase["from_s"]) : int(phase["to_s"])]))

    memory_kib = statistics.median(steady["samples"]) - statistics.median(without["samples"])
    figures = {
        "open chats": mean_of("conversations"),
        "new chats/s": phase_rate(steady, "started"),
        "messages/s": phase_rate(steady, "sent"),
        "visitors turned away in the steady state": steady["counters"]["turned_away"],
        **{f"{name} p99, ms": p99_ms(steady, name) for name in ("receipt", "assignment", "list_lag", "webhook_lag", "search_lag")},
        **{name: steady["counters"][name] for name in ("list_calls", "failed_list_calls", "failed_searches", "retried")},
        CORES: mean_of("server_cores_used"),
        CORES_WITHOUT: mean_of("server_cores_used", without),
        "generator cores": mean_of("generator_cores_used"),
        "memory per workspace, KiB": memory_kib / staff,
        "memory of all roles, MiB": statistics.median(steady["samples"]) / 1024,
        "the same with code and databases, MiB": mean_of("server_mib"),
    }
    figures |= {f"{name} growth, ms": growth_ms(report, steady, name) for name in ("webhook_lag", "search_lag")}
    figures |= judge_recovery(f"all workspaces open within {OPENING_SECONDS} s", report, phases["opening"], steady)
    if "kill" in phases:
        returns = phases["kill"]["latencies"].get("workspace_return", {"count": 0, "max_us": math.inf})
        figures |= {"workspaces back after the kill": returns["count"], "the last one after, s": returns["max_us"] / 1e6}
        figures |= judge_recovery("a gateway dies", report, phases["kill"], phases["after-kill"])
    return figures


def measure_team(shape, options, build, generator, agents):
    command, kind, gateway = SHAPES[shape]
    scenario, scale = plan_team_scenario(agents, None if options.no_kill else gateway, options)
    staff = agents + math.ceil(scenario["supervisors"]["count"] * scale)
    with running_server(build, command, staff, default_limits=True, turns_away=True, settings=SETTINGS) as server:
        if history := round(options.history * scale):
            fill_history(server, kind(server), history)
        file = server.write_scenario(scenario)
        saved = options.out / f"{shape}-{agents}"
        arguments = [f"--agents={agents}", f"--staff-source-ip={OFFICE_IP}", f"--html={saved}.html"]
        report, phases = bench.run_and_sample(server.memory_of_roles, server, generator, file, *arguments)
        Path(f"{saved}.json").write_text(json.dumps(report))
        return team_figures(report, phases, staff) | bench.count_troubles(server, report)


def cpu_seconds_of_tree(pid):
    """With all descendants, also those that have ended."""
    stats = {}
    for file in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            stats[file.parent.name] = file.read_text().rpartition(")")[2].split()

    def ticks_of(parent):
        return sum(map(int, stats[parent][11:15])) + sum(ticks_of(child) for child in stats if stats[child][1] == parent)

    return ticks_of(str(pid)) / os.sysconf("SC_CLK_TCK")


def measure_idle_sites(options, build, _generator, count):
    """The new sites are copies of the demo site, without accounts and conversations."""

    def idle_percent(server, seconds):
        time.sleep(SETTLE_SECONDS)
        before = cpu_seconds_of_tree(server.pid)
        time.sleep(seconds)
        return (cpu_seconds_of_tree(server.pid) - before) / seconds * 100

    with tempfile.TemporaryDirectory() as folder:
        with running_server(build, RESTARTABLE_CLUSTER, extra_agents=0, folder=folder) as server:
            one_site = idle_percent(server, options.seconds / 4)
            settings = """replace(replace(settings, '"demo"', '"site-' || n || '"'), key, key || n)"""
            copy_rows(Postgres(server), "sites", count, {"id": "'site-' || n", "key": "key || n", "settings": settings})
        with running_server(build, RESTARTABLE_CLUSTER, extra_agents=0, folder=folder) as server:
            time.sleep(NEW_SITES_SECONDS)
            all_sites = idle_percent(server, options.seconds)
    return {"the idle cluster, % of a core": one_site, "the sites add, % of a core": all_sites - one_site}


def wait_for_even_shards(server, node_count):
    """The first node that joins gets all shards, and only a tenth of them move at once."""
    command = [server.binary, "ctl", "-o", "json", "placement", "--config", server.announcement["settings"]]
    deadline = time.monotonic() + SPREAD_SECONDS
    while time.monotonic() < deadline:
        shards = json.loads(subprocess.check_output(command))
        owned = Counter((shard["role"], shard["node"]) for shard in shards if "movingTo" not in shard)
        if set(owned.values()) == {SHARD_COUNT // node_count} and owned.total() == len(shards):
            return
        time.sleep(1)
    raise SystemExit(f"the shards are not spread evenly after {SPREAD_SECONDS} s: {owned}")


def find_limit_on_machines(machines, build, generator, first_rate):
    """Runs one node on each machine."""
    scenario = bench.read_scenario("whole-chats") | {"site": {"webhook_seconds": 0.01}}
    # A courier's own figure cannot show the events that it has not heard of yet, but a webhook does.
    scenario["thresholds"] += ["server.courier_lag_growth < 2s", "webhooks.share > 90%", "webhook_lag.growth < 1s"]
    # A process that starts under such a quota would choose one thread itself.
    command, settings = (*CLUSTER, "--nodes", str(len(machines))), SETTINGS | {"TOKIO_WORKER_THREADS": "1"}
    with running_server(build, command, scenario["agents"]["count"], settings=settings) as server:
        wait_for_even_shards(server, len(machines))
        nodes = server.role_processes()
        for machine, node in zip(machines, nodes, strict=True):
            move_to_machine(machine, node["pid"])

        pages = [f"--server-metrics={node['name']}=http://{node['health']}" for node in nodes]
        found = bench.find_limit(server, generator, scenario, f"--from={first_rate}", *pages)
        if server.role_processes() != nodes:
            raise SystemExit("a node has ended, and its successor ran without a quota")
        return found


def measure_scale_out(options, build, generator):
    # Only the length of the search depends on this guess.
    figures, rates, guess_for_each = {}, {}, 40 * options.machine_cores
    for count in MACHINE_COUNTS:
        name = f"{count} × {options.machine_cores} cores"
        print(f"  {name}", flush=True)
        with limited_machines([options.machine_cores] * count) as machines:
            rates[count], report = find_limit_on_machines(machines, build, generator, count * guess_for_each)
        guess_for_each = 0.85 * rates[count] / count

        idle, node_cores = report["generator"]["idle_cpu_share"], [node["cores"] for node in report["processes"]]
        figures |= {
            f"{name}: new chats/s": rates[count],
            f"{name}: against one machine": rates[count] / rates[1],
            f"{name}: the busiest machine, % of its quota": 100 * max(node_cores) / options.machine_cores,
            f"{name}: the idlest machine, % of its quota": 100 * min(node_cores) / options.machine_cores,
            f"{name}: idle CPU of the host, %": 100 * idle,
            f"{name}: the host has CPU to spare": idle >= MIN_IDLE_SHARE,
        }

    measured = [(count, rate / rates[1]) for count, rate in rates.items()]
    lines = {"measured": measured, "proportional": [(count, count) for count in rates]}
    (options.out / "scale-out.svg").write_text(draw_lines(lines, "machines", "whole chats a second, against one machine"))
    return figures


def draw_cores_against_agents(table):
    """Each build has two lines: with workspaces, and without."""
    lines = {}
    for row, cells in table.items():
        name, _, figure = row.partition(": ")
        if name.startswith("cluster:") and figure in (CORES, CORES_WITHOUT):
            for build, [cores] in cells.items():
                lines.setdefault(build + figure.removeprefix(CORES), []).append((int(name.split(":")[1]), cores))
    return draw_lines(lines, "agents", "server cores")


def draw_lines(lines, x_title, y_title):
    """Returns an SVG picture. In the order of their labels, two lines share a colour, and the second is dashed."""
    points = [point for line in lines.values() for point in line] or [(1, 1)]
    most_x, most_y = (math.ceil(max(values)) for values in zip(*points))
    x = lambda value: round(50 + 540 * value / most_x)
    y = lambda value: round(310 - 270 * value / most_y)

    shapes = [f'<rect width="640" height="360" fill="white"/><text x="10" y="22">{y_title}</text><text x="300" y="350">{x_title}</text>']
    for tick in (most_y * step / 4 for step in range(5)):
        shapes.append(f'<path d="M50 {y(tick)}H590" stroke="#ddd"/><text x="10" y="{y(tick) + 4}">{tick:g}</text>')
    shapes += [f'<text x="{x(tick)}" y="328" text-anchor="middle">{tick:,}</text>' for tick in sorted(dict(points))]
    for n, (label, line) in enumerate(sorted(lines.items())):
        colour, dash = ["#0072b2", "#d55e00", "#009e73"][n // 2 % 3], f'stroke-dasharray="{n % 2 * 5}"'
        path = " ".join(f"{x(across)},{y(up)}" for across, up in sorted(line))
        shapes.append(f'<path d="M{path} M290 {250 + 16 * n}h25" fill="none" stroke="{colour}" stroke-width="2" {dash}/>')
        shapes += [f'<circle cx="{x(across)}" cy="{y(up)}" r="3" fill="{colour}"/>' for across, up in line]
        shapes.append(f'<text x="322" y="{254 + 16 * n}">{label}</text>')
    opening = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 360" font-family="sans-serif" font-size="13">'
    return "\n".join([opening, *shapes, "</svg>\n"])


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", nargs="+", type=Path, metavar="BUILD")
    parser.add_argument("--only", action="append", metavar="MEASUREMENT", help=f"may be repeated; by default {' '.join(ALL)}")
    parser.add_argument("--generator", type=Path, help="by default frontdesk-loadtest of the last build")
    parser.add_argument("--history", type=int, default=1_000_000, help="resolved conversations for 5,000 agents")
    parser.add_argument("--arrivals", type=int, default=100, help="new chats a second until all are open")
    parser.add_argument("--seconds", type=int, default=60, help="length of the measured period, at least 12")
    parser.add_argument("--no-kill", action="store_true", help="do not kill a gateway")
    parser.add_argument("--machine-cores", type=float, default=0.2, help="the CPU quota of each machine in scale-out")
    parser.add_argument("--out", type=Path, default=Path("target/team-bench"), help="collects the reports, figures and plots of all calls")
    return parser.parse_args()


def main():
    options = parse_options()
    # Otherwise `kill` would leave the servers and the cgroups behind.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    generator = options.generator or options.builds[-1] / "frontdesk-loadtest"
    measurements = {
        **{shape: partial(measure_team, shape, options) for shape in SHAPES},
        "idle-sites": partial(measure_idle_sites, options),
        "conversation": partial(bench.measure_conversation_life, CLUSTER),
        "overload": partial(bench.measure_overload, CHEAP_PASSWORDS, max_phase_seconds=options.seconds),
        "scale-out": partial(measure_scale_out, options),
    }
    options.out.mkdir(parents=True, exist_ok=True)
    saved = options.out / "figures.json"
    table = json.loads(saved.read_text()) if saved.exists() else {}

    # One failure must not cost the other measurements, which take minutes each.
    failed = []
    for name in options.only or ALL:
        kind, *size = name.split(":")
        for build in options.builds:
            print(f"{name} with {build}", flush=True)
            try:
                figures = measurements[kind](build, generator, *map(int, size))
            except SystemExit as failure:
                print(f"  {failure}", flush=True)
                failed.append(f"{name} with {build}")
                continue
            for figure, value in figures.items():
                print(f"  {figure}: {bench.format_values([value])}", flush=True)
                table.setdefault(f"{name}: {figure}", {})[str(build)] = [value]
            saved.write_text(json.dumps(table))
    bench.print_table(table)
    (options.out / "cpu-against-agents.svg").write_text(draw_cores_against_agents(table))
    if failed:
        raise SystemExit(f"These measurements failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
