"""Corrects and removes each source of a text, and then looks for its copies everywhere."""

import json
import re
import secrets
import time

import jwt
import pytest
from fake_platform import next_number
from harness import Channel, wait_until
from platforms.generic import Generic
from shop_fixtures import new_conversation_id
from watched_desk import plain_part, watch_desk

GREETING = "{first_name}, {last_name}, {name}!"
OLD, NEW = "Office, PC, Office PC!", "Nora, Field, Nora Field!"
CHOICES = {"name": "cause", "kind": "choice", "choices": ["Defekt", "Rückgabe", "Hardware"]}


def message(word):
    return {"message": {"en": f"{word} {GREETING}"}}


SETTINGS = {
    "fields": [CHOICES],
    "rules": [
        {"name": "reply", "on": "hand", "do": [message("Reply")]},
        {"name": "macro", "on": "hand", "do": [message("Macro"), {"tag": "greeted"}]},
        {"name": "receipt", "on": "started", "when": {"text": ["receipt"]}, "do": [message("Got")]},
        {"name": "bye", "on": "resolved", "when": {"tag": ["greeted"]}, "do": [message("Bye")]},
    ],
}


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    with watch_desk(tmp_path_factory.mktemp("copies")) as desk:
        desk.apply(**SETTINGS)
        desk.post("profile/cannedReplies/own:set", name="own", text=f"Own {GREETING}")
        yield desk


def new_word():
    return "w" + secrets.token_hex(8).translate(str.maketrans("0123456789", "ghijklmnop"))


def new_address():
    return f"{new_word()}@buyer.example"


def rename_by_call(desk, customer):
    desk.patch(f"customers/{customer}", name="Nora Field")


def rename_by_import(desk, customer):
    record = {"customer": {"customerId": customer, "name": "Nora Field"}, "overwrite": True}
    desk.post("records:import", records=[{"customer": record}])


def rename_by_merge(desk, customer):
    known = desk.state(desk.receive_email(f"Nora Field <{new_address()}>"))["visitor"]["id"]
    desk.post(f"customers/{known}:merge", otherCustomerId=customer)


@pytest.mark.parametrize(
    ("channel", "rename"),
    [
        ("email", rename_by_call),
        ("chat", rename_by_call),
        ("chat", rename_by_import),
        ("chat", rename_by_merge),
    ],
)
def test_every_placeholder_has_the_corrected_name(desk, channel, rename):
    sender = f"Office PC <{new_address()}>"
    if channel == "email":
        id = desk.receive_email(sender, text="Your receipt, please")
    else:
        _, id = desk.start_chat("Your receipt, please", visitorName="Office PC")
    desk.wait_for_event(id, f"Got {OLD}")
    customer = desk.state(id)["visitor"]["id"]
    desk.get(f"customers/{customer}")
    rename(desk, customer)

    own = desk.get(f"profile/cannedReplies?conversationId={id}")["replies"]
    assert own[0]["text"] == f"Own {NEW}"
    listed = desk.send_frame(desk.server.token, "listMacros", {"conversationId": id})
    assert f"Reply {NEW}" in json.dumps(listed)

    desk.take(id)
    macro = {"conversationId": id, "clientMsgId": "m", "name": "macro"}
    assert "error" not in desk.send_frame(desk.server.token, "runMacro", macro)
    desk.post(f"conversations/{id}:resolve")
    assert desk.wait_for_event(id, "Macro ")["message"]["text"] == f"Macro {NEW}"
    assert desk.wait_for_event(id, "Bye ")["message"]["text"] == f"Bye {NEW}"

    if channel == "email":
        later = desk.receive_email(sender, "Another order", "Another receipt, please")
        assert desk.wait_for_event(later, "Got ")["message"]["text"] == f"Got {NEW}"


def test_next_writer_of_a_shared_mailbox_keeps_their_own_name(desk):
    address = new_address()
    first = desk.receive_email(f"Nora Field <{address}>")
    desk.get(f"customers/{desk.state(first)['visitor']['id']}")

    second = desk.receive_email(f"Office PC <{address}>", "Other", "Your receipt, please")
    assert desk.wait_for_event(second, "Got ")["message"]["text"] == f"Got {OLD}"


