"""Imports customers, companies and canned replies from tables in the forms that people save.

Each clean table must give the same records with each layout and each way to save it.
Each way in which a spreadsheet damages a number is tried in each field that identifies somebody.
"""

import itertools
import json
import struct
from collections.abc import Callable, Iterator

import pytest
from import_support import Administrator, Json, Rows, write_csv, write_sheet, write_workbook
from servers import Frontdesk

TABLES: dict[str, Rows] = {
    "CUSTOMERS": [
        ["First name", "Last name", "E-Mail", "POSTCODE", "Notes"],
        ["Ada", "Byron", "ada@c.example", "01067", 'Two;\n"lines", and a comma'],
        ["Zoë", "Müller", "zoe@c.example", "10115", ""],
        ["伟", "王", "wang@c.example", "", ""],
    ],
    "COMPANIES": [["Name", "Domain"], ["Acme, Inc.", "acme.example"], ["Total", "total.example"]],
    "CANNED_REPLIES": [["Shortcut", "Text"], ["hi", "# Hello {name}\n\nWelcome"], ["sum", "= 3 €"]],
}
LAYOUTS: dict[str, Callable[[Rows], Rows]] = {
    "clean": lambda rows: rows,
    "reversed columns": lambda rows: [row[::-1] for row in rows],
    "title rows": lambda rows: [["List of March"], ["Exported by", "kim@s.example"], [], *rows],
    "empty rows": lambda rows: [[], *rows[:2], ["", ""], [], *rows[2:], ["", " "]],
    "empty first column": lambda rows: [["", *row] for row in rows],
    "total": lambda rows: [*rows, ["Total", "3"]],
    "subtotal": lambda rows: [*rows[:2], ["Zwischensumme:", "1"], *rows[2:], ["合计", ""]],
    "remark": lambda rows: [*rows, [], ["Source: the old CRM"], ["3 rows"]],
    "joined files": lambda rows: [*rows[:2], rows[0], *rows[1:]],
    "titles in capitals": lambda rows: [[f" {title} ".upper() for title in rows[0]], *rows[1:]],
}
FORMATS: dict[str, Callable[[Rows], bytes]] = {
    "csv": lambda rows: write_csv(rows, line_end="\n").encode(),
    "german": lambda rows: ("sep=;\r\n" + write_csv(rows, ";")).encode("utf-8-sig"),
    "typed": lambda rows: "\n".join(
        ", ".join('"' + str(cell).replace('"', '""') + '"' for cell in row) for row in rows
    ).encode(),
    "unicode text": lambda rows: write_csv(rows, "\t").encode("utf-16"),
    "xlsx": lambda rows: write_workbook(
        {"Read me": write_sheet([["Hello"]]), "Data": write_sheet(rows)}
    ),
}
DAMAGED = ["7.12346E+12", "7,12346E+12", "7e+12", "7.1E12", "4711,00", "4,711,000"]
ENDING_IN_ZEROS = ["1234567890123450", "1234567890123450000"]
INTACT = ["12e45", "007", "1234567890123457", "030.123.45.00", "4711", "100000000000000"]


@pytest.fixture(scope="module")
def admin(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Administrator]:
    with Frontdesk(tmp_path_factory.mktemp("imports")) as server:
        yield Administrator(server)


def list_records(table: Json) -> list[Json]:
    assert "problem" not in table
    assert all("record" in row or row.get("skipped") for row in table["rows"]), table["rows"]
    return [row["record"] for row in table["rows"] if "record" in row]


def list_problems(admin: Administrator, text: str, kind: str = "CUSTOMERS") -> list[str]:
    table = admin.read_table(text.encode(), kind=f"TABLE_KIND_{kind}")
    return [one.get("problem", {}).get("code", "") for one in table["rows"] or [table]]


@pytest.mark.parametrize("kind", TABLES)
def test_every_form_gives_the_clean_records(admin: Administrator, kind: str) -> None:
    clean = list_records(admin.read_table(FORMATS["csv"](TABLES[kind])))
    assert len(clean) == len(TABLES[kind]) - 1
    for layout, saved_as in itertools.product(LAYOUTS, FORMATS):
        table = admin.read_table(FORMATS[saved_as](LAYOUTS[layout](TABLES[kind])))
        assert table["kind"] == f"TABLE_KIND_{kind}", (layout, saved_as)
        assert list_records(table) == clean, (layout, saved_as)


