"""Decides which tests to run, and with which arguments their suite's command selects them."""

import os
import re
from collections import defaultdict
from dataclasses import dataclass
from functools import cache

from cargo_targets import Target, filter_for_paths, find_target_of, list_targets, select_targets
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
    targets = {find_target_of(file.path) for file in files}
    # A target counts even if none of its tests was found in the source, so that none can get lost.
    targets |= {one for one in list_targets() if table.find_suite_of(one.root_file) is suite}
    return run_rust_tests(suite, targets, f"({own}) - ({foreign})")


def run_rust_tests(suite, targets, nextest_filter):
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
    path = os.path.relpath(REPOSITORY / query, REPOSITORY)
    by_path = [file for file in files if is_inside(file.path, path)]
    by_file_name = [file for file in files if file.path.endswith(f"/{query}")]
    if by_path or by_file_name:
        return dict.fromkeys(by_path or by_file_name)

    def search(matches):
        found = {file: [n for n in file.test_names if matches(file, n)] for file in files}
        return {file: names for file, names in found.items() if names}

    return (
        search(lambda file, name: query in module_of(file) + name)
        or search(lambda file, name: is_pasted_name(query, name) and is_located_by(query, file))
        or search(lambda _, name: is_pasted_name(query, name))
    )


@cache
def module_of(file):
    target = find_target_of(file.path) if file.framework is Framework.RUST else None
    return target.module_of(file.path) if target else ""


def is_pasted_name(query, name):
    """A failure prints modules or a file before the name, and fills in a table's parameters."""
    pattern = pattern_for_title(name)
    # A title that is nothing but a placeholder would match every query.
    has_words = any(map(str.isalpha, pattern))
    return has_words and re.search(rf"(^|::| > ){pattern}(\[.*\])?$", query)


def is_located_by(query, file):
    return query.startswith(module_of(file) or file.path)


def run_named_tests(suite, found):
    paths = [file.path for file in found]
    framework = next(iter(found)).framework
    if framework is Framework.RUST:
        terms = [filter_for_names(file, names) for file, names in found.items()]
        return run_rust_tests(suite, set(map(find_target_of, paths)), " | ".join(terms))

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
