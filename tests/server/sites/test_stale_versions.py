"""Calls every update of the schema with a version that a colleague's change has made stale.

The updates come from the server's OpenAPI document. A new one fails here until it has an entry in
CASES, or a reason in WITHOUT_VERSION.
"""

import json
import re
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import pytest
from fake_platform import next_number
from watched_desk import Json, WatchedDesk, watch_desk

UPDATE_NAMES = "(Update|Set(?!Up)|set|Save|Order|Apply|Change|Rename|Edit|Replace)[A-Z]"
WITHOUT_VERSION = {
    "SetOnCall": "a switch, which the caller sets to a state",
    "SetBuiltInModel": "a switch",
    "SetAppPushText": "a switch",
    "SetRoomMember": "a switch",
    "SetSiteLimits": "only the operator's back end sets them, from its own records",
    "SetSiteGrants": "only the operator's back end sets them, from its own records",
    "SetPlatformId": "only the operator's back end sets it, from its own records",
    "setStatus": "the caller's present state",
    "SetOwnPushSubscription": "only the browser knows its subscription",
    "ChangeOwnPassword": "it names the old password",
    "RenameTag": "it names the old tag",
    "ChangeCustomer": "it starts a new conversation; its seen_seq guards the messages",
    "UpdateMessage": "only its author can change it, and the staff can still read each version",
}
SETTINGS = {
    "fields": [{"name": "order"}, {"name": "size"}],
    "scorecards": [{"name": "Support", "categories": [{"name": "Tone", "scale": 5}]}],
    "queues": [{"name": f"queue{number}"} for number in range(1, 9)],
}


@dataclass
class Subject:
    """Something that can be updated. Each number from 1 to 5 leads to another content."""

    read_version: Callable[[], Any]
    # Takes the number and the version, and returns the error, if there is one.
    update: Callable[[int, Any], Json | None]


def over_http(
    desk: WatchedDesk,
    route: str,
    content: Callable[[int], Json],
    read_version: Callable[[], Any],
    field: str = "expectedVersion",
) -> Subject:
    verb, path = route.split()

    def update(number: int, version: Any) -> Json | None:
        request = content(number) | ({field: version} if version else {})
        answer = desk.server.send(verb, f"/v1/{path}", request)
        return answer.json() if answer.status >= 300 else None

    return Subject(read_version, update)


def find(entries: list[Json], **wanted: str) -> Json:
    return next((one for one in entries if wanted.items() <= one.items()), {"version": "none"})


def record(desk: WatchedDesk, kind: str, id_field: str) -> Subject:
    path = f"{kind}/{desk.post(kind, name=f'Acme {next_number()}')[id_field]}"
    return over_http(
        desk, f"PATCH {path}", lambda n: {"note": f"Note {n}"}, lambda: desk.get(path)["version"]
    )


def own(desk: WatchedDesk, name: str, content: Callable[[int], Json]) -> Subject:
    path = f"profile/{name}"
    return over_http(desk, f"PATCH {path}", content, lambda: desk.get(path)["version"])


def notifications(desk: WatchedDesk) -> Subject:
    kinds = [f"NOTIFICATION_KIND_{kind}" for kind in ("ASSIGNED", "MENTIONED", "LATE", "FOLLOWED")]
    return own(desk, "notifications", lambda n: {"muted": kinds[: n % 5]})


def profile(desk: WatchedDesk) -> Subject:
    def read_name() -> str:
        accounts = json.loads(desk.get("configuration")["json"])["agents"]
        return str(find(accounts, email=desk.server.login["email"])["name"])

    def content(number: int) -> Json:
        return {"name": f"Sam {number}"}

    return over_http(desk, "PATCH profile", content, read_name, "expectedName")


def room(desk: WatchedDesk) -> Subject:
    id = desk.post("rooms", name="Team")["roomId"]
    return over_http(
        desk,
        f"POST rooms/{id}:rename",
        lambda n: {"name": f"Team {n}"},
        lambda: find(desk.get("rooms")["rooms"], roomId=id)["name"],
        "expectedName",
    )


def canned_reply(desk: WatchedDesk) -> Subject:
    path = "profile/cannedReplies"
    return over_http(
        desk,
        f"POST {path}/thanks:set",
        lambda n: {"name": "thanks", "text": f"Thanks {n}"},
        lambda: find(desk.get(path).get("replies", []), replyId="thanks")["version"],
    )


def view(desk: WatchedDesk) -> Subject:
    id = desk.post("views", name="Late", shared=True)["viewId"]
    return over_http(
        desk,
        f"PATCH views/{id}",
        lambda n: {"name": f"Late {n}"},
        lambda: find(desk.get("views")["views"], viewId=id)["version"],
    )