@pytest.mark.parametrize("label", ["Subtotal Germany", "Germany Total", "Germany Ergebnis"])
def test_subtotal_of_a_group_is_no_record(admin: Administrator, label: str) -> None:
    text = f"Name,Country,Orders\nAda,Germany,2\n{label},,2\nTotal Energies,,7\n"
    records = list_records(admin.read_table(text.encode(), kind="TABLE_KIND_CUSTOMERS"))
    names = [record["customer"]["customer"]["name"] for record in records]
    assert names == ["Ada", "Total Energies"]


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("Last Name,First Name\nByron,Ada", "Ada Byron"),
        ("Surname,Middle name,Given name\nByron,A.,Ada", "Ada A. Byron"),
        ("Name;Vorname\nByron;Ada", "Ada Byron"),
        ("Apellidos;Nombre\nByron;Ada", "Ada Byron"),
        ("Name,First name\nAda Byron,Ada", "Ada Byron"),
        ("Last name,First name,Full name\nByron,Ada,", "Ada Byron"),
        ("名,姓\n伟,王", "王伟"),
    ],
)
def test_parts_of_a_name_come_in_their_order(admin: Administrator, text: str, name: str) -> None:
    [record] = list_records(admin.read_table(text.encode(), kind="TABLE_KIND_CUSTOMERS"))
    assert record["customer"]["customer"]["name"] == name


def test_exported_file_gives_the_same_customer(admin: Administrator) -> None:
    text = (
        "name;email;unverified_email;phone;company;external_id;note;frontdesk_id;"
        "Mobile;attribute:email;since\r\n"
        "'=Ada;;a@x.test Ada K <b@x.test>;'+49 30 1;;7;;;'-1.5;false;2025-03-01T09:00:00Z\r\n"
    )
    [record] = list_records(admin.read_table(text.encode("utf-8-sig")))
    assert record["customer"] == {
        "customer": {"name": "=Ada", "externalId": "7"},
        "addresses": [{"address": "a@x.test"}, {"address": "b@x.test"}],
        "phone": "+49 30 1",
        "attributes": {
            "Mobile": {"number": -1.5},
            "email": {"flag": False},
            "since": {"time": "2025-03-01T09:00:00Z"},
        },
    }


def test_other_encoding_is_shown_and_never_guessed(admin: Administrator) -> None:
    for name, codec, label in [("王伟", "gbk", "GBK"), ("Иван", "cp1251", "windows-1251")]:
        content = f"name,email\n{name},{codec}@c.example\n".encode(codec)
        table = admin.read_table(content)
        assert (table["problem"]["code"], table["problem"]["row"]) == ("wrong_encoding", 2)
        assert {"encoding": label, "text": f"{name},{codec}@c.example"} in table["encodings"]

        counts, messages = admin.import_file("list.csv", content)
        assert not counts
        assert "line 2 is not UTF-8" in messages
        assert admin.import_file("list.csv", content, "--encoding", label)[0] == {"imported": 1}
        assert name in [one["customer"].get("name") for one in admin.export("CUSTOMERS")]


def build_records(value: str) -> list[Json]:
    """One for each field that identifies somebody."""
    messages = [{"at": "2025-03-01T09:00:00Z", "text": "Hi"}]
    customer = {"externalId": value}
    return [
        {"customer": {"customer": customer}},
        {"customer": {"customer": {"name": "Ada"}, "phone": value}},
        {"customer": {"customer": {"name": f"Of {value}"}, "companyExternalId": value}},
        {"company": {"externalId": value, "name": f"Company {value}"}},
        {"conversation": {"externalId": value, "messages": messages}},
        {"conversation": {"externalId": f"of {value}", "customer": customer, "messages": messages}},
    ]


