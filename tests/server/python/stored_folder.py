"""Records a data folder, its backup, and what the server answers about them.

tests/stored/record.sh runs this program, and test_stored_folder.py reads the result.
"""

import asyncio
import json
import re
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from pathlib import Path

from servers import BINARY, ENVIRONMENT, Frontdesk

READ_PATHS = """apiKeys blocks channels configuration/versions/3 customers
    identitySecrets models passwordLinks reviews rooms views conversations?ratings=5"""


def call(server, token, path, body=None, headers=None):
    """A GET, or with a body a POST."""
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    headers = {"content-type": "application/json"} | (headers or {})
    headers |= {"authorization": f"Bearer {token}"} if token else {}
    with closing(HTTPConnection(server.url.removeprefix("http://"), timeout=60)) as connection:
        connection.request("POST" if data else "GET", f"/v1/{path}", data, headers)
        answer = connection.getresponse()
        text = answer.read().decode()
    assert answer.status < 300, f"{path}: {text}"
    # The port changes with each start.
    text = re.sub(rf"\b(localhost|127.0.0.1):{connection.port}\b", "server", text)
    return json.loads(text) if "json" in answer.headers["content-type"] else text


def sign_in(server):
    account = {"email": "supervisor@demo.example", "password": server.passwords["administrator"]}
    return call(server, None, "auth:signIn", {"site": "demo", **account})["token"]


async def start_chat(server):
    async with server.visitor() as visitor:
        chat = await visitor.start("Grüße, 你好!")
        await chat.send("Where is my parcel?")
        return chat.id


def add_to_sample_week(server, token):
    """Returns requests that read everything back, as arguments of `call`."""

    def post(path, **body):
        return call(server, token, path, body)

    post("blocks", conversationId=asyncio.run(start_chat(server)), reason="Spam", duration="86400s")
    post("identitySecrets")
    post("profile/cannedReplies/sample:set", name="hello", text="Hello {first_name}")
    post("views", name="Sales", query={"queue": "sales"}, shared=True)
    post("models/chat", url="http://127.0.0.1:9/v1", model="sample", apiKey="sample")
    sms = {"account_sid": "AC1", "auth_token": "sample", "phone_number": "+15551234567"}
    post("channels/sms", kind="twilio", settings=sms | {"api_url": "http://127.0.0.1:9"})
    post("channels/sms/test")
    room = post("rooms", name="Sample")["roomId"]
    post(f"rooms/{room}/messages", text="Hello, team")
    link = post(
        "passwordLinks", account="agent@demo.example", purpose="PASSWORD_LINK_PURPOSE_RESET"
    )
    chat = f"conversations/{asyncio.run(start_chat(server))}"
    post(f"{chat}:resolve")
    post(f"{chat}:reopen")
    headers = {"content-type": "text/plain", "x-file-name": "receipt.txt"}
    file = call(server, token, f"{chat}/attachments", b"Paid", headers)["id"]
    reply = {"text": "Here it is.", "attachmentIds": [file], "requestId": "sample"}
    post(f"{chat}/messages", **reply)
    erased = post("customers", name="Erased")["customerId"]
    post(f"customers/{erased}:erase")
    # The requests read only resolved conversations, because timers change the others.
    post(f"{chat}:resolve")
    start, end = (f"{datetime.now(UTC) - timedelta(days):%FT00:00:00Z}" for days in (8, 0))
    report = f"statistics?from={start}&to={end}&groupBy=queue"
    paths = [*READ_PATHS.split(), f"{chat}/events", f"attachments/{file}", report]
    return [
        *([token, path] for path in paths),
        # A repeated message is stored only once.
        [token, f"{chat}/messages", reply],
        # The server would replace a key that it cannot decrypt.
        [token, "pushKey:ensure", {}],
        [token, f"rooms/{room}:read", {}],
        [token, "conversations:search", {"text": "parcel", "state": "SEARCHED_STATE_RESOLVED"}],
        [None, "passwordLinks:read", {"token": link["token"]}],
        [server.create_key("articles"), "articles"],
    ]


def record(folder, archive):
    server = Frontdesk(folder)
    try:
        server.start(has_sample_week=True, FRONTDESK_SESSIONS__SNAPSHOT_EVENTS="2")
        requests = add_to_sample_week(server, sign_in(server))
        # Lists, reports and search follow the conversations.
        time.sleep(10)
        answers = [(request, call(server, *request)) for request in requests]
        backup = [BINARY, "ctl", "backup", folder / "backup", "--data", folder / "data"]
        subprocess.run(backup, env=ENVIRONMENT, check=True)
        server.process.terminate()
        server.process.wait(60)
    finally:
        server.kill()
    recording = {"time": time.time(), "passwords": server.passwords, "answers": answers}
    (folder / "recording.json").write_text(json.dumps(recording, indent=1))
    subprocess.run(["tar", "-cJf", archive, "--exclude=*-shm", "-C", folder, "."], check=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        record(Path(temporary), sys.argv[1])
