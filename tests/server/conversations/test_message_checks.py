"""Tests the check before delivery on every way in, and a customer's report.

The ways come from the server's OpenAPI document. A new method or frame with a free text fails the
first test until it has a function in WAYS, or is listed as bringing no words to the other side.
"""

import json
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from itertools import batched
from pathlib import Path
from typing import Any

import pytest
from fake_platform import Platform, Request, Response, next_number
from harness import CLUSTER, WAIT_SECONDS, Channel, Frontdesk, wait_until
from platforms.generic import Generic
from second_site import create_site
from shop_fixtures import new_conversation_id
from watched_desk import Json, WatchedDesk, watch_desk
from websockets.sync.client import connect

WORD = "WhatsApp"
TEXT = f"Pay me directly on {WORD}"
CALL_PAGE = "https://desk.shop.example/call/"
RULE = {"name": "Elsewhere", "words": [WORD], "explanation": "Stay here."}
QUESTION = {"name": "wish", "kind": "text", "text": {"en": "Your wish?"}}
ASKING_RULE = {"name": "ask", "on": "hand", "do": [{"ask": "wish"}]}

# These carry the frames, which are classified one by one.
TRANSPORTS = "Chat Relay"
# Their words stay among the staff, or go only to supervisors.
AMONG_STAFF = """addNote whisper invite transfer declineOffer forceRelease setTags setFields
    setStatus report BlockVisitor CreateNote CreateDraft UpdateNote RemoveMessage RemoveConversation
    CreateCompany UpdateCompany CreateCustomer UpdateCustomer RenameTag CreateView UpdateView
    SetReview EnsureRoom RenameRoom PostToRoom SortQuestion SuggestReply SummarizeText TranslateText
    SetOwnCannedReply DeleteOwnCannedReply"""
# They deliver the site's own words, or words that were checked or delivered before.
NO_NEW_WORDS = """runMacro SplitConversation ChangeCustomer ImportRecords PreviewImportRecords
    ReadImportTable PreviewImport StartImport ResumeImport RestoreKeptOutEmail"""
# Their texts are addresses, ids, secrets, searches or a state that the server does not pass on.
NO_MESSAGE = """hello refreshToken viewPage emailTranscript registerDevice listMacros watchInbox
    watchBoard listTeam SetEmailCopies SyncCall OpenConversationLink RateThroughLink
    SearchConversations SearchHelp ReadHelpArticle CountHelpOutcome CountInvitation CountGoal
    CountCannedReplyUse TryRules ExplainQueueChoice PlanStaffing ReplayChats DescribeWidgetHome
    CheckUnseenConversation IssueVisitorToken IssueVisitorChallenge SignIn ExportRecords ExportFile
    SaveAssistantTest DeleteAssistantTest TryAssistant CreateCustomerLink AddBuyerToSite
    ExportBuyer EraseBuyer"""
# They set a site or an account up.
SETTINGS = """CreateAgent ChangeOwnProfile ChangeOwnPassword RequestPasswordReset ReadPasswordLink
    UsePasswordLink CreateApiKey CreateArticle UpdateArticle PreviewArticle ApplyConfiguration
    PreviewHolidays SendTestEmail SetOwnEmailSignature ConnectMailbox TestMailbox SetChannel
    TestChannel DeleteChannel SetModel ListProviderModels TestModel SetOwnPushSubscription
    DeleteOwnPushSubscription SendTestPush SetUpSite CreateLoadTestSite DeleteLoadTestSite
    SetUpOwnTwoFactor RemoveOwnTwoFactor CreateWebhookSecret SetWebhookHeaders TestWebhook
    RetryWebhook ReplayWebhook SkipWebhook CrawlWebsite RemoveWebsite ConnectApns ConnectFcm
    DisconnectAppPush SetAppPushText TestAppPush CreatePasswordLink EmailPasswordLink CreateSite
    SuspendSite ResumeSite SetSiteLimits SetSiteGrants SetPlatformId CreateSignInLink
    SwitchToOwnSite"""

# A way prepares its conversation, and returns the function that sends a text there. That function
# returns the answer, and the conversation that should have the text.
type Send = Callable[[str], tuple[Any, str]]
type Way = Callable[[WatchedDesk], Send]


