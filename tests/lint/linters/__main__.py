"""Checks the format, the lints and the types of all code that is not Rust, Go or Kotlin."""

import argparse
import os
import sys

import programs
from files import (
    FROZEN_LIST,
    REPOSITORY,
    CheckedFile,
    Language,
    find_frozen_list_errors,
    list_checked_files,
    list_repository_files,
    read_frozen_list,
)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/lint/linters", description=__doc__)
    parser.add_argument(
        "paths", nargs="*", default=[REPOSITORY], help="only these files or folders"
    )
    parser.add_argument("--language", type=Language, metavar="python|web|shell")
    parser.add_argument("--fix", action="store_true", help="format, and apply the linters' fixes")
    return parser.parse_args()


def select_paths(paths: list[str], arguments: list[str]) -> list[str]:
    selected = set()
    for argument in arguments:
        wanted = os.path.relpath(argument, REPOSITORY)
        found = [path for path in paths if wanted in (".", path) or path.startswith(f"{wanted}/")]
        if not found:
            sys.exit(f"{argument} is no file or folder of the repository, or Git ignores it")
        selected.update(found)
    return sorted(selected)


def fix(language: Language, files: list[CheckedFile]) -> bool:
    paths = [file.path for file in files]
    match language:
        case Language.PYTHON:
            return programs.fix_python(paths)
        case Language.WEB:
            return programs.fix_web(paths)
        case Language.SHELL:
            # ShellCheck's fixes add quotes, which can change what a script does.
            return True


def check(language: Language, files: list[CheckedFile], all_paths: list[str]) -> bool:
    paths = [file.path for file in files]
    typed = [file.path for file in files if file.has_type_check]
    match language:
        case Language.PYTHON:
            return all([programs.check_python(paths), programs.check_python_types(typed)])
        case Language.WEB:
            unchecked = set(all_paths).difference(typed)
            return all([programs.check_web(paths), programs.check_web_types(typed, unchecked)])
        case Language.SHELL:
            return programs.check_shell(paths)


def main() -> int:
    arguments = parse_arguments()
    paths = list_repository_files()
    frozen = read_frozen_list()

    # This comes first, because a frozen file that has moved would be formatted like a new one.
    if errors := find_frozen_list_errors(frozen, paths):
        sys.exit("\n".join(f"{FROZEN_LIST}: {error}" for error in errors))

    files = list_checked_files(frozen, select_paths(paths, arguments.paths))
    results = []
    for language in [arguments.language] if arguments.language else Language:
        if own := [file for file in files if file.language is language]:
            results.append(fix(language, own) if arguments.fix else check(language, own, paths))
    return 0 if all(results) else 1


sys.exit(main())
