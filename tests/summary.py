"""Prints the times of the stages of tests/run.sh, the slowest tests, the failures, and
"N passed, N failed" as the last line. The counts come from the JUnit files that all test runners write."""

import re
import sys
from pathlib import Path
from xml.etree import ElementTree

SLOWEST_TEST_COUNT = 15
MAX_REASON_LENGTH = 800
# Node writes colour codes into its reports, which XML forbids.
CONTROL_CHARACTERS = re.compile(rb"\x1b\[[\d;]*m|[\x00-\x08\x0b-\x1f]")


def read_test_cases(report):
    """Name, seconds and the reason of its failure (or None) of each test that ran."""
    if not report.exists():
        return
    for case in ElementTree.fromstring(CONTROL_CHARACTERS.sub(b"", report.read_bytes())).iter("testcase"):
        if case.find("skipped") is None:
            reasons = (one.text or one.get("message", "") for one in case if one.tag in ("failure", "error"))
            yield case.get("name"), float(case.get("time", 0)), next(reasons, None)


def main(folder):
    all_cases, passed, failed = [], 0, 0
    print(f"\n{'stage':14}{'started':>9}{'took':>9}{'passed':>8}{'failed':>8}")
    for line in (folder / "stages").read_text().splitlines():
        stage, started, ended, exit_code = line.split()
        cases = list(read_test_cases(folder / f"{stage}.xml"))
        stage_failed = sum(reason is not None for _, _, reason in cases)
        stage_passed = len(cases) - stage_failed
        # A stage that fails without a failed test counts as one failure.
        stage_failed = stage_failed or int(exit_code != "0")
        print(f"{stage:14}{started:>7} s{int(ended) - int(started):>7} s{stage_passed:>8}{stage_failed:>8}")
        all_cases += cases
        passed, failed = passed + stage_passed, failed + stage_failed
    print("\nslowest tests")
    for name, seconds, _ in sorted(all_cases, key=lambda case: -case[1])[:SLOWEST_TEST_COUNT]:
        print(f"{seconds:>6.0f} s  {name}")
    for name, _, reason in all_cases:
        if reason is not None:
            print(f"\nfailed: {name}\n{reason.strip()[:MAX_REASON_LENGTH]}")
    print(f"\n{passed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
