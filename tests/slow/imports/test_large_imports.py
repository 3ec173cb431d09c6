"""Imports files at their limits, and workbooks that unpack to gigabytes under a cap on memory."""

import io
import resource
import struct
import subprocess
import zipfile

import pytest
from import_support import (
    Administrator,
    conversation,
    read_texts,
    write_csv,
    write_lines,
    write_sheet,
    write_workbook,
)
from launcher import BINARY, ENVIRONMENT
from servers import Frontdesk

AT = "2025-03-01T09:00:00Z"
MEMORY_CAP_BYTES = 1024**3
BOMB_BYTES = 2 * 10**9


def test_long_thread_is_split_and_stays_one_conversation(frontdesk: Frontdesk) -> None:
    admin = Administrator(frontdesk)
    emails = [{"at": AT, "text": f"{n % 2} " + "Ten bytes " * 1_000} for n in range(500)]
    lines = write_lines(conversation("long", emails, resolvedAt=AT, rating=5))

    assert admin.import_file("long.jsonl", lines)[0] == {"imported": 1, "messages": 500}
    assert admin.import_file("long.jsonl", lines)[0] == {"existing": 1}

    assert [text[0] for text in read_texts(admin, 1)["long"]] == ["0", "1"] * 250
    last = admin.export("CONVERSATIONS")[-1]
    assert (last["resolvedAt"], last["rating"]) == (AT, 5)


def test_site_takes_thousands_of_canned_replies(frontdesk: Frontdesk) -> None:
    admin = Administrator(frontdesk)
    rows = [["name", "text"], *([f"reply {n}", f"{n} " + "Ten bytes " * 39] for n in range(5_001))]

    counts, messages = admin.import_file("r.csv", write_csv(rows).encode())

    assert counts == {"imported": 5_000, "rejected": 1}
    assert "r.csv:5002: a site has at most 5000 canned replies" in messages
    (frontdesk.folder / "desk.yaml").write_text(frontdesk.ctl("config", "get"))
    assert "no changes" in frontdesk.ctl("apply", "-f", frontdesk.folder / "desk.yaml")


def write_bomb(part: str, start: bytes, filling: bytes) -> bytes:
    sheets = {"A": write_sheet([["name", "email"], ["Ada", "ada@c.example"]])}
    file = io.BytesIO()
    with (
        zipfile.ZipFile(io.BytesIO(write_workbook(sheets))) as clean,
        zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive,
    ):
        for name in set(clean.namelist()) - {part}:
            archive.writestr(name, clean.read(name))
        with archive.open(part, "w") as content:
            piece = filling * (10**6 // len(filling))
            content.write(start + piece[len(start) :])
            for _ in range(BOMB_BYTES // len(piece) - 1):
                content.write(piece)
    return file.getvalue()


@pytest.mark.parametrize(
    ("part", "start", "filling"),
    [
        ("xl/worksheets/sheet1.xml", b"<worksheet><sheetData><row><c><v>", b"1"),
        ("xl/sharedStrings.xml", b"<sst>" + b" " * 15, b"<si><t>aaaa</t></si>"),
    ],
)
def test_bomb_is_rejected(frontdesk: Frontdesk, part: str, start: bytes, filling: bytes) -> None:
    def cap_memory() -> None:
        resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_CAP_BYTES, MEMORY_CAP_BYTES))

    honest = write_bomb(part, start, filling)
    size = struct.pack("<I", BOMB_BYTES)
    assert size in honest
    file = frontdesk.folder / "bomb.xlsx"
    login = ["--target", frontdesk.url, "--email", "supervisor@demo.example"]
    for content in [honest, honest.replace(size, struct.pack("<I", 1_000))]:
        file.write_bytes(content)
        run = subprocess.run(
            [BINARY, "ctl", *login, "import", "-f", file],
            env=ENVIRONMENT | {"FRONTDESK_PASSWORD": frontdesk.passwords["administrator"]},
            preexec_fn=cap_memory,
            capture_output=True,
            text=True,
            check=False,
        )
        assert run.returncode == 1, run.stderr
        assert "too large" in run.stderr or "no .xlsx workbook" in run.stderr