def create_article(desk: WatchedDesk) -> Json:
    text = {"language": "en", "title": f"Returns {next_number()}", "body": "Pack it."}
    return desk.post("articles", article={"texts": [text]})


def article(desk: WatchedDesk) -> Subject:
    created = create_article(desk)
    path = f"articles/{created['articleId']}"

    def update(number: int, version: int | None) -> Json | None:
        texts = [created["texts"][0] | {"body": f"Step {number}"}]
        request = {"article": created | {"texts": texts, "version": version or 0}}
        answer = desk.server.send("POST", f"/v1/{path}/versions", request)
        return answer.json() if answer.status >= 300 else None

    return Subject(lambda: desk.get(path)["version"], update)


def article_order(desk: WatchedDesk) -> Subject:
    ids = [create_article(desk)["articleId"] for _ in range(5)]
    return over_http(
        desk,
        "POST articles:order",
        lambda n: {"articleIds": ids[n:] + ids[:n]},
        lambda: desk.get("articles")["orderVersion"],
    )


def assistant_test(desk: WatchedDesk) -> Subject:
    test = {"name": f"Hi {next_number()}", "turns": [{"customer": "Hi"}]}
    saved = desk.post("assistantTests", test=test)
    return over_http(
        desk,
        "POST assistantTests",
        lambda n: {"test": saved | {"turns": [{"customer": f"Question {n}"}]}},
        lambda: find(desk.get("assistantTests")["tests"], testId=saved["testId"])["version"],
    )


def configuration(desk: WatchedDesk) -> Subject:
    return over_http(
        desk,
        "POST configuration:apply",
        lambda n: {"document": json.dumps({"title": f"Shop {n}"})},
        lambda: desk.get("configuration")["version"],
    )


def channel(desk: WatchedDesk) -> Subject:
    settings = {"url": f"{desk.receivers.url}/relay", "secret": "only-for-this-test-0123456789"}
    desk.post("channels/relay", kind="generic", settings=settings)
    return over_http(
        desk,
        "POST channels/relay",
        lambda n: {"title": f"Relay {n}"},
        lambda: find(desk.get("channels")["channels"], name="relay")["version"],
    )


def model(desk: WatchedDesk) -> Subject:
    return over_http(
        desk,
        "POST models/chat",
        lambda n: {"url": f"{desk.receivers.url}/model", "model": f"small-{n}"},
        lambda: desk.get("models").get("chat", {"version": "none"})["version"],
    )


def model_budget(desk: WatchedDesk) -> Subject:
    def read_version() -> str:
        return str(desk.get("models")["budgetVersion"])

    return over_http(desk, "POST modelBudget", lambda n: {"dailyCalls": n}, read_version)


def webhook_headers(desk: WatchedDesk) -> Subject:
    return over_http(
        desk,
        "POST webhooks/crm:setHeaders",
        lambda n: {"headers": {"x-key": f"key {n}"}},
        lambda: desk.get("webhooks")["webhooks"][0]["headersVersion"],
    )


def review(desk: WatchedDesk) -> Subject:
    id = desk.receive_email()
    desk.server.call("POST", f"/v1/conversations/{id}/messages", {"text": "Hi"}, desk.agent)
    desk.post(f"conversations/{id}:resolve")
    request = {"conversationId": id, "agentId": desk.agent_id, "scorecard": "Support"}
    return over_http(
        desk,
        "POST reviews",
        lambda n: request | {"ratings": {"Tone": n}},
        lambda: find(desk.get(f"reviews?conversationId={id}").get("reviews", []))["version"],
    )


def conversation(desk: WatchedDesk, route: str, content: Callable[[int], Json]) -> Subject:
    id = desk.receive_email()
    if "{note}" in route:
        note = desk.post(f"conversations/{id}/notes", text="Hi")["seq"]
        route = route.replace("{note}", str(note))
    route = route.format(id=id)
    return over_http(desk, route, content, lambda: desk.state(id)["headSeq"], "seenSeq")


def detail(content: Callable[[int], Json]) -> Callable[[WatchedDesk], Subject]:
    return lambda desk: conversation(desk, "PATCH conversations/{id}", content)


def batch(desk: WatchedDesk) -> Subject:
    id = desk.receive_email()

    def update(number: int, version: int | None) -> Json | None:
        request = {"conversationIds": [id], "seenSeqs": [version] if version else []}
        answer = desk.post("conversations:batchUpdate", **request, update={"subject": f"{number}"})
        error: Json | None = answer["results"][0].get("error")
        return error

    return Subject(lambda: desk.state(id)["headSeq"], update)


