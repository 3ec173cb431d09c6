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
# The macros of the stores' conformance suites make tests of functions without an attribute.
CONFORMANCE_TEST = re.compile(r"^ *(?:pub )?async fn (\w+)", re.M)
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
    has_conformance_tests = "/conformance/" in path or "test_on_both_databases!" in text
    return RUST_TEST.findall(text) + CONFORMANCE_TEST.findall(text) * has_conformance_tests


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
