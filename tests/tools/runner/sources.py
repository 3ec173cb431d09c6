"""Finds tests by reading their source files, so that nothing must be built in order to list them.

That is how `make test ONLY=name` knows which single program it has to build.
"""

import re
import subprocess
from dataclasses import dataclass
from enum import Enum
from functools import cache

from table import REPOSITORY

RUST_TEST = re.compile(r"#\[(?:tokio::)?test\b[^\n]*\n(?:\s*(?:#\[|//).*\n)*\s*(?:async )?fn (\w+)")
# Three kinds of macros make tests that have no attribute in the source.
CONFORMANCE_TEST = re.compile(r"^pub async fn (\w+)", re.M)
DATABASE_TESTS = re.compile(r"test_on_both_databases! ?[({][^;]*;([\w\s,]+)[)}]")
STORED_SAMPLE_TESTS = re.compile(r"test_stored_samples! ?[({]([^;}]+)")
PYTHON_TEST = re.compile(r"^ *(?:async )?def (test_\w+)", re.M)
SCRIPT_TEST = re.compile(r"""(?:\b(?:test|it)|\))\(\s*(?:"(.+?)"|'(.+?)'|`(.+?)`),""")


class Framework(Enum):
    """Each value is the pattern of the paths that hold such tests."""

    RUST = r".*\.rs"
    PYTEST = r".*/test_\w+\.py"
    NODE = r"tests/.*\.test\.mjs"
    VITEST = r".*\.test\.tsx?"


@dataclass(frozen=True)
class SourceFile:
    path: str
    framework: Framework
    test_names: tuple[str, ...]


def find_test_names(path, framework, text):
    if framework is Framework.PYTEST:
        return PYTHON_TEST.findall(text)
    if framework is not Framework.RUST:
        return ["".join(titles) for titles in SCRIPT_TEST.findall(text)]

    names = RUST_TEST.findall(text)
    if "/conformance/" in path:
        names += CONFORMANCE_TEST.findall(text)
    for listed in DATABASE_TESTS.findall(text):
        names += re.findall(r"\w+", listed)
    for listed in STORED_SAMPLE_TESTS.findall(text):
        names += [f"stored_samples::{name}" for name in re.findall(r"(\w+): ", listed)]
    return names


@cache
def list_test_files():
    """All files with tests, also those that are not committed yet."""
    git = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    paths = subprocess.check_output(git, cwd=REPOSITORY, text=True).splitlines()

    files = []
    for path in sorted(set(paths)):
        framework = next((one for one in Framework if re.fullmatch(one.value, path)), None)
        if framework and (REPOSITORY / path).is_file():
            names = find_test_names(path, framework, (REPOSITORY / path).read_text())
            if names or framework is not Framework.RUST:
                files.append(SourceFile(path, framework, tuple(names)))
    return files
