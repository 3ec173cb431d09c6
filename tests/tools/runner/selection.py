"""Decides which tests to run, and with which arguments their suite's command selects them."""

import os
import re
from collections import defaultdict
from dataclasses import dataclass

from cargo_targets import Target, filter_for_paths, find_target_of, select_targets
from sources import Framework, list_test_files
from table import REPOSITORY, Suite, UsageError, is_inside


@dataclass(frozen=True)
class SuiteRun:
    suite: Suite
    arguments: list[str]
    rust_targets: set[Target]


def select_whole_suite(table, suite):
    def belongs(file):
        is_repeated = any(is_inside(file.path, path) for path in suite.repeats)
        return is_repeated or table.find_suite_of(file.path) is suite

    files = [file for file in list_test_files() if belongs(file)]
    if not files or files[0].framework is not Framework.RUST:
        return SuiteRun(suite, [file.path for file in files], set())

    own = filter_for_paths(suite.paths + suite.repeats)
    foreign = filter_for_paths(table.list_foreign_paths(suite))
    return run_rust_tests(suite, files, f"({own}) - ({foreign})")


def run_rust_tests(suite, files, nextest_filter):
    targets = {find_target_of(file.path) for file in files}
    return SuiteRun(suite, [*select_targets(targets), "-E", nextest_filter], targets)


def select_only(table, query):
    """One run for each suite that has tests with this name, or tests in this file or folder."""
    found = find_tests(list_test_files(), query)
    if not found:
        raise UsageError(f"no test has {query!r} in its name, and no such path holds tests")

    by_suite = defaultdict(dict)
    for file, names in found.items():
        suite = table.find_suite_of(file.path)
        if suite is None:
            raise UsageError(f"{file.path} lies in no folder that tests/suites.toml names")
        by_suite[suite.name][file] = names
    suites = [suite for suite in table.suites if suite.name in by_suite]
    return [run_named_tests(suite, by_suite[suite.name]) for suite in suites]


def find_tests(files, query):
    """For each matching file, the names of its matching tests, or None if all of them are meant."""
    if os.path.exists(REPOSITORY / query) and "/" in query:
        path = os.path.relpath(REPOSITORY / query, REPOSITORY)
        return {file: None for file in files if is_inside(file.path, path)}

    # A name that was copied from a failure has its modules or its file in front.
    last_part = re.sub(r"\[.*\]$", "", query.split("::")[-1])
    exact = {file: [last_part] for file in files if last_part in file.test_names}
    if exact:
        located = {file: names for file, names in exact.items() if is_located_by(query, file)}
        return located or exact

    partial = {
        file: [name for name in file.test_names if query in full_name_of(file, name)]
        for file in files
    }
    return {file: names for file, names in partial.items() if names}


def module_of(file):
    target = find_target_of(file.path) if file.framework is Framework.RUST else None
    return target.module_of(file.path) if target else ""


def full_name_of(file, name):
    return module_of(file) + name


def is_located_by(query, file):
    return query.startswith(module_of(file) or file.path)


def run_named_tests(suite, found):
    paths = [file.path for file in found]
    framework = next(iter(found)).framework
    if framework is Framework.RUST:
        terms = [filter_for_names(file, names) for file, names in found.items()]
        return run_rust_tests(suite, found, " | ".join(terms))

    # The tests of a browser file continue where the previous one ends, so the file runs as a whole.
    if framework is Framework.NODE or None in found.values():
        return SuiteRun(suite, paths, set())

    names = sorted({name for names in found.values() for name in names})
    if framework is Framework.PYTEST:
        return SuiteRun(suite, [*paths, "-k", " or ".join(names)], set())
    return SuiteRun(suite, [*paths, "-t", "|".join(map(pattern_for_title, names))], set())


def filter_for_names(file, names):
    # A macro may put a test into another module than that of its file, so only its name is certain.
    named = f"test(/(^|::)({'|'.join(names or file.test_names)})$/)"
    in_file = f" | test(/^{module_of(file)}/)" if names is None and module_of(file) else ""
    return f"({find_target_of(file.path).filter} & ({named}{in_file}))"


def pattern_for_title(title):
    """Vitest fills placeholders such as %s and $name into the titles of a table's tests."""
    literal_parts = re.split(r"%[a-z#]|\$\{.*?\}|\$[\w.]+", title)
    return ".*".join(map(re.escape, literal_parts))
