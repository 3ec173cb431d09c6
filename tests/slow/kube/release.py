"""Runs commands against the release, and lets people chat meanwhile."""

import contextlib
import json
import re
import subprocess
import textwrap
import time
import urllib.request
from pathlib import Path

import yaml

OWNER = {"email": "kim@shop.example", "password": "walnut-tram-lantern-47"}
HERE = Path(__file__).resolve().parent
README = (HERE.parents[2] / "charts/frontdesk/README.md").read_text()
KUBECTL, HELM = "kubectl -n frontdesk", "helm -n frontdesk"
UPGRADE = f"{HELM} upgrade frontdesk charts/frontdesk --reset-then-reuse-values"
START_JOB = '"$LOADTEST_BIN" job --namespace=frontdesk --cpu=100m'
TABLE_ROWS = []


def run(command, stdin=None, fails=False):
    """Returns the output. That of a command which must fail includes its errors."""
    print(time.strftime("%T"), "$", command)
    result = subprocess.run(["bash", "-ec", command], input=stdin, capture_output=True, text=True, timeout=400)
    assert (result.returncode != 0) == fails, f"{command}\n{result.stdout}{result.stderr}"
    return result.stdout + result.stderr * fails


def printed_blocks(heading, language="sh", page=README):
    """The code blocks in a section of the chart's README, or of another page."""
    section = page.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?)```", section, re.S)]


def wait_until(what, condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline, f"gave up waiting until {what}"
        time.sleep(1)


def list_objects(selection):
    return json.loads(run(f"{KUBECTL} get {selection} -o json"))["items"]


def pod_names(role=None):
    label = f"app.kubernetes.io/component={role}" if role else "frontdesk/peers=serve"
    return [pod["metadata"]["name"] for pod in list_objects(f"pods -l {label}")]


def pod_ids():
    pods = list_objects("pods -l frontdesk/peers=serve")
    return {(pod["spec"]["containers"][0]["name"], pod["metadata"]["uid"]) for pod in pods}


def wait_for_rollout():
    def is_complete(item):
        status, wanted = item["status"], item["spec"].get("replicas")
        if item["kind"] == "Pod":
            return "deletionTimestamp" not in item["metadata"]
        if status.get("observedGeneration") != item["metadata"]["generation"]:
            return False
        return all(status.get(count) == wanted for count in ("replicas", "updatedReplicas", "readyReplicas"))

    wait_until("all pods are new and ready", lambda: all(map(is_complete, list_objects("deploy,sts,pods"))))


def uninstall():
    run(printed_blocks("Change it")[-1])
    wait_until("all pods are gone", lambda: not pod_names())


def fetch(path, body=None):
    """Asks the release through the README's port forwarding."""
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(f"http://localhost:8080{path}", data, {"content-type": "application/json"})
    return urllib.request.urlopen(request, timeout=30).read().decode()


def voter_pods():
    """The pods that may vote, the leader first."""
    status = json.loads(run(f"{KUBECTL} exec frontdesk-presence-0 -- frontdesk ctl -o json raft status"))
    voters = sorted(status["voters"], key=lambda voter: voter["id"] != status["leader"])
    return [voter["address"].split(".")[0] for voter in voters if voter["canVote"]]


def copy_test_pod(name):
    [pod] = [hook for hook in yaml.safe_load_all(run(f"{HELM} get hooks frontdesk")) if hook and hook["kind"] == "Pod"]
    pod["metadata"]["name"] = name
    del pod["spec"]["activeDeadlineSeconds"]
    return pod, pod["spec"]["containers"][0]


@contextlib.contextmanager
def in_background(command, first_output):
    """Waits until the command has printed a pattern. Yields its process and the file with its output."""
    log = Path(f"{time.monotonic_ns()}.log")
    with log.open("w") as file, subprocess.Popen(f"exec {command}", shell=True, stdout=file, stderr=file) as process:
        try:
            wait_until(first_output, lambda: process.poll() is not None or re.search(first_output, log.read_text()))
            assert process.poll() is None, log.read_text()
            yield process, log
        finally:
            process.terminate()


@contextlib.contextmanager
def chatting(step, allowed_failures=()):
    """Runs the harness through the gateways' service. Its audit must find nothing.

    `allowed_failures` has words of the other reasons for which the run may fail."""
    command = f"{START_JOB} '{HERE}/chats.toml' --target=http://frontdesk-gateway"
    with in_background(command, r"(?m)^ +0:05 ") as (process, log):
        yield
        wait_for_rollout()
        # At least one chat starts afterwards.
        time.sleep(4)
        run(f"{KUBECTL} delete {re.search('job/load-test-[0-9a-f]+', log.read_text())[0]} --wait=false")
        process.wait(150)
    text = log.read_text()
    assert "deleted the site" in text and "(exit status" in text, text
    check_report(step, text, allowed_failures)


def check_report(step, text, allowed_failures):
    """Reads the summary instead of the JSON, because containerd drops the end of a long output when its container exits."""

    def figure(pattern):
        return float(re.search(pattern.replace("#", "([0-9.,]+)"), text, re.M)[1].replace(",", ""))

    read, acknowledged = figure("with # messages read back"), figure("compared with # acknowledged")
    pause, wait = figure("^receipt.max < 60s +# s"), figure("^assignment.max < 60s +# s")
    TABLE_ROWS.append(f"| {step} | {acknowledged:,.0f} | {max(acknowledged - read, 0):.0f} | {pause:.1f} s | {wait:.1f} s |")

    allowed = "|".join(["was stopped", *allowed_failures])
    reasons = re.findall("^- (.*)", text, re.M)
    assert reasons and [reason for reason in reasons if not re.search(allowed, reason)] == [], text[-3000:]
    assert read >= acknowledged > 0
    assert figure("^assigned +#") >= figure("^started +#") - 1, text[-3000:]