@pytest.mark.parametrize("value", DAMAGED + ENDING_IN_ZEROS + INTACT)
def test_damaged_number_is_rejected_everywhere(admin: Administrator, value: str) -> None:
    is_intact = value in INTACT
    records = build_records(value)
    for record in records:
        assert (admin.import_records(record) != ["REJECTED"]) == is_intact, record

    lines = "\n".join(json.dumps(record) for record in records)
    counts, _ = admin.import_file("records.jsonl", lines.encode())
    assert counts.get("rejected", 0) == (0 if is_intact else len(records))

    for title, save in itertools.product(["External ID", "Phone", "Company"], FORMATS.values()):
        content = save([["Name", title], ["Ada", value]])
        [row] = admin.read_table(content, kind="TABLE_KIND_CUSTOMERS")["rows"]
        assert ("record" in row) == is_intact, title


def test_long_ids_count_as_exact_by_their_neighbours_or_by_choice(admin: Administrator) -> None:
    kind = ["--kind", "customers"]
    rows = [["Name", "External ID"], *([f"Ada {n}", f"987654321098765{n}"] for n in range(10))]
    assert admin.import_file("ids.csv", write_csv(rows).encode(), *kind)[0] == {"imported": 10}
    alone = write_csv([rows[0], ["Bo", "5555555555555550"]]).encode()
    assert admin.import_file("ids.csv", alone, *kind)[0] == {"rejected": 1}
    assert admin.import_file("ids.csv", alone, *kind, "--exact-numbers")[0] == {"imported": 1}


def test_numeric_cells_keep_their_digits_or_are_rejected(admin: Administrator) -> None:
    ids = [7123456789012, 7.123456789012e12, 1234567890123456789, 12.5]
    rows: Rows = [["Name", "External ID"], *(["Ada", one] for one in ids)]
    content = write_workbook({"Sheet1": write_sheet(rows)})
    first, *others = admin.read_table(content, kind="TABLE_KIND_CUSTOMERS")["rows"]
    assert first["record"]["customer"]["customer"]["externalId"] == "7123456789012"
    codes = [row["problem"]["code"] for row in others]
    assert codes == ["repetition", "rounded_number", "rounded_number"]


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("CUSTOMERS", "name,email,external_id\nAda,a@c.example,1\nBob,b@c.example,1"),
        ("CUSTOMERS", "name,external_id\nAda,1\nBob, 1 "),
        ("CUSTOMERS", "name,email\nAda,info@c.example\nBob,INFO@c.example"),
        ("CUSTOMERS", "name,note\nJohn Smith,Leeds\nJohn Smith,York"),
        ("COMPANIES", "name,external_id\nAcme,1\nBolt,1"),
        ("COMPANIES", "name,domain\nAcme,a.example\nACME,b.example"),
        ("CANNED_REPLIES", "name,text\nhi,Hello\nhi,Hallo"),
    ],
)
def test_differing_rows_never_share_a_key(admin: Administrator, kind: str, text: str) -> None:
    assert list_problems(admin, text, kind) == ["shared_key"] * 2

    titles, *rows = text.split("\n")
    tables = [
        admin.read_table(f"{titles}\n{row}".encode(), kind=f"TABLE_KIND_{kind}") for row in rows
    ]
    records = [list_records(table)[0] for table in tables]
    assert admin.import_records(*records) == ["REJECTED"] * 2
    lines = "\n".join(json.dumps(record) for record in records)
    assert admin.import_file("records.jsonl", lines.encode())[0] == {"rejected": 2}


def test_second_file_cannot_give_an_id_to_somebody_else(admin: Administrator) -> None:
    def customer(name: str, email: str) -> Json:
        return {"customer": {"customer": {"externalId": "taken", "name": name, "email": email}}}

    assert admin.import_records(customer("Ada", "ada@taken.example")) == ["IMPORTED"]
    assert admin.import_records(customer("Bob", "bob@taken.example")) == ["REJECTED"]
    assert admin.import_records(customer("Ada Byron", "byron@taken.example")) == ["UPDATED"]


@pytest.mark.parametrize(
    ("text", "problems"),
    [
        ("name,email\n", ["no_rows"]),
        ("Ada,a@c.example\nBob,b@c.example", ["no_titles"]),
        ('name;note\nAda;a\nBo;"b\nCy;"c"\n', ["open_quote"]),
        ("name,note\n\nKing, Ada,a", ["extra_cells"]),
        ("name,phone\nAda,#NAME?", ["damaged_cell"]),
        ("name,external_id\nAda,NULL\nBob,NULL", ["", ""]),
        ("PK\x03\x04", ["other_format"]),
    ],
)
def test_broken_table_names_its_problem(
    admin: Administrator, text: str, problems: list[str]
) -> None:
    assert list_problems(admin, text) == problems


