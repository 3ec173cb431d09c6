"""Makes the list of suites in tests/README.md from the table."""

import re

from table import REPOSITORY

README = REPOSITORY / "tests/README.md"
HEADER = "| suite | proves | needs, besides small tools |\n|---|---|---|\n"


def with_current_table(table, text):
    def describe(suite):
        titles = [table.needs[name].title for name in suite.needs]
        needs = ", ".join(filter(None, titles)) or "nothing"
        return f"| `{suite.name}` | {' '.join(suite.proves.split())} | {needs} |\n"

    rows = "".join(map(describe, table.suites))
    return re.sub(re.escape(HEADER) + r"(\|.*\n)*", lambda _: HEADER + rows, text)
