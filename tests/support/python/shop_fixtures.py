"""Connects fakes of shops and mailing lists as webhooks, and chats as a visitor of the widget."""

import json
import secrets
import time
from contextlib import closing, contextmanager
from uuid import UUID

import jwt
from fake_platform import next_number
from harness import wait_until

ADA = "Ada@customer.example"


@contextmanager
def connected(frontdesk, fake, webhook, issued_secret="", **sections):
    """Adds a webhook for the fake, which learns its `name` and its `secret`."""
    fake.name = webhook.get("name", f"shop-{next_number()}")
    webhooks = [{"name": fake.name, "url": fake.url} | webhook]
    with closing(fake), frontdesk.configured({"webhooks": webhooks} | sections):
        path = f"/v1/webhooks/{fake.name}:createSecret"
        fake.secret = frontdesk.call("POST", path, {"issuedSecret": issued_secret}).get("secret")
        yield fake
    assert not fake.mistakes, fake.mistakes[0]


def issue_visitor_token(frontdesk, email, sub):
    request = {"siteKey": frontdesk.ready["siteKey"]}
    if sub:
        claims = {"sub": sub, "email": email, "email_verified": True, "exp": int(time.time()) + 600}
        request["identityToken"] = jwt.encode(claims, frontdesk.identity_secret)
    return frontdesk.call("POST", "/v1/auth:issueVisitorToken", request)["token"]


def new_conversation_id():
    return str(UUID(f"{int(time.time() * 1_000):012x}70008000{secrets.token_hex(6)}"))


def send_frame(frontdesk, token, kind, fields):
    frames = [{"id": 1, "hello": {"token": token}}, {"id": 2, kind: fields}]
    answer = frontdesk.send("POST", "/v1/frames", {"frames": frames})
    assert answer.status == 200 and b'"error"' not in answer.body, (kind, answer.body[-300:])


class Visitor:
    """Signs in if it has a `sub`. Otherwise it only claims its address."""

    def __init__(self, frontdesk, text="Hi", email=ADA, sub=None):
        self.frontdesk = frontdesk
        self.token = issue_visitor_token(frontdesk, email, sub)
        self.chat = new_conversation_id()
        message = {"clientMsgId": "first", "text": text}
        self.request("start", firstMessage=message, attributes={"email": email} if email else {})
        self.id = self.events()[0]["by"]["id"]

    def request(self, kind, **fields):
        send_frame(self.frontdesk, self.token, kind, {"conversationId": self.chat} | fields)

    def events(self):
        return self.frontdesk.call("GET", f"/v1/conversations/{self.chat}/events")["events"]

    def wait_for(self, text):
        """The last event whose JSON has the text."""
        found = wait_until(lambda: [e for e in self.events() if text in json.dumps(e)], self.events)
        return found[-1]

    def choose(self, value):
        answer = {"askSeq": self.wait_for('"ask": {')["seq"], "value": value}
        self.request("send", clientMsgId=str(next_number()), answer=answer)

    def load_card(self, fake, language="en"):
        path = f"/v1/customers/{self.id}/cards/{fake.name}?language={language}"
        return self.frontdesk.call("GET", path)
