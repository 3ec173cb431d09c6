"""Starts one Frontdesk process or a local cluster, and stops everything that it has started."""

import contextlib
import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import time
import tomllib
import urllib.request
from pathlib import Path

import launcher

REPOSITORY = Path(__file__).resolve().parents[3]
FRONTDESK = os.environ.get("FRONTDESK_TEST_BINARY", REPOSITORY / "target/release/frontdesk")
ADMIN_TOKEN = os.urandom(16).hex()
ENVIRONMENT = launcher.ENVIRONMENT | {
    "FRONTDESK_GATEWAY__UNLIMITED_NETWORKS": '["127.0.0.0/8"]',
    "FRONTDESK_TELEMETRY__ADMIN_TOKEN": ADMIN_TOKEN,
    # Debian keeps PgBouncer and the server programs of PostgreSQL off the path.
    "PATH": ":".join([os.environ["PATH"], "/usr/sbin", *sorted(glob.glob("/usr/lib/postgresql/*/bin"))[::-1]]),
}
USUAL_EXTRA_AGENTS = 4
NEVER_MS = str(24 * 3600 * 1000)


class Unexpected(Exception):
    """Frontdesk did not do what the row expects."""


def expect(condition, problem):
    if not condition:
        raise Unexpected(problem)


def wait_until(description, check, seconds=90):
    """Returns the first true result of `check`."""
    deadline = time.monotonic() + seconds
    while not (result := check()):
        expect(time.monotonic() < deadline, f"timed out after {seconds} s; expected: {description}")
        time.sleep(0.25)
    return result


def run(*command, env=None, check=True, **options):
    command = [str(part) for part in command]
    env = ENVIRONMENT | (env or {})
    result = subprocess.run(command, env=env, capture_output=True, text=True, timeout=120, **options)
    expect(not check or result.returncode == 0, f"{' '.join(command[:4])} failed: {result.stderr.strip()}")
    return result


def http_get(url, token=ADMIN_TOKEN):
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, timeout=30) as response:
        return response.read().decode()


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def replace_file(path, text):
    """A process that reads the file never sees half of it."""
    temporary = path.with_suffix(".next")
    temporary.touch(mode=0o600)
    temporary.write_text(text)
    temporary.replace(path)


class Stage(contextlib.ExitStack):
    """The folder and the options of one row, and everything that must be undone at its end."""

    def __init__(self, folder, options):
        super().__init__()
        self.folder, self.options = folder, options

    def start(self, command, log, env=None, stop_signal=signal.SIGKILL, **options):
        with open(log, "ab") as output:
            process = subprocess.Popen(
                [str(part) for part in command],
                env=ENVIRONMENT | (env or {}),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
                **options,
            )
        self.callback(process.wait)
        self.callback(process.send_signal, stop_signal)
        return process

    def start_until_ready(self, command, name, env=None):
        """Returns the process, its ready message and the file that contains the message."""
        ready_file, log = self.folder / f"{name}.json", self.folder / f"{name}.log"
        process, ready = launcher.start_frontdesk(command, ENVIRONMENT | (env or {}), log, FRONTDESK, start_new_session=True)
        self.callback(launcher.stop_frontdesk, process)
        ready_file.write_text(json.dumps(ready))
        return process, ready, ready_file


class Deployment:
    """`processes` maps the name of each Frontdesk process to its `pid`, `health` and `log`."""

    def has_logged(self, text, name_prefix=""):
        logs = [Path(process["log"]) for name, process in self.processes.items() if name.startswith(name_prefix)]
        return any(text in log.read_text(errors="replace") for log in logs)

    def sum_metric(self, series, name_prefix=""):
        names = [name for name in self.processes if name.startswith(name_prefix)]
        lines = [line for name in names for line in self.read_page(name, "metrics").splitlines()]
        return sum(float(line.split()[-1]) for line in lines if line.startswith(series))

    def read_page(self, name, path):
        return http_get(f"http://{self.processes[name]['health']}/{path}")

    def is_ready(self, name):
        try:
            self.read_page(name, "readyz")
        except OSError:
            return False
        return True

    def is_healthy(self):
        return all(self.is_ready(name) for name in self.processes)

    def accounts(self, role):
        return [account for account in self.ready["agents"] if account["role"] == role]

    def sign_in(self, account):
        login = {"site": self.ready["site"], "email": account["email"], "password": account["password"]}
        url, headers = f"{self.targets[0]}/v1/auth:signIn", {"Content-Type": "application/json"}
        with urllib.request.urlopen(urllib.request.Request(url, json.dumps(login).encode(), headers), timeout=30) as r:
            return json.load(r)["token"]

    def list_conversations(self):
        account = self.accounts("administrator")[0]
        command = [FRONTDESK, "ctl", "-o", "json", "--target", self.targets[0], "--email", account["email"]]
        password = {"FRONTDESK_PASSWORD": account["password"]}
        conversations, token = [], ""
        while token is not None and len(conversations) < 500:
            request = json.dumps({"pageSize": 100, "pageToken": token})
            page = json.loads(run(*command, "call", "ListConversations", request, env=password).stdout)
            conversations += page.get("conversations", [])
            token = page.get("nextPageToken")
        return conversations

    def read_events(self, token, conversation):
        url = f"{self.targets[0]}/v1/conversations/{conversation}/transcript?format=json"
        return [push["event"] for push in json.loads(http_get(url, token))["events"]]


