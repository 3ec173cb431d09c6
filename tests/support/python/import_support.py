"""Writes tables as spreadsheets save them, and imports files through the API and the terminal."""

import base64
import csv
import io
import json
import subprocess
import time
import zipfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen
from xml.sax.saxutils import escape

from launcher import BINARY, ENVIRONMENT
from servers import Frontdesk

Json = dict[str, Any]
Rows = Sequence[Sequence[str | float]]

SPREADSHEET = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
RELATION = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def write_csv(rows: Rows, separator: str = ",", line_end: str = "\r\n") -> str:
    text = io.StringIO()
    csv.writer(text, delimiter=separator, lineterminator=line_end).writerows(rows)
    return text.getvalue()


def write_sheet(rows: Rows) -> str:
    lines = []
    for number, row in enumerate(rows, 1):
        cells = []
        for letter, value in zip("ABCDEFGHIJ", row, strict=False):
            if isinstance(value, str):
                text = f"<is><t>{escape(value)}</t></is>"
                cells.append(f'<c r="{letter}{number}" t="inlineStr">{text}</c>')
            else:
                cells.append(f'<c r="{letter}{number}"><v>{value}</v></c>')
        lines.append(f'<row r="{number}">{"".join(cells)}</row>')
    return f'<worksheet xmlns="{SPREADSHEET}"><sheetData>{"".join(lines)}</sheetData></worksheet>'


def write_workbook(sheets: dict[str, str], other_parts: dict[str, str] | None = None) -> bytes:
    """Takes the XML of each sheet by its name."""
    names = relations = ""
    parts = dict(other_parts or {})
    for number, (name, sheet) in enumerate(sheets.items(), 1):
        names += f'<sheet name="{name}" sheetId="{number}" r:id="r{number}"/>'
        target = f'Type="{RELATION}/worksheet" Target="worksheets/sheet{number}.xml"'
        relations += f'<Relationship Id="r{number}" {target}/>'
        parts[f"xl/worksheets/sheet{number}.xml"] = sheet
    book = f'<Relationship Id="r1" Type="{RELATION}/officeDocument" Target="xl/workbook.xml"/>'
    parts["_rels/.rels"] = f"<Relationships>{book}</Relationships>"
    parts["xl/_rels/workbook.xml.rels"] = f"<Relationships>{relations}</Relationships>"
    root = f'workbook xmlns="{SPREADSHEET}" xmlns:r="{RELATION}"'
    parts["xl/workbook.xml"] = f"<{root}><sheets>{names}</sheets></workbook>"

    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for name, content in parts.items():
            archive.writestr(name, content)
    return file.getvalue()


class Administrator:
    def __init__(self, server: Frontdesk) -> None:
        self.server = server
        self.token = ""
        self.password = server.passwords["administrator"]
        login = {"email": "supervisor@demo.example", "password": self.password}
        self.token = self.call("auth:signIn", **login)["token"]

    def call(self, path: str, **body: object) -> Json:
        headers = {"content-type": "application/json"}
        if self.token:
            headers["authorization"] = f"Bearer {self.token}"
        data = json.dumps(body).encode() if body else None
        with urlopen(Request(f"{self.server.url}/v1/{path}", data, headers)) as answer:
            result: Json = json.load(answer)
        return result

    def read_table(self, content: bytes, **options: object) -> Json:
        encoded = base64.b64encode(content).decode()
        table = self.call("records:readTable", content=encoded, options=options)
        table["rows"] = [json.loads(line) for line in table.get("rows", "").split("\n") if line]
        return table

    def import_records(self, *records: Json, **options: object) -> list[str]:
        results = self.call("records:import", records=records, **options)["results"]
        return [result["outcome"].removeprefix("IMPORT_OUTCOME_") for result in results]

    def import_file(self, name: str, content: bytes, *options: str) -> tuple[Json, str]:
        """Returns the counts that are not zero, and the messages."""
        file: Path = self.server.folder / name
        file.write_bytes(content)
        login = ["--target", self.server.url, "--email", "supervisor@demo.example"]
        run = subprocess.run(
            [BINARY, "ctl", *login, "--output", "json", "import", "-f", file, *options],
            env=ENVIRONMENT | {"FRONTDESK_PASSWORD": self.password},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        counts = json.loads(run.stdout or "{}")
        assert (run.returncode == 0) == (counts.get("rejected") == 0), run.stderr
        return {name: count for name, count in counts.items() if count}, run.stderr

    def export(self, kind: str) -> list[Json]:
        records: list[Json] = []
        token = ""
        while True:
            request = json.dumps({"kind": f"RECORD_KIND_{kind}", "pageToken": token})
            page = json.loads(self.server.ctl("call", "ExportRecords", request))
            records += [next(iter(record.values())) for record in page.get("records", [])]
            if not (token := page.get("nextPageToken", "")):
                return records


def conversation(name: str, messages: list[Json], **fields: object) -> Json:
    return {"conversation": {"externalId": name, "messages": messages, **fields}}


def write_lines(*records: Json) -> bytes:
    return "".join(json.dumps(record) + "\n" for record in records).encode()


def read_texts(admin: Administrator, count: int) -> dict[str, list[str]]:
    """Waits until the export, which follows the lists, has that many conversations."""
    deadline = time.monotonic() + 30
    while True:
        texts: dict[str, dict[str, str]] = {}
        for record in admin.export("CONVERSATIONS"):
            by_id = {one["externalId"]: one["text"] for one in record["messages"]}
            texts.setdefault(record["externalId"], {}).update(by_id)
        if len(texts) == count or time.monotonic() > deadline:
            return {name: list(by_id.values()) for name, by_id in texts.items()}
        time.sleep(0.2)