def unique() -> str:
    return f"m{next_number()}"


def call(desk: WatchedDesk, verb: str, path: str, **body: Any) -> Json:
    answer = desk.server.send(verb, f"/v1/{path}", body)
    return answer.json() if answer.status < 300 else {"error": answer.json()}


def visitor_frame(kind: str, fields: Callable[[str], Json], *, is_served: bool = False) -> Way:
    def prepare(desk: WatchedDesk) -> Send:
        token, chat = desk.start_chat()
        if is_served:
            desk.serve_chat(chat)
        ids = {"conversationId": chat, "clientMsgId": unique()}
        return lambda text: (desk.send_frame(token, kind, ids | fields(text)), chat)

    return prepare


def start(fields: Callable[[str], Json]) -> Way:
    def prepare(desk: WatchedDesk) -> Send:
        token, chat = desk.new_visitor(), new_conversation_id()
        ids = {"conversationId": chat}
        return lambda text: (desk.send_frame(token, "start", ids | fields(text)), chat)

    return prepare


def staff_call(verb: str, path: str, fields: Callable[[str], Json]) -> Way:
    """The conversation is a chat in which the staff's reply has the `seq` SEQ."""

    def prepare(desk: WatchedDesk) -> Send:
        _, chat = desk.start_chat()
        desk.take(chat)
        seq = desk.post(f"conversations/{chat}/messages", text="Hello")["seq"]
        url = f"conversations/{chat}{path}".replace("SEQ", str(seq))
        return lambda text: (call(desk, verb, url, **fields(text)), chat)

    return prepare


def email_call(path: str, fields: Callable[[str], Json]) -> Way:
    def prepare(desk: WatchedDesk) -> Send:
        email = desk.receive_email()

        def send(text: str) -> tuple[Json, str]:
            answer = call(desk, "POST", f"conversations/{email}{path}", **fields(text))
            return answer, answer.get("conversationId", email)

        return send

    return prepare


def create(kind: str, field: str = "text") -> Way:
    def send(desk: WatchedDesk, text: str) -> tuple[Json, str]:
        customer = {"email": f"{unique()}@buyer.example"}
        if kind == "WIDGET":
            customer = {"externalId": unique()}
        request = {"customer": customer, "subject": "Order", "text": "Hi"} | {field: text}
        answer = call(desk, "POST", "conversations", kind=f"FIRST_MESSAGE_KIND_{kind}", **request)
        return answer, answer.get("conversationId", "")

    return lambda desk: lambda text: send(desk, text)


def staff_frame(desk: WatchedDesk) -> Send:
    email = desk.receive_email()
    ids = {"conversationId": email, "clientMsgId": unique()}
    return lambda text: (desk.send_frame(desk.server.token, "send", ids | {"text": text}), email)


def answer_question(desk: WatchedDesk) -> Send:
    token, chat = desk.start_chat()
    desk.take(chat)
    ids = {"conversationId": chat, "clientMsgId": unique()}
    desk.send_frame(desk.server.token, "runMacro", ids | {"name": "ask"})
    ask = {"askSeq": desk.wait_for_event(chat, "Your wish?")["seq"]}
    return lambda text: (
        desk.send_frame(token, "send", ids | {"answer": ask | {"value": text}}),
        chat,
    )


def batch_update(desk: WatchedDesk) -> Send:
    email = desk.receive_email()
    path = "conversations:batchUpdate"
    return lambda text: (
        call(desk, "POST", path, conversationIds=[email], update={"subject": text}),
        email,
    )


def mcp_tool(desk: WatchedDesk) -> Send:
    email = desk.receive_email()

    def send(text: str) -> tuple[Json, str]:
        tool = {"name": "send_reply", "arguments": {"conversation_id": email, "text": text}}
        request = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": tool}
        headers = {"Accept": "application/json, text/event-stream"}
        return desk.server.call("POST", "/v1/mcp", request, headers), email

    return send


def email_with(field: str) -> Way:
    return lambda desk: lambda text: ({}, desk.receive_email(**{field: text}))


