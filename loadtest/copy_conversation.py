"""Multiplies a conversation in the folder of a stopped server: copy_conversation.py DATA ID COPIES FILES.

Each copy gets its own events, customer, cursors, shares and search entry. The first FILES copies also get their own file.
The conversation must be recent and have one file. SQLite's own search finds no copy.
"""

import random
import sqlite3
import struct
import sys
from pathlib import Path
from uuid import UUID

# Words that a copy has besides those of the original, and the size of their vocabulary.
OWN_WORDS, VOCABULARY = 30, 100_000


def read_records(journal, conversation):
    """Yields seq, fingerprint and bytes of each record, as services/lib/store/src/packed_records.rs packs them."""
    for (group,) in journal.execute("SELECT records FROM recent_0 UNION ALL SELECT records FROM recent_1"):
        while group:
            owner, seq, _, fingerprint = struct.unpack_from("<16sII4s", group)
            payload_at = 46 + group[45] if any(fingerprint) else 29
            end = payload_at + 4 + struct.unpack_from("<I", group, payload_at)[0]
            if owner == conversation:
                yield seq, fingerprint, group[20:end]
            group = group[end:]


def forms_of(id):
    text = str(UUID(bytes=id))
    return [id, text.encode(), text]


def copy_row(row, originals, copies):
    """Yields nothing if the row has none of the original ids."""
    places = [
        (column, index)
        for column, value in enumerate(row)
        for index, form in enumerate(originals)
        if type(value) is type(form) and form in value
    ]
    for ids in copies if places else []:
        copy = list(row)
        for column, index in places:
            copy[column] = copy[column].replace(originals[index], ids[index])
        yield copy


def insert_copies(database, table, rows, originals, copies):
    """Skips a row that only mentions an id, because its copies have its key."""
    for row in rows:
        database.executemany(
            f"INSERT OR IGNORE INTO {table} VALUES ({','.join('?' * len(row))})", copy_row(row, originals, copies)
        )


def copy_tables(database, skipped, originals, copies):
    for (table,) in database.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall():
        if table not in skipped:
            insert_copies(database, table, database.execute(f"SELECT * FROM {table}").fetchall(), originals, copies)


def copy_events(journal, originals, copies):
    seqs, fingerprints, records = zip(*sorted(read_records(journal, originals[0])))
    assert seqs[0] == 1, "the conversation is already compacted"
    segment = (None, originals[0], 1, len(seqs), b"".join(fingerprints), b"".join(records))
    insert_copies(journal, "segments", [segment], originals, copies)


def copy_search_entry(search, conversation, copies):
    [(position, site, terms)] = search.execute("SELECT position, site, terms FROM entries WHERE conversation = ?", [conversation])
    own_terms = lambda: struct.pack(f">{OWN_WORDS}q", *sorted(random.sample(range(VOCABULARY), OWN_WORDS)))
    rows = ((position - number, ids[0], site, own_terms() + terms) for number, ids in enumerate(copies, 1))
    search.executemany("INSERT INTO entries VALUES (?, ?, ?, ?)", rows)


def copy_file(data, desk, originals, copies):
    insert_copies(desk, "attachments", desk.execute("SELECT * FROM attachments").fetchall(), originals, copies)
    [original] = data.glob(f"attachments/files/*/*/{originals[-1]}")
    content = original.read_bytes()
    for *_, name in copies:
        folder = original.parent.with_name(name[-2:])
        folder.mkdir(exist_ok=True)
        (folder / name).write_bytes(content[: -len(name)] + name.encode())


def copy_conversation(data, conversation, count, file_count):
    journal, desk, search = (sqlite3.connect(data / f"{name}.db") for name in ["journal", "desk", "search"])
    [(visitor,)] = journal.execute("SELECT visitor FROM conversations WHERE id = ?", [conversation])
    [(customer,)] = desk.execute("SELECT customer FROM customer_visitors WHERE visitor = ?", [visitor])
    [(file,)] = desk.execute("SELECT id FROM attachments WHERE conversation = ?", [conversation])
    ids = list(dict.fromkeys([conversation, visitor, customer, file]))
    originals = [form for id in ids for form in forms_of(id)]
    copies = [[form for id in ids for form in forms_of(id[:12] + number.to_bytes(4, "big"))] for number in range(count)]

    copy_tables(journal, {"segments", "recent_0", "recent_1", "commit_log"}, originals, copies)
    copy_events(journal, originals, copies)
    copy_tables(desk, {"audit", "attachments"}, originals, copies)
    copy_file(data, desk, originals, copies[:file_count])
    copy_search_entry(search, conversation, copies)
    for database in [journal, desk, search]:
        database.commit()
        database.close()


if __name__ == "__main__":
    random.seed(1)
    copy_conversation(Path(sys.argv[1]), UUID(sys.argv[2]).bytes, int(sys.argv[3]), int(sys.argv[4]))
