"""Messenger and Instagram. `fbmessenger` must build the same calls as we do.

That library is from 2019, and knows neither Instagram nor `metadata`.
"""

import time
from unittest.mock import Mock

from fake_platform import Rejection, Response, Sent, new_secret
from fbmessenger import MessengerClient, attachments, elements, quick_replies

from platforms.meta import DAY, Meta

ACCOUNT_ID = "1000"


def build_event(customer, at=None, **content):
    is_echo = "is_echo" in content.get("message", {})
    ends = [{"id": customer}, {"id": ACCOUNT_ID}]
    sender, recipient = ends[::-1] if is_echo else ends
    timestamp = int((at or time.time()) * 1000)
    return {"sender": sender, "recipient": recipient, "timestamp": timestamp} | content


class Messenger(Meta):
    kind = "messenger"
    webhook_object = "page"
    max_text = 2000
    may_read_account = True

    def error_codes(self):
        limits = {"rate": (613, 0), "window": (10, 2018278)}
        return limits | {"token": (190, 460), "unreachable": (551, 1545041)}

    def sign_events(self, *events, account=ACCOUNT_ID):
        entry = {"id": account, "messaging": events}
        return self.sign({"object": self.webhook_object, "entry": [entry]})

    def build_request(self, message):
        content = {"text": message.text}
        if message.is_unknown:
            content = {"attachments": [{"type": "hologram"}]}
        elif message.file:
            content |= attachments.Image(message.file.url).to_dict()
            content["attachments"] = [content.pop("attachment")]
        elif message.button:
            content = {"text": message.button[0], "quick_reply": {"payload": message.button[1]}}
        content["mid"] = f"m_{message.number}"
        return self.sign_events(build_event(message.sender, message.at, message=content))

    def answer(self, request):
        self.check_bearer(request)
        if request.path == "/v26.0/debug_token":
            return self.describe_token(request, profile_id=ACCOUNT_ID)
        if request.path == "/v26.0/me":
            return self.describe_account(request.query["fields"].split(","))
        if request.method == "GET":
            return Response({"name": "Ada"})
        return Response({"message_id": f"m_{self.accept(self.read_send(request))}"})

    def describe_account(self, fields):
        if not self.may_read_account:
            error = {"code": 100, "message": "This endpoint requires 'pages_read_engagement'"}
            return Response({"error": error}, 400)
        account = {"name": "Shop", "username": "shop"} | self.account_ids()
        return Response({field: account[field] for field in ["id", *fields]})

    def account_ids(self):
        return {"id": ACCOUNT_ID}

    def read_send(self, request):
        body = request.json()
        message = body["message"]
        sent = Sent(body["recipient"]["id"], message.get("text", ""), raw=request.json())
        if attachment := message.get("attachment"):
            sent.file = self.fetch_file(attachment["payload"]["url"])
            element = getattr(attachments, attachment["type"].title())(sent.file.url)
        else:
            sent.buttons = [(it["title"], it["payload"]) for it in message.get("quick_replies", [])]
            assert all(len(title) <= 20 for title, _ in sent.buttons)
            replies = [quick_replies.QuickReply(*button) for button in sent.buttons]
            element = elements.Text(sent.text, quick_replies.QuickReplies(replies))
        client = MessengerClient(self.token, session=Mock(), api_version=26.0)
        client.send(element.to_dict(), sent.recipient, body["messaging_type"], tag=body.get("tag"))
        [url], expected = client.session.post.call_args
        message.pop("metadata", None)
        assert url == "https://graph.facebook.com" + request.path
        assert expected["json"] == body | {"notification_type": "REGULAR"}
        return sent


class Instagram(Messenger):
    kind = "instagram"
    webhook_object = "instagram"
    max_text = 1000
    counts_bytes = True
    token_seconds = 60 * DAY

    def __init__(self):
        super().__init__()
        # For each renewed token, the one that the administrator had entered.
        self.renewals = {}

    def error_codes(self):
        return super().error_codes() | {"window": (10, 2534022), "unreachable": (100, 2534014)}

    def account_ids(self):
        return {"id": "77", "user_id": ACCOUNT_ID}

    def check_token(self, token):
        super().check_token(self.renewals.get(token, token))

    def answer(self, request):
        if request.path != "/refresh_access_token":
            return super().answer(request)
        assert request.query["grant_type"] == "ig_refresh_token"
        self.check_token(request.query["access_token"])
        self.check_proof(request, request.query["access_token"])
        if not self.token_seconds:
            raise Rejection("token")
        token = new_secret()
        self.renewals[token] = self.token
        return Response({"access_token": token, "expires_in": self.token_seconds})