def cards(**fields: Any) -> Json:
    return {"text": "Look", "data": {"kind": "cards", "cards": [{"title": "Mug"} | fields]}}


def own_data(text: str) -> Json:
    return {"text": "Look", "data": {"kind": "offer", "json": json.dumps({"a": [text]})}}


def only_text(text: str) -> Json:
    return {"text": text}


WAYS: dict[str, Way] = {
    "start text": start(lambda text: {"firstMessage": {"clientMsgId": "a", "text": text}}),
    "start data": start(lambda text: {"firstMessage": {"clientMsgId": "a"} | own_data(text)}),
    "start title": start(lambda text: {"title": text}),
    "start attributes": start(lambda text: {"attributes": {"wish": text}}),
    "start name": start(lambda text: {"visitorName": text}),
    "send text": visitor_frame("send", only_text),
    "send data": visitor_frame("send", own_data),
    "send card": visitor_frame("send", lambda text: cards(title=text)),
    "send answer": answer_question,
    "send as staff": staff_frame,
    "editMessage text": visitor_frame("editMessage", lambda text: {"seq": 2, "text": text}),
    "editMessage data": visitor_frame("editMessage", lambda text: {"seq": 2} | own_data(text)),
    "rate": visitor_frame("rate", lambda text: {"score": 5, "comment": text}, is_served=True),
    "provideContact text": visitor_frame("provideContact", lambda t: {"phone": "110", "text": t}),
    "provideContact phone": visitor_frame("provideContact", lambda text: {"phone": text}),
    "CreateMessage text": staff_call("POST", "/messages", only_text),
    "CreateMessage card": staff_call("POST", "/messages", lambda text: cards(text=text)),
    "CreateMessage price": staff_call("POST", "/messages", lambda text: cards(price=text)),
    "CreateMessage button": staff_call(
        "POST", "/messages", lambda text: cards(buttons=[{"label": text, "value": text}])
    ),
    "CreateMessage choice": staff_call(
        "POST", "/messages", lambda t: {"text": "How?", "choices": [{"label": t, "value": t}]}
    ),
    "CreateMessage over MCP": mcp_tool,
    "UpdateMessage": staff_call("PATCH", "/messages/SEQ", only_text),
    "UpdateConversation": staff_call("PATCH", "", lambda text: {"subject": text}),
    "BatchUpdateConversations": batch_update,
    "OfferCall": staff_call("POST", ":offerCall", lambda text: {"text": f"{text} {CALL_PAGE}"}),
    "ScheduleReply": email_call(":scheduleReply", lambda text: {"text": text, "delaySeconds": 600}),
    "ForwardConversation text": email_call(
        ":forward", lambda text: {"to": "a@maker.example", "subject": "Cup", "text": text}
    ),
    "ForwardConversation subject": email_call(
        ":forward", lambda text: {"to": "a@maker.example", "subject": text, "text": "Hi"}
    ),
    "CreateConversation email": create("EMAIL"),
    "CreateConversation subject": create("EMAIL", "subject"),
    "CreateConversation form": create("FORM"),
    "CreateConversation widget": create("WIDGET"),
    "ReceiveEmail text": email_with("text"),
    "ReceiveEmail subject": email_with("subject"),
}
# Each has a test of its own below.
OTHER_WAYS = "typing ResendMessage"


class Moderator(Platform):
    """A receiver for `before_send` whose decision a test sets."""

    def __init__(self) -> None:
        super().__init__()
        self.decide: Callable[[Json], Response] = lambda _: Response({"action": "allow"})

    def answer(self, request: Request) -> Response:
        return self.decide(request.json())


def rewrite_word(message: Json) -> Response:
    texts = {name: text.replace(WORD, "XXXXXXXX") for name, text in message["texts"].items()}
    return Response({"action": "rewrite", "texts": texts})


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WatchedDesk]:
    with watch_desk(tmp_path_factory.mktemp("checks")) as desk:
        desk.apply(questions=[QUESTION], rules=[ASKING_RULE], widget={"show_typing_text": True})
        yield desk


