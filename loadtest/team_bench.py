"""Measures what a large team costs, and prints a table with a column for each build.

A measurement is `cluster:AGENTS`, `nodes:AGENTS`, `one-process:AGENTS`, `idle-sites:COUNT`, `conversation` or `overload`.
The first three run the scenario large-team, with a process for each role, on three nodes with all roles, or on SQLite.
Its agents chat without workspaces at first, so that one
run shows what the workspaces add. In a cluster, a gateway is killed at the end.
"""

import argparse
import json
import math
import os
import statistics
import tempfile
import time
from contextlib import suppress
from functools import partial
from pathlib import Path

import bench
from bench import CHEAP_PASSWORDS, CLUSTER, ONE_PROCESS, p99_ms, phase_rate, running_server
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
    "FRONTDESK_COURIER__WEBHOOK_ALLOWED_NETWORKS": '["127.0.0.1/32"]',
}
SETTLE_SECONDS = 10
# The courier first sets up the subscriptions of each new site.
NEW_SITES_SECONDS = 180
WORKSPACES_OPENED_PER_SECOND = 200
# Longer than the aim for the return of all workspaces.
SECONDS_AFTER_KILL = 35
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
    changes |= {"updated_at": "0", "padding": "x''", "summary": f"replace(summary, '{real_id}', {id_text})"}
    for table in ("conversations", "inbox", "resolved_by_term"):
        copy_rows(database, table, count, changes)
        database.run(f"PRAGMA wal_checkpoint(TRUNCATE) -- {table}" if is_sqlite else f"VACUUM ANALYZE {table}")
    if not is_sqlite:
        database.run("CHECKPOINT")


def plan_team_scenario(agents, workspace, killed_gateway, options):
    """Only the phase `steady` counts for the verdict."""
    scenario = bench.read_scenario("large-team")
    arrive, steady = scenario["phases"]
    scale = agents / scenario["agents"]["count"]
    scenario["new_connections_per_second"] = options.arrivals
    opening_seconds = math.ceil(agents / WORKSPACES_OPENED_PER_SECOND)
    warm_up = {
        "arrive": math.ceil(arrive["conversations"] * scale / options.arrivals * 1.1) + SETTLE_SECONDS,
        "without": options.seconds // 2,
        "opening": opening_seconds + SETTLE_SECONDS,
    }
    phases = [arrive | {"name": name, "seconds": seconds} for name, seconds in warm_up.items()]
    scenario["phases"] = [*phases, steady | {"seconds": options.seconds}]

    opening_at = warm_up["arrive"] + warm_up["without"]
    opening = {"from": opening_at, "to": opening_at + opening_seconds}
    scenario["agents"] |= {"workspace": workspace, "workspace_after_seconds": opening}
    if killed_gateway:
        # The last measured messages must have arrived.
        kill_at = sum(warm_up.values()) + options.seconds + 2
        scenario["faults"] = [{"name": "kill", "at_seconds": kill_at, "command": f"$LOADTEST_SIGNAL kill {killed_gateway}"}]
        scenario["phases"].append(arrive | {"name": "kill", "seconds": SECONDS_AFTER_KILL})
    return scenario, scale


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
    figures |= {one["threshold"]: one["measured"] for one in report["thresholds"] if ".growth" in one["threshold"] and one["measured"] is not None}
    if "kill" in phases:
        returns = phases["kill"]["latencies"].get("workspace_return", {"count": 0, "max_us": math.inf})
        figures |= {"workspaces back after the kill": returns["count"], "the last one after, s": returns["max_us"] / 1e6}
    return figures


def measure_team(shape, options, build, generator, agents):
    command, kind, gateway = SHAPES[shape]
    workspace = "reloading" if build == options.reloading else "pushed"
    scenario, scale = plan_team_scenario(agents, workspace, None if options.no_kill else gateway, options)
    staff = agents + math.ceil(scenario["supervisors"]["count"] * scale)
    with running_server(build, command, staff, default_limits=True, turns_away=True, settings=SETTINGS) as server:
        if history := round(options.history * scale):
            fill_history(server, kind(server), history)
        file = server.write_scenario(scenario)
        saved = options.out / f"{workspace}-{shape}-{agents}"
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


def draw_cores_against_agents(table):
    """Returns an SVG picture with two lines for each build: with workspaces, and without."""
    lines = {}
    for row, cells in table.items():
        name, _, figure = row.partition(": ")
        if name.startswith("cluster:") and figure in (CORES, CORES_WITHOUT):
            for build, [cores] in cells.items():
                lines.setdefault(build + figure.removeprefix(CORES), []).append((int(name.split(":")[1]), cores))
    points = [point for line in lines.values() for point in line] or [(1, 1)]
    most_agents, most_cores = (math.ceil(max(values)) for values in zip(*points))
    x = lambda agents: round(50 + 540 * agents / most_agents)
    y = lambda cores: round(310 - 270 * cores / most_cores)

    shapes = ['<rect width="640" height="360" fill="white"/><text x="10" y="22">server cores</text><text x="300" y="350">agents</text>']
    for cores in (most_cores * step / 4 for step in range(5)):
        shapes.append(f'<path d="M50 {y(cores)}H590" stroke="#ddd"/><text x="10" y="{y(cores) + 4}">{cores:g}</text>')
    shapes += [f'<text x="{x(agents)}" y="328" text-anchor="middle">{agents:,}</text>' for agents in sorted(dict(points))]
    for n, (label, line) in enumerate(sorted(lines.items())):
        colour, dash = ["#0072b2", "#d55e00", "#009e73"][n // 2 % 3], f'stroke-dasharray="{n % 2 * 5}"'
        path = " ".join(f"{x(agents)},{y(cores)}" for agents, cores in sorted(line))
        shapes.append(f'<path d="M{path} M290 {250 + 16 * n}h25" fill="none" stroke="{colour}" stroke-width="2" {dash}/>')
        shapes += [f'<circle cx="{x(agents)}" cy="{y(cores)}" r="3" fill="{colour}"/>' for agents, cores in line]
        shapes.append(f'<text x="322" y="{254 + 16 * n}">{label}</text>')
    opening = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 360" font-family="sans-serif" font-size="13">'
    return "\n".join([opening, *shapes, "</svg>\n"])


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", nargs="+", type=Path, metavar="BUILD")
    parser.add_argument("--only", action="append", metavar="MEASUREMENT", help=f"may be repeated; by default {' '.join(ALL)}")
    parser.add_argument("--reloading", type=Path, metavar="BUILD", help="the build that cannot push lists")
    parser.add_argument("--generator", type=Path, help="by default frontdesk-loadtest of the last build")
    parser.add_argument("--history", type=int, default=1_000_000, help="resolved conversations for 5,000 agents")
    parser.add_argument("--arrivals", type=int, default=100, help="new chats a second until all are open")
    parser.add_argument("--seconds", type=int, default=60, help="length of the measured period, at least 12")
    parser.add_argument("--no-kill", action="store_true", help="do not kill a gateway")
    parser.add_argument("--out", type=Path, default=Path("target/team-bench"), help="collects the reports, figures and plot of all calls")
    return parser.parse_args()


def main():
    options = parse_options()
    generator = options.generator or options.builds[-1] / "frontdesk-loadtest"
    measurements = {
        **{shape: partial(measure_team, shape, options) for shape in SHAPES},
        "idle-sites": partial(measure_idle_sites, options),
        "conversation": partial(bench.measure_conversation_life, CLUSTER),
        "overload": partial(bench.measure_overload, CHEAP_PASSWORDS, max_phase_seconds=options.seconds),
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