def test_preview_counts_what_the_import_then_does(admin: Administrator) -> None:
    admin.import_file("p.csv", b"name,email\nAda,ada@p.example\nBo,bo@p.example")
    rows = [
        ["name", "email", "phone"],
        ["Ada", "ada@p.example", ""],
        ["Bo", "bo@p.example", "+1 2"],
        ["Cy", "cy@p.example", ""],
        ["Cy", "cy@p.example", "+1 3"],
        ["Di", "nonsense", ""],
        ["Total", "5", ""],
    ]
    content = FORMATS["xlsx"](rows)
    expected = {"imported": 1, "updated": 2, "existing": 1, "rejected": 1, "skipped": 1}

    before = admin.export("CUSTOMERS")
    assert admin.import_file("p.xlsx", content, "--dry-run")[0] == expected
    assert admin.export("CUSTOMERS") == before
    counts, messages = admin.import_file("p.xlsx", content)
    assert counts == expected
    assert "New: 1; changed: 2; unchanged: 1; rejected: 1; skipped: 1." in messages


def test_canned_reply_is_replaced_only_by_choice(admin: Administrator) -> None:
    document = admin.server.folder / "desk.yaml"
    document.write_text("rules: [{name: seen, on: started, do: [{tag: seen}]}]")
    admin.server.ctl("apply", "-f", document)
    rows = [["name", "text"], *([f"reply {n}", f"Text {n}"] for n in range(300))]
    assert admin.import_file("r.csv", write_csv(rows).encode())[0] == {"imported": 300}

    changed = b"name,text\nreply 7,Other\nseen,Not a reply"
    assert admin.import_file("r.csv", changed)[0] == {"existing": 1, "rejected": 1}
    assert admin.import_file("r.csv", changed, "--overwrite")[0] == {"updated": 1, "rejected": 1}
    assert {"name": "reply 7", "text": "Other"} in admin.export("CANNED_REPLIES")


def test_workbook_cannot_claim_memory(admin: Administrator) -> None:
    sheet = write_sheet([["name", "email"], ["Ada", "ada@c.example"]])
    declared = sheet.replace("<sheetData>", '<dimension ref="A1:XFD1048576"/><sheetData>')
    assert len(list_records(admin.read_table(write_workbook({"A": declared})))) == 1

    corner = '<row r="1048576"><c r="XFD1048576"><v>1</v></c></row></sheetData>'
    styles = f'<numFmt formatCode="{"0" * 100_000}"/>{"<xf/>" * 10_000}'
    bulky = write_workbook({"A": sheet}, {"xl/workbook.xml.rels": "<a/>" * 4_200_000})
    # The archive's directory says that the part has 100 bytes, and then that it has 3 GB.
    size = struct.pack("<I", 4 * 4_200_000)
    for content in [
        write_workbook({"A": sheet.replace("</sheetData>", corner)}),
        write_workbook({"A": sheet}, {"xl/styles.xml": styles}),
        bulky,
        bulky.replace(size, struct.pack("<I", 100)),
        bulky.replace(size, struct.pack("<I", 3_000_000_000)),
    ]:
        assert admin.read_table(content)["problem"]["code"] in ("too_large", "other_format")


def test_address_beside_an_account_is_verified_only_by_choice(admin: Administrator) -> None:
    content = b"name,email,external_id\nEve,ada@c.example,666"
    for columns, verified in [({}, None), ({"Email": "email"}, True)]:
        [record] = list_records(admin.read_table(content, columns=columns))
        assert record["customer"]["addresses"][0].get("verified") == verified


def test_merged_cell_counts_for_each_of_its_rows(admin: Administrator) -> None:
    sheet = write_sheet([["Company", "Email"], ["Acme", "a@c.example"], ["", "b@c.example"]])
    merged = '</sheetData><mergeCells><mergeCell ref="A2:A3"/></mergeCells>'
    content = write_workbook({"A": sheet.replace("</sheetData>", merged)})
    records = list_records(admin.read_table(content))
    assert [record["customer"]["companyExternalId"] for record in records] == ["Acme"] * 2