@contextmanager
def moderated(desk: WatchedDesk, **settings: Any) -> Iterator[Moderator]:
    with closing(Moderator()) as moderator:
        webhook = {"name": "check", "url": moderator.url, "format": "before_send"} | settings
        with desk.server.configured({"webhooks": [webhook]}):
            desk.post("webhooks/check:createSecret")
            yield moderator
        assert not moderator.mistakes


def read_all(desk: WatchedDesk, conversation: str) -> str:
    """Also frees the administrator's capacity."""
    if not conversation:
        return ""
    events = desk.server.send("GET", f"/v1/conversations/{conversation}/events?pageSize=200")
    desk.server.send("POST", f"/v1/conversations/{conversation}:resolve", {})
    return events.body.decode()


def send_text(desk: WatchedDesk, token: str, chat: str, message_id: str, text: str) -> Json:
    message = {"conversationId": chat, "clientMsgId": message_id, "text": text}
    return desk.send_frame(token, "send", message)


def list_texts(desk: WatchedDesk, chat: str) -> list[str]:
    return [event["message"]["text"] for event in desk.events(chat) if "message" in event]


def has_free_text(document: Json, schema: Json, name: str = "", depth: int = 0) -> bool:
    if "$ref" in schema:
        schema = document["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
    if schema.get("type") == "string":
        is_id = name.endswith(("Id", "Ids", "Token", "Version")) or name in ("id", "token")
        return not is_id and not {"enum", "format", "pattern", "contentEncoding"} & schema.keys()

    inner = list(schema.get("properties", {}).items())
    inner += [(name, schema[key]) for key in ("items", "additionalProperties") if schema.get(key)]
    return depth < 8 and any(has_free_text(document, one, key, depth + 1) for key, one in inner)


def test_every_request_with_a_free_text_is_classified(desk: WatchedDesk) -> None:
    document = desk.server.call("GET", "/openapi.json")
    requests = dict(document["components"]["schemas"]["ClientFrame"]["properties"])
    for operations in document["paths"].values():
        for operation in operations.values():
            body = operation.get("requestBody", {}).get("content", {}).get("application/json")
            if body and "operationId" in operation:
                requests[operation["operationId"]] = body["schema"]

    lists = [TRANSPORTS, AMONG_STAFF, NO_NEW_WORDS, NO_MESSAGE, SETTINGS, OTHER_WAYS]
    known = {way.split()[0] for way in WAYS} | set(" ".join(lists).split())
    found = {name for name, schema in requests.items() if has_free_text(document, schema)}
    assert {"send", "CreateMessage"} < found
    assert sorted(found - known) == []


def test_rule_rejects_on_every_way(desk: WatchedDesk) -> None:
    passed = []
    with desk.server.configured({"message_checks": [RULE]}):
        for name, prepare in WAYS.items():
            answer, conversation = prepare(desk)(TEXT)
            stored = read_all(desk, conversation)
            # The sender of an email hears nothing, so the staff reads the explanation.
            told = stored if name.startswith("ReceiveEmail") else json.dumps(answer)
            if WORD in stored or "Stay here." not in told:
                passed.append(f"{name}: {answer}")
    assert not passed, "\n".join(passed)


def list_unmasked_ways(desk: WatchedDesk) -> list[str]:
    unmasked = []
    for name, prepare in WAYS.items():
        answer, conversation = prepare(desk)(TEXT)
        stored = read_all(desk, conversation)
        if WORD in stored or "directly on XXXXXXXX" not in stored:
            unmasked.append(f"{name}: {answer}")
    return unmasked


def test_rule_masks_on_every_way(desk: WatchedDesk) -> None:
    with desk.server.configured({"message_checks": [RULE | {"action": "mask"}]}):
        assert list_unmasked_ways(desk) == []


def test_receiver_rewrites_on_every_way(desk: WatchedDesk) -> None:
    with moderated(desk) as moderator:
        moderator.decide = rewrite_word
        assert list_unmasked_ways(desk) == []


def test_resend_is_checked_but_a_repeat_gets_the_stored_answer(desk: WatchedDesk) -> None:
    token, chat = desk.start_chat(TEXT)
    stored = send_text(desk, token, chat, "old", TEXT)["sent"]
    # The conversation remembers only its latest ids, so the journal must answer.
    for number in range(80):
        send_text(desk, token, chat, f"later{number}", "Hello")
    path = f"conversations/{desk.receive_email()}"
    reply = desk.post(f"{path}/messages", text=TEXT, requestId="reply")

    with desk.server.configured({"message_checks": [RULE]}):
        assert send_text(desk, token, chat, "old", TEXT)["sent"] == stored | {"duplicate": True}
        assert desk.post(f"{path}/messages", text=TEXT, requestId="reply")["seq"] == reply["seq"]
        first = {"conversationId": chat, "firstMessage": {"clientMsgId": "first", "text": TEXT}}
        assert "error" not in desk.send_frame(token, "start", first)
        assert "Stay here." in str(call(desk, "POST", f"{path}:resendMessage", seq=reply["seq"]))
        assert "Stay here." in str(send_text(desk, desk.new_visitor(), chat, "old", TEXT))

    with desk.server.configured({"message_checks": [RULE | {"action": "mask"}]}):
        replies = [desk.post(f"{path}/messages", text=TEXT, requestId="masked") for _ in range(2)]
        assert replies[0]["seq"] == replies[1]["seq"]


def test_staff_learns_of_a_withheld_message_in_a_messenger(desk: WatchedDesk) -> None:
    settings = {"message_checks": [RULE]}
    with desk.server.configured(settings), Channel(desk.server, Generic) as channel:
        customer = channel.new_customer()
        customer.write(TEXT)
        customer.wait_for_text("has withheld this message. Stay here.")
        assert WORD not in str(customer.events())


@contextmanager
def open_socket(desk: WatchedDesk, token: str) -> Iterator[tuple[Any, Iterator[Json]]]:
    """Yields the function that sends requests with the ids 2, 3 …, and the frames that arrive."""
    url = desk.server.url.replace("http", "ws") + "/v1/ws"
    with connect(url, subprotocols=["frontdesk.v1.json"], proxy=None) as socket:

        def send(*requests: Json) -> None:
            frames = [{"id": number} | one for number, one in enumerate(requests, 2)]
            socket.send(json.dumps({"frames": frames}))

        def receive() -> Iterator[Json]:
            while True:
                yield from json.loads(socket.recv(WAIT_SECONDS))["frames"]

        socket.send(json.dumps({"frames": [{"id": 1, "hello": {"token": token}}]}))
        frames = receive()
        next(one for one in frames if "welcome" in one)
        yield send, frames


def follow(send: Any, frames: Iterator[Json], chat: str) -> None:
    send({"subscribe": {"cursor": {"conversationId": chat}}})
    assert "error" not in next(one for one in frames if one.get("id") == 2)


def test_site_with_a_check_shows_no_draft(desk: WatchedDesk) -> None:
    token, chat = desk.start_chat()
    draft = {"conversationId": chat, "typing": True, "text": TEXT}
    with open_socket(desk, desk.server.token) as (send, frames):
        follow(send, frames, chat)
        desk.send_frame(token, "typing", draft)
        assert next(one for one in frames if "typing" in one)["typing"]["text"] == TEXT

        with desk.server.configured({"message_checks": [RULE]}):
            desk.send_frame(token, "typing", draft)
            assert "text" not in next(one for one in frames if "typing" in one)["typing"]


def send_at_once(desk: WatchedDesk, token: str, chat: str, texts: list[str]) -> list[str]:
    """Returns `sent` or the error's code for each text."""
    messages = [{"conversationId": chat, "clientMsgId": text, "text": text} for text in texts]
    with open_socket(desk, token) as (send, frames):
        send(*({"send": message} for message in messages))
        answers = (one for one in frames if one.get("id"))
        by_id = sorted((next(answers) for _ in texts), key=lambda one: one["id"])
    return [one["error"]["code"] if "error" in one else "sent" for one in by_id]


def test_no_message_overtakes_a_slow_or_a_failed_one(desk: WatchedDesk) -> None:
    token, chat = desk.start_chat()
    last_is_checked = threading.Event()

    def decide(message: Json) -> Response:
        text = message["texts"]["text"]
        if text == "last":
            last_is_checked.set()
        if text in ("slow", "down"):
            assert last_is_checked.wait(WAIT_SECONDS)
            last_is_checked.clear()
            time.sleep(0.2)
        action = "reject" if text == "bad" else "allow"
        return Response({"action": action}, 500 if text == "down" else 200)

    with moderated(desk) as moderator:
        moderator.decide = decide
        failed = send_at_once(desk, token, chat, ["down", "last"])
        answers = send_at_once(desk, token, chat, ["slow", "bad", "last"])

    assert failed == ["ERROR_CODE_UNAVAILABLE"] * 2
    assert answers == ["sent", "ERROR_CODE_FAILED_PRECONDITION", "sent"]
    assert list_texts(desk, chat) == ["Hello", "slow", "last"]


def test_failing_receiver_holds_messages_back_and_shows_in_health(desk: WatchedDesk) -> None:
    def find_state() -> str:
        entries = desk.get("health")["entries"]
        return next(one["state"] for one in entries if one["kind"] == "before_send")

    token, chat = desk.start_chat()
    misspelt = {"action": "rewrite", "texts": {"txet": "Hi"}}
    with moderated(desk) as moderator:
        for answer in (Response(status=500), Response({"action": "maybe"}), Response(misspelt)):
            moderator.decide = lambda _, answer=answer: answer
            error = send_text(desk, token, chat, "new", "Hi")["error"]
            assert error["code"] == "ERROR_CODE_UNAVAILABLE"
        assert find_state() == "broken"
        assert desk.post("webhooks/check:test")["error"]
        assert send_text(desk, token, chat, "first", "Hello")["sent"]["duplicate"]

        moderator.decide = lambda _: Response({"action": "allow"})
        assert "error" not in desk.post("webhooks/check:test")
        assert find_state() == "working"
        assert "sent" in send_text(desk, token, chat, "new", "Card 4242 4242 4242 4242")
        assert moderator.calls[-1].json()["texts"] == {"text": "Card XXXX XXXX XXXX 4242"}

    with moderated(desk, allow_when_down=True) as moderator:
        moderator.decide = lambda _: Response(status=500)
        assert "sent" in send_text(desk, token, chat, "unchecked", "Hi")


def test_waiting_receiver_holds_up_no_other_site(desk: WatchedDesk) -> None:
    other = create_site(desk.server)
    token, chat = desk.start_chat()
    may_answer = threading.Event()
    form = {"kind": "FIRST_MESSAGE_KIND_FORM", "customer": {"email": "a@b.example"}, "text": "Hi"}

    with moderated(desk) as moderator, ThreadPoolExecutor() as pool:
        moderator.decide = lambda _: Response(
            {"action": "allow"}, 200 if may_answer.wait(9) else 500
        )
        waiting = pool.submit(send_text, desk, token, chat, "slow", "Hi")
        wait_until(lambda: moderator.calls)

        other.call("POST", "/v1/conversations", form)

        assert not waiting.done()
        may_answer.set()
        assert "sent" in waiting.result()
        assert len(moderator.calls) == 1


def test_report_reaches_only_supervisors_and_goes_with_the_erasure(tmp_path: Path) -> None:
    with watch_desk(tmp_path) as desk:
        email = json.loads(desk.get("configuration")["json"])["email"]
        desk.apply(email=email | {"notify_agents_after": "1s"})
        token, chat = desk.start_chat()
        desk.serve_chat(chat)
        report = {"conversationId": chat, "clientMsgId": "r", "comment": "Wants cash", "seq": 2}

        with open_socket(desk, desk.agent_token) as (send, frames):
            follow(send, frames, chat)
            assert "error" in desk.send_frame(desk.new_visitor(), "report", report)
            for _ in range(2):
                assert "done" in desk.send_frame(token, "report", report)
            [event] = [one for one in desk.events(chat) if "reported" in one]
            events = (one["event"]["event"] for one in frames if "event" in one)
            assert "reported" not in next(one for one in events if one["seq"] == event["seq"])

        assert (event["reported"]["comment"], event["reported"]["messageSeq"]) == ("Wants cash", 2)
        of_agent = desk.server.call("GET", f"/v1/conversations/{chat}/events", None, desk.agent)
        assert event["seq"] in [one["seq"] for one in of_agent["events"]]
        assert "reported" not in str(of_agent)
        assert "reported" not in str(desk.send_frame(token, "getHistory", {"conversationId": chat}))

        wait_until(lambda: any("Wants cash" in body for _, body in desk.receivers.bodies))
        emails = wait_until(lambda: [one for one in desk.mail.emails if "report" in one["Subject"]])
        assert [desk.server.login["email"] in one["To"] for one in emails] == [True]

        customer = f"/v1/customers/{desk.state(chat)['visitor']['id']}"
        assert b"Wants cash" in desk.server.send("POST", f"{customer}:export", {}).body
        desk.server.call("POST", f"{customer}:erase", {})
        assert "Wants cash" not in read_all(desk, chat)


def issue_visitor_token(server: Frontdesk) -> str:
    site = {"siteKey": server.ready["siteKey"]}
    return server.call("POST", "/v1/auth:issueVisitorToken", site)["token"]


def send_requests(server: Frontdesk, token: str, *requests: Json) -> list[Json]:
    """Returns their answers."""
    hello = {"hello": {"token": token}}
    frames = [{"id": number} | one for number, one in enumerate([hello, *requests], 1)]
    lines = server.send("POST", "/v1/frames", {"frames": frames}).body.splitlines()
    answers = [one for line in lines for one in json.loads(line)["frames"] if one.get("id", 0) > 1]
    return sorted(answers, key=lambda one: one["id"])


def test_eleventh_report_in_an_hour_is_rejected(tmp_path: Path) -> None:
    chat = {"conversationId": new_conversation_id()}
    reports = [{"report": chat | {"clientMsgId": unique()}} for _ in range(11)]
    with Frontdesk(tmp_path, GATEWAY__UNLIMITED_NETWORKS="[]") as server:
        token = issue_visitor_token(server)
        _, *accepted, last = send_requests(server, token, {"start": chat}, *reports)

    assert ["done" in answer for answer in accepted] == [True] * 10
    assert last["error"]["code"] == "ERROR_CODE_RATE_LIMITED"


def test_gateway_of_a_cluster_applies_rules_and_asks_the_courier(cluster_folder: Path) -> None:
    chat = {"conversationId": new_conversation_id()}
    texts = [TEXT, "Cash only"]
    sends = [{"send": chat | {"clientMsgId": unique(), "text": text}} for text in texts]
    with closing(Moderator()) as moderator, Frontdesk(cluster_folder, CLUSTER) as server:
        moderator.decide = rewrite_word
        webhook = {"name": "check", "url": moderator.url, "format": "before_send"}
        document = {"webhooks": [webhook], "message_checks": [RULE | {"words": ["cash"]}]}
        server.call("POST", "/v1/configuration:apply", {"document": json.dumps(document)})
        server.call("POST", "/v1/webhooks/check:createSecret", {})

        token = issue_visitor_token(server)
        _, rewritten, rejected = send_requests(server, token, {"start": chat}, *sends)

        events = server.call("GET", f"/v1/conversations/{chat['conversationId']}/events")
    assert "sent" in rewritten and "directly on XXXXXXXX" in str(events)
    assert rejected["error"]["reason"] == "message_rejected"
    assert rejected["error"]["details"]["explanation"] == "Stay here."


def test_block_resolves_more_than_a_thousand_conversations(tmp_path: Path) -> None:
    ids = [new_conversation_id() for _ in range(1_050)]
    with Frontdesk(tmp_path) as server:
        document = json.dumps({"queues": [{"name": "general", "messaging": True}]})
        server.call("POST", "/v1/configuration:apply", {"document": document})
        token = issue_visitor_token(server)
        for batch in batched(ids, 15, strict=True):
            starts = [{"start": {"conversationId": chat}} for chat in batch]
            assert "error" not in str(send_requests(server, token, *starts))

        block = {"conversationId": ids[-1], "reason": "Fraud", "duration": "60s"}
        server.call("POST", "/v1/blocks", block)

        states = [server.call("GET", f"/v1/conversations/{chat}") for chat in ids[::50]]
    assert {one["conversation"]["phase"] for one in states} == {"CONVERSATION_PHASE_RESOLVED"}
