"""Writes a card number into every text field of every method, and then looks for it everywhere.

The fields come from the server's OpenAPI document, and each gets a number of its own, so a failure
names the field. A new method needs a line in SAMPLES if it does not succeed with its ids alone.
"""

import base64
import hashlib
import re
import time
from urllib.parse import quote, urlencode

import jwt
import pytest
from fake_platform import File, next_number
from harness import Channel
from platforms.generic import Generic
from shop_fixtures import new_conversation_id
from watched_desk import connect_with_status, watch_desk

# The team's own settings, articles and secrets stay as they were typed. An article may well name
# the test card of a payment provider.
TEAM_SERVICES = [
    "Account",
    "ApiKey",
    "AppPush",
    "Article",
    "Auth",
    "CannedReply",
    "Channel",
    "Configuration",
    "IdentitySecret",
    "Image",
    "ImportJob",
    "MailServer",
    "Mailbox",
    "Model",
    "Operator",
    "PasswordLink",
    "PlatformSignIn",
    "Push",
    "Setup",
    "SignIn",
    "Webhook",
    "Website",
]
TEAM_FIELDS = r"(records\.\[\]\.(article|cannedReply)|test\.(name|shopAnswers|turns\.\[\]\.expect))"
TEAM_FIELDS += r"|.*\b(agent|assignee)\.name|query\.(channel|queue)"
# Another system knows somebody or something by these, so they must stay exact.
IDENTIFIERS = r".*([a-z]Ids?|Token|\bnumber|\baddress|^key)(\.\[\])?$"
# Each of these needs a secret, a shop, an article or a greeting. They are still called.
REJECTED_SAMPLES = [
    "SyncCall",
    "OpenConversationLink",
    "RateThroughLink",
    "GetCard",
    "ReadHelpArticle",
    "CheckUnseenConversation",
    "CountInvitation",
    "hello",
    "refreshToken",
]
VISITOR_REQUESTS = [
    "start",
    "rate",
    "report",
    "provideContact",
    "viewPage",
    "send",
    "typing",
    "emailTranscript",
    "registerDevice",
    "unregisterDevice",
]

SHOP = "https://shop.example/"
AT = "2026-03-01T09:00:00Z"
PERIOD = {"from": "2026-03-01T00:00:00Z", "to": "2026-03-08T00:00:00Z"}
TEST = {"name": "Hi", "turns": [{"customer": "Hi"}]}
SETTINGS = {
    "queues": [{"name": "app", "messaging": True}],
    "fields": [{"name": "order"}, {"name": "amount", "kind": "number"}],
    "scorecards": [{"name": "Support", "categories": [{"name": "Tone", "scale": 3}]}],
    "rules": [{"name": "thanks", "on": "hand", "do": [{"message": {"en": "Thanks, {name}"}}]}],
    "widget": {"goals": ["purchase"], "show_visited_pages": True},
}


def unique(prefix="x"):
    return f"{prefix}{next_number()}"


def sample_import(desk, path):
    customer = {"externalId": unique(), "name": "Ada"}
    part = desk.post("records:upload", content=base64.b64encode(b"Paid").decode())["partId"]
    file = {"name": "receipt.txt", "partIds": [part], "sizeBytes": 4}
    message = {"at": AT, "text": "Hi", "files": [file]}
    conversation = {"externalId": unique(), "customer": customer, "messages": [message]}
    records = {
        "conversation": conversation | {"rating": 5},
        "customer": {"customer": customer},
        "company": {"externalId": unique(), "name": unique()},
    }
    kind = path[2] if path else "conversation"
    return {"records": [{kind: records[kind]}]}


def sample_note(desk, _):
    id = desk.receive_email()
    seq = desk.post(f"conversations/{id}/notes", text="Hi")["seq"]
    return {"conversationId": id, "seq": seq, "text": "Hello"}


def sample_data(path):
    """Valid data around the field at the end of `path`, or nothing if that is no part of data."""
    if "choices" in path:
        return {"choices": [{"label": "Yes", "value": "yes"}]}
    if "cards" not in path:
        return {"data": {"kind": "offer"}} if "data" in path else {}
    button = {"label": "Buy"} | ({"value": "buy"} if path[-1] == "value" else {"url": SHOP})
    return {"data": {"kind": "cards", "cards": [{"title": "Cup", "buttons": [button]}]}}


def sample_first_message(_, path):
    if "data" in path:
        return {
            "kind": "FIRST_MESSAGE_KIND_WIDGET",
            "customer": {"externalId": unique()},
            "text": "Hi",
        }
    customer = {"email": f"{unique()}@buyer.example"}
    return {
        "kind": "FIRST_MESSAGE_KIND_EMAIL",
        "customer": customer,
        "subject": "Order",
        "text": "Hi",
    }


