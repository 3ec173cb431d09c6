"""Somebody's own adapter. The reference library of Standard Webhooks signs and verifies."""

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from fake_platform import REJECTION_TEXT, Platform, Rejection, Request, Response, Sent, new_secret
from standardwebhooks import Webhook, WebhookVerificationError


def sign_request(body, secret, age=timedelta()):
    at = datetime.now(UTC) - age
    headers = {"webhook-id": "1", "webhook-timestamp": str(int(at.timestamp()))}
    return Request(body, headers | {"webhook-signature": Webhook(secret).sign("1", at, body)})


class Generic(Platform):
    kind, max_text, window_seconds, allowance = "generic", 500, 3_600, 5
    has_buttons = rejects_repeats = True

    def settings(self):
        limits = {"max_text_chars": 500, "max_buttons": 3, "window_minutes": 60, "allowance": 5}
        return {"url": self.url, "secret": self.token, "takes_files": True} | limits

    def build_items(self, *items):
        return sign_request(json.dumps({"items": items}).encode(), self.token)

    def build_request(self, message):
        item = {"sender": message.sender, "id": str(message.number), "sent_at": message.at * 1_000}
        item |= {"type": "hologram" if message.is_unknown else "message", "text": message.text}
        if message.button:
            item["text"], item["button"] = message.button
        if message.file:
            item["files"] = [{"url": message.file.url, "name": message.file.name}]
        return self.build_items(item)

    def forge(self, request):
        return [
            replace(request, headers={}),
            replace(request, body=request.body + b" "),
            sign_request(request.body, new_secret()),
            sign_request(request.body, self.token, timedelta(minutes=10)),
        ]

    def answer(self, request):
        try:
            body = Webhook(self.token).verify(request.body, request.headers)
        except WebhookVerificationError:
            raise Rejection("token") from None
        if body["type"] == "test":
            return Response({"account": "Shop"})
        buttons = [(button["label"], button["data"]) for button in body.get("buttons", [])]
        file = self.fetch_file(body["file"]["url"]) if "file" in body else None
        sent = Sent(body["recipient"], body.get("text", ""), buttons, file, body["id"], body)
        return Response({"id": str(self.accept(sent))})

    def reject(self, reason):
        status = {"token": 401, "rate": 429, "unreachable": 422, "repeat": 200}.get(reason, 410)
        return Response(REJECTION_TEXT.encode(), status, {"Retry-After": 1})
