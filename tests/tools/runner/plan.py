"""Turns the selected suites into stages: what to install, what to build, and what to run."""

import shlex

from stages import Stage
from table import REPOSITORY, Load

WHOLE_WORKSPACE = ["--bins", "--tests", "--examples"]
# Cargo chooses the features of the tests only if a test is among its targets. Tidy is the smallest.
SERVER_PROGRAMS = [("--bin", "frontdesk"), ("--bin", "frontdesk-loadtest"), ("--test", "tidy")]


def build_install_command(table, need_names):
    needs = [table.needs[name] for name in need_names]
    packages = [f"{file}={package}" for need in needs for file, package in need.debian.items()]
    tools = [tool for need in needs for tool in need.tools]
    return (
        f"tests/tools/need.sh {shlex.join(dict.fromkeys(packages))} && "
        f"tests/tools/install.sh {shlex.join(dict.fromkeys(tools))}"
    )


def choose_build_arguments(runs, is_partial):
    """What to compile before the suites start. A suite compiles whatever else it needs itself."""
    if not is_partial and any("workspace" in run.suite.needs for run in runs):
        return WHOLE_WORKSPACE
    users = [run for run in runs if "server" in run.suite.needs]
    if not users:
        return None
    targets = [target for run in users for target in run.rust_targets]
    flags = {target.flags for target in targets if target.is_found_by_name}
    return [word for words in sorted(flags.union(SERVER_PROGRAMS)) for word in words]


def plan_preparations(table, runs, is_partial):
    needs = list(dict.fromkeys(need for run in runs for need in run.suite.needs))
    install = build_install_command(table, needs)
    stages = [Stage("install", install, Load.WAITS, table.budgets["install"], uses_terminal=True)]

    if "pages" in needs:
        command = "make --no-print-directory pages"
        stages.append(Stage("pages", command, Load.WAITS, table.budgets["pages"]))

    if arguments := choose_build_arguments(runs, is_partial):
        # Only a whole build is worth keeping for other checkouts.
        keep = ["--keep"] if arguments == WHOLE_WORKSPACE else []
        command = shlex.join(["tests/tools/cargo-build.sh", *keep, "dev", *arguments])
        # The build looks at the folder of the pages, so they must not be written at the same time.
        earlier = ["pages"] + [run.suite.name for run in runs if run.suite.before_build]
        budget = table.budgets["build"]
        stages.append(Stage("build", command, Load.BUSY, budget, earlier, uses_terminal=True))
    return stages


def plan_suite(table, run, preparations, is_partial):
    suite = run.suite
    needs = [table.needs[name] for name in suite.needs]
    waits_for = {
        "install": any(need.debian or need.tools for need in needs),
        "pages": "pages" in suite.needs,
        # Cargo builds one thing at a time, so a suite with Rust tests could only wait in its place.
        "build": not suite.before_build
        and bool(run.rust_targets or {"server", "workspace"}.intersection(suite.needs)),
    }
    stage = Stage(
        suite.name,
        f"{suite.command.strip()} {shlex.join(run.arguments)}",
        suite.load,
        budget=None if is_partial else suite.budget,
        has_tests=bool(run.arguments),
        after=[stage.name for stage in preparations if waits_for[stage.name]],
    )
    tools = [str(REPOSITORY / "target/tools" / tool) for need in needs for tool in need.tools]
    stage.environment = {"REPORT": str(stage.report_file("xml")), "TOOL_FOLDERS": ":".join(tools)}
    return stage


def plan_stages(table, runs, is_partial):
    preparations = plan_preparations(table, runs, is_partial)
    suites = [plan_suite(table, run, preparations, is_partial) for run in runs]
    if len(suites) == 1:
        suites[0].uses_terminal = True

    # The build is the longest stage, so it and all that it waits for must get the first places.
    urgent = {name for stage in preparations if stage.name == "build" for name in stage.after}
    return sorted(preparations + suites, key=lambda stage: stage.name not in urgent)