def sample_own_reply(desk, _):
    _, id = desk.start_chat(queue="app")
    seq = desk.post(f"conversations/{id}/messages", text="Hi")["seq"]
    return {"conversationId": id, "seq": seq, "text": "Hello"}


def sample_review(desk, _):
    id = desk.receive_email()
    seq = desk.server.call("POST", f"/v1/conversations/{id}/messages", {"text": "Hi"}, desk.agent)
    desk.post(f"conversations/{id}:resolve")
    review = {"agentId": desk.agent_id, "scorecard": "Support", "ratings": {"Tone": 2}}
    return review | {
        "conversationId": id,
        "comments": [{"seq": seq["seq"], "text": "Short"}],
    }


def sample_rename(desk, _):
    tag = unique()
    desk.patch(f"conversations/{desk.receive_email()}", addTags=[tag])
    return {"tag": tag, "newTag": unique()}


# The fields that a request needs besides its ids, or a function that returns them.
SAMPLES = {
    "BatchUpdateConversations": lambda desk, _: {
        "conversationIds": [desk.receive_email()],
        "update": {"addTags": ["a"]},
    },
    "BlockVisitor": {"reason": "Rude", "duration": "60s"},
    "ChangeCustomer": {"email": "other@buyer.example", "seqs": [2]},
    "CountCannedReplyUse": {"rule": "thanks"},
    "CountGoal": {"goal": "purchase", "groups": [{"variant": "all"}]},
    "CountHelpOutcome": {"outcome": "HELP_OUTCOME_FOUND_NOTHING", "subject": "gift"},
    "CreateCompany": lambda *_: {"name": unique()},
    "CreateConversation": sample_first_message,
    "CreateCustomer": {"name": "Ada"},
    "CreateDraft": {"text": "Hi"},
    "CreateMessage": {"text": "Hi"},
    "CreateNote": lambda desk, _: {"text": "Hi", "mentionAgentIds": [desk.agent_id]},
    "CreateView": {"name": "Late"},
    "EnsureRoom": {"name": "Team"},
    "ForwardConversation": {
        "to": "maker@supplier.example",
        "subject": "Cup",
        "seqs": [2],
    },
    "GetStatistics": PERIOD,
    "ImportRecords": sample_import,
    "ListCountedConversations": PERIOD | {"figure": "rated"},
    "OfferCall": {"text": "May I call?"},
    "PlanStaffing": PERIOD,
    "PostToRoom": lambda desk, _: {"text": "Hi", "mentionAgentIds": [desk.agent_id]},
    "RenameRoom": lambda *_: {"name": unique()},
    "RenameTag": sample_rename,
    "ReplayChats": PERIOD,
    "SaveAssistantTest": {"test": TEST},
    "ScheduleReply": {"text": "Hi", "delaySeconds": 1},
    "SearchConversations": {"text": "Hello"},
    "SetReview": sample_review,
    "SplitConversation": {"seqs": [2]},
    "SuggestReply": {"questions": ["Hi"], "language": "en"},
    "SummarizeText": {"text": "Hi", "language": "en"},
    "TranslateText": {"text": "Hi", "language": "en"},
    "TryAssistant": {"test": TEST},
    "UpdateMessage": sample_own_reply,
    "UpdateNote": sample_note,
    "addNote": {"text": "Hi"},
    "editMessage": sample_own_reply,
    "emailTranscript": {"email": "ada@buyer.example"},
    "provideContact": {"email": "ada@buyer.example"},
    "rate": {"score": 5},
    "registerDevice": {"platform": "DEVICE_PLATFORM_FCM", "token": "phone"},
    "runMacro": {"name": "thanks"},
    "send": {"text": "Hi"},
    "setStatus": {"status": "AGENT_STATUS_ONLINE"},
    "start": {"firstMessage": {"clientMsgId": "first", "text": "Hi"}},
    "transfer": {"queue": "sales"},
    "typing": {"typing": True},
    "unregisterDevice": {"token": "phone"},
    "viewPage": {"page": "https://shop.example/"},
    "whisper": {"text": "Hi"},
}
# These fields take only a text of a certain form.
FORMS = dict.fromkeys(["page", "visitedPages", "url", "imageUrl"], SHOP + "{}")
FORMS["json"] = '{{"card": {0}, "text": "{0}"}}'