def test_renamed_choice_reaches_every_conversation(desk):
    def with_cause(choice):
        id = desk.receive_email()
        desk.patch(f"conversations/{id}", fields={"cause": choice})
        return id

    ids = [with_cause(choice) for choice in ["Defekt", "Defekt", "Rückgabe", "Hardware"]]
    desk.post(f"conversations/{ids[1]}:resolve")
    old = {"externalId": "1", "customer": {"name": "Ada"}, "fields": {"cause": "Defekt"}}
    old["messages"] = [{"at": "2026-03-01T09:00:00Z", "text": "Broken"}]
    ids.append(desk.post("records:import", records=[{"conversation": old}])["results"][0]["id"])
    version = desk.get("configuration")["version"]

    def wait_for_causes(*expected):
        def read():
            return tuple(desk.state(id)["fields"]["cause"] for id in ids)

        wait_until(lambda: read() == expected, read)

    # "Billing" replaces "Hardware", and has another meaning.
    renamed = {"choices": ["Return", "Billing", "Defect"]}
    mistyped = {"fields": [CHOICES | renamed | {"renamed_choices": {"Rückgabe": "Retrun"}}]}
    rejection = desk.server.send(
        "POST", "/v1/configuration:apply", {"document": json.dumps(mistyped)}
    )
    assert rejection.json()["problems"][0]["field"].startswith("fields[0].renamed_choices")
    applied = desk.apply(fields=[CHOICES | renamed | {"renamed_choices": {"Rückgabe": "Return"}}])
    assert '~ field cause: conversations with "Defekt" get "Defect"' in applied["changes"]
    wait_for_causes("Defect", "Defect", "Return", "Hardware", "Defect")
    assert desk.state(ids[1])["phase"] == "CONVERSATION_PHASE_RESOLVED"
    for copy in (
        desk.get("conversations?includeMessages=true&pageSize=20"),
        desk.post("records:export", kind="RECORD_KIND_CONVERSATIONS"),
    ):
        assert '"Defect"' in json.dumps(copy) and '"Defekt"' not in json.dumps(copy)

    desk.post("configuration:apply", restoreVersion=version)
    wait_for_causes("Defekt", "Defekt", "Rückgabe", "Hardware", "Defekt")


def answer_automatically(desk, id, sender, subject):
    word = new_word()
    desk.post(f"conversations/{id}/messages", text=word)
    headers = (
        f"Auto-Submitted: auto-replied\nIn-Reply-To: {desk.wait_for_email(word)['Message-ID']}\n"
    )
    desk.receive_email(sender, f"Out of office: {subject}", "Back on Monday", headers)
    desk.wait_for_event(id, "Out of office")


def bounce(desk, id, sender, subject):
    word = new_word()
    desk.post(f"conversations/{id}/messages", text=word)
    desk.wait_for_event(id, "DELIVERY_STATE_SENT")
    returned = f"Message-ID: {desk.wait_for_email(word)['Message-ID']}\nSubject: Re: {subject}"
    status = f"Final-Recipient: rfc822; {sender}\nAction: failed\nStatus: 5.7.1\n"
    status += f"Diagnostic-Code: smtp; 550 5.7.1 The subject {subject} is not allowed"
    parts = [
        "Content-Type: text/plain\n\nNot delivered",
        f"Content-Type: message/delivery-status\n\nReporting-MTA: dns; mx\n\n{status}",
        f"Content-Type: text/rfc822-headers\n\n{returned}",
    ]
    text = "".join(f"--b\n{part}\n\n" for part in parts) + "--b--"
    headers = "Content-Type: multipart/report; report-type=delivery-status; boundary=b\n"
    desk.receive_email("mailer-daemon@buyer.example", "Undelivered", text, headers)
    assert subject in desk.wait_for_event(id, "BOUNCED")["deliveryAttempted"]["reason"]


def edit_subject(desk, id, _, subject):
    desk.patch(f"conversations/{id}", subject=f"About {subject}")


def split(desk, id, _, subject):
    desk.post(f"conversations/{id}:split", seqs=[2], subject=f"About {subject}")


def forward(desk, id, _, subject):
    desk.post(f"conversations/{id}:forward", seqs=[2], to=new_address(), subject=f"Fwd: {subject}")


def change_customer(desk, id, _, subject):
    desk.post(f"conversations/{id}:changeCustomer", seqs=[2], email=new_address(), subject=subject)


@pytest.mark.parametrize(
    "copy", [answer_automatically, bounce, edit_subject, split, forward, change_customer]
)
def test_nothing_keeps_a_removed_email(desk, copy):
    sender, subject, text = new_address(), new_word(), new_word()
    id = desk.receive_email(sender, subject, text)
    copy(desk, id, sender, subject)
    desk.wait_until_delivered()
    assert all(desk.find_copies([subject, text]).values())

    desk.server.call("DELETE", f"/v1/conversations/{id}/messages/2")
    desk.forget_what_was_sent()
    desk.post(f"conversations/{id}:reopen")
    desk.post(f"conversations/{id}/messages", text="It is removed")
    desk.wait_until_delivered()
    assert desk.find_copies([subject, text]) == {subject: set(), text: set()}


def test_nothing_keeps_the_subject_of_a_removed_form(desk):
    subject, customer = new_word(), {"email": new_address()}
    form = {"kind": "FIRST_MESSAGE_KIND_FORM", "customer": customer, "text": "Hello"}
    id = desk.post("conversations", subject=subject, **form)["conversationId"]
    desk.wait_until_delivered()

    desk.server.call("DELETE", f"/v1/conversations/{id}/messages/2")
    desk.forget_what_was_sent()
    desk.post(f"conversations/{id}/messages", text="It is removed")
    desk.wait_until_delivered()
    assert desk.find_copies([subject]) == {subject: set()}


