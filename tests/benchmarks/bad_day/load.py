"""Runs the load generator beside a fault, and reads the times and the audit from its result."""

import json
import os
import re
import signal
import time
from dataclasses import dataclass

from deployments import REPOSITORY, expect, wait_until

LOADTEST = os.environ.get("LOADTEST_TEST_BINARY", REPOSITORY / "target/release/frontdesk-loadtest")
WARM_UP_SECONDS = 8
# The load continues this long after the repair, so that late effects show.
AFTERMATH_SECONDS = 12
# A message that takes longer counts as disturbed.
SLOW_MESSAGE_MS = 1000
MESSAGES_PER_CHAT = 25
# A message may cross the other side's resolve or transfer. No other refusal is allowed.
HARMLESS_REJECTIONS = ["the conversation is resolved", "only the assigned agent or a guest"]

# Chats start and end all the time, so offers are needed.
SCENARIO = f"""
name = "bad-day"
purpose = "function"
seed = 1
thresholds = ["rejected.share < 1%"]
[[phases]]
kind = "steady"
seconds = 3600
conversations_per_second = {{chats_per_second}}
[agents]
count = 4
[conversation]
messages = {MESSAGES_PER_CHAT}
think_seconds = 0.3
message_bytes = 400
resolved_by_visitor_share = 0
[[faults]]
name = "warm"
at_seconds = {WARM_UP_SECONDS}
command = "touch warm"
"""


@dataclass
class Measured:
    """The cells of a row. Times are seconds."""

    message_pause: float
    agent_wait: float
    well_after: float | None
    seen: str


class Load:
    def __init__(self, stage, deployment, scenario=None, name="load", env=None):
        self.deployment, self.folder = deployment, stage.folder / name
        self.folder.mkdir()
        usual_scenario = SCENARIO.format(chats_per_second=stage.options.rate / MESSAGES_PER_CHAT)
        (self.folder / "scenario.toml").write_text(scenario or usual_scenario)
        command = [LOADTEST, "run", "scenario.toml", "--accounts", deployment.accounts_file, "--json", "result.json"]
        command += [part for target in deployment.targets for part in ["--target", target]]
        self.process = stage.start(command, self.folder / "output.log", env, cwd=self.folder)
        self.repaired_at = self.healthy_at = None
        if not scenario:
            marker = self.folder / "warm"
            wait_until("the load runs", lambda: marker.exists() or not self.is_running())
            expect(marker.exists(), f"the load did not start: {self.output()}")
            self.started_at = marker.stat().st_mtime - WARM_UP_SECONDS

    def is_running(self):
        return self.process.poll() is None

    def output(self):
        return (self.folder / "output.log").read_text()[-1000:]

    def wait_for_recovery(self, is_well=None, repair=None):
        """Measures from now until the deployment is healthy, including the steps of `repair`."""
        self.repaired_at = time.time()
        if repair:
            repair()
        wait_until("the deployment is healthy", lambda: self.deployment.is_healthy() and (not is_well or is_well()))
        self.healthy_at = time.time()

    def stop(self):
        time.sleep(AFTERMATH_SECONDS)
        self.process.send_signal(signal.SIGINT)
        self.wait_for_result()

    def wait_for_result(self):
        wait_until("the load generator ends", lambda: not self.is_running(), 900)
        expect((self.folder / "result.json").exists(), f"the load generator wrote no result: {self.output()}")
        self.result = json.loads((self.folder / "result.json").read_text())

    def expect_clean_audit(self):
        # The only reason of the kind "invalid" is that `stop` has ended the run.
        problems = [reason["text"] for reason in self.result["reasons"] if reason["verdict"] != "invalid"]
        rejections = re.findall("the server refused .*", (self.folder / "output.log").read_text())
        problems += [rejection for rejection in rejections if not any(text in rejection for text in HARMLESS_REJECTIONS)]
        expect(not problems, "; ".join(problems))
        expect(self.result["audit"]["messages_acknowledged"] > 0, "no message was acknowledged")

    def expect_service_at_end(self):
        """In its last seconds, the load must look like that of a healthy deployment."""
        end = self.result["measured_period"]["to_s"]
        last = lambda column: [value for at, value in self.series(column) if end - 8 < at <= end]
        expect(sum(last("delivered_per_s")) > 0, "messages are not delivered at the end")
        expect(sum(last("assigned_per_s")) > 0, "chats are not assigned at the end")
        expect(min(last("waiting")) <= 3, f"{min(last('waiting')):.0f} visitors still wait at the end")

    def series(self, column):
        series = self.result["series"]
        return [(at, value) for at, value in zip(series["at_s"], series["columns"][column]) if value is not None]

    def measure(self, seen):
        longest = lambda *names: max(self.result["latencies"][name]["max_us"] for name in names) / 1e6
        well_after = None
        if self.repaired_at:
            delays = self.series("ack_max_ms") + self.series("receipt_max_ms")
            # `at` is the end of the second for which the message was planned.
            late_arrivals = [self.started_at + at - 0.5 + ms / 1000 for at, ms in delays if ms > SLOW_MESSAGE_MS]
            well_after = max([self.healthy_at, *late_arrivals]) - self.repaired_at
        return Measured(longest("ack", "receipt"), longest("assignment"), well_after, seen)

    def finish(self, seen):
        """Ends the load. No message may be lost, repeated or refused."""
        self.stop()
        self.expect_clean_audit()
        self.expect_service_at_end()
        expect(not self.deployment.has_logged("panicked"), "a process has panicked")
        return self.measure(seen)
