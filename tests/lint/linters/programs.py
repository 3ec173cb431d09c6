"""Runs the linters and type checkers on given files, and returns whether these pass.

A type checker follows imports into tests and frozen files. It uses the types that it finds there,
but must never report an error in them, because nobody is to rework those files.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path, PurePosixPath

from files import ENDINGS, REPOSITORY, Language

PYTHON_TOOLS = REPOSITORY / "target/tools/python"
PYTHON_CLIENT = "proto/clients/python"
RUFF = [f"{PYTHON_TOOLS}/bin/ruff", "--config", f"{PYTHON_CLIENT}/pyproject.toml"]
BIOME = ["node_modules/.bin/biome", "check"]
# Source outside the folder `src` of a package is a script for Node.js or for a page.
SCRIPT_TSCONFIG = REPOSITORY / "tests/lint/linters/tsconfig.json"


def run(*command: str, **environment: str) -> bool:
    return subprocess.run(command, cwd=REPOSITORY, env=os.environ | environment).returncode == 0


def fix_python(paths: list[str]) -> bool:
    is_fixed = run(*RUFF, "check", "--no-cache", "--fix-only", *paths)
    return run(*RUFF, "format", "--no-cache", *paths) and is_fixed


def check_python(paths: list[str]) -> bool:
    is_formatted = run(*RUFF, "format", "--no-cache", "--check", *paths)
    return run(*RUFF, "check", "--no-cache", *paths) and is_formatted


def find_import_root(path: str) -> Path:
    """The folder from which Python would import this file."""
    folder = (REPOSITORY / path).parent
    while (folder / "__init__.py").exists():
        folder = folder.parent
    return folder


def check_python_types(paths: list[str]) -> bool:
    # Scripts in different folders may have the same name, which one run of mypy would reject.
    by_root = defaultdict(list)
    for path in paths:
        by_root[find_import_root(path)].append(path)

    results = []
    for root, own_paths in by_root.items():
        # A new script may call the frozen scripts beside it, which have no annotations.
        neighbours = set(root.glob("*.py")) - {REPOSITORY / path for path in own_paths}
        command = [sys.executable, "-B", "-m", "mypy", "--no-error-summary"]
        command += ["--config-file", f"{PYTHON_CLIENT}/pyproject.toml"]
        command += ["--cache-dir", "target/python/mypy", "--scripts-are-modules"]
        command += ["--follow-imports=silent"]
        command += [f"--untyped-calls-exclude={file.stem}" for file in sorted(neighbours)]
        search_paths = {"PYTHONPATH": str(PYTHON_TOOLS), "MYPYPATH": f"{PYTHON_CLIENT}/src"}
        results.append(run(*command, *own_paths, **search_paths))
    return all(results)


def fix_web(paths: list[str]) -> bool:
    return run(*BIOME, "--write", *paths)


def check_web(paths: list[str]) -> bool:
    unreadable = [path for path in paths if PurePosixPath(path).suffix not in ENDINGS[Language.WEB]]
    for path in unreadable:
        print(f"{path}: Biome and tsc know a script only by its ending, so give it .mjs")
    return run(*BIOME, "--error-on-warnings", *paths) and not unreadable


def find_tsconfig(path: str) -> Path:
    for folder in (REPOSITORY / path).parents:
        if folder.name == "src" and (folder.parent / "tsconfig.json").exists():
            return folder.parent / "tsconfig.json"
    return SCRIPT_TSCONFIG


def run_tsc(tsconfig: Path, paths: list[str]) -> subprocess.CompletedProcess[str]:
    project = {
        "extends": str(tsconfig),
        "compilerOptions": {"allowJs": True, "checkJs": True, "rootDir": str(REPOSITORY)},
        "files": [str(REPOSITORY / path) for path in paths],
        "include": [str(tsconfig.parent / "src/**/*.d.ts")],
    }
    # It lies inside the repository, because tsc looks for `types` in the folders above it.
    with tempfile.NamedTemporaryFile("w", dir=REPOSITORY / "target", suffix=".json") as file:
        json.dump(project, file)
        file.flush()
        command = ["node_modules/.bin/tsc", "--pretty", "false", "--project", file.name]
        return subprocess.run(command, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True)


def check_web_types(paths: list[str], unchecked_paths: set[str]) -> bool:
    by_tsconfig = defaultdict(list)
    for path in paths:
        by_tsconfig[find_tsconfig(path)].append(path)

    errors = []
    for tsconfig, own_paths in by_tsconfig.items():
        result = run_tsc(tsconfig, own_paths)
        # An error begins with "PATH(LINE,COLUMN)", and its further lines are indented.
        found = re.findall(r"^\S.*\n(?: .*\n)*", result.stdout, re.M)
        if result.returncode != 0 and not found:
            errors.append(f"tsc ended with the status {result.returncode}\n")
        errors += [error for error in found if error.split("(")[0] not in unchecked_paths]
    print("".join(errors), end="", flush=True)
    return not errors


def check_shell(paths: list[str]) -> bool:
    return run("shellcheck", "--external-sources", *paths)
