"""Starts a server and sends it the requests that schemathesis generates, as its supervisor."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import requests
import schemathesis
from schemathesis.cli import schemathesis as schemathesis_command

BINARY = os.environ["FRONTDESK_BIN"]
# The binary would read other variables named FRONTDESK_… as settings.
ENVIRONMENT = {name: text for name, text in os.environ.items() if not name.startswith("FRONTDESK_")}
# With limits, most answers would be 429.
ENVIRONMENT["FRONTDESK_GATEWAY__UNLIMITED_NETWORKS"] = '["127.0.0.1"]'
OPTIONS = [
    *("--checks", "not_a_server_error,response_schema_conformance"),
    *("--max-time", "120", "--max-examples", "25", "--request-timeout", "30"),
    *("--generation-database", "none", "--suppress-health-check", "all"),
]
schemathesis.serializer.alias("message/rfc822", "application/octet-stream")


def sign_in(ready):
    account = next(account for account in ready["agents"] if account["role"] == "supervisor")
    request = {"site": ready["site"], "email": account["email"], "password": account["password"]}
    answer = requests.post(f"{ready['listen']}/v1/auth:signIn", json=request, timeout=30)
    answer.raise_for_status()
    return answer.json()["token"], [account["email"], answer.json()["subject"]["id"]]


def send_generated_requests(ready, arguments):
    token, own_names = sign_in(ready)

    @schemathesis.hook
    def before_call(_context, case, **_):
        # schemathesis reuses values from answers, so it would sign the supervisor out.
        if (case.path_parameters or {}).get("account") in own_names:
            case.path_parameters["account"] = "agent@demo.example"

    url, bearer = ready["listen"], f"Bearer {token}"
    options = [*OPTIONS, "--header", f"Authorization: {bearer}", *arguments]
    try:
        schemathesis_command(["run", f"{url}/openapi.json", "--url", url, *options])
    finally:
        answer = requests.get(f"{url}/v1/queues", headers={"Authorization": bearer}, timeout=30)
        assert answer.ok, f"the run has locked itself out, so it proves nothing: {answer.text}"


def translate_argument(argument):
    name, _, file = argument.partition("=")
    return f"--report-junit-path={Path(file).resolve()}" if name == "--junitxml" else argument


arguments = [translate_argument(argument) for argument in sys.argv[1:]]
with tempfile.TemporaryDirectory() as folder:
    # schemathesis writes its caches into the current folder.
    command = [Path(BINARY).resolve(), "dev", "--data", "data", "--listen", "127.0.0.1:0"]
    os.chdir(folder)
    command += ["--output", "json"]
    with subprocess.Popen(command, env=ENVIRONMENT, stdout=subprocess.PIPE) as server:
        try:
            send_generated_requests(json.loads(server.stdout.readline()), arguments)
        finally:
            server.kill()
