"""Imports threads whose messages share a minute."""

import itertools

from import_support import Administrator, Json, conversation, read_texts, write_lines
from servers import Frontdesk

AT = "2025-03-01T09:00:00Z"
KIM = {"name": "Kim"}


def test_messages_of_one_minute_arrive_once_in_any_grouping(own_server: Frontdesk) -> None:
    admin = Administrator(own_server)
    messages: list[Json] = [
        {"at": AT, "text": "Order 4711"},
        {"at": AT, "text": "Order 4712"},
        {"at": AT, "text": "Order 4712", "agent": KIM},
        {"at": AT, "text": "My card is 4111111111111111"},
    ]
    subsets = [list(some) for size in (1, 2, 3) for some in itertools.combinations(messages, size)]

    for number, first in enumerate(subsets):
        name = str(number)
        assert admin.import_records(conversation(name, first)) == ["IMPORTED"]
        for message in messages:
            outcome = "EXISTS" if message in first else "UPDATED"
            assert admin.import_records(conversation(name, [message])) == [outcome]
        assert admin.import_records(conversation(name, messages[::-1])) == ["EXISTS"]

    assert {len(texts) for texts in read_texts(admin, len(subsets)).values()} == {len(messages)}


def test_file_with_a_line_for_each_message_gives_whole_threads(own_server: Frontdesk) -> None:
    admin = Administrator(own_server)
    lines = write_lines(
        conversation("a", [{"at": "2025-03-01T09:05:00Z", "text": "Last"}]),
        conversation("b", [{"at": AT, "text": "Other"}]),
        conversation("a", [{"at": AT, "text": "Hello?"}]),
        conversation("a", [{"at": AT, "text": "Hello?"}]),
        conversation("a", [{"at": AT, "text": "My cup is broken."}]),
    )

    assert admin.import_file("h.jsonl", lines)[0] == {"imported": 2, "messages": 5}
    for codec in ["utf-8-sig", "utf-16"]:
        assert admin.import_file("h.jsonl", lines.decode().encode(codec))[0] == {"existing": 2}
    assert read_texts(admin, 2)["a"] == ["Hello?", "Hello?", "My cup is broken.", "Last"]
