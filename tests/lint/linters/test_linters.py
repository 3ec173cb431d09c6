"""Adds files to a small copy of the repository, and sees what the real linters say about them."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from files import FROZEN_LIST, REPOSITORY, read_frozen_list

CONFIGURATION = [
    "biome.json",
    "proto/clients/python/pyproject.toml",
    "proto/clients/typescript/tsconfig.json",
    "services/web/tsconfig.json",
]
FROZEN = read_frozen_list()
FROZEN_PYTHON = next(Path(path) for path in FROZEN["no checks"] if path.endswith(".py"))
FROZEN_SCRIPT = next(Path(path) for path in FROZEN["no type checks"] if path.endswith(".mjs"))
# No linter could even parse this.
NONSENSE = "#!/bin/sh\n((( if\n"

UNUSED_IMPORT = "import os\n"
DEBUGGER = "debugger;\n"
UNQUOTED = "#!/bin/sh\nls $1\n"
WRONG_PYTHON = 'count: int = "one"\n'
WRONG_TYPESCRIPT = 'export const count: number = "one";\n'
WRONG_JAVASCRIPT = 'export const count = Math.abs("one");\n'


class Copy:
    """It has no commits, so it has even less history than a shallow clone."""

    def __init__(self, root):
        self.root = root
        subprocess.run(["git", "init", "--quiet", root], check=True)
        shutil.copytree(REPOSITORY / "tests/lint/linters", root / "tests/lint/linters")
        self.write({path: (REPOSITORY / path).read_text() for path in CONFIGURATION})
        self.write(dict.fromkeys(FROZEN["no checks"], NONSENSE))
        self.write(dict.fromkeys(FROZEN["no type checks"], ""))
        self.write({"package.json": "{}", ".gitignore": "/target\n/node_modules\n/ignored\n"})
        (root / "target").mkdir()
        for shared in ["node_modules", "target/tools"]:
            (root / shared).symlink_to(REPOSITORY / shared)

    def write(self, texts):
        for path, text in texts.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)

    def lint(self, *arguments):
        command = [sys.executable, "-B", "tests/lint/linters", *arguments]
        result = subprocess.run(command, cwd=self.root, capture_output=True, text=True)
        return result.returncode, result.stdout + result.stderr


@pytest.fixture
def copy(tmp_path):
    return Copy(tmp_path)


@pytest.mark.parametrize(
    ("path", "text", "finding"),
    [
        ("any/folder/new.py", UNUSED_IMPORT, "F401"),
        ("tests/any/test_new.py", UNUSED_IMPORT, "F401"),
        ("tests/any/script", f"#!/usr/bin/env python3\n{UNUSED_IMPORT}", "F401"),
        ("any/folder/new.ts", DEBUGGER, "noDebugger"),
        ("tests/browser/new.test.mjs", DEBUGGER, "noDebugger"),
        ("any/folder/new.css", "a {\n  colour: red;\n}\n", "noUnknownProperty"),
        ("any/folder/script", "#!/usr/bin/env node\n", "give it .mjs"),
        ("any/folder/new.sh", UNQUOTED, "SC2086"),
        (".hidden/script", UNQUOTED, "SC2086"),
        ("loadtest/new.py", WRONG_PYTHON, "[assignment]"),
        ("any/folder/new.ts", WRONG_TYPESCRIPT, "TS2322"),
        ("services/web/src/new.tsx", WRONG_TYPESCRIPT, "TS2322"),
        ("services/web/scripts/new.mjs", WRONG_JAVASCRIPT, "TS2345"),
    ],
)
def test_new_file_with_an_error_fails(copy, path, text, finding):
    copy.write({path: text})
    status, output = copy.lint(path)
    assert status == 1 and finding in output, output


def test_frozen_files_ignored_files_and_the_types_of_tests_pass(copy):
    copy.write(
        {
            "ignored/new.py": UNUSED_IMPORT,
            "tests/any/helper.py": WRONG_PYTHON,
            "any/test_new.py": WRONG_PYTHON,
            "tests/any/helper.mjs": WRONG_JAVASCRIPT,
            "services/web/src/new.test.ts": WRONG_TYPESCRIPT,
            # New source may use frozen files, whatever their types.
            FROZEN_PYTHON: f"{WRONG_PYTHON}def start(name): pass\n",
            FROZEN_PYTHON.with_stem("new"): f"import {FROZEN_PYTHON.stem} as old\n\nold.start(1)\n",
            FROZEN_SCRIPT: WRONG_JAVASCRIPT,
            FROZEN_SCRIPT.with_stem("new"): f'export * from "./{FROZEN_SCRIPT.name}";\n',
        }
    )
    status, output = copy.lint()
    assert status == 0, output


def test_fix_formats_new_files_and_leaves_a_moved_frozen_file_alone(copy):
    untidy = "x=1\n"
    (copy.root / FROZEN_PYTHON).unlink()
    copy.write({"any/moved.py": untidy, "any/new.py": untidy, "any/new.mjs": "export let x=1"})
    status, output = copy.lint("--fix")
    assert status == 1 and f"{FROZEN_PYTHON} is gone" in output, output

    frozen = (copy.root / FROZEN_LIST).read_text()
    copy.write({FROZEN_LIST: frozen.replace(str(FROZEN_PYTHON), "any/moved.py")})
    status, output = copy.lint("--fix")
    assert status == 0, output
    assert (copy.root / "any/moved.py").read_text() == untidy
    assert (copy.root / "any/new.py").read_text() == "x = 1\n"
    assert (copy.root / "any/new.mjs").read_text() == "export const x = 1;\n"


@pytest.mark.parametrize("section", FROZEN)
def test_frozen_list_cannot_grow_or_keep_a_free_place(copy, section):
    frozen = (copy.root / FROZEN_LIST).read_text()
    copy.write({"any/new.py": UNUSED_IMPORT})
    copy.write({FROZEN_LIST: frozen.replace(f"[{section}]\n", f"[{section}]\nany/new.py\n")})
    status, output = copy.lint()
    assert status == 1 and f"[{section}] has grown" in output, output

    copy.write({FROZEN_LIST: frozen.replace(f"\n{FROZEN[section][0]}\n", "\n")})
    status, output = copy.lint()
    assert status == 1 and f"[{section}] has shrunk" in output, output
