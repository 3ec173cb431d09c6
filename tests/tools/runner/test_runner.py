"""Tests the runner, and checks the real table against the repository."""

import os
import select
import sys
from xml.etree import ElementTree

import pytest
import stages
from cargo_targets import find_target_of, select_targets
from plan import plan_stages
from readme import README, with_current_table
from selection import find_tests, select_only, select_whole_suite
from sources import Framework, SourceFile, find_test_names, list_test_files
from stages import Outcome, Stage, choose_next, run_stages
from summary import print_summary
from table import REPOSITORY, Budget, Load, Table, UsageError

TABLE = Table.read()


@pytest.fixture(autouse=True)
def reports(tmp_path, monkeypatch):
    monkeypatch.setattr(stages, "REPORTS", tmp_path)


def make_stage(name, load=Load.WAITS, command="true", **fields):
    return Stage(name, command, load, Budget(wall=10, cpu=10), **fields)


def plan_commands(runs, is_partial):
    return {stage.name: stage.command for stage in plan_stages(TABLE, runs, is_partial)}


def test_cargo_is_told_the_package_of_a_test_outside_the_default_members():
    relay = find_target_of("loadtest/rivals/tests/relay.rs")
    assert select_targets([relay]) == ["--package", "frontdesk-rivals", "--test", "relay"]

    [suite] = [suite for suite in TABLE.suites if suite.name == "slow/benchmarks"]
    run = select_whole_suite(TABLE, suite)
    assert "relay" not in plan_commands([run], is_partial=False)["build"]


def test_library_without_tests_is_not_compiled_as_a_test():
    [suite] = [suite for suite in TABLE.suites if suite.name == "unit/crates"]
    arguments = select_whole_suite(TABLE, suite).arguments
    assert "frontdesk-schema" in arguments and "--lib" not in arguments


def test_every_test_file_is_run_by_one_suite():
    frameworks = {}
    for file in list_test_files():
        suite = TABLE.find_suite_of(file.path)
        assert suite, f"{file.path} lies in no folder that tests/suites.toml names"
        assert frameworks.setdefault(suite.name, file.framework) is file.framework, (
            f"{file.path} needs a suite of its own, because {suite.name} has another language"
        )
        if file.framework is Framework.RUST:
            assert find_target_of(file.path), f"Cargo builds no test program of {file.path}"


def test_every_path_of_the_table_exists():
    for suite in TABLE.suites:
        for path in suite.paths + suite.repeats:
            assert (REPOSITORY / path).exists() or (REPOSITORY / f"{path}.rs").exists(), suite.name


def test_readme_lists_the_suites_of_the_table():
    text = README.read_text()
    assert f"`{TABLE.suites[-1].name}`" in text
    assert text == with_current_table(TABLE, text), "run make fix"


def test_name_selects_the_suites_below_it():
    def select(*names):
        return {suite.name for suite in TABLE.select(names)}

    assert select("cluster") == {"cluster", "cluster/chart", "cluster/interface"}
    assert select("cluster/chart") == {"cluster/chart"}
    assert select() | select("lint") == select("ci") == select("all") - select("slow")
    with pytest.raises(UsageError):
        select("clust")


def test_suite_leaves_out_the_folders_of_deeper_suites():
    [browser, email] = (select_whole_suite(TABLE, suite) for suite in TABLE.select(["browser"]))
    assert email.arguments and not set(email.arguments) & set(browser.arguments)

    server = select_whole_suite(TABLE, TABLE.select(["server"])[0])
    included, excluded = server.arguments[-1].split(" - ")
    assert "test(/^server::/)" in included and "test(/^server::harness::/)" in excluded
    assert "test(/^server::/)" not in excluded


def test_suites_of_two_languages_share_a_folder():
    runs = select_only(TABLE, "tests/server/knowledge")
    assert [run.suite.name for run in runs] == ["server", "server/pytest"]


@pytest.mark.parametrize(
    ("framework", "source", "names"),
    [
        (Framework.RUST, "fn helper() {}\n#[test]\n#[should_panic]\nfn a() {}", ["a"]),
        (Framework.RUST, '  #[tokio::test(flavor = "x")]\n  async fn b() {}', ["b"]),
        (Framework.RUST, "test_on_both_databases!(S; c, d);\nasync fn helper() {}", ["c", "d"]),
        (Framework.RUST, "test_stored_samples! {\n  a: b::C,\n}", ["stored_samples::a"]),
        (Framework.PYTEST, "def helper(): ...\nclass A:\n    async def test_d(self):", ["test_d"]),
        (Framework.NODE, 'test("e f", async () => {});\nsubmit("g", 1);', ["e f"]),
        (Framework.VITEST, 'it.each([1])(\n  "h %s", () => {});', ["h %s"]),
    ],
)
def test_names_are_read_from_the_source(framework, source, names):
    assert find_test_names("file", framework, source) == names


