"""Runs the everyday work on one conversation and on merged ones, through each interface."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import pairwise

import pytest
from fake_platform import next_number
from harness import wait_until
from watched_desk import Json, WatchedDesk, plain_part, watch_desk

URGENT = 240
RULES = [
    {"name": "close", "on": "hand", "do": ["resolve"]},
    {"name": "legal", "on": "message", "when": {"text": ["lawyer"]}, "do": [{"tag": "legal"}]},
]
# How many conversations are merged, and which of them the command names.
SHAPES = {"single": (1, 0), "row": (2, 0), "hidden": (3, 2)}
INTERFACES = ["call", "batch", "frame"]
OPEN, SNOOZED, RESOLVED = (
    f"CONVERSATION_PHASE_{name}" for name in ("INBOX", "SNOOZED", "RESOLVED")
)


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WatchedDesk]:
    with watch_desk(tmp_path_factory.mktemp("merged")) as desk:
        desk.apply(rules=RULES, priorities=[{"name": "urgent", "minutes": URGENT}])
        yield desk


@dataclass
class Thread:
    desk: WatchedDesk
    sender: str
    ids: list[str]
    shown: str
    # Where a colleague or the customer writes: another member, if there is one.
    other: str

    def read(self, field: str) -> list[object]:
        return [self.desk.state(id).get(field) for id in self.ids]

    def seen(self) -> Json:
        seen = {"seenSeq": self.desk.state(self.shown)["headSeq"]}
        times = [self.desk.state(id)["lastEventAt"] for id in self.ids if id != self.shown]
        if times:
            seen["seenMergedUntil"] = max(times, key=datetime.fromisoformat)
        return seen

    def wait_for_rows(self, state: str, count: int) -> list[Json]:
        def list_rows() -> list[Json]:
            rows = self.desk.get(f"conversations?state=LISTED_STATE_{state}&pageSize=100")
            return [
                row for row in rows.get("conversations", []) if row["conversationId"] in self.ids
            ]

        wait_until(lambda: len(list_rows()) == count, list_rows)
        return list_rows()

    def change(self, interface: str, name: str, /, **fields: object) -> str:
        """Returns the reason of a rejection, or nothing."""
        desk = self.desk
        if interface == "frame" and name in ("resolve", "snooze", "send", "runMacro"):
            request = {"conversationId": self.shown} | fields
            if name == "snooze":
                request["wakesOn"] = "WAKES_ON_TIME"
            answer = desk.send_frame(desk.server.token, name, request)
        elif interface == "batch":
            batch = {"conversationIds": [self.shown], name: fields}
            answer = desk.post("conversations:batchUpdate", **batch)["results"][0]
        else:
            paths = {"update": "", "send": "/messages"}
            path = f"/v1/conversations/{self.shown}{paths.get(name, f':{name}')}"
            response = desk.server.send("PATCH" if name == "update" else "POST", path, fields)
            answer = (
                {}
                if response.status == 200
                else {"error": response.json().get("error", response.json())}
            )
        return answer["error"].get("reason") or str(answer) if "error" in answer else ""

    def answer_as_colleague(self, path: str = "/messages", **fields: object) -> None:
        body = {"text": "We refund it"} | fields
        self.desk.server.call(
            "POST", f"/v1/conversations/{self.other}{path}", body, self.desk.agent
        )

    def write_as_customer(self, text: str = "One more thing") -> None:
        cited = f"In-Reply-To: <{self.ids.index(self.other)}.{self.sender}>\n"
        assert self.desk.receive_email(self.sender, "Re: Order", text, cited) == self.other


def receive_question(desk: WatchedDesk, sender: str, number: int, headers: str = "") -> str:
    head = f"From: {sender}\nTo: support@shop.example\nSubject: Order {number}\n{headers}"
    email = f"{head}Message-ID: <{number}.{sender}>\n\nWhere is parcel {next_number()}?\n"
    return desk.server.post_email(email)["conversationId"]


def new_sender() -> str:
    return f"customer{next_number()}@buyer.example"


def merge(desk: WatchedDesk, own: str, other: str, action: str = "merge") -> None:
    desk.post(f"conversations/{own}:{action}", otherConversationId=other)


def create_thread(desk: WatchedDesk, size: int, shown: int) -> Thread:
    sender = new_sender()
    ids = [receive_question(desk, sender, number) for number in range(size)]
    for own, other in pairwise(ids):
        merge(desk, own, other)
    return Thread(desk, sender, ids, ids[shown], ids[(shown + 1) % size])


@pytest.fixture(params=SHAPES)
def thread(request: pytest.FixtureRequest, desk: WatchedDesk) -> Thread:
    return create_thread(desk, *SHAPES[request.param])


def in_hours(hours: int) -> str:
    return (datetime.now(UTC) + timedelta(hours=hours)).strftime("%Y-%m-%dT%H:%M:%SZ")


@pytest.mark.parametrize("interface", INTERFACES)
def test_snooze_resolve_spam_and_their_undo_reach_every_member(
    thread: Thread, interface: str
) -> None:
    size = len(thread.ids)
    until = in_hours(5)
    assert not thread.change(interface, "snooze", until=until, **thread.seen())
    assert thread.read("phase") == [SNOOZED] * size
    snoozes = thread.read("snoozed")

    for name, fields in [("resolve", {}), ("markSpam", {}), ("snooze", {"until": in_hours(9)})]:
        seen = thread.seen()
        assert not thread.change(interface, name, **fields, **seen)
        assert thread.read("phase") == [SNOOZED if fields else RESOLVED] * size
        assert thread.read("snoozed") != snoozes

        # The second Undo is a repetition.
        for _ in range(2):
            assert not thread.change(interface, "reopen", undoAfterSeq=seen["seenSeq"])
            assert thread.read("snoozed") == snoozes

    assert not thread.change(interface, "reopen")
    assert thread.read("phase") == [OPEN] * size


def test_thread_has_one_row_until_it_is_resolved(thread: Thread) -> None:
    [row] = thread.wait_for_rows("OPEN", 1)
    batch = {"conversationIds": [row["conversationId"]], "seenSeqs": [row["headSeq"]]}
    thread.desk.post("conversations:batchUpdate", resolve={}, **batch)

    thread.wait_for_rows("OPEN", 0)
    thread.wait_for_rows("RESOLVED", 1)


@pytest.mark.parametrize("interface", ["call", "batch"])
def test_labels_queue_and_assignee_reach_every_member(thread: Thread, interface: str) -> None:
    size = len(thread.ids)
    assert not thread.change(interface, "update", addTags=["a", "b"], extraPriorityMinutes=URGENT)
    assert not thread.change(interface, "update", removeTags=["a"], queue="staff")
    assert thread.read("tags") == [["b"]] * size
    assert thread.read("extraPriorityMinutes") == [URGENT] * size
    assert thread.read("queue") == ["staff"] * size

    assert not thread.change(interface, "assign", agentId=thread.desk.administrator_id)
    wait_until(lambda: all(thread.read("assignee")))
    assert not thread.change(interface, "unassign")
    wait_until(lambda: not any(thread.read("assignee")))


def test_macros_and_rules_reach_every_member(thread: Thread) -> None:
    thread.write_as_customer("I will call my lawyer")
    wait_until(lambda: thread.read("tags") == [["legal"]] * len(thread.ids))

    assert not thread.change("frame", "runMacro", clientMsgId="m", name="close", **thread.seen())
    assert set(thread.read("phase")) == {RESOLVED}


NEWS: dict[str, Callable[[Thread], None]] = {
    "reply": Thread.answer_as_colleague,
    "note": lambda thread: thread.answer_as_colleague("/notes"),
    "reply on its way": lambda thread: thread.answer_as_colleague(
        ":scheduleReply", delaySeconds=900
    ),
    "question": Thread.write_as_customer,
}


@pytest.mark.parametrize("news", NEWS)
def test_reply_is_held_until_its_author_has_seen_the_news(thread: Thread, news: str) -> None:
    before = thread.seen()
    NEWS[news](thread)

    # A client may name only the last event of its own conversation.
    for seen in (before, {"seenSeq": before["seenSeq"]}):
        reasons = [
            thread.change("call", "send", text="No refund", **seen),
            thread.change("frame", "send", clientMsgId="m", text="No refund", **seen),
            thread.change("call", "scheduleReply", text="No refund", delaySeconds=900, **seen),
        ]
        assert reasons == ["unseen_messages"] * 3
    assert not thread.change("call", "send", text="As my colleague says", **thread.seen())


def test_repetition_of_a_stored_reply_is_not_held(thread: Thread) -> None:
    reply = {"text": "Tomorrow", "requestId": "once"} | thread.seen()
    assert not thread.change("call", "send", **reply)
    thread.answer_as_colleague()

    assert not thread.change("call", "send", **reply)


def test_colleagues_reply_holds_a_scheduled_one(thread: Thread) -> None:
    assert not thread.change("call", "scheduleReply", text="No refund", delaySeconds=900)
    thread.answer_as_colleague()

    wait_until(lambda: thread.desk.state(thread.shown).get("hasHeldReply"))


def test_second_of_two_replies_for_one_moment_is_held(desk: WatchedDesk) -> None:
    thread = create_thread(desk, 2, 0)
    send_at = in_hours(1)
    assert not thread.change("call", "scheduleReply", text="No refund", sendAt=send_at)
    thread.answer_as_colleague(":scheduleReply", sendAt=send_at)

    wait_until(lambda: thread.read("hasHeldReply").count(True) == 1)


def test_held_reply_reopens_nothing(thread: Thread) -> None:
    seen = thread.seen()
    thread.answer_as_colleague()
    assert not thread.change("call", "resolve")

    seen["replySeenSeq"] = seen.pop("seenSeq")
    assert thread.change("call", "reopen", **seen) == "unseen_messages"
    assert set(thread.read("phase")) == {RESOLVED}


@pytest.mark.parametrize("interface", INTERFACES)
def test_unseen_question_keeps_every_member_open(thread: Thread, interface: str) -> None:
    seen = thread.seen()
    thread.write_as_customer()

    for name, fields in [("resolve", {}), ("markSpam", {}), ("snooze", {"until": in_hours(5)})]:
        assert thread.change(interface, name, **fields, **seen) == "unseen_messages"
    assert set(thread.read("phase")) == {OPEN}


def test_scheduled_reply_keeps_every_member_open(thread: Thread) -> None:
    thread.answer_as_colleague(":scheduleReply", delaySeconds=900)

    assert thread.change("call", "resolve") == "reply_scheduled"
    assert set(thread.read("phase")) == {OPEN}


def test_resolve_after_a_reply_leaves_another_customers_question_open(desk: WatchedDesk) -> None:
    own, other = (receive_question(desk, new_sender(), 0) for _ in range(2))
    merge(desk, own, other)
    desk.post(f"conversations/{own}/messages", text="Tomorrow")
    desk.post(f"conversations/{own}:resolve")

    assert desk.state(other)["turn"] == "TURN_TEAM"


def read_placement(desk: WatchedDesk, id: str) -> Json:
    state = desk.state(id)
    return {name: state.get(name) for name in ("queue", "assignee", "tags", "extraPriorityMinutes")}


@pytest.mark.parametrize("is_into_urgent", [False, True])
def test_merge_shares_labels_and_its_undo_restores_them(
    desk: WatchedDesk, is_into_urgent: bool
) -> None:
    plain = create_thread(desk, 2, 0)
    urgent = receive_question(desk, plain.sender, 9)
    desk.patch(f"conversations/{plain.shown}", addTags=["both", "plain"])
    labels = {"addTags": ["both", "vip"], "extraPriorityMinutes": URGENT}
    desk.patch(f"conversations/{urgent}", queue="staff", **labels)
    desk.take(urgent)
    ids = [*plain.ids, urgent]
    before = [read_placement(desk, id) for id in ids]
    pair = (urgent, plain.shown) if is_into_urgent else (plain.shown, urgent)

    merge(desk, *pair)
    for id in ids:
        assert desk.state(id)["tags"] == ["both", "plain", "vip"]
        assert desk.state(id)["extraPriorityMinutes"] == URGENT
    wait_until(lambda: all(read_placement(desk, id) == read_placement(desk, urgent) for id in ids))

    merge(desk, *pair, action="unmerge")
    wait_until(
        lambda: [read_placement(desk, id) for id in ids] == before,
        lambda: [read_placement(desk, id) for id in ids],
    )


def test_unmerge_keeps_what_somebody_has_changed_since(desk: WatchedDesk) -> None:
    thread = create_thread(desk, 2, 0)
    desk.patch(f"conversations/{thread.shown}", addTags=["later"], queue="staff")
    desk.take(thread.shown)
    wait_until(lambda: all(thread.read("assignee")))
    before = [read_placement(desk, id) for id in thread.ids]

    merge(desk, *thread.ids, action="unmerge")

    assert [read_placement(desk, id) for id in thread.ids] == before


def test_question_of_a_person_in_cc_is_split_off_for_that_person(desk: WatchedDesk) -> None:
    customer, colleague = new_sender(), new_sender()
    id = receive_question(desk, customer, 0, f"Cc: {colleague}\n")
    desk.post(f"conversations/{id}:setEmailCopies", addresses=[colleague])
    desk.post(f"conversations/{id}/messages", text=f"It is on its way, {customer}")
    cited = f"In-Reply-To: {desk.wait_for_email(f'way, {customer}')['Message-ID']}\n"
    to_all = f"{cited}Cc: {customer}\n"
    assert desk.receive_email(f"Ivo <{colleague}>", "Re: Order 0", "And my invoice?", to_all) == id
    seq = desk.wait_for_event(id, "And my invoice?")["seq"]

    own_seq = desk.wait_for_event(id, "Where is parcel")["seq"]
    desk.receive_email(customer, "Re: Order 0", "My secret", f"In-Reply-To: <0.{customer}>\n")
    mixed = {"seqs": [seq, desk.wait_for_event(id, "My secret")["seq"]]}
    assert desk.server.send("POST", f"/v1/conversations/{id}:split", mixed).status == 400
    assert desk.post(f"conversations/{id}:split", seqs=[own_seq, seq])["emailAddress"] == customer

    new = desk.post(f"conversations/{id}:split", seqs=[seq], subject="Invoice")
    assert (new["emailAddress"], new["visitor"]["name"]) == (colleague, "Ivo")
    assert new["visitor"]["id"] == desk.state(desk.receive_email(colleague))["visitor"]["id"]
    assert customer not in str(new)

    desk.post(f"conversations/{new['conversationId']}/messages", text=f"Attached, {colleague}")
    answer = desk.wait_for_email(f"Attached, {colleague}")
    assert colleague in answer["To"] and customer not in str(answer["Cc"])
    assert "Where is parcel" not in plain_part(answer)
