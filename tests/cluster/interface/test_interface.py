"""Fails if something that a released version has offered is gone, and the changelog is silent."""

import copy
import os
from pathlib import Path

import pytest
from declarations import Build
from interface import (
    find_silent_removals,
    format_interface,
    list_entries,
    list_later_changes,
    parse_interface,
)
from json_output import WITHOUT_JSON
from record import derive_interface

REPOSITORY = Path(__file__).resolve().parents[3]
RECORDS = {file.parent.name: file for file in REPOSITORY.glob("tests/stored/*/interface.txt")}
FIRST_RELEASE = parse_interface(RECORDS["0.1"].read_text())


@pytest.fixture(scope="module")
def current():
    return derive_interface(Build(Path(os.environ["FRONTDESK_BIN"]), REPOSITORY))


@pytest.mark.parametrize("version", RECORDS)
def test_changelog_names_all_that_has_gone_since_a_release(current, version):
    recorded = parse_interface(RECORDS[version].read_text())
    release = (*map(int, version.split(".")), 0)[:3]
    changes = list_later_changes((REPOSITORY / "CHANGELOG.md").read_text(), release)

    gone = [f"  {kind} `{name}`" for kind, name in find_silent_removals(recorded, current, changes)]
    assert not gone, (
        f"Programs that were written for {version} may need these. Bring them back, or name each "
        "in backticks in the newest entry of CHANGELOG.md:\n" + "\n".join(gone)
    )


def test_every_command_with_json_output_is_run(current):
    commands = current["command"]
    groups = {name.rpartition(" ")[0] for name in commands}
    with_json = {name for name, flags in commands.items() if "--output=json" in flags}
    missing = with_json - groups - WITHOUT_JSON - set(current["JSON output"])
    assert not missing, "add a step to json_output.py, so that the next release records its fields"


def test_file_keeps_every_entry(current):
    assert list_entries(parse_interface(format_interface(current))) == list_entries(current)


def find_removals(current, newest_entry="", released_entry=""):
    changelog = f"# Log\n\n## 0.2.0 (soon)\n\n{newest_entry}\n\n## 0.1.0 (then)\n\n{released_entry}"
    return find_silent_removals(FIRST_RELEASE, current, list_later_changes(changelog, (0, 1, 0)))


def remove(kind, owner, member=None):
    current = copy.deepcopy(FIRST_RELEASE)
    if member:
        current[kind][owner].remove(member)
    else:
        del current[kind][owner]
    return current


@pytest.mark.parametrize("kind", FIRST_RELEASE)
def test_removal_of_each_kind_needs_a_line_in_a_later_entry(kind):
    owner, members = max(FIRST_RELEASE[kind].items(), key=lambda item: (len(item[1]), item[0]))
    leaves = {one for one in members if f"{owner}.{one}".lstrip(".") not in FIRST_RELEASE[kind]}
    current = remove(kind, owner, max(leaves, default=None))

    [(found_kind, name)] = find_removals(current)
    assert found_kind == kind
    assert find_removals(current, released_entry=f"- `{name}` exists.")
    assert find_removals(current, f"- `{name}s` is gone, and {name} is no code.")
    assert not find_removals(current, f"- Something else is gone, and so is\n  `{name}`.")


def test_one_item_must_name_both_a_flag_and_its_command():
    current = remove("command", "ctl audit", "--limit")
    assert find_removals(current, "- `ctl top` has lost `--limit`.\n- `ctl audit` is faster.")
    assert not find_removals(current, "- `frontdesk ctl audit` has lost `--limit`.")


def test_line_about_a_command_covers_its_flags_and_output():
    current = remove("command", "ctl top")
    del current["JSON output"]["ctl top"]
    assert find_removals(current) == [("command", "ctl top")]
    assert not find_removals(current, "- `ctl top` is gone.")
