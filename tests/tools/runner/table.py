"""Reads tests/suites.toml, and decides which suite a file belongs to."""

import tomllib
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
# `make verify` runs the first, and only `all` includes the second.
LINT, SLOW = "lint", "slow"


class UsageError(Exception):
    """The caller has asked for something that does not exist."""


class Load(StrEnum):
    """How a stage uses the machine. tests/suites.toml explains the values."""

    BUSY = "busy"
    WAITS = "waits"
    SPARE = "spare"
    ALONE = "alone"


@dataclass(frozen=True)
class Budget:
    """In seconds."""

    wall: int
    cpu: int


@dataclass(frozen=True)
class Need:
    title: str = ""
    debian: dict[str, str] = field(default_factory=dict)
    tools: list[str] = field(default_factory=list)
    includes: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Suite:
    name: str
    proves: str
    command: str
    load: Load
    budget: Budget
    needs: list[str]
    paths: list[str]
    repeats: list[str] = field(default_factory=list)
    file_ending: str = ""
    before_build: bool = False

    @property
    def group(self):
        return self.name.split("/")[0]


def is_inside(path, folder):
    """A Rust module counts as a folder, so `a/b.rs` is inside `a/b`."""
    # Each test file is compared with each suite, for which `pathlib` is too slow.
    return f"{path.removesuffix('.rs')}/".startswith(f"{folder.removesuffix('.rs').rstrip('/')}/")


class Table:
    def __init__(self, text):
        document = tomllib.loads(text)
        self.budgets = {name: Budget(**budget) for name, budget in document["budgets"].items()}
        self.needs = {name: Need(**need) for name, need in document["needs"].items()}
        self.suites = [self._parse_suite(name, row) for name, row in document["suites"].items()]

    @classmethod
    def read(cls):
        return cls((REPOSITORY / "tests/suites.toml").read_text())

    def _parse_suite(self, name, row):
        parsed = {
            "load": Load(row["load"]),
            "budget": Budget(**row["budget"]),
            "needs": self.expand_needs(row.get("needs", [])),
            "paths": row.get("paths", [f"tests/{name}"]),
        }
        return Suite(name=name, **(row | parsed))

    def expand_needs(self, names):
        """These needs and all that they include."""
        expanded = []
        for name in names:
            if name not in self.needs:
                raise UsageError(f"tests/suites.toml declares no need named {name}")
            expanded += [name, *self.expand_needs(self.needs[name].includes)]
        return list(dict.fromkeys(expanded))

    def select(self, names):
        """The suites with these names or below them, in the order of the table."""
        groups = list(dict.fromkeys(suite.group for suite in self.suites))
        aliases = {
            "all": groups,
            "ci": [group for group in groups if group != SLOW],
            "default": [group for group in groups if group not in (LINT, SLOW)],
        }
        wanted = [part for name in names or ["default"] for part in aliases.get(name, [name])]

        for name in wanted:
            if not any(is_inside(suite.name, name) for suite in self.suites):
                raise UsageError(
                    f"there is no suite named {name}. Choose from {', '.join(groups)}, ci and all, "
                    "or name a row of tests/suites.toml, such as server/pytest."
                )
        return [suite for suite in self.suites if any(is_inside(suite.name, n) for n in wanted)]

    def find_suite_of(self, file):
        """The suite with the deepest path around this file, or None. An ending decides a tie."""
        around = [
            ((len(path), len(suite.file_ending)), suite)
            for suite in self.suites
            for path in suite.paths
            if is_inside(file, path) and file.endswith(suite.file_ending)
        ]
        return max(around, key=lambda found: found[0], default=(0, None))[1]

    def list_foreign_paths(self, suite):
        """The paths inside those of this suite whose Rust tests belong to other suites."""
        return [
            path
            for other in self.suites
            for path in other.paths
            if other is not suite and not other.file_ending
            if any(is_inside(path, own) for own in suite.paths)
        ]