def frame(kind: str, content: Callable[[int], Json]) -> Callable[[WatchedDesk], Subject]:
    def create(desk: WatchedDesk) -> Subject:
        id = desk.receive_email()

        def update(number: int, version: int | None) -> Json | None:
            fields = content(number) | {"conversationId": id, "seenSeq": version or 0}
            return desk.send_frame(desk.server.token, kind, fields).get("error")

        return Subject(lambda: desk.state(id)["headSeq"], update)

    return create


# A name may go on with the part of the request that the case is about.
CASES: dict[str, Callable[[WatchedDesk], Subject]] = {
    "ApplyConfiguration": configuration,
    "BatchUpdateConversations": batch,
    "ChangeOwnProfile": profile,
    "OrderArticles": article_order,
    "RenameRoom": room,
    "SaveAssistantTest": assistant_test,
    "SetChannel": channel,
    "SetEmailCopies": lambda desk: conversation(
        desk, "POST conversations/{id}:setEmailCopies", lambda n: {"addresses": [f"{n}@b.example"]}
    ),
    "SetModel": model,
    "SetModelBudget": model_budget,
    "SetOwnCannedReply": canned_reply,
    "SetOwnEmailSignature": lambda desk: own(desk, "emailSignature", lambda n: {"text": f"{n}"}),
    "SetOwnNotifications": notifications,
    "SetReview": review,
    "SetWebhookHeaders": webhook_headers,
    "UpdateArticle": article,
    "UpdateCompany": lambda desk: record(desk, "companies", "companyId"),
    "UpdateConversation field": detail(lambda n: {"fields": {"order": f"{n}"}}),
    "UpdateConversation priority": detail(lambda n: {"extraPriorityMinutes": n}),
    "UpdateConversation queue": detail(lambda n: {"queue": f"queue{n}"}),
    "UpdateConversation subject": detail(lambda n: {"subject": f"Order {n}"}),
    "UpdateCustomer": lambda desk: record(desk, "customers", "customerId"),
    "UpdateNote": lambda desk: conversation(
        desk, "PATCH conversations/{id}/notes/{note}", lambda n: {"text": f"Note {n}"}
    ),
    "UpdateView": view,
    "setFields": frame("setFields", lambda n: {"values": {"order": f"{n}"}}),
    "setPriority": frame("setPriority", lambda n: {"extraPriorityMinutes": n}),
    "setTags": frame("setTags", lambda n: {"tags": [f"tag{n}"]}),
}


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WatchedDesk]:
    with watch_desk(tmp_path_factory.mktemp("versions")) as desk:
        desk.apply(**SETTINGS)
        yield desk


def test_every_update_of_the_schema_has_a_case(desk: WatchedDesk) -> None:
    document = desk.server.call("GET", "/openapi.json")
    verbs = dict.fromkeys(document["components"]["schemas"]["ClientFrame"]["properties"], "")
    for operations in document["paths"].values():
        verbs |= {one.get("operationId", ""): verb for verb, one in operations.items()}

    updates = {
        name
        for name, verb in verbs.items()
        if verb in ("patch", "put") or re.match(f"(Batch)?{UPDATE_NAMES}", name)
    }
    assert updates == {name.split()[0] for name in CASES} | WITHOUT_VERSION.keys()


@pytest.mark.parametrize("name", CASES)
def test_stale_version_is_rejected(desk: WatchedDesk, name: str) -> None:
    subject = CASES[name](desk)
    seen = subject.read_version()
    assert subject.update(1, seen) is None
    after_colleague = subject.read_version()

    error = subject.update(2, seen) or {}

    assert (error.get("code"), error.get("reason")) == (
        "ERROR_CODE_FAILED_PRECONDITION",
        "stale_version",
    )
    assert subject.update(2, after_colleague) is None
    assert subject.update(3, None) is None, "a call without a version overwrites"


@pytest.mark.parametrize(
    "name", ["UpdateCustomer", "UpdateCompany", "UpdateView", "SaveAssistantTest", "setFields"]
)
def test_one_of_simultaneous_updates_wins_and_may_be_repeated(desk: WatchedDesk, name: str) -> None:
    subject = CASES[name](desk)
    seen = subject.read_version()

    with ThreadPoolExecutor(3) as pool:
        errors = list(pool.map(lambda number: subject.update(number, seen), [1, 2, 3]))

    assert [error["reason"] for error in errors if error] == ["stale_version"] * 2
    assert subject.update(errors.index(None) + 1, seen) is None


def test_other_details_of_a_conversation_are_no_conflict(desk: WatchedDesk) -> None:
    id = desk.receive_email()
    seen = desk.state(id)["headSeq"]
    desk.patch(f"conversations/{id}", subject="Cup", fields={"order": "7"}, addTags=["a"])

    state = desk.patch(f"conversations/{id}", fields={"size": "L"}, addTags=["b"], seenSeq=seen)

    assert (state["fields"], state["tags"]) == ({"order": "7", "size": "L"}, ["a", "b"])
