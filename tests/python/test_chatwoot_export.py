"""Runs the converter against answers in the form of Chatwoot's API, and imports its output."""

import asyncio
import json
import sys

from servers import REPOSITORY, run_program

ANSWERS = json.loads((REPOSITORY / "tests/python/chatwoot_answers.json").read_text())
CONVERTER = REPOSITORY / "proto/clients/python/examples/chatwoot_export.py"


async def answer_as_chatwoot(reader, writer):
    request = (await reader.readuntil(b"\r\n\r\n")).decode()
    path = request.split()[1].removeprefix("/api/v1/accounts/5/")
    if "api-access-token: secret" in request.lower():
        writer.write(f"HTTP/1.0 200 OK\r\n\r\n{json.dumps(ANSWERS.get(path))}".encode())
    writer.close()


async def test_chatwoot_history_is_imported(frontdesk, tmp_path):
    async with await asyncio.start_server(answer_as_chatwoot, "127.0.0.1", 0) as chatwoot:
        url = f"http://127.0.0.1:{chatwoot.sockets[0].getsockname()[1]}"
        async with run_program(sys.executable, CONVERTER, url, "5", CHATWOOT_TOKEN="secret") as run:
            lines = await run.stdout.read()
    email, chat = map(json.loads, lines.splitlines())
    question, picture, note, reply = email["messages"]
    assert question == {"at": "2025-03-01T09:01:00Z", "text": "My cup is broken"}
    assert picture["text"].endswith("cup.jpg")
    assert note["note"] is True
    assert (reply["agent"]["email"], email["rating"]) == ("agent@demo.example", 4)
    assert chat["customer"]["emailVerified"] is False
    (tmp_path / "history.jsonl").write_bytes(lines)
    assert "imported: 2" in frontdesk.ctl("import", "-f", tmp_path / "history.jsonl")
