"""Runs the tasks of the handbook's page "Integrate": as printed, and from a generated client."""

import json
import os
import re
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from functools import cache
from importlib import import_module

import pytest
from servers import REPOSITORY

NOW = datetime.now(UTC)
YESTERDAY = NOW - timedelta(days=1)
ADA = {"externalId": "4711", "email": "ada@shop.example", "emailVerified": True}
MESSAGE = {"at": YESTERDAY.isoformat(), "text": "Asked yesterday"}
CONVERSATION = {"externalId": "1", "customer": ADA, "messages": [MESSAGE]}
HISTORY = {"records": [{"conversation": CONVERSATION}]}
# The beginning of each task's heading, and a part of its output.
OUTPUTS = {
    "Create a conversation": "CONVERSATION_PHASE_INBOX",
    "Write": "CONVERSATION_PHASE_SNOOZED",
    "Add a note": '"seq"',
    "Update": "Ada Lovelace",
    "List": '"text":"Asked yesterday"',
    "Import": "IMPORT_OUTCOME_IMPORTED",
    "Fetch": "2025-03-01",
    "Create an agent": '"disabled":true',
    "Export": '"conversationCount":3',
}


def expect_soon(text, call, *arguments, **options):
    """Lists and reports follow a change after a moment."""
    deadline = time.monotonic() + 20
    while text not in (output := str(call(*arguments, **options))):
        assert time.monotonic() < deadline, output
        time.sleep(0.2)


def test_tasks_work_as_printed(own_server, tmp_path):
    page = (REPOSITORY / "services/docs/api/integrate.md").read_text()
    tasks = re.findall(r"## ([^\n]*)\n\nScope: `(\w+)`.*?```sh\n(.*?)```", page, re.DOTALL)
    imported = json.loads(own_server.ctl("call", "ImportRecords", json.dumps(HISTORY)))
    webhook = {"conversationId": imported["results"][0]["id"]}
    (tmp_path / "webhook.json").write_text(json.dumps(webhook))
    for (heading, scope, script), (start, text) in zip(tasks, OUTPUTS.items(), strict=True):
        assert heading.startswith(start)
        env = {
            "PATH": os.environ["PATH"],
            "URL": own_server.url,
            "KEY": own_server.create_key(scope),
        }
        expect_soon(text, subprocess.check_output, ["sh", "-ec", script], cwd=tmp_path, env=env)
    assert "Do you ship to Norway?" in (tmp_path / "export.jsonl").read_text()


@pytest.fixture
def call(own_server, tmp_path, monkeypatch):
    """Generates a client. The function calls it with a key that has only one scope."""
    generate = f"-m openapi_python_client generate --meta none --url {own_server.url}/openapi.json"
    subprocess.check_call([sys.executable, *generate.split(), "--output-path", tmp_path / "shop"])
    monkeypatch.syspath_prepend(tmp_path)
    create_key = cache(own_server.create_key)

    def call_operation(scope, name, *path, **options):
        [file] = tmp_path.glob(f"shop/api/*/{name}.py")
        operation = import_module(f"shop.api.{file.parent.name}.{name}")
        if "body" in options:
            model = getattr(operation, name.title().replace("_", "") + "Body")
            options["body"] = model.from_dict(options["body"])
        with operation.AuthenticatedClient(own_server.url, token=create_key(scope)) as client:
            response = operation.sync_detailed(*path, client=client, **options)
        assert response.status_code == 200, response.content
        return response.parsed or response.content

    return call_operation


def test_tasks_work_from_a_generated_client(call):
    [imported] = call("import", "import_records", body=HISTORY).results
    start = YESTERDAY - timedelta(hours=2)
    query = {"started_from": start, "started_before": NOW, "include_messages": True}
    expect_soon("text='Asked yesterday'", call, "conversations_read", "list_conversations", **query)
    expect_soon("conversation_count=1", call, "reports", "get_statistics", from_=start)
    for kind, phase in [("FORM", "INBOX"), ("EMAIL", "SNOOZED")]:
        body = {"kind": f"FIRST_MESSAGE_KIND_{kind}", "customer": ADA, "text": "Hello"}
        assert call("conversations_write", "create_conversation", body=body).phase.endswith(phase)
    note = {"text": "Shipped"}
    assert call("conversations_write", "create_note", imported.id, body=note).seq
    ada = "external_id=4711"
    assert call("customers_write", "update_customer", ada, body={"name": "Ada"}).name == "Ada"
    kim = {"email": "kim@shop.example", "name": "Kim"}
    assert call("agents", "create_agent", body=kim).agent.name == "Kim"
    assert b"Asked yesterday" in call("privacy", "export_customer", ada)
    assert call("privacy", "erase_customer", ada).conversation_count == 3