class OneProcess(Deployment):
    def __init__(self, stage, name="server", env=None, agents=USUAL_EXTRA_AGENTS):
        self.data = stage.folder / name
        command = ["dev", "--empty", "--data", self.data, "--listen", "127.0.0.1:0", "--extra-agents", agents]
        process, self.ready, self.accounts_file = stage.start_until_ready(command, name, env)
        self.targets = [self.ready["listen"]]
        log = stage.folder / f"{name}.log"
        self.processes = {name: {"pid": process.pid, "health": self.ready["health"], "log": log}}


class Cluster(Deployment):
    """`frontdesk cluster up` with three voters. It restarts nothing: the row is the operator."""

    def __init__(self, stage, name="cluster", gateways=2, owners=1, agents=USUAL_EXTRA_AGENTS):
        self.stage, self.data = stage, stage.folder / name
        command = ["cluster", "up", "--data", self.data, "--base-port", 0, "--restart-delay-ms", NEVER_MS]
        command += ["--gateways", gateways, "--sessions", owners, "--queueing", owners, "--routing", owners]
        command += ["--desks", owners, "--extra-agents", agents]
        _, self.ready, self.accounts_file = stage.start_until_ready(command, name)
        self.targets, self.settings_file = self.ready["gateways"], Path(self.ready["settings"])
        self.processes = {entry["name"]: entry for entry in json.loads((self.data / "processes.json").read_text())}
        self.postgres_pid, self.redis_pid = (self.processes.pop(name)["pid"] for name in ["postgres", "redis"])
        for process in self.processes.values():
            process["command"] = Path(f"/proc/{process['pid']}/cmdline").read_text().split("\0")[:-1]

    @property
    def settings(self):
        return tomllib.loads(self.settings_file.read_text())

    def edit_settings(self, old, new):
        text = self.settings_file.read_text()
        expect(old in text, "the cluster's settings file has changed its form")
        replace_file(self.settings_file, text.replace(old, new))

    def stop_process(self, name, stop_signal=signal.SIGKILL):
        pid = self.processes[name]["pid"]
        os.kill(pid, stop_signal)
        wait_until(f"{name} ends", lambda: has_ended(pid))

    def start_process(self, name, env=None):
        process = self.processes[name]
        process["pid"] = self.stage.start(process["command"], process["log"], env).pid

    def restart_all(self, env_of=lambda name: None):
        """Applies new settings before the load begins."""
        for name in self.processes:
            self.stop_process(name)
        for name in self.processes:
            self.start_process(name, env_of(name))
        wait_until("the cluster is healthy after its restart", self.is_healthy)

    def ctl(self, *arguments, check=True):
        result = run(FRONTDESK, "ctl", "-o", "json", "--config", self.settings_file, *arguments, check=check)
        return json.loads(result.stdout) if result.returncode == 0 else None

    def find_leader(self):
        """Returns the name and the id of the Raft leader."""
        status = wait_until("a leader", lambda: (s := self.ctl("raft", "status", check=False)) and s["leader"] and s)
        address = next(voter["address"] for voter in status["voters"] if voter["id"] == status["leader"])
        return next(name for name, p in self.processes.items() if p["internal"] == address), status["leader"]

    def doctor_findings(self, *verdicts):
        findings = json.loads(run(FRONTDESK, "doctor", "-o", "json", "--config", self.settings_file, check=False).stdout)
        return [f"{finding['check']}: {finding['detail']}" for finding in findings if finding["verdict"] in verdicts]

    def is_healthy(self):
        return super().is_healthy() and not self.doctor_findings("fail")

    def sql(self, statement, url=None):
        return run("psql", "-Atc", statement, url or self.settings["postgres"]["url"]).stdout.strip()

    @property
    def redis_password(self):
        redis = self.settings["redis"]
        return redis.get("password") or Path(redis["password_file"]).read_text()

    def redis(self, *arguments):
        port = self.settings["redis"]["port"]
        answer = run("redis-cli", "-e", "-p", port, *arguments, env={"REDISCLI_AUTH": self.redis_password})
        return answer.stdout.strip()


def has_ended(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except OSError:
        return True


def as_postgres_user(folder):
    """Creates a folder for PostgreSQL, which refuses to run as root. Returns options for `run`."""
    folder.mkdir(mode=0o700)
    if os.geteuid() != 0:
        return {"cwd": folder}
    shutil.chown(folder, "postgres")
    return {"cwd": folder, "user": "postgres"}
