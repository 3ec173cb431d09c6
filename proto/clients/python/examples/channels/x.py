"""Connects the unencrypted direct messages of an account on X to a generic channel."""

import base64
import hmac
import html
import json
import os
import re
import time
import uuid
from urllib.parse import quote, urlencode

from generic_channel import FORBIDDEN, Adapter, Answer, Json, call, is_same, serve, store_items

API_URL = os.environ.get("API_URL", "https://api.x.com")
API_KEY, APP_SECRET = os.environ["API_KEY"], os.environ["APP_SECRET"]
ACCESS_TOKEN, ACCESS_SECRET = os.environ["ACCESS_TOKEN"], os.environ["ACCESS_SECRET"]


def sign(key: str, content: bytes, digest: str = "sha256") -> str:
    return base64.b64encode(hmac.digest(key.encode(), content, digest)).decode()


def call_x(path: str, body: bytes | None = None) -> Answer:
    """Signs with OAuth 1.0a, whose tokens do not expire. The names must stay sorted."""
    oauth = {
        "oauth_consumer_key": API_KEY,
        "oauth_nonce": uuid.uuid4().hex,
        "oauth_signature_method": "HMAC-SHA1",
        "oauth_timestamp": str(int(time.time())),
        "oauth_token": ACCESS_TOKEN,
        "oauth_version": "1.0",
    }
    parts = ["POST" if body else "GET", API_URL + path, urlencode(oauth)]
    signed = "&".join(quote(part, safe="") for part in parts).encode()
    oauth["oauth_signature"] = sign(f"{APP_SECRET}&{ACCESS_SECRET}", signed, "sha1")
    fields = ", ".join(f'{name}="{quote(value, safe="")}"' for name, value in oauth.items())
    headers = {"authorization": f"OAuth {fields}", "content-type": "application/json"}
    return call(API_URL + path, headers, body)


def read_message(event: Json, users: Json) -> Json:
    message = event["message_create"]
    return {
        "type": "message",
        "id": event["id"],
        "sender": message["sender_id"],
        "name": users.get(message["sender_id"], {}).get("data", {}).get("name", ""),
        "text": html.unescape(message["message_data"]["text"]),
    }


class X(Adapter):
    def receive(self, query: dict[str, str], body: bytes) -> Answer:
        # Anybody can ask for this signature, so it must never cover a text that could be an event.
        if re.fullmatch(r"[\w+/=-]{1,128}", challenge := query.get("crc_token", "")):
            signature = "sha256=" + sign(APP_SECRET, challenge.encode())
            return 200, json.dumps({"response_token": signature})
        signature = self.headers.get("x-twitter-webhooks-signature", "")
        if not is_same(signature, "sha256=" + sign(APP_SECRET, body)):
            return FORBIDDEN
        activity = json.loads(body).get("data", {})
        if activity.get("event_type") != "dm.received":
            return 200, ""
        payload = activity["payload"]
        events, users = payload["direct_message_events"], payload.get("users", {})
        return store_items([read_message(event, users) for event in events])

    def send(self, recipient: str, text: str) -> Answer:
        path = f"/2/dm_conversations/with/{int(recipient)}/messages"
        status, answer = call_x(path, json.dumps({"text": text}).encode())
        # On X, 403 and 404 concern one recipient, and 402 the whole account.
        return {402: 401, 403: 422, 404: 422}.get(status, status), answer

    def test(self) -> Answer:
        return call_x("/2/users/me")


serve(X)