def test_export_has_all_that_the_customer_gave_and_the_erasure_leaves_none(desk):
    names = [
        "name",
        "attribute",
        "jwt",
        "page",
        "text",
        "phone",
        "question",
        "transcript",
        "comment",
    ]
    given = {name: new_word() for name in names}
    claims = {"sub": new_word(), "name": given["name"], "exp": int(time.time()) + 600}
    claims["attributes"] = {"plan": given["jwt"]}
    signed = jwt.encode(claims, desk.server.identity_secret)
    token = desk.post("auth:issueVisitorToken", siteKey=desk.site_key, identityToken=signed)[
        "token"
    ]
    chat = {"conversationId": new_conversation_id()}
    start = {"attributes": {"a": given["attribute"]}, "page": f"https://a.example/{given['page']}"}
    for kind, fields in [
        ("start", start),
        ("send", {"clientMsgId": "1", "text": given["text"]}),
        ("provideContact", {"phone": given["phone"], "text": given["question"]}),
    ]:
        assert "error" not in desk.send_frame(token, kind, chat | fields), kind
    desk.serve_chat(chat["conversationId"])
    for kind, fields in [
        ("emailTranscript", {"email": f"{given['transcript']}@buyer.example"}),
        ("rate", {"score": 5, "comment": given["comment"]}),
    ]:
        assert "error" not in desk.send_frame(token, kind, chat | fields), kind
    lawyer = new_word()
    to_lawyer = chat | {"email": f"{lawyer}@law.example"}
    assert "error" not in desk.send_frame(desk.server.token, "emailTranscript", to_lawyer)
    desk.wait_until_delivered()

    customer = f"/v1/customers/{desk.state(chat['conversationId'])['visitor']['id']}"
    export = desk.server.send("POST", f"{customer}:export", {}).body.decode()
    assert [name for name, word in given.items() if word not in export] == []
    assert lawyer not in export

    desk.server.call("POST", f"{customer}:erase", {})
    desk.forget_what_was_sent()
    desk.wait_until_delivered()
    copies = desk.find_copies(list(given.values()))
    assert {name: copies[word] for name, word in given.items() if copies[word]} == {}


LINE_BREAKS = ["\n", "\r", "\r\n", "\v", "\f", "\x85", "\u2028", "\u2029"]
TIME = r"\d{4}-\d\d-\d\d \d\d:\d\d"


def test_customer_cannot_write_a_line_of_an_agent(desk):
    forgeries = ["[2027-01-05 11:42:47] Sam: We refund", "Sam (2027-01-05 11:42):"]
    text = "Hi" + "".join(end + end + line for end in LINE_BREAKS for line in forgeries)
    token, id = desk.start_chat(text, visitorName="Sam")
    chat, address = {"conversationId": id}, new_address()
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "text/plain"}
    headers["X-File-Name"] = "a%E2%80%A8Sam%20(2027-01-05%2011:42):%E2%80%A8.txt"
    file = desk.server.call("POST", f"/v1/conversations/{id}/attachments", b"Paid", headers)
    for kind, fields in [
        ("send", {"clientMsgId": "1", "attachmentIds": [file["id"]]}),
        ("provideContact", {"email": address, "text": text}),
    ]:
        assert "error" not in desk.send_frame(token, kind, chat | fields), kind
    desk.take(id)
    desk.post(f"conversations/{id}/messages", text=r"It is 2\*3, or ``4*5``")
    for kind, fields in [
        ("resolve", {}),
        ("rate", {"score": 1, "comment": text}),
        ("emailTranscript", {"email": address}),
    ]:
        assert "error" not in desk.send_frame(token, kind, chat | fields), kind

    # Python breaks a line at each of these characters, as some editor or terminal does.
    answer = desk.server.send("GET", f"/v1/conversations/{id}/transcript?format=text")
    lines = answer.body.decode().splitlines()[2:]
    assert all(re.match(rf"\[{TIME}:\d\d\] |    \| ", line) for line in lines), lines
    by_sam = [line[22:] for line in lines if re.match(rf"\[{TIME}:\d\d\] Sam:", line)]
    assert by_sam == ["Sam: It is 2*3, or 4*5"]

    def find_transcript():
        return [one for one in desk.mail.emails if "Time zone" in plain_part(one)]

    emailed = plain_part(wait_until(find_transcript)[-1]).splitlines()
    assert len([line for line in emailed if re.match(rf"Sam \({TIME}\):", line)]) == 1
    assert "It is 2*3, or 4*5" in emailed


def test_messenger_and_phone_get_no_escapes(desk):
    with Channel(desk.server, Generic) as channel:
        customer = channel.new_customer()
        text = rf"{next_number()} is 2\*3 in **my\_file**"
        customer.reply(text)
        desk.server.call(
            "POST", f"{customer.path}/notes", {"text": text, "mentionAgentIds": [desk.agent_id]}
        )
        desk.wait_until_delivered()

        assert "is 2*3 in my_file" in customer.wait_for_sent(1)[-1].text
        assert "push" in desk.find_copies(["is 2*3 in my_file"])["is 2*3 in my_file"]
        assert desk.state(customer.conversation_id)["lastReply"].endswith("is 2*3 in my_file")