@pytest.mark.parametrize(
    ("query", "names"),
    [
        ("sign_in", ["test_sign_in", "test_sign_in_fails"]),
        ("a/test_b.py::Accounts::test_sign_in[fast]", ["test_sign_in"]),
        ("a/c.test.ts > prices > 7 costs $5 (net)", ["%s costs $price (net)"]),
        ("test_b.py", None),
        ("./a/test_b.py", None),
    ],
)
def test_query_is_a_part_of_a_name_a_pasted_name_or_a_path(query, names):
    files = [
        SourceFile("a/test_b.py", Framework.PYTEST, ("test_sign_in", "test_sign_in_fails")),
        SourceFile("a/c.test.ts", Framework.VITEST, ("%s costs $price (net)", "%s")),
    ]
    assert list(find_tests(files, query).values()) == [names]


def test_one_unit_test_builds_only_its_crate():
    file = next(file for file in list_test_files() if file.path.startswith("services/lib/core/"))

    commands = plan_commands(select_only(TABLE, file.path), is_partial=True)

    assert list(commands) == ["install", "unit/core"]
    assert "--package frontdesk-core --lib -E" in commands["unit/core"]


def test_one_test_of_the_pages_builds_no_rust():
    commands = plan_commands(select_only(TABLE, "services/web/src/widget"), is_partial=True)
    assert list(commands) == ["install", "pages", "unit/web"]


def test_unknown_test_is_an_error():
    with pytest.raises(UsageError):
        select_only(TABLE, "nothing has this name")


@pytest.mark.parametrize(
    ("running", "startable"),
    [
        ([], {Load.BUSY, Load.WAITS, Load.SPARE, Load.ALONE}),
        ([Load.BUSY], {Load.WAITS, Load.SPARE}),
        ([Load.WAITS], {Load.BUSY, Load.WAITS, Load.SPARE}),
        ([Load.BUSY, Load.WAITS], {Load.SPARE}),
        ([Load.WAITS, Load.WAITS], {Load.SPARE}),
        ([Load.SPARE], {Load.BUSY, Load.WAITS, Load.ALONE}),
        ([Load.ALONE], {Load.SPARE}),
    ],
)
def test_stage_starts_only_if_its_load_has_a_place(running, startable):
    others = [make_stage("other", load) for load in running]
    chosen = {load for load in Load if choose_next([make_stage("new", load)], others, set())}
    assert chosen == startable


def test_failure_stops_only_the_stages_that_depend_on_it():
    planned = [
        make_stage("rules", command="false; true"),
        make_stage("build", after=["rules"]),
        make_stage("other"),
    ]

    outcomes = run_stages(planned, on_end=lambda _: None)

    assert {one.stage.name: one.has_passed for one in outcomes} == {"rules": False, "other": True}


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lets a process adopt orphans")
def test_cpu_time_includes_orphans():
    burn = "import time\nwhile time.process_time() < 0.5: pass"
    # The subshell ends at once, and `cat` ends with the orphan.
    command = f"({sys.executable} -c '{burn}' &) | cat"

    [outcome] = run_stages([make_stage("orphan", command=command)], on_end=lambda _: None)

    assert outcome.cpu >= 0.5


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lists its processes in /proc")
def test_stop_ends_the_programs_of_a_stage_on_the_terminal(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    build = make_stage("build", command=f"sleep 20 > {pipe}; true", uses_terminal=True)
    # Opening the pipe waits until the build has it.
    stopper = make_stage("stopper", command=f"true < {pipe}")

    with pytest.raises(SystemExit):
        run_stages([build, stopper], on_end=lambda _: sys.exit())

    os.wait()
    assert select.select([reader], [], [], 10)[0], "the build still has its end of the pipe"


def test_going_over_a_budget_is_only_a_warning(capsys):
    assert print_summary([Outcome(make_stage("build"), True, 0, wall=9, cpu=11)], notes=[])

    output = capsys.readouterr().out
    assert "warning: build took 11 s of CPU time" in output and "of wall time" not in output


def test_suite_that_ran_no_test_fails(capsys):
    assert not print_summary([Outcome(make_stage("web", has_tests=True), True, 0, 1, 1)], notes=[])
    assert "the suite ran no test" in capsys.readouterr().out


def test_failed_test_and_failed_stage_both_count(capsys):
    tested = make_stage("unit")
    report = ElementTree.Element("testsuite")
    ElementTree.SubElement(report, "testcase", name="good")
    ElementTree.SubElement(ElementTree.SubElement(report, "testcase", name="bad"), "failure")
    tested.report_file("xml").write_bytes(ElementTree.tostring(report))
    outcomes = [Outcome(tested, False, 0, 1, 1), Outcome(make_stage("lint"), False, 0, 1, 1)]

    assert not print_summary(outcomes, notes=[])

    assert capsys.readouterr().out.endswith("\n1 passed, 2 failed\n")