def card_for(name):
    """A valid Visa number that depends only on the name."""
    digits = "4" + str(int.from_bytes(hashlib.sha256(name.encode()).digest()))[:14]
    weighted = (int(digit) * (2 - place % 2) for place, digit in enumerate(digits))
    return digits + str(-sum(number // 10 + number % 10 for number in weighted) % 10)


class Schema:
    def __init__(self, document):
        self.document = document

    def resolve(self, schema):
        name = schema.get("$ref", "").rpartition("/")[2]
        return self.document["components"]["schemas"][name] if name else schema

    def list_text_paths(self, schema, path=()):
        """`[]` stands for an item of a list, `{}` for a value of a map, and `{key}` for its key."""
        schema = self.resolve(schema)
        if schema.get("type") == "string":
            is_free = not {"enum", "format", "pattern", "contentEncoding"} & schema.keys()
            return [path] if is_free else []
        if "items" in schema:
            return self.list_text_paths(schema["items"], (*path, "[]"))
        if values := schema.get("additionalProperties"):
            in_value = self.list_text_paths(values)
            return [(*path, step, *rest) for step in ("{key}", "{}") for rest in in_value]
        fields = schema.get("properties", {}).items()
        return [one for name, field in fields for one in self.list_text_paths(field, (*path, name))]

    def list_methods(self):
        """The name, the route and the request of each. A live request has no route."""
        for url, operations in self.document["paths"].items():
            for verb, operation in operations.items():
                service = operation.get("tags", [""])[0].removesuffix("Service")
                if "operationId" not in operation or service in TEAM_SERVICES:
                    continue
                body = operation.get("requestBody", {}).get("content", {}).get("application/json")
                fields = dict(self.resolve(body["schema"]).get("properties", {})) if body else {}
                for parameter in operation.get("parameters", []):
                    fields[to_json_name(parameter["name"])] = parameter["schema"]
                yield (
                    operation["operationId"],
                    (verb.upper(), url),
                    {"properties": fields},
                )

        for name, request in self.resolve({"$ref": "ClientFrame"})["properties"].items():
            yield name, None, self.resolve(request)


def to_json_name(name):
    return re.sub("_(.)", lambda found: found[1].upper(), name)


def with_text(value, path, text):
    """A copy of a request in which the path leads to the text."""
    if not path:
        return text
    step, *rest = path
    if step == "[]":
        return [with_text(value[0] if value else None, rest, text)]
    if step == "{key}":
        return {text: with_text(None, rest, "a")}
    name = "order" if step == "{}" else step
    return (value or {}) | {name: with_text((value or {}).get(name), rest, text)}


def create_subjects(desk, name, fields):
    """Returns the caller's token, and the ids that the request needs."""
    token, ids = desk.server.token, {}
    if name in VISITOR_REQUESTS and name != "start":
        token, ids["conversationId"] = desk.start_chat()
        if name in ("rate", "emailTranscript"):
            desk.serve_chat(ids["conversationId"])
    elif name == "start":
        token, ids["conversationId"] = desk.new_visitor(), new_conversation_id()
    elif name == "invite":
        (_, ids["conversationId"]), ids["agentId"] = desk.start_chat(), desk.agent_id
        desk.take(ids["conversationId"])
        # The agent counts as connected for a while afterwards.
        with connect_with_status(desk.server, desk.agent_token, "AGENT_STATUS_BUSY"):
            pass
    elif name == "declineOffer":
        _, ids["conversationId"] = desk.start_chat(queue="staff")
        ids["offerId"] = desk.wait_for_event(ids["conversationId"], "offered")["offered"]["offerId"]
    elif "conversationId" in fields:
        ids["conversationId"] = desk.receive_email()
        desk.take(ids["conversationId"])

    makers = {
        "clientMsgId": unique,
        "siteKey": lambda: desk.site_key,
        "roomId": lambda: desk.post("rooms", name="Team")["roomId"],
        "viewId": lambda: desk.post("views", name="Late")["viewId"],
    }
    if name in ("UpdateCustomer", "GetCard"):
        makers["customerId"] = lambda: desk.state(desk.receive_email())["visitor"]["id"]
        makers["name"] = lambda: "crm"
    if name == "UpdateCompany":
        makers["companyId"] = lambda: desk.post("companies", name=unique())["companyId"]
    return token, ids | {field: make() for field, make in makers.items() if field in fields}


def call_method(desk, name, route, request_schema, path, text):
    """Returns the error, if there is one."""
    token, ids = create_subjects(desk, name, request_schema["properties"])
    sample = SAMPLES.get(name, {})
    request = ids | (sample(desk, path) if callable(sample) else sample)
    if path:
        in_message = sample_data(path)
        if path[0] == "firstMessage" and in_message:
            in_message = {"firstMessage": request["firstMessage"] | in_message}
        request |= in_message
        request = with_text(request, path, text)
    if not route:
        return desk.send_frame(token, name, request).get("error")

    verb, url = route
    url = re.sub(r"{(\w+)}", lambda found: quote(str(request.pop(to_json_name(found[1])))), url)
    if verb in ("GET", "DELETE"):
        url, request = f"{url}?{urlencode(request, doseq=True)}", None
    answer = desk.server.send(verb, url, request)
    if answer.status == 200 and name == "ImportRecords":
        return answer.json()["results"][0].get("problem")
    return answer.status >= 300 and answer.body


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    with watch_desk(tmp_path_factory.mktemp("cards")) as desk:
        desk.apply(**SETTINGS)
        desk.post("models/chat", url=f"{desk.receivers.url}/model", model="small")
        yield desk


def assert_no_copies(desk, cards):
    desk.wait_until_delivered()
    copies = desk.find_copies(list(cards.values()))
    found = [f"{name}: {sorted(copies[card])}" for name, card in cards.items() if copies[card]]
    assert not found, "\n".join([f"{len(found)} of {len(cards)} numbers have copies", *found])


def test_no_text_field_of_any_method_keeps_a_card_number(desk):
    schema = Schema(desk.server.call("GET", "/openapi.json"))
    cards, without_sample = {}, []
    for name, route, request in schema.list_methods():
        paths = schema.list_text_paths(request)
        paths = [
            one for one in paths if not re.match(f"{TEAM_FIELDS}|{IDENTIFIERS}", ".".join(one))
        ]
        # Apple and Google know a device by its token.
        if name == "registerDevice":
            paths.remove(("token",))
        # A request that fails for another reason would prove nothing.
        if paths and name not in REJECTED_SAMPLES:
            error = call_method(desk, name, route, request, (), "")
            if error:
                without_sample.append(f"{name}: {error}")
        for path in paths:
            case = f"{name} {'.'.join(path)}"
            cards[case] = card_for(case)
            form = FORMS.get(path[0]) or FORMS.get(path[-1], "{}")
            call_method(desk, name, route, request, path, form.format(cards[case]))

    assert_no_copies(desk, cards)
    assert not without_sample, "\n".join(without_sample)


def test_no_other_way_in_keeps_a_card_number(desk):
    names = [
        "email_name",
        "email_subject",
        "email_text",
        "email_file",
        "filtered_name",
        "filtered_subject",
        "upload",
        "jwt_name",
        "jwt_attribute",
        "messenger_text",
        "messenger_file",
    ]
    cards = {name: card_for(name) for name in names}

    file = (
        f"Content-Type: text/plain\nContent-Disposition: attachment; filename={cards['email_file']}"
    )
    desk.receive_email(
        f"{cards['email_name']} <ada@buyer.example>",
        cards["email_subject"],
        f"--b\n\n{cards['email_text']}\n--b\n{file}.txt\n\nPaid\n--b--",
        "Content-Type: multipart/mixed; boundary=b\n",
    )
    desk.receive_email(
        f"{cards['filtered_name']} <away@buyer.example>",
        cards["filtered_subject"],
        headers="Auto-Submitted: auto-replied\n",
    )

    path = f"conversations/{desk.receive_email()}"
    headers = {"Content-Type": "text/plain", "X-File-Name": f"{cards['upload']}.txt"}
    upload = desk.server.call("POST", f"/v1/{path}/attachments", b"Paid", headers)
    desk.post(f"{path}/messages", text="Your receipt", attachmentIds=[upload["id"]])
    desk.wait_for_email("Your receipt")

    claims = {"sub": "7", "name": cards["jwt_name"], "exp": int(time.time()) + 600}
    claims["attributes"] = {"payment": cards["jwt_attribute"]}
    signed = jwt.encode(claims, desk.server.identity_secret)
    token = desk.post("auth:issueVisitorToken", siteKey=desk.site_key, identityToken=signed)[
        "token"
    ]
    assert "error" not in desk.send_frame(token, "start", {"conversationId": new_conversation_id()})

    with Channel(desk.server, Generic) as channel:
        customer = channel.new_customer()
        customer.write(cards["messenger_text"])
        customer.write(file=File(b"Paid", f"{cards['messenger_file']}.txt", "text/plain"))
        customer.wait_for_files()
        assert_no_copies(desk, cards)


def test_number_field_rejects_a_card_number(desk):
    path = f"/v1/conversations/{desk.receive_email()}"
    assert desk.server.send("PATCH", path, {"fields": {"amount": card_for("amount")}}).status == 400
    assert desk.server.send("PATCH", path, {"fields": {"amount": "4242"}}).status == 200


def test_the_search_for_copies_finds_the_numbers_of_a_site_that_keeps_them(tmp_path):
    with watch_desk(tmp_path) as desk:
        desk.apply(keep_card_numbers=True)
        note, name = card_for("note"), card_for("name")
        path = f"conversations/{desk.receive_email()}"
        desk.post(f"{path}/notes", text=note, mentionAgentIds=[desk.agent_id])
        desk.post(f"{path}/messages", text=note)
        assert desk.post("customers", name=name)["name"] == name

        desk.wait_until_delivered()
        copies = desk.find_copies([note, name])
        assert {"email", "webhook", "push", "search"} < copies[note]
        assert any(place.startswith("desk.db") for place in copies[name])
