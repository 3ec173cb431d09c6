"""Starts a server and sends it the requests that schemathesis generates, as its supervisor."""

import itertools
import json
import os
import sys
import tempfile
import time
import uuid
from pathlib import Path

import requests
import schemathesis
from launcher import BINARY, ENVIRONMENT, run_frontdesk
from schemathesis.cli import schemathesis as schemathesis_command

# With limits, most answers would be 429.
ENVIRONMENT["FRONTDESK_GATEWAY__UNLIMITED_NETWORKS"] = '["127.0.0.1"]'
ENVIRONMENT["FRONTDESK_LOG__LEVEL"] = "warn,openraft=error"
OPTIONS = [
    *("--checks", "not_a_server_error,response_schema_conformance"),
    *("--max-time", "120", "--max-examples", "25", "--request-timeout", "30"),
    *("--generation-database", "none", "--suppress-health-check", "all", "--warnings", "off"),
]
schemathesis.serializer.alias("message/rfc822", "application/octet-stream")


def sign_in(ready):
    """Returns the supervisor's session, and the names by which a request may mean that account."""
    account = next(account for account in ready["agents"] if account["role"] == "administrator")
    request = {"site": ready["site"], "email": account["email"], "password": account["password"]}
    token = requests.post(f"{ready['listen']}/v1/auth:signIn", json=request).json()
    session = requests.Session()
    session.headers["Authorization"] = f"Bearer {token['token']}"
    return session, [account["email"], token["subject"]["id"]]


def create_subjects(ready, session):
    """Returns things that exist, by the name of their parameter. Invented names only get 404."""
    url = f"{ready['listen']}/v1"
    document = "webhooks: [{ name: crm, url: 'http://127.0.0.1:1' }]"
    session.post(f"{url}/configuration:apply", json={"document": document}).raise_for_status()
    session.post(f"{url}/webhooks/crm:createSecret").raise_for_status()
    visitor = requests.post(f"{url}/auth:issueVisitorToken", json={"siteKey": ready["siteKey"]})
    frames = [{"id": 1, "hello": {"token": visitor.json()["token"]}}, {"id": 2, "start": {}}]
    requests.post(f"{url}/frames", json={"frames": frames}).raise_for_status()
    for _ in range(100):
        if listed := session.get(f"{url}/conversations").json().get("conversations"):
            break
        time.sleep(0.1)
    chat = listed[0]
    ids = dict.fromkeys(["id", "conversation_id", "conversationId"], chat["conversationId"])
    keys = dict.fromkeys(["key", "siteKey"], ready["siteKey"])
    visitors = dict.fromkeys(["visitor_id", "customer_id"], chat["visitor"]["id"])
    return ids | keys | visitors | {"name": "crm"}


def send_generated_requests(ready, arguments):
    session, own_names = sign_in(ready)
    subjects, turns = create_subjects(ready, session), itertools.cycle([True, False])

    @schemathesis.hook
    def before_call(_context, case, **_):
        path = case.path_parameters or {}
        if next(turns):
            for fields in [path, case.body] if isinstance(case.body, dict) else [path]:
                fields.update({name: subjects[name] for name in subjects.keys() & fields.keys()})
        # schemathesis reuses values from answers, so it would sign the supervisor out.
        if path.get("account") in own_names:
            path["account"] = "agent@demo.example"
        if "sign_in_id" in path:
            path["sign_in_id"] = "999"
        # The stream of a conversation that exists never ends.
        if case.path.endswith(":follow"):
            path["conversation_id"] = str(uuid.uuid4())
        # After an erasure, the other calls would only be refused.
        if case.path.endswith(":erase") or (case.method.upper(), list(path)) == ("DELETE", ["conversation_id"]):
            path.update(dict.fromkeys(path, str(uuid.uuid4())))

    url, header = ready["listen"], f"Authorization: {session.headers['Authorization']}"
    try:
        schemathesis_command(["run", f"{url}/openapi.json", "-H", header, *OPTIONS, *arguments])
    finally:
        answer = session.get(f"{url}/v1/queues")
        assert answer.ok, f"the run has locked itself out, so it proves nothing: {answer.text}"


def translate_argument(argument):
    name, _, file = argument.partition("=")
    return f"--report-junit-path={Path(file).resolve()}" if name == "--junitxml" else argument


arguments = [translate_argument(argument) for argument in sys.argv[1:]]
with tempfile.TemporaryDirectory() as folder:
    binary = Path(BINARY).resolve()
    # schemathesis writes its caches into the current folder.
    os.chdir(folder)
    command = ["dev", "--empty", "--data", "data", "--listen", "127.0.0.1:0"]
    with run_frontdesk(command, ENVIRONMENT, binary=binary) as ready:
        send_generated_requests(ready, arguments)
